// Checks which import declaration an `assign_import` was about, and whose refusal it has ended.

import { hex } from "../../console/core/bytes.js";
import type { Declaration } from "./records.js";

export type Assignment = { number: string; movements: string[]; cancellation?: Uint8Array; latest?: boolean };

/** Warn of a recorded assignment that fits several of an export's imports. */
export function warnIfImportIsAmbiguous(assignment: Assignment, record: Declaration): void {
  const { number, movements, cancellation, latest } = assignment;
  if (cancellation || latest) return;
  const fitting = [...(record.earlier_imports ?? []), ...record.imports]
    .filter((each) => each.number === number)
    .filter(({ state }) => movements.length > 0 || state === "cancelled");
  if (fitting.length < 2) return;
  const outcome = `the list was recorded for the latest (${fitting.at(-1)?.state})`;
  const advice = "pass cancellation to change an earlier refusal, or else latest: true";
  console.warn(`comity: ${record.ucr}: ${number} fits ${fitting.length} imports, and ${outcome}: ${advice}`);
}

/** Return the trucks that a refusal names, and that none would name after this assignment. */
function freedTrucks({ number, movements, cancellation }: Assignment, record: Declaration): string[] {
  const imports = [...(record.earlier_imports ?? []), ...record.imports];
  const needsCancelled = Boolean(cancellation) || movements.length === 0;
  const target = imports
    .filter((each) => each.number === number && (!needsCancelled || each.state === "cancelled"))
    .filter((each) => !cancellation || each.since.statement === hex(cancellation))
    .at(-1);
  if (target?.state !== "cancelled") return [];
  const otherRefusals = imports.filter((each) => each.state === "cancelled" && each !== target);
  const stillRefused = new Set([...movements, ...otherRefusals.flatMap((each) => each.movements ?? [])]);
  return (target.movements ?? []).filter((mrn) => !stillRefused.has(mrn));
}

/** Warn of a recorded assignment that has ended refusals, or that could not be checked for it. */
export function warnIfTrucksAreFreed(ucr: string, assignment: Assignment, before: Declaration | undefined): void {
  if (!before) {
    console.warn(`comity: ${ucr}: the export could not be read before this list was sent, so check whom it has freed`);
    return;
  }
  const freed = freedTrucks(assignment, before);
  if (!freed.length) return;
  const outcome = `this list for ${assignment.number} ends the refusal of ${freed.join(", ")}`;
  const advice = "include every truck whose goods stay refused";
  console.warn(`comity: ${ucr}: ${outcome}, because it replaces the earlier list: ${advice}`);
}

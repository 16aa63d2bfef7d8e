// Checks which import declaration an `assign_import` was about, and whose refusal it has ended.

import { hex } from "../../console/core/bytes.js";
import type { Import } from "./records.js";

export type Assignment = { number: string; movements: string[]; cancellation?: Uint8Array; latest?: boolean };
export type Trial = { outcome?: string; freed_trucks?: string[]; assigned_import?: Import; also_fitting?: Import[] };

/** Whether a call is an assignment that does not say which of several imports it would mean. */
export function leavesImportOpen(kind: string, { cancellation, latest }: Partial<Assignment>): boolean {
  return kind === "declaration.assign_import" && !cancellation && latest !== true;
}

/** Throw if an assignment fits several of an export's imports, or if there is no trial to rule that out. */
export function refuseAmbiguousImport(ucr: string, { number }: Partial<Assignment>, trial?: Trial): void {
  if (trial && !trial.also_fitting?.length) return;
  const fits = trial ? "fits several imports" : "may fit several imports, which cannot be checked offline";
  const advice = "pass cancellation to change a refusal, or latest: true for the latest import";
  throw new TypeError(`${ucr}: ${number} ${fits}: ${advice}`);
}

/** Warn of a recorded assignment that has ended refusals, or that could not be checked for it. */
export function warnIfTrucksAreFreed(ucr: string, assignment: Assignment, trial: Trial): void {
  const freed = trial.outcome === "nothing_changes" ? [] : trial.freed_trucks;
  if (!freed) {
    console.warn(`comity: ${ucr}: the gateway did not say which refusals this list ends, so check whom it has freed`);
    return;
  }
  if (!freed.length) return;
  const outcome = `this list for ${assignment.number} ends the refusal of ${freed.join(", ")}`;
  const advice = "include every truck whose goods stay refused";
  console.warn(`comity: ${ucr}: ${outcome}, because it replaces the earlier list: ${advice}`);
}

/** The body of a request that tries one statement without recording it. */
export function trialBody(kind: string, subject: string, payload: object): Uint8Array {
  const fields = Object.entries(payload).map(([name, value]) => [
    name,
    value instanceof Uint8Array ? { hex: hex(value) } : value,
  ]);
  return new TextEncoder().encode(
    JSON.stringify({ statements: [{ kind, subject, payload: Object.fromEntries(fields) }] }),
  );
}

// Checks which import declaration an `assign_import` was about, and whose refusal it has ended.

import { hex } from "../../console/core/bytes.js";
import type { Import } from "./records.js";

export type Assignment = { number: string; movements: string[]; cancellation?: Uint8Array; latest?: boolean };
export type Trial = { outcome?: string; freed_trucks?: string[]; assigned_import?: Import; also_fitting?: Import[] };

/** Warn of a recorded assignment that fits several of an export's imports. */
export function warnIfImportIsAmbiguous(ucr: string, { number, latest }: Assignment, trial: Trial): void {
  if (latest || !trial.also_fitting?.length) return;
  const outcome = `the list was recorded for the latest (${trial.assigned_import?.state})`;
  const advice = "pass cancellation to change an earlier refusal, or else latest: true";
  console.warn(`comity: ${ucr}: ${number} fits ${1 + trial.also_fitting.length} imports, and ${outcome}: ${advice}`);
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

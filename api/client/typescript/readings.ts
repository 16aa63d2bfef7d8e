// The warning about a reading of a closed movement (contracts/escort/closed_readings.py). A test compares the two.

import type { Movement } from "./records.js";

/** A lane gets none, because its weighing of the emptied truck can still open a finding. */
export function warnIfMovementIsClosed(reading: object, { mrn, phase }: Movement): void {
  if (phase !== "closed" || "passage" in reading) return;
  const advice = "report a difference in a note with findings";
  console.warn(`comity: ${mrn}: the movement is closed, so this reading opens no finding; ${advice}`);
}

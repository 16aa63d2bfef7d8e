// Judges a truck by the objections to its export's goods (contracts/verdict/objections.py). Tests compare the two.

import { crossedAt, lastHandover } from "./legs.js";
import { classified } from "./remarks.js";
import { RECORDED_PREDECESSOR } from "./tables.js";

// Return who has freed a truck from the objections up to this number, or nobody.
function signerFor(freeing, number, handover_ms) {
  if (freeing.freed_by && number <= freeing.freed_objections && handover_ms <= freeing.handover_ms)
    return freeing.freed_by;
  return freeing.closed_by && number <= freeing.closed_objections ? freeing.closed_by : "";
}

// Return why a truck may have goods to which customs have objected, or else who has freed it.
export function ofObjections({ timeline }, { ucr, is_refused, refusal_ms, returns }, freeing) {
  if (crossedAt(timeline) === null || is_refused) return [];
  const handover_ms = lastHandover(timeline).recorded_ms;
  const { objections = [], predecessors = [] } = timeline.supplement.additions;

  // Each cause has the number of the objection that a freeing must cover. Any freeing covers the number 0.
  const numbers = new Map();
  if (refusal_ms !== null && (handover_ms >= refusal_ms || predecessors.length))
    numbers.set("refusal", freeing.last_refusal ?? 0);
  const earlier = [
    ...objections.filter(([each]) => each === ucr).map(([, number]) => number),
    ...returns.filter(([, left_ms]) => handover_ms > left_ms).map(([number]) => number),
  ];
  if (earlier.length) numbers.set("earlier", Math.max(...earlier));
  if (predecessors.length && !predecessors.includes(RECORDED_PREDECESSOR)) numbers.set("return", 0);

  const unanswered = [...numbers].filter(([, number]) => !signerFor(freeing, number, handover_ms));
  if (unanswered.length || !numbers.size) return unanswered.flatMap(([cause]) => classified("objection", cause, ucr));
  const seen = signerFor(freeing, Math.max(...numbers.values()), handover_ms);
  return classified("objection", "freed", ucr, { seen });
}

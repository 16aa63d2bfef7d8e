// Judges a truck by the objections to its export's goods (contracts/verdict/objections.py). Tests compare the two.

import { decode } from "./cbor.js";
import { possiblyRefuses } from "./imports.js";
import { crossedAt, lastHandover } from "./legs.js";
import { classified } from "./remarks.js";
import { FREEING, FREEING_PREFIX, RECORDED_PREDECESSOR } from "./tables.js";
import { named } from "./timeline.js";

const MAX_ROW_BYTES = 1024;

// An export lists only its latest exits, so it cannot show this of an earlier one.
export const haveEndedAbroad = ({ exitedTrucks }, mrns) => mrns.every((mrn) => exitedTrucks.includes(mrn));

// Return who has freed a truck from the objections up to this number, or nobody.
function signerFor(freeing, number, handover_ms) {
  if (freeing.freed_by && number <= freeing.freed_objections && handover_ms <= freeing.handover_ms)
    return freeing.freed_by;
  return freeing.closed_by && number <= freeing.closed_objections ? freeing.closed_by : "";
}

// Yield why a truck may have goods to which customs have objected, or else who has freed it.
export function* ofObjections({ mrn, timeline }, record, states) {
  const refusals = record.imports.filter((each) => each.movements?.length && possiblyRefuses(each));
  if (crossedAt(timeline) === null || refusals.some(({ movements }) => movements.includes(mrn))) return;
  const handover_ms = lastHandover(timeline).recorded_ms;
  const row = states.get(FREEING_PREFIX + record.ucr);
  const freeing = row ? named(FREEING, decode(row, MAX_ROW_BYTES)) : {};
  const { objections = [], predecessors = [] } = timeline.supplement.additions;

  // Each cause has the number of the objection that a freeing must cover. Any freeing covers the number 0.
  const numbers = new Map();
  const isClearedByTime = (refusal) => handover_ms < refusal.since_ms && !predecessors.length;
  if (!refusals.every((each) => isClearedByTime(each) && haveEndedAbroad(record, each.movements)))
    numbers.set("refusal", freeing.last_refusal ?? 0);
  for (const [ucr, number] of objections) if (ucr === record.ucr) numbers.set("earlier", number);
  if (predecessors.length && !predecessors.includes(RECORDED_PREDECESSOR)) numbers.set("return", 0);

  const unanswered = [...numbers].filter(([, number]) => !signerFor(freeing, number, handover_ms));
  for (const [cause] of unanswered) yield* classified("objection", cause, record.ucr);
  if (numbers.size && !unanswered.length) {
    const seen = signerFor(freeing, Math.max(...numbers.values()), handover_ms);
    yield* classified("objection", "freed", record.ucr, { seen });
  }
}

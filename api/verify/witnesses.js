// Says who witnessed each fact of a movement, by its record alone
// (contracts/verdict/witnesses.py). Tests compare the two.

import { equal } from "./cbor.js";
import { crossedAt } from "./legs.js";
import { BORDER_STEPS, MAX_READINGS_KEPT, REPORTING_STEPS, YARD_STEPS } from "./tables.js";

// Return the witness of the mass, of the equipment at the border and now, and of each seal.
export function witnessedFacts(movement) {
  const { timeline, seals } = movement;
  const observations = observationsOf(timeline);
  const isComplete = timeline?.steps[0]?.by && timeline.readings.length < MAX_READINGS_KEPT;
  const parts = [
    ["mass", ""],
    ...equipmentAt(movement, timeline && crossedAt(timeline)),
    ...equipmentAt(movement, null),
    ...seals.map(([id]) => ["seal", id]),
  ];
  return [...new Map(parts.map((pair) => [String(pair), pair])).values()].map(([part, subject]) => {
    const sources = observations.filter((seen) => shows(seen, part, subject)).map(({ source }) => source);
    return { part, subject, witness: bestWitness(isComplete ? sources : [...sources, "not_shown"]) };
  });
}

// Return each reading with its source. `goods_g` is null unless it is a weighing of its own that still stands.
// `officers` are the signers whose role is proven by other means than this record.
export function observationsOf(timeline, officers = []) {
  if (!timeline) return [];
  const roles = rolesOf(timeline);
  for (const by of officers) if (!roles.has(by)) roles.set(by, "customs");
  const dismissed = timeline.findings.filter(({ kind, verdict }) => kind === "mass" && verdict === "misread");
  return timeline.readings.map((reading, position) => {
    let source = roleOf(reading, timeline.readings.slice(0, position), roles);
    if (source === "customs") source = reading.authority === timeline.departure ? "departure" : "destination";
    const isDismissed = dismissed.some(({ statement }) => statement && equal(statement, reading.statement));
    const goods_g = source === "repeated" || isDismissed ? null : withoutPlaceholder(timeline, reading.goods_g);
    return { reading, source, goods_g };
  });
}

// Add back the one gram by which the contract marks an empty vehicle's containers as included in its tare.
export const withoutPlaceholder = ({ hasPlaceholder }, goods_g) =>
  hasPlaceholder && typeof goods_g === "number" && (goods_g + 1) % 10 === 0 ? goods_g + 1 : goods_g;

function rolesOf(timeline) {
  const { clearances = [], assistance = [], tare_basis } = timeline.supplement.additions;
  const steps = [...timeline.steps, ...timeline.readings, ...clearances.map(([event, by]) => ({ event, by }))];
  const signers = (events, role) => steps.filter(({ event }) => events.includes(event)).map(({ by }) => [by, role]);
  // Before `escort` 8, which sets the basis at the start, any terminal could take any step.
  return new Map([
    ...signers(YARD_STEPS, tare_basis ? "trade" : "not_shown"),
    ...signers(BORDER_STEPS, tare_basis ? "customs" : "not_shown"),
    ...signers(["answer"], "customs"),
    ...assistance.map(([, , by]) => [by, "customs"]),
  ]);
}

function roleOf({ event, by, authority, mass_g, goods_g }, earlier, roles) {
  if (!REPORTING_STEPS.includes(event))
    return roles.get(by) ?? (by.startsWith(`${authority}/`) ? "customs" : "not_shown");
  const isSame = (other) => other.authority === authority && other.mass_g === mass_g && other.goods_g === goods_g;
  return mass_g && earlier.some(isSame) ? "repeated" : (roles.get(by) ?? "not_shown");
}

// Return the parts of the combination at a time, or with null the present ones.
export function equipmentAt({ timeline, vehicle, containers }, time_ms) {
  const later = (timeline?.amendments ?? []).filter(({ happened_ms }) => time_ms !== null && happened_ms > time_ms);
  const former = Object.fromEntries(later.reverse().flatMap(({ changes }) => changes));
  const parts = { vehicle, trailer: timeline?.trailer, containers, ...former };
  return [
    ["vehicle", parts.vehicle],
    ["trailer", parts.trailer],
    ...parts.containers.map((number) => ["container", number]),
  ].filter(([, number]) => number);
}

function shows({ reading, goods_g }, part, subject) {
  if (part === "mass") return goods_g !== null;
  if (part === "container") return reading.containers?.includes(subject);
  if (part === "seal") return reading.seals?.some(([id, state]) => id === subject && state !== "missing");
  return reading[part] === subject;
}

function bestWitness(sources) {
  if (sources.includes("departure") && sources.includes("destination")) return "both";
  return ["departure", "destination", "not_shown", "trade"].find((source) => sources.includes(source)) ?? "nobody";
}

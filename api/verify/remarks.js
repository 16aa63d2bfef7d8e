// Reads the remarks from proven records, by the table that the command uses too
// (contracts/verdict/remarks.py). Tests compare the two.

import { accountOf, balanceOf } from "./account.js";
import { hex } from "./cbor.js";
import { isResolved, lastDeliveryRuling } from "./cures.js";
import { isUncorroborated, unruledHandover, wasHeldAt } from "./dismissals.js";
import { crossedAt } from "./legs.js";
import { fact, unlessOrdinary } from "./standing_rows.js";
import { remarksOf } from "./standings.js";
import {
  ADVERSE_STEPS,
  BY_CUSTOMS,
  DECISIONS,
  ENDINGS,
  FLAGS,
  JOURNEY,
  MAX_NOTES_KEPT,
  REPORTED_STEPS,
  TOPICS,
  UNKNOWN_VALUE,
} from "./tables.js";
import { equipmentAt, withoutPlaceholder, witnessedFacts } from "./witnesses.js";

const EXCESS_MARGIN_G = 500_000;
export const isAdverse = ({ severity }) => ["critical", "major", "minor"].includes(severity);
export const stands = (remark) => isAdverse(remark) && !remark.resolved;
const idOf = (statement) => (statement === null ? null : hex(statement));

// Return the remark for a value, or nothing if it is ordinary.
export function classified(topic, value, subject = "", details = {}) {
  const { values } = TOPICS[topic];
  const severity = Object.hasOwn(values, value) ? values[value] : UNKNOWN_VALUE;
  const plain = { topic, value, severity, subject, resolved: false, expected: null, seen: null, answer: "", leg: null };
  return severity === null ? [] : [{ ...plain, ...details }];
}

export const notShown = (what, subject = "") => classified("not_shown", what, subject);

export function ofMovement(movement) {
  const { state, timeline, incidents, extension } = movement;
  const { steps = [], findings = [], finding_count = 0 } = timeline ?? {};
  const { controls = [], control_count = 0 } = extension;
  const undone = new Set(steps.filter((step) => step.void).map(({ statement }) => idOf(statement)));
  const found = classified("movement", state);
  if (timeline) found.push(...ofTimeline(state, timeline, extension), ...ofUnwitnessed(movement));
  else
    for (const seen of [...movement.differences, ...movement.findings])
      found.push(...classified("finding", "reported", "", { seen }));
  for (const [code, , seal, , , statement] of incidents)
    found.push(...classified("incident", code, seal ?? "", { resolved: undone.has(hex(statement)) }));
  for (const [, result, , , statement] of controls)
    if (result && findings.every((each) => idOf(each.statement) !== hex(statement)))
      found.push(...classified("control", result));
  for (const [id, , , , sealState] of movement.seals)
    if (!found.some((each) => stands(each) && each.subject === id)) found.push(...classified("seal", sealState, id));
  // A timeline that was derived from a record of `escort` 3 or earlier does not know who planned the movement.
  if (!steps[0]?.by) found.push(...notShown("history"));
  if (movement.incident_count + control_count + finding_count > incidents.length + controls.length + findings.length)
    found.push(...notShown("entries"));
  // If every difference has been explained, an unloaded truck only waits for its discharge.
  const standing = found.filter(stands);
  if (findings.length && standing.every(({ topic, value }) => topic === "movement" && value === "unloaded"))
    return found.map((each) => (standing.includes(each) ? { ...each, severity: "pending" } : each));
  return found;
}

function* ofTimeline(state, timeline, { corrections = [] }) {
  // A later ruling that the goods never crossed keeps the entry, and clears the flag.
  for (const { kind, subject } of timeline.breaches)
    yield* classified("breach", kind, subject, { resolved: !timeline.flags.includes("breach") });
  // `escort` 7 records no breach for a truck that crosses on a pass against a hold.
  const handover = timeline.findings.length ? unruledHandover(timeline) : null;
  if (handover && wasHeldAt(timeline, handover.happened_ms) && timeline.breaches.every(({ kind }) => kind !== "held"))
    yield* classified("breach", "held");
  for (const finding of timeline.findings) yield* ofFinding(timeline, finding);
  for (const { status, ucr, mass_g } of accountOf(timeline)) yield* classified("goods", status, ucr, { seen: mass_g });
  yield* ofMass(timeline);
  yield* ofAllowances(timeline.supplement.additions);
  yield* ofStates(state, timeline);
  for (const [statement, seen] of corrections) {
    const undone = timeline.steps.filter((step) => idOf(step.statement) === hex(statement)).map(({ what }) => what);
    if (undone.some((what) => ADVERSE_STEPS.includes(what)))
      yield* classified("set_aside", undone.includes("sent_back") ? "sent_back" : "decision", "", { seen });
  }
  for (const { result } of timeline.rulings) yield* classified("ruling", result);
  if (hasLiveProposal(timeline)) yield* classified("proposal", "ruling");
  for (const [name] of timeline.amendments.flatMap(({ changes }) => changes)) yield* classified("amendment", name);
  const reasons = [
    ...timeline.amendments.map(({ reason_code }) => reason_code),
    ...timeline.rulings.flatMap(({ signatures }) => signatures.map(([, , , code]) => code)),
  ];
  for (const code of reasons.filter(Boolean)) yield* classified("reason", code);
  yield* remarksOf([...timeline.notes.flatMap((note) => noteFacts(note)), ...droppedNoteFacts(timeline.notes)]);
}

// A first signature lapses with the next decision (contracts/escort/proposals.py). Its last field is its time.
function hasLiveProposal({ proposals, steps, readings, custody }) {
  const decisions = steps.filter(({ what }) => !REPORTED_STEPS.includes(what));
  const changes = [...decisions, ...readings.filter(({ event }) => event === "load"), custody.at(-1)];
  const since_ms = Math.max(...changes.map(({ what, recorded_ms }) => recorded_ms + Number(what === "amended")));
  return proposals.some((each) => each.at(-1) >= since_ms);
}

export const isFarBeyond = (amount_g, limit_g) =>
  amount_g - limit_g > Math.max(Math.floor(limit_g / 10), EXCESS_MARGIN_G);

function ofFinding(timeline, finding) {
  const { number, kind, subject, verdict } = finding;
  const [expected, seen] = [finding.expected, finding.seen].map((value) => withoutPlaceholder(timeline, value));
  const details = { expected, seen, answer: verdict || "open" };
  const resolved = isResolved(timeline, finding);
  if (resolved && timeline.supplement.additions.awaiting_second?.includes(number))
    return classified("dismissal", kind, subject, details);
  if (resolved && isUncorroborated(timeline, finding)) return classified("sole_dismissal", kind, subject, details);
  return classified("finding", kind, subject, { ...details, resolved });
}

// Yield what customs did not see of a truck that has crossed, although its mass rests on it.
function* ofUnwitnessed(movement) {
  const { tare_basis } = movement.timeline.supplement.additions;
  const crossed_ms = crossedAt(movement.timeline);
  if (!tare_basis || crossed_ms === null) return;
  const attested = tare_basis === "attested" ? equipmentAt(movement, crossed_ms) : [];
  for (const { part, subject, witness } of witnessedFacts(movement)) {
    const isAttested = attested.some(([kind, number]) => kind === part && number === subject);
    if (part === "mass" && ["trade", "not_shown"].includes(witness)) yield* classified("mass", "trade_only");
    else if (isAttested && !BY_CUSTOMS.includes(witness)) yield* classified("unread", part, subject);
  }
}

function* ofAllowances({ tare_basis, weather_gains = [] }) {
  if (tare_basis === "unattested") yield* classified("mass", "unattested");
  if (weather_gains.length)
    yield* classified("mass", "weather", "", {
      seen: Math.max(...weather_gains.map(([, mass_g]) => Math.abs(mass_g))),
    });
}

function ofMass(timeline) {
  const { basis } = balanceOf(timeline);
  if (!timeline.lots.length || basis === "weighed") return [];
  return classified("mass", basis, "", { seen: basis === "assumed_tare" ? timeline.assumed_tare_g || null : null });
}

// Yield the adverse states that a movement is in or has been in. A discharge also ends a trip that went wrong.
function* ofStates(state, { phase, flags, steps, rulings }) {
  const flagged = JOURNEY.includes(phase) ? flags.map((flag) => (Object.hasOwn(FLAGS, flag) ? FLAGS[flag] : flag)) : [];
  const present = [state, ...flagged.filter(Boolean)];
  const past = steps.filter((step) => !step.void);
  // A ruling that the goods were delivered overturns the states that only rulings had caused.
  const standing = past.filter(({ event }) => event !== "rule" || lastDeliveryRuling(rulings) === null);
  const states = new Set([...present, ...past.map((step) => step.state)]);
  // The goods are no longer on their way.
  if (states.has("returned") && !present.includes("sent_back")) states.delete("sent_back");
  for (const each of states) {
    const hasEnded = TOPICS.movement.curable.includes(each) || standing.every((step) => step.state !== each);
    const resolved = hasEnded && !present.includes(each);
    yield* classified("movement", each, "", { resolved }).filter(isAdverse);
  }
}

export function noteFacts({ status, result, authority }, resolved = false) {
  const value = ["pending", "retracted"].includes(status) ? status : result;
  // A note without an authority only makes earlier verifiers wait for a second source.
  return authority && value ? unlessOrdinary(fact("note", value, { resolved })) : [];
}

export const droppedNoteFacts = (notes) => (notes.length >= MAX_NOTES_KEPT ? [fact("not_shown", "entries")] : []);

// Return the kind of the special case that a statement amounts to, or else its own kind.
export function specificKind({ kind, payload }) {
  if (kind === "escort.end") return `escort.${ENDINGS[payload.get("result")] ?? "end"}`;
  if (kind === "escort.note" && payload.get("kind") === "recovery") return "escort.recover";
  return kind === "escort.read" && payload.has("by_declaration") ? "escort.discrepancy" : kind;
}

// Yield the bad news in the statements about a subject whose record, or whose timeline, the file lacks.
export function* ofStatements(statements, subject, withIncidents = false) {
  const last = new Map();
  for (const statement of statements.filter((each) => each.subject === subject)) {
    const { payload } = statement;
    const kind = specificKind(statement);
    if (Object.hasOwn(DECISIONS, kind)) last.set(DECISIONS[kind][0], DECISIONS[kind][1]);
    else if (withIncidents && kind === "escort.incident")
      yield* classified("incident", payload.get("code"), payload.get("seal") ?? "");
  }
  for (const [topic, value] of last) yield* classified(topic, value, topic === "movement" ? "" : subject);
}

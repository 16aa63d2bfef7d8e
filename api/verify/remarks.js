// Reads the remarks from proven records, by the table that the command uses too
// (contracts/proofs/_assessment/remarks.py). Tests compare the two.

import { accountOf, balanceOf } from "./account.js";
import { decode, hex } from "./cbor.js";
import {
  DECISIONS,
  ENDINGS,
  FLAGS,
  JOURNEY,
  MAX_NOTES_KEPT,
  TIMELINE_ENTRIES,
  TOPICS,
  UNKNOWN_VALUE,
} from "./tables.js";
import { documentOf, documentRows, listsDocuments, named } from "./timeline.js";

const MAX_RECORD_BYTES = 1024 * 1024;
// Positions in a declaration's record (contracts/declaration/record.py).
const [UCR, STATUS, RECOGNITION, EXTENSION] = [1, 2, 23, 28];
export const isAdverse = ({ severity }) => ["critical", "major", "minor"].includes(severity);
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
  if (timeline) found.push(...ofTimeline(state, timeline));
  else
    for (const seen of [...movement.differences, ...movement.findings])
      found.push(...classified("finding", "reported", "", { seen }));
  for (const [code, , seal, , , statement] of incidents)
    found.push(...classified("incident", code, seal ?? "", { resolved: undone.has(hex(statement)) }));
  for (const [, result, , , statement] of controls)
    if (result && findings.every((each) => idOf(each.statement) !== hex(statement)))
      found.push(...classified("control", result));
  for (const [id, , , , sealState] of movement.seals)
    if (!found.some((each) => isAdverse(each) && !each.resolved && each.subject === id))
      found.push(...classified("seal", sealState, id));
  // A timeline that was derived from a record of `escort` 3 or earlier does not know who planned the movement.
  if (!steps[0]?.by) found.push(...notShown("history"));
  if (movement.incident_count + control_count + finding_count > incidents.length + controls.length + findings.length)
    found.push(...notShown("entries"));
  return found;
}

function* ofTimeline(state, timeline) {
  // A later ruling that the goods never crossed keeps the entry, and clears the flag.
  for (const { kind, subject } of timeline.breaches)
    yield* classified("breach", kind, subject, { resolved: !timeline.flags.includes("breach") });
  const restored_ms = wholeLoadRuledAt(timeline);
  for (const { kind, subject, expected, seen, verdict, recorded_ms } of timeline.findings) {
    const isOverturned = kind === "mass" && recorded_ms <= restored_ms;
    const isCured = Boolean(verdict) && (TOPICS.finding.curable.includes(kind) || isOverturned);
    const resolved = isCured || ["misread", "vehicle"].includes(verdict);
    yield* classified("finding", kind, subject, { resolved, expected, seen, answer: verdict || "open" });
  }
  for (const { status, ucr, mass_g } of accountOf(timeline)) yield* classified("goods", status, ucr, { seen: mass_g });
  yield* ofMass(timeline);
  yield* ofStates(state, timeline);
  for (const { result } of timeline.rulings) yield* classified("ruling", result);
  // A first signature lapses when the movement takes another step. Its last field is its time.
  if (timeline.proposals.some((each) => timeline.steps.every((step) => each.at(-1) >= step.recorded_ms)))
    yield* classified("proposal", "ruling");
  for (const [name] of timeline.amendments.flatMap(({ changes }) => changes)) yield* classified("amendment", name);
  const reasons = [
    ...timeline.amendments.map(({ reason_code }) => reason_code),
    ...timeline.rulings.flatMap(({ signatures }) => signatures.map(([, , , code]) => code)),
  ];
  for (const code of reasons.filter(Boolean)) yield* classified("reason", code);
  yield* ofNotes(timeline.notes);
}

const lastDeliveryRuling = (rulings) => (rulings.at(-1)?.result === "delivered" ? rulings.at(-1) : null);

// Return when both sides ruled that the mass before any difference was delivered after all, or else 0.
function wholeLoadRuledAt({ rulings, findings }) {
  const ruling = lastDeliveryRuling(rulings);
  const loaded_g = findings.find(({ kind }) => kind === "mass")?.expected ?? null;
  return ruling !== null && loaded_g !== null && ruling.goods_g === loaded_g ? ruling.recorded_ms : 0;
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
  for (const each of [...present, ...past.map((step) => step.state)]) {
    const hasEnded = TOPICS.movement.curable.includes(each) || standing.every((step) => step.state !== each);
    const resolved = hasEnded && !present.includes(each);
    yield* classified("movement", each, "", { resolved }).filter(isAdverse);
  }
}

function* ofNotes(notes, subject = "") {
  for (const { status, result } of notes)
    if (status === "pending" || result) yield* classified("note", status === "pending" ? status : result, subject);
  if (notes.length >= MAX_NOTES_KEPT) yield* notShown("entries", subject);
}

export function ofDeclaration(value) {
  const record = decode(value, MAX_RECORD_BYTES);
  const ucr = record[UCR];
  // The additions of version 3 are the extension's fifth element.
  const [imports = [], , , , , noted = []] = record[EXTENSION]?.[4] ?? [];
  const notes = noted.map((each) => named(TIMELINE_ENTRIES.notes, each));
  return [
    ...classified("declaration", record[STATUS], ucr),
    ...classified("recognition", record[RECOGNITION][0], ucr),
    ...imports.flatMap(([number, state], at) => {
      const { curable } = TOPICS.import;
      const resolved = curable.includes(state) && imports.slice(at + 1).some(([, later]) => !curable.includes(later));
      return classified("import", state, number, { resolved });
    }),
    ...ofNotes(notes, ucr),
  ];
}

// Return a document's status. Without a time, it follows from the decisions alone.
function standing({ state, recognition, valid_from_ms, valid_until_ms, recognised_until_ms }, time_ms = null) {
  if (state !== "valid") return state;
  if (["refused", "suspended", "withdrawn"].includes(recognition)) return `recognition_${recognition}`;
  if (time_ms !== null && time_ms < valid_from_ms) return "not_yet_valid";
  if (time_ms !== null && time_ms >= valid_until_ms) return "expired";
  const isRecognised = recognition === "recognised" || (time_ms !== null && time_ms < recognised_until_ms);
  return isRecognised ? "in_force" : "awaiting_recognition";
}

function ofInspection({ content, subject }) {
  const inspection = decode(content, MAX_RECORD_BYTES).get("inspection");
  if (!inspection) return [];
  return [
    ...classified("inspection", inspection.get("result"), subject),
    ...(inspection.get("findings") ?? []).flatMap((each) =>
      classified("inspection_finding", each.get("code"), subject),
    ),
  ];
}

export function ofDocument(value, time_ms) {
  const document = documentOf(value);
  return [...classified("document", standing(document, time_ms), document.subject), ...ofInspection(document)];
}

// Yield the remarks on the documents that a movement used, and on inspections that no finding has taken up.
export function* ofDocuments({ mrn, timeline }, states) {
  const load = (id) => (states.get(`document/${id}`) ? documentOf(states.get(`document/${id}`)) : null);
  const [used, presented] = documentRows(mrn, states);
  if (!listsDocuments(mrn, states)) yield* notShown("documents");
  for (let id of used) {
    while (load(id)?.replaced_by) id = load(id).replaced_by;
    const document = load(id);
    if (document === null) yield* notShown("document", id);
    // The contract checked that it was in force at the crossing. It has merely run out or been renewed since.
    else if (!["expired", "awaiting_recognition"].includes(standing(document)))
      yield* classified("document", standing(document), document.subject);
  }
  for (const id of presented) {
    const document = load(id);
    if (document === null) yield* notShown("document", id);
    else if (
      timeline.findings.every(({ subject }) => subject !== id) &&
      !["withdrawn", "replaced"].includes(document.state)
    )
      yield* ofInspection(document);
  }
}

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

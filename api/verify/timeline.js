// The history of a crossing as its proven record has it, for `escort` 4 and later
// (contracts/proofs/recorded_history.py). Nothing is replayed.

import { alarmSource, alarmState, lifterIn } from "./alarms.js";
import { decode, hex } from "./cbor.js";
import { known, Said, said } from "./languages.js";
import {
  BY_RULE,
  DOCUMENT,
  EXTENSION,
  MOVEMENT_PROGRESS,
  REMOVAL,
  SUPPLEMENT_DEFAULTS,
  TIMELINE,
  TIMELINE_ENTRIES,
} from "./tables.js";
import { Untrue } from "./trees.js";

const MAX_RECORD_BYTES = 1024 * 1024;
/** @type {(names: string[], values: any[]) => any} */
export const named = (names, values) => Object.fromEntries(names.map((name, at) => [name, values[at]]));

// The extension alternates field numbers and values, and leaves out the fields that have their defaults.
const extensionOf = (extension) =>
  Object.fromEntries(
    (extension?.[0] ?? []).flatMap((value, at, all) => (at % 2 ? [[EXTENSION[all[at - 1]], value]] : [])),
  );
const declarationsOf = (plan, { parted = [] }) => [...plan[5], ...parted].map(([ucr]) => ucr);

// Return a movement's record of any version, with the fields that an assessment needs.
export function readMovement(value) {
  const [, plan, custody, seals, , , incidents, progress, , encoded] = decode(value, MAX_RECORD_BYTES);
  const [mrn, , destination, carrier, , , containers, exit_post, entry_post] = plan;
  const extension = extensionOf(encoded);
  const [authority, , since_ms] = extension.handed_over ?? custody;
  return {
    ...named(MOVEMENT_PROGRESS, progress),
    ...{ mrn, carrier, containers, exit_post, entry_post, seals, incidents, extension },
    declarations: declarationsOf(plan, extension),
    isAbroad: custody[0] === destination,
    handed_over_ms: authority === destination ? since_ms : null,
    timeline: readTimeline(value),
  };
}

// What `escort` 6 adds is one array at the end of the list of rulings.
// What later versions add is a byte string before it, which is longer than a statement's id.
function readSupplement([load_number, load_changed_ms, request, stowage, removed, rulings]) {
  const [gained_g = 0, items = [], undeclared = [], keeps_documents = 0, details = []] =
    rulings.find(Array.isArray) ?? [];
  const strings = rulings.filter((each) => !Array.isArray(each));
  const additions = strings.find((each) => each.length > 32);
  const parts = (rows) => rows.map((each) => named(["ucr", "hs", "mass_g"], each));
  return {
    ...{ load_number, load_changed_ms, request, stowage, gained_g, keeps_documents },
    removed: removed.map((each, at) => {
      const [fate, ...codes] = details[at] ?? [each[3], "", ""];
      return { ...named(REMOVAL, [...each, ...codes]), fate };
    }),
    list_rulings: strings.filter((each) => each !== additions).map(hex),
    additions: additions ? Object.fromEntries(decode(additions, MAX_RECORD_BYTES)[1]) : {},
    items: parts(items),
    undeclared: parts(undeclared),
  };
}

// Return the timeline of a movement with its entries by name, or null if the record has none.
export function readTimeline(value) {
  const [, plan, custody, , , , incidents, progress, , extension, values] = decode(value, MAX_RECORD_BYTES);
  if (values === undefined) return null;
  const timeline = named(TIMELINE, values);
  for (const [name, fields] of Object.entries(TIMELINE_ENTRIES))
    timeline[name] = timeline[name].map((each) => named(fields, each));
  // The supplement of `escort` 5 is a byte string beside the extension, or null while it has its defaults.
  timeline.supplement = extension[1] ? readSupplement(decode(extension[1], MAX_RECORD_BYTES)) : SUPPLEMENT_DEFAULTS;
  const { tare_g = null, empty, containers_g } = extensionOf(extension);
  timeline.tare_g = tare_g;
  timeline.hasPlaceholder = Boolean(empty) && containers_g === 1;
  timeline.loaded_mass_g = named(MOVEMENT_PROGRESS, progress).loaded_mass_g;
  timeline.departure = plan[1];
  timeline.destination = plan[2];
  timeline.containers = plan[6];
  timeline.declarations = declarationsOf(plan, extensionOf(extension));
  timeline.needed = [plan.at(-1), custody.at(-1)].map(hex);
  timeline.incidents = incidents.map((each) => ({ statement: each[5] }));
  return timeline;
}

function namedStatements(timeline) {
  const lists = ["custody", "breaches", "steps", "findings", "amendments", "readings", "notes", "incidents"];
  const ids = [
    ...lists.flatMap((name) => timeline[name].map(({ statement }) => statement)),
    ...timeline.rulings.flatMap(({ signatures }) => signatures.map((each) => each[2])),
    ...timeline.findings.map(({ answer_statement }) => answer_statement),
  ];
  return new Set([...timeline.needed, ...ids.filter(Boolean).map(hex)]);
}

const idsIn = (certificate) => new Set(certificate.statements.map(({ statement }) => hex(statement.id)));

// Return the rulings on a list of movements for which the record stands in, by the id of the
// statement that brought each into effect.
export function withheldRulings(certificate, timeline) {
  // The rulings are bounded, and may lack one that dates the custody.
  const rulings = new Map(
    timeline.custody.map(({ statement, recorded_ms }) => [hex(statement), { by: "", recorded_ms }]),
  );
  for (const { signatures, recorded_ms } of timeline.rulings) {
    const [, by, statement] = signatures.at(-1);
    rulings.set(hex(statement), { by, recorded_ms });
  }
  const present = idsIn(certificate);
  return new Map([...rulings].filter(([id]) => timeline.supplement.list_rulings.includes(id) && !present.has(id)));
}

// Return the ids of the statements that the record names, and that the certificate lacks.
export function missingStatements(certificate, timeline) {
  const present = idsIn(certificate);
  const isMissing = (id) => !present.has(id) && !timeline.supplement.list_rulings.includes(id);
  return [...namedStatements(timeline)].filter(isMissing).sort();
}

// Throw Untrue if a statement is foreign or repeated, or if one that the record names is missing.
export function checkStatements(certificate, timeline) {
  const wanted = namedStatements(timeline);
  const { list_rulings: optional } = timeline.supplement;
  const present = idsIn(certificate);
  if (present.size !== certificate.statements.length) throw new Untrue("a statement occurs twice");
  for (const { index, statement } of certificate.statements) {
    const { kind, subject } = statement;
    const isOfMovement = kind.startsWith("escort.") && kind !== "escort.position" && subject === certificate.mrn;
    const isOfGoods = kind.startsWith("declaration.") && timeline.declarations.includes(subject);
    if (!isOfMovement && !isOfGoods && !wanted.has(hex(statement.id)) && !optional.includes(hex(statement.id)))
      throw new Untrue(`entry ${index}: ${kind} about ${subject} does not belong`);
  }
  for (const id of missingStatements(certificate, timeline)) {
    if (certificate.abridgement === null || timeline.needed.includes(id))
      throw new Untrue(`statement ${id}, which the record names, is not in the certificate`);
  }
}

const word = (prefix, name) => new Said(`${prefix}.${name}`, {}, undefined);
const text = (key, values) => new Said(`timeline.${key}`, values);
const kilograms = (grams) => new Said("unit.kg", { n: Number(grams) / 1000 });
const amount = (value) => (value === null ? "–" : typeof value === "string" ? value : kilograms(value));
const kindOf = ({ kind, subject }) =>
  subject && subject !== "g" ? [word("finding", kind), subject] : word("finding", kind);

function findingParts(finding) {
  const { kind, expected, seen, verdict, answered_by } = finding;
  if (alarmSource(kind, seen)) return [word("alarm.state", alarmState(verdict)), alarmSource(kind, seen)];
  const parts = [kindOf(finding)];
  if (kind === "inspection") parts.push(word("value", seen));
  else if (expected !== null || seen !== null)
    parts.push(text("compared", { expected: amount(expected), seen: amount(seen) }));
  parts.push(word("verdict", verdict || "open"));
  return answered_by === BY_RULE ? [...parts, word("verdict", "by_rule")] : parts;
}

function noteParts({ kind, status, text: words, record, ledger, sha256 }) {
  const lifter = lifterIn({ kind, record, ledger }, sha256 && hex(sha256));
  const reference = lifter ? text("hold_lifted", { name: lifter }) : record;
  const [code] = words.split(": ");
  const isCoded = kind === "retraction" && known(`reason.${code}`);
  const texts = isCoded ? [word("reason", code), words.slice(code.length + 2)] : [words];
  return [...texts, reference, ["pending", "retracted"].includes(status) && text(status)].filter(Boolean);
}

function change([name, ...values]) {
  const shown = (value) => {
    if (name === "manned") return new Said(value ? "yes" : "no");
    return name.endsWith("_g") ? amount(value) : value === null || value === "" ? "–" : value;
  };
  const [old, now] = values.map(shown);
  return text("changed", { name: new Said(`field.${name}`, {}, known(`field.${name}`) ? undefined : name), old, now });
}

// Return what only the record tells: withheld rulings, and findings that no statement about the
// movement opened, such as those of an inspection.
export function eventsOfRecord(timeline, withheld, time) {
  const rulings = [...withheld].map(([id, ruling]) => ({
    ...ruling,
    what: describe(timeline, id, [word("event", "escort.rule"), text("withheld")], time),
  }));
  const findings = timeline.findings
    .filter(({ statement }) => statement === null)
    .map((each) => ({ by: each.by, recorded_ms: each.recorded_ms, what: text("one", { each: findingParts(each) }) }));
  return [...rulings, ...findings];
}

// Describe one entry of the account of the goods.
export function describeGoods({ ucr, container, status, mass_g, crossed, breach, undeclared }) {
  const remarks = [
    crossed && status !== "crossed" && text("after_crossing"),
    breach && text("in_breach"),
    undeclared && text("undeclared", { hs: undeclared }),
  ];
  const each = [ucr, container, kilograms(mass_g), word("timeline.account", status), ...remarks];
  return text("one", { each: each.filter(Boolean) });
}

// Describe the equation of the account in one language, with the terms that are not 0.
export function describeBalance({ basis, ...masses_g }, language) {
  const words = (name) => word(["gained", "on_board"].includes(name) ? "timeline.balance" : "timeline.account", name);
  const side = (names) =>
    names
      .filter((name) => masses_g[`${name}_g`])
      .map((name) => `${kilograms(masses_g[`${name}_g`]).in(language)} ${words(name).in(language)}`)
      .join(" + ");
  const where = side(["on_board", "crossed", "returned", "destroyed", "seized", "lost"]);
  const equation = `${side(["loaded", "gained"])} = ${where}`;
  return basis === "weighed" ? equation : `${equation}; ${word("timeline.balance", basis).in(language)}`;
}

// Describe what the record says of a statement: its title, when it really happened, and what it found or decided.
export function describe(timeline, id, title, time) {
  const isIt = (statement) => statement !== null && hex(statement) === id;
  const own = (name) => timeline[name].filter(({ statement }) => isIt(statement));
  const step = own("steps").at(-1);
  const parts = [title];
  if (step?.void) parts.push(text("void"));
  if (step && Math.abs(step.recorded_ms - step.happened_ms) >= 60_000)
    parts.push(text("happened_at", { time: time(step.happened_ms) }));
  for (const { mass_g } of own("readings")) if (mass_g !== null) parts.push(kilograms(mass_g));
  parts.push(...own("findings").flatMap(findingParts));
  for (const { changes } of own("amendments")) parts.push(...changes.map(change));
  for (const { what } of own("steps"))
    if (["breaches_lifted", "own_hold_lifted"].includes(what)) parts.push(text(what));
  for (const each of own("breaches")) parts.push(text("breach", { what: kindOf(each) }));
  parts.push(...own("notes").flatMap(noteParts));
  if (step && step.state !== timeline.steps[timeline.steps.indexOf(own("steps")[0]) - 1]?.state)
    parts.push(text("then", { state: word("movement.state", step.state) }));
  return text("one", { each: parts });
}

export const documentRowKeys = (mrn) => [`documents/used/${mrn}`, `documents/for/movement/${mrn}`];
export const documentOf = (value) => named(DOCUMENT, decode(value, MAX_RECORD_BYTES).slice(1));
export const listsDocuments = (mrn, states) => documentRowKeys(mrn).every((key) => states.has(key));

// Return the id and the UCR of each document that a movement used, and the ids of those that were presented for it.
export function documentRows(mrn, states) {
  const [used, presented] = documentRowKeys(mrn).map((key) =>
    states.get(key) ? decode(states.get(key), MAX_RECORD_BYTES) : [],
  );
  return [used.flatMap((name, at) => (at % 3 ? [] : [[name, used[at + 1]]])), presented];
}

// Return the documents among a certificate's records, which are in the order of their keys.
export function documentsIn(states) {
  return [...states]
    .filter(([key, value]) => value && key.startsWith("document/"))
    .map(([, value]) => documentOf(value));
}

// Return the documents whose own records name the movement.
function provenDocuments(mrn, states) {
  return documentsIn(states)
    .filter((each) => each.mrn === mrn || [...each.under_way, ...each.finished].some(([user]) => user === mrn))
    .map(({ subject }) => subject);
}

// Return the ids of a movement's documents, from its lists or else from the documents' own records.
export function documentIds(mrn, states) {
  if (!listsDocuments(mrn, states)) return provenDocuments(mrn, states);
  const [used, presented] = documentRows(mrn, states);
  return [...new Set([...used.map(([name]) => name), ...presented])];
}

// Return the supporting documents of a movement, or null if the certificate has none of them and does not list them.
export function supportingDocuments(mrn, states, isComplete) {
  const ids = documentIds(mrn, states);
  if (!isComplete && !ids.length) return null;
  return ids.map((id) => {
    const value = states.get(`document/${id}`);
    if (!value) return text("document_unproven", { id });
    const { state, recognition, waived } = documentOf(value);
    const described = text("document", {
      id,
      state: word("timeline.document", state),
      recognition: word("timeline.document", recognition),
    });
    return waived ? [described, text("waived")] : described;
  });
}

// Add to a summary what a reader must not miss.
export function withWarnings(timeline, summary) {
  const open = timeline.findings.filter(({ verdict }) => !verdict).length;
  const byRule = timeline.findings.filter(({ answered_by }) => answered_by === BY_RULE).length;
  let says = byRule ? said("says.by_rule", { says: summary, count: byRule }) : summary;
  if (open) says = said("says.findings", { says, count: open });
  return timeline.flags.includes("breach") ? said("says.breach", { says }) : says;
}

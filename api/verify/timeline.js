// The history of a crossing as its proven record has it, for `escort` 4 and later
// (contracts/proofs/_recorded_history.py). Nothing is replayed.

import { decode, hex } from "./cbor.js";
import { Said, said } from "./languages.js";
import { DOCUMENT, EXTENSION, TIMELINE, TIMELINE_ENTRIES } from "./tables.js";
import { Untrue } from "./trees.js";

const MAX_RECORD_BYTES = 1024 * 1024;
const named = (names, values) => Object.fromEntries(names.map((name, at) => [name, values[at]]));

// Return the timeline of a movement with its entries by name, or null if the record has none.
export function readTimeline(value) {
  const [, plan, custody, , , , incidents, , , extension, values] = decode(value, MAX_RECORD_BYTES);
  if (values === undefined) return null;
  const timeline = named(TIMELINE, values);
  for (const [name, fields] of Object.entries(TIMELINE_ENTRIES))
    timeline[name] = timeline[name].map((each) => named(fields, each));
  // The extension alternates field numbers and values.
  const particulars = extension[0] ?? [];
  const parted = particulars.find((_, at) => at % 2 === 1 && particulars[at - 1] === EXTENSION.indexOf("parted")) ?? [];
  timeline.declarations = [...plan[5], ...parted].map(([ucr]) => ucr);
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

// Throw Untrue if a statement is foreign or repeated, or if one that the record names is missing.
export function checkStatements(certificate, timeline) {
  const wanted = namedStatements(timeline);
  const present = new Set(certificate.statements.map(({ statement }) => hex(statement.id)));
  if (present.size !== certificate.statements.length) throw new Untrue("a statement occurs twice");
  for (const { index, statement } of certificate.statements) {
    const { kind, subject } = statement;
    const isOfMovement = kind.startsWith("escort.") && kind !== "escort.position" && subject === certificate.mrn;
    const isOfGoods = kind.startsWith("declaration.") && timeline.declarations.includes(subject);
    if (!isOfMovement && !isOfGoods && !wanted.has(hex(statement.id)))
      throw new Untrue(`entry ${index}: ${kind} about ${subject} does not belong`);
  }
  for (const id of certificate.abridgement === null ? wanted : timeline.needed) {
    if (!present.has(id)) throw new Untrue(`statement ${id}, which the record names, is not in the certificate`);
  }
}

const word = (prefix, name) => new Said(`${prefix}.${name}`, {}, undefined);
const text = (key, values) => new Said(`timeline.${key}`, values);
const kilograms = (grams) => new Said("unit.kg", { n: Number(grams) / 1000 });
const amount = (value) => (value === null ? "–" : typeof value === "string" ? value : kilograms(value));
const kindOf = ({ kind, subject }) =>
  subject && subject !== "g" ? [word("finding", kind), subject] : word("finding", kind);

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
  for (const each of own("findings")) {
    const compared =
      each.expected === null && each.seen === null
        ? []
        : [text("compared", { expected: amount(each.expected), seen: amount(each.seen) })];
    parts.push(kindOf(each), ...compared, word("verdict", each.verdict || "open"));
  }
  for (const { changes } of own("amendments"))
    parts.push(...changes.map(([name, old, now]) => `${name}: ${old ?? "–"} → ${now ?? "–"}`));
  for (const each of own("breaches")) parts.push(text("breach", { what: kindOf(each) }));
  for (const each of own("notes"))
    parts.push(...[each.text, each.record, each.status === "pending" && text("pending")].filter(Boolean));
  if (step && step.state !== timeline.steps[timeline.steps.indexOf(own("steps")[0]) - 1]?.state)
    parts.push(text("then", { state: word("movement.state", step.state) }));
  return text("one", { each: parts });
}

// Return the supporting documents of a movement, or null if the certificate does not list them.
export function supportingDocuments(mrn, states) {
  const rows = [`documents/used/${mrn}`, `documents/for/movement/${mrn}`];
  if (!rows.every((key) => states.has(key))) return null;
  const [used, presented] = rows.map((key) => (states.get(key) ? decode(states.get(key), MAX_RECORD_BYTES) : []));
  return [...new Set([...used.filter((_, at) => at % 3 === 0), ...presented])].map((id) => {
    const value = states.get(`document/${id}`);
    if (!value) return text("document_unproven", { id });
    const { state, recognition, waived } = named(DOCUMENT, decode(value, MAX_RECORD_BYTES).slice(1));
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
  const says = open ? said("says.findings", { says: summary, count: open }) : summary;
  return timeline.breaches.length ? said("says.breach", { says }) : says;
}

// Reads what a truck's exports and documents hold against it (contracts/verdict/standings.py). Tests compare the two.
// Every verdict is computed from standings. They are a file's rows, or else are projected from its whole records.

import { decode, encode } from "./cbor.js";
import { projectDocument } from "./document_facts.js";
import { exportFacts, projectExport, readDeclaration, refusedTrucks } from "./export_facts.js";
import { classified } from "./remarks.js";
import { DISPLAY, decodeRow, documentKey, excerptKey, exportKey, tripKey, truckKey } from "./standing_rows.js";
import { DOCUMENT, FREEING, FREEING_PREFIX } from "./tables.js";
import { documentOf, named } from "./timeline.js";

const MAX_ROW_BYTES = 1024 * 1024;

export const hasRows = (mrn, states) => Boolean(states.get(tripKey(mrn)));
export const concerns = (mrn) => (fact) => !fact.trucks.length || fact.trucks.includes(mrn);

export const remarksOf = (facts, owner = "") =>
  facts.flatMap(({ topic, value, subject, resolved, expected, seen }) =>
    classified(topic, value, subject || owner, { resolved, expected, seen }),
  );

const freeingIn = (raw) => (raw ? named(FREEING, decode(raw, MAX_ROW_BYTES)) : {});

// Projects whole records. A document's id serves as its handle.
export class ProjectedStandings {
  constructor(states) {
    this.states = states;
  }

  record = (id) => (this.states.get(`document/${id}`) ? documentOf(this.states.get(`document/${id}`)) : null);
  freeing = (ucr) => freeingIn(this.states.get(FREEING_PREFIX + ucr));

  export(value, mrn) {
    const record = readDeclaration(value);
    const facts = [...exportFacts(record)].filter(concerns(mrn));
    return { ucr: record.ucr, ...projectExport(record), facts, is_refused: refusedTrucks(record).has(mrn) };
  }

  document(name) {
    const record = this.record(name);
    return record && { name, ...projectDocument(record, this.record) };
  }
}

// Reads rows, and adds the notices and names of the display rows that are there.
// `keys` collects those of the rows that the verdict has rested on.
export class StoredStandings {
  constructor(states) {
    this.states = states;
    this.keys = new Set();
  }

  raw(key) {
    if (!key.startsWith(DISPLAY)) this.keys.add(key);
    return this.states.get(key);
  }

  freeing = (ucr) => freeingIn(this.raw(FREEING_PREFIX + ucr));
  trip = (mrn) => decodeRow("trip", this.raw(tripKey(mrn)));
  displays = (ucr, mrn) => [
    decodeRow("export_display", this.raw(exportKey(ucr, DISPLAY))),
    decodeRow("truck_display", this.raw(truckKey(mrn, ucr, DISPLAY))),
  ];

  export(ucr, mrn) {
    const standing = decodeRow("export", this.raw(exportKey(ucr)));
    const own = decodeRow("truck", this.raw(truckKey(mrn, ucr)));
    // The absence of the truck's own row must be proven too.
    if (standing === null || !this.states.has(truckKey(mrn, ucr))) return null;
    const facts = [standing, own, ...this.displays(ucr, mrn)].flatMap((each) => each?.facts ?? []);
    return { ucr, ...standing, facts, is_refused: Boolean(own?.is_refused) };
  }

  document(handle) {
    const standing = decodeRow("document", this.raw(documentKey(handle)));
    const display = decodeRow("excerpt", this.raw(documentKey(handle, DISPLAY)));
    const name = display ? documentOf(display.record).subject : "";
    return standing && { name, ...standing, facts: [...standing.facts, ...(display?.facts ?? [])] };
  }
}

// Return the excerpt of each document that a trip's row lists, or null for one that the file does not name.
function documentExcerpts(mrn, states) {
  const { used = [], inspections = [] } = new StoredStandings(states).trip(mrn) ?? {};
  const handles = [...used, ...inspections];
  return handles.map((handle) => decodeRow("excerpt", states.get(documentKey(handle, DISPLAY)))?.record ?? null);
}

export const namesEveryDocument = (mrn, states) => hasRows(mrn, states) && documentExcerpts(mrn, states).every(Boolean);

// Return a file's records, with the excerpts in place of those that it lacks. They are only for printing.
export function withExcerpts(mrn, ucrs, proven) {
  const states = new Map(proven ?? []);
  const add = (key, excerpt) => excerpt && states.set(key, states.get(key) ?? excerpt);
  for (const ucr of ucrs) add(`declaration/${ucr}`, decodeRow("excerpt", states.get(excerptKey(ucr)))?.record);
  for (const excerpt of documentExcerpts(mrn, states).filter(Boolean)) {
    // An excerpt names no truck, but the trip's row proves that it is this one's.
    const fields = decode(excerpt, MAX_ROW_BYTES);
    fields[1 + DOCUMENT.indexOf("mrn")] = mrn;
    add(`document/${documentOf(excerpt).subject}`, encode(fields));
  }
  return new Map([...states].sort(([one], [other]) => (one < other ? -1 : 1)));
}

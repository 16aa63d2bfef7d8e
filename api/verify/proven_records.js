// Finds the records and rows that decide a file, which a source must prove (contracts/proofs/freshness/records.py).
// Tests compare the two.

import { decode } from "./cbor.js";
import { kindOf, parseCrossing } from "./checks.js";
import { projectDocument, tripDocuments } from "./document_facts.js";
import { exportFacts, mayHaveExcess, projectExport, readDeclaration, refusedTrucks } from "./export_facts.js";
import { judgeByRows } from "./later_events.js";
import { parseCheckpoint, parseNote } from "./notes.js";
import {
  countingFacts,
  documentKey,
  encodeRow,
  exportKey,
  handleOf,
  saltOf,
  tripKey,
  truckKey,
  withoutDetails,
} from "./standing_rows.js";
import { hasRows, ProjectedStandings, StoredStandings } from "./standings.js";
import { FREEING_PREFIX } from "./tables.js";
import { documentRowKeys, documentsIn, listsDocuments, readMovement } from "./timeline.js";

const treeOf = (note) => parseCheckpoint(parseNote(note).text);

// Return the tree and the records of a verified file, or null if a gateway cannot be asked about it.
// For a certificate without rows, `tripKey` is that of the row that its trip may have by now, and `projected` has the
// rows that its whole records give, if it has them all. `recordKeys` names the record behind each row.
export async function recordsOf(file) {
  const plain = { recordKeys: new Map(), tripKey: "", projected: null };
  if (kindOf(file) === "status-proof") {
    const [, key, value, , , , note] = decode(file, file.length);
    return value === null ? null : { ...plain, tree: treeOf(note), records: new Map([[key, value]]) };
  }
  const certificate = kindOf(file) === "crossing" ? await parseCrossing(file) : null;
  if (!certificate?.record) return null;
  const { mrn, note, record, states } = certificate;
  const proven = new Map([[`escort/${mrn}`, record[0]], ...(states ?? [])]);
  const own = [`escort/${mrn}`, ...documentRowKeys(mrn)];
  const isRelated = (key, value) => value !== null && /^(declaration|document)\//.test(key);
  const records = new Map([...proven].filter(([key, value]) => own.includes(key) || isRelated(key, value)));
  const held = { ...plain, tree: treeOf(note), records };
  if (states === null) return held;
  const movement = readMovement(record[0]);
  if (hasRows(mrn, proven)) return { ...held, ...decidingRows(movement, proven, new Map()) };
  const names = new Map();
  for (const each of documentsIn(proven)) names.set(await handleOf(each), each.subject);
  const rows = await projectedRows(movement, proven, names);
  if (rows === null) return { ...held, tripKey: tripKey(mrn) };
  const { records: projected, recordKeys } = decidingRows(movement, rows, names);
  return { ...held, tripKey: tripKey(mrn), projected, recordKeys };
}

// Return the movement's record and the rows that its verdict reads. `names` has documents' ids by their handles.
function decidingRows(movement, states, names) {
  const { mrn } = movement;
  const standings = new StoredStandings(states);
  Array.from(judgeByRows(movement, standings));
  // A holder who has left a row out may not ask for it, but an absent freeing is one that the verdict waits for.
  const keys = [...standings.keys].filter((key) => states.has(key) || key.startsWith(FREEING_PREFIX));
  const recordKeys = new Map([[tripKey(mrn), documentRowKeys(mrn)[0]]]);
  for (const ucr of movement.declarations)
    for (const key of [exportKey(ucr), truckKey(mrn, ucr), FREEING_PREFIX + ucr])
      recordKeys.set(key, `declaration/${ucr}`);
  for (const key of keys.filter((each) => each.startsWith(documentKey("")))) {
    const handle = key.slice(documentKey("").length);
    recordKeys.set(key, `document/${names.get(handle) ?? standings.document(handle)?.name ?? ""}`);
  }
  return { records: new Map([`escort/${mrn}`, ...keys].map((key) => [key, states.get(key) ?? null])), recordKeys };
}

// Return a file's records with the standing rows that they would have had, or null if it lacks one that those rest on.
async function projectedRows({ mrn, declarations }, records, names) {
  const exports = declarations.map((ucr) => records.get(`declaration/${ucr}`));
  if (!exports.every(Boolean) || !listsDocuments(mrn, records)) return null;
  const handles = new Map([...names].map(([handle, name]) => [name, handle]));
  const { record: load } = new ProjectedStandings(records);
  const [used, inspections] = tripDocuments(mrn, records, load);
  const documents = documentsIn(records);
  const related = documents.flatMap(({ replaces, replaced_by }) => [replaces, replaced_by]).filter(Boolean);
  if (![...used.map(([name]) => name), ...inspections, ...related].every((name) => handles.has(name))) return null;

  const found = new Map(records);
  const handlesOf = (ids) => [...new Set(ids.map((name) => handles.get(name)))].sort();
  const trip = { used: handlesOf(used.map(([name]) => name)), inspections: handlesOf(inspections) };
  found.set(tripKey(mrn), encodeRow("trip", trip));
  for (const document of documents) {
    const standing = projectDocument(document, load, (name) => handles.get(name));
    const stored = {
      facts: countingFacts(standing.facts),
      decisions: withoutDetails(standing.decisions),
      inspection: standing.inspection && [document.subject, withoutDetails(standing.inspection[1])],
    };
    found.set(documentKey(handles.get(document.subject)), encodeRow("document", { ...standing, ...stored }));
  }
  for (const record of exports.map(readDeclaration))
    for (const [key, row] of await exportRows(record, mrn)) found.set(key, row);
  return found;
}

async function exportRows(record, mrn) {
  const [salt, facts, standing] = [await saltOf(record), [...exportFacts(record)], projectExport(record)];
  const stored = {
    facts: countingFacts(facts.filter(({ trucks }) => !trucks.length)),
    gross_mass_g: mayHaveExcess(record) ? standing.gross_mass_g : null,
  };
  const own = countingFacts(facts.filter(({ trucks }) => trucks.includes(mrn)));
  const truck = { salt, facts: own, is_refused: refusedTrucks(record).has(mrn) };
  return new Map([
    [exportKey(record.ucr), encodeRow("export", { salt, ...standing, ...stored })],
    [truckKey(mrn, record.ucr), own.length ? encodeRow("truck", truck) : null],
  ]);
}

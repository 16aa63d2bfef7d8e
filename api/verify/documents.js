// Judges a truck by its official documents (contracts/verdict/documents.py). Tests compare the two.

import { decode } from "./cbor.js";
import { classified, isFarBeyond, notShown, ofDroppedNotes, stands } from "./remarks.js";
import { APPROVALS, DOCUMENT_CHANGES_KEPT, DOCUMENT_TRUCKS_KEPT, TIMELINE_ENTRIES } from "./tables.js";
import { documentOf, documentRowKeys, documentRows, documentsIn, listsDocuments, named } from "./timeline.js";

const MAX_RECORD_BYTES = 1024 * 1024;
const ENDS = ["expired", "replaced"];
const notesOf = ({ notes }) => notes.map((each) => named(TIMELINE_ENTRIES.notes, each));
const isClearance = (note, authority) => note.result === "satisfactory" && note.authority === authority && !note.status;

// Yield the remarks on the documents that a movement used, and on inspections that no finding has taken up.
export function* ofDocuments(movement, states, crossed_ms) {
  const { mrn, timeline } = movement;
  const load = (id) => (states.get(`document/${id}`) ? documentOf(states.get(`document/${id}`)) : null);
  const [used, presented] = documentRows(mrn, states);
  if (!listsDocuments(mrn, states)) yield* notShown("documents");
  for (const id of used) yield* ofUse(load, id, movement, crossed_ms);
  const [listsUsed, listsPresented] = documentRowKeys(mrn).map((key) => states.has(key));
  const documents = documentsIn(states);
  if (!listsUsed) yield* ofUnlisted(load, documents, movement, crossed_ms);
  const issuedForTruck = documents.filter((each) => each.mrn === mrn).map(({ subject }) => subject);
  for (const id of listsPresented ? presented : issuedForTruck) {
    const document = load(id);
    const isTakenUp = timeline.findings.some(({ subject }) => subject === id);
    if (document === null) yield* notShown("document", id);
    else if (!isTakenUp && !["withdrawn", "replaced"].includes(document.state)) yield* ofInspection(document);
  }
}

// Judge the documents of a file that lacks the truck's list of them, by the trucks that each record names.
function* ofUnlisted(load, documents, movement, crossed_ms) {
  const judged = new Set();
  for (const { subject, replaced_by, under_way, finished } of documents) {
    // The trucks of a replaced document have moved to its replacement, and are kept up to date only there.
    if (replaced_by || ![...under_way, ...finished].some(([mrn]) => mrn === movement.mrn)) continue;
    for (const id of withReplacements(load, subject, crossed_ms)) judged.add(id);
    yield* ofUse(load, subject, movement, crossed_ms);
  }
  for (const document of documents) {
    const mayOmitTrucks = document.replaced_by || document.finished.length >= DOCUMENT_TRUCKS_KEPT;
    if (judged.has(document.subject) || !mayOmitTrucks || !isForTruck(document, movement)) continue;
    const remarks = [...ofUse(load, document.subject, movement, crossed_ms)];
    yield* asWarnings(remarks.filter(({ subject }) => !judged.has(subject)));
  }
}

// Yield a warning for each adverse remark, where the file does not prove that it concerns the truck.
function* asWarnings(remarks) {
  for (const remark of remarks) {
    const { topic, value, subject } = remark;
    if (topic === "document_warning") yield remark;
    else if (stands(remark)) yield* classified("document_warning", topic === "document" ? "stopped" : value, subject);
  }
}

// Judge a document from its newest replacement back. The issuer alone cannot end a decision by replacing it.
function* ofUse(load, listed, movement, crossed_ms) {
  const recognised = [];
  let lacksReplacement = false;
  for (const id of withReplacements(load, listed, crossed_ms).reverse()) {
    const document = load(id);
    if (document === null) {
      yield* notShown("document", id);
      lacksReplacement = true;
      continue;
    }
    const isSuperseded = recognised.some((each) => hasSameGoods(each, document));
    for (const remark of ofUsedDocument(document, crossed_ms, isSuperseded)) {
      // The replacement that the file lacks may have ended a decision, but it cannot have ended a finding.
      const mayHaveEnded = lacksReplacement && remark.topic === "document";
      yield* mayHaveEnded ? asWarnings([remark]) : [remark];
    }
    const wasRecognised = !["none", "refused"].includes(document.recognition) || document.recognised_until_ms > 0;
    if (wasRecognised && isForTruck(document, movement)) recognised.push(document);
  }
}

function isForTruck(document, { mrn, declarations }) {
  return ["", ...declarations].includes(document.ucr) && ["", mrn].includes(document.mrn);
}

function hasSameGoods({ codes, holders }, replaced) {
  const covers = (code) => !codes.length || codes.some((each) => code.startsWith(each) || each.startsWith(code));
  return replaced.codes.every(covers) && replaced.holders.every((each) => holders.includes(each));
}

// Return the id of the document on which a truck crossed, and those of its replacements. Any of them may be listed.
function withReplacements(load, listed, crossed_ms) {
  const ids = [listed];
  const isLaterReplacement = (document) => document?.replaces && crossed_ms !== null && document.issued_ms > crossed_ms;
  while (isLaterReplacement(load(ids[0]))) ids.unshift(load(ids[0]).replaces);
  while (load(ids.at(-1))?.replaced_by) ids.push(load(ids.at(-1)).replaced_by);
  return ids;
}

function* ofUsedDocument(document, crossed_ms = null, isSuperseded = false) {
  const decisions = isSuperseded ? [] : [...ofDecisions(document)];
  const needsHistory = decisions.length && crossed_ms !== null && APPROVALS.includes(document.applies_to);
  yield* needsHistory ? asOfCrossing(document, decisions, crossed_ms) : decisions;
  yield* ofDocumentNotes(document);
  if (!document.replaced_by) yield* ofOverdraft(document);
}

// Return the issuer's last decision. An expiry or a replacement overwrites it, so only the history has it then.
function issuersState({ state, history }) {
  if (!ENDS.includes(state)) return state;
  const last = history.map(([, each]) => each).findLast((each) => !ENDS.includes(each));
  return ["suspended", "withdrawn"].includes(last) ? last : "valid";
}

function* ofDecisions(document) {
  const { recognition, subject, authority, partner, valid_until_ms } = document;
  const afterExpiry = notesOf(document).filter(({ recorded_ms }) => recorded_ms >= valid_until_ms);
  const isResolved = (state, side) => state === "suspended" && afterExpiry.some((note) => isClearance(note, side));
  const state = issuersState(document);
  if (state !== "valid") yield* classified("document", state, subject, { resolved: isResolved(state, authority) });
  if (!["none", "recognised"].includes(recognition))
    yield* classified("document", `recognition_${recognition}`, subject, {
      resolved: isResolved(recognition, partner),
    });
}

// Return the decisions against an approval as notices, if it had not been stopped when the truck crossed.
function asOfCrossing({ history, subject }, decisions, crossed_ms) {
  const [, then] = history.findLast(([changed_ms]) => changed_ms <= crossed_ms) ?? [];
  if (!then && history.length >= DOCUMENT_CHANGES_KEPT) return notShown("approval", subject);
  if (then && !["in_force", "awaiting_recognition"].includes(then)) return decisions;
  return decisions.flatMap(({ value, resolved }) => (resolved ? [] : classified("later_approval", value, subject)));
}

function* ofDocumentNotes(document) {
  const notes = notesOf(document);
  const isApproval = APPROVALS.includes(document.applies_to);
  for (const [position, { result, authority }] of notes.entries()) {
    if (result !== "findings") continue;
    const clearance = notes.slice(position + 1).find((later) => isClearance(later, authority));
    yield* classified(isApproval ? "approval_note" : "note", result, document.subject, {
      resolved: Boolean(clearance),
    });
    if (clearance && !isApproval) yield* classified("set_aside", result, document.subject, { seen: clearance.by });
  }
  if (isApproval) return;
  if (notes.some(({ status }) => status === "pending")) yield* classified("note", "pending", document.subject);
  yield* ofDroppedNotes(notes, document.subject);
}

function ofOverdraft({ subject, unit, used, quantity }) {
  if (quantity === null || !(unit === "mass" ? isFarBeyond(used, quantity) : used > quantity)) return [];
  const [expected, seen] = [quantity, used].map((each) => (unit === "mass" ? each : String(each)));
  return classified("use", "overdrawn", subject, { expected, seen });
}

// Return a document's status at a time.
function standing({ state, recognition, valid_from_ms, valid_until_ms, recognised_until_ms }, time_ms) {
  if (state !== "valid") return state;
  if (["refused", "suspended", "withdrawn"].includes(recognition)) return `recognition_${recognition}`;
  if (time_ms < valid_from_ms) return "not_yet_valid";
  if (time_ms >= valid_until_ms) return "expired";
  const isRecognised = recognition === "recognised" || time_ms < recognised_until_ms;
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
  return [
    ...classified("document", standing(document, time_ms), document.subject),
    ...ofUsedDocument(document),
    ...ofInspection(document),
  ];
}

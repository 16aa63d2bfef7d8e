// Projects an official document onto what it holds against its trucks (contracts/standing/documents.py).
// Tests compare the two.

import { decode } from "./cbor.js";
import { droppedNoteFacts, isFarBeyond } from "./remarks.js";
import { fact, unlessOrdinary } from "./standing_rows.js";
import { APPROVALS, TIMELINE_ENTRIES } from "./tables.js";
import { documentRows, named } from "./timeline.js";

const MAX_RECORD_BYTES = 1024 * 1024;
const ENDS = ["expired", "replaced"];
const notesOf = ({ notes }) => notes.map((each) => named(TIMELINE_ENTRIES.notes, each));
const isClearance = (note, authority) => note.result === "satisfactory" && note.authority === authority && !note.status;
const inspectionOf = ({ content }) => decode(content, MAX_RECORD_BYTES).get("inspection");

// `load` returns the document with an id, or null. Other documents are named by their ids, unless `handle` is given.
export function projectDocument(document, load, handle = (name) => name) {
  const { subject, state, replaces, replaced_by } = document;
  const decisions = [...decisionsOf(document)];
  const inspection = ["withdrawn", "replaced"].includes(state) ? [] : inspectionFacts(document);
  const superseded = [...supersededBy(document, load)].map((each) => handle(each.subject));
  return {
    facts: [...factsOfNotes(document), ...(replaced_by ? [] : overdraftFacts(document))],
    decisions,
    history: decisions.length && APPROVALS.includes(document.applies_to) ? document.history : null,
    inspection: inspection.length ? [subject, inspection] : null,
    replaces: replaces ? [handle(replaces), document.issued_ms] : null,
    replaced_by: replaced_by ? handle(replaced_by) : null,
    supersedes: superseded.length ? [superseded, document.ucr, document.mrn] : null,
  };
}

// Return the id and the UCR of each document that a trip has used, and the ids of its inspections.
export function tripDocuments(mrn, states, load) {
  const [used, presented] = documentRows(mrn, states);
  return [used, [...new Set(presented)].filter((name) => load(name) === null || inspectionOf(load(name)))];
}

// The issuer alone cannot end a decision by replacing the document, so the partner must have recognised this.
function* supersededBy(document, load) {
  if (["none", "refused"].includes(document.recognition) && !document.recognised_until_ms) return;
  const predecessor = ({ replaces }) => (replaces ? load(replaces) : null);
  for (let earlier = predecessor(document); earlier; earlier = predecessor(earlier))
    if (hasSameGoods(document, earlier) && [...decisionsOf(earlier)].length) yield earlier;
}

function hasSameGoods({ codes, holders }, replaced) {
  const covers = (code) => !codes.length || codes.some((each) => code.startsWith(each) || each.startsWith(code));
  return replaced.codes.every(covers) && replaced.holders.every((each) => holders.includes(each));
}

// Return the issuer's last decision. An expiry or a replacement overwrites it, so only the history has it then.
function issuersState({ state, history }) {
  if (!ENDS.includes(state)) return state;
  const last = history.map(([, each]) => each).findLast((each) => !ENDS.includes(each));
  return ["suspended", "withdrawn"].includes(last) ? last : "valid";
}

function* decisionsOf(document) {
  const { recognition, authority, partner, valid_until_ms } = document;
  const afterExpiry = notesOf(document).filter(({ recorded_ms }) => recorded_ms >= valid_until_ms);
  const isResolved = (state, side) => state === "suspended" && afterExpiry.some((note) => isClearance(note, side));
  const state = issuersState(document);
  if (state !== "valid") yield fact("document", state, { resolved: isResolved(state, authority) });
  if (!["none", "recognised"].includes(recognition))
    yield fact("document", `recognition_${recognition}`, { resolved: isResolved(recognition, partner) });
}

function* factsOfNotes(document) {
  const notes = notesOf(document);
  const isApproval = APPROVALS.includes(document.applies_to);
  for (const [position, { result, authority }] of notes.entries()) {
    if (result !== "findings") continue;
    const clearance = notes.slice(position + 1).find((later) => isClearance(later, authority));
    yield fact(isApproval ? "approval_note" : "note", result, { resolved: Boolean(clearance) });
    if (clearance && !isApproval) yield fact("set_aside", result, { seen: clearance.by });
  }
  if (isApproval) return;
  if (notes.some(({ status }) => status === "pending")) yield fact("note", "pending");
  yield* droppedNoteFacts(notes);
}

function overdraftFacts({ unit, used, quantity }) {
  if (quantity === null || !(unit === "mass" ? isFarBeyond(used, quantity) : used > quantity)) return [];
  const [expected, seen] = [quantity, used].map((each) => (unit === "mass" ? each : String(each)));
  return [fact("use", "overdrawn", { expected, seen })];
}

export function inspectionFacts(document) {
  const inspection = inspectionOf(document);
  if (!inspection) return [];
  const findings = (inspection.get("findings") ?? []).map((each) => fact("inspection_finding", each.get("code")));
  return unlessOrdinary(fact("inspection", inspection.get("result")), ...findings);
}

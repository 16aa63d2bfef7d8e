// Judges a truck by its official documents (contracts/verdict/documents.py). Tests compare the two.

import { inspectionFacts, projectDocument, tripDocuments } from "./document_facts.js";
import { classified, notShown, stands } from "./remarks.js";
import { fact } from "./standing_rows.js";
import { remarksOf } from "./standings.js";
import { DOCUMENT_CHANGES_KEPT, DOCUMENT_TRUCKS_KEPT } from "./tables.js";
import { documentOf, documentRowKeys, documentsIn, listsDocuments } from "./timeline.js";

// Judge by a file's rows. A document without its display row has no name.
export function* ofStoredDocuments(movement, standings, crossed_ms) {
  const { used, inspections } = standings.trip(movement.mrn);
  for (const handle of used) yield* ofUse(withReplacements(standings, handle, crossed_ms), movement, crossed_ms);
  for (const handle of inspections) yield* ofInspection(standings.document(handle), movement, "");
}

// Judge by whole records: the documents that a movement used, and inspections that no finding has taken up.
export function* ofDocuments(movement, standings, crossed_ms) {
  const [{ mrn }, { states }] = [movement, standings];
  const [used, inspections] = tripDocuments(mrn, states, standings.record);
  if (!listsDocuments(mrn, states)) yield* notShown("documents");
  for (const [name] of used) yield* ofUse(withReplacements(standings, name, crossed_ms), movement, crossed_ms);
  const [listsUsed, listsPresented] = documentRowKeys(mrn).map((key) => states.has(key));
  const documents = documentsIn(states);
  if (!listsUsed) yield* ofUnlisted(standings, documents, movement, crossed_ms);
  const issuedForTruck = documents.filter((each) => each.mrn === mrn).map(({ subject }) => subject);
  for (const name of listsPresented ? inspections : issuedForTruck)
    yield* ofInspection(standings.document(name), movement, name);
}

// Judge the documents of a file that lacks the truck's list of them, by the trucks that each record names.
function* ofUnlisted(standings, documents, movement, crossed_ms) {
  const judged = new Set();
  for (const { subject, replaced_by, under_way, finished } of documents) {
    // The trucks of a replaced document have moved to its replacement, and are kept up to date only there.
    if (replaced_by || ![...under_way, ...finished].some(([mrn]) => mrn === movement.mrn)) continue;
    const chain = withReplacements(standings, subject, crossed_ms);
    for (const [name] of chain) judged.add(name);
    yield* ofUse(chain, movement, crossed_ms);
  }
  for (const { subject, replaced_by, finished, ucr, mrn } of documents) {
    const mayOmitTrucks = replaced_by || finished.length >= DOCUMENT_TRUCKS_KEPT;
    if (judged.has(subject) || !mayOmitTrucks || !isForTruck(ucr, mrn, movement)) continue;
    const remarks = [...ofUse(withReplacements(standings, subject, crossed_ms), movement, crossed_ms)];
    yield* asWarnings(remarks.filter((each) => !judged.has(each.subject)));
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

// Judge a document from its newest replacement back.
function* ofUse(chain, movement, crossed_ms) {
  const superseded = new Set();
  let lacksReplacement = false;
  for (const [handle, document] of [...chain].reverse()) {
    if (document === null) {
      yield* notShown("document", handle.includes("/") ? handle : ""); // only an id has a slash
      lacksReplacement = true;
      continue;
    }
    const decisions = superseded.has(handle) ? [] : asOfCrossing(document, crossed_ms);
    for (const remark of remarksOf([...decisions, ...document.facts], document.name)) {
      // The replacement that the file lacks may have ended a decision, but it cannot have ended a finding.
      const mayHaveEnded = lacksReplacement && remark.topic === "document";
      yield* mayHaveEnded ? asWarnings([remark]) : [remark];
    }
    const [earlier = [], ucr = "", mrn = ""] = document.supersedes ?? [];
    if (isForTruck(ucr, mrn, movement)) for (const each of earlier) superseded.add(each);
  }
}

const isForTruck = (ucr, mrn, movement) =>
  ["", ...movement.declarations].includes(ucr) && ["", movement.mrn].includes(mrn);

// Return the document on which a truck crossed and its replacements, each after its handle, up to an absent one.
function withReplacements(standings, listed, crossed_ms) {
  const link = (handle) => [handle, standings.document(handle)];
  const chain = [link(listed)];
  const isLaterReplacement = (document) =>
    document?.replaces && crossed_ms !== null && document.replaces[1] > crossed_ms;
  while (isLaterReplacement(chain[0][1])) chain.unshift(link(chain[0][1].replaces[0]));
  while (chain.at(-1)?.[1]?.replaced_by) chain.push(link(chain.at(-1)?.[1].replaced_by));
  return chain;
}

// Return the decisions, but as notices for an approval that had not been stopped when the truck crossed.
function asOfCrossing({ history, decisions }, crossed_ms) {
  if (history === null || crossed_ms === null) return decisions;
  const [, then] = history.findLast(([changed_ms]) => changed_ms <= crossed_ms) ?? [];
  if (!then && history.length >= DOCUMENT_CHANGES_KEPT) return [fact("not_shown", "approval")];
  if (then && !["in_force", "awaiting_recognition"].includes(then)) return decisions;
  return decisions.filter(({ resolved }) => !resolved).map(({ value }) => fact("later_approval", value));
}

function ofInspection(document, { timeline }, subject) {
  if (document === null) return notShown("document", subject);
  const [name, facts] = document.inspection ?? ["", []];
  return timeline.findings.some((each) => each.subject === name) ? [] : remarksOf(facts, name);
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

export function ofDocument(value, time_ms) {
  const document = documentOf(value);
  const { decisions, facts } = projectDocument(document, () => null);
  return [
    ...classified("document", standing(document, time_ms), document.subject),
    ...remarksOf([...decisions, ...facts, ...inspectionFacts(document)], document.subject),
  ];
}

// Compares the code on a printed certificate with a verified one. Anybody can print a code, so it only names a
// movement and a point of the log, and proves nothing about the page.

import { parseCheckpoint, parseNote, toBase64 } from "./notes.js";

// Return what a scanned text names, or null unless it is the code of a certificate.
export function parsePaperCode(text) {
  const [tag, mrn, , origin, size, root] = text.split(/\r?\n/);
  return tag === "comity.crossing.v1" && /^\d{1,19}$/.test(size) ? { mrn, origin, size: BigInt(size), root } : null;
}

// Return whether the file is of the `same` point as the page, `later`, `older` or `other`, and its events since.
export function compareWithCode(code, reports) {
  const own = reports.find(
    ({ certificate }) => certificate.mrn === code.mrn && certificate.genesis.origin === code.origin,
  );
  if (!own) return { result: "other", since: [] };
  const { size, root } = parseCheckpoint(parseNote(own.certificate.note).text);
  if (size < code.size) return { result: "older", since: [] };
  if (size === code.size) return { result: toBase64(root) === code.root ? "same" : "other", since: [] };
  // An event that only the record tells has no entry of its own, so it cannot be dated against the code.
  const since = own.told.filter(({ index }) => index >= code.size && index < size - 1n);
  return { result: since.length ? "later" : "unchanged", since };
}

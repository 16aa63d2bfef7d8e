// Finds what can be checked in a file whose tag names a later format
// (contracts/proofs/later_formats.py). Tests compare the two.

import { NOT_AUTHENTIC } from "./assessment.js";
import { concat, decode, encodedMembers, head, Malformed, spellBytes, spellText } from "./cbor.js";

// For each family of files, the newest version that has each number of members.
const VERSIONS = { crossing: { 6: 1, 7: 2, 8: 7 }, status: { 7: 1 }, journey: { 2: 1 } };
const MAX_BYTES = 16 * 1024 * 1024;

// Return the file in a known format if it claims a later one, and otherwise null.
export function knownPart(data, isLeg = false) {
  const start = String.fromCharCode(...data.subarray(0, 32));
  const header = /^c2sp\.org\/tlog-proof@v(?!1\n)[1-9]\d{0,3}\n/.exec(start);
  if (header) return concat(new TextEncoder().encode("c2sp.org/tlog-proof@v1\n"), data.subarray(header[0].length));
  if (start.slice(2, 9) !== "comity." || data[0] <= 0x80 || data[0] >= 0x98) return null;
  let values;
  try {
    values = decode(data, MAX_BYTES);
  } catch (error) {
    if (error instanceof Malformed) return null;
    throw error;
  }
  const tag = typeof values[0] === "string" && /^comity\.(crossing|status|journey)\.v([1-9]\d{0,3})$/.exec(values[0]);
  if (!tag) return null;
  const [family, versions] = [tag[1], VERSIONS[tag[1]]];
  const isLater = Number(tag[2]) > Math.max(...Object.values(versions));
  const count = isLater ? Math.min(values.length, Math.max(...Object.keys(versions).map(Number))) : values.length;
  if (!(count in versions)) return null;
  const opening = [head(4, count), spellText(`comity.${family}.v${versions[count]}`)];
  const legs = family === "journey" && !isLeg && Array.isArray(values[1]) ? values[1] : [];
  const known = legs.every((each) => each instanceof Uint8Array) ? legs.map((each) => knownPart(each, true)) : [];
  if (known.some(Boolean))
    return concat(...opening, head(4, legs.length), ...legs.map((each, at) => spellBytes(known[at] ?? each)));
  return isLater ? concat(...opening, ...encodedMembers(data).slice(1, count)) : null;
}

// Keep only the checks of the known part: the rest of the file may change what that part means.
export function notVerified({ kind, checks, notChecked }) {
  const format = { number: checks.length + 1, name: "format", verdict: "not reached", detail: "needs a later release" };
  const hasFailed = checks.some(({ verdict }) => verdict !== "holds");
  const assessment = hasFailed ? NOT_AUTHENTIC : { ...NOT_AUTHENTIC, later_format: true };
  return { kind, checks: [...checks, format], notChecked, summary: "", told: [], holds: false, assessment };
}

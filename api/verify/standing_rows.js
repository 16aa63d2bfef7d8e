// The standing and display rows, and their keys (contracts/standing/rows.py). Tests compare the two.

import { concat, decode, encode, hex } from "./cbor.js";
import { NOTICE_FACTS, ORDINARY_FACTS, STANDING_ROWS, STANDING_VERSION } from "./tables.js";
import { named } from "./timeline.js";
import { sha256 } from "./trees.js";

const MAX_ROW_BYTES = 1024 * 1024;
const SALT_BYTES = 16;
const HANDLE_BYTES = 16;
export const [STANDINGS, DISPLAY] = ["standings/", "display/"];

export const tripKey = (mrn) => `${STANDINGS}trip/${mrn}`;
export const exportKey = (ucr, kind = STANDINGS) => `${kind}export/${ucr}`;
export const truckKey = (mrn, ucr, kind = STANDINGS) => `${kind}truck/${mrn}/${ucr}`;
export const documentKey = (handle, kind = STANDINGS) => `${kind}document/${handle}`;
export const excerptKey = (ucr) => `${DISPLAY}declaration/${ucr}`;

// `subject` is an import's number, and `trucks` is empty if the fact concerns all.
export function fact(topic, value, details = {}) {
  /** @type {string[]} */
  const trucks = [];
  return { topic, value, resolved: false, expected: null, seen: null, subject: "", trucks, ...details };
}

const kindOf = ({ topic, value, resolved }) => `${topic} ${value} ${resolved}`;
const isNotice = ({ topic, value, resolved }) => resolved || NOTICE_FACTS.includes(`${topic} ${value}`);
export const unlessOrdinary = (...facts) =>
  facts.filter(({ topic, value }) => !ORDINARY_FACTS.includes(`${topic} ${value}`));

// Return the facts as a standing row stores them.
export function withoutDetails(facts) {
  const kinds = new Map(facts.map((each) => [kindOf(each), [each.topic, each.value, each.resolved]]));
  return [...kinds.keys()].sort().map((kind) => kinds.get(kind));
}

export const countingFacts = (facts) => withoutDetails(facts.filter((each) => !isNotice(each)));

const utf8 = (text) => new TextEncoder().encode(text);
const hashOf = (purpose, ...parts) => sha256(concat(utf8(`comity.standing.${purpose}`), ...parts));
export const saltOf = async ({ lodged_statement, storedContent }) =>
  (await hashOf("salt", lodged_statement, encode(storedContent))).subarray(0, SALT_BYTES);
export const handleOf = async ({ issued_statement, subject }) =>
  hex((await hashOf("handle", issued_statement, utf8(subject))).subarray(0, HANDLE_BYTES));

// `kind` is a key of STANDING_ROWS. The row's facts must be as `withoutDetails` returns them.
export const encodeRow = (kind, row) => encode([STANDING_VERSION, ...STANDING_ROWS[kind].map((name) => row[name])]);

const readFacts = (stored) =>
  stored.map(([topic, value, resolved, expected = null, seen = null]) =>
    fact(topic, value, { resolved, expected, seen }),
  );

// Decode a row whose proof has verified. An absent one gives null.
export function decodeRow(kind, raw) {
  if (!raw) return null;
  const row = named(STANDING_ROWS[kind], decode(raw, MAX_ROW_BYTES).slice(1));
  for (const name of ["facts", "decisions"]) row[name] &&= readFacts(row[name]);
  row.inspection &&= [row.inspection[0], readFacts(row.inspection[1])];
  return row;
}

export const hasLaterVersion = (raw) => decode(raw, MAX_ROW_BYTES)[0] !== STANDING_VERSION;

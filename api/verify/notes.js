// C2SP signed-note, tlog-checkpoint, tlog-cosignature (Ed25519) and tlog-policy.
//
// This page does not check cosignatures of other algorithms (ML-DSA-44, SM2, GOST R 34.10-2012). It
// counts their signers as missing, and reports when that decides the result. `comity verify` checks them.

import { equal, hex, Malformed, messageOf, spellBytes } from "./cbor.js";
import { isValidKey, isValidSignature } from "./ed25519.js";
import { MAX_TREE_SIZE, sha256, Untrue } from "./trees.js";

const LOG = 1;
const COSIGNATURE = 4;
const POST_QUANTUM = 6;
const IDENTIFIED = 255; // an algorithm identifier precedes the key
const UNCHECKED = [POST_QUANTUM, IDENTIFIED];
const MAX_NOTE_BYTES = 256 * 1024;
const MAX_POLICY_BYTES = 256 * 1024;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function fromBase64(text, what) {
  let bytes;
  try {
    bytes = Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch {
    throw new Malformed(`${what} is not base64`);
  }
  if (toBase64(bytes) !== text) throw new Malformed(`${what} is not canonical base64`);
  return bytes;
}

export const toBase64 = (bytes) => btoa(String.fromCharCode(...bytes));

function utf8(bytes, what) {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new Malformed(`${what} is not utf-8`);
  }
}

// Non-ASCII bytes in a policy are opaque and need not be UTF-8. If they are not, decode each byte
// as one character.
function octets(bytes) {
  try {
    return decoder.decode(bytes);
  } catch {
    return new TextDecoder("windows-1252").decode(bytes);
  }
}

// A key name is non-empty and has no whitespace, plus sign or control character. Like the C2SP
// tools, use Unicode's White_Space property: `\s` includes the byte order mark (U+FEFF) and omits
// U+0085.
export const isKeyName = (name) => /^[^\p{White_Space}+\x00-\x1f]+$/u.test(name) && encoder.encode(name).length <= 255;

export async function verifyEd25519(publicKey, message, signature, name) {
  if (!(await isValidSignature(publicKey, message, signature)))
    throw new Untrue(`bad_signature: signature of ${name} does not verify`);
}

// --- notes and checkpoints

export function parseNote(bytes) {
  if (bytes.length > MAX_NOTE_BYTES)
    throw new Malformed(`note is too large: expected at most ${MAX_NOTE_BYTES} bytes, got ${bytes.length}`);
  const whole = utf8(bytes, "note");
  if (/[\x00-\x09\x0b-\x1f]/.test(whole)) throw new Malformed("note contains a control character other than newline");
  const blank = whole.lastIndexOf("\n\n");
  if (blank < 0 || !whole.endsWith("\n"))
    throw new Malformed("note must be text, an empty line, and signature lines that end in a newline");
  const lines = whole.slice(blank + 2, -1).split("\n");
  if (lines.length > 64) throw new Malformed(`too many signatures: expected at most 64, got ${lines.length}`);
  const signatures = lines.map((line) => {
    const match = /^— ([^ ]+) ([A-Za-z0-9+/=]+)$/u.exec(line);
    if (!match || !isKeyName(match[1])) throw new Malformed(`not a signature line: ${line.slice(0, 80)}`);
    const data = fromBase64(match[2], `signature of ${match[1]}`);
    if (data.length <= 4) throw new Malformed(`signature of ${match[1]} is too short`);
    return { name: match[1], keyId: hex(data.subarray(0, 4)), signature: data.subarray(4) };
  });
  return { text: whole.slice(0, blank + 1), signatures };
}

export function parseCheckpoint(text) {
  const lines = text.split("\n");
  if (lines.length !== 4 || lines[3] !== "")
    throw new Malformed(`checkpoint must be three lines: got ${lines.length - 1}`);
  const [origin, sizeLine, rootLine] = lines;
  if (!isKeyName(origin)) throw new Malformed("origin must be usable as a key name");
  const size = decimal(sizeLine, "tree size");
  const root = fromBase64(rootLine, "root hash");
  if (root.length !== 32) throw new Malformed(`root hash has wrong length: expected 32 bytes, got ${root.length}`);
  return { origin, size, root };
}

export function decimal(text, what) {
  if (!/^(0|[1-9][0-9]*)$/.test(text))
    throw new Malformed(`${what} is not a canonical decimal: got ${text.slice(0, 40)}`);
  if (text.length > 19 || BigInt(text) > MAX_TREE_SIZE)
    throw new Malformed(`${what} is too large: expected at most ${MAX_TREE_SIZE}, got ${text.slice(0, 40)}`);
  return BigInt(text);
}

// --- policies

async function parseVkey(text) {
  const [name, id, encoded] = [text.split("+", 1)[0], ...text.slice(text.indexOf("+") + 1).split(/\+(.*)/s)];
  if (!isKeyName(name) || encoded === undefined) throw new Malformed(`not a vkey, name+id+key: ${text.slice(0, 80)}`);
  const data = fromBase64(encoded, `vkey of ${name}`);
  const expected = hex((await sha256(encoder.encode(`${name}\n`), data)).subarray(0, 4));
  if (expected !== id)
    throw new Malformed(`vkey of ${name} has the wrong id: expected ${expected}, got ${id.slice(0, 8)}`);
  const key = { name, id, algorithm: data[0], publicKey: data.subarray(1) };
  if (![LOG, COSIGNATURE, ...UNCHECKED].includes(key.algorithm))
    throw new Malformed(`vkey of ${name} is of an unknown type: ${key.algorithm}`);
  if (!UNCHECKED.includes(key.algorithm) && !isValidKey(key.publicKey))
    throw new Malformed(`vkey of ${name} contains an invalid key`);
  return key;
}

// Explain the format error of a text file that an editor or a mail program has altered.
export function checkUnaltered(bytes) {
  const start = hex(bytes.subarray(0, 3));
  /** @type {string | null} */
  let altered = null;
  if (start.startsWith("fffe") || start.startsWith("feff")) altered = "it is UTF-16";
  else if (start === "efbbbf") altered = "it begins with a byte order mark";
  else if (bytes.subarray(0, bytes.includes(10) ? bytes.indexOf(10) : 4096).includes(13))
    altered = "it has Windows line endings";
  if (altered !== null)
    throw new Malformed(
      `an editor or a mail program has changed the file: ${altered}; use the original file, or save it as UTF-8 without a byte order mark and with Unix line endings`,
    );
}

export async function parsePolicy(bytes) {
  if (bytes.length > MAX_POLICY_BYTES)
    throw new Malformed(`policy is too large: expected at most ${MAX_POLICY_BYTES} bytes`);
  checkUnaltered(bytes);
  const text = octets(bytes);
  if (!text.endsWith("\n")) throw new Malformed("last line does not end in a newline: is the file truncated?");
  if (/[^\t\n\x20-\x7e\x80-\uffff]/u.test(text.replace(/[\u{10000}-\u{10ffff}]/gu, "")))
    throw new Malformed("octet is not allowed");
  /**
   * @type {{
   *   logs: { key: any }[],
   *   witnesses: { name: string, key: any }[],
   *   groups: { name: string, threshold: number, members: string[] }[],
   *   quorum: string | null,
   * }}
   */
  const policy = { logs: [], witnesses: [], groups: [], quorum: null };
  const names = new Set();
  const grouped = new Set();
  const define = (name) => {
    if (name === "none" || names.has(name)) throw new Malformed(`name is defined twice: ${name}`);
    names.add(name);
  };
  for (const [number, line] of text.split("\n").entries()) {
    const items = /** @type {[string, ...string[]]} */ (line.split(/[ \t]+/).filter((item) => item !== ""));
    if (!items[0] || items[0].startsWith("#")) continue;
    try {
      await policyLine(policy, items, define, names, grouped);
    } catch (error) {
      throw new Malformed(`line ${number + 1}: ${messageOf(error)}`);
    }
  }
  if (policy.quorum === null) throw new Malformed("quorum line is missing");
  return policy;
}

async function policyLine(policy, [keyword, ...items], define, names, grouped) {
  const count = (least, most) => {
    if (items.length < least || items.length > most) throw new Malformed("line has the wrong number of items");
  };
  const fresh = (known, key) => {
    if (known.some((each) => equal(each.key.publicKey, key.publicKey)))
      throw new Malformed(`key is listed twice: ${key.name}`);
  };
  if (keyword === "log") {
    count(1, 2);
    const key = await parseVkey(items[0]);
    fresh(policy.logs, key);
    if (key.algorithm === COSIGNATURE || key.algorithm === IDENTIFIED)
      throw new Malformed(`key of ${key.name} is no log's`);
    policy.logs.push({ key });
  } else if (keyword === "witness") {
    count(2, 3);
    const key = await parseVkey(items[1]);
    fresh(policy.witnesses, key);
    if (key.algorithm === LOG) throw new Malformed(`key of ${key.name} is no witness's`);
    define(items[0]);
    policy.witnesses.push({ name: items[0], key });
  } else if (keyword === "group") {
    count(3, 10_000);
    const [name, word, ...members] = items;
    for (const member of members) {
      if (!names.has(member)) throw new Malformed(`group ${name} has an undefined member: ${member}`);
      if (grouped.has(member)) throw new Malformed(`${member} is a member twice`);
      grouped.add(member);
    }
    const threshold =
      word === "all" ? members.length : word === "any" ? 1 : /^[1-9][0-9]{0,2}$/.test(word) ? Number(word) : 0;
    if (threshold < 1 || threshold > members.length) throw new Malformed(`threshold of group ${name} is wrong`);
    define(name);
    policy.groups.push({ name, threshold, members });
  } else if (keyword === "quorum") {
    count(1, 1);
    if (policy.quorum !== null) throw new Malformed("quorum is defined twice");
    if (items[0] !== "none" && !names.has(items[0])) throw new Malformed(`quorum is undefined: ${items[0]}`);
    [policy.quorum] = items;
  } else {
    throw new Malformed(`unknown keyword: ${keyword.slice(0, 40)}`);
  }
}

export function witnessed(policy, names) {
  const found = new Set(names);
  for (const group of policy.groups)
    if (group.members.filter((member) => found.has(member)).length >= group.threshold) found.add(group.name);
  return found;
}

// Verify every signature by a known key; one invalid signature fails the note. Return the signers
// and whether they form a quorum.
export async function weigh(policy, noteBytes) {
  const note = parseNote(noteBytes);
  const checkpoint = parseCheckpoint(note.text);
  const times = new Map();
  let log = false;
  const unchecked = [];
  const uncheckedWitnesses = [];
  let hasUncheckedLog = false;
  for (const { name, keyId, signature } of note.signatures) {
    const known = (list) => list.find(({ key }) => key.name === name && key.id === keyId);
    const knownLog = known(policy.logs);
    const witness = known(policy.witnesses);
    for (const each of [knownLog, witness]) if (each && UNCHECKED.includes(each.key.algorithm)) unchecked.push(name);
    if (witness && UNCHECKED.includes(witness.key.algorithm)) uncheckedWitnesses.push(witness.name);
    hasUncheckedLog ||= knownLog?.key.algorithm === POST_QUANTUM && checkpoint.origin === name;
    if (knownLog && knownLog.key.algorithm === LOG) {
      await verifyEd25519(knownLog.key.publicKey, encoder.encode(note.text), signature, name);
      log ||= checkpoint.origin === name;
    }
    if (witness && witness.key.algorithm === COSIGNATURE) {
      if (signature.length !== 72)
        throw new Malformed(`cosignature of ${name} has wrong length: expected 72 bytes, got ${signature.length}`);
      const at = signature.subarray(0, 8).reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
      if (at > MAX_TREE_SIZE) throw new Malformed(`time of the cosignature of ${name} exceeds 2^63-1 s`);
      await verifyEd25519(
        witness.key.publicKey,
        encoder.encode(`cosignature/v1\ntime ${at}\n${note.text}`),
        signature.subarray(8),
        name,
      );
      if (!times.has(witness.name)) times.set(witness.name, at);
    }
  }
  const found = witnessed(policy, times.keys());
  const met = policy.quorum === "none" || found.has(policy.quorum);
  const missing = [...policy.groups, ...policy.witnesses].map(({ name }) => name).filter((name) => !found.has(name));
  const mayBeMet = met || witnessed(policy, [...times.keys(), ...uncheckedWitnesses]).has(policy.quorum);
  const needsOtherAlgorithms = !(log && met) && (log || hasUncheckedLog) && mayBeMet;
  return { checkpoint, log, times, met, missing, unchecked, needsOtherAlgorithms };
}

// Return the thumbprint (RFC 9679) that identifies a validator's Ed25519 key in COSE.
export const kidOf = (publicKey) => sha256(Uint8Array.of(0xa3, 0x01, 0x01, 0x20, 0x06, 0x21), spellBytes(publicKey));

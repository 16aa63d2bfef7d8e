// Deterministic CBOR: RFC 8949 section 4.2.1, as restricted by docs/reference/formats.md. Each value has one
// canonical encoding.
//
// Guarantees: `decode` accepts only canonical bytes: shortest heads, definite lengths, unique keys
// in bytewise order, valid UTF-8, no trailing data, and no tags, floats or other simple values.
// Integers decode to Number if that is exact and to BigInt otherwise, byte strings to Uint8Array,
// and maps to Map.

/** @typedef {{ data: Uint8Array, at: number, items: number }} Reader */

export class Malformed extends Error {}

/** @param {unknown} error anything that was thrown */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

export const MAX_DEPTH = 16;
export const MAX_ITEMS = 1 << 17;

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const ascii = new TextEncoder();

/**
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 */
export function equal(one, other) {
  return one.length === other.length && one.every((byte, at) => byte === other[at]);
}

/**
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 */
export function compare(one, other) {
  const shorter = Math.min(one.length, other.length);
  for (let at = 0; at < shorter; at++) if (one[at] !== other[at]) return one[at] - other[at];
  return one.length - other.length;
}

/** @param {...Uint8Array} parts */
export function concat(...parts) {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * @param {Uint8Array} data
 * @param {number} maxBytes
 * @returns {any} the caller checks its shape
 */
export function decode(data, maxBytes) {
  if (data.length > maxBytes)
    throw new Malformed(`cbor is too large: expected at most ${maxBytes} bytes, got ${data.length}`);
  const reader = { data, at: 0, items: 0 };
  const value = item(reader, MAX_DEPTH);
  if (reader.at !== data.length)
    throw new Malformed(`bytes follow the cbor item: expected ${reader.at} bytes, got ${data.length}`);
  return value;
}

/**
 * @param {Reader} reader
 * @param {number} count
 */
function take(reader, count) {
  const end = reader.at + count;
  if (end > reader.data.length) throw new Malformed(`cbor is truncated: got ${reader.data.length} bytes`);
  const bytes = reader.data.subarray(reader.at, end);
  reader.at = end;
  return bytes;
}

/**
 * @param {Reader} reader
 * @param {number} information
 */
function argument(reader, information) {
  if (information < 24) return information;
  if (information > 27) throw new Malformed(`length is indefinite or reserved at byte ${reader.at}`);
  const width = 1 << (information - 24);
  let value = 0n;
  for (const byte of take(reader, width)) value = (value << 8n) | BigInt(byte);
  const least = width === 1 ? 24n : 1n << BigInt(4 * width);
  if (value < least) throw new Malformed(`argument is not in its shortest form at byte ${reader.at}`);
  return value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : value;
}

/**
 * @param {Reader} reader
 * @param {number} information
 */
function length(reader, information) {
  const count = argument(reader, information);
  if (typeof count === "bigint" || count > reader.data.length) throw new Malformed("cbor is truncated");
  return count;
}

/**
 * @param {Reader} reader
 * @param {number} depth
 * @returns {unknown}
 */
function item(reader, depth) {
  if (++reader.items > MAX_ITEMS) throw new Malformed(`cbor has too many items: expected at most ${MAX_ITEMS}`);
  const initial = take(reader, 1)[0];
  const major = initial >> 5;
  const information = initial & 31;
  if (major === 0) return argument(reader, information);
  if (major === 1) {
    const value = argument(reader, information);
    if (typeof value === "bigint" && value >= 1n << 63n) throw new Malformed("integer is below -2^63");
    return typeof value === "bigint" ? -1n - value : -1 - value;
  }
  if (major === 2) return take(reader, length(reader, information)).slice();
  if (major === 3) return text(take(reader, length(reader, information)));
  if (major === 4 || major === 5) {
    if (depth === 0) throw new Malformed(`value is nested too deeply: expected at most ${MAX_DEPTH} levels`);
    const count = length(reader, information);
    return major === 4 ? array(reader, count, depth - 1) : map(reader, count, depth - 1);
  }
  if (initial === 0xf4) return false;
  if (initial === 0xf5) return true;
  if (initial === 0xf6) return null;
  throw new Malformed(`type is not supported at byte ${reader.at - 1}: got 0x${initial.toString(16)}`);
}

/** @param {Uint8Array} bytes */
function text(bytes) {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new Malformed("text is not utf-8");
  }
}

/**
 * @param {Reader} reader
 * @param {number} count
 * @param {number} depth
 */
function array(reader, count, depth) {
  const values = [];
  for (let number = 0; number < count; number++) values.push(item(reader, depth));
  return values;
}

/**
 * @param {Reader} reader
 * @param {number} count
 * @param {number} depth
 */
function map(reader, count, depth) {
  const values = new Map();
  /** @type {Uint8Array | null} */
  let before = null;
  for (let number = 0; number < count; number++) {
    const start = reader.at;
    const key = item(reader, depth);
    const spelling = reader.data.subarray(start, reader.at);
    if (typeof key !== "string" && typeof key !== "number" && typeof key !== "bigint")
      throw new Malformed("map key must be text or an integer");
    if (before !== null && compare(before, spelling) >= 0)
      throw new Malformed("map keys are not in order, or one occurs twice");
    before = spelling;
    values.set(key, item(reader, depth));
  }
  return values;
}

// --- encoding: a Sig_structure and a standing row need no maps and no negative integers

/**
 * @param {number} major
 * @param {number} count
 */
export function head(major, count) {
  if (count < 24) return Uint8Array.of((major << 5) | count);
  if (count < 1 << 8) return Uint8Array.of((major << 5) | 24, count);
  if (count < 1 << 16) return Uint8Array.of((major << 5) | 25, count >> 8, count & 255);
  const word = (/** @type {number} */ bits) => [bits >>> 24, (bits >> 16) & 255, (bits >> 8) & 255, bits & 255];
  if (count < 2 ** 32) return Uint8Array.of((major << 5) | 26, ...word(count));
  return Uint8Array.of((major << 5) | 27, ...word(Math.floor(count / 2 ** 32)), ...word(count % 2 ** 32));
}

/** @param {Uint8Array} bytes */
export const spellBytes = (bytes) => concat(head(2, bytes.length), bytes);

/** @param {string} text */
export function spellText(text) {
  const bytes = ascii.encode(text);
  return concat(head(3, bytes.length), bytes);
}

/**
 * @param {any} value
 * @returns {Uint8Array}
 */
export function encode(value) {
  if (value === null) return Uint8Array.of(0xf6);
  if (typeof value === "boolean") return Uint8Array.of(value ? 0xf5 : 0xf4);
  if (typeof value === "number") return head(0, value);
  if (typeof value === "string") return spellText(value);
  return value instanceof Uint8Array ? spellBytes(value) : concat(head(4, value.length), ...value.map(encode));
}

/**
 * Return the bytes of each member of an array that `decode` has accepted.
 * @param {Uint8Array} data
 */
export function encodedMembers(data) {
  const reader = { data, at: 1, items: 0 };
  return Array.from({ length: length(reader, data[0] & 31) }, () => {
    const start = reader.at;
    item(reader, MAX_DEPTH);
    return data.subarray(start, reader.at);
  });
}

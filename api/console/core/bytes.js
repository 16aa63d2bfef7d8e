// Conversions between bytes and text, and the ledger's canonical encoding.

import { compare, concat, decode, hex } from "../../verify/cbor.js";

export { concat, hex };

const MAX_STATEMENT_BYTES = 32 * 1024;

/** @param {string} text */
export const utf8 = (text) => new TextEncoder().encode(text);
/** @param {string} text */
export const fromHex = (text) => Uint8Array.from(text.match(/../g) ?? [], (each) => Number.parseInt(each, 16));
/** @param {string} text in either alphabet */
export const fromBase64 = (text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (each) => each.charCodeAt(0));
/** @param {Uint8Array} bytes */
export const toBase64Url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
/** @param {number} count */
export const randomBytes = (count) => crypto.getRandomValues(new Uint8Array(count));
/** @param {BufferSource} bytes */
export const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

/**
 * @param {number} major
 * @param {number | bigint} count
 */
function head(major, count) {
  const value = BigInt(count);
  if (value < 24n) return Uint8Array.of((major << 5) | Number(value));
  const width = [1, 2, 4].find((bytes) => value < 1n << BigInt(8 * bytes)) ?? 8;
  const bytes = [(major << 5) | (24 + Math.log2(width))];
  for (let at = width - 1; at >= 0; at--) bytes.push(Number((value >> BigInt(8 * at)) & 255n));
  return Uint8Array.from(bytes);
}

/**
 * Encode a value as deterministic CBOR (RFC 8949 section 4.2.1). Members that are undefined are left out.
 * Throws a TypeError that names the field if the bytes would not decode to the same value.
 * @param {unknown} value
 * @param {string} [path] where the value is within a payload, for errors
 * @returns {Uint8Array<ArrayBuffer>}
 */
export function encode(value, path = "") {
  /** @param {string} expected */
  const refusal = (expected, got = String(value)) =>
    new TypeError(`${path || "value"}: expected ${expected}, got ${got}`);
  if (value === false) return Uint8Array.of(0xf4);
  if (value === true) return Uint8Array.of(0xf5);
  if (value === null) return Uint8Array.of(0xf6);
  if (typeof value === "string") {
    if (/\p{Surrogate}/u.test(value)) throw refusal("Unicode text", "half of a surrogate pair");
    return concat(head(3, utf8(value).length), utf8(value));
  }
  if (value instanceof Uint8Array) return concat(head(2, value.length), value);
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    if (Number.isInteger(value)) throw refusal("a number below 2^53, or a bigint");
    throw refusal("an integer", `${value}: convert it to the field's unit and round it, unless its type is text`);
  }
  if (typeof value === "number" || typeof value === "bigint") {
    if (value < -(2n ** 63n) || value >= 2n ** 64n) throw refusal("an integer from -2^63 to 2^64 - 1");
    return value < 0 ? head(1, -1n - BigInt(value)) : head(0, value);
  }
  if (Array.isArray(value))
    return concat(head(4, value.length), ...Array.from(value, (each, at) => encode(each, `${path}[${at}]`)));
  if (!(value instanceof Map) && Object.prototype.toString.call(value) !== "[object Object]") {
    throw refusal("text, an integer, bytes, an array or an object");
  }
  const members = (value instanceof Map ? [...value] : Object.entries(/** @type {object} */ (value)))
    .filter(([, each]) => each !== undefined)
    .map(([name, each]) => [encode(name, path), encode(each, path ? `${path}.${name}` : String(name))])
    .sort(([one], [other]) => compare(one, other));
  return concat(head(5, members.length), ...members.flat());
}

/**
 * @param {unknown} value
 * @returns {unknown}
 */
function asObjects(value) {
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, each]) => [name, asObjects(each)]));
  return Array.isArray(value) ? value.map(asObjects) : value;
}

/**
 * Decode the payload of a signed statement into plain objects.
 * @param {string} statement in base64, as the gateway sends it
 * @returns {any}
 */
export function payloadOf(statement) {
  const [, , payload] = decode(fromBase64(statement).subarray(1), MAX_STATEMENT_BYTES);
  return asObjects(decode(payload, MAX_STATEMENT_BYTES));
}

/**
 * @param {any} value
 * @param {(value: any) => unknown} convert returns undefined for what it leaves to its parts
 * @returns {any}
 */
function mapValues(value, convert) {
  const converted = convert(value);
  if (converted !== undefined) return converted;
  if (Array.isArray(value)) return value.map((each) => mapValues(each, convert));
  if (!value || typeof value !== "object") return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, mapValues(each, convert)]));
}

/**
 * In the gateway's JSON, bytes are `{ hex }`.
 * @param {unknown} json
 */
export const withBytes = (json) =>
  mapValues(json, (each) => (typeof each?.hex === "string" ? fromHex(each.hex) : undefined));

/** @param {unknown} payload */
export const withHex = (payload) =>
  mapValues(payload, (each) => {
    if (typeof each === "bigint" && Number.isSafeInteger(Number(each))) return Number(each);
    return each instanceof Uint8Array ? { hex: hex(each) } : undefined;
  });

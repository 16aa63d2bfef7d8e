// Finds fields that a later release has added to a proven record (contracts/proofs/record_shapes.py).
// Tests compare the two.

import { decode } from "./cbor.js";
import { DISPLAY, hasLaterVersion, STANDINGS } from "./standing_rows.js";
import { RECORD_SHAPES } from "./tables.js";

const MAX_RECORD_BYTES = 1024 * 1024;

export function hasUnknownField(key, raw) {
  if (raw !== null && [STANDINGS, DISPLAY].some((kind) => key.startsWith(kind))) return hasLaterVersion(raw);
  const [contract] = key.split("/");
  if (raw === null || !Object.hasOwn(RECORD_SHAPES, contract)) return false;
  const value = decode(raw, MAX_RECORD_BYTES);
  const isWithoutTimeline = contract === "escort" && value.length < RECORD_SHAPES.escort.length;
  return !isWithoutTimeline && exceeds(value, RECORD_SHAPES[contract]);
}

function exceeds(value, { length, keys, parts = {}, each, encoded, min_bytes = 0, numbers }) {
  if (value instanceof Uint8Array)
    return Boolean(encoded) && value.length > min_bytes && exceeds(decode(value, MAX_RECORD_BYTES), encoded);
  if (value instanceof Map) {
    const hasOtherKey = Boolean(keys) && [...value.keys()].some((name) => !keys.includes(name));
    return hasOtherKey || Object.entries(parts).some(([name, part]) => exceeds(value.get(name), part));
  }
  if (!Array.isArray(value)) return false;
  if (each) return value.some((element) => exceeds(element, each));
  if (numbers) return value.some((number, at) => at % 2 === 0 && number >= numbers);
  return value.length > length || Object.entries(parts).some(([at, part]) => exceeds(value[at], part));
}

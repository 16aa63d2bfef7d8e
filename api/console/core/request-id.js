// The id of a carrier's request for a trip, as in contracts/kernel/trip_references.py. Tests compare the two.

import { sha256, utf8 } from "./bytes.js";

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const PREFIX = /^[A-Z2-7]{7}--(?=.)/;
const MAX_ID_CHARS = 35;

/**
 * The id that a carrier's reference gets. An id is returned unchanged.
 * @param {string} carrier
 * @param {string} reference
 */
export async function requestId(carrier, reference) {
  const digest = await sha256(utf8(`comity.trip.v1 ${carrier}`));
  const bits = new DataView(digest.buffer, digest.byteOffset).getBigUint64(0);
  const prefix = [59n, 54n, 49n, 44n, 39n, 34n, 29n].map((shift) => BASE32[Number((bits >> shift) & 31n)]).join("");
  const id = `${prefix}--${reference}`;
  return PREFIX.test(reference) || id.length > MAX_ID_CHARS ? reference : id;
}

/** @param {string} id */
export const referenceOf = (id) => id.replace(PREFIX, "");

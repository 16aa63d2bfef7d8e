// The openings of sellers and buyers, with which a declarant has their names printed on a certificate.

import { decode, encodedMembers, head } from "../../verify/cbor.js";
import { concat, hex, sha256 } from "./bytes.js";
import { openDraft } from "./drafts.js";
import { ifRefused, statementsAbout } from "./gateway.js";

export const MAX_OPENINGS_BYTES = 1792 * 1024;
const PARTIES = ["consignor", "consignee"];
// Every review seals the declaration anew, and only the ledger knows which one was signed.
const OPENINGS_KEPT = 64;

/**
 * They are kept among the drafts, so that an erasure or the removal of the person deletes them too.
 * @param {string} ucr
 */
const storeOf = (ucr) => openDraft(`openings/${ucr}`);

/**
 * Return the encoded openings of the two parties, and no others. Throws unless the file has openings.
 * @param {Uint8Array} file
 */
export function partyOpenings(file) {
  const openings = decode(file, MAX_OPENINGS_BYTES);
  return encodedMembers(file)
    .filter((_, at) => PARTIES.includes(openings[at][1]))
    .map((opening) => opening.slice());
}

/**
 * @param {string} ucr
 * @param {Uint8Array} file
 */
export async function keepOpenings(ucr, file) {
  const earlier = (await storeOf(ucr).read()) ?? [];
  await storeOf(ucr).write([...earlier, ...partyOpenings(file)].slice(-OPENINGS_KEPT));
}

/**
 * Return the kept and the chosen openings that belong to these declarations, as a CBOR array.
 * @param {string[]} ucrs
 * @param {Uint8Array[]} chosen
 */
export async function openingsToSend(ucrs, chosen) {
  const matching = new Map();
  for (const ucr of ucrs) {
    const history = await statementsAbout(ucr).catch(ifRefused(null));
    const commitments = (history?.events ?? []).flatMap(({ payload }) => payload.content?.commitments ?? []);
    for (const opening of [...((await storeOf(ucr).read()) ?? []), ...chosen]) {
      const hash = hex(await sha256(opening));
      if (commitments.some((commitment) => hex(commitment.sha256) === hash)) matching.set(hash, opening);
    }
  }
  return concat(head(4, matching.size), ...matching.values());
}

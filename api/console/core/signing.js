// Signs statements (docs/formats.md) and bearer tokens. Statements use the ledger's canonical encoding, and ES256
// signatures have a low `s`.

import { concat, encode, fromHex, hex, randomBytes, sha256, toBase64Url, utf8 } from "./bytes.js";

/**
 * @typedef {object} SigningKey An unlocked key.
 * @property {string} participant
 * @property {Uint8Array} kid
 * @property {CryptoKey} privateKey
 *
 * @typedef {{ audience: string, ledger: string }} TokenScope `ledger` is the SHA-256 of the genesis record, in hex.
 */

const ALGORITHM = { name: "ECDSA", hash: "SHA-256" };
const CURVE_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
const BINDING_MARKER = Uint8Array.of(0xc0, 0xb1, 0x7d, 0x01);
const NONCE_BYTES = 6;
const TAG_BYTES = 6;
export const TOKEN_LIFETIME_S = 240;

/**
 * Return the first 80 bits of a key's thumbprint as 25 digits, which two people can compare by telephone.
 * @param {string | Uint8Array} kid
 */
export function thumbprint(kid) {
  const start = (typeof kid === "string" ? kid : hex(kid)).slice(0, 20);
  return String(BigInt(`0x${start}`))
    .padStart(25, "0")
    .replace(/\d{5}\B/g, "$& ");
}

/**
 * @param {SigningKey} key
 * @param {BufferSource} message
 */
async function sign(key, message) {
  const signature = new Uint8Array(await crypto.subtle.sign(ALGORITHM, key.privateKey, message));
  const s = BigInt(`0x${hex(signature.subarray(32))}`);
  if (s <= CURVE_ORDER / 2n) return signature;
  return concat(signature.subarray(0, 32), fromHex((CURVE_ORDER - s).toString(16).padStart(64, "0")));
}

/**
 * Generate a cti that makes the statement valid on one ledger only. A gateway of release 0.1 names no ledger.
 * @param {string} ledger
 * @param {string} subject
 */
async function newCti(ledger, subject) {
  if (!ledger) return randomBytes(16);
  const nonce = randomBytes(NONCE_BYTES);
  const tag = await sha256(concat(utf8("comity.binding.v1"), fromHex(ledger), nonce, utf8(subject)));
  return concat(BINDING_MARKER, nonce, tag.subarray(0, TAG_BYTES));
}

/**
 * @param {SigningKey} key
 * @param {string} ledger
 * @param {{ kind: string, subject: string, payload: object }} statement
 * @returns {Promise<{ raw: Uint8Array<ArrayBuffer>, id: string }>}
 */
export async function signStatement(key, ledger, { kind, subject, payload }) {
  const claims = new Map().set(1, key.participant).set(2, subject);
  claims.set(6, Math.floor(Date.now() / 1000)).set(7, await newCti(ledger, subject));
  const contentType = `application/comity.${kind}.v1+cbor`;
  const header = encode(new Map().set(1, -7).set(3, contentType).set(4, key.kid).set(15, claims));
  const body = encode(payload);
  const signature = await sign(key, encode(["Signature1", header, new Uint8Array(), body]));
  const raw = concat(Uint8Array.of(0xd2), encode([header, {}, body, signature]));
  return { raw, id: hex(await sha256(concat(Uint8Array.of(0), raw))) };
}

/**
 * @param {SigningKey} key
 * @param {TokenScope} scope
 * @param {number} from_s when the token's lifetime starts
 */
export async function signToken(key, { audience, ledger }, from_s) {
  const header = { alg: "ES256", typ: "JWT", kid: hex(key.kid) };
  const claims = {
    iss: key.participant,
    aud: audience,
    iat: from_s,
    exp: from_s + TOKEN_LIFETIME_S,
    genesis_sha256: ledger || undefined,
  };
  const text = [header, claims].map((part) => toBase64Url(utf8(JSON.stringify(part)))).join(".");
  return `${text}.${toBase64Url(await sign(key, utf8(text)))}`;
}

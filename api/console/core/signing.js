// Signs statements (docs/reference/formats.md) and bearer tokens. Statements use the ledger's canonical encoding, and ES256
// signatures have a low `s`. The TypeScript package (api/client/typescript) signs with this module too.

import { concat, encode, fromBase64, fromHex, hex, randomBytes, sha256, toBase64Url, utf8 } from "./bytes.js";
import { referenceOf } from "./request-id.js";

/**
 * @typedef {object} SigningKey An unlocked key.
 * @property {string} participant
 * @property {Uint8Array} kid
 * @property {CryptoKey} privateKey
 *
 * @typedef {{ audience: string, ledger: string }} TokenScope `ledger` is the SHA-256 of the genesis record, in hex.
 */

const ES256 = { webCrypto: { name: "ECDSA", hash: "SHA-256" }, cose: -7, jose: "ES256" };
const EDDSA = { webCrypto: { name: "Ed25519" }, cose: -8, jose: "EdDSA" };
const CURVE_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
const BINDING_MARKER = Uint8Array.of(0xc0, 0xb1, 0x7d, 0x01);
const NONCE_BYTES = 6;
const TAG_BYTES = 6;
const TOKEN_LIFETIME_S = 240;
/** A token is replaced at this age, shortly before it expires. */
export const TOKEN_RENEWAL_S = TOKEN_LIFETIME_S - 30;

export const now_s = () => Math.floor(Date.now() / 1000);
/** @param {SigningKey} key */
const algorithmOf = (key) => (key.privateKey.algorithm.name === EDDSA.webCrypto.name ? EDDSA : ES256);

/**
 * Return an Ed25519 or P-256 public key as the COSE_Key that is enrolled, with its thumbprint.
 * @param {JsonWebKey} jwk
 */
export async function publicKeyOf({ kty, x = "", y = "" }) {
  const members = new Map().set(-2, fromBase64(x));
  const cose = encode(
    kty === "OKP" ? members.set(1, 1).set(-1, 6) : members.set(1, 2).set(-1, 1).set(-3, fromBase64(y)),
  );
  return { cose, kid: await sha256(cose) };
}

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
  const signature = new Uint8Array(await crypto.subtle.sign(algorithmOf(key).webCrypto, key.privateKey, message));
  if (algorithmOf(key) === EDDSA) return signature;
  const s = BigInt(`0x${hex(signature.subarray(32))}`);
  if (s <= CURVE_ORDER / 2n) return signature;
  return concat(signature.subarray(0, 32), fromHex((CURVE_ORDER - s).toString(16).padStart(64, "0")));
}

/**
 * Generate a cti that makes the statement valid on one ledger only.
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
 * Return a subject as statements have it. The register escapes a plate, as contracts/equipment/subjects.py describes.
 * @param {string} kind a contract, or a kind of statement
 * @param {string} subject
 */
export function ledgerSubject(kind, subject) {
  if (kind.split(".")[0] !== "equipment") return subject;
  return subject.replace(
    /[\u0080-\uffff]/g,
    (char) => `_${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`,
  );
}

/**
 * Return a subject as people know it.
 * @param {string} kind a contract, or a kind of statement
 * @param {string} subject
 */
export function plainSubject(kind, subject) {
  if (kind.split(".")[0] === "trip") return referenceOf(subject);
  if (kind.split(".")[0] !== "equipment") return subject;
  return subject.replace(/_([0-9A-F]{4})/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));
}

/**
 * @param {SigningKey} key
 * @param {string} ledger
 * @param {{ kind: string, subject: string, payload: object }} statement
 * @returns {Promise<{ raw: Uint8Array<ArrayBuffer>, id: string }>}
 */
export async function signStatement(key, ledger, { kind, subject: plain, payload }) {
  const subject = ledgerSubject(kind, plain);
  const claims = new Map().set(1, key.participant).set(2, subject);
  claims.set(6, now_s()).set(7, await newCti(ledger, subject));
  const contentType = `application/comity.${kind}.v1+cbor`;
  const header = encode(new Map().set(1, algorithmOf(key).cose).set(3, contentType).set(4, key.kid).set(15, claims));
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
  const header = { alg: algorithmOf(key).jose, typ: "JWT", kid: hex(key.kid) };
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

/**
 * Return a function that gives a valid token. It signs a new one when the last is old, or the scope has changed.
 * @param {SigningKey} key
 * @param {() => TokenScope} scope
 */
export function renewingTokens(key, scope, clock_s = now_s) {
  let last = { from_s: 0, scope: "", token: Promise.resolve("") };
  return () => {
    const age_s = clock_s() - last.from_s;
    const current = JSON.stringify(scope());
    if (last.scope !== current || age_s < 0 || age_s > TOKEN_RENEWAL_S) {
      last = { from_s: clock_s(), scope: current, token: signToken(key, scope(), clock_s()) };
    }
    return last.token;
  };
}

// Manages the user's key, and signs statements (docs/formats.md) and bearer tokens for reads.
//
// Guarantees: the browser generates the private key, which is not extractable and signs only these
// two things. Statements use the ledger's canonical encoding, and ES256 signatures have a low `s`.

import { compare, concat, hex, spellBytes, spellText } from "../verify/cbor.js";
import { drop, dropDrafts, keep, read } from "./store.js";

const CURVE = { name: "ECDSA", namedCurve: "P-256" };
const SIGNATURE = { name: "ECDSA", hash: "SHA-256" };
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
const TOKEN_LIFETIME_S = 240;
const TOKEN_SPARE_S = 30;
// The current signing key, and the key that replaces it once enrolled.
export const [OWN, NEXT] = ["own", "next"];

const utf8 = new TextEncoder();
const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

// --- deterministic CBOR (RFC 8949 section 4.2.1) for the types used in payloads

function head(major, count) {
  const value = BigInt(count);
  if (value < 24n) return Uint8Array.of((major << 5) | Number(value));
  const width = value < 1n << 8n ? 1 : value < 1n << 16n ? 2 : value < 1n << 32n ? 4 : 8;
  const bytes = [(major << 5) | (24 + Math.log2(width))];
  for (let at = width - 1; at >= 0; at--) bytes.push(Number((value >> BigInt(8 * at)) & 255n));
  return Uint8Array.from(bytes);
}

export function encode(value) {
  if (value === false) return Uint8Array.of(0xf4);
  if (value === true) return Uint8Array.of(0xf5);
  if (value === null) return Uint8Array.of(0xf6);
  if (typeof value === "string") return concat(head(3, utf8.encode(value).length), utf8.encode(value));
  if (value instanceof Uint8Array) return concat(head(2, value.length), value);
  if (typeof value === "number" || typeof value === "bigint") {
    if (typeof value === "number" && !Number.isSafeInteger(value)) throw new TypeError(`expected a whole number, got ${value}`);
    return value < 0 ? head(1, -1n - BigInt(value)) : head(0, value);
  }
  if (Array.isArray(value)) return concat(head(4, value.length), ...value.map(encode));
  const entries = (value instanceof Map ? [...value] : Object.entries(value)).map(([name, each]) => [encode(name), encode(each)]);
  entries.sort(([one], [other]) => compare(one, other));
  return concat(head(5, entries.length), ...entries.flat());
}

// --- the key

const fromUrl = (text) => Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (each) => each.charCodeAt(0));
const toUrl = (bytes) => btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

// Generate a key. `participant` is the id under which it will be enrolled.
export async function makeKey(participant, authority) {
  const pair = await crypto.subtle.generateKey(CURVE, false, ["sign", "verify"]);
  const { x, y } = await crypto.subtle.exportKey("jwk", pair.publicKey);
  const cose = encode(new Map([[1, 2], [-1, 1], [-2, fromUrl(x)], [-3, fromUrl(y)]]));
  return { participant, authority, privateKey: pair.privateKey, cose, kid: await sha256(cose), made_ms: Date.now() };
}

export const keepKey = (key, place = OWN) => keep("keys", place, key);
export const ownKey = (place = OWN) => read("keys", place);
// Also delete the drafts, so that the next user of this computer cannot read them.
export async function forgetKey() {
  await dropDrafts();
  for (const place of [NEXT, OWN]) await drop("keys", place);
}

// Promote the next key to the current key. Another tab may already have done so.
export async function takeNextKey() {
  const next = await ownKey(NEXT);
  if (next) await keepKey(next);
  await drop("keys", NEXT);
  return next ?? ownKey();
}

// Return an 80-bit fingerprint in four groups of five characters: short enough for people to
// compare, and too long to collide by accident.
export async function thumbprint(kid) {
  const bytes = typeof kid === "string" ? Uint8Array.from(kid.match(/../g), (each) => parseInt(each, 16)) : kid;
  let value = 0n;
  for (const byte of bytes.subarray(0, 10)) value = (value << 8n) | BigInt(byte);
  return value.toString().padStart(25, "0").match(/.{5}/g).join(" ");
}

async function sign(key, message) {
  const signature = new Uint8Array(await crypto.subtle.sign(SIGNATURE, key.privateKey, message));
  const s = BigInt(`0x${hex(signature.subarray(32))}`);
  if (s <= ORDER / 2n) return signature;
  const lower = (ORDER - s).toString(16).padStart(64, "0");
  return concat(signature.subarray(0, 32), Uint8Array.from(lower.match(/../g), (each) => parseInt(each, 16)));
}

// --- the ledger

const MARKER = Uint8Array.of(0xc0, 0xb1, 0x7d, 0x01);
const [NONCE_BYTES, TAG_BYTES] = [6, 6];
// The SHA-256 of the genesis record, in hex. Empty if only a gateway of an older release has
// responded.
let ledger = "";

export const knownLedger = () => ledger;
export function bindTo(genesis_sha256) {
  if (/^[0-9a-f]{64}$/.test(genesis_sha256)) ledger = genesis_sha256;
}

// Generate a cti that makes the statement valid on this ledger only (docs/formats.md).
async function newCti(subject) {
  if (!ledger) return crypto.getRandomValues(new Uint8Array(16));
  const nonce = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const genesis = Uint8Array.from(ledger.match(/../g), (each) => parseInt(each, 16));
  const tag = await sha256(concat(utf8.encode("comity.binding.v1"), genesis, nonce, utf8.encode(subject)));
  return concat(MARKER, nonce, tag.subarray(0, TAG_BYTES));
}

// --- statements

// Sign a statement and return its bytes and its id.
export async function signStatement(key, kind, subject, payload) {
  const claims = new Map([[1, key.participant], [2, subject], [6, Math.floor(Date.now() / 1000)], [7, await newCti(subject)]]);
  const header = encode(new Map([[1, -7], [3, `application/comity.${kind}.v1+cbor`], [4, key.kid], [15, claims]]));
  const body = encode(payload);
  const signed = concat(Uint8Array.of(0x84), spellText("Signature1"), spellBytes(header), Uint8Array.of(0x40), encode(body));
  const raw = concat(Uint8Array.of(0xd2, 0x84), spellBytes(header), Uint8Array.of(0xa0), encode(body), spellBytes(await sign(key, signed)));
  return { raw, id: hex(await sha256(concat(Uint8Array.of(0), raw))) };
}

// --- tokens

let token = null;

export async function bearer(key, audience) {
  const now_s = Math.floor(Date.now() / 1000);
  if (token?.kid !== key.kid || token.audience !== audience || token.ledger !== ledger || token.ends_s - now_s < TOKEN_SPARE_S || token.ends_s - now_s > TOKEN_LIFETIME_S) {
    const ends_s = now_s + TOKEN_LIFETIME_S;
    const bound = ledger;
    const parts = [{ alg: "ES256", typ: "JWT", kid: hex(key.kid) }, { iss: key.participant, aud: audience, iat: now_s, exp: ends_s, genesis_sha256: bound || undefined }];
    const text = parts.map((part) => toUrl(utf8.encode(JSON.stringify(part)))).join(".");
    token = { kid: key.kid, audience, ledger: bound, ends_s, text: `${text}.${toUrl(await sign(key, utf8.encode(text)))}` };
  }
  return token.text;
}

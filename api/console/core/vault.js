// Encrypts a person's keys under a secret that the browser does not store: a PIN, or a passkey's PRF output (WebAuthn).

import { randomBytes, utf8 } from "./bytes.js";

/**
 * @typedef {object} Lock How to derive a wrapping key again.
 * @property {"pin" | "passkey"} method
 * @property {Uint8Array<ArrayBuffer>} salt
 * @property {number} [iterations]
 * @property {ArrayBuffer} [credential]
 *
 * @typedef {{ lock: Lock, wrappingKey: CryptoKey }} OpenLock
 * @typedef {Lock & { iv: Uint8Array<ArrayBuffer>, ciphertext: ArrayBuffer }} WrappedKey
 */

export const CURVE = { name: "ECDSA", namedCurve: "P-256" };
export const MIN_PIN_LENGTH = 6;
// OWASP's figure for PBKDF2 with SHA-256.
const PIN_ITERATIONS = 600_000;
export const CIPHER = { name: "AES-GCM", length: 256 };

/** A key was not locked or unlocked. `reason` is the key of a translation. */
export class UnlockError extends Error {
  /**
   * @param {string} reason
   * @param {Record<string, unknown>} [values]
   */
  constructor(reason, values = {}) {
    super(reason);
    this.reason = reason;
    this.values = values;
  }
}

export const supportsPasskeys = () => "PublicKeyCredential" in globalThis && !/^[\d.]+$|:/.test(location.hostname);

/**
 * @param {BufferSource} secret
 * @param {{ name: string, salt: BufferSource, iterations?: number, info?: BufferSource }} parameters
 */
async function derive(secret, parameters) {
  const material = await crypto.subtle.importKey("raw", secret, parameters.name, false, ["deriveKey"]);
  return crypto.subtle.deriveKey({ ...parameters, hash: "SHA-256" }, material, CIPHER, false, ["wrapKey", "unwrapKey"]);
}

/** @type {(pin: string, lock: Lock) => Promise<CryptoKey>} */
const fromPin = (pin, { salt, iterations }) =>
  derive(utf8(pin.normalize("NFKC")), { name: "PBKDF2", salt, iterations });
/** @type {(output: BufferSource, lock: Lock) => Promise<CryptoKey>} */
const fromPrf = (output, { salt }) => derive(output, { name: "HKDF", salt, info: utf8("comity.console.key.v1") });

/**
 * Run a WebAuthn ceremony, and return the credential with the result of its PRF extension.
 * @param {Promise<Credential | null>} asking
 */
async function ceremony(asking) {
  const credential = /** @type {PublicKeyCredential | null} */ (await asking.catch(() => null));
  if (!credential) throw new UnlockError("unlock.passkey_cancelled");
  return { id: credential.rawId, prf: credential.getClientExtensionResults().prf ?? {} };
}

/** @param {Lock} lock */
async function fromPasskey(lock) {
  const { prf } = await ceremony(
    navigator.credentials.get({
      publicKey: {
        challenge: randomBytes(32),
        allowCredentials: [{ type: "public-key", id: /** @type {ArrayBuffer} */ (lock.credential) }],
        userVerification: "required",
        extensions: { prf: { eval: { first: lock.salt } } },
      },
    }),
  );
  if (!prf.results?.first) throw new UnlockError("unlock.passkey_unsupported");
  return fromPrf(prf.results.first, lock);
}

/**
 * @param {string} pin
 * @returns {Promise<OpenLock>}
 */
export async function newPinLock(pin) {
  const lock = { method: /** @type {const} */ ("pin"), salt: randomBytes(32), iterations: PIN_ITERATIONS };
  return { lock, wrappingKey: await fromPin(pin, lock) };
}

/**
 * @param {{ participant: string, name?: string }} owner
 * @returns {Promise<OpenLock>}
 */
export async function newPasskeyLock({ participant, name }) {
  const salt = randomBytes(32);
  const { id, prf } = await ceremony(
    navigator.credentials.create({
      publicKey: {
        challenge: randomBytes(32),
        rp: { name: "Comity" },
        user: { id: randomBytes(16), name: participant, displayName: name || participant },
        pubKeyCredParams: [-7, -257].map((alg) => ({ type: "public-key", alg })),
        authenticatorSelection: { userVerification: "required", residentKey: "preferred" },
        extensions: { prf: { eval: { first: salt } } },
      },
    }),
  );
  if (!prf.enabled) throw new UnlockError("unlock.passkey_unsupported");
  const lock = { method: /** @type {const} */ ("passkey"), salt, credential: id };
  // Some authenticators evaluate the function only when they are asked to sign in.
  return { lock, wrappingKey: await (prf.results?.first ? fromPrf(prf.results.first, lock) : fromPasskey(lock)) };
}

/**
 * @param {Lock} lock
 * @returns {Promise<OpenLock>} a wrong PIN is noticed only by `unwrap`
 */
export async function openLock(lock, pin = "") {
  return { lock, wrappingKey: await (lock.method === "pin" ? fromPin(pin, lock) : fromPasskey(lock)) };
}

/**
 * @param {CryptoKey} key a private key, or a key for drafts
 * @param {OpenLock} open
 * @returns {Promise<WrappedKey>}
 */
export async function wrap(key, { lock, wrappingKey }) {
  const iv = randomBytes(12);
  const format = key.type === "secret" ? "raw" : "pkcs8";
  const ciphertext = await crypto.subtle.wrapKey(format, key, wrappingKey, { name: CIPHER.name, iv });
  return { ...lock, iv, ciphertext };
}

export const newDraftKey = () => crypto.subtle.generateKey(CIPHER, true, ["encrypt", "decrypt"]);

/** @type {(wrapped: WrappedKey, open: OpenLock) => Promise<CryptoKey>} */
export const unwrapDraftKey = ({ ciphertext, iv }, { wrappingKey }) =>
  crypto.subtle.unwrapKey("raw", ciphertext, wrappingKey, { ...CIPHER, iv }, CIPHER, true, ["encrypt", "decrypt"]);

/**
 * @param {WrappedKey} wrapped
 * @param {OpenLock} open
 * @returns {Promise<CryptoKey>} extractable only in order to wrap it anew
 */
export function unwrap({ ciphertext, iv, method }, { wrappingKey }, extractable = false) {
  return crypto.subtle
    .unwrapKey("pkcs8", ciphertext, wrappingKey, { name: CIPHER.name, iv }, CURVE, extractable, ["sign"])
    .catch(() => {
      throw new UnlockError(method === "pin" ? "unlock.wrong_pin" : "unlock.wrong_passkey");
    });
}

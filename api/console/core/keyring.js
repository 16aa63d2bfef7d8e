// The people who use this browser, each with a key of their own.
//
// ## Your key
//
// Everybody signs with a key of their own, also on a shared computer. The page makes the key on your first visit, and
// shows 25 digits: the first 80 bits of its thumbprint (RFC 9679). Your registrar compares them with you, in person or
// by telephone, and enrols the key.
//
// The browser stores the key encrypted, and unlocks it only in one tab's memory. If you forget the PIN, lose the
// computer or clear the browser's data, make a new key under the same id. The registrar adds it, and revokes the old
// one.

import { hex } from "./bytes.js";
import { duration } from "./format.js";
import { scope } from "./gateway.js";
import { publicKeyOf } from "./signing.js";
import { read, readAll, remove, startingWith, transact, write } from "./store.js";
import { CURVE, newDraftKey, openLock, UnlockError, unwrap, unwrapDraftKey, wrap } from "./vault.js";

/**
 * @typedef {import("./vault.js").OpenLock} OpenLock
 *
 * @typedef {object} StoredKey
 * @property {Uint8Array} cose the public key
 * @property {Uint8Array} kid
 * @property {import("./vault.js").WrappedKey} [wrapped]
 * @property {CryptoKey} [privateKey] instead of `wrapped`: a demonstration's key, or one from release 0.2 or earlier
 *
 * @typedef {object} Person
 * @property {string} id the record's key in the store
 * @property {string} participant
 * @property {string} role the role that was asked for
 * @property {string} name
 * @property {StoredKey} key
 * @property {StoredKey} [next] replaces `key` once it is enrolled
 * @property {import("./vault.js").WrappedKey | CryptoKey} [draftKey] encrypts the drafts; it has the lock of `key`
 * @property {boolean} [isDemo]
 * @property {{ id: string, authority: string, roles: string[] }} [record] the registry's last answer, for use offline
 * @property {{ count: number, at_ms: number }} [failures] wrong PINs in a row
 * @property {string} [audience]
 * @property {string} [ledger]
 */

const PREFIX = "person/";
const FREE_ATTEMPTS = 5;
const FIRST_DELAY_MS = 30_000;
const MAX_DELAY_MS = 3_600_000;

/** @returns {Promise<Person[]>} */
export const people = () => readAll("keys", startingWith(PREFIX));

/** @param {Person} person */
export const savePerson = (person) => write("keys", person.id, person);

/**
 * Change a stored person in one transaction, because another tab may be changing other members.
 * @param {string} id
 * @param {Partial<Person>} changes
 * @returns {Promise<Person | undefined>} undefined if the person has been removed
 */
export async function updatePerson(id, changes) {
  /** @type {Person | undefined} */
  let updated;
  await transact(["keys"], "readwrite", (keys) => {
    const reading = keys.get(id);
    reading.onsuccess = () => {
      updated = reading.result && { ...reading.result, ...changes };
      if (updated) keys.put(updated, id);
    };
  });
  return updated;
}

/**
 * Delete a person's key and drafts. What they have signed is still sent.
 * @param {Person} person
 */
export async function removePerson({ id }) {
  await remove("drafts", startingWith(`${id}|`));
  await remove("keys", id);
}

/**
 * Generate a key. Without a lock it is stored unencrypted, but cannot be exported.
 * @param {OpenLock | null} lock
 * @returns {Promise<StoredKey>}
 */
export async function generateKey(lock) {
  const { privateKey, publicKey } = await crypto.subtle.generateKey(CURVE, lock !== null, ["sign", "verify"]);
  const { cose, kid } = await publicKeyOf(await crypto.subtle.exportKey("jwk", publicKey));
  return { cose, kid, ...(lock ? { wrapped: await wrap(privateKey, lock) } : { privateKey }) };
}

/**
 * @param {{ participant: string, role: string, name: string, isDemo?: boolean }} details
 * @param {OpenLock | null} lock
 * @returns {Promise<Person>}
 */
export async function newPerson(details, lock) {
  const key = await generateKey(lock);
  return { id: PREFIX + hex(key.kid), ...details, ...scope(), key };
}

/**
 * The encrypted key whose lock the person must open, if any. A pending key has the same lock as the current one.
 * @param {Person} person
 */
export const wrappedKeyOf = ({ key, next }) => key.wrapped ?? next?.wrapped;

/**
 * Check a person's PIN or passkey. After five wrong PINs, each further attempt must wait twice as long.
 * @param {Person} person
 * @returns {Promise<OpenLock | null>} null if the key has no lock
 * @throws {UnlockError}
 */
export async function openLockOf(person, pin = "") {
  // Another tab may have changed the lock, or counted attempts.
  const latest = (await read("keys", person.id)) ?? person;
  const wrapped = wrappedKeyOf(latest);
  if (!wrapped) return null;
  const { count = 0, at_ms = 0 } = latest.failures ?? {};
  const delay_ms = count < FREE_ATTEMPTS ? 0 : Math.min(FIRST_DELAY_MS * 2 ** (count - FREE_ATTEMPTS), MAX_DELAY_MS);
  const left_ms = Math.min(at_ms - Date.now(), 0) + delay_ms;
  if (left_ms > 0) throw new UnlockError("unlock.wait", { time: duration(left_ms) });
  // Counted first, so that closing the tab does not take an attempt back.
  if (wrapped.method === "pin") await updatePerson(person.id, { failures: { count: count + 1, at_ms: Date.now() } });
  const lock = await openLock(wrapped, pin);
  await unwrap(wrapped, lock);
  await updatePerson(person.id, { failures: undefined });
  return lock;
}

/**
 * @param {Person} person
 * @param {StoredKey} stored
 * @param {OpenLock | null} lock
 * @returns {Promise<import("./signing.js").SigningKey>}
 */
export async function signingKey({ participant }, { kid, wrapped, privateKey }, lock) {
  if (privateKey) return { participant, kid, privateKey };
  if (!wrapped || !lock) throw new UnlockError("unlock.wrong_pin");
  return { participant, kid, privateKey: await unwrap(wrapped, lock) };
}

/**
 * Return the key of a person's drafts. It is made on first use, and locked as soon as the person has a lock.
 * @param {string} id
 * @param {OpenLock | null} lock must have opened the person's signing key
 * @returns {Promise<CryptoKey>}
 */
export const draftKeyOf = (id, lock) =>
  // Two tabs must not each make a key.
  navigator.locks.request(id, async () => {
    const { draftKey: stored } = (await read("keys", id)) ?? {};
    // An earlier release may have changed the lock without this key. That costs the drafts, but not the sign-in.
    const known = stored?.ciphertext ? lock && (await unwrapDraftKey(stored, lock).catch(() => null)) : stored;
    const key = known || (await newDraftKey());
    if (!known || (lock && key === stored)) await updatePerson(id, { draftKey: lock ? await wrap(key, lock) : key });
    return key;
  });

/**
 * Encrypt a person's keys under another PIN or passkey.
 * @param {Person} person
 * @param {OpenLock} old
 * @param {OpenLock} lock
 */
export async function changeLock({ id, key, next }, old, lock) {
  /** @param {StoredKey | undefined} stored */
  const rewrap = async (stored) =>
    stored?.wrapped ? { ...stored, wrapped: await wrap(await unwrap(stored.wrapped, old, true), lock) } : stored;
  const draftKey = await wrap(await draftKeyOf(id, old), lock);
  return updatePerson(id, { key: await rewrap(key), next: await rewrap(next), draftKey });
}

/** Turn the single key of release 0.2 or earlier into a person, with its drafts and statements, all or nothing. */
export function migrate() {
  /** @param {StoredKey} key */
  const stored = ({ cose, kid, privateKey }) => ({ cose, kid, privateKey });
  return transact(["keys", "drafts", "outbox"], "readwrite", (keys, drafts, outbox) => {
    const [own, next, draftKeys, draftValues, entries] = [
      keys.get("own"),
      keys.get("next"),
      drafts.getAllKeys(),
      drafts.getAll(),
      outbox.getAll(),
    ];
    // Requests complete in order, so all have their results once the last one has.
    entries.onsuccess = () => {
      if (!own.result) return;
      const { participant, role, name = "", caller: record, audience, ledger, kid } = own.result;
      const id = PREFIX + hex(kid);
      const person = { id, participant, role: role ?? record?.roles[0], name, record, audience, ledger };
      keys.put({ ...person, key: stored(own.result), next: next.result && stored(next.result) }, id);
      keys.delete("own");
      keys.delete("next");
      for (const [at, key] of draftKeys.result.entries()) {
        if (String(key).startsWith(PREFIX)) continue;
        drafts.put(draftValues.result[at], `${id}|${key}`);
        drafts.delete(key);
      }
      for (const entry of entries.result) outbox.put({ by: participant, ...entry }, entry.id);
    };
  });
}

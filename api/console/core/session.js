// Who is at the desk. The unlocked key lives only in this tab's memory: a new tab or a reload starts locked.

import { hex } from "./bytes.js";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "./format.js";
import { alertTokens, authenticate, GatewayError, get, subjectPath, tokensOf } from "./gateway.js";
import { draftKeyOf, generateKey, people, savePerson, signingKey, updatePerson, wrappedKeyOf } from "./keyring.js";
import { Observable } from "./observable.js";
import { closings } from "./store.js";

/**
 * @typedef {import("./keyring.js").Person} Person
 * @typedef {import("./vault.js").OpenLock} OpenLock
 * @typedef {import("./signing.js").SigningKey} SigningKey
 * @typedef {ReturnType<typeof callerOf>} Caller
 *
 * @typedef {object} RegistryRecord
 * @property {string} id
 * @property {string} authority
 * @property {string[]} roles
 * @property {{ kid: string, valid_until_ms: number | null }[]} keys
 *
 * @typedef {object} Session
 * @property {"signed_out" | "locked" | "pending" | "active"} phase `pending`: the gateway does not accept the key
 * @property {Person} [person]
 * @property {Caller} [caller]
 * @property {SigningKey} [key]
 * @property {CryptoKey} [draftKey]
 * @property {OpenLock | null} [lock]
 * @property {GatewayError} [refusal] why the session is pending
 * @property {string} [lost] the participant whose key has disappeared from the browser's storage
 * @property {number | null} [expires_ms] set when the key expires within days
 */

export const IDLE_LOCK_MS = 5 * MINUTE_MS;
const LOCKED_ALERTS_MS = 12 * HOUR_MS;
const EXPIRY_NOTICE_MS = 5 * DAY_MS;
const PENDING_CHECK_MS = 1_000;
const ACTIVE_CHECK_MS = 30_000;
// The gateway drops enrolment requests that are not repeated, and its answer tells of a decline.
const REQUEST_AGAIN_MS = 5_000;
const DEMO_STORAGE_KEY = "comity.demo";

/** @type {Observable<Session>} */
export const session = new Observable(/** @type {Session} */ ({ phase: "signed_out" }));

/** The thumbprint of the key whose request the registrar has declined, if any. */
export const declinedKey = new Observable("");

const otherTabs = new BroadcastChannel("comity.session");
let checkTimer = 0;
let requested_ms = Number.NEGATIVE_INFINITY;
let active_ms = Date.now();
// Counts changes of user, so that a late answer about the previous one is discarded.
let generation = 0;

/**
 * Return the id of the person whose records the tab may keep in memory. A locked desk keeps none.
 * @param {Session} state
 */
export const readerOf = ({ phase, person }) => (phase === "locked" ? "" : (person?.id ?? ""));

/** @param {{ id: string, authority: string, roles: string[] }} record */
export const callerOf = ({ id, authority, roles }) => ({
  id,
  authority,
  roles,
  seesAll: roles.some((role) => role.startsWith("customs.") || role === "auditor"),
  isOfficer: roles.includes("customs.officer"),
  isRegistrar: roles.includes("customs.registrar"),
  isAuditor: roles.includes("auditor"),
  isCarrier: roles.includes("carrier"),
  isDeclarant: roles.includes("declarant"),
});

/**
 * The outcome that a statement would have if it were signed with a refused key, such as `key_expired`.
 * @param {GatewayError | undefined} refusal
 */
export const keyOutcome = (refusal) => refusal?.message.replaceAll(" ", "_") ?? "";

/**
 * Ask the registrar to enrol a key.
 * @param {Person} person
 * @param {import("./keyring.js").StoredKey} key
 */
export async function requestEnrolment({ participant, role, name }, { cose, kid }, repeat = false) {
  const json = { participant, key: hex(cose), roles: [role], description: name || null, repeat };
  requested_ms = performance.now();
  const { declined } = await get("v1/enrolments", { method: "POST", anonymous: true, json });
  declinedKey.set(declined ? hex(kid) : "");
}

/**
 * @param {SigningKey} key
 * @returns {Promise<RegistryRecord>}
 */
const registryRecord = async (key) =>
  (await get(`v1/participants/${subjectPath(key.participant)}`, { tokens: tokensOf(key) })).record;

/**
 * Return the registry's record, or the error with which the gateway answers this key.
 * @param {SigningKey} key
 */
const tryKey = (key) =>
  registryRecord(key).catch((error) => {
    if (error instanceof GatewayError) return error;
    throw error;
  });

/**
 * Find which of a person's keys the gateway accepts. The next key takes over as soon as it is enrolled.
 * @param {Person} person
 * @param {OpenLock | null} lock
 * @returns {Promise<Session>}
 */
async function identify(person, lock) {
  if (person.next) {
    const answer = await tryKey(await signingKey(person, person.next, lock));
    if (!(answer instanceof GatewayError)) {
      const changes = { key: person.next, next: undefined };
      return identify((await updatePerson(person.id, changes)) ?? { ...person, ...changes }, lock);
    }
  }
  const key = await signingKey(person, person.key, lock);
  const answer = await tryKey(key);
  if (!(answer instanceof GatewayError)) {
    const record = { id: answer.id, authority: answer.authority, roles: answer.roles };
    if (JSON.stringify(record) !== JSON.stringify(person.record)) await updatePerson(person.id, { record });
    const until_ms = answer.keys.find(({ kid }) => kid === hex(key.kid))?.valid_until_ms;
    const expires_ms = until_ms && until_ms - Date.now() < EXPIRY_NOTICE_MS ? until_ms : null;
    return { phase: "active", person: { ...person, record }, lock, key, caller: callerOf(record), expires_ms };
  }
  if (answer.isTemporary && person.record && session.value.phase !== "pending") {
    return { phase: "active", person, lock, key, caller: callerOf(person.record) };
  }
  return { phase: "pending", person, lock, key, refusal: answer };
}

/**
 * Check the key with the gateway, now and from time to time: it may be enrolled, renewed or revoked meanwhile.
 * @param {string} id
 * @param {OpenLock | null} lock
 */
async function check(id, lock) {
  clearTimeout(checkTimer);
  generation += 1;
  const started = generation;
  const person = (await people()).find((each) => each.id === id);
  // Another tab may have removed the key, or changed its lock.
  const next = person && (await identify(person, lock).catch(() => null));
  const draftKey = next && (session.value.lock === lock ? session.value.draftKey : await draftKeyOf(id, lock));
  if (started !== generation) return;
  if (!next?.key) return end(person ? undefined : session.value.person?.participant);
  authenticate(tokensOf(next.key), person);
  session.set({ ...next, draftKey: draftKey ?? undefined });
  const isUnknown = next.refusal?.code === "token_untrusted" && !keyOutcome(next.refusal).startsWith("key_");
  const awaited = next.person?.next ?? (isUnknown ? person?.key : undefined);
  if (person && awaited && performance.now() - requested_ms > REQUEST_AGAIN_MS) {
    requestEnrolment(person, awaited, true).catch(() => null);
  }
  const pause_ms = next.phase === "pending" || awaited ? PENDING_CHECK_MS : ACTIVE_CHECK_MS;
  checkTimer = setTimeout(check, pause_ms, id, lock);
}

/** Check the key again at once, such as after the gateway has refused a token. */
export async function recheck() {
  const { person, key, lock = null } = session.value;
  if (person && key) await check(person.id, lock);
}

/**
 * @param {Person} person
 * @param {OpenLock | null} lock from `openLockOf`
 */
export async function signIn(person, lock) {
  if (session.value.person && session.value.person.id !== person.id) end();
  otherTabs.postMessage({ signedIn: person.id });
  if (person.isDemo) sessionStorage.setItem(DEMO_STORAGE_KEY, person.id);
  active_ms = Date.now();
  await check(person.id, lock);
}

/**
 * Request a new person's enrolment, store the key, and sign in.
 * @param {Person} person
 * @param {OpenLock | null} lock
 */
export async function register(person, lock) {
  await requestEnrolment(person, person.key);
  await savePerson(person);
  // Without this, a browser that runs short of space may delete the key.
  navigator.storage?.persist?.();
  await signIn(person, lock);
}

/**
 * Make the key that replaces the current one, which keeps signing until the registrar adds the new one.
 * @param {OpenLock | null} lock
 */
export async function renewKey(lock) {
  const { person } = session.value;
  if (!person) return;
  const next = await generateKey(lock);
  await requestEnrolment(person, next);
  await updatePerson(person.id, { next });
  await check(person.id, lock);
}

/** @param {string} [lost] */
function end(lost) {
  generation += 1;
  clearTimeout(checkTimer);
  sessionStorage.removeItem(DEMO_STORAGE_KEY);
  authenticate(null);
  session.set({ phase: "signed_out", lost });
}

/** Sign out in every tab. */
export function signOut() {
  otherTabs.postMessage({ signedIn: null });
  end();
}

/** Drop the key and its tokens. An officer gets tokens for alerts, so that those still sound at a locked desk. */
async function lockTab() {
  const { person, caller, key } = session.value;
  if (!key) return;
  generation += 1;
  const started = generation;
  clearTimeout(checkTimer);
  sessionStorage.removeItem(DEMO_STORAGE_KEY);
  const signing = caller?.isOfficer ? alertTokens(key, LOCKED_ALERTS_MS / 1000) : null;
  authenticate(null);
  session.set({ phase: "locked", person, caller });
  const tokens = await signing;
  if (started === generation) authenticate(tokens, person);
}

/** Lock every tab. */
export function lockDesk() {
  otherTabs.postMessage({ locked: true });
  return lockTab();
}

function lockIfIdle() {
  const { person } = session.value;
  if (person && wrappedKeyOf(person) && Date.now() - active_ms > IDLE_LOCK_MS) lockTab();
}

/** Start the idle lock, and resume a demonstration that this tab had open. */
export async function startSession() {
  otherTabs.onmessage = ({ data }) => {
    if (data.locked) lockTab();
    else if (session.value.person && data.signedIn !== session.value.person.id) end();
  };
  const noteActivity = () => {
    // Timers do not run while a computer sleeps, so the first touch after it must not count as activity.
    lockIfIdle();
    active_ms = Date.now();
  };
  for (const type of ["pointerdown", "keydown", "wheel"]) {
    addEventListener(type, noteActivity, { capture: true, passive: true });
  }
  closings.subscribe(() => recheck());
  setInterval(lockIfIdle, PENDING_CHECK_MS);
  const demo = (await people()).find(({ id }) => id === sessionStorage.getItem(DEMO_STORAGE_KEY));
  if (demo) await signIn(demo, null);
}

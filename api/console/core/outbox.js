// Stores signed statements and resends them, byte for byte, until both sides have confirmed them.
//
// Statements are idempotent, so resending is always safe. Sending needs no key, so it continues after the signer has
// left; only files wait for their signer. A statement that is not accepted within three days is abandoned.

import { hex } from "./bytes.js";
import { DAY_MS, HOUR_MS } from "./format.js";
import { GatewayError, get, orAway, request, scope } from "./gateway.js";
import { Observable } from "./observable.js";
import { session } from "./session.js";
import { signStatement } from "./signing.js";
import { readAll, remove, write } from "./store.js";

/**
 * @typedef {{ hash: Uint8Array, type: string, bytes: Uint8Array<ArrayBuffer> }} Upload A file that a statement names.
 * @typedef {{ kind: string, subject: string, payload: Record<string, any>, files?: Upload[] }} Statement
 *
 * @typedef {object} OutboxEntry
 * @property {string} id
 * @property {Uint8Array<ArrayBuffer>} raw
 * @property {string} kind
 * @property {string} subject
 * @property {string} by
 * @property {number} signed_ms
 * @property {"signed" | "recorded" | "final" | "refused" | "given_up"} state
 * @property {Upload[]} [photos] files of any type that are still to be uploaded
 * @property {{ code: string, message: string } | null} [photo_refused]
 * @property {string | null} outcome
 * @property {string} detail
 * @property {number} [index]
 */

const FINAL_TIMEOUT_MS = 10_000;
const ABANDON_AFTER_MS = 3 * DAY_MS;
const KEEP_MS = 12 * HOUR_MS;
const MIN_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 10_000;

/** Every stored entry, newest first. */
export const outbox = new Observable(/** @type {OutboxEntry[]} */ ([]));
/** Counts the statements that were recorded or became final, so that screens can reload. */
export const progress = new Observable(0);

let isSending = false;
let pause_ms = MIN_PAUSE_MS;
let retryTimer = 0;
let lastSigned_ms = 0;

/** @param {OutboxEntry} entry */
export const isUnsettled = ({ state }) => state === "signed" || state === "recorded";
/** @param {OutboxEntry} entry */
const isSignerHere = ({ by }) => session.value.phase === "active" && session.value.caller?.id === by;
/** @param {OutboxEntry} entry */
const hasFiles = ({ photos = [], state }) => photos.length > 0 && (state === "recorded" || state === "final");
/** @param {OutboxEntry} entry */
const hasWork = (entry) => isUnsettled(entry) || (hasFiles(entry) && isSignerHere(entry));
/** @param {OutboxEntry[]} entries */
const newestFirst = (entries) => entries.sort((one, other) => other.signed_ms - one.signed_ms);

/**
 * @param {OutboxEntry} entry
 * @param {Partial<OutboxEntry>} changes
 */
async function save(entry, changes) {
  Object.assign(entry, changes);
  await write("outbox", entry.id, entry);
  outbox.set(newestFirst([{ ...entry }, ...outbox.value.filter(({ id }) => id !== entry.id)]));
  if (changes.index !== undefined) progress.set(progress.value + 1);
}

/**
 * Sign a statement with the signed-in user's key, without sending it. Call this only from a `SignButton`.
 * @param {Statement} statement
 */
export function sign(statement) {
  const { key } = session.value;
  if (!key) throw new GatewayError("token_untrusted", "the key is locked");
  return signStatement(key, scope().ledger, statement);
}

/**
 * Sign a statement, store it and start sending. On return, the statement and its files are on disk.
 * @param {Statement} statement
 * @returns {Promise<OutboxEntry>}
 */
export async function submit(statement) {
  const { kind, subject, files: photos = [] } = statement;
  const by = session.value.key?.participant ?? "";
  // Distinct times keep the order of statements that are signed together.
  lastSigned_ms = Math.max(Date.now(), lastSigned_ms + 1);
  const signed_ms = lastSigned_ms;
  const { raw, id } = await sign(statement);
  /** @type {OutboxEntry} */
  const entry = { id, raw, kind, subject, by, photos, signed_ms, state: "signed", outcome: null, detail: "" };
  await save(entry, {});
  send();
  return entry;
}

/**
 * Whether a refusal may come from a proxy that filters requests, rather than from the gateway.
 * @param {GatewayError} error
 */
const isFiltered = ({ status }) => status >= 400 && status < 500 && status !== 429;

/**
 * Upload a file, and return why it was refused, if so. Only its hash is on the ledger, so that blocks nothing.
 * @param {Upload} file
 */
async function upload({ hash, type, bytes }) {
  try {
    await request(`v1/attachments/${hex(hash)}`, { method: "PUT", body: bytes, type, timeout_ms: 120_000 });
    return null;
  } catch (error) {
    if (!(error instanceof GatewayError) || (error.isTemporary && !isFiltered(error))) throw error;
    return { code: error.code, message: error.message };
  }
}

/** @param {OutboxEntry} entry */
const posting = (entry) => ({ method: "POST", body: entry.raw, type: "application/cose", anonymous: true });

/** @param {OutboxEntry} entry */
async function record(entry) {
  if (entry.state === "signed") {
    const { index } = await get(`v1/statements?wait=committed&timeout_ms=${FINAL_TIMEOUT_MS}`, posting(entry));
    await save(entry, { state: "recorded", index });
  }
  if (hasFiles(entry) && isSignerHere(entry)) {
    const refusals = [];
    for (const file of entry.photos ?? []) refusals.push(await upload(file));
    await save(entry, { photos: [], photo_refused: refusals.find(Boolean) ?? null });
  }
}

/** @param {OutboxEntry} entry */
async function confirm(entry) {
  if (entry.state !== "recorded") return;
  const response = await request(`v1/statements?wait=final&timeout_ms=${FINAL_TIMEOUT_MS}`, posting(entry));
  if (response.status === 200) await save(entry, { state: "final", index: (await orAway(response.json())).index });
}

/**
 * Take entries through one step, one at a time, so that decisions arrive in order. One that is refused in transit
 * blocks only later statements about the same subject.
 * @param {OutboxEntry[]} entries
 * @param {(entry: OutboxEntry) => Promise<void>} step
 * @returns {Promise<boolean>} false if the gateway is unavailable
 */
async function advance(entries, step) {
  const blocked = new Set();
  for (const entry of entries) {
    if (blocked.has(entry.subject)) continue;
    try {
      await step(entry);
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      if (!error.isTemporary) {
        await save(entry, { state: "refused", outcome: error.problem.outcome ?? error.code, detail: error.message });
      } else if (isUnsettled(entry) && Date.now() - entry.signed_ms > ABANDON_AFTER_MS) {
        await save(entry, { state: "given_up" });
      } else if (isFiltered(error)) blocked.add(entry.subject);
      else return false;
    }
  }
  return blocked.size === 0;
}

async function sendAll() {
  const stored = newestFirst(await readAll("outbox"));
  /** @param {OutboxEntry} entry */
  const isOld = (entry) => Date.now() - entry.signed_ms > (entry.state === "final" ? KEEP_MS : 2 * ABANDON_AFTER_MS);
  const expired = stored.filter((entry) => !isUnsettled(entry) && !hasFiles(entry) && isOld(entry));
  const known = outbox.value.filter(({ id }) => !stored.some((entry) => entry.id === id));
  outbox.set(newestFirst([...known, ...stored.filter((entry) => !expired.includes(entry))]));
  for (const { id } of expired) await remove("outbox", id);
  const due = stored.filter(hasWork).reverse();
  const isRecorded = await advance(due, record);
  return (await advance(due, confirm)) && isRecorded;
}

/** Send what is waiting, and keep trying until nothing is. */
export async function send() {
  if (isSending) return;
  isSending = true;
  clearTimeout(retryTimer);
  const before_ms = lastSigned_ms;
  try {
    pause_ms = (await sendAll()) ? MIN_PAUSE_MS : Math.min(2 * pause_ms, MAX_PAUSE_MS);
  } finally {
    isSending = false;
    if (outbox.value.some(hasWork)) retryTimer = setTimeout(send, lastSigned_ms > before_ms ? 0 : pause_ms);
  }
}

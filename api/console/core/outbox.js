// Stores signed statements and resends them, byte for byte, until both sides have confirmed them.
//
// Statements are idempotent, so resending is always safe. Sending needs no key, so it continues after the signer has
// left; only files wait for their signer. Nothing is given up except on the gateway's own word, and what it has refused
// stays until its signer discards it.

import { hex } from "./bytes.js";
import { HOUR_MS } from "./format.js";
import { classify, GatewayError, get, orAway, request, scope, withTimeout } from "./gateway.js";
import { Observable } from "./observable.js";
import { requireVersions } from "./required-versions.js";
import { session } from "./session.js";
import { signStatement } from "./signing.js";
import { readAll, remove, transact, write } from "./store.js";

/**
 * @typedef {{ hash: Uint8Array, type: string, bytes: Uint8Array<ArrayBuffer> }} Upload A file that a statement names.
 * @typedef {{ kind: string, subject: string, payload: Record<string, any>, files?: Upload[] }} Statement
 *
 * @typedef {object} OutboxEntry
 * @property {string} id
 * @property {Uint8Array<ArrayBuffer>} raw empty once the statement is final
 * @property {string} kind
 * @property {string} subject
 * @property {string} by
 * @property {number} signed_ms
 * @property {"signed" | "recorded" | "final" | "refused" | "given_up"} state only earlier releases gave up
 * @property {Upload[]} [photos] files of any type that no gateway has yet
 * @property {Upload[]} [refused_photos] those that the gateway has refused, for the reason in `photo_refused`
 * @property {number} [early_since_ms] when the gateway first said that it is too early, for the reason in `outcome`
 * @property {{ code: string, message: string } | null} [photo_refused]
 * @property {string | null} outcome
 * @property {string} detail
 * @property {number} [index]
 */

const FINAL_TIMEOUT_MS = 10_000;
const PATIENCE_MS = HOUR_MS;
// A new signature needs its signer, so it is of no use to wait after these.
const NEVER_VALID = ["key_revoked", "key_expired", "iat_too_old", "iat_in_future"];
const UPLOAD_TIMEOUT_MS = 120_000;
// The size of a part follows the link, so that its request takes about this long.
const PART_TARGET_MS = 3_000;
const PART_BYTES = { least: 512, first: 64 * 1024, most: 1024 * 1024 };
const PART_GROWTH = 4;
const RESUMABLE_TYPE = "image/jpeg";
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
let part_bytes = PART_BYTES.first;
let isUploadUnderWay = false;
let uploading = new AbortController();
/** Where each unfinished upload continues. The gateway corrects it. @type {Map<string, number>} */
const offsets = new Map();

/** @param {OutboxEntry} entry */
export const isUnsettled = ({ state }) => state === "signed" || state === "recorded";
/** @param {OutboxEntry} entry */
const isSignerHere = ({ by }) => session.value.phase === "active" && session.value.caller?.id === by;
/** @param {OutboxEntry} entry */
const hasFiles = ({ photos = [], state }) => photos.length > 0 && (state === "recorded" || state === "final");
/** @param {OutboxEntry} entry */
const hasWork = (entry) => isUnsettled(entry) || (hasFiles(entry) && isSignerHere(entry));
/** @param {OutboxEntry} entry */
export const isRefused = ({ state, photo_refused }) =>
  ["refused", "given_up"].includes(state) || Boolean(photo_refused);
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
export async function sign(statement) {
  await requireVersions(statement.kind);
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
  uploading.abort(); // a photo never holds up a statement
  send();
  return entry;
}

/**
 * List statements that were sent without the outbox, and that the ledger has accepted.
 * @param {Pick<OutboxEntry, "id" | "raw" | "kind" | "subject" | "state">[]} sent
 */
export async function addSent(sent) {
  const common = { by: session.value.key?.participant ?? "", signed_ms: Date.now(), outcome: null, detail: "" };
  const entries = sent.map((each) => ({
    ...each,
    ...common,
    ...(each.state === "final" && { raw: new Uint8Array() }),
  }));
  await transact(["outbox"], "readwrite", (store) => {
    for (const entry of entries) store.put(entry, entry.id);
  });
  outbox.set(newestFirst([...entries, ...outbox.value]));
  send();
}

/**
 * Delete an entry that was refused, or else the files of it that were.
 * @param {OutboxEntry} entry
 */
export async function discard(entry) {
  if (entry.state === "recorded" || entry.state === "final") {
    await save({ ...entry }, { refused_photos: [], photo_refused: null });
  } else if (isRefused(entry)) {
    await remove("outbox", entry.id);
    outbox.set(outbox.value.filter(({ id }) => id !== entry.id));
  }
}

/**
 * Send the next part of a file, or all of it. Return whether the gateway now has the whole file.
 * @param {Upload} file
 */
async function uploadPart({ hash, type, bytes }) {
  const path = `v1/attachments/${hex(hash)}`;
  const offset = offsets.get(path) ?? 0;
  const body = type === RESUMABLE_TYPE ? bytes.subarray(offset, offset + part_bytes) : bytes;
  const signal = withTimeout(uploading.signal, UPLOAD_TIMEOUT_MS);
  const isWhole = body.length === bytes.length;
  const start_ms = performance.now();
  /** @param {number} size_bytes */
  const resize = (size_bytes) => {
    part_bytes = Math.min(Math.max(Math.floor(size_bytes), PART_BYTES.least), PART_BYTES.most);
  };
  try {
    const target = isWhole ? path : `${path}/parts?offset=${offset}&size_bytes=${bytes.length}`;
    const answer = await get(target, { method: "PUT", body, type, signal });
    const fitting =
      (body.length * PART_TARGET_MS) / Math.max(performance.now() - start_ms, PART_TARGET_MS / PART_GROWTH);
    resize(fitting < body.length ? fitting : Math.max(fitting, part_bytes));
    const received = isWhole ? bytes.length : answer.received_bytes;
    offsets.set(path, received < bytes.length ? received : 0);
    if (!(received > offset)) throw new GatewayError("away", "the gateway has lost parts of the file");
    return received === bytes.length;
  } catch (error) {
    resize(Math.min(body.length, part_bytes) / 2);
    // The file here is intact, so a part was damaged at the gateway.
    if (!isWhole && error instanceof GatewayError && error.code === "attachment_differs") {
      throw new GatewayError("away", error.message);
    }
    throw error;
  }
}

/**
 * Upload one part of an entry's files. Only their hashes are on the ledger, so a refusal here blocks nothing.
 * @param {OutboxEntry} entry
 * @returns {Promise<boolean>} whether that has made progress
 */
async function upload(entry) {
  const [file, ...photos] = entry.photos ?? [];
  try {
    if (await uploadPart(file)) await save(entry, { photos });
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    if (classify(error) !== "refused") return false;
    const photo_refused = { code: error.code, message: error.message };
    await save(entry, { photos, photo_refused, refused_photos: [...(entry.refused_photos ?? []), file] });
  }
  return true;
}

/** @param {OutboxEntry} entry */
const posting = (entry) => ({ method: "POST", body: entry.raw, type: "application/cose", anonymous: true });

/** @param {OutboxEntry} entry */
async function record(entry) {
  if (entry.state !== "signed") return;
  const { index } = await get(`v1/statements?wait=committed&timeout_ms=${FINAL_TIMEOUT_MS}`, posting(entry));
  await save(entry, { state: "recorded", index, outcome: null, detail: "" });
}

/** @param {OutboxEntry} entry */
async function confirm(entry) {
  if (entry.state !== "recorded") return;
  const response = await request(`v1/statements?wait=final&timeout_ms=${FINAL_TIMEOUT_MS}`, posting(entry));
  if (response.status !== 200) return;
  const { index } = await orAway(response.json());
  // The entry stays for its signer's list, but its content must not stay readable on a shared computer.
  await save(entry, { state: "final", index, raw: new Uint8Array() });
}

/**
 * Store the gateway's word against an entry: it waits for the cause to pass, or is refused.
 * @param {OutboxEntry} entry
 * @param {GatewayError} error
 */
async function judge(entry, error) {
  const now_ms = error.time_ms || Date.now();
  const { early_since_ms = now_ms } = entry;
  // A release that waited behind a refused acceptance would take effect unasked, once the acceptance is corrected.
  const followsRefusal = outbox.value.some(
    ({ subject, state, signed_ms }) => subject === entry.subject && state === "refused" && signed_ms < entry.signed_ms,
  );
  const mayPass = !followsRefusal && classify(error) !== "refused" && !NEVER_VALID.includes(error.code);
  const state = mayPass && Math.abs(now_ms - early_since_ms) < PATIENCE_MS ? entry.state : "refused";
  await save(entry, { state, early_since_ms, outcome: error.problem.outcome ?? error.code, detail: error.message });
}

/**
 * Take entries through one step, one at a time, so that decisions arrive in order. One that must wait blocks only later
 * statements about the same subject, and one that is too early does not block an incident.
 * @param {OutboxEntry[]} entries
 * @param {(entry: OutboxEntry) => Promise<void>} step
 * @returns {Promise<boolean>} false if one must wait
 */
async function advance(entries, step) {
  const [blocked, early] = [new Set(), new Set()];
  for (const entry of entries) {
    if (blocked.has(entry.subject) || (early.has(entry.subject) && !isIncident(entry))) continue;
    try {
      await step(entry);
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      if (classify(error) !== "try again") {
        await judge(entry, error);
        if (isUnsettled(entry)) early.add(entry.subject);
      } else if (isOfOneRequest(error)) blocked.add(entry.subject);
      else return false;
    }
  }
  return blocked.size + early.size === 0;
}

/** @param {OutboxEntry} entry */
const isIncident = ({ kind }) => kind === "escort.incident";

/**
 * Whether other requests may pass where this one has failed, as they do at a proxy that filters them.
 * @param {GatewayError} error
 */
const isOfOneRequest = ({ status }) => status >= 400 && status < 500 && status !== 429;

async function sendAll() {
  uploading = new AbortController();
  isUploadUnderWay = false;
  const stored = newestFirst(await readAll("outbox"));
  /** @param {OutboxEntry} entry */
  const isOld = (entry) => entry.state === "final" && Date.now() - entry.signed_ms > KEEP_MS;
  const expired = stored.filter((entry) => isOld(entry) && !hasFiles(entry) && !isRefused(entry));
  const known = outbox.value.filter(({ id }) => !stored.some((entry) => entry.id === id));
  outbox.set(newestFirst([...known, ...stored.filter((entry) => !expired.includes(entry))]));
  for (const { id } of expired) await remove("outbox", id);
  const oldestFirst = stored.filter(hasWork).reverse();
  const urgent = new Set(oldestFirst.filter(isIncident).map(({ subject }) => subject));
  const due = oldestFirst.sort((one, other) => Number(urgent.has(other.subject)) - Number(urgent.has(one.subject)));
  const isRecorded = await advance(due, record);
  const isConfirmed = await advance(due, confirm);
  let isUploaded = true;
  for (const entry of due.filter((each) => hasFiles(each) && isSignerHere(each))) {
    isUploaded = await upload(entry);
    isUploadUnderWay = isUploaded;
    if (isUploaded) break; // statements go between any two parts
  }
  return isRecorded && isConfirmed && isUploaded;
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
    const isDue = lastSigned_ms > before_ms || isUploadUnderWay;
    if (outbox.value.some(hasWork)) retryTimer = setTimeout(send, isDue ? 0 : pause_ms);
  }
}

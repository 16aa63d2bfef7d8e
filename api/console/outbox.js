// Stores signed statements and resends them, byte for byte, until both sides have confirmed them.
//
// Statements are idempotent, so resending is always safe: after a lost response, a gateway restart,
// or a day without the other side. A statement that is not accepted within three days is abandoned,
// and the user is notified.

import { hex } from "../verify/cbor.js";
import { ask, Trouble, whole } from "./gateway.js";
import { signStatement } from "./signing.js";
import { drop, keep, readAll } from "./store.js";

const COSE = "application/cose";
const FINAL_TIMEOUT_MS = 10_000;
const GIVEN_UP_MS = 3 * 86_400_000;
const SHOWN_MS = 12 * 3_600_000;
const PAUSE_MS = 1_000;
const PAUSE_MAX_MS = 10_000;

const waiters = new Set();
let sending = false;
let pause_ms = PAUSE_MS;

export const onChange = (told) => {
  waiters.add(told);
  return () => waiters.delete(told);
};

async function note(entry, changes) {
  Object.assign(entry, changes, { changed_ms: Date.now() });
  await keep("outbox", entry.id, entry);
  for (const told of waiters) told(entry);
}

// Sign a statement, store it and start sending. On return, the statement and its photos are on
// disk.
export async function submit(key, kind, subject, payload, photos = []) {
  const { raw, id } = await signStatement(key, kind, subject, payload);
  const entry = { id, raw, kind, subject, photos, signed_ms: Date.now(), state: "signed", outcome: null, detail: "" };
  await note(entry, {});
  void send();
  return entry;
}

export const entries = async () => (await readAll("outbox")).sort((one, other) => other.signed_ms - one.signed_ms);

async function deliver(entry) {
  const post = (wait) => ask(`v1/statements?wait=${wait}&timeout_ms=${FINAL_TIMEOUT_MS}`, { method: "POST", body: entry.raw, type: COSE, open: true });
  if (entry.state === "signed") {
    const { index } = await whole((await post("committed")).json());
    await note(entry, { state: "recorded", index });
  }
  if (entry.photos?.length) {
    const left = [];
    for (const { hash, type, bytes } of entry.photos) left.push(await leave(hash, type, bytes));
    await note(entry, { photos: [], photo_refused: left.find(Boolean) ?? null });
  }
  const answer = await post("final");
  if (answer.status === 200) await note(entry, { state: "final", index: (await whole(answer.json())).index });
}

// A refusal that may come from a proxy that filters requests, rather than from the gateway.
const isSaidNo = ({ status }) => status >= 400 && status < 500 && status !== 429;

// Upload a photo and return the reason if it is refused. Only its hash is on the ledger, so a
// refused photo does not block the decision.
async function leave(hash, type, body) {
  try {
    await ask(`v1/attachments/${hex(hash)}`, { method: "PUT", body, type });
    return null;
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    if (error.isForLater && !isSaidNo(error)) throw error;
    return { code: error.code, message: error.message };
  }
}

const waits = ({ state }) => state === "signed" || state === "recorded";

// Send one statement at a time, so that decisions arrive in order. If one is refused in transit, it
// blocks only later statements about the same subject.
export async function send() {
  if (sending) return;
  sending = true;
  const heldUp = new Set();
  try {
    for (const entry of (await entries()).reverse()) {
      if (!waits(entry)) {
        if (Date.now() - entry.signed_ms > SHOWN_MS) await drop("outbox", entry.id);
        continue;
      }
      if (heldUp.has(entry.subject)) continue;
      try {
        await deliver(entry);
        pause_ms = PAUSE_MS;
      } catch (error) {
        if (!(error instanceof Trouble)) throw error;
        if (!error.isForLater) await note(entry, { state: "refused", outcome: error.outcome ?? error.code, detail: error.message });
        else if (Date.now() - entry.signed_ms > GIVEN_UP_MS) await note(entry, { state: "given_up" });
        else {
          pause_ms = Math.min(2 * pause_ms, PAUSE_MAX_MS);
          if (!isSaidNo(error)) break;
          heldUp.add(entry.subject);
        }
      }
    }
  } finally {
    sending = false;
  }
  if ((await entries()).some(waits)) setTimeout(send, pause_ms);
}

// Retry immediately, when the other side or the network is available again.
export function now() {
  pause_ms = PAUSE_MS;
  void send();
}

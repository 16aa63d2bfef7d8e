// Reads a recall, and signs the notes that it lacks. `api/client/recalls.py` does the same.

import { fromHex, hex, sha256 } from "../../core/bytes.js";
import { GatewayError, get, orAway, query, request } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { sign } from "../../core/outbox.js";
import { HOLDS_PATH } from "../lanes/hold-text.js";
import { sendSequence } from "../records/batch.js";

const RECALL = "recall";
const LIST_TYPE = "application/comity.recall.v1";
const BATCH_NOTES = 50;
const TIMEOUT_MS = 120_000;
const BEST_FIRST = ["same", "not_seen", "differs"];
const FILE_IS_ABSENT = ["not_found", "attachment_not_copied", "attachment_deleted", "attachments_not_kept"];

const isVoid = ({ state }) => state === "void";
const citing = (id, fields) => ({ kind: "reference", sha256: fromHex(id), ...fields });
const onMovement = (mrn, payload) => ({ kind: "escort.note", subject: mrn, payload });
const onSigner = (signer, payload) => ({ kind: "registry.note", subject: signer, payload });

async function allPages(path, values = {}) {
  const whole = await get(query(path, values), { timeout_ms: TIMEOUT_MS });
  while (whole.next) {
    const page = await get(query(path, { ...values, cursor: whole.next }), { timeout_ms: TIMEOUT_MS });
    whole.crossings = whole.crossings.concat(page.crossings);
    whole.incomplete ||= page.incomplete;
    whole.next = page.next;
  }
  return whole;
}

export async function loadReliance({ signer, kid, from_ms, until_ms }) {
  const { crossings, incomplete } = await allPages("v1/reliance", { signer, kid, from_ms, until_ms });
  const merged = new Map();
  for (const row of crossings) {
    const known = merged.get(row.mrn) ?? { ...row, grounds: [] };
    const worst = Math.max(BEST_FIRST.indexOf(known.other_side), BEST_FIRST.indexOf(row.other_side));
    merged.set(row.mrn, { ...known, grounds: [...known.grounds, ...row.grounds], other_side: BEST_FIRST[worst] });
  }
  return { crossings: [...merged.values()].sort((one, other) => other.planned_ms - one.planned_ms), incomplete };
}

/** A note may name a file of any kind, and the other side must still be able to acknowledge it. */
async function loadList({ id, list_sha256 }) {
  const response = await request(query(`v1/attachments/${list_sha256}`, { statement: id }));
  if (response.headers.get("Content-Type") === LIST_TYPE) return orAway(response.json());
  await response.body?.cancel();
}

/** `list` and `unsigned` are absent while the gateway lacks the recall's file. */
export async function loadRecall(id) {
  const recall = await allPages(`v1/recalls/${encodeURIComponent(id)}`);
  const list = await loadList(recall).catch((error) => {
    if (!FILE_IS_ABSENT.includes(error.code)) throw error;
  });
  const signed = new Set(recall.crossings.map(({ mrn }) => mrn));
  const voided = recall.crossings.filter(isVoid).map(({ mrn }) => mrn);
  return { ...recall, list, unsigned: list?.chosen.filter((mrn) => !signed.has(mrn)).concat(voided) };
}

/** Send signed statements, and return the reason for each that is not final. */
async function send(signed) {
  const outcomes = signed.length ? await sendSequence(signed.map(({ raw }) => raw)) : [];
  return outcomes.filter(({ status }) => status !== "final").map(({ failure }) => failure ?? t("sign.waits"));
}

function throwIfAny(failures) {
  if (failures.length)
    throw new GatewayError("notes_not_final", `${t("recall.failed", { n: failures.length })} ${failures[0]}`);
}

/** Yield each batch with its present rows, because a colleague may be at the same work. */
async function* batches(id, mrns) {
  for (let first = 0; first < mrns.length; first += BATCH_NOTES) {
    const batch = mrns.slice(first, first + BATCH_NOTES);
    const { crossings } = await get(query(`v1/recalls/${id}`, { among: batch.join(",") }));
    const rows = new Map(crossings.filter((row) => !isVoid(row)).map((row) => [row.mrn, row]));
    yield { batch, rows, done: first + batch.length };
  }
}

async function signMissing(id, mrns, statementsOf, onProgress) {
  const failures = [];
  for await (const { batch, rows, done } of batches(id, mrns)) {
    const statements = batch.flatMap((mrn) => statementsOf(mrn, rows.get(mrn)));
    failures.push(...(await send(await Promise.all(statements.map(sign)))));
    onProgress(done);
  }
  throwIfAny(failures);
}

/** Upload the reviewed list, and return the recall's signed note. Sending that again makes no second recall. */
export async function signOpening(list, reason) {
  const body = new TextEncoder().encode(JSON.stringify(list));
  const hash = await sha256(body);
  await get(`v1/attachments/${hex(hash)}`, { method: "PUT", body, type: LIST_TYPE, timeout_ms: TIMEOUT_MS });
  return sign(
    onSigner(list.signer, {
      kind: "legal",
      pending: true,
      record: `registry/${list.signer}`,
      sha256: hash,
      note: reason,
    }),
  );
}

export const sendNote = async (signed) => throwIfAny(await send([signed]));

/** Hold the trucks under way, except those that this recall holds already or has settled. */
export async function holdTrucks(id, crossings) {
  const underWay = crossings.filter((row) => row.under_way).map(({ mrn }) => mrn);
  if (!underWay.length) return;
  const json = { held: true, reason: `${RECALL} ${id}` };
  const holds = (await get(HOLDS_PATH)).trucks.flatMap((truck) => truck.holds);
  const held = new Set(holds.filter(({ reason }) => reason === json.reason).flatMap(({ names }) => names));
  for await (const { batch, rows } of batches(id, underWay)) {
    for (const mrn of batch) {
      const isSettled = rows.has(mrn) && rows.get(mrn).state !== "open";
      if (!held.has(mrn) && !isSettled) await get(`v1/movements/${mrn}/hold`, { method: "PUT", json });
    }
  }
}

export const recallCrossings = (id, mrns, onProgress) =>
  signMissing(
    id,
    mrns,
    (mrn, row) => (row ? [] : [onMovement(mrn, citing(id, { pending: true, record: `escort/${mrn}` }))]),
    onProgress,
  );

const relyingNow = async ({ signer, list }) => (await loadReliance({ ...list, signer })).crossings;

/** The unconfirmed crossings that have come to rely on the signer since the review. */
export async function loadUnreviewed(recall) {
  const known = new Set([...recall.list.chosen, ...recall.list.left_out, ...recall.crossings.map(({ mrn }) => mrn)]);
  return (await relyingNow(recall)).filter(({ mrn, other_side }) => other_side !== "same" && !known.has(mrn));
}

export async function resume(recall, mrns, onProgress) {
  const due = new Set(mrns);
  const held = recall.list.hold ? (await relyingNow(recall)).filter(({ mrn }) => due.has(mrn)) : [];
  await holdTrucks(recall.id, held).finally(() => recallCrossings(recall.id, mrns, onProgress));
}

export const mayClose = ({ open, unsigned, incomplete, crossings }) =>
  open && unsigned?.length === 0 && !incomplete && crossings.every(({ state }) => state !== "open");

/** Give crossings a result, and close the recall if that leaves nothing open. */
export async function settle(id, mrns, result, onProgress) {
  const answers = (mrn, row) => {
    // A colleague's clearance must not swallow an adverse result.
    if (result.result === "findings" && !["open", "adverse"].includes(row?.state)) throwIfAny([t("recall.too_late")]);
    return (row?.pending ?? []).map((note) => onMovement(mrn, citing(id, { ...result, settles: fromHex(note) })));
  };
  await signMissing(id, mrns, answers, onProgress);
  const recall = await loadRecall(id);
  const closing = citing(id, recall.note_pending ? { settles: fromHex(id) } : {});
  if (mayClose(recall)) await sendNote(await sign(onSigner(recall.signer, closing)));
}

export const acknowledge = async ({ id, signer }) => sendNote(await sign(onSigner(signer, citing(id, {}))));

// Signs what the gateway says that a recall lacks. `contracts/kernel/recall_notes.py` has the forms of the notes.

import { fromHex, hex, sha256 } from "../../core/bytes.js";
import { GatewayError, get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { sign } from "../../core/outbox.js";
import { sendSequence } from "../records/batch.js";

const LIST_TYPE = "application/comity.recall.v1";
const BATCH_NOTES = 50;
const TIMEOUT_MS = 120_000;
const BEST_FIRST = ["same", "not_seen", "differs"];

const ask = (path, values) => get(query(path, values), { timeout_ms: TIMEOUT_MS });

export const loadRecall = (id, values = {}) => ask(`v1/recalls/${encodeURIComponent(id)}`, values);

export async function loadReliance(scope) {
  const pages = [await ask("v1/reliance", { ...scope, for_recall: true })];
  while (pages.at(-1).next) pages.push(await ask("v1/reliance", { ...scope, cursor: pages.at(-1).next }));
  const merged = new Map();
  for (const row of pages.flatMap((page) => page.crossings)) {
    const known = merged.get(row.mrn) ?? { ...row, grounds: [] };
    const worst = Math.max(BEST_FIRST.indexOf(known.other_side), BEST_FIRST.indexOf(row.other_side));
    merged.set(row.mrn, { ...known, grounds: [...known.grounds, ...row.grounds], other_side: BEST_FIRST[worst] });
  }
  const crossings = [...merged.values()].sort((one, other) => other.planned_ms - one.planned_ms);
  return { crossings, incomplete: pages.some((page) => page.incomplete), starting: pages[0].starting };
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

/**
 * Suspend the signer if asked, and return the id of a new recall, or of the open one that this continues.
 * The reference `opening` keeps the signed note, because sending that again makes no second recall.
 */
export async function openRecall(list, reason, suspend, opening) {
  const { signer, kid, from_ms, until_ms } = list;
  const { starting } = await ask("v1/reliance", { signer, kid, from_ms, until_ms, for_recall: true });
  for (const key of suspend ? starting.active_keys : []) {
    const payload = { kid: fromHex(key), reason };
    throwIfAny(await send([await sign({ kind: "registry.suspend", subject: signer, payload })]));
  }
  if (Object.hasOwn(starting.open_recalls, reason)) return starting.open_recalls[reason];
  const body = new TextEncoder().encode(JSON.stringify(list));
  const hash = await sha256(body);
  await get(`v1/attachments/${hex(hash)}`, { method: "PUT", body, type: LIST_TYPE, timeout_ms: TIMEOUT_MS });
  const payload = { kind: "legal", pending: true, record: `registry/${signer}`, sha256: hash, note: reason };
  opening.current ??= await sign({ kind: "registry.note", subject: signer, payload });
  throwIfAny(await send([opening.current]));
  return opening.current.id;
}

/** The console offers only steps that were possible, so a refusal means that the recall has changed since. */
const loadDue = (id, values) =>
  loadRecall(id, values).catch((error) => {
    if (error.code !== "bad_request") throw error;
    throw new GatewayError("recall_changed", t(values.step === "adverse" ? "recall.too_late" : "recall.changed"));
  });

async function signDue(id, values, fields, isAgreed = (_page) => true) {
  const page = await loadDue(id, values);
  if (!isAgreed(page)) throw new GatewayError("recall_changed", t("recall.changed"));
  const { signer, due } = page;
  const isRecalling = ["start", "resume"].includes(values.step);
  const statementOf = ({ mrn, settles }) => {
    const payload = { kind: "reference", sha256: fromHex(id), ...fields };
    if (isRecalling) Object.assign(payload, { pending: true, record: `escort/${mrn}` });
    if (settles) payload.settles = fromHex(settles);
    return { kind: mrn ? "escort.note" : "registry.note", subject: mrn || signer, payload };
  };
  return send(await Promise.all(due.notes.map((note) => sign(statementOf(note)))));
}

/** Take a step for some crossings. `values` are its query, and `fields` go into each of its notes. */
export async function takeStep(id, values, mrns, onProgress, fields = {}) {
  const batches = [];
  const holds = [];
  // Asking about all batches first means that a refused step signs nothing.
  for (let first = 0; first < (mrns.length || 1); first += BATCH_NOTES) {
    batches.push({ ...values, among: mrns.slice(first, first + BATCH_NOTES).join(",") });
    holds.push(...(await loadDue(id, batches.at(-1))).due.holds);
  }
  const failures = [];
  try {
    for (const mrn of holds) await get(`v1/movements/${mrn}/hold`, { method: "PUT", json: { held: true, recall: id } });
  } finally {
    // Holds are the more urgent, but one that fails must not stop the recall.
    for (const [number, batch] of batches.entries()) {
      failures.push(...(await signDue(id, batch, fields)));
      onProgress(Math.min(mrns.length, (number + 1) * BATCH_NOTES));
    }
  }
  throwIfAny(failures);
}

/** After a result: close the recall, if the gateway says that this is due. */
export async function closeIfDue(id) {
  throwIfAny(await signDue(id, { step: "close", brief: true }, {}));
}

/** Close the recall, or fail. The gateway compares only the number of those that are left out. */
export async function closeRecall(id, leftOut) {
  const isAgreed = ({ open, due, unreviewed }) =>
    !open || (due.notes.length > 0 && (unreviewed ?? []).every((mrn) => leftOut.includes(mrn)));
  throwIfAny(await signDue(id, { step: "close", leave_out: leftOut.length }, {}, isAgreed));
}

// What the screen asks of the gateway, which plans an erasure and carries it out (api/gateway/files/erasing.py).

import { fromHex } from "../../core/bytes.js";
import { forgetAll } from "../../core/data.js";
import { removeDraftsAbout } from "../../core/drafts.js";
import { get, getAll, health, query, request } from "../../core/gateway.js";
import { sign } from "../../core/outbox.js";

const FILES_PER_RECORD = 800;
// A firm can have thousands of declarations, and a truck as many files.
const PATIENT = { timeout_ms: 3_600_000 };

/** Fetch the gateway's plan for a subject, with the `statements` that were made about its erasure. */
export async function fetchErasure(subject) {
  const [plan, statements] = await Promise.all([
    get(query("v1/erasures/plan", { about: subject }), PATIENT),
    getAll("v1/erasures", "erasures", { about: subject }),
  ]);
  return { ...plan, statements };
}

const offLedger = (kind, subject, fields) => ({
  kind,
  subject,
  payload: { authority: health.value.status.authority, ...fields },
});

export const refusalOf = (subject, reason) => offLedger("erasure.refuse", subject, { reason });
export const holdOf = (subject, reason) => offLedger("hold.place", subject, { reason });
export const confirmationOf = (subject, files) =>
  offLedger("erasure.done", subject, { sha256: files.map(({ sha256 }) => fromHex(sha256)) });

export async function send(path, statement) {
  const { raw } = await sign(statement);
  await request(path, { method: "POST", body: raw, type: "application/cose" });
}

export const remaining = (files) => files.filter(({ state }) => state !== "deleted");

/** Sign the plan that the user has seen, and return the gateway's result. Without one, its state is `unknown`. */
export async function erase({ subject, subjects, files }) {
  const statements = [];
  for (let from = 0; from === 0 || from < files.length; from += FILES_PER_RECORD) {
    const { raw } = await sign(confirmationOf(subject, files.slice(from, from + FILES_PER_RECORD)));
    statements.push(btoa(String.fromCharCode(...raw)));
  }
  const result = await get("v1/erasures/carry-out", { method: "POST", json: { statements }, ...PATIENT }).catch(
    (error) => {
      if (!error.isTemporary) throw error;
      return { state: "unknown", error };
    },
  );
  // Opened fields are cached under many keys, also for the pages of trucks.
  forgetAll();
  if (result.state === "erased") await removeDraftsAbout(subjects);
  return result;
}

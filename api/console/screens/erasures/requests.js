// The steps of an erasure, as `comity erase` takes them: stop at a legal hold, delete each file, then sign a record.

import { fromHex } from "../../core/bytes.js";
import { removeDraftsAbout } from "../../core/drafts.js";
import { get, getAll, health, query, request } from "../../core/gateway.js";
import { sign } from "../../core/outbox.js";

const FILES_PER_RECORD = 800;

/** Return the subject and, for a participant, the declarations that it lodged and the movements that it drove. */
async function subjectsOf(subject) {
  const subjects = [subject];
  if (!subject.includes("/")) return subjects;
  for (const { contract, subject: each } of await getAll("v1/lookup", "found", { participant: subject })) {
    if (contract !== "declaration" && contract !== "escort") continue;
    const { record } = await get(
      `v1/${contract === "escort" ? "movements" : "declarations"}/${encodeURIComponent(each)}`,
    );
    const owners = [record.declarant, record.truck, ...(record.former_trucks ?? []).map(({ truck }) => truck)];
    if (owners.includes(subject)) subjects.push(each);
  }
  return subjects;
}

/** Fetch what was said about a subject's erasure, the holds in force on it, its files, and related files. */
export async function fetchErasure(subject) {
  const [statements, holds, subjects] = await Promise.all([
    getAll("v1/erasures", "erasures", { about: subject }),
    getAll("v1/holds", "holds"),
    subjectsOf(subject),
  ]);
  const files = new Map();
  for (const about of subjects) {
    const { attachments } = await get(query("v1/attachments", { about }));
    for (const each of attachments) if (!files.has(each.sha256)) files.set(each.sha256, { about, ...each });
  }
  const related = new Map();
  for (const about of subjects) {
    const { attachments } = await get(query("v1/attachments", { about, related: "true" }));
    for (const each of attachments) if (!subjects.includes(each.about)) related.set(each.sha256, each);
  }
  const inForce = holds.filter((hold) => hold.stands && subjects.includes(hold.subject));
  return { statements, holds: inForce, subjects, files: [...files.values()], related: [...related.values()] };
}

const answer = (kind, subject, fields) => ({
  kind,
  subject,
  payload: { authority: health.value.status.authority, ...fields },
});

export const refusalOf = (subject, reason) => answer("erasure.refuse", subject, { reason });

export const confirmationOf = (subject, files) =>
  answer("erasure.done", subject, { sha256: files.map(({ sha256 }) => fromHex(sha256)) });

export async function send(statement) {
  const { raw } = await sign(statement);
  await request("v1/erasures", { method: "POST", body: raw, type: "application/cose" });
}

export const remaining = (files) => files.filter(({ state }) => state !== "deleted");

/** Delete exactly the files that the user has seen, and sign that they are gone. */
export async function erase(subject, { subjects, files }, onProgress) {
  for (const [done, { sha256 }] of remaining(files).entries()) {
    onProgress(done);
    await request(`v1/attachments/${sha256}?absent=true`, { method: "DELETE" });
  }
  await removeDraftsAbout(subjects);
  for (let from = 0; from === 0 || from < files.length; from += FILES_PER_RECORD) {
    await send(confirmationOf(subject, files.slice(from, from + FILES_PER_RECORD)));
  }
}

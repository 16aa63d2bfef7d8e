// Erasure requests from the other authority: shows the requester, the subject and the affected
// files, and erases them.
//
// The steps match `comity erase`: stop if a legal hold is in force, delete each file, then sign a
// record of the erasure.

import { make, show } from "./dom.js";
import { ask, get, health, kept, query, Trouble } from "./gateway.js";
import { authorityName, linkTo, table, troubleWords, when } from "./parts.js";
import { signStatement } from "./signing.js";
import { pair, t, word } from "./speech.js";
import { dropDraftsAbout } from "./store.js";

const PAGE = 50;
const MOST = 200;
const FILES_A_RECORD = 800;

export const mayErase = ({ decides, registrar }) => decides || registrar;
const sideOf = (participant) => authorityName(participant.split("/")[0]);

// Requests that await this side. A gateway that stores no files has none.
export const waiting = kept(10_000, () => get(query("v1/erasures", { open: true, limit: PAGE })).then(({ erasures: all }) => all).catch(() => []));

export const erasures = {
  title: () => t("nav.erasures"),
  every_ms: 5_000,
  load: ([cursor]) => get(query("v1/erasures", { open: true, limit: PAGE, cursor })),
  draw: ({ erasures: all, next }) => [
    make("p", {}, t("erasure.intro")),
    all.length ? table([t("erasure.about"), t("erasure.by"), t("erasure.since")], all.map((each) => [linkTo("erasure", each.subject), `${sideOf(each.by)} (${each.by})`, when(each.time_ms)]), { label: t("nav.erasures"), class: "list" }) : make("p", { class: "nothing" }, t("list.none")),
    next && make("p", {}, make("a", { href: `#/erasures/${encodeURIComponent(next)}` }, t("list.next"))),
  ],
};

async function all(path, name, values) {
  const found = [];
  for (let cursor; cursor !== null; ) {
    const page = await get(query(path, { ...values, cursor, limit: MOST }));
    found.push(...page[name]);
    cursor = page.next;
  }
  return found;
}

// Return the subject and, for a participant, the declarations it lodged and the movements it drove.
async function subjectsOf(subject) {
  const subjects = [subject];
  if (!subject.includes("/")) return subjects;
  for (const { contract, subject: each } of await all("v1/lookup", "found", { participant: subject })) {
    if (contract !== "declaration" && contract !== "escort") continue;
    const { record } = await get(`v1/${contract === "escort" ? "movements" : "declarations"}/${encodeURIComponent(each)}`);
    const whose = contract === "escort" ? [record.truck, ...(record.former_trucks ?? []).map(({ truck }) => truck)] : [record.declarant];
    if (whose.includes(subject)) subjects.push(each);
  }
  return subjects;
}

async function look(subject) {
  const [said, holds, subjects] = await Promise.all([all("v1/erasures", "erasures", { about: subject }), all("v1/holds", "holds", {}), subjectsOf(subject)]);
  const files = new Map();
  for (const about of subjects) {
    const { attachments } = await get(query("v1/attachments", { about }));
    for (const each of attachments) if (!files.has(each.sha256)) files.set(each.sha256, { about, ...each });
  }
  return { said, held: holds.filter(({ stands, subject: on }) => stands && subjects.includes(on)), subjects, files: [...files.values()] };
}

const answer = (own, subject, kind, more) => signStatement(own, kind, subject, { authority: health.status.authority, ...more }).then(({ raw }) => ask("v1/erasures", { method: "POST", body: raw, type: "application/cose" }));

async function record(own, subject, files) {
  const hashes = files.map(({ sha256 }) => Uint8Array.from(sha256.match(/../g), (each) => parseInt(each, 16)));
  for (let from = 0; from === 0 || from < hashes.length; from += FILES_A_RECORD) {
    await answer(own, subject, "erasure.done", { sha256: hashes.slice(from, from + FILES_A_RECORD) });
  }
}

export const erasure = {
  title: ([subject]) => t("erasure.title", { what: subject }),
  // Rendered once, so that only files the user has seen are deleted.
  async open(page, [subject], session) {
    const { said, held, subjects, files } = await look(subject);
    const left = files.filter(({ state }) => state !== "deleted");
    const isAsked = said.some(({ open }) => open);
    const trouble = make("p", { class: "bad", role: "alert" });
    const progress = make("span", { class: "faint", role: "status" });
    const carryOut = async ({ target }) => {
      if (left.length && !confirm(t("erasure.sure", { n: left.length }))) return;
      target.disabled = true;
      trouble.textContent = "";
      try {
        for (const [at, { sha256 }] of left.entries()) {
          progress.textContent = t("erasure.progress", { n: at, all: left.length });
          await ask(`v1/attachments/${sha256}?absent=true`, { method: "DELETE" });
        }
        await dropDraftsAbout(subjects);
        await record(session.own, subject, files);
        waiting.forget();
        await this.open(page, [subject], session);
      } catch (error) {
        if (!(error instanceof Trouble)) throw error;
        progress.textContent = "";
        trouble.textContent = t("erasure.failed", { text: troubleWords(error) });
        target.disabled = false;
      }
    };
    const refuse = async (event) => {
      event.preventDefault();
      trouble.textContent = "";
      try {
        await answer(session.own, subject, "erasure.refuse", { reason: new FormData(event.target).get("reason").trim() });
        waiting.forget();
        await this.open(page, [subject], session);
      } catch (error) {
        if (!(error instanceof Trouble)) throw error;
        trouble.textContent = troubleWords(error);
      }
    };
    const may = mayErase(session.caller) && !held.length && (isAsked || left.length > 0);
    const groups = [...Map.groupBy(files, ({ about, kind, state }) => JSON.stringify([about, kind ?? "unknown", state]))];
    show(
      page,
      make("ul", {}, said.map(({ by, time_ms, erased, refused, open }) => make("li", { class: open ? "bad" : "" }, `${when(time_ms)} ${pair(`${sideOf(by)} (${by})`, refused ? t("erasure.refused", { text: refused }) : erased === null ? t(open ? "erasure.asked" : "erasure.answered") : t("erasure.erased", { n: erased.length }))}`))),
      make("h2", {}, t("erasure.files")),
      groups.length ? table([t("erasure.about"), t("erasure.kind"), t("field.state"), t("erasure.count")], groups.map(([name, each]) => { const [about, kind, state] = JSON.parse(name); return [about, word("erasure.kind", kind), word("erasure.state", state), each.length]; }), { label: t("erasure.files"), class: "list", named: true }) : make("p", { class: "nothing" }, t("list.none")),
      held.map(({ subject: on, by, time_ms, reason }) => make("p", { class: "bad" }, t("erasure.held", { what: on, time: when(time_ms), by, reason }))),
      make("p", {}, t("erasure.remains")),
      trouble,
      make("p", { class: "actions" }, may && make("button", { type: "button", class: "main", id: "erase", onclick: carryOut }, left.length ? t("erasure.do", { n: left.length }) : t("erasure.record")), progress, make("a", { class: "button quiet", href: "#/erasures" }, t("back"))),
      isAsked && mayErase(session.caller) && make("details", { class: "others" }, make("summary", {}, t("erasure.refuse")), make("form", { class: "narrow", onsubmit: refuse }, make("label", {}, t("erasure.why"), make("input", { name: "reason", required: true, maxlength: 500, pattern: ".*\\S.*", autocomplete: "off" })), make("button", {}, t("erasure.refuse")))),
    );
  },
};

// The sealed documents of a declaration. The gateway logs every listing, so names are fetched only on request.

import { element, make } from "./dom.js";
import { get, Trouble } from "./gateway.js";
import { entryLink, table, troubleWords } from "./parts.js";
import { save, saved } from "./saving.js";
import { grouped, t, word } from "./speech.js";

// The last listing. It survives periodic re-rendering, but not a change of reader or declaration.
let listing = { key: "", files: null, problem: "" };

const pathOf = (ucr) => `v1/declarations/${encodeURIComponent(ucr)}/documents`;
const keyOf = (record, caller) => `${caller.id} ${record.ucr}`;

async function load(record, caller) {
  const key = keyOf(record, caller);
  try {
    const { files } = await get(pathOf(record.ucr));
    listing = { key, files: files.filter(({ kind }) => kind === "document"), problem: "" };
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    listing = { key, files: null, problem: troubleWords(error) };
  }
  const shown = element("documents");
  if (shown?.dataset.key === key) shown.replaceWith(documentsOf(record, caller));
}

function row(ucr, { sha256, name, size_bytes: size, state, current, by, statement }) {
  const download = ({ currentTarget }) => save(currentTarget, `${pathOf(ucr)}/${sha256}`, name, undefined, "documents.saved");
  const action = name === null ? word("document.state", state) : make("button", { type: "button", class: "quiet download", "data-keep": sha256, onclick: download }, t("documents.download"));
  const title = [name ?? sha256.slice(0, 12), !current && make("div", { class: "faint" }, t("documents.other_version"))];
  return [title, size === null ? "—" : t("unit.kib", { n: grouped(String(Math.ceil(size / 1024))) }), entryLink(statement, by), action];
}

export function documentsOf(record, caller) {
  const count = new Set([...(record.content.attachments ?? []), ...(record.attachments ?? [])]).size;
  if (!count || !(caller.sees_all || caller.roles.includes("declarant"))) return null;
  const key = keyOf(record, caller);
  const { files, problem } = listing.key === key ? listing : {};
  const heads = [t("documents.file"), t("documents.size"), t("entry.by"), t("field.state")];
  return make(
    "section",
    { id: "documents", "data-key": key },
    make("h2", {}, t("documents", { n: count })),
    files && table(heads, files.map((each) => row(record.ucr, each)), { label: t("field.documents") }),
    problem && make("p", { class: "bad", role: "alert" }, problem),
    make("p", { class: "actions" }, make("button", { type: "button", class: "quiet list", onclick: () => load(record, caller) }, t(files ? "documents.refresh" : "documents.show"))),
    make("p", { class: "faint" }, t("documents.logged")),
    saved(),
  );
}

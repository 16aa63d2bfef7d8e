// Shows one log entry as it was signed. Every fact in the console links to such an entry.

import { decode, hex } from "../../verify/cbor.js";
import { make } from "./dom.js";
import { choice, label } from "./forms.js";
import { get } from "./gateway.js";
import { isMoment, shownNumber } from "./numbers.js";
import { authorityName, linkTo, when } from "./parts.js";
import { save, saved } from "./saving.js";
import { happened, t } from "./speech.js";

const MAX_BYTES = 32 * 1024;

export const entry = {
  title: () => t("entry"),
  every_ms: 10_000,
  load: ([id]) => get(`v1/statements/${id}`),
  draw(found) {
    const raw = Uint8Array.from(atob(found.statement), (each) => each.charCodeAt(0));
    const payload = decode(decode(raw.subarray(1), MAX_BYTES)[2], MAX_BYTES);
    const contract = found.kind.split(".")[0];
    const facts = [
      [t("entry.kind"), `${happened(found.kind)} (${found.kind})`],
      [t("entry.by"), found.iss],
      ["", linkTo(contract === "escort" ? "movement" : contract === "registry" ? "participant" : contract, found.sub)],
      [t("entry.time"), when(found.block_time_ms)],
      [t("entry.index"), found.index],
      [t("entry.cosigned"), Object.entries(found.cosigned_at_s).map(([side, at_s]) => `${authorityName(side)} ${when(at_s * 1000)}`).join(", ") || t("entry.pending")],
    ];
    return [
      make("dl", { class: "facts" }, facts.map(([name, value]) => [make("dt", {}, name), make("dd", {}, value)])),
      make("h2", {}, t("entry.says")),
      inWords(payload),
      make("details", {}, make("summary", {}, t("entry.signed")), make("pre", {}, JSON.stringify(readable(payload), null, 2))),
      make("p", { class: "actions" }, make("button", { type: "button", class: "quiet", onclick: ({ target }) => save(target, `v1/statements/${found.id}/proof`, `${found.id.slice(0, 16)}.tlog-proof`) }, t("entry.proof")), make("a", { href: "../../verify/" }, t("nav.verify"))),
      saved(),
    ];
  },
};

// Translate only an incident's top-level `code`. A nested one identifies an office, a tariff or a
// procedure.
export const inWords = (payload, parent) => make("dl", { class: "facts" }, [...payload].map(([name, value]) => [make("dt", {}, label(name, { parent })), make("dd", {}, parent && name === "code" ? value : said(name, value))]));

function said(name, value) {
  if (value instanceof Map) return inWords(value, name);
  if (Array.isArray(value)) return value.length ? value.map((each) => make("div", {}, said(name, each))) : "—";
  if (typeof value === "boolean") return t(value ? "yes" : "no");
  if (value instanceof Uint8Array) return hex(value);
  if (typeof value === "number" || typeof value === "bigint") return isMoment(name) ? when(Number(value)) : shownNumber(name, Number(value));
  // A value that is not a contract term is user text and stays untranslated.
  const words = choice(name, value);
  return words === value.replaceAll("_", " ") ? value : words;
}

function readable(value) {
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, each]) => [name, readable(each)]));
  if (value instanceof Uint8Array) return Array.from(value, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return Array.isArray(value) ? value.map(readable) : typeof value === "bigint" ? String(value) : value;
}

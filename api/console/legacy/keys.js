// Key screens: creating the user's key and, for a registrar, enrolling other people's keys.

import { hex } from "../../verify/cbor.js";
import { make } from "./dom.js";
import { get, query } from "./gateway.js";
import { submit } from "./outbox.js";
import { button, buttons, linkTo, pageOf, table, troubleWords, when } from "./parts.js";
import { thumbprint } from "./signing.js";
import { steps } from "./decision.js";
import { doing, t, word } from "./speech.js";

const DAYS = 90;
const DAY_MS = 86_400_000;
const PEOPLE = ["customs.officer", "customs.registrar", "carrier", "declarant", "auditor"];
const PAGE = 50;
const SOON_MS = 5 * DAY_MS;
const REQUEST_AGAIN_MS = 10 * 60_000;
// Outcomes that mean a key is permanently invalid, and those that mean it is temporarily invalid.
export const isGone = (outcome) => ["key_expired", "key_revoked"].includes(outcome);
const RESTS = ["key_suspended", "key_not_yet_valid"];
// These events need a key as bytes, so they have no form. People's keys arrive with their requests;
// others use `comity enrol`.
const NOT_TYPED = ["registry.rotate", "registry.publish_envelope_key"];
// The actions available for a key, by its state.
const ABOUT_KEY = { active: ["suspend", "revoke"], suspended: ["resume", "revoke"], expired: [], revoked: [] };

// --- for the registrar

export const keys = {
  title: () => t("nav.keys"),
  every_ms: 2_000,
  async load([cursor], { caller }) {
    if (!caller.registrar) return { asked: [], participants: [], next: null };
    const [{ asked }, page] = await Promise.all([get("v1/enrolments"), get(query("v1/participants", { limit: PAGE, cursor }))]);
    for (const each of asked) each.digits = await thumbprint(each.thumbprint);
    return { asked, ...page };
  },
  draw({ asked, participants, next }, { caller, own }) {
    if (!caller.registrar) return make("p", {}, t("keys.only_registrar"));
    return [
      make("h2", {}, t("keys.asked")),
      asked.length ? [make("p", {}, t("keys.compare")), make("ul", { class: "rows" }, asked.map((each) => asking(each, own)))] : make("p", { class: "faint" }, t("keys.nobody")),
      make("h2", {}, t("keys.participants")),
      table([t("keys.who"), t("keys.roles"), t("keys.ends")], participants.map((each) => [linkTo("participant", each.id), each.roles.map((role) => word("role", role)).join(", "), ends(each)]), { label: t("keys.participants"), class: "list" }),
      next && make("p", {}, make("a", { href: `#/keys/${encodeURIComponent(next)}` }, t("list.next"))),
    ];
  },
};

// An expired key keeps the state "active" on the ledger, which checks the expiry on each use.
const stateOf = ({ state, valid_until_ms }) => (state === "active" && valid_until_ms !== null && valid_until_ms <= Date.now() ? "expired" : state);

function ends({ keys: all }) {
  const active = all.filter((key) => stateOf(key) === "active");
  if (!active.length) return make("span", { class: "bad" }, word("key", ["suspended", "expired", "revoked"].find((state) => all.some((key) => stateOf(key) === state))));
  return active.some(({ valid_until_ms }) => valid_until_ms === null) ? t("keys.never") : when(Math.max(...active.map(({ valid_until_ms }) => valid_until_ms)));
}

// The validity typed for each request, kept because the list is rendered again when a request
// arrives.
const typedDays = new Map();

// An existing participant keeps its roles: the roles in the request are not signed.
function asking({ participant, key, thumbprint: kid, roles, description, digits: shown, enrolled }, own) {
  const event = enrolled ? "rotate" : "enrol";
  const days = make("input", { type: "number", min: 1, max: 3650, value: typedDays.get(kid) ?? String(DAYS), oninput: ({ target }) => typedDays.set(kid, target.value), class: "days", "aria-label": t("keys.days"), "data-keep": `days/${participant}` });
  const enrol = async ({ target }) => {
    target.disabled = true;
    const payload = { key: Uint8Array.from(key.match(/../g), (each) => parseInt(each, 16)), ...(!enrolled && { roles }), valid_until_ms: Date.now() + Math.max(1, Number(days.value) || DAYS) * DAY_MS };
    await submit(own, `registry.${event}`, participant, payload);
    location.hash = "#/signed";
  };
  return make("li", { class: "row calm" }, make("div", { class: "what digits" }, shown), make("div", { class: "happened" }, make("strong", {}, enrolled ? linkTo("participant", participant) : participant), ` ${description ?? ""}`, make("br"), enrolled ? t("keys.another") : roles.map((role) => word("role", role)).join(", ")), make("div", { class: "whose" }, make("label", {}, `${t("keys.days")} `, days)), make("div", { class: "actions" }, make("button", { type: "button", onclick: enrol, "data-keep": `enrol/${participant}` }, doing(`registry.${event}`))));
}

export const participant = {
  title: ([id]) => id,
  every_ms: 5_000,
  async load([id]) {
    const found = await get(`v1/possible/registry/${id.split("/").map(encodeURIComponent).join("/")}`);
    for (const key of found.record.keys) key.digits = await thumbprint(key.kid);
    return found;
  },
  draw({ record, possible }) {
    const elsewhere = new Set([...NOT_TYPED, ...Object.values(ABOUT_KEY).flat().map((event) => `registry.${event}`)]);
    const about = (key) => possible.filter(({ kind, refused }) => refused === null && ABOUT_KEY[stateOf(key)].includes(kind.split(".")[1])).map(({ kind }) => button(kind, record.id, key.kid));
    const rows = record.keys.map((key) => [key.digits, word("key", stateOf(key)), key.valid_until_ms ? when(key.valid_until_ms) : t("keys.never"), key.by, make("div", { class: "actions" }, about(key))]);
    return [
      make("p", {}, record.description, " ", record.roles.map((role) => word("role", role)).join(", ")),
      make("div", { class: "actions" }, buttons(record.id, [], possible.filter(({ kind }) => !elsewhere.has(kind)), { all: true })),
      table([t("keys.thumbprint"), t("field.state"), t("keys.ends"), t("entry.by"), ""], rows),
    ];
  },
};


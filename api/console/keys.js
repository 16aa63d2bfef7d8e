// Key screens: creating the user's key and, for a registrar, enrolling other people's keys.

import { hex } from "../verify/cbor.js";
import { make } from "./dom.js";
import { ask, get, health, knownAudience, query, recordOf, Trouble } from "./gateway.js";
import { entries, submit } from "./outbox.js";
import { button, buttons, linkTo, pageOf, table, troubleWords, when } from "./parts.js";
import { forgetKey, keepKey, knownLedger, makeKey, NEXT, ownKey, takeNextKey, thumbprint } from "./signing.js";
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

const exampleId = (role) => {
  const authority = health.status?.authority ?? "kz-kgd";
  const land = health.status?.authorities.find(({ name }) => name === authority)?.country.toLowerCase() ?? "kz";
  return role.startsWith("customs.") ? `${authority}/officer-17` : `${land}/${role}/astyk`;
};

// --- first visit and key renewal

export async function newKey({ id, role, name }, place) {
  const own = Object.assign(await makeKey(id, health.status.authority), { audience: knownAudience(), ledger: knownLedger(), role, name });
  await request(own);
  await keepKey(own, place);
  return own;
}

// The registrar needs the key itself, not only its fingerprint. The gateway drops requests that are
// not repeated.
let asked_ms = 0;
async function request({ participant, cose, role, name }) {
  await ask("v1/enrolments", { method: "POST", open: true, type: "application/json", body: JSON.stringify({ participant, key: hex(cose), roles: [role], description: name || null }) });
  asked_ms = Date.now();
}
export const requestAgain = (own) => (Date.now() - asked_ms > REQUEST_AGAIN_MS ? request(own).catch(() => null) : null);

const anew = ({ participant, role, name, caller }) => ({ id: participant, role: role ?? caller?.roles[0], name });

export function welcome(done) {
  if (!globalThis.crypto?.subtle) return make("p", { class: "bad" }, t("enter.insecure"));
  const id = make("input", { name: "id", required: true, maxlength: 64, pattern: "[a-z0-9][a-z0-9./_\\-]*", autocomplete: "off", autocapitalize: "none", spellcheck: "false", "aria-describedby": "id-hint" });
  const role = make("select", { name: "role" }, PEOPLE.map((each) => make("option", { value: each }, word("role", each))));
  const name = make("input", { name: "name", maxlength: 200, autocomplete: "off" });
  const hint = make("span", { id: "id-hint", class: "faint" }, t("enter.id.hint", { text: exampleId(PEOPLE[0]) }));
  role.addEventListener("change", () => { hint.textContent = t("enter.id.hint", { text: exampleId(role.value) }); });
  const trouble = make("p", { class: "bad", role: "alert" });
  const submitted = async (event) => {
    event.preventDefault();
    try {
      done(await newKey({ id: id.value.trim(), role: role.value, name: name.value.trim() }));
    } catch (error) {
      if (!(error instanceof Trouble)) throw error;
      trouble.textContent = troubleWords(error);
    }
  };
  return [
    make("h1", {}, t("enter.title")),
    make("p", {}, t("enter.why")),
    make("form", { class: "narrow", onsubmit: submitted }, make("label", {}, t("enter.role"), role), make("label", {}, t("enter.id"), id, hint), make("label", {}, t("enter.name"), name), trouble, make("button", { class: "main" }, t("enter.make"))),
  ];
}

const toRead = (digits, { participant }) => [make("p", { class: "digits" }, digits), make("p", {}, participant)];

// Explain why a key is not accepted: it is not enrolled, suspended or permanently invalid.
// `changed` is called when the key is replaced or removed.
export async function waiting(own, outcome, changed) {
  const forget = async () => {
    if (!confirm(t("enter.forget.sure"))) return;
    await forgetKey();
    changed();
  };
  const forgetting = make("button", { type: "button", class: "quiet", onclick: forget }, t("enter.forget"));
  if (isGone(outcome)) {
    const trouble = make("p", { class: "bad", role: "alert" });
    const renew = ({ target }) => making(target, trouble, async () => { await newKey(anew(own)); changed(); });
    return [make("h1", {}, word("outcome", outcome)), make("p", {}, own.participant), make("p", {}, t("enter.anew")), trouble, make("button", { type: "button", class: "main", id: "anew", onclick: renew }, t("enter.make"))];
  }
  if (RESTS.includes(outcome)) return [make("h1", {}, word("outcome", outcome)), make("p", {}, own.participant), make("p", {}, t("enter.resumes")), forgetting];
  return [make("h1", {}, t("enter.wait")), toRead(await thumbprint(own.kid), own), make("p", {}, t("enter.waiting")), forgetting];
}

async function making(button, trouble, make_) {
  button.disabled = true;
  try {
    await make_();
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    trouble.textContent = troubleWords(error);
    button.disabled = false;
  }
}

// Renew a key before it expires. The old key keeps signing until the new one is enrolled.
export const renewal = {
  title: () => t("enter.renew"),
  every_ms: 2_000,
  async load(_, { own, begin }) {
    const next = await ownKey(NEXT);
    if (!next) return null;
    await requestAgain(next);
    if (await counts(next)) {
      location.hash = "#/";
      void begin();
    }
    return thumbprint(next.kid);
  },
  draw(digits, { own, begin }) {
    if (digits) return [make("h2", {}, t("enter.wait")), toRead(digits, own), make("p", {}, t("enter.meanwhile"))];
    const trouble = make("p", { class: "bad", role: "alert" });
    const renew = ({ target }) => making(target, trouble, async () => { await newKey(anew(own), NEXT); void begin(); });
    return [make("p", {}, t("enter.anew")), make("p", {}, t("enter.meanwhile")), trouble, make("button", { type: "button", class: "main", id: "anew", onclick: renew }, t("enter.make"))];
  },
};

// Return whether the gateway accepts a key.
export const counts = (key) => recordOf(key.participant, { by: key }).then(() => true, (error) => {
  if (error instanceof Trouble) return false;
  throw error;
});

// Return the current key, if any. Another tab may have created, rotated or deleted keys. `known` is
// the previous result, which is returned if it is still current.
export async function keyInUse(known) {
  const next = await ownKey(NEXT);
  const own = next && (await counts(next)) ? await takeNextKey() : await ownKey();
  return own && known && hex(own.kid) === hex(known.kid) ? known : own;
}

// Return the expiry of the user's key if it is near, since renewal needs a registrar.
export const endsSoon = (own, { keys: all }) => {
  const ends_ms = all.find(({ kid }) => kid === hex(own.kid))?.valid_until_ms;
  return ends_ms && ends_ms - Date.now() < SOON_MS ? ends_ms : null;
};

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

// --- statements signed in this browser

const of = ({ kind, subject }) => (pageOf[kind.split(".")[0]] ? linkTo(pageOf[kind.split(".")[0]], subject) : subject);

export const signed = {
  title: () => t("nav.signed"),
  every_ms: 500,
  load: () => entries(),
  draw(all) {
    if (!all.length) return make("p", { class: "nothing" }, t("sign.nothing"));
    return make("ul", { class: "rows" }, all.map((entry) => make("li", { class: `row ${entry.state === "refused" || entry.state === "given_up" ? "stands" : "calm"}`, "data-state": entry.state }, make("div", { class: "what" }, of(entry)), make("div", { class: "happened" }, make("strong", {}, doing(entry.kind)), ` ${when(entry.signed_ms)}`), make("div", { class: "whose wide" }, steps(entry)))));
  },
};

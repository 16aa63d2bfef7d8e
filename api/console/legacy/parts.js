// Components shared by several screens: pending actions, buttons, seals, and times that link to log
// entries.

import { make } from "./dom.js";
import { countryOf, health } from "./gateway.js";
import { clock, country, dayOf, doing, duration, isSaid, mass, pair, t, utcOffsetMin, word } from "./speech.js";

const DAY_MS = 86_400_000;

export const authorityName = (name) => {
  const code = countryOf(name);
  return code ? country(code) : name;
};

export const ownCountry = () => countryOf(health.status?.authority ?? "") || "KZ";
export const when = (ms, options) => (ms ? clock(ms, ownCountry(), options) : "");
// Return the query parameters for the last `count` days, including today, in the page's official
// time.
export const lastDays = (count) => ({ from: dayOf(Date.now() - (count - 1) * DAY_MS, ownCountry()), to: dayOf(Date.now(), ownCountry()), utc_offset_min: utcOffsetMin(ownCountry()) });

// The screen that shows a record, by contract.
export const pageOf = { escort: "movement", declaration: "declaration", registry: "participant" };
export const linkTo = (contract, subject, text = subject) => make("a", { href: `#/${contract}/${encodeURIComponent(subject)}`, class: "number", "data-keep": `${contract}/${subject}` }, text);
// Describe a failed request in the user's language, followed by the gateway's message if it adds
// detail.
export function troubleWords({ code, message }) {
  if (!isSaid("problem", code)) return t("problem.other", { text: message });
  return [word("problem", code), EXPLAINED.includes(code) && `(${message})`].filter(Boolean).join(" ");
}
const EXPLAINED = ["may_not_pass", "authority_unreachable", "bad_identifier", "not_listed", "goods_list_differs"];

export const entryLink = (id, text) => (id ? make("a", { href: `#/entry/${id}`, title: t("entry.open"), class: "fact" }, text) : text);

// A list row offers only the events named in the record's `pending`. The others are on the record's
// page.
const named = (pending, kind) => pending.some(({ event }) => event.split(/[^a-z_]+/).includes(kind.split(".")[1]));

// Render the buttons for pending actions. `all` appends the other actions; if none is pending, all
// look alike.
export function buttons(subject, pending, possible, { all = false } = {}) {
  const offered = possible.filter(({ refused }) => refused === null);
  const [first, others] = [true, false].map((wanted) => offered.filter(({ kind }) => named(pending, kind) === wanted).map(({ kind }) => button(kind, subject)));
  if (!all) return first;
  return first.length ? [first, others.length > 0 && make("details", { class: "others" }, make("summary", {}, t("actions.other")), make("div", { class: "actions" }, others))] : others;
}

// `part` is the part of the record that the action applies to, such as one of its keys.
export function button(kind, subject, part) {
  const place = [subject, part].filter(Boolean).map(encodeURIComponent).join("/");
  return make("a", { class: "button", role: "button", href: `#/sign/${kind}/${place}`, "data-keep": `${kind}/${place}` }, `${doing(kind)}…`);
}

// Link to a record, labelling its number with the record type.
export const linkToNamed = (contract, subject) => linkTo(contract, subject, ["movement", "declaration"].includes(contract) ? `${t(contract)} ${subject}` : subject);

// Explain why an expected action is unavailable.
export function refusals(pending, possible) {
  return possible.filter(({ kind, refused }) => refused !== null && named(pending, kind)).map(({ kind, refused }) => make("p", { class: "faint" }, pair(doing(kind), word("outcome", refused.outcome))));
}

// Show who must act next. Waiting for a truck or a terminal is not a person's turn.
export function turn(waited, caller) {
  const pending = waited.filter(({ by }) => countryOf(by));
  if (!pending.length) return t("turn.nobody");
  if (caller.sees_all && pending.some(({ by, role }) => by === caller.authority && /customs|officer/.test(role))) return caller.decides ? t("turn.yours") : t("turn.colleague");
  return t("turn.other", { name: [...new Set(pending.map(({ by }) => authorityName(by)))].join(", ") });
}

// The states that the home screen counts as moving, and their name in the list.
export const MOVING = ["started", "at_border", "offered", "handed_over"];
export const MOVING_ONES = "moving";

// No action is due while a truck is driving or after its movement has finished.
export const DRIVING = ["started", "handed_over", "sent_back"];
export const movementTurn = ({ state, pending }, caller) => (pending.length && !DRIVING.includes(state) ? turn(pending, caller) : "");

// Summarise what happened to a movement in one sentence: the cause and its subject.
export function movementSentence(movement) {
  const { state, incidents, reason } = movement;
  if (state === "held" && incidents.length) {
    const { code, seal } = incidents.findLast(({ consequence }) => consequence === "held") ?? incidents.at(-1);
    return seal ? pair(word("incident", code), seal) : word("incident", code);
  }
  if (state === "disputed") return differencesOf(movement).join("; ");
  return reason && state !== "overdue" ? ofLedger(reason) : "";
}

// Reasons that the ledger generates have fixed wording and can be translated. User text is
// unchanged.
const keyOf = (text) => text.toLowerCase().replace(/\W+/g, "_");
export const ofLedger = (text) => (isSaid("ledger", keyOf(text)) ? word("ledger", keyOf(text)) : text);

// Differences also have fixed wording: "seal X broken", "seal X not read", "mass differs from
// loaded by -240000 g".
function difference(text) {
  const weighed = text.match(/^mass differs from .* by (-?)(\d+) g$/);
  if (weighed) return t(weighed[1] ? "movement.mass.less" : "movement.mass.more", { mass: mass(Number(weighed[2])) });
  const [, seal, found] = text.match(/^seal (\S+) (.+)$/) ?? [];
  const said = seal && (isSaid("seal.state", found) ? word("seal.state", found) : ofLedger(found) !== found && ofLedger(found));
  return said ? pair(`${t("seal")} ${seal}`, said) : ofLedger(text);
}

export const differencesOf = (movement) => [...new Set(movement.differences.map(difference))];
export const age = (ms) => duration(Date.now() - ms);
// Ongoing states show their duration; past events show how long ago they happened.
const GOING_ON = ["started", "at_border", "offered", "disputed", "overdue", "recovery", "sent_back", "under_control"];
export const standsSince = (state, ms) => t(GOING_ON.includes(state) ? "lasts" : "ago", { time: age(ms) });
export const sealState = (state) => make("span", { class: state === "intact" || state === "removed" || state === "replaced" ? "" : "bad" }, word("seal.state", state));

// `named`: on a phone, where rows become paragraphs, prefix each value with its column name.
export function table(heads, rows, options = {}) {
  const head = heads && make("thead", {}, make("tr", {}, heads.map((each) => (each ? make("th", { scope: "col" }, each) : make("td")))));
  const line = (cells) => make("tr", {}, cells.map((each, at) => (at === 0 && options.labelled ? make("th", { scope: "row" }, each) : make("td", { "data-head": (options.named && heads[at]) || undefined }, each))));
  return make("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": options.label ?? t("table") }, make("table", { class: options.class }, head, make("tbody", {}, rows.map(line))));
}

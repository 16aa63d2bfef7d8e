// Actions that create a movement or a declaration. Like all buttons, they are derived from the
// contracts' tables.

import { checkDigit } from "../../verify/checks.js";
import { make } from "./dom.js";
import { countryOf, get, health, kept, query } from "./gateway.js";
import { buttons } from "./parts.js";
import { doing, pair, t } from "./speech.js";

// Placeholders for a subject that does not exist yet. An empty vehicle is planned with the same
// event.
const [NEW, EMPTY] = ["new", "empty"];
export const isNew = (subject) => subject === NEW || subject === EMPTY;
const PLAN = "escort.plan";
const LODGE = "declaration.lodge";
const LOOKED_FOR = ["started", "at_border", "planned", "handed_over"];
const EVERY_MS = 60_000;
const LIKE_BEFORE = ["exit_post", "entry_post", "route", "corridor_m"];
const LIMITS = ["limit_to_border_s", "limit_to_destination_s"];

export const beginnings = Object.fromEntries(["escort", "declaration"].map((contract) => [contract, kept(EVERY_MS, async () => (await get(`v1/possible/${contract}`)).possible)]));

export const beginButtons = (possible) => [
  buttons(NEW, [], possible, { all: true }),
  possible.some(({ kind }) => kind === PLAN) && make("a", { class: "button", role: "button", href: `#/sign/${PLAN}/${EMPTY}` }, `${titleOf(PLAN, EMPTY)}…`),
];

export const titleOf = (kind, subject) => (subject === EMPTY ? pair(doing(kind), t("field.empty").toLowerCase()) : doing(kind));

// Generate an unused identifier. Users may replace it with one from their own system.
export function newSubject(kind, { authority }) {
  if (kind !== PLAN) return "";
  const stem = `${String(new Date().getFullYear()).slice(2)}${countryOf(authority)}${String(Date.now()).slice(-12)}J`;
  return `${stem}${checkDigit(stem)}`;
}

// Return the form's defaults. Trucks tend to repeat their route, so a plan starts from this side's
// last plan. A declaration defaults to the declarant's authority and to goods bound for the other
// country.
export async function likeBefore(kind, subject, { authority }) {
  const partner = health.status.authorities.find(({ name }) => name !== authority)?.name;
  if (kind === LODGE) return { home: authority, partner, content: { origin: countryOf(authority), destination: countryOf(partner) } };
  if (kind !== PLAN) return {};
  const values = subject === EMPTY ? { empty: true, partner } : {};
  for (const state of LOOKED_FOR) {
    const { movements } = await get(query("v1/movements", { state })).catch(() => ({ movements: [] }));
    const last = movements.findLast(({ departure }) => departure === authority);
    if (!last) continue;
    const limits = LIMITS.filter((name) => last.legs[name] && !(subject === EMPTY && name === "limit_to_destination_s"));
    for (const name of limits) values[name] = last.legs[name];
    for (const name of LIKE_BEFORE) values[name] = last[name];
    return values; // the officer must enter the carrier, who is liable for the goods
  }
  return values;
}

// What a statement does to a movement, found by comparing the record before and after its trial.

import { mass } from "../../core/format.js";
import { pair, t, word } from "../../core/i18n.js";
import { capitalised, findingFigures, findingText, ORDINARY_PLACES, verdictText } from "./describe.js";

/** @import { Movement } from "../../records.js" */

function massChange(label, old_g, new_g) {
  if (old_g === new_g) return "";
  const difference = old_g && new_g ? ` (${new_g > old_g ? "+" : "−"}${mass(Math.abs(new_g - old_g))})` : "";
  return pair(label, `${old_g ? `${mass(old_g)} → ` : ""}${new_g ? mass(new_g) : "0"}${difference}`);
}

/** The account's masses by declaration and place. Goods that only travel on with their truck stay in one place. */
function places({ account = [] }) {
  const masses = new Map();
  for (const { ucr, status, crossed, undeclared, mass_g } of account) {
    const place = !ORDINARY_PLACES.includes(status) && capitalised(word("timeline.account", status));
    const side = place && crossed && t("timeline.after_crossing");
    const label = [ucr, place, side, undeclared && t("timeline.undeclared", { hs: undeclared })]
      .filter(Boolean)
      .join(" · ");
    masses.set(label, (masses.get(label) ?? 0) + (mass_g ?? 0));
  }
  return masses;
}

function massChanges(before, after) {
  const [old, now] = [before, after].map(places);
  const goods = [before.goods_g ?? 0, after.goods_g ?? 0];
  const parts = [...new Set([...old.keys(), ...now.keys()])]
    .map((label) => [label, old.get(label) ?? 0, now.get(label) ?? 0])
    // The only declaration of a truck would repeat the mass of its goods.
    .filter(([, old_g, new_g]) => old_g !== goods[0] || new_g !== goods[1]);
  return [[t("field.goods_g"), ...goods], ...parts].map(([label, old_g, new_g]) => massChange(label, old_g, new_g));
}

/** The findings that the statement opens or answers. */
export const changedFindings = (/** @type {Movement} */ before, /** @type {Movement} */ after) =>
  after.finding_details.filter(
    ({ number, open }) => before.finding_details.find((each) => each.number === number)?.open !== open,
  );

function findingChange(finding) {
  if (!finding.open) return pair(findingText(finding), capitalised(verdictText(finding)));
  return typeof finding.seen === "number"
    ? `${findingText(finding)} (${findingFigures(finding)})`
    : findingText(finding);
}

/** The ledger allows it, because an electronic seal can be locked again. */
export const reusedSeals = (/** @type {Movement} */ before, /** @type {Movement} */ after) =>
  after.seals.filter(
    ({ id, state }) => state === "intact" && before.seals.some((each) => each.id === id && each.state !== "intact"),
  );

/** The stops that the ledger has before the statement, and not after it. */
export const endedStops = (/** @type {Movement} */ before, /** @type {Movement} */ after) =>
  ["held", "late", "disputed"].filter((flag) => before.flags.includes(flag) && !after.flags.includes(flag));

/** One line for each stop that ends, each change to the findings, the mass and the account of the goods, and for each reused seal. */
export const effectsOf = (/** @type {Movement} */ before, /** @type {Movement} */ after) =>
  [
    ...endedStops(before, after).map((flag) => t(`trial.ends.${flag}`)),
    ...changedFindings(before, after).map(findingChange),
    ...massChanges(before, after),
    ...reusedSeals(before, after).map(({ id }) => t("trial.seal_reused", { id })),
  ].filter(Boolean);

/** The signatures on a proposed ruling that the statement makes void. One that it completes or replaces is not. */
export const voidedRulings = (/** @type {Movement} */ before, /** @type {Movement} */ after) =>
  before.proposed_rulings.filter(({ statement }) => after.lapsed_rulings.some((each) => each.statement === statement));

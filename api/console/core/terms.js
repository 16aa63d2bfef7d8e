// Names, in the user's language, for what the ledger and the gateway call by codes.

import { languagesOf, postOf } from "./corridor.js";
import { countryName } from "./countries.js";
import { countryOf } from "./gateway.js";
import { hasWord, language, t, word } from "./i18n.js";

export { countryName };

// Problems whose message from the gateway adds detail to the translation.
const EXPLAINED = ["may_not_pass", "authority_unreachable", "not_listed", "goods_list_differs"];

/**
 * The name of an action on a button, such as "Release" for `declaration.release`.
 * @param {string} kind
 */
export function actionName(kind) {
  const [contract, event] = kind.split(".");
  return word(`${contract === "escort" ? "movement" : contract}.do`, event);
}

/**
 * The name of a statement's kind in the past tense.
 * @param {string} kind
 */
export const eventName = (kind) => word("event", kind);

/** @param {string} place as a plan names it, where coordinates may follow an @ */
export function postName(place) {
  const post = postOf(place);
  const names = post ? [language.value, "en", ...languagesOf(post.country)].map((each) => post.names[each]) : [];
  return names.find(Boolean) ?? place.split("@")[0];
}

/**
 * People call an authority by its country.
 * @param {string} authority
 */
export const authorityName = (authority) => (countryOf(authority) ? countryName(countryOf(authority)) : authority);

/**
 * The label of a payload's field. `parent` matters: `code` is one thing in an incident and another in an office.
 * @param {string} name
 */
export const fieldName = (name, parent = "") =>
  hasWord(`field.${parent}.${name}`) ? t(`field.${parent}.${name}`) : word("field", name);

/**
 * The labels of a path such as `goods[0].hs`, whose positions people count from 1.
 * @param {string} path
 */
export function pathName(path) {
  const steps = path.split(".").map((step) => step.split(/[[\]]/));
  return steps
    .map(([name, at], depth) => fieldName(name, steps[depth - 1]?.[0]) + (at ? ` ${Number(at) + 1}` : ""))
    .join(", ");
}

/**
 * Why the ledger rejects a statement, or "" if there is no translation. Some causes recur in several contracts.
 * @param {string} outcome
 */
export function outcomeText(outcome) {
  const key = [outcome, outcome.replace(/^[a-z]+_(?=note_|reason_)/, "")].find((name) => hasWord(`outcome.${name}`));
  return key ? t(`outcome.${key}`) : "";
}

/**
 * Describe a failed request.
 * @param {{ code: string, message: string }} error
 */
export function errorText({ code, message }) {
  if (code === "outdated_ledger") return message;
  if (hasWord(`problem.${code}`)) return t(`problem.${code}`) + (EXPLAINED.includes(code) ? ` (${message})` : "");
  return outcomeText(code) || t("problem.other", { text: message });
}

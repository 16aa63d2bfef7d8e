// Shows a message of the gateway, which comes as a code with parameters, in the user's language.

import { hasWord, t } from "../core/i18n.js";
import { pathName } from "../core/terms.js";
import { quantityText, unitKey } from "./payload.js";

// The importer's names for the fields that the form calls otherwise, as in `to_content.py`.
/** @type {Record<string, string>} */
const FORM_NAMES = {
  items: "goods",
  dispatch_country: "origin",
  destination_country: "destination",
  incoterm_place: "delivery_terms.place",
};

/**
 * @typedef {{ code: string, params: Record<string, Parameter> }} Message
 * @typedef {string | Message | { separator: string, items: Parameter[] }} Parameter
 */

/**
 * @param {Parameter} value
 * @returns {boolean} whether the catalogue has every code in it
 */
function isKnown(value) {
  if (typeof value === "string") return true;
  return "items" in value
    ? value.items.every(isKnown)
    : hasWord(value.code) && Object.values(value.params).every(isKnown);
}

/**
 * The importer writes a quantity with its unit's code, such as `2000 H87`. What it quotes from a file stays as it is.
 * @param {string} text
 */
export const withUnitNames = (text) =>
  text.replace(/'[^']*'|"[^"]*"|\b(\d+(?:\.\d+)?) ([A-Z][A-Z\d]{1,2})\b/g, (found, amount, unit) =>
    unit && hasWord(unitKey(unit)) ? quantityText({ amount, unit }) : found,
  );

/**
 * @param {Parameter} value
 * @returns {string}
 */
function rendered(value, isOfSheet = false) {
  if (typeof value === "string") return isOfSheet ? withUnitNames(value) : value;
  if ("items" in value) return value.items.map((each) => rendered(each, isOfSheet)).join(t(value.separator));
  const params = Object.fromEntries(
    Object.entries(value.params).map(([name, each]) => [
      name,
      rendered(each, isOfSheet || value.code.startsWith("sheet.")),
    ]),
  );
  const field = params.field?.replace(/^content\./, "").replace(/^\w+/, (name) => FORM_NAMES[name] ?? name);
  return t(value.code, field ? { ...params, field: t("quoted", { text: pathName(field) }) } : params);
}

/**
 * A draft saved by another release, or a page left open during an upgrade, may meet unknown codes.
 * @param {Message | undefined} message
 * @param {string} english shown if the message cannot be translated
 */
export const messageText = (message, english) => (message && isKnown(message) ? rendered(message) : english);

/**
 * Like `messageText`, with a capital first letter.
 * @param {Message | undefined} message
 * @param {string} english
 */
export function messageSentence(message, english) {
  const text = messageText(message, english);
  return text.charAt(0).toUpperCase() + text.slice(1);
}

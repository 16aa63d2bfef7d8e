// Puts a disclosed field into words (api/documents/certificates/field_text.py). Tests compare the two.

import { number, word } from "./assessment_text.js";
import { hex } from "./cbor.js";
import { say } from "./languages.js";
import { FIRST_MEMBERS, MINOR_UNIT_DIGITS, TERM_MEMBERS, USUAL_MINOR_UNIT_DIGITS } from "./tables.js";

const labelled = (language, label, text) => `${label}${language === "zh" ? "：" : ": "}${text}`;
const hasOnly = (members, ...names) => members.size === names.length && names.every((name) => members.has(name));

// Return a field's label and value. The ledger counts items from 0, and people from 1.
export function fieldText(name, value, language) {
  let label = "";
  for (const part of name.split("/")) {
    if (/^\d+$/.test(part)) label += ` ${Number(part) + 1}`;
    else label += (label ? ", " : "") + word(language, "field", part);
  }
  return labelled(language, label, valueText(value, language));
}

function valueText(value, language) {
  if (value instanceof Map)
    return membersText(new Map([...value].map(([name, member]) => [String(name), member])), language);
  if (Array.isArray(value)) return value.map((member) => valueText(member, language)).join("; ");
  return value instanceof Uint8Array ? hex(value) : String(value);
}

function membersText(members, language) {
  if (hasOnly(members, "hex")) return valueText(members.get("hex"), language);
  const parts = [];
  const amount = members.get("amount");
  if (["number", "bigint"].includes(typeof amount) && amount >= 0) {
    members.delete("amount");
    if (typeof members.get("currency") === "string") {
      parts.push(money(amount, members.get("currency"), language));
      members.delete("currency");
    } else parts.push(say(language, "paper.minor_units", { amount }));
  }
  const first = FIRST_MEMBERS.filter((name) => members.has(name));
  for (const name of new Set([...first, ...[...members.keys()].sort()])) {
    const member = members.get(name);
    const label = word(language, "field", name);
    let text = valueText(member, language);
    if (TERM_MEMBERS.includes(name)) text = word(language, "value", text);
    const isGroup = member instanceof Map && !hasOnly(member, "hex") && !hasOnly(member, "amount", "currency");
    parts.push(isGroup ? `${label} (${text})` : labelled(language, label, text));
  }
  return parts.join(", ");
}

// The ledger stores an amount in its currency's minor unit.
function money(amount, currency, language) {
  const decimals = Object.hasOwn(MINOR_UNIT_DIGITS, currency) ? MINOR_UNIT_DIGITS[currency] : USUAL_MINOR_UNIT_DIGITS;
  const digits = String(amount).padStart(decimals + 1, "0");
  const point = digits.length - decimals;
  return `${number(digits.slice(0, point), digits.slice(point), language)}\u00a0${currency}`;
}

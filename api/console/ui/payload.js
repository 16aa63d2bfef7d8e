// Shows any payload or record in the user's language, with units, and without knowing its contract.

import { hex } from "../core/bytes.js";
import { dateTime, decimal, duration, mass, money } from "../core/format.js";
import { countryOf } from "../core/gateway.js";
import { html } from "../core/html.js";
import { hasWord, t } from "../core/i18n.js";
import { reasonText } from "../core/reasons.js";
import { thumbprint } from "../core/signing.js";
import { authorityName, countryName, fieldName, postName } from "../core/terms.js";
import { EntryLink, Facts, RecordLink } from "./basics.js";

// Where the translations of a field's values are, if not under `value`.
/** @type {Record<string, string[]>} */
const VALUE_PREFIXES = {
  state: ["seal.state", "key", "state"],
  status: ["state"],
  code: ["incident"],
  roles: ["role"],
  reason_code: ["reason"],
};
// Fields that people fill in: their text is never mistaken for a term.
const FREE_TEXT = /^(note|description|text|name|number|id|reference|article|agreement|consignor|consignee)$/;
// By their numbers in COSE.
const ALGORITHMS = new Map([
  [-7, "ES256"],
  [-8, "EdDSA"],
]);
/** @type {Record<string, string>} */
const LINKED = { ucr: "declaration", declarations: "declaration", mrn: "escort" };

/**
 * A label without its unit, for a value that is shown with one.
 * @param {string} name
 * @param {string} [parent]
 */
export const plainLabel = (name, parent) =>
  fieldName(name, parent).replace(/(, |，|（)(kg|кг|千克|minutes|минут\S*|мин|分钟)）?$/, "");

/**
 * The name of one of a field's values.
 * @param {string} name
 * @param {string} value
 */
export function valueName(name, value, parent = "") {
  if (countryOf(value)) return authorityName(value);
  if (FREE_TEXT.test(name) || (parent && parent !== "findings" && name === "code")) return value;
  if (/^(origin|destination|country|trade_country)$/.test(name) && /^[A-Z]{2}$/.test(value)) return countryName(value);
  if (/^(\w+_post|post|route)$/.test(name)) return postName(value);
  if (/^reasons?$/.test(name)) return reasonText(value);
  const prefixes = [`value.${name}`, ...(Object.hasOwn(VALUE_PREFIXES, name) ? VALUE_PREFIXES[name] : []), "value"];
  const prefix = prefixes.find((each) => hasWord(`${each}.${value}`));
  return prefix ? t(`${prefix}.${value}`) : value;
}

/**
 * @param {string} name
 * @param {number} value
 */
function numberText(name, value) {
  if (name === "alg" && ALGORITHMS.has(value)) return ALGORITHMS.get(value);
  if (name.endsWith("_g")) return mass(Number(value));
  if (name.endsWith("_ms") && value > 1e11 && value < 1e14) return dateTime(Number(value));
  return name.endsWith("_s") && value % 60 === 0 && value < 86_400 ? duration(value * 1000) : decimal(value);
}

/**
 * @param {{ amount?: unknown, currency?: unknown }} value
 * @returns {value is { amount: number, currency: string }}
 */
const isMoney = (value) => Boolean(value.currency) && Number.isInteger(value.amount) && Object.keys(value).length === 2;

/** @param {{ name: string, value: unknown, parent?: string }} props */
export function Value({ name, value, parent }) {
  if (value === null || value === undefined) return "—";
  if (value instanceof Uint8Array) return html`<${Value} name=${name} value=${hex(value)} parent=${parent} />`;
  if (Array.isArray(value)) {
    if (!value.length) return t("none");
    /** @param {unknown} each */
    const item = (each) => html`<li><${Value} name=${name} value=${each} parent=${parent} /></li>`;
    return html`<ul class="values">${value.map(item)}</ul>`;
  }
  if (typeof value === "boolean") return t(value ? "yes" : "no");
  if (typeof value === "number" || typeof value === "bigint") {
    // A conversion of units would change the digits of an integer that a Number cannot hold.
    const isExact = typeof value === "number" || Number.isSafeInteger(Number(value));
    return isExact ? numberText(name, Number(value)) : decimal(value);
  }
  if (typeof value !== "string") {
    return isMoney(value) ? html`${money(value)}` : html`<${Payload} value=${value} parent=${name} />`;
  }
  if (/^[0-9a-f]{64,}$/.test(value)) {
    if (/statement$|^(amendment|denies)$/.test(name)) return html`<${EntryLink} id=${value}>${t("entry.open")}<//>`;
    if (name === "kid" || name === "replaces") return html`<span class="mono">${thumbprint(value)}</span>`;
    return html`<span class="mono muted" title=${value}>${value.slice(0, 16)}…</span>`;
  }
  if (Object.hasOwn(LINKED, name)) return html`<${RecordLink} contract=${LINKED[name]} subject=${value} />`;
  return html`<span>${valueName(name, value, parent)}</span>`;
}

/** @param {{ value: Record<string, unknown>, parent?: string }} props */
export function Payload({ value, parent = "" }) {
  /** @param {string} name */
  const label = (name) => {
    if (name === "statement" && parent) return t("entry");
    return name === "reason" && value.reason_code ? t("reason.remark") : plainLabel(name, parent);
  };
  const items = Object.entries(value)
    .filter(([, each]) => each !== null && each !== undefined && each !== "")
    .sort(([one], [other]) => Number(one === "reason") - Number(other === "reason"))
    .map(([name, each]) => [label(name), html`<${Value} name=${name} value=${each} parent=${parent} />`]);
  return html`<${Facts} items=${items} />`;
}

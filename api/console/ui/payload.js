// Shows any payload or record in the user's language, with units, and without knowing its contract. No field is left
// out, so a review that is made with it has everything that is signed.

import { hex } from "../core/bytes.js";
import { date, decimal, fileSize, mass, money, number, zonedDateTime } from "../core/format.js";
import { countryOf } from "../core/gateway.js";
import { html } from "../core/html.js";
import { hasWord, t } from "../core/i18n.js";
import { documentNumber, participantLabel } from "../core/names.js";
import { reasonText } from "../core/reasons.js";
import { referenceOf } from "../core/request-id.js";
import { thumbprint } from "../core/signing.js";
import { authorityName, countryName, fieldName, postName } from "../core/terms.js";
import { useContext, useEffect, useMemo } from "../vendor/hooks.js";
import { createContext, isValidElement } from "../vendor/preact.js";
import { EntryLink, Facts, Icon, RecordLink } from "./basics.js";

// Where the translations of a field's values are, if not under `value`.
/** @type {Record<string, string[]>} */
const VALUE_PREFIXES = {
  state: ["seal.state", "key", "state"],
  status: ["state"],
  code: ["incident"],
  roles: ["role"],
  reason_code: ["reason"],
  document_kinds: ["document.code"],
};
// Fields that people fill in: their text is never mistaken for a term.
const FREE_TEXT = new Set(
  `note description specification text name other_name scientific_name title number id reference article agreement
  consignor consignee place region city street contact equipment`.split(/\s+/),
);
const COUNTRY_FIELDS = /^(origins?|destination|country|trade_country|code_list|exporting|importing)$/;
const PARTICIPANT_FIELDS = /^(carrier|declarant|receiver|holders|successor|truck|device)$/;
// By their numbers in COSE.
const ALGORITHMS = new Map([
  [-7, "ES256"],
  [-8, "EdDSA"],
]);
/** @type {Record<string, string>} */
const LINKED = { ucr: "declaration", declarations: "declaration", mrn: "escort" };
/** @type {[number, string][]} */
const TIME_UNITS = [
  [86_400, "unit.d"],
  [3_600, "unit.h"],
  [60, "unit.min"],
];
const UNIT_IN_LABEL =
  /(, |，|（)(kg|кг|千克|minutes|минут\S*|мин|分钟|millionths|миллион.*|百万分之一度|degrees|градус\S*|度)）?$/;
const MICRODEGREES = 1e6;
const KM_H_PER_MM_S = 0.0036;

/** @typedef {{ name: string, size: number }} NamedFile */

/** The files that are at hand, by the hashes that name them. They are shown in place of those hashes. */
export const KnownFiles = createContext(/** @type {Map<string, Blob | NamedFile>} */ (new Map()));

/** Whether the reader is about to sign what is shown. */
export const InReview = createContext(false);

/**
 * A label without its unit, for a value that is shown with one.
 * @param {string} name
 * @param {string} [parent]
 */
export const plainLabel = (name, parent) => fieldName(name, parent).replace(UNIT_IN_LABEL, "");

/**
 * The name of one of a field's values.
 * @param {string} name
 * @param {string} value
 */
export function valueName(name, value, parent = "") {
  if (FREE_TEXT.has(name) || (parent && parent !== "findings" && name === "code")) return value;
  if (countryOf(value)) return authorityName(value);
  if (PARTICIPANT_FIELDS.test(name)) return participantLabel(value);
  if (name === "request") return referenceOf(value);
  if (name === "replaces" && /^\w+\/[A-Z]{2}\//.test(value)) return documentNumber(value);
  if (COUNTRY_FIELDS.test(name) && /^[A-Z]{2}$/.test(value)) return countryName(value);
  if (/^(\w+_post|post|route)$/.test(name)) return postName(value);
  if (/^reasons?$/.test(name)) return reasonText(value);
  if (/^(date|effective|valid_from|valid_until)$/.test(name)) return date(value);
  if (name === "unit" && /^[A-Z0-9]+$/.test(value)) return unitText(value);
  if (name === "kind" && parent === "documents") return documentKindName(value);
  const prefixes = [`value.${name}`, ...(Object.hasOwn(VALUE_PREFIXES, name) ? VALUE_PREFIXES[name] : []), "value"];
  const prefix = prefixes.find((each) => hasWord(`${each}.${value}`));
  return prefix ? t(`${prefix}.${value}`) : value;
}

/** @param {string} unit a code of UN/ECE Recommendation 20 */
export const unitKey = (unit) => (unit === "KGM" ? "unit.kg" : `quantity.${unit}`);

/** @param {string} unit */
export const unitText = (unit) => (hasWord(unitKey(unit)) ? `${t(unitKey(unit), { n: "" }).trim()} (${unit})` : unit);

/** @param {{ amount: string, unit: string }} quantity */
export function quantityText({ amount, unit }) {
  const key = [...(String(amount) === "1" ? [`${unitKey(unit)}.one`] : []), unitKey(unit)].find(hasWord);
  return key ? t(key, { n: decimal(amount) }) : `${decimal(amount)} ${unit}`;
}

// Codes of the EAEU's classifier and of UN/EDIFACT for the commonest documents.
/** @type {Record<string, string>} */
const DOCUMENT_CODES = {
  "04021": "invoice",
  380: "invoice",
  "03011": "contract",
  "04131": "packing_list",
  271: "packing_list",
  "02015": "cmr",
  730: "cmr",
  "01206": "veterinary",
  "01207": "phytosanitary",
  "06011": "origin",
  "06013": "origin",
  "06014": "origin",
  315: "contract",
  851: "phytosanitary",
  853: "veterinary",
  861: "origin",
};

/** @param {string} kind of a document that a declaration cites: a name, or a national code, which stays visible */
export function documentKindName(kind) {
  // The EU writes N before a code of UN/EDIFACT.
  const code = kind.replace(/^N(?=\d{3}$)/, "");
  if (Object.hasOwn(DOCUMENT_CODES, code)) return `${t(`document.code.${DOCUMENT_CODES[code]}`)} (${kind})`;
  const name = kind.toLowerCase().replace(/ certificate$|^certificate of /, "");
  const key = `document.code.${name.replaceAll(" ", "_")}`;
  return hasWord(key) ? t(key) : kind;
}

/**
 * A duration in the largest unit that states it exactly.
 * @param {number} seconds
 */
function exactDuration(seconds) {
  const [size, key] = TIME_UNITS.find(([each]) => seconds > 0 && seconds % each === 0) ?? [1, "unit.s"];
  return t(key, { n: decimal(seconds / size) });
}

/**
 * @param {string} name
 * @param {number} value
 */
function numberText(name, value) {
  if (name === "alg" && ALGORITHMS.has(value)) return ALGORITHMS.get(value);
  if (name.endsWith("_g")) return mass(value);
  if (name.endsWith("_udeg")) return `${number(value / MICRODEGREES, 6)}°`;
  if (name.endsWith("_ms") && value > 1e11 && value < 1e14) return zonedDateTime(value);
  if (name.endsWith("_mm_s")) return t("unit.km_h", { n: number(value * KM_H_PER_MM_S, 4) });
  return name.endsWith("_s") ? exactDuration(value) : decimal(value);
}

/**
 * @param {{ amount?: unknown, currency?: unknown }} value
 * @returns {value is { amount: number, currency: string }}
 */
const hasAmount = (value) => Boolean(value.currency) && Number.isInteger(value.amount);

/** @param {{ photo: Blob }} props */
function Thumbnail({ photo }) {
  const url = useMemo(() => URL.createObjectURL(photo), [photo]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return html`<img class="thumbnail" src=${url} alt=${fieldName("photo_sha256")} />`;
}

/** @param {{ name: string, digits: string }} props */
function Bytes({ name, digits }) {
  const file = useContext(KnownFiles).get(digits);
  if (file && "name" in file)
    return html`<span><${Icon} name="paperclip" /> ${file.name}, ${fileSize(file.size)}</span>`;
  if (file) return html`<${Thumbnail} photo=${file} />`;
  const start = html`<span class="mono muted" title=${digits}>${digits.slice(0, 16)}…</span>`;
  if (/statement$|^(amendment|denies)$/.test(name))
    return html`<${EntryLink} id=${digits}>${t("entry.open")}<//> ${start}`;
  if (name === "sha256" || name === "attachments")
    return html`<span><${Icon} name="paperclip" /> ${t("documents.file")} ${start}</span>`;
  if (name === "kid" || name === "replaces") return html`<span class="mono">${thumbprint(digits)}</span>`;
  // Keys of one algorithm all begin alike.
  return digits.length > 64 ? html`<span class="mono muted small">${digits}</span>` : start;
}

/**
 * What only one country's format has. Few readers need it, so it is folded away, except from its signer.
 * @param {{ fields: { name: string, text?: string }[] }} props
 */
function NationalFields({ fields }) {
  const isInReview = useContext(InReview);
  const items = fields.map(({ name, text }) => {
    const key = `national.${name.replace(":", ".")}`;
    return [hasWord(key) ? `${t(key)} (${name})` : name, text || "—"];
  });
  const facts = html`<${Facts} items=${items} />`;
  if (isInReview) return facts;
  return html`<details class="national-fields"><summary>${t("national.show", { n: fields.length })}</summary>${facts}</details>`;
}

/** @param {{ name: string, value: unknown, parent?: string }} props */
export function Value({ name, value, parent }) {
  if (value === null || value === undefined) return "—";
  if (isValidElement(value)) return value;
  if (value instanceof Uint8Array) return html`<${Bytes} name=${name} digits=${hex(value)} />`;
  if (Array.isArray(value)) {
    if (!value.length) return t("none");
    if (name === "national_fields") return html`<${NationalFields} fields=${value} />`;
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
  if (typeof value === "object") {
    if ("hex" in value) return html`<${Bytes} name=${name} digits=${value.hex} />`;
    if (!hasAmount(value)) return html`<${Payload} value=${value} parent=${name} />`;
    const { amount: _amount, currency: _currency, ...rest } = value;
    return html`${money(value)}<${Payload} value=${rest} parent=${name} />`;
  }
  if (typeof value !== "string") return String(value);
  if (/^[0-9a-f]{64,}$/.test(value) && !FREE_TEXT.has(name)) return html`<${Bytes} name=${name} digits=${value} />`;
  if (Object.hasOwn(LINKED, name)) return html`<${RecordLink} contract=${LINKED[name]} subject=${value} />`;
  const isDecimal = /^(amount|per_unit|percent)$/.test(name);
  return html`<span>${isDecimal ? decimal(value) : valueName(name, value, parent)}</span>`;
}

/**
 * `contract` chooses the labels of a payload's own fields: `number` is one thing in a declaration and another in a
 * certificate.
 * @param {{ value: Record<string, unknown>, parent?: string, contract?: string }} props
 */
export function Payload({ value, parent = "", contract = "" }) {
  /** @param {string} name */
  const label = (name) => {
    if (name === "statement" && parent) return t("entry");
    return name === "reason" && value.reason_code ? t("reason.remark") : plainLabel(name, parent || contract);
  };
  const items = Object.entries(value)
    .filter(([, each]) => each !== null && each !== undefined && each !== "")
    .sort(([one], [other]) => Number(one === "reason") - Number(other === "reason"))
    .map(([name, each]) => [label(name), html`<${Value} name=${name} value=${each} parent=${parent} />`]);
  return items.length > 0 && html`<${Facts} items=${items} />`;
}

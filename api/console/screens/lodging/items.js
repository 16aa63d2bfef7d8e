// The columns of the goods editor, and what typing, pasting and filling down do to the items.

import { isOrigin, parseCountry } from "../../core/countries.js";
import { currencyDigits } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { normaliseIdentifier, parseDecimal, parseMass, parseNumber } from "../../core/parse.js";
import {
  DecimalField,
  MassField,
  MoneyField,
  NumberField,
  parseUnit,
  SelectField,
  TextField,
  unitOptions,
} from "../../ui/index.js";

export const MAX_ITEMS = 999;
/** The key under which an item keeps what was cleared from it, until the user keeps or drops that. */
export const CLEARED = "#cleared";

const HS_PATTERN = "^[0-9]{6}([0-9]{4})?$";
const TARIFF_PATTERN = "^[0-9]{6,14}$";
const SUBHEADING_DIGITS = 6;
// Follows a pasted unit that is not known, so that it cannot pass for a code.
const UNKNOWN = "?";
// What describes the goods of one subheading, and is wrong for others.
const OF_THE_GOODS =
  "origin tariff_codes specification producer dangerous quantities package_kind valuation national_fields".split(" ");

/**
 * @typedef {{ country: string, currency: string }} Setting the partner's country, and the declaration's currency
 *
 * @typedef {object} Column
 * @property {string} name the field's name within its row
 * @property {(setting: Setting) => string} title
 * @property {any} Field
 * @property {(item: any, setting: Setting) => any} get
 * @property {(item: any, value: any, setting: Setting) => any} put returns the changed item
 * @property {(text: string, item: any, setting: Setting) => any} parse text that is not understood stays, as an error
 * @property {(item: any, setting: Setting) => object} props of the field
 * @property {(value: any, item: any) => boolean} isValid whether the field accepts the value, also if it has none
 * @property {(value: any, item: any) => string | false} [fault] what the field itself cannot know to be wrong
 */

const digitsOf = (text = "") => text.normalize("NFKC").replace(/[\s.]/g, "");
const subheading = (code) => digitsOf(code).slice(0, SUBHEADING_DIGITS);
const matches = (pattern, text = "") => new RegExp(pattern).test(normaliseIdentifier(text, pattern));
const isNumberOrBlank = (value) => typeof value !== "string" && !(value < 0);
const member = (name) => ({ name, get: (item) => item[name], put: (item, value) => ({ ...item, [name]: value }) });
const currencyOf = (item, setting) => item.value?.currency ?? setting.currency;

/** Remove fields from an item, and remember them so that the user can keep them after all. */
function without(item, names) {
  const found = names.filter((name) => item[name] !== undefined);
  if (!found.length) return item;
  const rest = Object.fromEntries(Object.entries(item).filter(([name]) => !found.includes(name)));
  return { ...rest, [CLEARED]: { ...item[CLEARED], ...Object.fromEntries(found.map((name) => [name, item[name]])) } };
}

/** Put back what was cleared, except what was entered since and the national codes of another subheading. */
export function withClearedKept({ [CLEARED]: cleared, ...item }) {
  const fitting = cleared.tariff_codes?.filter(({ code }) => subheading(code) === subheading(item.hs));
  const entered = Object.entries(item).filter(([, value]) => value !== undefined);
  return { ...cleared, tariff_codes: fitting, ...Object.fromEntries(entered) };
}

function withHs(item, hs) {
  const [old, now] = [digitsOf(item.hs), digitsOf(hs)];
  if (!matches(HS_PATTERN, old) || old === now) return { ...item, hs };
  if (subheading(old) !== subheading(now)) return without({ ...item, hs }, OF_THE_GOODS);
  // A national file states its own code twice: as the item's code, and among the national ones.
  const follow = (entry) => {
    if (entry.code !== old) return [entry];
    return now.length > SUBHEADING_DIGITS ? [{ country: entry.country, code: now }] : [];
  };
  return { ...item, hs, tariff_codes: item.tariff_codes?.flatMap(follow) };
}

const nationalCode = (item, { country }) => item.tariff_codes?.find((each) => each.country === country)?.code;

function withNationalCode(item, code, setting) {
  if (digitsOf(code) === digitsOf(nationalCode(item, setting))) return item;
  const others = item.tariff_codes?.filter(({ country }) => country !== setting.country) ?? [];
  return { ...item, tariff_codes: code ? [...others, { country: setting.country, code }] : others };
}

/** Unit prices and customs values were calculated from the old value. */
function withAmount(item, amount) {
  const changed = { ...item, value: { ...item.value, amount } };
  const isReplaced = typeof item.value?.amount === "number" && amount !== item.value.amount;
  return isReplaced ? without(changed, ["valuation"]) : changed;
}

const parseMassCell = (text) => parseMass(text, { isCell: true });

const firstQuantity = (name) => ({
  name: `quantities.0.${name}`,
  get: (item) => item.quantities?.[0]?.[name],
  put: (item, value) => {
    const [first, ...others] = item.quantities ?? [];
    return value || first ? { ...item, quantities: [{ ...first, [name]: value }, ...others] } : item;
  },
});

const massColumn = (name, title) => ({
  ...member(name),
  title: () => `${t(title)}, ${t("unit.kg", { n: "" }).trim()}`,
  Field: MassField,
  parse: (text) => parseMassCell(text).value ?? text,
  props: () => ({ optional: true, min: 1, parse: parseMassCell }),
  isValid: (value) => isNumberOrBlank(value) && value !== 0,
});

/** @type {Column[]} */
export const COLUMNS = [
  {
    ...member("hs"),
    put: withHs,
    title: () => t("goods.hs"),
    Field: TextField,
    parse: (text) => (matches(HS_PATTERN, digitsOf(text)) ? digitsOf(text) : text),
    props: () => ({ pattern: HS_PATTERN }),
    isValid: (value) => matches(HS_PATTERN, value),
  },
  {
    ...member("description"),
    title: () => t("field.description"),
    Field: TextField,
    parse: (text) => text.replace(/\s*\n\s*/g, " "),
    props: () => ({ maxLength: 1024 }),
    isValid: (value) => Boolean(value?.trim()),
  },
  {
    ...member("origin"),
    title: () => t("goods.origin"),
    Field: TextField,
    parse: (text) => parseCountry(text) ?? text,
    props: () => ({ optional: true }),
    isValid: () => true,
    fault: (value) => value && !isOrigin(value) && t("goods.no_country", { text: value }),
  },
  massColumn("mass_g", "goods.net"),
  {
    ...massColumn("gross_mass_g", "goods.gross"),
    fault: (value, item) => value < item.mass_g && t("goods.below_net"),
  },
  {
    ...firstQuantity("amount"),
    title: () => t("goods.quantity"),
    Field: DecimalField,
    parse: (text) => parseDecimal(text).value ?? { typed: text },
    props: (item) => ({ optional: !item.quantities?.[0]?.unit }),
    isValid: (value, item) => typeof value === "string" || (!value && !item.quantities?.[0]?.unit),
  },
  {
    ...firstQuantity("unit"),
    title: () => t("goods.unit"),
    Field: SelectField,
    parse: (text) => parseUnit(text) ?? text + UNKNOWN,
    props: ({ quantities: [first] = [] }) => ({ optional: !first?.amount, options: unitOptions(first?.unit) }),
    isValid: (value, item) => Boolean(value) || !item.quantities?.[0]?.amount,
    fault: (value) => value?.endsWith(UNKNOWN) && t("goods.no_unit", { text: value.slice(0, -1) }),
  },
  {
    ...member("packages"),
    title: () => t("goods.packages"),
    Field: NumberField,
    parse: (text) => parseNumber(text).value ?? text,
    props: () => ({ optional: true }),
    isValid: isNumberOrBlank,
  },
  {
    name: "value.amount",
    get: (item) => item.value?.amount,
    put: withAmount,
    title: ({ currency }) => `${t("field.value")}, ${currency}`,
    Field: MoneyField,
    parse: (text, item, setting) => {
      const unit = currencyOf(item, setting);
      return parseNumber(text, { scale: 10 ** currencyDigits(unit), unit }).value ?? text;
    },
    props: (item, setting) => ({ optional: true, currency: currencyOf(item, setting) }),
    isValid: isNumberOrBlank,
  },
  {
    name: "national_code",
    get: nationalCode,
    put: withNationalCode,
    title: ({ country }) => t("goods.tariff", { country }),
    Field: TextField,
    parse: (text) => (matches(TARIFF_PATTERN, digitsOf(text)) ? digitsOf(text) : text),
    props: () => ({ optional: true, pattern: TARIFF_PATTERN }),
    isValid: (value) => !value || matches(TARIFF_PATTERN, value),
    fault: (value, item) => value && subheading(value) !== subheading(item.hs) && t("goods.other_subheading"),
  },
];

const columnNamed = (name) => COLUMNS.findIndex((column) => column.name === name);

export const isFaulty = (item, setting) =>
  COLUMNS.some(({ get, isValid, fault }) => !isValid(get(item, setting), item) || fault?.(get(item, setting), item));

/** Split what a spreadsheet has copied into rows of cells. A cell is quoted if it has a line break or a tab. */
export function cellsOf(text) {
  /** @type {string[][]} */
  const rows = [[]];
  const cell = /"((?:[^"]|"")*[\t\n](?:[^"]|"")*)"(\t|\n)|([^\t\n]*)(\t|\n)/gy;
  const lines = text.replace(/\r\n?/g, "\n").replace(/\n?$/, "\n");
  for (const [, quoted, afterQuoted, plain, afterPlain] of lines.matchAll(cell)) {
    rows.at(-1)?.push((quoted?.replaceAll('""', '"') ?? plain).trim());
    if ((afterQuoted ?? afterPlain) === "\n") rows.push([]);
  }
  // An empty line within the rows keeps the following cells on their items.
  return rows.slice(0, rows.findLastIndex((row) => row.some(Boolean)) + 1);
}

/**
 * Write rows of cells over the items, from a cell to the right and down. Rows are added as needed.
 * @returns {{ goods?: any[], refusal?: string }} nothing is written if it does not fit
 */
export function pasted(goods, at, name, rows, setting) {
  const columns = COLUMNS.slice(columnNamed(name));
  const width = Math.max(0, ...rows.map((row) => row.findLastIndex(Boolean) + 1));
  if (at + rows.length > MAX_ITEMS) return { refusal: t("goods.paste.too_long", { n: MAX_ITEMS }) };
  if (width > columns.length) return { refusal: t("goods.paste.too_wide", { n: width, room: columns.length }) };
  const write = (item, row) =>
    columns.slice(0, width).reduce((changed, { put, parse }, column) => {
      return put(changed, row[column] ? parse(row[column], changed, setting) : undefined, setting);
    }, item);
  return { goods: goods.toSpliced(at, rows.length, ...rows.map((row, down) => write(goods[at + down] ?? {}, row))) };
}

/** Copy a cell into the empty cells below it, as far as the next one that has a value. */
export function filledDown(goods, at, name, setting) {
  const { get, put } = COLUMNS[columnNamed(name)];
  const value = get(goods[at], setting);
  const next = goods.findIndex((item, row) => row > at && get(item, setting) !== undefined);
  const isFilled = (row) => value !== undefined && row > at && (next < 0 || row < next);
  return goods.map((item, row) => (isFilled(row) ? put(item, value, setting) : item));
}

// A view has null for a sealed description.
const wording = (description) => (description ?? "").normalize("NFKC").toLowerCase().replace(/\s+/g, " ").trim();

/**
 * The codes that earlier declarations gave to each description. One that had several codes is left out.
 * @returns {Map<string, any>}
 */
export function rememberedGoods(declarations) {
  const known = new Map();
  const standing = declarations.filter(({ status }) => !["rejected", "refused", "invalidated"].includes(status));
  for (const { hs, description, tariff_codes } of standing.flatMap(({ content }) => content.goods)) {
    const first = known.get(wording(description));
    if (!first) known.set(wording(description), { hs, description, tariff_codes });
    else if (first.hs !== hs) first.isAmbiguous = true;
  }
  return new Map([...known].filter(([text, { isAmbiguous }]) => text && !isAmbiguous));
}

/** Give the items without a code the one that their description had before. The origin is never assumed. */
export const withRememberedCodes = (goods, known) =>
  goods.map((item) => {
    const found = !item.hs && known.get(wording(item.description));
    return found ? { ...item, hs: found.hs, tariff_codes: item.tariff_codes ?? found.tariff_codes } : item;
  });

// Reads numbers and identifiers as people type them. Ambiguous input is queried, never guessed.
//
// ### Typing
//
// Type a mass as the page shows it (`33,400` in English and Chinese, `33 400` in Russian and Kazakh), or with a unit,
// as `33.4 t`. Positions are in degrees, and times are in your authority's zone.

import { language } from "./i18n.js";
import { gramsIn, namesCurrency } from "./lookup.js";
import { inLatinCapitals } from "./plates.js";

export { FLEET, plateDoubt, VEHICLE_ID, vehicleId } from "./plates.js";

// Thousands and decimal separators: those of each language, and the other common conventions.
/** @type {Record<string, string[]>} */
const SEPARATORS = { en: [",", "."], ru: [" ", ","], kk: [" ", ","], zh: [",", "."] };
const CONVENTIONS = [
  [",", "."],
  [".", ","],
];

/**
 * Return the text with a decimal point and no grouping, or null if it does not follow these separators.
 * @param {string} text
 * @param {string[]} separators
 */
function readWith(text, separators) {
  const [thousands, fraction] = separators;
  const grouped = `[1-9]\\d{0,2}(?:([ ${thousands}])\\d{3})(?:\\3\\d{3})*`;
  const found = text.match(new RegExp(`^(-?)(\\d+|${grouped})(?:[${fraction}](\\d+))?$`));
  return found && `${found[1]}${found[2].replace(/\D/g, "")}${found[4] ? `.${found[4]}` : ""}`;
}

/**
 * Return each way to read a typed number, as text with a decimal point.
 * @param {string} text
 */
function readingsOf(text, unit = "", isForeign = false) {
  const typed = text.normalize("NFKC").replaceAll("。", ".").replaceAll("−", "-").replace(/\s+/g, " ").trim();
  const [, before = "", figure = "", after = ""] = typed.match(/^([^\d-]*)(.*\d)(\D*)$/) ?? [];
  const sign = `${before}${after}`.trim();
  // The point in "$.50" is a decimal one, though it could also end an abbreviation.
  const hasUnit = (!before && sign === unit) || (!before.endsWith(".") && namesCurrency(sign, unit));
  const bare = hasUnit ? figure : typed;
  const own = readWith(bare, SEPARATORS[language.value]);
  // The page prints no trailing zeros in a fraction, so "33,400" was not copied from a displayed 33.4.
  const isOwn = !isForeign && own !== null && !/\..*0$/.test(own);
  return isOwn ? [own] : [...new Set(CONVENTIONS.map((each) => readWith(bare, each)).filter((each) => each !== null))];
}

/**
 * Parse a quantity into the ledger's exact decimal text, such as `24.5`.
 * @param {string} text
 * @returns {{ value?: string, either?: string[] }} as `parseNumber` does
 */
export function parseDecimal(text) {
  const readings = readingsOf(text).map((each) => each.replace(/^0+(?=\d)/, "").replace(/\.0+$|(\.\d*?)0+$/, "$1"));
  if (readings.length > 1) return { either: readings };
  return /^\d{1,18}(\.\d{1,6})?$/.test(readings[0] ?? "") ? { value: readings[0] } : {};
}

/**
 * Parse a number and multiply it by `scale`, such as 1000 for kilograms that are signed as grams.
 * @param {string} text
 * @param {{ scale?: number, unit?: string, round?: boolean, isForeign?: boolean }} [options] `unit` may follow the
 *   number. The separators of a text that `isForeign` need not be those of the user's language.
 * @returns {{ value?: number, either?: number[] }} `either` has both readings of an ambiguous text. Neither is set
 *   if the text is not a number, or is more precise than the scale allows.
 */
export function parseNumber(text, { scale = 1, unit = "", round = false, isForeign = false } = {}) {
  const readings = readingsOf(text, unit, isForeign);
  if (readings.length > 1) return { either: readings.map(Number).sort((one, other) => other - one) };
  if (!readings.length) return {};
  const exact = Number(readings[0]) * scale;
  const value = Math.round(exact);
  return Number.isSafeInteger(value) && (round || Math.abs(exact - value) < 1e-3) ? { value } : {};
}

/**
 * Parse a mass into grams. It is in kilograms, unless another unit follows.
 * @param {string} text
 * @param {{ isCell?: boolean }} [options] a cell in another unit was not copied from the page, which shows kilograms,
 *   so the user's language does not decide what `1,250 t` means
 * @returns {{ value?: number, either?: number[] }} as `parseNumber` does, with `either` in kilograms
 */
export function parseMass(text, { isCell = false } = {}) {
  const [, figure = "", unit = ""] =
    text
      .normalize("NFKC")
      .trim()
      .match(/^(.*\d)\s*(\D*)$/) ?? [];
  const scale = unit ? gramsIn(unit) : 1000;
  if (!scale) return {};
  // Pounds are hardly ever whole grams.
  const read = parseNumber(figure, { scale, round: !Number.isInteger(scale), isForeign: isCell && scale !== 1000 });
  return read.either ? { either: read.either.map((each) => (each * scale) / 1000) } : read;
}

/**
 * Parse decimal degrees into millionths. They have no thousands, so a point and a comma mean the same.
 * @param {string} text
 * @returns {{ value?: number }}
 */
export function parseDegrees(text) {
  const bare = text
    .normalize("NFKC")
    .replace(/[,。]/, ".")
    .replace("−", "-")
    .replace(/\s*°?\s*$/, "")
    .trim();
  return /^-?\d{1,3}(\.\d+)?$/.test(bare) ? { value: Math.round(Number(bare) * 1_000_000) } : {};
}

/** An identifier whose exact form only the ledger checks, such as a national number: printable ASCII without spaces. */
export const ASCII_IDENTIFIER = "^[!-~]+$";
export const PARTICIPANT_ID = "^[a-z0-9][a-z0-9./_\\-]{0,63}$";

/** @param {string} text */
export const searchKey = (text) => inLatinCapitals(text.normalize("NFKC")).replace(/[^\p{L}\p{N}]/gu, "");

/**
 * Whether one of the texts contains what was typed into a filter, in whatever case, spacing and keyboard layout.
 * @param {string} typed
 * @param {(string | null | undefined)[]} texts
 */
export function matchesFilter(typed, texts) {
  const wanted = searchKey(typed);
  return !wanted || texts.some((text) => searchKey(text ?? "").includes(wanted));
}

/** @param {string} degrees a place on the ledger has millionths */
const inMillionths = (degrees) => Math.round(Number(degrees) * 1e6);

/**
 * Seals, plates and containers are dictated, and typed on Russian and Chinese keyboards. If normalising spaces,
 * case, full-width or Cyrillic letters gives an identifier that matches `pattern`, return that; otherwise the text.
 * @param {string} text
 * @param {string} [pattern]
 */
export function normaliseIdentifier(text, pattern) {
  const typed = text.trim();
  if (!pattern) return typed;
  const bare = typed.normalize("NFKC").replace(/\s/g, "");
  const latin = inLatinCapitals(bare);
  const spellings = [
    typed,
    bare,
    latin,
    latin.replace(/^FLEET/, "fleet"),
    latin.replaceAll("-", ""),
    bare.toLowerCase(),
    latin.replace(/(?<=@)(-?\d{1,2}\.\d+),(-?\d{1,3}\.\d+)$/, (_, north, east) =>
      [north, east].map(inMillionths).join(),
    ),
  ];
  return spellings.find((each) => new RegExp(pattern, "u").test(each)) ?? typed;
}

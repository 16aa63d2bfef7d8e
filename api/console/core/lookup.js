// Looks up countries and units in the tables of the spreadsheet importer, so that a cell means the same whether it is
// typed, pasted or imported.

import { SPELLINGS } from "../spellings.js";

/** @param {string} pattern in Python's syntax, where `\w` matches the letters of every script */
const compiled = (pattern) => new RegExp(pattern.replaceAll("\\w", "[\\p{L}\\p{N}_]"), "giu");

const TRANSLATIONS = compiled(SPELLINGS.translations);
const MADE_IN = compiled(SPELLINGS.made_in);
const NOT_AVAILABLE = compiled(SPELLINGS.not_available);
const COUNTRIES = new Map(Object.entries(SPELLINGS.countries));
const UNITS = new Map(Object.entries(SPELLINGS.units));
const UNIT_NUMBERS = new Map(Object.entries(SPELLINGS.unit_numbers));
const MASSES = SPELLINGS.masses.map(({ pattern, grams }) => ({ spelling: compiled(`^(?:${pattern})$`), grams }));

/** The codes that the importer accepts as an origin. */
export const COUNTRY_CODES = new Set(SPELLINGS.country_codes);

/** The codes of UN/ECE Recommendation 20 that have a spelling. */
export const SPELLED_UNITS = [...new Set(UNITS.values())];

/** @param {string} text */
export const lookupKey = (text) => text.normalize("NFKC").toLowerCase().replace(/[\s.]/g, "");

/**
 * Look up the text, or else what every part of `шт./pcs` means. `kg/bag` means no one thing.
 * @param {string} text
 * @param {(text: string) => string | undefined} find
 */
function agreed(text, find) {
  const parts = text.split(TRANSLATIONS).map((part) => part.trim());
  const codes = new Set(parts.filter(Boolean).map(find));
  return find(text) ?? (codes.size === 1 ? [...codes][0] : undefined);
}

/**
 * Two Cyrillic letters are an abbreviation, never a code in look-alike letters: `КР` is not KP.
 * @param {string} text
 */
export const countryCode = (text) =>
  agreed(text, (part) => {
    const spelling = part.replace(MADE_IN, "").normalize("NFKC").replace(/\s/g, "");
    const key = lookupKey(spelling);
    const isCode = /^[a-z]{2}$/.test(key) && COUNTRY_CODES.has(key.toUpperCase()) && !spelling.match(NOT_AVAILABLE);
    return COUNTRIES.get(key) ?? (isCode ? key.toUpperCase() : undefined);
  });

/** @param {string} text a name, a code, or a number of the EAEU's classifier */
export const unitCode = (text) =>
  agreed(text, (part) => UNITS.get(lookupKey(part)) ?? SPELLED_UNITS.find((code) => code === part)) ??
  UNIT_NUMBERS.get(text.padStart(3, "0"));

/** @param {string} unit of mass, in any spelling */
export const gramsIn = (unit) => MASSES.find(({ spelling }) => unit.replace(/[ .]+$/, "").match(spelling))?.grams;

/**
 * Whether a text such as `元` or `$` stands for a currency.
 * @param {string} text
 * @param {string} code
 */
export const namesCurrency = (text, code) =>
  Object.hasOwn(SPELLINGS.currencies, code) && compiled(`^(?:${SPELLINGS.currencies[code]})\\.?$`).test(text);

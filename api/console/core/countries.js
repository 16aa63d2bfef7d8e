// Countries and territories. The authority's own names come first, then the catalogue's, then the browser's.

import { COUNTRY_NAMES } from "../country-names.js";
import { authorities } from "./gateway.js";
import { hasWord, language, t } from "./i18n.js";
import { COUNTRY_CODES, countryCode, lookupKey } from "./lookup.js";

// Customs accept the European Union as an origin, but it is no country.
const UNION = "EU";

/** @type {Map<string, Intl.DisplayNames>} */
const browserNames = new Map();
/** @type {Map<string, { value: string, label: string }[]>} */
const lists = new Map();

/** @param {string} code */
function browserName(code) {
  // A browser calls UK the United Kingdom and SU Russia, which would hide that the code is wrong.
  if (!COUNTRY_CODES.has(code)) return undefined;
  const names =
    browserNames.get(language.value) ??
    new Intl.DisplayNames([language.value, "en"], { type: "region", fallback: "none" });
  browserNames.set(language.value, names);
  return names.of(code);
}

/** @param {string} code ISO 3166 */
export function countryName(code) {
  if (!/^[A-Z]{2}$/.test(code)) return code;
  const own = COUNTRY_NAMES[language.value]?.[code];
  return own ?? (hasWord(`country.${code}`) ? t(`country.${code}`) : (browserName(code) ?? code));
}

/** The options of a `SelectField`: the corridor's countries, then all others by name. */
export function countryOptions() {
  const near = authorities().map(({ country }) => country);
  const key = [language.value, ...near].join();
  const known = lists.get(key);
  if (known) return known;
  /** @param {string} value */
  const option = (value) => ({ value, label: countryName(value) });
  const countries = [...COUNTRY_CODES].filter((code) => code !== UNION);
  const others = [...new Set([...countries, ...Object.keys(COUNTRY_NAMES[language.value] ?? {})])]
    .filter((code) => !near.includes(code))
    .map(option)
    .sort((one, other) => one.label.localeCompare(other.label, language.value));
  const options = [...near.map(option), ...others];
  lists.set(key, options);
  return options;
}

/** @param {string} code */
export const isOrigin = (code) => code === UNION || countryOptions().some(({ value }) => value === code);

/**
 * Return a country's code from any spelling that the importer reads, or from its name in the user's language.
 * @param {string} text
 */
export function parseCountry(text) {
  const key = lookupKey(text);
  return countryCode(text) ?? countryOptions().find(({ label }) => lookupKey(label) === key)?.value;
}

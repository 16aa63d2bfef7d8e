// Language selection and translation lookup.

import { WORDS } from "./words.js";

export const LANGUAGES = { en: "English", ru: "Русский", kk: "Қазақша", zh: "中文" };
const PLACES = Object.keys(LANGUAGES);
/** @type {Record<string, string[]>} */
const TEXTS = WORDS;

/** @param {string} key */
export const known = (key) => Object.hasOwn(WORDS, key);

/**
 * Translate a key and fill in its {placeholders}.
 * @param {string} language
 * @param {string} key
 * @param {Record<string, unknown>} [values]
 * @returns {string}
 */
export function say(language, key, values = {}) {
  const said = TEXTS[key]?.[PLACES.indexOf(language)] ?? TEXTS[key]?.[0] ?? key;
  return said.replace(/\{(\w+)\}/g, (whole, name) => spelled(language, values[name] ?? whole));
}

/** @type {(language: string, value: unknown) => string} */
const spelled = (language, value) =>
  value instanceof Said
    ? value.in(language)
    : Array.isArray(value)
      ? value.map((each) => spelled(language, each)).join(language === "zh" ? "、" : ", ")
      : String(value);

// A message that is translated when it is displayed; its string form is English. Values may be
// messages too. `english` overrides the English text where the command line uses a different name.
export class Said {
  /**
   * @param {string} key
   * @param {Record<string, unknown>} [values]
   * @param {string} [english]
   */
  constructor(key, values = {}, english = undefined) {
    this.key = key;
    this.values = values;
    this.english = english;
  }

  /** @param {string} language */
  in = (language) =>
    language === "en" && this.english !== undefined
      ? this.english
      : known(this.key)
        ? say(language, this.key, this.values)
        : (this.english ?? this.key);
  toString = () => this.in("en");
  toJSON = () => this.in("en");
}

/**
 * @param {string} key
 * @param {Record<string, unknown>} [values]
 */
export const said = (key, values) => new Said(`check.${key}`, values);

/**
 * A translatable contract term. The command line prints its untranslated name.
 * @param {string} prefix
 * @param {string} name
 */
export const term = (prefix, name) => new Said(`${prefix}.${name}`, {}, name.replaceAll("_", " "));

/**
 * Return all texts of the verification page, by name.
 * @param {string} language
 */
export function words(language) {
  /** @type {Record<string, any>} texts, and under `verdicts` a table of texts */
  const said = { verdicts: {} };
  for (const key of Object.keys(WORDS)) {
    const [page, name, verdict] = key.split(".");
    if (page !== "verify") continue;
    if (verdict === undefined) said[name] = say(language, key);
    else said[name][verdict] = say(language, key);
  }
  return said;
}

// The user's language, and the formatting of numbers, masses and times in it.

import { known, LANGUAGES, say } from "../verify/languages.js";

const KEPT_AS = "comity.language";
// Each country has one official time zone and no daylight saving time.
const OFFICIAL_H = { KZ: 5, CN: 8 };
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

let language = localStorage.getItem(KEPT_AS) ?? navigator.language.slice(0, 2);
if (!(language in LANGUAGES)) language = "en";

export const spoken = () => language;
export function speak(code) {
  language = code in LANGUAGES ? code : "en";
  localStorage.setItem(KEPT_AS, language);
  document.documentElement.lang = language;
}

export const t = (key, values) => say(language, key, values);

// Translate a contract term, falling back to a readable form of its name.
export function word(prefix, name) {
  const key = `${prefix}.${name}`;
  return known(key) ? t(key) : String(name).replaceAll("_", " ");
}

export const isSaid = (prefix, name) => known(`${prefix}.${name}`);

export const doing = (kind) => {
  const [contract, event] = kind.split(".");
  return word(`${contract === "escort" ? "movement" : contract}.do`, event);
};

// The name of an event in the past tense.
export const happened = (kind) => word("event", kind);

// Posts as plans name them; a plan may append coordinates after an @.
const POSTS = { "KZ/BAKHTY": "bakhty", CNBKT: "baketu" };
export function postName(place) {
  const [code] = place.split("@");
  return POSTS[code] ? t(`post.${POSTS[code]}`) : code;
}

export const country = (code) => word("country", code);

// Punctuation by script: between a name and its value, and between sentences.
export const pair = (name, value) => `${name}${language === "zh" ? "：" : ": "}${value}`;
export const stop = () => (language === "zh" ? "。" : ". ");

export const grouped = (number) => String(number).replace(/\B(?=(\d{3})+$)/g, language === "en" ? "," : language === "zh" ? "" : "\u00a0");

// Format a number with up to three decimals (grams, for kilograms). `numbers.js` parses this
// format.
export function written(number) {
  const [whole, rest] = number.toFixed(3).replace(/\.?0+$/, "").split(".");
  return grouped(whole) + (rest ? `${language === "en" || language === "zh" ? "." : ","}${rest}` : "");
}

export function mass(grams) {
  if (grams === null || grams === undefined) return "";
  return t("unit.kg", { n: written(grams / 1000) }).replaceAll(" ", "\u00a0");
}

export function duration(ms) {
  if (ms < MINUTE_MS) return t("unit.s", { n: Math.max(0, Math.round(ms / 1000)) });
  if (ms < HOUR_MS) return t("unit.min", { n: Math.floor(ms / MINUTE_MS) });
  if (ms < DAY_MS) {
    const minutes = Math.floor((ms % HOUR_MS) / MINUTE_MS);
    return [t("unit.h", { n: Math.floor(ms / HOUR_MS) }), minutes && t("unit.min", { n: minutes })].filter(Boolean).join(" ");
  }
  return t("unit.d", { n: Math.floor(ms / DAY_MS) });
}

// A country's UTC offset and calendar day. Queries for today's counts need both.
export const utcOffsetMin = (code) => (OFFICIAL_H[code] ?? 0) * 60;
export const dayOf = (ms, code) => new Date(ms + utcOffsetMin(code) * MINUTE_MS).toISOString().slice(0, 10);

export function distance(metres) {
  const km = metres < 10_000 ? (metres / 1000).toFixed(1) : String(Math.round(metres / 1000));
  return t("unit.km", { n: language === "ru" || language === "kk" ? km.replace(".", ",") : km });
}

// Format a time in a country's official time zone, as on its official forms.
export function clock(ms, code, { date: withDate = true } = {}) {
  const [day, time] = new Date(ms + (OFFICIAL_H[code] ?? 0) * HOUR_MS).toISOString().split("T");
  return [withDate && date(day), time.slice(0, 5)].filter(Boolean).join(" ");
}

export const date = (day) => (language === "ru" || language === "kk" ? day.split("-").reverse().join(".") : day);

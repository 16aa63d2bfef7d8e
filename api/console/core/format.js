// Formats numbers, masses, money and times in the user's language and the authority's official time.

import { zoneOf } from "./corridor.js";
import { countryOf, health } from "./gateway.js";
import { language, t } from "./i18n.js";

export const MINUTE_MS = 60_000;
// A terminal or a signer may state any time, and one that `Date` cannot hold would fail the whole screen.
const LAST_TIME_MS = Date.UTC(9999, 11, 30);
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

const usesDecimalComma = () => language.value === "ru" || language.value === "kk";

/**
 * Format decimal text without converting it to a number, which would lose digits.
 * @param {string | number | bigint} text
 */
export function decimal(text) {
  const [whole, fraction] = String(text).split(".");
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, usesDecimalComma() ? "\u00a0" : ",");
  return fraction ? `${grouped}${usesDecimalComma() ? "," : "."}${fraction}` : grouped;
}

/**
 * Format a number without trailing zeros. `parseNumber` reads this format.
 * @param {number} value
 */
export const number = (value, digits = 3) => decimal(value.toFixed(digits).replace(/\.0+$|(\.\d*?)0+$/, "$1"));

/** @param {string} text */
const unbroken = (text) => text.replaceAll(" ", "\u00a0");

/** @param {number | null | undefined} grams */
export const mass = (grams) => (typeof grams === "number" ? unbroken(t("unit.kg", { n: number(grams / 1000) })) : "");

/** @param {number} share from 0 to 1 */
export const percent = (share, digits = 1) => unbroken(t("unit.percent", { n: number(100 * share, digits) }));

/** @param {number} metres */
export const distance = (metres) => t("unit.km", { n: number(metres / 1000, metres < 10_000 ? 1 : 0) });

/** @param {number} bytes */
export const fileSize = (bytes) => t("unit.kib", { n: decimal(Math.ceil(bytes / 1024)) });

/**
 * Return the number of decimals of a currency's minor unit.
 * @param {string} currency
 */
export function currencyDigits(currency) {
  if (!/^[A-Z]{3}$/.test(currency)) return 2;
  return new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions().maximumFractionDigits ?? 2;
}

/** @param {{ amount: number | bigint, currency: string }} value in minor units, as the ledger holds it */
export function money({ amount, currency }) {
  const digits = currencyDigits(currency);
  const text = String(amount).padStart(digits + 1, "0");
  return `${decimal(digits ? `${text.slice(0, -digits)}.${text.slice(-digits)}` : text)}\u00a0${currency}`;
}

/** @param {number} ms */
export function duration(ms) {
  if (ms < MINUTE_MS) return t("unit.s", { n: Math.max(0, Math.round(ms / 1000)) });
  if (ms < HOUR_MS) return t("unit.min", { n: Math.floor(ms / MINUTE_MS) });
  if (ms >= DAY_MS) return t("unit.d", { n: Math.floor(ms / DAY_MS) });
  const hours = t("unit.h", { n: Math.floor(ms / HOUR_MS) });
  const minutes = Math.floor((ms % HOUR_MS) / MINUTE_MS);
  return minutes ? `${hours} ${t("unit.min", { n: minutes })}` : hours;
}

/** @param {number} ms a moment in the past */
export const age = (ms) => duration(Date.now() - ms);

export const ownCountry = () => countryOf(health.value.status?.authority ?? "");
export const utcOffsetMin = (country = ownCountry()) => zoneOf(country) ?? 0;

/** The zone in which a country's times are shown. */
export const zoneName = (country = ownCountry()) => offsetName(utcOffsetMin(country));

/**
 * Name an offset, such as `UTC+5:30`.
 * @param {number} ahead_min
 */
export function offsetName(ahead_min) {
  const [hours, minutes] = [Math.floor(Math.abs(ahead_min) / 60), Math.abs(ahead_min) % 60];
  const offset = `${ahead_min < 0 ? "-" : "+"}${hours}${minutes ? `:${String(minutes).padStart(2, "0")}` : ""}`;
  return `UTC${ahead_min ? offset : ""}`;
}

/**
 * Return a moment as `2026-12-26T14:05` in a country's official time.
 * @param {number} ms
 */
export const localIso = (ms, country = ownCountry()) => utcIso(ms + utcOffsetMin(country) * MINUTE_MS).slice(0, 16);

/**
 * The inverse of `localIso`, for this authority's country.
 * @param {string} text
 */
export const fromLocalIso = (text) => Date.parse(`${text}Z`) - utcOffsetMin() * MINUTE_MS;

/**
 * Return a moment's official day as `2026-12-26`.
 * @param {number} ms
 */
export const dayOf = (ms) => localIso(ms).slice(0, 10);

/** @param {number} ms */
export const utcIso = (ms) => new Date(Math.min(ms, LAST_TIME_MS)).toISOString();

/** @param {string} day such as `2026-12-26` */
export const date = (day) => (usesDecimalComma() ? day.split("-").reverse().join(".") : day);

/**
 * Return a moment's official time of day. It is marked as UTC if the ledger has no zone for the country.
 * @param {number} ms
 */
export const time = (ms, country = ownCountry()) =>
  localIso(ms, country).slice(11) + (zoneOf(country) === undefined ? "\u00a0UTC" : "");

/** @param {number | null | undefined} ms */
export const dateTime = (ms) => (ms ? `${date(dayOf(ms))}\u00a0${time(ms)}` : "");

/**
 * As `dateTime`, and always with the zone: what is signed is also read in the other country.
 * @param {number | null | undefined} ms
 */
export const zonedDateTime = (ms) =>
  ms && zoneOf(ownCountry()) !== undefined ? `${dateTime(ms)} ${zoneName()}` : dateTime(ms);

/**
 * Return the query parameters for the last `count` official days, including today.
 * @param {number} count
 */
export const lastDays = (count) => ({
  from: dayOf(Date.now() - (count - 1) * DAY_MS),
  to: dayOf(Date.now()),
  utc_offset_min: utcOffsetMin(),
});

// Chooses a period of official days, and keeps it in the address.

import { DAY_MS, fromLocalIso, lastDays, utcOffsetMin } from "../core/format.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { setQuery } from "../core/router.js";

/**
 * @import { Content, ControlEvent } from "../core/html.js"
 *
 * @typedef {{ from: string, to: string }} Period Its first and last day, such as `2026-12-26`.
 */

const PRESETS = [1, 7, 30, 90];
const isDay = (text = "") => /^20\d\d-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

/**
 * Return the day that is `count` days after `day`.
 * @param {string} day
 * @param {number} count
 */
export const addDays = (day, count) => new Date(Date.parse(day) + count * DAY_MS).toISOString().slice(0, 10);

/**
 * Return the period that an address names, or else the last `defaultDays` days.
 * @param {Record<string, string>} query
 * @param {number} defaultDays
 */
export function periodOf(query, defaultDays) {
  const fallback = lastDays(defaultDays);
  const [from, to] = [isDay(query.from) ? query.from : fallback.from, isDay(query.to) ? query.to : fallback.to].sort();
  return { from, to, utc_offset_min: utcOffsetMin() };
}

/** @param {Period} period */
export const dayCount = ({ from, to }) => (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;
/** @param {Period} period */
export const daysOf = (period) => Array.from({ length: dayCount(period) }, (_, at) => addDays(period.from, at));

/**
 * Return a period as the block times that the gateway's lists take.
 * @param {Period} period
 */
export const timesOf = ({ from, to }) => ({
  from_ms: fromLocalIso(`${from}T00:00`),
  until_ms: fromLocalIso(`${to}T00:00`) + DAY_MS,
});

/**
 * Without a `period`, "all time" is chosen; `unlimited` offers that choice.
 * @param {{ period?: Period, unlimited?: boolean }} props
 */
export function PeriodPicker({ period, unlimited }) {
  /** @type {(label: string, days: Partial<Period>) => Content} */
  const choice = (label, { from, to }) => html`
    <button type="button" aria-pressed=${period?.from === from && period?.to === to} onClick=${() => setQuery({ from, to })}>${label}</button>
  `;
  /** @param {"from" | "to"} name */
  const input = (name) => html`
    <input type="date" name=${name} aria-label=${t(`period.${name}`)} value=${period?.[name] ?? ""}
      onChange=${(/** @type {ControlEvent} */ { target }) => isDay(target.value) && setQuery({ from: period?.from, to: period?.to, [name]: target.value })} />
  `;
  return html`
    <div class="period" role="group" aria-label=${t("period")}>
      <div class="segments">
        ${unlimited && choice(t("period.all"), { from: undefined, to: undefined })}
        ${PRESETS.map((days) => choice(days === 1 ? t("period.today") : t("period.days", { n: days }), lastDays(days)))}
      </div>
      <div class="period-days">${input("from")}<span aria-hidden="true">–</span>${input("to")}</div>
    </div>
  `;
}

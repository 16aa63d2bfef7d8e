// Chooses a period of official days, and keeps it in the address.

import { DAY_MS, fromLocalIso, lastDays, utcOffsetMin } from "../core/format.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { setQuery } from "../core/router.js";
import { useLayoutEffect, useRef, useState } from "../vendor/hooks.js";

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
 * A browser reports a date after each digit, so one that is typed counts only on Enter or on leaving its field.
 * @param {{ period?: Period }} props
 */
function Days({ period }) {
  const shown = { from: period?.from ?? "", to: period?.to ?? "" };
  const [entered, setEntered] = useState(shown);
  const [isRefused, setRefused] = useState(false);
  const isTyping = useRef(false);
  useLayoutEffect(() => {
    setEntered(shown);
    setRefused(false);
  }, [shown.from, shown.to]);
  /** @param {Period} days */
  const apply = (days) => {
    const isChanged = days.from !== shown.from || days.to !== shown.to;
    const to = days.to || (period ? "" : lastDays(1).to);
    const isValid = isDay(days.from) && isDay(to) && days.from <= to;
    isTyping.current = false;
    setRefused(isChanged && !isValid);
    if (isChanged && isValid) setQuery({ from: days.from, to });
  };
  /** @param {"from" | "to"} name */
  const input = (name) => {
    /** @param {ControlEvent} event */
    const withDay = ({ target }) => ({ ...entered, [name]: target.value });
    /** @param {ControlEvent} event */
    const change = (event) => {
      setEntered(withDay(event));
      if (!isTyping.current) apply(withDay(event));
    };
    /** @param {KeyboardEvent & ControlEvent} event */
    const press = (event) => {
      if (event.key === "Enter") apply(withDay(event));
      else isTyping.current = true;
    };
    return html`
      <input type="date" name=${name} aria-label=${t(`period.${name}`)} aria-invalid=${isRefused} value=${entered[name]}
        onInput=${change} onKeyDown=${press} onPointerDown=${() => (isTyping.current = false)}
        onBlur=${(/** @type {ControlEvent} */ event) => apply(withDay(event))} />
    `;
  };
  return html`
    <div class="period-days">${input("from")}<span aria-hidden="true">–</span>${input("to")}</div>
    ${isRefused && html`<p class="field-error" role="alert">${t("period.not_applied")}</p>`}
  `;
}

/**
 * Without a `period`, "all time" is chosen; `unlimited` offers that choice.
 * @param {{ period?: Period, unlimited?: boolean }} props
 */
export function PeriodPicker({ period, unlimited }) {
  /** @type {(label: string, days: Partial<Period>) => Content} */
  const choice = (label, { from, to }) => html`
    <button type="button" aria-pressed=${period?.from === from && period?.to === to} onClick=${() => setQuery({ from, to })}>${label}</button>
  `;
  return html`
    <div class="period" role="group" aria-label=${t("period")}>
      <div class="segments">
        ${unlimited && choice(t("period.all"), { from: undefined, to: undefined })}
        ${PRESETS.map((days) => choice(days === 1 ? t("period.today") : t("period.days", { n: days }), lastDays(days)))}
      </div>
      <${Days} period=${period} />
    </div>
  `;
}

// Chooses a period of official days, and keeps it in the address.

import { DAY_MS, fromLocalIso, lastDays, utcOffsetMin } from "../core/format.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { setQuery } from "../core/router.js";

const PRESETS = [1, 7, 30, 90];
const isDay = (text) => /^20\d\d-\d\d-\d\d$/.test(text ?? "") && !Number.isNaN(Date.parse(text));

/** Return the day that is `count` days after `day`. */
export const addDays = (day, count) => new Date(Date.parse(day) + count * DAY_MS).toISOString().slice(0, 10);

/** Return the period that an address names, or else the last `defaultDays` days. */
export function periodOf(query, defaultDays) {
  const fallback = lastDays(defaultDays);
  const [from, to] = [isDay(query.from) ? query.from : fallback.from, isDay(query.to) ? query.to : fallback.to].sort();
  return { from, to, utc_offset_min: utcOffsetMin() };
}

export const dayCount = ({ from, to }) => (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;
export const daysOf = (period) => Array.from({ length: dayCount(period) }, (_, at) => addDays(period.from, at));

/** Return a period as the block times that the gateway's lists take. */
export const timesOf = ({ from, to }) => ({
  from_ms: fromLocalIso(`${from}T00:00`),
  until_ms: fromLocalIso(`${to}T00:00`) + DAY_MS,
});

/** Without a `period`, "all time" is chosen; `unlimited` offers that choice. */
export function PeriodPicker({ period, unlimited }) {
  const choice = (label, { from, to }) => html`
    <button type="button" aria-pressed=${period?.from === from && period?.to === to} onClick=${() => setQuery({ from, to })}>${label}</button>
  `;
  const input = (name) => html`
    <input type="date" name=${name} aria-label=${t(`period.${name}`)} value=${period?.[name] ?? ""}
      onChange=${({ target }) => isDay(target.value) && setQuery({ from: period?.from, to: period?.to, [name]: target.value })} />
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

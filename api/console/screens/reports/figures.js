// Loads the gateway's figures for a period and a post, and shows those that several screens share.

import { preload, useSource } from "../../core/data.js";
import { date, decimal, duration, lastDays, MINUTE_MS, number } from "../../core/format.js";
import { authorities, get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { chosenPost, usePost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { authorityName, postName } from "../../core/terms.js";
import { Chart, chartLibrary } from "../../ui/chart.js";
import { Empty, html, Stat } from "../../ui/index.js";
import { addDays, dayCount, daysOf } from "../../ui/period.js";

const DWELL_MAX_DAYS = 92;
const TRAFFIC_MAX_DAYS = 366;
const HEADLINE_DAYS = 7;
const HEADLINE_REFRESH_MS = 30_000;
const TIME_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 240, 720, 1440, 4320].map((minutes) => minutes * MINUTE_MS);

export const sum = (rows, value) => rows.reduce((total, row) => total + value(row), 0);
export const tonnes = (grams, digits = 0) => t("unit.t", { n: number(grams / 1e6, digits) });
export const directionName = (home) =>
  `${authorityName(home)} → ${authorityName(authorities().find(({ name }) => name !== home)?.name ?? "")}`;
export const rangeOf = (period) => [...new Set([period.from, period.to])].map(date).join(" – ");
export const crossingsHref = ({ from, to }) => query(href("crossings"), { from, to });

/** Split a period into parts that the gateway accepts. */
const partsOf = (period, maxDays) =>
  Array.from({ length: Math.ceil(dayCount(period) / maxDays) }, (_, at) => ({
    ...period,
    from: addDays(period.from, at * maxDays),
    to: [addDays(period.from, (at + 1) * maxDays - 1), period.to].sort()[0],
  }));
export const trafficParts = (period) => partsOf(period, TRAFFIC_MAX_DAYS);

async function getEach(path, parts, post) {
  const answers = [];
  for (const part of parts) answers.push(await get(query(path, { ...part, post })));
  return answers;
}

/** Dwell times. Each figure has the `report` that it is from, because percentiles of several parts cannot be added. */
function dwellSource(period, post) {
  const load = async () => {
    const reports = await getEach("v1/statistics/dwell", partsOf(period, DWELL_MAX_DAYS), post);
    return reports.flatMap(({ figures, ...report }) => figures.map((figure) => ({ ...figure, report })));
  };
  return { key: query("dwell", { ...period, post }), load };
}

function trafficSource(period, post) {
  const load = async () => {
    const parts = await getEach("v1/statistics/traffic", trafficParts(period), post);
    const [figures, by_post] = ["figures", "by_post"].map((name) => parts.flatMap((part) => part[name]));
    const [trucks, mass_g, days] = ["trucks", "mass_g", "days"].map((name) => sum(parts, (part) => part[name]));
    // Only the overview shows these, and its period fits into one request.
    const { unaided = null, causes = [], blocked = [], lanes = [] } = parts.length === 1 ? parts[0] : {};
    return { figures, by_post, trucks, mass_g, days, unaided, causes, blocked, lanes };
  };
  return { key: query("traffic", { ...period, post }), load };
}

const waitSource = (period, post) =>
  dayCount(period) > DWELL_MAX_DAYS ? null : { key: query("v1/statistics/wait", { ...period, post }) };

export const useDwell = (period, every_ms) => useSource(dwellSource(period, usePost()), every_ms);
export const useTraffic = (period, every_ms) => useSource(trafficSource(period, usePost()), every_ms);
export const useWait = (period, every_ms) => useSource(waitSource(period, usePost()), every_ms);

/** The last whole days. The few trucks of a day that has just begun would make the headline jump. */
export function headlinePeriod() {
  const period = lastDays(HEADLINE_DAYS + 1);
  return { ...period, to: addDays(period.to, -1) };
}

/** Preload the charts of a period, and the median of `waitPeriod`. */
export function preloadFigures(period, waitPeriod = period) {
  const post = chosenPost.value;
  const sources = [dwellSource(period, post), trafficSource(period, post), waitSource(waitPeriod, post)];
  return Promise.all([...sources.filter((each) => each !== null).map(preload), chartLibrary.load()]);
}

/** A day without its year, for an axis. */
const shortDate = (day) => date(day).replace(/^\d{4}-|\.\d{4}$/, "");
const NoFigures = () => html`<${Empty} icon="chart-column" title=${t("figures.empty")} />`;

/** One post has a line for each direction. All posts have one each, for the trucks that leave there. */
export function WaitChart({ figures, baseline, period, height }) {
  const post = usePost();
  const border = figures.filter(({ interval, side }) => interval === "border" && (post || side === "departure"));
  if (!border.length) return html`<${NoFigures} />`;
  const days = daysOf(period);
  const labelOf = (figure) => [!post && postName(figure.post), t(`figures.side.${figure.side}`)].filter(Boolean);
  const series = [...Map.groupBy(border, (figure) => labelOf(figure).join(" · "))].map(([label, parts]) => {
    const medians = new Map(parts.flatMap((figure) => figure.days.map((each) => [each.day, each.p50_ms])));
    return { label, values: days.map((day) => medians.get(day) ?? null) };
  });
  const reference = baseline && {
    label: t("figures.baseline", { time: duration(baseline.p50_ms), source: baseline.source }),
    value: baseline.p50_ms,
  };
  return html`
    <${Chart} label=${t("figures.wait")} points=${days.map(shortDate)} series=${series} reference=${reference ?? undefined}
      format=${(ms) => (ms ? duration(ms) : "0")} steps=${TIME_STEPS_MS} height=${height} />
  `;
}

export function TrafficChart({ figures, period, height }) {
  if (!figures.length) return html`<${NoFigures} />`;
  const days = daysOf(period);
  const series = authorities().map(({ name }) => {
    const masses = new Map(
      figures.filter(({ departure }) => departure === name).map(({ day, mass_g }) => [day, mass_g]),
    );
    return { label: directionName(name), values: days.map((day) => (masses.get(day) ?? 0) / 1e6) };
  });
  return html`
    <${Chart} bars label=${t("figures.tonnes")} points=${days.map(shortDate)} series=${series}
      format=${(value) => tonnes(value * 1e6, 1)} height=${height} />
  `;
}

const medianText = (wait) => (typeof wait?.p50_ms === "number" ? duration(wait.p50_ms) : "—");

/** The median time at the border. It links to the trucks, beginning with the one whose time it is. */
export function WaitStat({ wait, period, label, note }) {
  const post = usePost();
  const { from, to, utc_offset_min } = period;
  const address =
    wait?.count > 0
      ? href("passages", "border", wait.side ?? "all", post || "all", from, to, utc_offset_min, wait.size, wait.skip)
      : undefined;
  const { baseline } = wait ?? {};
  const compared = baseline && t("figures.baseline", { time: duration(baseline.p50_ms), source: baseline.source });
  return html`<${Stat} icon="clock" label=${label} href=${address} value=${medianText(wait)} note=${[note, compared].filter(Boolean).join(" · ")} />`;
}

/** The same figure on the overview and above the queue. */
export function HeadlineWait() {
  const period = headlinePeriod();
  const wait = useWait(period, HEADLINE_REFRESH_MS).data;
  const today = useWait(lastDays(1), HEADLINE_REFRESH_MS).data;
  const note = t("overview.wait.about", { days: HEADLINE_DAYS, time: medianText(today) });
  return html`<${WaitStat} wait=${wait} period=${period} label=${t("overview.wait")} note=${note} />`;
}

/** A figure that could not be loaded is a dash, never a zero. */
export function CrossedToday({ note }) {
  const today = useTraffic(lastDays(1), HEADLINE_REFRESH_MS / 2).data;
  return html`<${Stat} icon="route" label=${t("decide.crossed")} href=${crossingsHref(lastDays(1))} value=${today ? decimal(today.trucks) : "—"} note=${note} />`;
}

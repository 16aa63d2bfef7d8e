// Loads the figures of a period, and draws the charts that the overview and the statistics share.

import { preload, useSource } from "../../core/data.js";
import { date, duration, MINUTE_MS, number, ownCountry } from "../../core/format.js";
import { authorities, get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { authorityName } from "../../core/terms.js";
import { Chart, chartLibrary } from "../../ui/chart.js";
import { Empty, html } from "../../ui/index.js";
import { addDays, dayCount, daysOf } from "../../ui/period.js";

/** How long the region's slowest inspection took before the corridor. */
export const FORMER_WAIT_MS = 146 * MINUTE_MS;
export const SIDES = ["departure", "destination"];
const DWELL_MAX_DAYS = 92;
const TRAFFIC_MAX_DAYS = 366;
const TIME_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 240, 720, 1440, 4320].map((minutes) => minutes * MINUTE_MS);

export const sum = (rows, value) => rows.reduce((total, row) => total + value(row), 0);
export const tonnes = (grams, digits = 0) => t("unit.t", { n: number(grams / 1e6, digits) });
export const directionName = (home) =>
  `${authorityName(home)} → ${authorityName(authorities().find(({ name }) => name !== home)?.name ?? "")}`;

/** Ask for a period in parts that the gateway accepts. */
async function inParts(path, period, maxDays) {
  const parts = [];
  for (let at = 0; at < dayCount(period); at += maxDays) {
    const to = [addDays(period.from, at + maxDays - 1), period.to].sort()[0];
    parts.push(await get(query(path, { ...period, from: addDays(period.from, at), to })));
  }
  return parts;
}

/** Dwell times. Each figure has the `report` that it is from, because percentiles of several parts cannot be added. */
function dwellSource(period) {
  const load = async () => {
    const reports = await inParts("v1/statistics/dwell", period, DWELL_MAX_DAYS);
    return reports.flatMap(({ figures, ...report }) => figures.map((figure) => ({ ...figure, report })));
  };
  return { key: query("dwell", period), load };
}

/** Trucks and mass by day and direction. */
function trafficSource(period) {
  const load = async () =>
    (await inParts("v1/statistics/traffic", period, TRAFFIC_MAX_DAYS)).flatMap(({ figures }) => figures);
  return { key: query("traffic", period), load };
}

/** The median is read from the sorted passages, because the medians of the two directions cannot be combined. */
function medianSource(period, post) {
  if (!post || dayCount(period) > DWELL_MAX_DAYS) return null;
  const path = (skip, size) =>
    query("v1/statistics/dwell/passages", { ...period, post, interval: "border", limit: 1, skip, size });
  const load = async () => {
    const { count, size } = await get(path(0));
    return count ? (await get(path(count - Math.ceil(count / 2), size))).passages[0].took_ms : null;
  };
  return { key: `median/${path(0)}`, load };
}

export const useDwell = (period, every_ms) => useSource(dwellSource(period), every_ms);
export const useTraffic = (period, every_ms) => useSource(trafficSource(period), every_ms);

/** Preload the charts of a period, and the median wait of `medianPeriod`. */
export async function preloadFigures(period, medianPeriod = period) {
  const [dwell] = await Promise.all([
    preload(dwellSource(period)),
    preload(trafficSource(period)),
    chartLibrary.load(),
  ]);
  const median = medianSource(medianPeriod, postsOf(dwell)[0]);
  if (median) await preload(median);
}

/** The posts that have figures, this authority's first. */
export function postsOf(figures) {
  const isOwn = (post) => Number(post.startsWith(ownCountry()));
  return [...new Set(figures.map(({ post }) => post))].sort((one, other) => isOwn(other) - isOwn(one));
}

export const borderFigures = (figures, post) =>
  figures.filter((figure) => figure.post === post && figure.interval === "border");

/** A day without its year, for an axis. */
const shortDate = (day) => date(day).replace(/^\d{4}-|\.\d{4}$/, "");
const NoFigures = () => html`<${Empty} icon="chart-column" title=${t("figures.empty")} />`;

export function WaitChart({ figures, post, period, height }) {
  const border = borderFigures(figures, post);
  if (!border.length) return html`<${NoFigures} />`;
  const days = daysOf(period);
  const series = SIDES.map((side) => {
    const medians = new Map(
      border
        .filter((figure) => figure.side === side)
        .flatMap((figure) => figure.days.map((each) => [each.day, each.p50_ms])),
    );
    return { label: t(`figures.side.${side}`), values: days.map((day) => medians.get(day) ?? null) };
  });
  const reference = { label: t("figures.former", { time: duration(FORMER_WAIT_MS) }), value: FORMER_WAIT_MS };
  return html`
    <${Chart} label=${t("figures.wait")} points=${days.map(shortDate)} series=${series} reference=${reference}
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

/**
 * The median time at the border of a post's trucks in both directions, and how it compares with the past.
 * @returns {{ value: string, tone?: string, note?: string }} the properties of a `Stat`
 */
export function useMedianWait(period, post, every_ms) {
  const { data: median_ms } = useSource(medianSource(period, post), every_ms);
  if (typeof median_ms !== "number") return { value: "—" };
  const change = Math.floor(100 * (1 - median_ms / FORMER_WAIT_MS));
  const note = t(change > 0 ? "figures.shorter" : "figures.longer", {
    n: Math.abs(change),
    time: duration(FORMER_WAIT_MS),
  });
  return { value: duration(median_ms), tone: change > 0 ? "success" : "danger", note };
}

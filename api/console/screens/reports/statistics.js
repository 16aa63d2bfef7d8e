// Traffic and waiting times of any period. Each time links to the trucks behind it, and each truck to its log entry.

import { useData } from "../../core/data.js";
import { date, decimal, number, zoneName } from "../../core/format.js";
import { authorities, get, query as withQuery } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { usePost, withPost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { postName } from "../../core/terms.js";
import { Button, Card, Empty, EntryLink, html, Loaded, Page, RecordLink, Stat, Table, Time } from "../../ui/index.js";
import { PeriodPicker, periodOf } from "../../ui/period.js";
import { PostPicker } from "../../ui/post.js";
import { wayOf } from "../fleet/trips.js";
import {
  crossingsHref,
  directionName,
  preloadFigures,
  rangeOf,
  sum,
  TrafficChart,
  tonnes,
  useDwell,
  useTraffic,
  useWait,
  WaitChart,
  WaitStat,
} from "./figures.js";

const DEFAULT_DAYS = 30;
const REFRESH_MS = 60_000;
const PASSAGES_PAGE = 200;
const fileName = (name, period, post) => withPost(`${name}-${period.from}-${period.to}`, post);
const noFigures = () => html`<${Empty} icon="chart-column" title=${t("figures.empty")}>${t("period.advice")}<//>`;

/** The list begins at the truck whose time the percentile is (nearest rank). */
function passagesHref({ interval, side, post, all, report }, percentile) {
  const skip = all.count - Math.ceil((all.count * percentile) / 100);
  return href("passages", interval, side, post, report.from, report.to, report.utc_offset_min ?? 0, report.size, skip);
}

function Intervals({ figures, period }) {
  const post = usePost();
  const time = (title, name, percentile) => ({
    title: t("statistics.in_minutes", { what: t(title) }),
    type: "number",
    value: ({ all }) => Math.round(all[name] / 600) / 100,
    cell: (figure) =>
      html`<a class="entry-link" href=${passagesHref(figure, percentile)} title=${t("passages.open")}>${number(figure.all[name] / 60_000, 1)}</a>`,
  });
  const hasParts = new Set(figures.map(({ report }) => report.from)).size > 1;
  const columns = [
    { title: t("post.interval"), value: ({ interval }) => word("interval", interval) },
    { title: t("nav.post"), value: (figure) => postName(figure.post), exportOnly: Boolean(post) },
    { title: t("statistics.direction"), value: ({ side }) => t(`figures.side.${side}`) },
    { title: t("period"), value: ({ report }) => rangeOf(report), exportOnly: !hasParts },
    // A truck that is offered twice counts twice.
    { title: t("statistics.count"), type: "number", value: ({ all }) => all.count },
    time("post.median", "p50_ms", 50),
    time("post.p95", "p95_ms", 95),
    time("post.max", "max_ms", 100),
  ];
  return html`<${Table} label=${t("statistics.intervals")} csv=${fileName("waiting-times", period)} columns=${columns} rows=${figures} empty=${noFigures()} />`;
}

const dayColumn = (dayOf) => ({
  title: `${t("statistics.day")} (${zoneName()})`,
  value: dayOf,
  cell: (row) =>
    html`<a class="record-link" href=${crossingsHref({ from: dayOf(row), to: dayOf(row) })}>${date(dayOf(row))}</a>`,
  total: t("table.total"),
});

/** The trucks that each post admitted, by day. */
function Admitted({ traffic, period }) {
  const columns = [
    dayColumn(({ day }) => day),
    { title: t("movement.route"), value: wayOf },
    { title: t("post.count"), type: "number", value: ({ trucks }) => trucks, total: decimal(traffic.trucks) },
    {
      title: t("statistics.in_tonnes", { what: t("statistics.mass") }),
      type: "number",
      value: ({ mass_g }) => mass_g / 1e6,
      cell: ({ mass_g }) => number(mass_g / 1e6, 1),
      total: number(traffic.mass_g / 1e6, 1),
    },
  ];
  return html`<${Table} label=${t("statistics.admitted")} csv=${fileName("admitted", period)} columns=${columns} rows=${traffic.by_post.toReversed()} pageSize=${14} empty=${noFigures()} />`;
}

function Days({ figures, period }) {
  const rows = [...Map.groupBy(figures, ({ day }) => day)].reverse();
  const column = (title, keep, value, digits) => ({
    title,
    type: "number",
    value: ([, ofDay]) => Number(sum(ofDay.filter(keep), value).toFixed(digits)),
    total: number(sum(figures.filter(keep), value), digits),
  });
  const mass = (title, keep) =>
    column(t("statistics.in_tonnes", { what: title }), keep, ({ mass_g }) => mass_g / 1e6, 1);
  const columns = [
    dayColumn(([day]) => day),
    column(
      t("post.count"),
      () => true,
      ({ trucks }) => trucks,
      0,
    ),
    ...authorities().map(({ name }) => mass(directionName(name), ({ departure }) => departure === name)),
    mass(t("table.total"), () => true),
  ];
  return html`<${Table} label=${t("statistics.days")} csv=${fileName("traffic", period)} columns=${columns} rows=${rows} pageSize=${14} empty=${noFigures()} />`;
}

export const preloadStatistics = ({ query }) => preloadFigures(periodOf(query, DEFAULT_DAYS));

export function Statistics({ query }) {
  const period = periodOf(query, DEFAULT_DAYS);
  const dwell = useDwell(period, REFRESH_MS);
  const traffic = useTraffic(period, REFRESH_MS);
  const wait = useWait(period, REFRESH_MS).data;
  const totals = traffic.data;
  const address = crossingsHref(period);
  return html`
    <${Page} title=${t("statistics.title")} subtitle=${t("statistics.about")} actions=${html`<${PostPicker} />`}>
      <div class="filters"><${PeriodPicker} period=${period} /></div>
      <div class="stats">
        <${Stat} icon="truck" label=${t("statistics.crossed")} href=${address} note=${rangeOf(period)} value=${totals ? decimal(totals.trucks) : "—"} />
        <${Stat} icon="package" label=${t("statistics.mass")} href=${address} note=${t("overview.both_ways")} value=${totals ? tonnes(totals.mass_g) : "—"} />
        <${Stat} icon="chart-column" label=${t("figures.tonnes")} href=${address} note=${totals && t("statistics.average", { days: totals.days })}
          value=${totals?.days ? tonnes(totals.mass_g / totals.days) : "—"} />
        <${WaitStat} wait=${wait} period=${period} label=${t("figures.wait")} note=${rangeOf(period)} />
      </div>
      <div class="grid">
        <${Card} title=${t("figures.wait")}>
          <${Loaded} result=${dwell}>${(figures) => html`<${WaitChart} figures=${figures} baseline=${wait?.baseline} period=${period} />`}<//>
        <//>
        <${Card} title=${t("figures.tonnes")}>
          <${Loaded} result=${traffic}>${({ figures }) => html`<${TrafficChart} figures=${figures} period=${period} />`}<//>
        <//>
      </div>
      <${Card} id="intervals" title=${t("statistics.intervals")} flush>
        <${Loaded} result=${dwell}>${(figures) => html`<${Intervals} period=${period} figures=${figures} />`}<//>
      <//>
      <${Card} id="days" title=${t("statistics.days")} flush>
        <${Loaded} result=${traffic}>${({ figures }) => html`<${Days} period=${period} figures=${figures} />`}<//>
      <//>
      <${Card} id="admitted" title=${t("statistics.admitted")} flush>
        <${Loaded} result=${traffic}>${(found) => html`<${Admitted} period=${period} traffic=${found} />`}<//>
      <//>
    <//>
  `;
}

export function Passages({ params }) {
  const [interval = "", side = "", post = "", from, to, utc_offset_min, size] = params.map((each) =>
    each === "all" ? "" : each,
  );
  const skip = Number(params[7]) || 0;
  const filter = { interval, side, post, from, to, utc_offset_min, size, limit: PASSAGES_PAGE };
  const pathOf = (first) => withQuery("v1/statistics/dwell/passages", { ...filter, skip: first });
  const result = useData(pathOf(skip));
  const ranked = (passages, first) => passages.map((each, at) => ({ ...each, rank: first + at + 1 }));
  const loadAll = async () => {
    const rows = [];
    for (let first = 0; first < result.data.count; first += PASSAGES_PAGE)
      rows.push(...ranked((await get(pathOf(first))).passages, first));
    return rows;
  };
  const columns = [
    {
      title: t("movement"),
      value: ({ mrn }) => mrn,
      cell: ({ mrn }) => html`<${RecordLink} contract="escort" subject=${mrn} />`,
    },
    { title: t("passages.place"), type: "number", value: ({ rank }) => rank },
    {
      title: t("statistics.in_minutes", { what: t("passages.took") }),
      type: "number",
      value: ({ took_ms }) => Math.round(took_ms / 600) / 100,
      cell: ({ took_ms }) => number(took_ms / 60_000, 1),
    },
    {
      title: t("passages.ended"),
      type: "time",
      value: ({ ended_ms }) => ended_ms,
      cell: (row) => html`<${EntryLink} id=${row.statement}><${Time} ms=${row.ended_ms} /><//>`,
    },
  ];
  const startingAt = (first, label) =>
    html`<${Button} small href=${href("passages", ...params.slice(0, 7), first)}>${label}<//>`;
  const list = ({ count, passages, ...report }) => {
    const rows = ranked(passages, skip);
    return html`
      <div class="actions spread">
        <p class="muted">${t("passages.intro", { n: count, days: rangeOf(report) })}</p>
        ${skip > 0 && startingAt(0, t("statistics.from_longest"))}
      </div>
      <${Card} flush>
        <${Table} label=${t("passages.open")} csv=${fileName("passages", report, post)} loadAll=${loadAll} columns=${columns} rows=${rows} empty=${noFigures()}
          more=${skip + rows.length < count && startingAt(skip + rows.length, t("list.next"))} />
      <//>
    `;
  };
  const title = [word("interval", interval), post && side && t(`figures.side.${side}`), post && postName(post)]
    .filter(Boolean)
    .join(" · ");
  return html`
    <${Page} title=${title} back=${{ href: withQuery(href("post"), { from, to }), label: t("statistics.title") }}>
      <${Loaded} result=${result}>${list}<//>
    <//>
  `;
}

// Mirror statistics: what one side has declared and what the other has recognised, by heading and month.

import { preload, useData, useSource } from "../../core/data.js";
import { date, dayOf, decimal, number } from "../../core/format.js";
import { authorities, getAll, query as withQuery } from "../../core/gateway.js";
import { hasWord, t } from "../../core/i18n.js";
import { chosenPost, usePost } from "../../core/post.js";
import { href, setQuery } from "../../core/router.js";
import { Chart } from "../../ui/chart.js";
import { Card, classes, Empty, html, Loaded, Page, Stat, Table, Tabs } from "../../ui/index.js";
import { PostPicker } from "../../ui/post.js";
import { DeclarationTable } from "../lodging/list.js";
import { directionName, sum, tonnes } from "./figures.js";

const MAX_MONTHS = 24;
const MAX_LISTED = 2_000;
const CHARTED_HEADINGS = 12;
const SEVERAL = "several";
const RECOGNISED = { all: undefined, recognised: true, unrecognised: false };
const PARTS = ["recognised_g", "undecided_g", "contested_g"];

function addMonths(month, count) {
  const [year, number_] = month.split("-").map(Number);
  return new Date(Date.UTC(year, number_ - 1 + count)).toISOString().slice(0, 7);
}

function monthsOf(query) {
  const now = new Date().toISOString().slice(0, 7);
  const given = (text, fallback) => (/^20\d\d-(0[1-9]|1[0-2])$/.test(text ?? "") ? text : fallback);
  const [from, to] = [given(query.from, addMonths(now, -5)), given(query.to, now)].sort();
  return Array.from({ length: MAX_MONTHS }, (_, at) => addMonths(to, at + 1 - MAX_MONTHS)).filter(
    (month) => month >= from,
  );
}

/** The name of a heading in the reader's language if it is a common one, or else from the operator's table. */
function headingName({ heading, name }) {
  if (heading === SEVERAL) return t("mirror.several");
  return hasWord(`heading.${heading}`) ? t(`heading.${heading}`) : (name ?? "");
}

function chapterName({ heading }) {
  const chapter = heading.slice(0, 2);
  return hasWord(`chapter.${chapter}`) ? t("mirror.chapter", { n: chapter, name: t(`chapter.${chapter}`) }) : "";
}

const headingTitle = (row) => [row.heading !== SEVERAL && row.heading, headingName(row)].filter(Boolean).join(" · ");

function Figures({ figures, transit }) {
  const address = ({ month, heading, home, partner }, which) =>
    withQuery(href("counted", month, heading, home, partner, which), { transit });
  const mass = (name, which, tone) => ({
    title: t("statistics.in_tonnes", { what: t(`mirror.${name}`) }),
    type: "number",
    value: (row) => row[name] / 1e6,
    cell: (row) =>
      row[name]
        ? html`<a class=${classes("entry-link", tone)} href=${address(row, which)}>${number(row[name] / 1e6)}</a>`
        : "—",
    total: number(sum(figures, (row) => row[name]) / 1e6),
  });
  const heading = (row) => html`<strong>${headingTitle(row)}</strong><span class="subline">${chapterName(row)}</span>`;
  const columns = [
    { title: t("mirror.heading"), value: (row) => row.heading, cell: heading, total: t("table.total") },
    { title: t("field.description"), value: (row) => headingName(row) || chapterName(row), exportOnly: true },
    { title: t("mirror.month"), value: (row) => row.month, cell: (row) => date(row.month) },
    { title: t("statistics.direction"), value: (row) => directionName(row.home) },
    {
      title: t("mirror.declarations"),
      type: "number",
      value: (row) => row.declarations,
      cell: (row) => html`<a class="entry-link" href=${address(row, "all")}>${decimal(row.declarations)}</a>`,
    },
    mass("declared_g", "all"),
    mass("recognised_g", "recognised"),
    mass("undecided_g", "unrecognised"),
    mass("contested_g", "unrecognised", "contested"),
    mass("compared_g", "all"),
    mass("imported_g", "all"),
  ];
  const rows = figures.toSorted(
    (one, other) => other.month.localeCompare(one.month) || other.declared_g - one.declared_g,
  );
  return html`<${Table} label=${t("mirror.title")} csv="mirror-statistics" columns=${columns} rows=${rows} rowTone=${(row) => row.contested_g > 0 && "danger"} />`;
}

/** By month, or by the heaviest headings if only one month has figures. */
function Bars({ figures, months }) {
  const isTrend = new Set(figures.map(({ month }) => month)).size > 1;
  const groups = Map.groupBy(figures, (row) => (isTrend ? row.month : row.heading));
  const massOf = (key, name) => sum(groups.get(key) ?? [], (row) => row[name]);
  const heaviest = [...groups.keys()].sort((one, other) => massOf(other, "declared_g") - massOf(one, "declared_g"));
  const keys = isTrend ? months : heaviest.slice(0, CHARTED_HEADINGS);
  const series = PARTS.map((name) => ({
    label: t(`mirror.${name}`),
    values: keys.map((key) => massOf(key, name) / 1e6),
  }));
  const title = t(isTrend ? "mirror.by_month" : "mirror.by_heading");
  const points = keys.map((key) => (key === SEVERAL ? "…" : date(key)));
  return html`
    <${Card} title=${title} class="mirror-chart">
      <${Chart} bars label=${title} points=${points} series=${series} height=${170} format=${(value) => tonnes(value * 1e6, 1)} />
    <//>
  `;
}

function Report({ figures, months, transit }) {
  if (!figures.length)
    return html`<${Card}><${Empty} icon="scale" title=${t("mirror.empty")}>${t("period.advice")}<//><//>`;
  const total = (name, rows = figures) => sum(rows, (row) => row[name]);
  const share = (name) => t("mirror.share", { n: number((100 * total(name)) / (total("declared_g") || 1), 1) });
  return html`
    <div class="stats">
      <${Stat} label=${t("mirror.declared_g")} value=${tonnes(total("declared_g"))} note=${t("mirror.accepted")} />
      ${PARTS.map((name) => html`<${Stat} label=${t(`mirror.${name}`)} value=${tonnes(total(name))} note=${share(name)} tone=${name === "contested_g" && total(name) > 0 ? "danger" : undefined} />`)}
      <${Stat} label=${t("mirror.imported_g")} value=${total("imported_g") ? tonnes(total("imported_g")) : "—"} note=${t("mirror.against", { mass: tonnes(total("compared_g")) })} />
    </div>
    <${Bars} figures=${figures} months=${months} />
    <${Card} flush><${Figures} figures=${figures} transit=${transit} /><//>
  `;
}

const transitOf = (query) => (query.transit ? "true" : "");

function mirrorSource(query, post) {
  const months = monthsOf(query);
  return {
    key: withQuery("v1/statistics/mirror", { from: months[0], to: months.at(-1), post, transit: transitOf(query) }),
  };
}

export const preloadMirror = ({ query }) => preload(mirrorSource(query, chosenPost.value));

export function Mirror({ query }) {
  const [post, transit] = [usePost(), transitOf(query)];
  const months = monthsOf(query);
  const period = { from: months[0], to: months.at(-1) };
  const result = useSource(mirrorSource(query, post), 60_000);
  const thisMonth = dayOf(Date.now()).slice(0, 7);
  const choices = [...new Set([...Array.from({ length: 60 }, (_, at) => addMonths(thisMonth, -at)), ...months])];
  const select = (name, label, value, options) => html`
    <select name=${name} aria-label=${label} value=${value} onChange=${({ target }) => setQuery({ ...period, [name]: target.value })}>
      ${options.map(([each, text]) => html`<option value=${each}>${text}</option>`)}
    </select>
  `;
  const month = (name) =>
    select(
      name,
      t(`period.${name}`),
      period[name],
      choices.map((each) => [each, date(each)]),
    );
  const directions = [["", t("overview.both_ways")], ...authorities().map(({ name }) => [name, directionName(name)])];
  const flows = [
    ["", t("mirror.bilateral")],
    ["true", t("mirror.transit")],
  ];
  const text = (query.q ?? "").toLowerCase();
  const isWanted = (row) =>
    (!query.home || row.home === query.home) &&
    `${row.heading} ${headingName(row)} ${chapterName(row)} ${row.name ?? ""}`.toLowerCase().includes(text);
  return html`
    <${Page} title=${t("mirror.title")} subtitle=${t(post ? "mirror.at_post" : "mirror.intro")} actions=${html`<${PostPicker} />`}>
      <div class="filters">
        ${month("from")}<span aria-hidden="true">–</span>${month("to")}
        ${select("home", t("statistics.direction"), query.home ?? "", directions)}
        ${select("transit", t("field.kind"), transit, flows)}
        <input type="search" name="filter" value=${query.q ?? ""} aria-label=${t("mirror.filter")} placeholder=${t("mirror.filter")}
          onInput=${({ target }) => setQuery({ q: target.value })} />
      </div>
      <${Loaded} result=${result}>${({ figures }) => html`<${Report} figures=${figures.filter(isWanted)} months=${months} transit=${transit} />`}<//>
    <//>
  `;
}

/** The declarations behind a figure. */
export function Counted({ params, query, caller }) {
  const [month = "", heading = "", home, partner, which = "all"] = params;
  const [post, transit] = [usePost(), transitOf(query)];
  const filter = {
    month,
    heading,
    home,
    partner,
    post,
    transit,
    recognised: RECOGNISED[which],
    imported: which === "all",
  };
  const loadAll = () => getAll("v1/declarations", "declarations", filter);
  const load = () => getAll("v1/declarations", "declarations", filter, MAX_LISTED + 1);
  const result = useData(withQuery("counted", filter), { load, every_ms: 30_000 });
  const tabs = Object.keys(RECOGNISED).map((name) => ({
    label: t(`mirror.only.${name}`),
    href: withQuery(href("counted", ...params.slice(0, 4), name), { transit }),
    current: name === which,
  }));
  return html`
    <${Page} title=${headingTitle({ heading, name: null })} actions=${html`<${PostPicker} />`}
      subtitle="${date(month)} · ${directionName(home)}" back=${{ href: withQuery(href("mirror"), { transit }), label: t("mirror.title") }}>
      <${Tabs} label=${t("declaration.recognition")} tabs=${tabs} />
      <${Loaded} result=${result}>${(rows) => html`<${DeclarationTable} rows=${rows} limit=${MAX_LISTED} loadAll=${loadAll} caller=${caller} />`}<//>
    <//>
  `;
}

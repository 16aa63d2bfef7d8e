// Mirror statistics: what one side has declared and what the other has recognised, by heading and month.

import { preload, useData, useSource } from "../../core/data.js";
import { date, dayOf, decimal, number } from "../../core/format.js";
import { authorities, getAll, query as withQuery } from "../../core/gateway.js";
import { hasWord, t } from "../../core/i18n.js";
import { matchesFilter } from "../../core/parse.js";
import { chosenPost, usePost, withPost } from "../../core/post.js";
import { href, setQuery } from "../../core/router.js";
import { Chart } from "../../ui/chart.js";
import { Card, classes, Empty, html, Loaded, Page, Stat, Table, Tabs } from "../../ui/index.js";
import { PostPicker } from "../../ui/post.js";
import { DeclarationTable } from "../lodging/list.js";
import { directionName, rangeOf, sum, tonnes } from "./figures.js";

const MAX_MONTHS = 24;
const MAX_LISTED = 2_000;
const CHARTED_HEADINGS = 12;
const SEVERAL = "several";
const PARTS = ["recognised_g", "undecided_g", "contested_g"];
const AMOUNTS = ["declared_g", ...PARTS, "compared_g", "imported_g"];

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

/** The address of the declarations that add to an amount. */
const countedHref = ({ month, to, heading, home, partner, transit }, amount) =>
  withQuery(href("counted", month, heading || "all", home || "all", partner || "all", amount), { to, transit });

function Figures({ figures, months, transit }) {
  const address = (row, amount) => countedHref({ ...row, transit }, amount);
  const mass = (name, tone) => ({
    title: t("statistics.in_tonnes", { what: t(`mirror.${name}`) }),
    type: "number",
    // Without any import figure there is nothing to compare, which is not an import of 0 t.
    value: (row) => (name === "imported_g" && !row.imported_g && !row.compared_g ? null : row[name] / 1e6),
    cell: (row) =>
      row[name]
        ? html`<a class=${classes("entry-link", tone)} href=${address(row, name)}>${number(row[name] / 1e6)}</a>`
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
      cell: (row) => html`<a class="entry-link" href=${address(row, "declared_g")}>${decimal(row.declarations)}</a>`,
    },
    ...AMOUNTS.map((name) => mass(name, name === "contested_g" && "contested")),
  ];
  const rows = figures.toSorted(
    (one, other) => other.month.localeCompare(one.month) || other.declared_g - one.declared_g,
  );
  return html`<${Table} label=${t("mirror.title")} csv=${withPost(`mirror-statistics-${months[0]}-${months.at(-1)}`)} columns=${columns} rows=${rows} rowTone=${(row) => row.contested_g > 0 && "danger"} />`;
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

/** `scope` selects the declarations of the totals; null if a typed text has filtered them. */
function Report({ figures, months, transit, scope }) {
  if (!figures.length)
    return html`<${Card}><${Empty} icon="scale" title=${t("mirror.empty")}>${t("period.advice")}<//><//>`;
  const total = (name, rows = figures) => sum(rows, (row) => row[name]);
  const address = (name) => (scope ? countedHref(scope, name) : undefined);
  const share = (name) => t("mirror.share", { n: number((100 * total(name)) / (total("declared_g") || 1), 1) });
  return html`
    <div class="stats">
      <${Stat} label=${t("mirror.declared_g")} href=${address("declared_g")} value=${tonnes(total("declared_g"))} note=${t("mirror.accepted")} />
      ${PARTS.map((name) => html`<${Stat} label=${t(`mirror.${name}`)} href=${address(name)} value=${tonnes(total(name))} note=${share(name)} tone=${name === "contested_g" && total(name) > 0 ? "danger" : undefined} />`)}
      <${Stat} label=${t("mirror.imported_g")} href=${address("imported_g")} value=${total("imported_g") ? tonnes(total("imported_g")) : "—"} note=${t("mirror.against", { mass: tonnes(total("compared_g")) })} />
    </div>
    <${Bars} figures=${figures} months=${months} />
    <${Card} flush><${Figures} figures=${figures} months=${months} transit=${transit} /><//>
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
  const text = query.q ?? "";
  const scope = text ? null : { month: period.from, to: period.to, home: query.home, transit };
  const isWanted = (row) =>
    (!query.home || row.home === query.home) &&
    matchesFilter(text, [`${row.heading} ${headingName(row)}`, chapterName(row), row.name]);
  return html`
    <${Page} title=${t("mirror.title")} subtitle=${t(post ? "mirror.at_post" : "mirror.intro")} actions=${html`<${PostPicker} />`}>
      <div class="filters">
        ${month("from")}<span aria-hidden="true">–</span>${month("to")}
        ${select("home", t("statistics.direction"), query.home ?? "", directions)}
        ${select("transit", t("field.kind"), transit, flows)}
        <input type="search" name="filter" value=${query.q ?? ""} aria-label=${t("mirror.filter")} placeholder=${t("mirror.filter")}
          onInput=${({ target }) => setQuery({ q: target.value })} />
      </div>
      <${Loaded} result=${result}>${({ figures }) => html`<${Report} figures=${figures.filter(isWanted)} months=${months} transit=${transit} scope=${scope} />`}<//>
    <//>
  `;
}

/** The declarations behind a figure, each with what it adds. */
export function Counted({ params, query, caller }) {
  const [month = "", heading = "", home, partner, chosen] = params.map((each) => (each === "all" ? "" : each));
  const amount = AMOUNTS.includes(chosen) ? chosen : AMOUNTS[0];
  const scope = { month, to: query.to, heading, home, partner, transit: transitOf(query) };
  const filter = { ...scope, post: usePost(), amount };
  const loadAll = () => getAll("v1/declarations", "declarations", filter);
  const load = () => getAll("v1/declarations", "declarations", filter, MAX_LISTED + 1);
  const result = useData(withQuery("counted", filter), { load, every_ms: 30_000 });
  const tabs = AMOUNTS.map((name) => ({
    label: t(`mirror.${name}`),
    href: countedHref(scope, name),
    current: name === amount,
  }));
  const table = (rows) => {
    const mass = {
      title: t("statistics.in_tonnes", { what: t(`mirror.${amount}`) }),
      type: "number",
      value: (row) => row.share_g / 1e6,
      cell: (row) => number(row.share_g / 1e6, 1),
      total: rows.length > MAX_LISTED ? undefined : number(sum(rows, (row) => row.share_g) / 1e6, 1),
    };
    return html`<${DeclarationTable} rows=${rows} mass=${mass} limit=${MAX_LISTED} loadAll=${loadAll} caller=${caller} />`;
  };
  const subtitle = [
    rangeOf({ from: month, to: scope.to ?? month }),
    home ? directionName(home) : t("overview.both_ways"),
    t(scope.transit ? "mirror.transit" : "mirror.bilateral"),
  ];
  return html`
    <${Page} title=${heading ? headingTitle({ heading, name: null }) : t("nav.declarations")} actions=${html`<${PostPicker} />`}
      subtitle=${subtitle.join(" · ")} back=${{ href: withQuery(href("mirror"), { transit: scope.transit }), label: t("mirror.title") }}>
      <${Tabs} label=${t("mirror.title")} tabs=${tabs} />
      <${Loaded} result=${result}>${table}<//>
    <//>
  `;
}

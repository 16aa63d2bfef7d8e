// The crossings behind the figures of traffic, and the foreign vehicles that they have left in each country.

import { useData } from "../../core/data.js";
import { age, decimal, number } from "../../core/format.js";
import { authorities, getAll, query as withQuery } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { usePost, withPost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { authorityName } from "../../core/terms.js";
import { Card, Empty, html, Loaded, Page, Table, Tabs } from "../../ui/index.js";
import { PeriodPicker, periodOf } from "../../ui/period.js";
import { PostPicker } from "../../ui/post.js";
import { tripColumns } from "../fleet/trips.js";
import { sum, trafficParts } from "./figures.js";

const MAX_LISTED = 2_000;
const REFRESH_MS = 60_000;

async function loadCrossings(period, post, limit = Number.POSITIVE_INFINITY) {
  let rows = [];
  for (const part of trafficParts(period).reverse()) {
    if (rows.length >= limit) break;
    rows = rows.concat(await getAll("v1/statistics/traffic/crossings", "crossings", { ...part, post }, limit));
  }
  return rows;
}

export function Crossings({ query }) {
  const [period, post] = [periodOf(query, 1), usePost()];
  const load = () => loadCrossings(period, post, MAX_LISTED + 1);
  const result = useData(withQuery("crossings", { ...period, post }), { load, every_ms: REFRESH_MS });
  const table = (rows) => {
    const isCut = rows.length > MAX_LISTED;
    const { vehicle, mrn, way, mass: loaded } = tripColumns();
    const mass = { ...loaded, title: t("field.mass_g") };
    const columns = [
      { ...vehicle, total: isCut ? undefined : t("table.total") },
      mrn,
      { title: t("crossings.crossed"), type: "time", value: (row) => row.crossed_ms },
      way,
      { ...mass, total: isCut ? undefined : number(sum(rows, (row) => row.mass_g) / 1000) },
    ];
    return html`
      <${Card} flush>
        <${Table} label=${t("statistics.crossed")} csv=${withPost(`crossings-${period.from}-${period.to}`)} columns=${columns} rows=${rows} rowKey=${(row) => row.mrn}
          more=${isCut && t("list.incomplete", { n: decimal(rows.length) })} loadAll=${() => loadCrossings(period, post)}
          empty=${html`<${Empty} icon="chart-column" title=${t("figures.empty")}>${t("period.advice")}<//>`} />
      <//>
    `;
  };
  const back = { href: withQuery(href("post"), { from: period.from, to: period.to }), label: t("statistics.title") };
  return html`
    <${Page} title=${t("statistics.crossed")} back=${back} actions=${html`<${PostPicker} />`}>
      <div class="filters"><${PeriodPicker} period=${period} /></div>
      <${Loaded} result=${result}>${table}<//>
    <//>
  `;
}

export function Vehicles({ params: [chosen], caller }) {
  const result = useData(withQuery("v1/statistics/vehicles", { post: usePost() }), { every_ms: REFRESH_MS });
  const host = chosen || caller.authority;
  const { vehicle, mrn, way, carrier } = tripColumns();
  const columns = [
    vehicle,
    mrn,
    carrier,
    way,
    { title: t("crossings.crossed"), type: "time", value: (row) => row.since_ms },
    { title: t("vehicles.stay"), cell: (row) => age(row.since_ms) },
  ];
  const list = ({ vehicles }) => {
    const within = (name) => vehicles.filter((row) => row.host === name);
    const tabs = authorities().map(({ name }) => ({
      label: authorityName(name),
      href: href("vehicles", name),
      current: name === host,
      count: within(name).length,
    }));
    return html`
      <${Tabs} label=${t("vehicles.title")} tabs=${tabs} />
      <${Card} flush><${Table} label=${t("vehicles.title")} csv=${withPost("foreign-vehicles")} columns=${columns} rows=${within(host)} rowKey=${(row) => row.vehicle} /><//>
    `;
  };
  return html`
    <${Page} title=${t("vehicles.title")} subtitle=${t("vehicles.about")} actions=${html`<${PostPicker} />`}>
      <${Loaded} result=${result}>${list}<//>
    <//>
  `;
}

// Lists of declarations: a declarant's own, or everybody's for customs.

import { preload, useSource } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { get, query as withQuery } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { chosenPost, usePost, withPost } from "../../core/post.js";
import { href, setQuery } from "../../core/router.js";
import {
  Badge,
  Button,
  Card,
  Empty,
  html,
  Loaded,
  Page,
  RecordLink,
  Status,
  stateName,
  Table,
  Tabs,
} from "../../ui/index.js";
import { PostPicker } from "../../ui/post.js";
import { StoppedDocuments } from "../certificates/coverage.js";
import { refusedTrucks } from "../clearance/import-steps.js";
import { ExportWarning } from "../clearance/trucks.js";

const STEP = 200;
const NEEDS_ATTENTION = ["rejected", "refused", "suspended", "withdrawn"];

/** Each filter's label and query. `side` is the caller's authority if it is customs. */
const FILTERS = {
  all: ["filter.all", () => ({})],
  lodged: ["declaration.state.lodged", (side) => ({ home: side, status: "lodged" })],
  accepted: ["declaration.state.accepted", (side) => ({ home: side, status: "accepted" })],
  released: ["declaration.state.released", (side) => ({ home: side, status: "released" })],
  to_recognise: ["filter.to_recognise", (side) => ({ partner: side, recognition: "none" })],
  unrecognised: ["filter.unrecognised", (side) => ({ home: side, recognition: "none" })],
  not_recognised: ["filter.not_recognised", (side) => ({ home: side, recognition: "refused" })],
};

function goodsOf({ content: { goods, goods_list: listed } }) {
  if (listed) return t("declaration.items", { items: listed.items });
  const first = goods[0].description ?? goods[0].hs;
  return goods.length > 1 ? `${first} +${goods.length - 1}` : first;
}

const numbersOf = ({ numbers }) => Object.values(numbers).filter(Boolean);

/** @param {{ rows: any[], caller: any, limit?: number, more?: any, loadAll?: () => Promise<any[]>, empty?: any, mass?: any }} props */
export function DeclarationTable({ rows, caller, limit = Number.POSITIVE_INFINITY, more, loadAll, empty, mass }) {
  const reference = (row) =>
    html`<${RecordLink} contract="declaration" subject=${row.ucr} /><span class="subline mono">${numbersOf(row)[0]}</span>`;
  const status = (row) => html`
    <div class="badges">
      <${Status} of="declaration" state=${row.status} />
      ${row.amendment && html`<${Badge} tone="warning">${t("declarations.amending")}<//>`}
    </div>
    <${ExportWarning} record=${row} />
    ${caller.isDeclarant && html`<${StoppedDocuments} ucr=${row.ucr} />`}
  `;
  const copy = ({ ucr }) =>
    html`<${Button} small variant="quiet" icon="copy" href=${href("copy", ucr)}>${t("lodge.copy")}<//>`;
  const columns = [
    { title: t("declaration"), value: ({ ucr }) => ucr, cell: reference },
    { title: t("declaration.number"), value: (row) => numbersOf(row).join(" "), exportOnly: true },
    {
      title: t("declaration.goods"),
      value: goodsOf,
      cell: (row) =>
        html`<span class="clamped">${goodsOf(row)}</span>${caller.seesAll && html`<span class="subline">${row.declarant}</span>`}`,
    },
    mass ?? {
      title: t("gross_mass"),
      type: "number",
      value: ({ content }) => content.gross_mass_g / 1000,
    },
    { title: t("declaration.status"), value: (row) => stateName("declaration", row.status), cell: status },
    {
      title: t("declaration.recognition"),
      value: (row) => stateName("recognition", row.recognition.state),
      cell: (row) => html`<${Status} of="recognition" state=${row.recognition.state} />`,
    },
    { title: t("declaration.state.lodged"), type: "time", value: ({ lodged }) => lodged.time_ms },
    caller.isDeclarant && { title: t("lodge.copy"), type: "actions", cell: copy },
  ];
  const toneOf = (row) => {
    const isAdverse = [row.status, row.recognition.state].some((state) => NEEDS_ATTENTION.includes(state));
    return (isAdverse || refusedTrucks(row).length > 0) && "danger";
  };
  const cut = rows.length > limit && html`<span>${t("list.incomplete", { n: decimal(rows.length) })}</span>`;
  return html`
    <${Card} flush>
      <${Table} keepsPlace label=${t("nav.declarations")} csv=${withPost("declarations")} columns=${columns} rows=${rows} pageSize=${25} rowKey=${({ ucr }) => ucr}
        rowTone=${toneOf} more=${more || cut} loadAll=${loadAll} empty=${empty ?? html`<${Empty} icon="file-text" title=${t("mirror.empty")} />`} />
    <//>
  `;
}

/** Return at least `count` declarations, the newest first, and whether there are more. */
export async function loadDeclarations(filter, count = STEP) {
  const rows = [];
  let cursor;
  do {
    const page = await get(withQuery("v1/declarations", { ...filter, order: "newest", limit: STEP, cursor }));
    rows.push(...page.declarations);
    cursor = page.next;
  } while (cursor && rows.length < count);
  return { rows, hasMore: Boolean(cursor) };
}

/** Return the filters that the user has, the one that an address chooses, and the source of its rows. */
function listOf({ params: [chosen = "all"], query, caller }, post) {
  const names = Object.keys(FILTERS).filter((name) => caller.seesAll || name !== "to_recognise");
  const name = names.includes(chosen) ? chosen : "all";
  const filter = { ...FILTERS[name][1](caller.seesAll ? caller.authority : ""), post };
  const count = Number(query.rows) || STEP;
  const source = {
    key: withQuery(`declarations/${name}/${count}`, { post }),
    load: () => loadDeclarations(filter, count),
  };
  return { names, name, filter, count, source };
}

export const preloadDeclarations = (props) => preload(listOf(props, chosenPost.value).source);

export function Declarations({ params, query, caller }) {
  const { names, name, filter, count, source } = listOf({ params, query, caller }, usePost());
  const result = useSource(source, 5_000);
  const lodge =
    caller.isDeclarant && html`<${Button} variant="primary" icon="plus" href=${href("lodge")}>${t("lodge.title")}<//>`;
  const tabs = names.map((each) => ({
    label: t(FILTERS[each][0]),
    href: href("declarations", each),
    current: each === name,
  }));
  const loadAll = async () => (await loadDeclarations(filter, Number.POSITIVE_INFINITY)).rows;
  const isFirst = caller.isDeclarant && name === "all";
  const empty =
    isFirst &&
    html`<${Empty} icon="file-text" title=${t("declarations.empty")} action=${lodge}>${t("lodge.about")}<//>`;
  const more = html`<${Button} small onClick=${() => setQuery({ rows: count + STEP })}>${t("list.more")}<//>`;
  return html`
    <${Page} title=${t(caller.seesAll ? "nav.declarations" : "nav.mine")} actions=${html`<${PostPicker} />${lodge}`}>
      <${Tabs} label=${t("declaration.status")} tabs=${tabs} />
      <${Loaded} result=${result}>
        ${({ rows, hasMore }) => html`<${DeclarationTable} rows=${rows} caller=${caller} empty=${empty || undefined} more=${hasMore && more} loadAll=${loadAll} />`}
      <//>
    <//>
  `;
}

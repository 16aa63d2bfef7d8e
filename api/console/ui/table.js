// The table of every list: sortable, counted, paged, exported as CSV, and stacked on a phone.

import { saveBlob, toCsv } from "../core/files.js";
import { decimal, localIso, zoneName } from "../core/format.js";
import { setAside } from "../core/gateway.js";
import { classes, html } from "../core/html.js";
import { language, t } from "../core/i18n.js";
import { route, setQuery } from "../core/router.js";
import { useState } from "../vendor/hooks.js";
import { ActionButton, Button, Empty, Icon, Time } from "./basics.js";

/**
 * @import { Content } from "../core/html.js"
 *
 * @typedef {string | number | null | undefined} CellValue
 * @typedef {{ column: number, descending?: boolean }} Order
 * @typedef {{ order?: Order, page: number }} Place
 */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => CellValue} [value] sorts and exports the column
 * @property {(row: Row) => CellValue} [sortBy] if the value does not give the order
 * @property {(row: Row) => Content} [cell] what is shown, if not the value
 * @property {"number" | "time" | "actions"} [type] the value of a time is in milliseconds
 * @property {Content} [total] shown below the column
 * @property {boolean} [exportOnly]
 */

/**
 * @template Row
 * @param {Column<Row>} column
 * @param {Row} row
 */
function cellOf(column, row) {
  if (column.cell) return column.cell(row);
  const value = column.value?.(row);
  if (column.type === "time") return html`<${Time} ms=${value} />`;
  if (value === null || value === undefined || value === "") return "—";
  return column.type === "number" ? decimal(value) : value;
}

/**
 * @template Row
 * @param {Row[]} rows
 * @param {(Column<Row> | false)[]} columns with the absent ones, so that one which appears does not change the order
 * @param {Order | undefined} order
 */
function sorted(rows, columns, order) {
  const column = order && columns[order.column];
  const value = column && !column.exportOnly && (column.sortBy ?? column.value);
  if (!order || !value) return rows;
  const collator = new Intl.Collator(language.value, { numeric: true });
  /** @type {(one: CellValue, other: CellValue) => number} */
  const compare = (one, other) =>
    typeof one === "number" && typeof other === "number"
      ? one - other
      : collator.compare(String(one ?? ""), String(other ?? ""));
  return rows
    .map((row) => ({ key: value(row), row }))
    .sort((one, other) => (order.descending ? compare(other.key, one.key) : compare(one.key, other.key)))
    .map(({ row }) => row);
}

/**
 * @template Row
 * @param {string} name
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 */
function exportCsv(name, columns, rows) {
  const exported = columns.filter(({ value }) => value);
  /** @type {(column: Column<Row>, row: Row) => CellValue} */
  const cell = (column, row) => {
    const value = column.value?.(row);
    return column.type === "time" && value ? localIso(Number(value)).replace("T", " ") : value;
  };
  const titles = exported.map(({ title, type }) => (type === "time" ? `${title} (${zoneName()})` : title));
  const lines = [titles, ...rows.map((row) => exported.map((each) => cell(each, row)))];
  if (setAside.value.length) lines.push([t("set_aside.page", { records: setAside.value.join(", ") })]);
  saveBlob(new Blob([toCsv(lines)], { type: "text/csv" }), `${name}.csv`);
}

/** @param {{ column: Column<never>, direction?: "ascending" | "descending", onSort?: (() => void) | false }} props */
function Heading({ column, direction, onSort }) {
  if (column.type === "actions") return html`<th scope="col"><span class="sr-only">${column.title}</span></th>`;
  const arrow = direction && html`<${Icon} name=${direction === "ascending" ? "arrow-up" : "arrow-down"} />`;
  return html`
    <th scope="col" class=${column.type && `cell-${column.type}`} aria-sort=${direction}>
      ${onSort ? html`<button type="button" onClick=${onSort}>${column.title}${arrow}</button>` : column.title}
    </th>
  `;
}

/** @param {{ page: number, pages: number, onPage: (page: number) => void }} props */
function Pager({ page, pages, onPage }) {
  return html`
    <${Button} small variant="quiet" icon="chevron-left" aria-label=${t("table.previous")} disabled=${page === 0}
      onClick=${() => onPage(page - 1)} />
    <span>${page + 1} / ${pages}</span>
    <${Button} small variant="quiet" icon="chevron-right" aria-label=${t("list.next")} disabled=${page === pages - 1}
      onClick=${() => onPage(page + 1)} />
  `;
}

/**
 * The order and the page that the user has chosen. In the address, they survive a visit to a row's record.
 * @param {boolean} isInAddress
 * @returns {[Place, (place: Place) => void]}
 */
function usePlace(isInAddress) {
  const local = useState(/** @type {Place} */ ({ page: 0 }));
  if (!isInAddress) return local;
  // The address counts from 1, and a negative column is descending.
  const sort = Number.parseInt(route.value.query.sort, 10);
  const page = Number.parseInt(route.value.query.page, 10);
  const order = sort ? { column: Math.abs(sort) - 1, descending: sort < 0 } : undefined;
  /** @param {Place} place */
  const store = (place) =>
    setQuery({
      sort: place.order && (place.order.column + 1) * (place.order.descending ? -1 : 1),
      page: place.page > 0 ? place.page + 1 : "",
    });
  return [{ order, page: page > 0 ? page - 1 : 0 }, store];
}

/**
 * @template Row
 * @param {object} props
 * @param {string} props.label
 * @param {(Column<Row> | false)[]} props.columns
 * @param {Row[]} props.rows
 * @param {(row: Row) => string | number} [props.rowKey]
 * @param {(row: Row) => string | false | undefined} [props.rowTone] marks a row that needs attention
 * @param {Order} [props.order] the initial order; without it, that of `rows`
 * @param {Content} [props.empty] an `Empty`
 * @param {string} [props.csv] the exported file's name, without its extension
 * @param {Content} [props.more] a control that loads further rows
 * @param {() => Promise<Row[]>} [props.loadAll] loads every row for the CSV file; without it, a file with `more` says that it is cut
 * @param {boolean} [props.plain] no footer, for a few rows within a record
 * @param {number} [props.pageSize]
 * @param {boolean} [props.keepsPlace] keeps its order and page in the address; for at most one table of a screen
 * @param {(rows: Row[]) => void} [props.onRowClick] is given all rows, in the order shown
 */
export function Table({ label, rows, rowKey, rowTone, empty, csv, more, loadAll, plain, pageSize = 50, ...props }) {
  const [place, setPlace] = usePlace(Boolean(props.keepsPlace));
  const order = place.order ?? props.order;
  const setPage = (/** @type {number} */ page) => setPlace({ ...place, page });
  if (!rows.length && !more) return empty ?? html`<${Empty} title=${t("table.empty")} />`;
  const all = props.columns.filter((column) => column !== false);
  const columns = all.filter(({ exportOnly }) => !exportOnly);
  const ordered = sorted(rows, props.columns, order);
  const pages = Math.max(1, Math.ceil(rows.length / pageSize));
  const page = Math.min(place.page, pages - 1);

  /** @type {(column: Column<Row>) => Content} */
  const heading = (column) => {
    const at = props.columns.indexOf(column);
    const isCurrent = order !== undefined && order.column === at;
    const direction = isCurrent ? (order.descending ? "descending" : "ascending") : undefined;
    const sort = () => {
      const descending = isCurrent ? !order.descending : Boolean(column.type);
      setPlace({ order: { column: at, descending }, page: 0 });
    };
    return html`<${Heading} column=${column} direction=${direction} onSort=${column.value && rows.length > 1 && sort} />`;
  };
  /** @type {(column: Column<Row>, content: Content) => Content} */
  const cell = (column, content) =>
    html`<td class=${column.type && `cell-${column.type}`} data-title=${column.title}><div>${content}</div></td>`;
  /** @type {(row: Row, at: number) => Content} */
  const line = (row, at) => html`
    <tr key=${rowKey?.(row) ?? at} class=${classes(rowTone?.(row) && `marked tone-${rowTone(row)}`)}>
      ${columns.map((column) => cell(column, cellOf(column, row)))}
    </tr>
  `;
  const isCut = more && !loadAll;
  const download = async () => {
    const exported = loadAll ? sorted(await loadAll(), props.columns, order) : ordered;
    exportCsv(`${csv ?? label}${isCut ? "-incomplete" : ""}`, all, exported);
  };
  const hasTotals = columns.some(({ total }) => total !== undefined);
  const footer = html`
    <div class="table-foot">
      <span>${t("table.rows", { n: decimal(rows.length) + (more ? "+" : "") })}</span>
      ${more}
      <span class="spacer"></span>
      ${pages > 1 && html`<${Pager} page=${page} pages=${pages} onPage=${setPage} />`}
      <${ActionButton} small variant="quiet" icon="download" action=${download}>${isCut ? t("table.csv_cut") : "CSV"}<//>
    </div>
  `;
  return html`
    ${Boolean(more) && place.order && html`<p class="card-note" data-partly-sorted>${t("table.partly_sorted", { n: decimal(rows.length) })}</p>`}
    <div class="table-scroll" tabindex="0" role="group" aria-label=${label}>
      <table class="table">
        <thead><tr>${columns.map(heading)}</tr></thead>
        <tbody onClick=${() => props.onRowClick?.(ordered)}>${ordered.slice(page * pageSize, (page + 1) * pageSize).map(line)}</tbody>
        ${hasTotals && html`<tfoot><tr>${columns.map((column) => cell(column, column.total))}</tr></tfoot>`}
      </table>
    </div>
    ${(!plain || pages > 1) && footer}
  `;
}

// The goods editor: one line for each item, worked like a spreadsheet.
//
// ### The goods editor
//
// - Enter, Shift+Enter and the arrow keys move between rows. Ctrl+D copies a value into the empty cells below it.
// - Cells that you paste from Excel, without headings, fill the columns to the right and add rows. Origins, units and
//   masses are read as in [spreadsheets](docs/reference/spreadsheets.md). You must correct an unknown spelling, or an
//   ambiguous mass such as `1,250 t`.
// - A total follows its items until you type another figure into it.
// - *Use codes from your earlier declarations* fills in the tariff code that you gave the same description before. It
//   looks at your last 200 declarations, except those with a separate goods list, and skips a description for which you
//   have used two codes.
// - If you change a party's name, the first six digits of a tariff code, or a value, the form removes the details that
//   depended on it. It lists them, and one button puts them back.

import { countryName, countryOptions } from "../../core/countries.js";
import { decimal, mass } from "../../core/format.js";
import { countryOf } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { Button, classes, DecimalField, html, Notice, SelectField, unitOptions, useCheck } from "../../ui/index.js";
import { useLayoutEffect, useRef, useState } from "../../vendor/hooks.js";
import { sumOf, sumsText, valueSums } from "../clearance/figures.js";
import { withoutItem, withPrices } from "./content.js";
import { ClearedNotice, OtherFields } from "./details.js";
import {
  CLEARED,
  COLUMNS,
  cellsOf,
  filledDown,
  isFaulty,
  MAX_ITEMS,
  pasted,
  withClearedKept,
  withRememberedCodes,
} from "./items.js";

const PAGE_ROWS = 25;
const NAMED_ROWS = 12;
const MAX_QUANTITIES = 8;
const MAX_SUGGESTIONS = 300;
const QUANTITY_KINDS = ["commercial", "statutory", "supplementary"];
const IN_THE_LINE = ["hs", "description", "origin", "mass_g", "gross_mass_g", "quantities", "packages", "value"];

const pageOf = (at) => Math.floor(at / PAGE_ROWS);
const fieldOf = (at, name) => `content.goods.${at}.${name}`;

/** The line has an item's first quantity. This adds what it is stated as, and any further ones. */
function Quantities({ form, at }) {
  const quantities = form.get(fieldOf(at, "quantities")) ?? [];
  const kinds = QUANTITY_KINDS.map((value) => ({ value, label: t(`value.${value}`) }));
  const change = (all) => form.set(fieldOf(at, "quantities"), all);
  const quantity = ({ unit }, index) => {
    const field = (name, key) => ({
      form,
      name: fieldOf(at, `quantities.${index}.${name}`),
      label: `${t(key)} ${index + 1}`,
      what: t("goods.cell", { n: at + 1, what: `${t(key)} ${index + 1}` }),
    });
    return html`
      <div class="goods-quantity">
        ${index > 0 && html`<${DecimalField} ...${field("amount", "goods.quantity")} /><${SelectField} ...${field("unit", "goods.unit")} options=${unitOptions(unit)} />`}
        <${SelectField} ...${field("kind", "goods.quantity_kind")} options=${kinds} optional />
        ${index > 0 && html`<${Button} variant="quiet" icon="x" aria-label=${t("goods.remove_quantity", { n: index + 1 })} onClick=${() => change(quantities.toSpliced(index, 1))} />`}
      </div>
    `;
  };
  return html`
    ${quantities.map(quantity)}
    ${quantities.length > 0 && quantities.length < MAX_QUANTITIES && html`<div><${Button} small icon="plus" data-add="quantity" onClick=${() => change([...quantities, {}])}>${t("goods.add_quantity")}<//></div>`}
  `;
}

function Cell({ editor, at, column }) {
  const { form, setting, refusal, active, suggestions } = editor;
  const { name, Field, title, get, put, parse, props, fault } = column;
  const itemName = `content.goods.${at}`;
  const item = () => form.get(itemName);
  // Each keystroke changes the item as it was before the typing, so that typing the old code again clears nothing.
  const typing = useRef(/** @type {{ from: any, last: any } | null} */ (null));
  const set = (_, value) => {
    const from = typing.current?.last === item() ? typing.current?.from : item();
    typing.current = { from, last: put(from, value === "" ? undefined : value, setting) };
    form.set(itemName, typing.current.last);
  };
  const value = get(item(), setting);
  const inRow = (what) => what && t("goods.cell", { n: at + 1, what });
  const check = (each) => inRow(fault?.(each, item())) || refusal(fieldOf(at, name));
  const isText = ["hs", "origin", "national_code"].includes(name);
  const settle = ({ target }) => isText && set("", target.value.trim() && parse(target.value.trim(), item(), setting));
  const leave = () => {
    typing.current = null;
  };
  const isForeign = name === "value.amount" && (item().value?.currency ?? setting.currency) !== setting.currency;
  return html`
    <div class=${classes("goods-cell", isForeign && "with-unit")} data-column=${name} data-row=${at} data-title=${title(setting)}
      title=${name === "origin" && value ? countryName(value) : undefined} onChange=${settle} onfocusout=${leave}>
      <${Field} form=${form.intercepted({ get: () => item() && get(item(), setting), set })} name=${fieldOf(at, name)} label=${inRow(title(setting))}
        hideLabel check=${check} suggestions=${active?.at === at && active.name === name ? suggestions(name) : undefined} ...${props(item(), setting)} />
    </div>
  `;
}

function Row({ editor, at, isOpen, onOpen, onRemove }) {
  const { form, setting } = editor;
  const name = `content.goods.${at}`;
  const item = form.get(name);
  const { [CLEARED]: cleared, ...kept } = item;
  const hasMore =
    item.quantities?.length > 1 ||
    Object.keys(kept).some(
      (each) => !each.startsWith("#") && ![...IN_THE_LINE, "tariff_codes"].includes(each) && kept[each] !== undefined,
    ) ||
    item.tariff_codes?.some(
      ({ country, code, extension }) => extension || (country !== setting.country && code !== item.hs),
    );
  const hasError = COLUMNS.some((column) => form.errorOf(fieldOf(at, column.name)));
  return html`
    <div class=${classes("goods-row", hasError && "faulty")}>
      <span class="goods-number">${at + 1}</span>
      ${COLUMNS.map((column) => html`<${Cell} editor=${editor} at=${at} column=${column} />`)}
      <div class="goods-actions">
        <${Button} small variant="quiet" icon="chevron-down" class=${hasMore && "has-more"} data-details aria-expanded=${isOpen}
          title=${t("form.more")} aria-label=${t("goods.cell", { n: at + 1, what: t("form.more") })} onClick=${onOpen} />
        <${Button} small variant="quiet" icon="x" aria-label=${t("goods.remove", { n: at + 1 })} disabled=${!onRemove} onClick=${onRemove} />
      </div>
      ${cleared && html`<div class="goods-below"><${ClearedNotice} title=${t("cleared.item")} fields=${cleared} parent="goods" onKeep=${() => form.set(name, withClearedKept(item))} onDrop=${() => form.set(name, kept)} /></div>`}
      ${isOpen && html`<div class="goods-below goods-details form"><${Quantities} form=${form} at=${at} /><${OtherFields} form=${form} path=${name} except=${IN_THE_LINE} /></div>`}
    </div>
  `;
}

/** The cell that an event is in. */
function cellAt({ target }) {
  const { row, column } = target.closest("[data-column]")?.dataset ?? {};
  return column ? { at: Number(row), name: column } : null;
}

function Pages({ count, page, onPage }) {
  const pages = Math.ceil(count / PAGE_ROWS);
  const button = (icon, label, to) =>
    html`<${Button} small variant="quiet" icon=${icon} aria-label=${t(label)} disabled=${to < 0 || to >= pages} onClick=${() => onPage(to)} />`;
  const range = (_, at) =>
    html`<option value=${at}>${at * PAGE_ROWS + 1}–${Math.min(count, (at + 1) * PAGE_ROWS)}</option>`;
  return (
    pages > 1 &&
    html`
      <span class="goods-pages">
        ${button("chevron-left", "table.previous", page - 1)}
        <select aria-label=${t("goods.rows")} value=${page} onChange=${({ target }) => onPage(Number(target.value))}>${Array.from({ length: pages }, range)}</select>
        ${button("chevron-right", "list.next", page + 1)}
      </span>
    `
  );
}

/** Offers the codes of earlier declarations, or else says how to enter many codes at once. */
function MissingCodes({ goods, remembered, onFill }) {
  const filled = withRememberedCodes(goods, remembered);
  const found = filled.filter((item, at) => item !== goods[at]).length;
  const missing = goods.filter(({ hs, description }) => !hs && description).length;
  const fill = html`<${Button} small data-remembered onClick=${() => onFill(filled)}>${t("goods.remembered", { n: found })}<//>`;
  return (
    (found > 0 || missing > 1) &&
    html`<div class="card-section"><${Notice} title=${t("goods.uncoded", { n: missing })} action=${found > 0 && fill} /></div>`
  );
}

/** The page on screen, and a way to move the focus to any cell, also one on another page or in a new row. */
function useCursor(form, count) {
  const [chosenPage, setPage] = useState(0);
  const [target, setTarget] = useState(/** @type {{ id: string } | null} */ (null));
  useLayoutEffect(() => {
    const control = target && document.getElementById(target.id);
    control?.focus();
    if (control instanceof HTMLInputElement) control.select();
  }, [target]);
  const moveTo = (at, name) => {
    setPage(pageOf(at));
    setTarget({ id: form.idOf(fieldOf(at, name)) });
  };
  return { page: Math.min(chosenPage, pageOf(count - 1)), setPage, moveTo };
}

/** Enter and the arrow keys move within a column, Ctrl+D fills down, and copied cells are pasted as a block. */
function gridEvents({ goods, setting, moveTo, change, refuse, leave }) {
  const onKeyDown = (event) => {
    const cell = cellAt(event);
    // While Chinese is being typed, these keys choose among characters.
    if (!cell || event.isComposing || event.altKey) return;
    const arrow = event.target instanceof HTMLSelectElement ? 0 : { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const step = event.key === "Enter" ? (event.shiftKey ? -1 : 1) : arrow;
    const isFill = (event.ctrlKey || event.metaKey) && event.code === "KeyD";
    if (!step && !isFill) return;
    event.preventDefault();
    if (isFill) {
      // Leaving the field settles what was typed in it.
      event.target.blur();
      change((all) => filledDown(all, cell.at, cell.name, setting));
      moveTo(cell.at, cell.name);
    } else if (cell.at + step >= 0 && cell.at + step < goods.length) moveTo(cell.at + step, cell.name);
    else if (event.key === "Enter" && step > 0) leave();
  };
  const onPaste = (event) => {
    const [cell, text] = [cellAt(event), event.clipboardData.getData("text/plain")];
    if (!cell || !/[\t\n]/.test(text)) return;
    event.preventDefault();
    const result = pasted(goods, cell.at, cell.name, cellsOf(text), setting);
    if (result.goods) change(() => result.goods);
    else refuse(result.refusal);
  };
  return { onKeyDown, onPaste };
}

/** `refusal(name)` is what the gateway has objected to in a field, and `remembered` comes from `rememberedGoods`. */
export function GoodsEditor({ form, refusal, remembered }) {
  const { content, currency, partner } = form.values;
  const { goods } = content;
  const setting = { country: countryOf(partner), currency };
  const { page, setPage, moveTo } = useCursor(form, goods.length);
  const [active, setActive] = useState(/** @type {{ at: number, name: string } | null} */ (null));
  const [opened, setOpened] = useState(-1);
  const [pasteRefusal, refuse] = useState("");
  const adder = useRef(/** @type {HTMLElement | null} */ (null));
  const change = (update) => {
    refuse("");
    form.set("content.goods", update(form.values.content.goods));
  };
  const isWrong = (item, at) => isFaulty(item, setting) || COLUMNS.some(({ name }) => refusal(fieldOf(at, name)));
  const faultyElsewhere = () =>
    form.values.content.goods.flatMap((item, at) => (pageOf(at) !== page && isWrong(item, at) ? [at] : []));
  const error = useCheck(form, "goods", () => {
    const rows = faultyElsewhere().map((at) => at + 1);
    const named = rows.slice(0, NAMED_ROWS).join(", ") + (rows.length > NAMED_ROWS ? "…" : "");
    return rows.length > 0 && t("goods.faulty_rows", { rows: named });
  });
  const showFaulty = () => {
    setPage(pageOf(faultyElsewhere()[0]));
    // The rows register their checks when they appear.
    setTimeout(() => form.validate());
  };
  const add = () => {
    change((all) => [...all, {}]);
    moveTo(goods.length, "hs");
  };
  const remove = (at) => {
    setOpened(-1);
    setActive(null);
    form.set("content", withoutItem(form.values.content, at));
  };
  const suggestions = (name) => {
    if (name === "origin") return countryOptions().map(({ label }) => label);
    if (name !== "hs" && name !== "description") return undefined;
    return [...new Set([...remembered.values()].map((item) => item[name]))].slice(0, MAX_SUGGESTIONS);
  };
  const editor = { form, setting, refusal, active, suggestions };
  const row = (at) => html`
    <${Row} key=${at} editor=${editor} at=${at} isOpen=${opened === at} onOpen=${() => setOpened(opened === at ? -1 : at)} onRemove=${goods.length > 1 && (() => remove(at))} />
  `;
  const events = gridEvents({
    goods,
    setting,
    moveTo,
    change,
    refuse,
    leave: () => adder.current?.querySelector("button")?.focus(),
  });
  const canFill = active && active.at < goods.length - 1;
  const fillDown = () => active && change((all) => filledDown(all, active.at, active.name, setting));
  const totals = [
    t("goods.count", { n: decimal(goods.length) }),
    mass(sumOf(goods, (item) => item.mass_g)),
    sumsText(valueSums(withPrices(form.values).goods)),
  ];
  return html`
    <div class="goods" id=${form.idOf("goods")} tabindex="-1" ...${events} onfocusin=${(event) => cellAt(event) && setActive(cellAt(event))}>
      <div class="goods-row goods-head" aria-hidden="true"><span>№</span>${COLUMNS.map(({ name, title }) => html`<span data-heading=${name}>${title(setting)}</span>`)}</div>
      ${[...goods.keys()].slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS).map(row)}
      <div class="table-foot" ref=${adder}>
        <${Button} small icon="plus" data-add="goods" disabled=${goods.length >= MAX_ITEMS} onClick=${add}>${t("goods.add")}<//>
        <${Button} small icon="arrow-down" data-fill-down disabled=${!canFill} onClick=${fillDown}>${t("goods.fill_down")}<//>
        ${error && html`<${Button} small variant="danger" data-faulty onClick=${showFaulty}>${error}<//>`}
        <span class="spacer"></span>
        <span>${totals.filter(Boolean).join(" · ")}</span>
        <${Pages} count=${goods.length} page=${page} onPage=${setPage} />
      </div>
      ${pasteRefusal && html`<div class="card-section"><${Notice} tone="danger" role="alert">${pasteRefusal}<//></div>`}
      <${MissingCodes} goods=${goods} remembered=${remembered} onFill=${(all) => change(() => all)} />
      <p class="card-note goods-keys">${t("goods.keys")}</p>
    </div>
  `;
}

// The goods of a declaration as an editable table, with errors by row.

import { decimal, mass, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import {
  Button,
  classes,
  DecimalField,
  html,
  MassField,
  MoneyField,
  NumberField,
  plainLabel,
  SelectField,
  TextField,
  useCheck,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { UNITS, unitText } from "../clearance/goods.js";
import { withoutItem } from "./content.js";

const PAGE_ROWS = 20;
const MAX_ITEMS = 999;
const NAMED_ROWS = 12;
const HS_PATTERN = "^[0-9]{6}([0-9]{4})?$";
const MAX_QUANTITIES = 8;
const QUANTITY_KINDS = ["commercial", "statutory", "supplementary"];

/** The paths, within an item, of the fields that its row has. */
export const cellsOf = (item) => [
  ...["hs", "description", "mass_g", "gross_mass_g", "packages", "value.amount"],
  ...(item.quantities ?? []).flatMap((_, at) => [`quantities.${at}.amount`, `quantities.${at}.unit`]),
];
const isBelowNet = ({ mass_g, gross_mass_g }) => gross_mass_g < mass_g;

const total = (goods, value) =>
  goods.reduce((sum, item) => sum + (typeof value(item) === "number" ? value(item) : 0), 0);
export const netMassOf = (goods) => total(goods, (item) => item.mass_g);
export const totalValueOf = (goods, currency) =>
  total(goods, ({ value }) => ((value?.currency ?? currency) === currency ? value?.amount : 0));

/** The checks of the fields, for rows on other pages too. `refusal(name)` is what the gateway has objected to. */
function isFaulty(item, name, refusal) {
  const isText = [item.mass_g, item.gross_mass_g, item.packages, item.value?.amount].some(
    (value) => typeof value === "string",
  );
  const isIncomplete = !new RegExp(HS_PATTERN).test(item.hs ?? "") || !item.description?.trim() || item.mass_g === 0;
  const isUncounted = item.quantities?.some(({ amount, unit }) => typeof amount !== "string" || !unit);
  const isRefused = cellsOf(item).some((cell) => refusal(`${name}.${cell}`));
  return isText || isIncomplete || isUncounted || isBelowNet(item) || isRefused;
}

/** An item's gross mass and its quantities in other units, which national declarations state. */
function Measures({ item, cell, onQuantities }) {
  const { quantities = [] } = item;
  const kinds = QUANTITY_KINDS.map((value) => ({ value, label: t(`value.${value}`) }));
  const quantity = ({ unit }, at) => {
    const units = [...new Set([...UNITS, unit])].filter(Boolean).map((value) => ({ value, label: unitText(value) }));
    return html`
      <div class="goods-quantity">
        ${cell(DecimalField, `quantities.${at}.amount`, t("field.quantities.amount"))}
        ${cell(SelectField, `quantities.${at}.unit`, t("field.unit"), { options: units })}
        ${cell(SelectField, `quantities.${at}.kind`, t("goods.quantity_kind"), { options: kinds, optional: true })}
        <${Button} variant="quiet" icon="x" aria-label=${t("goods.remove_quantity", { n: at + 1 })} onClick=${() => onQuantities(quantities.toSpliced(at, 1))} />
      </div>
    `;
  };
  return html`
    <div class="goods-measures">
      ${cell(MassField, "gross_mass_g", plainLabel("gross_mass_g"), { optional: true, min: 1 }, () => isBelowNet(item) && t("goods.below_net"))}
      <div class="goods-quantities">
        ${quantities.map(quantity)}
        <${Button} small variant="quiet" icon="plus" data-add="quantity" disabled=${quantities.length >= MAX_QUANTITIES}
          onClick=${() => onQuantities([...quantities, {}])}>${t("goods.add_quantity")}<//>
      </div>
    </div>
  `;
}

function Row({ form, at, refusal, onRemove }) {
  const name = `content.goods.${at}`;
  const item = form.get(name);
  // Once they are on screen, the measures stay while they are being retyped.
  const [wasMeasured, setMeasured] = useState(false);
  const isMeasured = wasMeasured || "gross_mass_g" in item || item.quantities?.length > 0;
  if (isMeasured && !wasMeasured) setMeasured(true);
  const inRow = (what) => what && t("goods.cell", { n: at + 1, what });
  const cell = (Field, path, title, props = {}, fault = () => "") => {
    const check = () => inRow(fault()) || refusal(`${name}.${path}`);
    return html`
      <div class="goods-cell" data-title=${title}>
        <${Field} form=${form} name="${name}.${path}" label=${inRow(title)} hideLabel check=${check} ...${props} />
      </div>
    `;
  };
  const currency = form.get(`${name}.value.currency`) ?? form.values.currency;
  return html`
    <div class=${classes("goods-row", cellsOf(item).some((each) => form.errorOf(`${name}.${each}`)) && "faulty")}>
      <span class="goods-number">${at + 1}</span>
      ${cell(TextField, "hs", t("goods.hs"), { pattern: HS_PATTERN })}
      ${cell(TextField, "description", t("field.description"), { maxLength: 1024 })}
      ${cell(MassField, "mass_g", t("goods.net"), { optional: true, min: 1 })}
      ${cell(NumberField, "packages", t("field.packages"), { optional: true })}
      ${cell(MoneyField, "value.amount", t("field.value"), { optional: true, currency })}
      <div class="goods-actions">
        ${!isMeasured && html`<${Button} variant="quiet" icon="scale" data-measure title=${t("goods.measures")} aria-label=${inRow(t("goods.measures"))} onClick=${() => setMeasured(true)} />`}
        <${Button} variant="quiet" icon="x" aria-label=${t("goods.remove", { n: at + 1 })} disabled=${!onRemove} onClick=${onRemove} />
      </div>
      ${isMeasured && html`<${Measures} item=${item} cell=${cell} onQuantities=${(all) => form.set(`${name}.quantities`, all)} />`}
    </div>
  `;
}

export function GoodsTable({ form, refusal }) {
  const { content, currency } = form.values;
  const { goods } = content;
  const [chosenPage, setPage] = useState(0);
  const pages = Math.ceil(goods.length / PAGE_ROWS);
  const page = Math.min(chosenPage, pages - 1);
  const pageOf = (at) => Math.floor(at / PAGE_ROWS);
  const faultyElsewhere = () =>
    goods.flatMap((item, at) => (pageOf(at) !== page && isFaulty(item, `content.goods.${at}`, refusal) ? [at] : []));
  const error = useCheck(form, "goods", () => {
    const rows = faultyElsewhere().map((at) => at + 1);
    return (
      rows.length > 0 &&
      t("goods.faulty_rows", { rows: rows.slice(0, NAMED_ROWS).join(", ") + (rows.length > NAMED_ROWS ? "…" : "") })
    );
  });
  const showFaulty = () => {
    setPage(pageOf(faultyElsewhere()[0]));
    // The rows register their checks when they appear.
    setTimeout(() => form.validate());
  };
  const add = () => {
    form.set("content.goods", [...goods, {}]);
    setPage(pageOf(goods.length));
  };
  const row = (at) => html`
    <${Row} key=${at} form=${form} at=${at} refusal=${refusal} onRemove=${goods.length > 1 && (() => form.set("content", withoutItem(content, at)))} />
  `;
  const titles = ["goods.hs", "field.description", "goods.net", "field.packages", "field.value"];
  const pageButton = (icon, label, to) =>
    html`<${Button} small variant="quiet" icon=${icon} aria-label=${t(label)} disabled=${to < 0 || to >= pages} onClick=${() => setPage(to)} />`;
  return html`
    <div class="goods" id=${form.idOf("goods")} tabindex="-1">
      <div class="goods-row goods-head" aria-hidden="true"><span>№</span>${titles.map((title) => html`<span>${t(title)}</span>`)}</div>
      ${[...goods.keys()].filter((at) => pageOf(at) === page).map(row)}
      <div class="table-foot">
        <${Button} small icon="plus" data-add="goods" disabled=${goods.length >= MAX_ITEMS} onClick=${add}>${t("goods.add")}<//>
        ${error && html`<${Button} small variant="danger" data-faulty onClick=${showFaulty}>${error}<//>`}
        <span class="spacer"></span>
        <span>${t("goods.totals", { n: decimal(goods.length), mass: mass(netMassOf(goods)), value: money({ amount: totalValueOf(goods, currency), currency }) })}</span>
        ${pages > 1 && html`${pageButton("chevron-left", "table.previous", page - 1)}<span>${page + 1} / ${pages}</span>${pageButton("chevron-right", "list.next", page + 1)}`}
      </div>
    </div>
  `;
}

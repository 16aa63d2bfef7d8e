// Shows how a file was read: its control totals, and for a spreadsheet the grid, the result and the confirmation.

import { currencyDigits, decimal, mass, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { Button, Card, html, messageSentence, Notice } from "../../ui/index.js";
import { withUnitNames } from "../../ui/message.js";
import { quantityText } from "../../ui/payload.js";
import { useLayoutEffect, useRef } from "../../vendor/hooks.js";
import { fileOf, SheetGrid } from "./grid.js";
import { withListName } from "./lists.js";

const CONFIRM = "sheet.confirm";
const NO_UNIT = "sheet.no_unit"; // the grid has a chooser for it
const SHOWN_ITEMS = 8;

const sentence = (message) => messageSentence(message, message.text);

function Question({ question, lists, answer }) {
  const reading = ({ label, answers }) =>
    html`<li><${Button} small onClick=${() => answer(answers)}>${withUnitNames(sentence(label))}<//></li>`;
  return html`
    <div>
      <p>${sentence(question)} <span class="small muted">${withListName(question.path, lists)}</span></p>
      ${question.readings.length > 0 && html`<ul class="readings actions">${question.readings.map(reading)}</ul>`}
    </div>
  `;
}

function Result({ report: { sheets, payload } }) {
  const facts = sheets.flatMap(({ header }) => header);
  const isFirst = (fact) => fact === facts.find(({ field, text }) => field === fact.field && text === fact.text);
  const fact = ({ name, text, path }) =>
    html`<li>${sentence(name)}: <strong>${text}</strong> <span class="muted">${path}</span></li>`;
  const item = ({ description, hs, quantities = [], gross_mass_g, value }) => {
    const figures = [hs, ...quantities.map(quantityText), mass(gross_mass_g), value && money(value)];
    return html`<li><strong class="clamped">${description}</strong> ${figures.filter(Boolean).join(" · ")}</li>`;
  };
  const goods = payload.content.goods ?? [];
  return html`
    <h3>${t("lodge.sheet.result")}</h3>
    ${facts.length > 0 && html`<ul class="sheet-header small">${facts.filter(isFirst).map(fact)}</ul>`}
    <ol class="sheet-items small">${goods.slice(0, SHOWN_ITEMS).map(item)}</ol>
    ${goods.length > SHOWN_ITEMS && html`<p class="hint">${t("lodge.sheet.first", { shown: SHOWN_ITEMS, all: goods.length })}</p>`}
  `;
}

/** Write the figures of a total, such as `800 H87 + 2 SET (2/3)`, like those of the items. */
const totalText = (name, text) =>
  text.replace(/(\d+(?:\.\d+)?) (\w+)/g, (_, amount, unit) => {
    if (unit === "kg") return t("unit.kg", { n: decimal(amount) });
    if (name !== "value") return quantityText({ amount, unit });
    const [whole, fraction = ""] = amount.split(".");
    return `${decimal(`${whole}.${fraction.padEnd(currencyDigits(unit), "0")}`)} ${unit}`;
  });

function ControlTotals({ totals }) {
  const row = ({ name, declared, sum_of_items: sum, stated }) => html`
    <tr data-total=${name}>
      <th scope="row">${messageSentence({ code: `sheet.is_${name}`, params: {} }, name)}</th>
      ${[declared, sum, stated].map((figure) => html`<td>${totalText(name, figure) || "—"}</td>`)}
    </tr>
  `;
  const titles = [t("lodge.control"), t("lodge.control.read"), t("lodge.control.items"), t("lodge.control.stated")];
  return html`
    <div class="sheet control-totals" role="region" tabindex="0" aria-label=${t("lodge.control")}>
      <table>
        <thead><tr>${titles.map((title) => html`<th scope="col">${title}</th>`)}</tr></thead>
        <tbody>${totals.map(row)}</tbody>
      </table>
    </div>
  `;
}

function Confirmation({ report: { questions, sheets }, lists, answer }) {
  const doubts = questions.flatMap((each) => each.doubts);
  const others = questions.filter(({ code }) => code !== CONFIRM);
  const isIncomplete =
    others.length > 0 ||
    sheets.some(({ layout }) => Object.entries(layout).some(([key, text]) => key.startsWith("units.") && !text));
  const show = (question) => html`<${Question} question=${question} lists=${lists} answer=${answer} />`;
  return html`
    ${others.filter(({ code }) => code !== NO_UNIT).map((each) => html`<${Notice} tone="danger">${show(each)}<//>`)}
    ${doubts.length > 0 && html`<${Notice} tone="warning"><div class="sheet-doubts">${doubts.map(show)}</div><//>`}
    <${Button} variant="primary" id="confirm-layout" disabled=${isIncomplete} onClick=${() => answer({ confirm: "yes" })}>${t("lodge.sheet.confirm")}<//>
    ${isIncomplete && html`<p class="hint">${t("lodge.sheet.open")}</p>`}
  `;
}

/** `answer` adds answers and reads the file again; `reset` reads it without any. */
export function FileReading({ reading: { file, lists, report, saved, given, isOpen }, answer, reset, busy }) {
  const { sheets, totals } = report;
  // A control loses the focus while it is disabled.
  const focused = useRef(/** @type {any} */ (null));
  useLayoutEffect(() => {
    if (busy) return;
    if (document.activeElement === document.body) focused.current?.focus({ preventScroll: true });
    focused.current = null;
  }, [busy]);
  const panes = useRef(/** @type {any} */ (null));
  useLayoutEffect(() => {
    if (isOpen) panes.current?.querySelector(".sheet-grid").scrollIntoView({ block: "nearest" });
  }, [file]);
  const change = (answers) => {
    focused.current ??= document.activeElement;
    answer(answers);
  };
  if (!sheets.length)
    return (
      totals.length > 0 &&
      html`<${Card} title=${t("lodge.sheet")} class="file-reading"><${ControlTotals} totals=${totals} /><//>`
    );
  const isRemembered = Object.keys(saved).length > 0;
  const forget = html`<${Button} small id="forget-answers" disabled=${busy} onClick=${reset}>${t("lodge.sheet.forget")}<//>`;
  const files = [...(report.format === "tabular" ? [file] : []), ...lists];
  const grid = (sheet) => {
    const name = files[Number(fileOf(sheet).replace(/\D/g, "") || 1) - 1]?.name;
    return html`<${SheetGrid} key="${name} ${sheet.prefix}" sheet=${sheet} sheets=${sheets} name=${name} given=${given} isOpen=${isOpen} answer=${change} />`;
  };
  return html`
    <${Card} title=${t("lodge.sheet")} class="file-reading" actions=${(isRemembered || Object.keys(given).length > 0) && forget}>
      ${isOpen ? html`<p role="alert">${t("lodge.sheet.questions")}</p>` : isRemembered && html`<p>${t("lodge.sheet.remembered")}</p>`}
      <fieldset ref=${panes} class="sheet-panes" disabled=${busy} aria-busy=${busy}>
        <div class="sheet-grids">${sheets.map(grid)}</div>
        <div class="sheet-result">
          <${Result} report=${report} />
          <${ControlTotals} totals=${totals} />
          ${isOpen && html`<${Confirmation} report=${report} lists=${lists} answer=${change} />`}
        </div>
      </fieldset>
    <//>
  `;
}

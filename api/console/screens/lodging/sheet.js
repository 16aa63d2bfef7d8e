// Shows how a file was read: its control totals, and for a spreadsheet the open questions and each column's meaning.

import { decimal } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { Button, Card, classes, html, messageSentence, messageText, Notice } from "../../ui/index.js";

const storageKey = (layout) => `comity.sheet.${layout}`;

/** Return the answers that this browser has for these headings, marked so that they only settle the same questions. */
export function savedAnswers(layout) {
  try {
    const stored = (layout && JSON.parse(localStorage.getItem(storageKey(layout)) ?? "null")) || {};
    return Object.fromEntries(Object.entries(stored).map(([key, text]) => [`saved.${key}`, text]));
  } catch {
    return {};
  }
}

/** Keep the answers about all the files of a consignment. The form has the parties and the countries itself. */
export function saveAnswers(layout, layouts) {
  if (!layout) return;
  const entries = layouts.flatMap((each) => Object.entries(each.answers));
  const answers = Object.fromEntries(entries.filter(([key]) => !/^(supplier$|buyer$|fields\.)/.test(key)));
  if (Object.keys(answers).length) localStorage.setItem(storageKey(layout), JSON.stringify(answers));
  else localStorage.removeItem(storageKey(layout));
}

const sentence = (message) => messageSentence(message, message.text);

const FIGURE = /\d+(\.\d+)?/g;

/** The importer writes these masses in English, where 12,000 is what a Russian reader takes for twelve. */
const questionText = (question) =>
  question.code === "sheet.ask_mass_unit"
    ? sentence(question).replace(/\d[\d,.]*(?= kg)/g, (figure) => decimal(figure.replaceAll(",", "")))
    : sentence(question);

function Question({ question, answer, busy }) {
  // Totals help to choose only if their figures differ, which those of two currencies do not.
  const areTelling = new Set(question.readings.map(({ totals }) => String(totals?.text.match(FIGURE)))).size > 1;
  const reading = ({ label, totals, answers }) => html`
    <li>
      <${Button} small disabled=${busy} onClick=${() => answer(answers)}>${messageText(label, label.text)}<//>
      ${totals && areTelling && html`<span class="small">${sentence(totals).replace(FIGURE, (figure) => decimal(figure))}</span>`}
    </li>
  `;
  return html`
    <${Notice} tone="warning">
      <p><strong>${questionText(question)}</strong> <span class="small muted">${question.path}</span></p>
      <ul class=${classes("readings", !areTelling && "actions")}>${question.readings.map(reading)}</ul>
    <//>
  `;
}

function Sheet({ sheet, answer, busy }) {
  const choose = (column, meaning) => {
    // Only descriptions may fill several columns, so the column that had this meaning loses it.
    const others = sheet.columns.filter(
      (each) => each.meaning === meaning && !["none", "description"].includes(meaning),
    );
    answer({ ...Object.fromEntries(others.map(({ key }) => [key, "none"])), [column.key]: meaning });
  };
  const chooser = (column) => html`
    <td>
      <select aria-label=${t("lodge.sheet.meaning", { column: column.letter })} value=${column.meaning} disabled=${busy}
        onChange=${(event) => choose(column, event.currentTarget.value)}>
        ${Object.entries(sheet.meanings).map(([name, text]) => html`<option value=${name}>${messageText(text, text.text)}</option>`)}
      </select>
    </td>
  `;
  const unread = (at) => (sheet.columns[at].meaning === "none" ? "muted" : undefined);
  const heading = ({ letter, heading: text, hidden }, at) =>
    html`<th scope="col" class=${unread(at)}>${letter} · ${text}${hidden && ` (${t("lodge.sheet.hidden")})`}</th>`;
  const row = ({ number, role, role_name: name, cells }) => html`
    <tr data-role=${role}>
      <th scope="row">${number} · ${messageText(name, name.text)}</th>
      ${cells.map((text, at) => html`<td class=${unread(at)}>${text}</td>`)}
    </tr>
  `;
  const shown = sheet.rows.filter(({ role }) => role === "item").length;
  const fact = ({ name, text, path }) =>
    html`<li>${sentence(name)}: <strong>${text}</strong> <span class="muted">${path}</span></li>`;
  return html`
    ${sheet.header.length > 0 && html`<ul class="sheet-header small">${sheet.header.map(fact)}</ul>`}
    <div class="sheet" role="region" tabindex="0" aria-label=${sheet.name || t("lodge.sheet")}>
      <table>
        ${sheet.name && html`<caption>${sheet.name}</caption>`}
        <thead><tr><td></td>${sheet.columns.map(chooser)}</tr><tr><td></td>${sheet.columns.map(heading)}</tr></thead>
        <tbody>${sheet.rows.map(row)}</tbody>
      </table>
    </div>
    ${shown < sheet.items && html`<p class="hint">${t("lodge.sheet.first", { shown, all: sheet.items })}</p>`}
  `;
}

function ControlTotals({ totals }) {
  const row = ({ name, declared, sum_of_items: sum, stated }) => html`
    <tr data-total=${name}>
      <th scope="row">${messageSentence({ code: `sheet.is_${name}`, params: {} }, name)}</th>
      ${[declared, sum, stated].map((figure) => html`<td>${figure || "—"}</td>`)}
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

/** `answer` adds answers and reads the file again; `reset` reads it without any. */
export function FileReading({ reading: { report, answers, isRemembered }, answer, reset, busy }) {
  const { questions, sheets, totals } = report;
  if (!sheets.length && !totals.length) return null;
  const given = Object.entries(answers)
    .filter(([key]) => !key.startsWith("saved.basis."))
    .map(([key, text]) => `${key.replace(/^saved\./, "")} = ${text}`);
  const forget = html`<${Button} small id="forget-answers" disabled=${busy} onClick=${reset}>${t("lodge.sheet.forget")}<//>`;
  return html`
    <${Card} title=${t("lodge.sheet")} class="file-reading" actions=${given.length > 0 && forget}>
      ${isRemembered && html`<${Notice} tone="warning" title=${t("lodge.sheet.remembered")}>${given.join("; ")}<//>`}
      ${questions.length > 0 && html`<p role="alert">${t("lodge.sheet.questions")}</p>`}
      ${questions.map((question) => html`<${Question} question=${question} answer=${answer} busy=${busy} />`)}
      ${sheets.map((sheet) => html`<${Sheet} sheet=${sheet} answer=${answer} busy=${busy} />`)}
      ${!questions.length && html`<${ControlTotals} totals=${totals} />`}
    <//>
  `;
}

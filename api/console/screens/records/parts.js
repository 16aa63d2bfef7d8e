// Parts that the pages of all contracts use: reasons, history, and whose turn it is.

import { lifterIn } from "../../../verify/alarms.js";
import { authorities, countryOf } from "../../core/gateway.js";
import { hasWord, pair, t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { useObservable } from "../../core/observable.js";
import { isUnsettled, outbox } from "../../core/outbox.js";
import { readReason } from "../../core/reasons.js";
import { authorityName, eventName } from "../../core/terms.js";
import { Button, Card, EntryLink, html, Time } from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";

const RECENT_STATEMENTS = 8;

/** A signed reason: its code in the reader's language, and the author's own words as a quotation. */
export function Reason({ text, code }) {
  const read = readReason(text ?? "");
  const translated = code && code !== "other" && hasWord(`reason.${code}`) ? t(`reason.${code}`) : read.translated;
  return html`
    ${translated && html`<span class="reason">${translated}</span>`}
    ${read.remark && html`<span class="remark">${read.remark}</span>`}
  `;
}

/** The authority of a participant. Ids start with the authority's name or its country. */
export const sideOf = (participant) =>
  authorities().find(({ name, country }) => [name, country.toLowerCase()].includes(participant.split("/")[0]))?.name;

/** Put two authorities into the network's order, so that each keeps its column in both directions. */
export const inOrder = (...sides) =>
  authorities()
    .map(({ name }) => name)
    .filter((name) => sides.includes(name))
    .sort()
    .reverse();

/** Say who must act next. Waiting for a truck is nobody's turn. */
export function turnText(tasks) {
  if (tasks.some(({ mine }) => mine)) return t("turn.yours");
  const sides = new Set(tasks.filter(({ by }) => countryOf(by)).map(({ by }) => authorityName(by)));
  return sides.size ? t("turn.other", { name: [...sides].join(", ") }) : t("turn.nobody");
}

/** For a prediction: whose turn it will be, if anybody's but the user's. */
export const nextText = (tasks) =>
  !tasks.some(({ mine }) => mine) && tasks.some(({ by }) => countryOf(by)) ? turnText(tasks) : "";

/** @returns {[string, string]} */
export const declarantOf = ({ declarant }) => [t("role.declarant"), participantName(declarant)];

/** The title of a note that recalls a crossing, gives its result, or acknowledges that. */
function recallTitle(id, notes) {
  const note = notes.find(({ statement }) => statement === id);
  const recalling = notes.filter(({ role }) => role === "recalled_crossing");
  if (recalling.includes(note)) return t("recall.noted");
  const state = { satisfactory: "cleared", findings: "adverse" }[note?.result] ?? "settled";
  if (recalling.some(({ statement }) => statement === note?.settles))
    return pair(t("recall.title"), t(`recall.state.${state}`));
  return (
    recalling.some((each) => each.sha256 === note?.sha256 && each.authority !== note.authority) &&
    t("recall.acknowledged")
  );
}

function Statement({ statement: { id, kind, iss, block_time_ms, payload }, notes }) {
  const texts = [payload.reason, ...(payload.reasons ?? []), payload.note].filter((each) => typeof each === "string");
  const [first, ...others] = texts;
  const lifter = kind === "escort.note" && lifterIn(payload, payload.sha256?.hex ?? payload.sha256);
  return html`
    <li>
      <${EntryLink} id=${id}><strong>${recallTitle(id, notes) || eventName(kind)}</strong><//>
      <span class="small muted"><${Time} ms=${block_time_ms} /> · <span title=${iss}>${participantName(iss)}</span></span>
      ${lifter && html`<span>${t("timeline.hold_lifted", { name: participantName(lifter) })}</span>`}
      <${Reason} text=${first} code=${payload.reason_code} />
      ${others.map((text) => html`<${Reason} text=${text} />`)}
    </li>
  `;
}

/** A record's statements, newest first, without automatic position reports. */
export function History({ history, notes }) {
  const [isComplete, setComplete] = useState(false);
  const all = history.filter(({ kind }) => kind !== "escort.position").reverse();
  const shown = isComplete ? all : all.slice(0, RECENT_STATEMENTS);
  const more = html`<${Button} small variant="quiet" onClick=${() => setComplete(true)}>${t("record.show_all")}<//>`;
  return html`
    <${Card} id="history" title=${t("record.history")} count=${all.length} actions=${shown.length < all.length && more}>
      <ol class="timeline">${shown.map((statement) => html`<${Statement} key=${statement.id} statement=${statement} notes=${notes} />`)}</ol>
    <//>
  `;
}

/** A table with one column for each authority. `rows` are `[label, (authority) => cell]`; empty rows are left out. */
export function Comparison({ sides, rows }) {
  const filled = rows
    .filter(Boolean)
    .map(([label, cell]) => ({ label, cells: sides.map(cell) }))
    .filter(({ cells }) => cells.some((cell) => cell && cell.length !== 0));
  const row = ({ label, cells }) =>
    html`<tr><th scope="row">${label}</th>${cells.map((cell) => html`<td>${cell && cell.length !== 0 ? cell : "—"}</td>`)}</tr>`;
  return html`
    <table class="table compare">
      <thead><tr><td></td>${sides.map((side) => html`<th scope="col">${authorityName(side)}</th>`)}</tr></thead>
      <tbody>${filled.map(row)}</tbody>
    </table>
  `;
}

/** Whether a decision about this record has been signed here, and is still being sent. */
export const useIsSigned = (subject) =>
  useObservable(outbox).some((entry) => entry.subject === subject && isUnsettled(entry));

// What the screens of a recall share, and the cards that other screens show of recalls.

import { useData } from "../../core/data.js";
import { dateTime, decimal } from "../../core/format.js";
import { getAll } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { href } from "../../core/router.js";
import { Button, Card, ErrorNotice, html, Notice, Review, Table } from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { tripColumns } from "../fleet/trips.js";

/** A movement's notes that are still open in a recall. */
export const recallingNotes = ({ notes }) =>
  (notes ?? []).filter(({ role, pending }) => role === "recalled_crossing" && pending);

export function crossingColumns() {
  const { vehicle, mrn, planned } = tripColumns();
  return [vehicle, mrn, planned];
}

export const periodText = ({ from_ms, until_ms }) =>
  html`<span class="nowrap">${dateTime(from_ms) || "…"}</span> – <span class="nowrap">${Number.isSafeInteger(until_ms) ? dateTime(until_ms - 1) : "…"}</span>`;

export const Incomplete = () => html`<${Notice} tone="warning">${t("recall.incomplete")}<//>`;

/** The rows that are ticked, a column of checkboxes, and buttons that tick all or none. The form keeps the ticks. */
export function choiceOf(form, rows, isChosenAtFirst) {
  const offered = new Set(rows);
  const isChosen = (row) => form.get(`ticks.${row.mrn}`) ?? isChosenAtFirst(row);
  const tickAll = (value) => form.set("ticks", Object.fromEntries(rows.map(({ mrn }) => [mrn, value])));
  const cell = (row) =>
    offered.has(row) &&
    html`<input type="checkbox" aria-label=${row.mrn} checked=${isChosen(row)} onChange=${({ target }) => form.set(`ticks.${row.mrn}`, target.checked)} />`;
  const buttons = html`
    <${Button} small data-all onClick=${() => tickAll(true)}>${t("recall.choose_all")}<//>
    <${Button} small data-none onClick=${() => tickAll(false)}>${t("recall.choose_none")}<//>
  `;
  return { chosen: rows.filter(isChosen), column: { title: t("recall.chosen"), cell }, buttons };
}

/** One review for many notes. `onSign` is given a function that shows how many are done. */
export function BatchReview({ action, rows, columns = crossingColumns(), danger, onSign, onBack, children }) {
  const [done, setDone] = useState(0);
  return html`
    <${Card}>
      <${Review} action=${action} danger=${danger} onSign=${() => onSign(setDone)} onBack=${onBack}>
        ${children}
        ${rows.length > 0 && html`<${Table} label=${action} columns=${columns} rows=${rows} pageSize=${5} />`}
        <p role="status">${done > 0 && t("recall.progress", { n: decimal(done), total: decimal(rows.length) })}</p>
      <//>
    <//>
  `;
}

function noteTitle(note, tasks) {
  if (note.role === "recall") {
    const isOpen = tasks.some(({ code, about }) => about === note.statement && code !== "recall_unacknowledged");
    return html`<a class="record-link" href=${href("recall", note.statement)}>${t(isOpen ? "recall.open" : "recall.closed")}</a>`;
  }
  const result = note.pending ? "pending" : note.result;
  return [word("timeline.note", note.kind), result && word("remark.note", result)].filter(Boolean).join(": ");
}

/** A participant's notes, without those that only close or acknowledge a recall. */
export function ParticipantNotes({ notes = [], tasks }) {
  const rows = notes.filter(({ role }) => role !== "recall_reply").toReversed();
  const columns = [
    { title: t("entry.time"), type: "time", value: (note) => note.recorded_ms },
    { title: t("field.kind"), cell: (note) => noteTitle(note, tasks) },
    { title: t("field.note"), value: (note) => note.note },
    { title: t("entry.by"), value: (note) => participantLabel(note.by) },
  ];
  const tone = (note) => (note.pending || note.result === "findings") && "warning";
  return (
    rows.length > 0 &&
    html`<${Card} id="notes" title=${t("field.notes")} flush><${Table} plain label=${t("field.notes")} columns=${columns} rows=${rows} rowTone=${tone} /><//>`
  );
}

/** A recalled truck has no task of its own, although a decision is pending. */
export const recalledTitle = ({ record, tasks }) =>
  tasks.length === 0 && recallingNotes(record).length > 0 ? t("recall.open") : undefined;

export const adverseRecalls = (tasks) =>
  tasks.filter(({ code, mine }) => mine && code === "recall_adverse").map(({ about }) => about);

export const recallButton = (id) =>
  html`<${Button} small data-recall href=${href("recall", id)}>${t("recall.show")}<//>`;

export function RecallNotices({ view: { record, tasks }, caller }) {
  const notice = (id, text) =>
    html`<${Notice} tone="warning" action=${caller.seesAll && recallButton(id)}>${t(text)}<//>`;
  return [
    ...recallingNotes(record).map(({ sha256 }) => notice(sha256, "recall.of_truck")),
    ...adverseRecalls(tasks).map((id) => notice(id, "recall.adverse_task")),
  ];
}

export function RecalledTrips() {
  const load = () => getAll("v1/fleet/recalled", "trips");
  const { data, error } = useData("recalled-trips", { load, every_ms: 60_000 });
  if (!data?.length) return html`<${ErrorNotice} error=${error} />`;
  return html`
    <${Card} id="recalled" flush title=${t("recall.trips")} count=${data.length}>
      <${Table} label=${t("recall.trips")} csv="recalled-trips" columns=${crossingColumns()} rows=${data} pageSize=${5} />
      <p class="card-note">${t("recall.trips.about")}</p>
    <//>
  `;
}

// Fills in a declaration's form from the files that are dropped on it.

import { get, query } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { Button, DropZone, html, Notice, plainLabel, useAction, useCheck } from "../../ui/index.js";
import { useRef, useState } from "../../vendor/hooks.js";
import { ONWARD_SUFFIXES } from "../journeys/onward.js";
import { OtherEncoding, UnreadableFile } from "../records/unreadable.js";
import { imported, replacedEntries, withEdits, withoutFile } from "./content.js";
import { forgetLayouts, readWithSaved, saveLayouts, storeLayouts } from "./layouts.js";
import { areOneConsignment, requestBody, sortDropped } from "./lists.js";
import { Remarks } from "./review.js";
import { LODGE, SLOW_MS } from "./sealing.js";
import { FileReading } from "./sheet.js";

/** @typedef {{ files: File[], encoding?: string, isJoined?: boolean, isRecoded?: boolean }} Dropped */

/** The entries return as they were when the layout was opened, so anything typed meanwhile would be lost. */
export const areEntriesSetAside = (values) => Boolean(values.unconfirmed?.beforeReading);

function Attached({ form }) {
  const { original, lists = [] } = form.values;
  if (!original) return null;
  const name = namesOf([original, ...lists]);
  const detach = () => form.replace({ ...form.values, original: undefined, lists: undefined });
  const action = html`<${Button} small onClick=${detach}>${t("lodge.detach")}<//>`;
  return html`<${Notice} tone="success" title=${t("lodge.imported", { name })} action=${action}>${t("lodge.imported.about")}<//>`;
}

function Replaced({ form, onUndo }) {
  const { replaced = [], content, fromFile } = form.values;
  const isTypedAgain = ({ name }) =>
    typeof content[name] === "string" && content[name] !== fromFile?.read.content?.[name];
  const entries = fromFile?.goods ? replaced.filter((each) => !isTypedAgain(each)) : replaced;
  if (!entries.length) return null;
  const line = ({ name, text }) => html`<li>${text ? pair(plainLabel(name), text) : plainLabel(name)}</li>`;
  const close = () => form.replace({ ...form.values, replaced: [] });
  const action = onUndo
    ? html`<${Button} small id="undo-file" onClick=${onUndo}>${t("lodge.replaced.undo")}<//>`
    : html`<${Button} small id="close-replaced" onClick=${close}>${t("close")}<//>`;
  return html`<${Notice} tone="warning" role="alert" title=${t("lodge.replaced")} action=${action}><ul class="replaced">${entries.map(line)}</ul><//>`;
}

const namesOf = (files) => files.map(({ name }) => name).join(", ");

/** Asks what further files are, because an invoice and its packing list may come one after the other. */
function FurtherFiles({ earlier, dropped, hasOpenAnswers, onFiles, onCancel }) {
  const joined = [...earlier.filter(({ name }) => !dropped.some((each) => each.name === name)), ...dropped];
  const mayJoin = earlier.length > 0 && joined.length > dropped.length && areOneConsignment(joined);
  return html`
    <${Notice} tone="warning" role="alert" title=${t("lodge.further", { name: namesOf(dropped) })}>
      ${mayJoin && html`<p>${t("lodge.further.typed")}</p>`}
      ${hasOpenAnswers && html`<p>${t("lodge.further.unconfirmed")}</p>`}
      <div class="actions">
        ${mayJoin && html`<${Button} small variant="primary" id="join-files" onClick=${() => onFiles({ files: joined, isJoined: true })}>${t("lodge.further.join", { name: namesOf(earlier) })}<//>`}
        <${Button} small id="replace-files" onClick=${() => onFiles({ files: dropped })}>${t("lodge.further.replace")}<//>
        <${Button} small variant="quiet" onClick=${onCancel}>${t("cancel")}<//>
      </div>
    <//>
  `;
}

const LostEdits = ({ onLose, onKeep }) => html`
  <${Notice} tone="warning" role="alert" title=${t("lodge.further.loses")}>
    <div class="actions">
      <${Button} small variant="primary" id="keep-edits" onClick=${onKeep}>${t("cancel")}<//>
      <${Button} small id="lose-edits" onClick=${onLose}>${t("lodge.further.lose")}<//>
    </div>
  <//>
`;

/** `initial` are the values with which the form started: whatever differs from them was entered by the user. */
export function FromFile({ form, kind, initial }) {
  const [reading, setReading] = useState(/** @type {any} */ (form.values.unconfirmed ?? null));
  const lastDropped = useRef(/** @type {Dropped} */ ({ files: [] }));
  const [further, setFurther] = useState(/** @type {File[] | null} */ (null));
  const [question, setQuestion] = useState(/** @type {any} */ (null));
  const lastRead = useRef(/** @type {any} */ (null));
  // Undo returns to the form before the notice's entries were replaced. It ends with the next edit, which it would lose.
  const undoTarget = () => (lastRead.current?.values === form.values ? lastRead.current.before : null);
  const { run, busy, error } = useAction(async (/** @type {any} */ chosen, /** @type {any} */ given) => {
    const { file, lists, openedBy } = chosen.files ? await sortDropped(chosen.files) : chosen;
    // An encoding holds for the files that were dropped together, and never for the next ones.
    const { encoding, isJoined, isRecoded } = chosen;
    const { home, partner, content } = withoutFile(form.values);
    // A sheet names no countries, and the gateway needs them to find an earlier lodging of it.
    const route = { "fields.dispatch_country": content.origin, "fields.destination_country": content.destination };
    const options = { method: "POST", ...(await requestBody({ file, lists, openedBy })), timeout_ms: SLOW_MS };
    const read = (answers) => {
      const answer = Object.entries({ ...route, ...answers }).flatMap(([key, text]) =>
        text ? [`${key}=${text}`] : [],
      );
      return get(query("v1/import", { home, partner, answer, encoding }), options);
    };
    const saved = chosen.forgetsLayout ? {} : reading?.saved;
    const found =
      given || chosen.forgetsLayout
        ? { ...reading, saved, report: await read({ ...saved, ...given }) }
        : await readWithSaved(read);
    const { report } = found;
    const isOpen = report.questions.length > 0 || Boolean(given && !given.confirm);
    const isReadAgain = file === reading?.file;
    const isFollowUp = isJoined || isReadAgain || isRecoded;
    const keepsEdits = isJoined || (isFollowUp && form.values.fromFile?.goods);
    // While questions are open, the form has no goods, so the reading keeps what was typed.
    const beforeReading =
      (isFollowUp && reading?.isOpen && reading.beforeReading) || (keepsEdits ? form.values : undefined);
    const next = { ...found, file, lists, openedBy, encoding, isJoined, beforeReading, given: given ?? {}, isOpen };
    // Nothing of an earlier reading stays, and nothing is filled in until the layout is settled.
    const typed = withoutFile(form.values, isReadAgain);
    const filled = isOpen ? typed : imported(typed, next, initial);
    const { values, losesEdits } =
      beforeReading && !isOpen ? withEdits(filled, beforeReading) : { values: filled, losesEdits: false };
    const isAsked = losesEdits && !chosen.mayLoseEdits;
    setQuestion(isAsked ? { chosen, given } : null);
    if (isAsked) return;
    const layouts = chosen.forgetsLayout ? forgetLayouts(reading) : [];
    if (given && !isOpen) layouts.push(...saveLayouts(found));
    // Readings share one notice and one Undo while questions are open, or while the notice still offers it.
    const isContinued = isFollowUp && (reading?.isOpen || (undoTarget() && form.values.replaced.length > 0));
    const before = isContinued ? undoTarget() : { values: form.values, reading, layouts: [] };
    before?.layouts.unshift(...layouts);
    setReading(next);
    // The typed cells come back once the questions are answered.
    const entries = beforeReading
      ? replacedEntries(beforeReading, isOpen ? beforeReading : values, initial).filter(
          ({ name }) => losesEdits || name !== "goods",
        )
      : replacedEntries(form.values, values, initial);
    if (isContinued) entries.unshift(...(values.replaced ?? []));
    const replaced = [...new Map(entries.map((each) => [JSON.stringify(each), each])).values()];
    form.replace({ ...values, replaced, encoding, unconfirmed: isOpen ? next : undefined });
    lastRead.current = { before, values: form.values };
    // A cell that could not be read is marked at once, when its row has appeared. What is only missing is not an error yet.
    if (!isOpen && report.elements.some(({ fate, value }) => fate === "fault" && value))
      setTimeout(() => form.validate());
  });
  const take = (/** @type {Dropped} */ dropped) => {
    lastDropped.current = dropped;
    setFurther(null);
    setQuestion(null);
    run({ encoding: "", ...dropped }, undefined);
  };
  const { original, lists = [], fromFile, encoding } = form.values;
  const earlier = (reading ? [reading.file, ...reading.lists, ...reading.openedBy] : [original, ...lists]).filter(
    Boolean,
  );
  const drop = (files) => {
    // Leaving a field settles what was typed in it. After the reading, that would count as an edit.
    if (document.activeElement?.matches("input[type=text]")) /** @type {HTMLElement} */ (document.activeElement).blur();
    if (reading || fromFile?.goods) setFurther(files);
    else take({ files });
  };
  const undo = () => {
    const before = undoTarget();
    setQuestion(null);
    setReading(before.reading);
    storeLayouts(before.layouts);
    // An earlier notice would look as if Undo had failed.
    form.replace({ ...before.values, replaced: [] });
  };
  const keepEdits = () => {
    setQuestion(null);
    if (!reading?.isOpen || !reading.beforeReading) return;
    setReading(null);
    form.replace(reading.beforeReading);
  };
  const loseEdits = () => run({ ...question.chosen, mayLoseEdits: true }, question.given);
  const answer = (more) => run(reading, { ...reading.given, confirm: "", ...more });
  useCheck(form, "file", () => areEntriesSetAside(form.values) && t("lodge.further.returns"));
  const reset = () => run({ ...reading, forgetsLayout: true }, undefined);
  const hasOpenAnswers = reading?.isOpen && Object.keys(reading.given).length > 0;
  const isFilled = Boolean(form.values.original || reading) || kind !== LODGE;
  return html`
    <${DropZone} id="import" class="sr-only" compact=${isFilled} multiple accept=".xml,.xlsx,.xls,.ods,.csv,.tsv,.txt,${ONWARD_SUFFIXES}" onFiles=${(files) => files.length && drop(files)}>
      <strong>${t(busy ? "lodge.reading" : "lodge.drop")}</strong> ${!isFilled && html`<span class="hint">${t("lodge.formats")}</span>`}
    <//>
    <${UnreadableFile} error=${error} onEncoding=${(encoding) => take({ ...lastDropped.current, encoding })} />
    ${further && html`<${FurtherFiles} earlier=${earlier} dropped=${further} hasOpenAnswers=${hasOpenAnswers} onFiles=${take} onCancel=${() => setFurther(null)} />`}
    ${question && html`<${LostEdits} onLose=${loseEdits} onKeep=${keepEdits} />`}
    ${encoding && !error && earlier.length > 0 && html`<${OtherEncoding} chosen=${encoding} onEncoding=${(other) => take({ files: earlier, encoding: other, isJoined: reading?.isJoined, isRecoded: true })} />`}
    <${Attached} form=${form} />
    ${!busy && html`<${Replaced} form=${form} onUndo=${undoTarget() && undo} />`}
    ${areEntriesSetAside(form.values) && html`<${Notice}>${t("lodge.further.returns")}<//>`}
    ${reading && html`<${FileReading} reading=${reading} answer=${answer} reset=${reset} busy=${busy} />`}
    <${Remarks} remarks=${form.values.remarks} />
  `;
}

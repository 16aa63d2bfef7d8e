// The review and the reason with which an officer lifts a hold, and the note that an alarm's hold needs.

import { LIFTING_SHA256 } from "../../../verify/tables.js";
import { fromHex } from "../../core/bytes.js";
import { openDraft } from "../../core/drafts.js";
import { get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { Observable, useObservable } from "../../core/observable.js";
import { submit } from "../../core/outbox.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import {
  Button,
  CancelDialog,
  CheckboxField,
  Dialog,
  ErrorNotice,
  html,
  Notice,
  Progress,
  Review,
  useAction,
  useForm,
  useGuardInDialog,
} from "../../ui/index.js";
import { useEffect, useState } from "../../vendor/hooks.js";
import {
  Doubts,
  HOLDS_PATH,
  idsText,
  liftText,
  MAX_REASON_CHARS,
  namesText,
  Placements,
  placements,
} from "./hold-text.js";
import { giveOrder } from "./live.js";

// A lifted hold leaves its list and its card, and the dialog must outlast that.
const openDialog = new Observable(/** @type {any} */ (null));
const close = () => openDialog.set(null);
const Done = () => html`<div><${Button} variant="primary" data-close onClick=${close}>${t("close")}<//></div>`;

/**
 * Name the `holds` by their ids, or give a `movement` for all of its own. `sendToLane` is for an unlisted one.
 * `resuming` has the `label` and the `open` of the form that ends the stop on the ledger, and the trip's `mrn`.
 * `visit` names the draft if the gateway lists no hold.
 */
export const askToLift = (props) => openDialog.set({ title: "order.release", Body: LiftForm, props });
export const askToRecord = (task) => openDialog.set({ title: "holds.record", Body: LiftNoteReview, props: { task } });
/** For a hold that cannot be signed, and so has no form. `about` is its trip or visit, and `place` takes the reason. */
export const askWhyHeld = (about, place) =>
  openDialog.set({ title: "task.hold", Body: HoldForm, props: { about, place } });
/** A lane holds its truck at once, so no button leads back to a reason that the lock has interrupted. */
export const askAgainWhyHeld = async (about, place) =>
  (await openDraft(`hold.place/${about}`).read())?.reason && askWhyHeld(about, place);

const readPreview = (movement, holds) => get(query(`${HOLDS_PATH}/lift`, { movement, holds: holds?.join() }));

/**
 * Sign the `lifting_note` of contracts/kernel/note_roles.py, and return its id. The holds may have changed since the
 * review, so the note is signed only if the gateway lists it as due. Otherwise the id is empty.
 */
async function signNote(mrn, by) {
  const { unrecorded } = await get(query(HOLDS_PATH, { q: mrn }));
  if (!unrecorded.some((task) => task.movement === mrn && task.by === by)) return "";
  const payload = { kind: "reference", record: `registry/${by}`, sha256: fromHex(LIFTING_SHA256) };
  return (await submit({ kind: "escort.note", subject: mrn, payload })).id;
}

const NoteSummary = ({ mrn, by }) => html`<p>${t("holds.note", { mrn, name: participantLabel(by) })}</p>`;

const NotDue = ({ mrn }) =>
  html`<div data-not-due><${Notice} tone="warning">${t("holds.note_not_due", { mrn })}<//></div>`;

const OpenAlarm = ({ mrn }) => html`
  <${Notice} tone="warning">
    ${t("holds.open_alarm")} <a href=${href("sign", "escort.answer", mrn)} onClick=${close}>${t("movement.do.answer")}</a>
  <//>
`;

const focus = (input) => setTimeout(() => input?.focus());

/** The form's `reason`. One that `isLasting` goes on the ledger. */
export function ReasonInput({ form, name, label, isLasting, required = true }) {
  useGuardInDialog(form);
  return html`
    <label class="field">
      ${label}
      <input type="text" name=${name} autocomplete="off" ref=${focus} required=${required} pattern=".*\\S.*"
        maxlength=${MAX_REASON_CHARS} value=${form.get("reason") ?? ""} onInput=${({ target }) => form.set("reason", target.value)} />
      <span class="muted small">${t(isLasting ? "form.lasting" : "holds.reason.hint")}</span>
    </label>
  `;
}

/** Enter in the field does nothing, so that a barcode scanner lifts no hold. */
function ReasonForm({ form, label, action, isLasting = false, disabled = false, onSubmit, children }) {
  const { run, busy, error } = useAction(async () => onSubmit(form.get("reason").trim()));
  if (!form.isReady) return null;
  return html`
    <form class="stack" onSubmit=${(event) => event.preventDefault()}>
      ${children}
      <${ReasonInput} form=${form} name="hold-reason" label=${label} isLasting=${isLasting} />
      <${ErrorNotice} error=${error} />
      <div class="alarm-actions">
        <${CancelDialog} />
        <${Button} variant="primary" data-confirm disabled=${disabled} aria-busy=${busy}
          onClick=${({ currentTarget }) => currentTarget.form.reportValidity() && run()}>${action}<//>
      </div>
    </form>
  `;
}

function HoldForm({ about, place }) {
  const form = useForm({}, `hold.place/${about}`);
  const onSubmit = async (reason) => {
    const answer = await place(reason);
    // A lane that has not confirmed the order lacks the reason, so it is offered again.
    if ((answer?.outcome ?? "done") === "done") await form.discard();
    close();
  };
  return html`<${ReasonForm} form=${form} label=${t("field.reason")} action=${t("task.hold")} onSubmit=${onSubmit} />`;
}

/** The holds to lift are read once, so that one which is placed during the review stays. */
function LiftForm({ holds, movement, visit, sendToLane, resuming }) {
  const { run, result: preview, error } = useAction(() => readPreview(movement, holds));
  useEffect(() => {
    run();
  }, []);
  if (!preview) return error ? html`<${ErrorNotice} error=${error} />` : html`<p aria-busy="true">…</p>`;
  if (!preview.trucks.length && !sendToLane)
    return html`<div class="stack">${preview.current && html`<p>${t("holds.gone")}</p>`}<${Doubts} ...${preview} /><${Done} /></div>`;
  // The visit may have ended during the review, so an order does not depend on the lane, which learns of it anyway.
  const lift = (order) =>
    order.holds.length ? giveOrder({ order: "release", ...order }) : sendToLane({ ...order, holds: holds ?? [] });
  return html`<${LiftReview} preview=${preview} visit=${visit} lift=${lift} resuming=${resuming} />`;
}

/** The reason waits in the draft of the signature's form, also if findings must be answered first. */
async function keepForResume(mrn, holds, reason) {
  const draft = openDraft(`escort.resume/${mrn}/${idsText(holds)}`);
  await draft.write({ ...(await draft.read()), note: reason });
}

/**
 * If the gateway offers several choices, the officer ticks those to lift. `resume` ends all officers' holds, so they
 * are lifted at the gateway, and it is signed only with the last. The truck is never free in between.
 */
function LiftReview({ preview, preview: { trucks: listed }, visit, lift, resuming }) {
  const all = [...new Map(listed.flatMap(({ holds }) => holds.map((hold) => [hold.id, hold]))).values()];
  const choices = [...Map.groupBy(all, ({ choice }) => choice).values()];
  const mustChoose = choices.length > 1;
  // A reason and its ticks come back only for the very same holds.
  const form = useForm({}, `hold.lift/${listed[0]?.movement}/${idsText(all) || visit}`);
  const chosen = choices.filter((_, at) => !mustChoose || form.get(`lift-${at}`)).flat();
  const ids = chosen.map(({ id }) => id);
  const isChosen = ({ id }) => ids.includes(id);
  // Before a signature, the preview is read again for the chosen holds, because a trip may have been planned since.
  const [reviewed, setReviewed] = useState(/** @type {any} */ (null));
  const isSigning = reviewed !== null;
  const trucks = (reviewed?.trucks ?? listed).filter(({ holds }) => holds.some(isChosen));
  const isUnsettled = chosen.some(({ recall_state }) => recall_state === "unsettled");
  const resumable = resuming ? all.filter(({ lifted_by_resume }) => lifted_by_resume) : [];
  const isLast = resumable.length > 0 && resumable.every(isChosen);
  const ordered = chosen.filter((hold) => !isLast || !resumable.includes(hold)).map(({ id }) => id);
  const reason = form.get("reason")?.trim();
  const liftChosen = async () => {
    if (!isLast || ordered.length) await lift({ holds: ordered, reason, ...(isUnsettled && { unsettled: true }) });
    if (isLast) await keepForResume(resuming.mrn, resumable, reason);
    await form.discard();
  };
  const goOn = () => {
    close();
    if (isLast) resuming.open();
  };
  const [signed, setSigned] = useState(/** @type {string[] | null} */ (null));
  const by = session.value.caller?.id;
  const alarmed = trucks.filter(({ holds }) => holds.some((hold) => hold.alarm && isChosen(hold)));
  const isFreed = ({ holds }) => holds.every((hold) => !hold.alarm || isChosen(hold));
  const mrns = alarmed.filter((truck) => truck.needs_note && isFreed(truck)).map(({ movement }) => movement);
  const unanswered = trucks.filter(({ open_alarms }) => open_alarms.length > 0);
  if (signed)
    return html`<div class="stack"><${Notice} tone="success" role="status">${t("holds.done")}<//><${Progress} ids=${signed.filter(Boolean)} />${mrns.map((mrn, at) => !signed[at] && html`<${NotDue} mrn=${mrn} />`)}${unanswered.map(({ movement }) => html`<${OpenAlarm} mrn=${movement} />`)}
      ${isLast ? html`<div><${Button} variant="primary" data-resume onClick=${goOn}>${resuming.label}<//></div>` : html`<${Done} />`}</div>`;
  const staying = (truck) => [...truck.holds.filter((hold) => !isChosen(hold)), ...truck.staying];
  const truckFacts = (truck) => html`
    <div>
      <strong>${namesText(truck)}</strong> <span class="mono small">${truck.movement}</span>
      ${(isSigning || !mustChoose) && html`<${Placements} row=${{ ...truck, holds: truck.holds.filter(isChosen) }} />`}
      ${truck.elsewhere && html`<p>${t("hold.elsewhere")}</p>`}
    </div>
    ${truck.open_alarms.length > 0 && html`<${OpenAlarm} mrn=${truck.movement} />`}
  `;
  const consequence = (truck) =>
    staying(truck).length > 0 &&
    html`<div data-staying><${Notice} tone="warning" title=${t(truck.movement ? "hold.stays_on_trip" : "hold.stays", { mrn: truck.movement })}><p>${namesText(truck)}</p><${Placements} row=${{ holds: staying(truck) }} /><//></div>`;
  const facts = html`
    <${Doubts} ...${reviewed ?? preview} />
    ${isSigning && !trucks.length && html`<p>${t("holds.gone")}</p>`}
    ${alarmed.length > 0 && html`<${Notice} tone="danger">${t("hold.alarm")}<//>`}
    ${listed.length ? (chosen.length ? trucks : listed).map(truckFacts) : html`<p>${t("holds.only_lane")}</p>`}
  `;
  // The note follows the lift, so that it is never untrue. If it fails, the gateway keeps it as a task.
  const liftAndSign = async () => {
    await liftChosen();
    const notes = [];
    for (const mrn of mrns) notes.push(await signNote(mrn, by));
    setSigned(notes);
  };
  if (isSigning)
    return html`
      <${Review} danger action=${t("order.release")} onSign=${liftAndSign} onBack=${() => setReviewed(null)}>
        ${facts}
        ${trucks.map(consequence)}
        <p><strong>${t("holds.reason")}</strong> ${reason}</p>
        ${mrns.map((mrn) => html`<${NoteSummary} mrn=${mrn} by=${by} />`)}
      <//>
    `;
  const onSubmit = () => (mrns.length ? readPreview("", ids).then(setReviewed) : liftChosen().then(goOn));
  const choice = (holds, at) => {
    const joined = (name) =>
      placements({ holds })
        .map((each) => each[name])
        .join("; ");
    return html`<${CheckboxField} form=${form} name="lift-${at}" label=${joined("why")} hint=${joined("origin")} />`;
  };
  const isIncomplete = (all.length > 0 && !chosen.length) || (isUnsettled && !form.get("unsettled"));
  return html`
    <${ReasonForm} form=${form} label=${t("holds.reason")} action=${t(mrns.length || isLast ? "holds.continue" : "order.release")}
      isLasting=${isLast} disabled=${isIncomplete} onSubmit=${onSubmit}>
      ${facts}
      ${mustChoose && html`<div><p>${t("holds.choose")}</p>${choices.map(choice)}</div>`}
      ${isLast && html`<div data-needs-resume><${Notice} tone="neutral">${t("holds.needs_resume")}<//></div>`}
      ${isUnsettled && html`<${CheckboxField} form=${form} name="unsettled" label=${t("holds.lift_unsettled")} hint=${t("holds.unsettled")} />`}
      ${trucks.map(consequence)}
    <//>
  `;
}

function LiftNoteReview({ task }) {
  const [id, setId] = useState(/** @type {string | null} */ (null));
  if (id !== null)
    return html`<div class="stack">${id ? html`<${Progress} ids=${[id]} />` : html`<${NotDue} mrn=${task.movement} />`}<${Done} /></div>`;
  return html`
    <${Review} action=${t("holds.record")} onSign=${async () => setId(await signNote(task.movement, task.by))} onBack=${close} back=${t("cancel")}>
      <div><strong>${namesText(task)}</strong><${Placements} row=${task} /><p>${liftText(task)}</p></div>
      <${NoteSummary} mrn=${task.movement} by=${task.by} />
    <//>
  `;
}

/** Each screen on which a hold can be lifted shows this once. */
export function HoldDialog() {
  const asked = useObservable(openDialog);
  useEffect(() => close, []);
  return asked && html`<${Dialog} title=${t(asked.title)} onClose=${close}><${asked.Body} ...${asked.props} /><//>`;
}

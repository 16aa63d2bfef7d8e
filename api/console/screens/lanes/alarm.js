// The form with which an officer closes a lane's alarm. The gateway works out what belongs to the truck that they name.

import { useData } from "../../core/data.js";
import { removeDraftsAbout } from "../../core/drafts.js";
import { GatewayError, get } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { Observable, useObservable } from "../../core/observable.js";
import {
  ActionButton,
  Button,
  CancelDialog,
  Dialog,
  ErrorNotice,
  Facts,
  html,
  Notice,
  useAction,
  useForm,
} from "../../ui/index.js";
import { useEffect } from "../../vendor/hooks.js";
import { Release, releaseStatements } from "./alarm-release.js";
import { ReasonInput } from "./hold-dialog.js";
import { nameText } from "./hold-text.js";
import { postOrder, resultOf, visitKey } from "./live.js";

const UNKNOWN_TRUCK = ["not_found", "bad_identifier"];

// A closed alarm leaves its list, and the dialog must outlast that.
const closing = new Observable(/** @type {any} */ (null));

const tripText = ({ vehicle, trailer, mrn }) => [vehicle, trailer, mrn].filter(Boolean).map(nameText).join(" · ");

function Preview({ truck, harmless }) {
  if (!truck) return html`<p><strong>${t("alarm.of_no_truck")}</strong></p>`;
  const items = [
    truck.trips.length > 0 && [
      t("alarm.trips"),
      html`${truck.trips.map((trip) => html`<div>${tripText(trip)}</div>`)}`,
    ],
    !harmless && [t("alarm.held"), truck.held.map(nameText).join(", ")],
  ];
  const name = nameText(truck.name);
  const staysHeld = harmless && truck.trips.some(({ held }) => held);
  return html`
    <p><strong>${staysHeld ? name : t(harmless ? "alarm.will_release" : "alarm.will_hold", { truck: name })}</strong></p>
    ${!truck.expected && html`<${Notice} tone="warning" role="alert">${t("alarm.no_trip")}<//>`}
    ${staysHeld && html`<${Notice} tone="warning">${t("alarm.held_before")}<//>`}
    <${Facts} items=${items} />
  `;
}

/** Close the alarm, and return the text to show and the statements that the officer has yet to sign. */
async function closeAlarm({ alarm, truck: shown, harmless }, reason) {
  // The officer has seen the warning about a name that belongs to no open trip.
  const named = shown && { truck: shown.name, unexpected: !shown.expected, harmless, reason };
  const { id, truck } = await postOrder(alarm, "close_alarm", named);
  const result = await resultOf(alarm.lane, id);
  const held = truck?.held.length ? t("alarm.is_held", { truck: nameText(truck.name) }) : "";
  if (result !== "done")
    return { tone: "danger", text: `${t(result === "gone" ? "alarm.gone" : "alarm.unconfirmed")} ${held}` };
  const statements = harmless ? await releaseStatements(alarm, truck, reason) : [];
  if (!statements) return { tone: "warning", text: t("alarm.no_finding") };
  return { tone: "success", text: `${t("alarm.closed")} ${held}`, statements };
}

function Confirmation({ choice, onClose }) {
  // Why one truck is harmless must not come back as the reason for another, or for a hold.
  const form = useForm({}, `alarm.close/${visitKey(choice.alarm)}/${choice.truck?.name}/${choice.harmless}`);
  const { run, busy, error, result } = useAction(async () => {
    const closed = await closeAlarm(choice, form.get("reason")?.trim() ?? "");
    if (closed.tone !== "danger") await Promise.all([form.discard(), removeDraftsAbout([visitKey(choice.alarm)])]);
    return closed;
  });
  if (!form.isReady) return null;
  const done = html`<div><${Button} variant="primary" data-close onClick=${onClose}>${t("close")}<//></div>`;
  if (result)
    return html`
      <div class="stack">
        <${Notice} tone=${result.tone} role="status">${result.text}<//>
        ${result.statements?.length ? html`<${Release} statements=${result.statements} onLater=${onClose}>${done}<//>` : done}
      </div>
    `;
  const submit = (event) => {
    event.preventDefault();
    run();
  };
  const label = t(choice.harmless ? "alarm.reason" : "alarm.hold_reason");
  return html`
    <form class="stack" onSubmit=${submit}>
      <${Preview} ...${choice} />
      ${choice.truck && html`<${ReasonInput} form=${form} name="alarm-reason" label=${label} isLasting=${choice.harmless} required=${choice.harmless} />`}
      <p class="muted">${t("alarm.reopens")} ${t("alarm.next_truck")}</p>
      <${ErrorNotice} error=${error} />
      <div class="alarm-actions">
        <${CancelDialog} />
        <${Button} type="submit" variant="primary" data-order="close_alarm" aria-busy=${busy}>${t("alarm.close")}<//>
      </div>
    </form>
  `;
}

/** Each screen that lists alarms shows this once, outside the list. */
export function AlarmDialog() {
  const choice = useObservable(closing);
  const onClose = () => closing.set(null);
  useEffect(() => onClose, []);
  if (!choice) return null;
  return html`
    <${Dialog} title=${pair(t("alarm.close"), t("gate.lane", { lane: choice.alarm.lane.lane }))} onClose=${onClose}>
      <${Confirmation} choice=${choice} onClose=${onClose} />
    <//>
  `;
}

/** The trips that the lane suspects, and the plate that the portal has read if it is none of theirs. */
function useSuspects(movements, plates) {
  const load = () => Promise.all(movements.map(async (mrn) => (await get(`v1/movements/${mrn}`)).record.vehicle));
  const { data: vehicles = movements } = useData(movements.length ? `vehicles of ${movements}` : null, { load });
  return [...new Set([...vehicles, ...plates])];
}

/** The lane's choice is what is in doubt. So its only suspect can be held at once, but must be chosen to be released. */
export function AlarmForm({ lane, since_ms, movements, plates }) {
  const suspects = useSuspects(movements, plates);
  const alarm = { lane, visit: since_ms, movement: "" };
  const form = useForm({}, `alarm.close/${visitKey(alarm)}`);
  const typed = form.get("truck") ?? "";
  const setTyped = (name) => form.set("truck", name);
  const suspect = (name) =>
    html`<${Button} small data-suspect aria-pressed=${typed === name} onClick=${() => setTyped(name)}>${nameText(name)}<//>`;
  const review = async (harmless) => {
    const name = typed.trim() || (!harmless && suspects.length === 1 && suspects[0]);
    if (!name) return t(suspects.length ? "alarm.choose" : "alarm.unknown_truck");
    try {
      const { truck } = await postOrder(alarm, "close_alarm", { truck: name, harmless, dry_run: true });
      closing.set({ alarm, truck, harmless });
    } catch (error) {
      if (error instanceof GatewayError && UNKNOWN_TRUCK.includes(error.code)) return t("alarm.unknown_truck");
      throw error;
    }
  };
  return html`
    <span>${t("gate.why.open_alarm")} ${t("alarm.doubt")}</span>
    ${suspects.length > 0 && html`<div class="alarm-actions"><strong>${t("alarm.suspects")}</strong>${suspects.map(suspect)}</div>`}
    <label class="small">
      ${t("alarm.truck")}
      <input type="text" name="alarm-truck" autocomplete="off" value=${typed} onInput=${({ target }) => setTyped(target.value)} />
    </label>
    <div class="alarm-actions">
      <${ActionButton} variant="danger" data-review-alarm action=${() => review(false)}>${t("task.hold")}…<//>
      <${ActionButton} data-harmless-alarm action=${() => review(true)}>${t("alarm.harmless")}…<//>
      <${Button} data-no-truck onClick=${() => closing.set({ alarm })}>${t("alarm.without_truck")}…<//>
    </div>
  `;
}

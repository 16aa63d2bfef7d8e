// The form with which an officer closes a lane's alarm. The gateway works out what belongs to the truck that they name.

import { GatewayError } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { Observable, useObservable } from "../../core/observable.js";
import { ActionButton, Button, Dialog, ErrorNotice, Facts, html, Notice, useAction } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useEffect, useState } from "../../vendor/hooks.js";
import { Release, releaseStatements } from "./alarm-release.js";
import { postOrder, resultOf } from "./live.js";

// As in api/protocol/lanes.py.
const MAX_REASON_CHARS = 300;
const UNKNOWN_TRUCK = ["not_found", "bad_identifier"];

// A closed alarm leaves its list, and the dialog must outlast that.
const closing = new Observable(/** @type {any} */ (null));

const nameText = (name) => (name.includes("/") ? vehicleName(name) : name);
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
  return html`
    <p><strong>${t(harmless ? "alarm.will_release" : "alarm.will_hold", { truck: nameText(truck.name) })}</strong></p>
    ${!truck.expected && html`<${Notice} tone="warning" role="alert">${t("alarm.no_trip")}<//>`}
    ${harmless && truck.trips.some(({ held }) => held) && html`<${Notice} tone="warning">${t("alarm.held_before")}<//>`}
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
  const [reason, setReason] = useState("");
  const { run, busy, error, result } = useAction(() => closeAlarm(choice, reason.trim()));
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
  const reasonField = html`
    <label class="field">
      ${t("alarm.reason")}
      <input type="text" name="alarm-reason" autocomplete="off" autofocus required pattern=".*\\S.*"
        maxlength=${MAX_REASON_CHARS} value=${reason} onInput=${({ target }) => setReason(target.value)} />
      <span class="muted small">${t("form.lasting")}</span>
    </label>
  `;
  return html`
    <form class="stack" onSubmit=${submit}>
      <${Preview} ...${choice} />
      ${choice.harmless && reasonField}
      <p class="muted">${t("alarm.reopens")}</p>
      <${ErrorNotice} error=${error} />
      <div class="alarm-actions">
        <${Button} data-close onClick=${onClose}>${t("cancel")}<//>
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

/** The officer types the truck, because the one that the lane has chosen is what is in doubt. */
export function AlarmForm({ lane, since_ms }) {
  const [typed, setTyped] = useState("");
  const alarm = { lane, visit: since_ms, movement: "" };
  const name = typed.trim();
  const review = async (harmless) => {
    if (!name) return harmless ? t("alarm.unknown_truck") : closing.set({ alarm });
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
    <label class="small">
      ${t("alarm.truck")}
      <input type="text" name="alarm-truck" autocomplete="off" value=${typed} onInput=${({ target }) => setTyped(target.value)} />
    </label>
    <div class="alarm-actions">
      <${ActionButton} small data-review-alarm action=${() => review(false)}>${t(name ? "alarm.hold" : "alarm.without_truck")}…<//>
      <${ActionButton} small data-harmless-alarm action=${() => review(true)}>${t("alarm.harmless")}…<//>
    </div>
  `;
}

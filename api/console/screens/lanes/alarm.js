// The form with which an officer closes a lane's alarm.

import { get } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { matchesFilter, searchKey } from "../../core/parse.js";
import { ActionButton, Button, Dialog, html } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useState } from "../../vendor/hooks.js";
import { sendOrder } from "./live.js";

const MRN = /^\d\d[A-Z]{2}[0-9A-Z]{14}$/;
const NO_TRUCK = { mrn: "", vehicle: "" };
const MAX_CHOICES = 5;

/** The trips that a typed plate or MRN may mean. An MRN also names a trip that has ended. */
async function findTrips(typed) {
  const key = searchKey(typed);
  if (!key) return [];
  const { trips } = await get("v1/fleet");
  if (MRN.test(key)) return [trips.find(({ mrn }) => mrn === key) ?? { mrn: key, vehicle: "" }];
  return trips.filter(({ vehicle }) => matchesFilter(typed, [vehicle]));
}

const tripLabel = ({ mrn, vehicle }) => [vehicleName(vehicle), mrn].filter(Boolean).join(" · ");
const choicesText = (trips) => trips.slice(0, MAX_CHOICES).map(tripLabel).join("; ");

/** A part of a plate selects no trip, because it may belong to a truck that has none. The country may be left out. */
const isNamedInFull = (typed, { mrn, vehicle }) =>
  [mrn, vehicle, vehicle.split("/").at(-1)].map(searchKey).includes(searchKey(typed));

function Confirmation({ lane, since_ms, trip, onClose }) {
  const close = async () => {
    const result = await sendOrder({ lane, visit: since_ms, movement: trip.mrn }, "close_alarm");
    return result === "gone" ? t("alarm.gone") : pair(t("alarm.close"), t(`order.result.${result}`));
  };
  return html`
    <${Dialog} title="${t("gate.lane", { lane: lane.lane })} · ${t("alarm.close")}" onClose=${onClose}>
      <p><strong>${trip.mrn ? t("alarm.of_truck", { truck: tripLabel(trip) }) : t("alarm.of_no_truck")}</strong></p>
      <p>${t("alarm.reopens")}</p>
      <div class="alarm-actions">
        <${Button} data-close onClick=${onClose}>${t("cancel")}<//>
        <${ActionButton} variant="primary" data-order="close_alarm" action=${close}>${t("alarm.close")}<//>
      </div>
    <//>
  `;
}

/** The officer types the truck, because the one that the lane has chosen is what is in doubt. */
export function AlarmForm({ lane, since_ms }) {
  const [typed, setTyped] = useState("");
  const [trip, setTrip] = useState(/** @type {typeof NO_TRUCK | null} */ (null));
  const review = async () => {
    if (!typed.trim()) return setTrip(NO_TRUCK);
    const found = await findTrips(typed);
    if (found.length === 0) return t("alarm.no_trip");
    const trips = found.filter((each) => isNamedInFull(typed, each));
    if (trips.length === 0) return pair(t("alarm.part_of_plate"), choicesText(found));
    if (trips.length > 1) return pair(t("alarm.several_trips"), choicesText(trips));
    setTrip(trips[0]);
  };
  return html`
    <span>${t("gate.why.open_alarm")} ${t("alarm.doubt")}</span>
    <label class="small">
      ${t("alarm.truck")}
      <input type="text" name="alarm-truck" autocomplete="off" value=${typed} onInput=${({ target }) => setTyped(target.value)} />
    </label>
    <${ActionButton} small data-review-alarm action=${review}>${t("alarm.close")}…<//>
    ${trip && html`<${Confirmation} lane=${lane} since_ms=${since_ms} trip=${trip} onClose=${() => setTrip(null)} />`}
  `;
}

// Lanes that need a person, and devices that have failed.

import { age, mass } from "../../core/format.js";
import { hasWord, pair, t, word } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { reasonText } from "../../core/reasons.js";
import { Card, html, Icon, RecordLink } from "../../ui/index.js";
import { AlarmForm } from "../lanes/alarm.js";
import { laneKey } from "../lanes/live.js";

/** Translate what a gate has read, such as "seals HS0184 broken, HS0185" or "mass 33.40 t". Numbers stay. */
export function readingText(text) {
  const [name, ...rest] = text.split(" ");
  if (name === "mass" && rest[1] === "t")
    return `${word("gate.part", name)} ${mass(Math.round(Number(rest[0]) * 1e6))}`;
  const state = (found) => (hasWord(`seal.state.${found}`) ? t(`seal.state.${found}`).toLowerCase() : found);
  return [word("gate.part", name), ...rest.map((each) => each.replace(/^[a-z]+/, state))].join(" ");
}

/** Translate a state, an outcome or a list of findings. Anything else is the gate's own message. */
export function detailText(detail) {
  // Released lanes give a hold's author only in these words.
  const [, cause, author] = /^held (in the console|after an alarm) by (\S+)$/.exec(detail) ?? [];
  if (author) return pair(t(cause === "after an alarm" ? "holds.after_alarm" : "lanes.held"), participantName(author));
  const prefixOf = (name) => ["movement.state", "outcome", "finding"].find((each) => hasWord(`${each}.${name}`));
  const names = detail.split(/,\s*/);
  return names.every(prefixOf) ? names.map((name) => t(`${prefixOf(name)}.${name}`)).join("; ") : reasonText(detail);
}

/** A device's name is its operator's choice, so only the usual ones have a translation. */
export const deviceName = (device) => (hasWord(`gate.device.${device}`) ? t(`gate.device.${device}`) : device);

export function gateTitle({ why, device }) {
  if (!device) return word("gate.why", why);
  if (device === "sensors") return t("gate.sensors_wrong");
  return pair(deviceName(device), word("gate.why", why));
}

export const isAlarm = ({ why }) => why === "alarm";

/** Each alarm of a lane is stored under a name of its own, which follows the lane's. */
export const laneOf = (gate) => ({
  terminal: gate.terminal,
  lane: isAlarm(gate) ? gate.lane.slice(0, gate.lane.lastIndexOf(": ")) : gate.lane,
});

function Gate({ gate }) {
  const { terminal, since_ms, detail, movement, there, missing, device } = gate;
  const { lane } = laneOf(gate);
  const readings = (label, texts) =>
    texts.length > 0 && html`<span>${pair(t(label), texts.map(readingText).join("; "))}</span>`;
  // An officer who signs in a lane's place needs its whole id.
  const place = [
    device ? terminal.split("/").pop() : terminal,
    lane !== "fleet" && t("gate.lane", { lane }),
    age(since_ms),
  ];
  return html`
    <li class="queue-item tone-${device ? "warning" : "danger"}">
      <span class="queue-icon"><${Icon} name=${device ? "radio-tower" : "scan-line"} /></span>
      <div>
        <strong>${gateTitle(gate)}</strong>
        ${detail && html`<span>${detailText(detail)}</span>`}
        ${readings("gate.missing", missing)}
        ${readings("gate.there", there)}
        <span class="small muted">${place.filter(Boolean).join(" · ")}</span>
        ${movement && html`<${RecordLink} contract="escort" subject=${movement} />`}
      </div>
    </li>
  `;
}

export const Gates = ({ gates }) => html`
  <${Card} id="gates" flush title=${t("queue.gates")} count=${gates.length}>
    <ul class="queue-list">${gates.map((gate) => html`<${Gate} key=${laneKey(gate)} gate=${gate} />`)}</ul>
  <//>
`;

function Alarm({ gate }) {
  const lane = laneOf(gate);
  // As `alert_of` in api/bridge/lane/core/alarms.py words it: the system, and then any further suspects.
  const [source, ...others] = gate.detail.split(", ");
  const plates = gate.there.map((reading) => reading.replace(/^vehicle /, ""));
  const movements = [gate.movement, ...others].filter((each) => /^[0-9A-Z]{18}$/.test(each));
  return html`
    <section class="alarm-banner">
      <div class="alarm-head" role="alert">
        <${Icon} name="triangle-alert" />
        <h2>${pair(t("alarm.name"), t("gate.lane", { lane: lane.lane }))}</h2>
        <span>${[source, lane.terminal, age(gate.since_ms)].join(" · ")}</span>
      </div>
      <div class="alarm-body">
        <strong>${gateTitle(gate)}</strong>
        <${AlarmForm} lane=${lane} since_ms=${gate.since_ms} movements=${movements} plates=${plates} />
      </div>
    </section>
  `;
}

export const Alarms = ({ gates }) =>
  gates.length > 0 &&
  html`<div id="alarms" class="stack" role="group" aria-label=${t("alarm.open")}>${gates.map((gate) => html`<${Alarm} key=${laneKey(gate)} gate=${gate} />`)}</div>`;

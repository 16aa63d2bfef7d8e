// The live screen of a post's lanes: open alarms, a tile for each lane, the stopped trucks, and those that stand aside.

import { playChime } from "../../core/alerts.js";
import { useData } from "../../core/data.js";
import { duration } from "../../core/format.js";
import { query } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { usePost } from "../../core/post.js";
import { sound } from "../../core/preferences.js";
import { Button, Card, classes, Empty, ErrorNotice, html, Icon, Loaded, Notice, Page } from "../../ui/index.js";
import { PostPicker } from "../../ui/post.js";
import { useStillRows } from "../../ui/still.js";
import { useEffect, useRef, useState } from "../../vendor/hooks.js";
import { Alarms, gateTitle, isAlarm, laneOf } from "../queue/gates.js";
import { AlarmDialog } from "./alarm.js";
import { Case, Cause, SigningDialog } from "./case.js";
import { HoldDialog } from "./hold-dialog.js";
import { Holds, LiftedHolds } from "./holds.js";
import { instructionText, laneKey, plateOf, stopwatch, useLanes, visitKey } from "./live.js";

const ALARM_POLL_MS = 2_000;

const hasPassed = ({ action }) => action === "go" || action === null;

const Barrier = ({ isOpen, isUnconfirmed }) => html`
  <span class="lane-barrier">
    ${t(!isOpen ? "lanes.shut" : isUnconfirmed ? "lanes.unconfirmed" : "lanes.open")}
    <svg viewBox="0 0 40 24" aria-hidden="true">
      <path d="M5 23V15M1 23h8" /><path class="arm" d=${isOpen ? "M5 15 20 1" : "M5 15h34"} />
    </svg>
  </span>
`;

function Devices({ devices }) {
  const faults = devices.filter(({ fault }) => fault).map(({ name, fault }) => gateTitle({ device: name, why: fault }));
  const lamp = ({ name, fault }) => html`<i key=${name} class=${classes(fault && "faulty")} title=${name}></i>`;
  return html`
    <span class=${classes("lane-devices", faults.length > 0 && "text-warning")} title=${faults.join(" ")}>
      ${devices.map(lamp)}<span>${faults.join(" ") || t("lanes.no_faults")}</span>
    </span>
  `;
}

function Tile({ lane, hasAlarm, onOpen }) {
  const name = html`<strong title=${lane.terminal}>${lane.lane}</strong>`;
  if (lane.silent)
    return html`
      <li class="lane-tile silent tone-warning" data-lane=${lane.terminal}>
        <div>${name}</div>
        <span class="lane-empty"><${Icon} name="wifi-off" />${t("lanes.silent")}</span>
        <span class="muted">${t("lanes.silent_for", { time: duration(lane.age_ms) })}</span>
      </li>
    `;
  const truck = lane.trucks.find(({ in_lane }) => in_lane);
  const tone = !truck?.action
    ? "neutral"
    : hasPassed(truck)
      ? "success"
      : !truck.why
        ? "info"
        : truck.action === "wait"
          ? "danger"
          : "warning";
  const plate =
    truck &&
    html`<button key=${truck.visit} type="button" class="plate" disabled=${hasPassed(truck)} onClick=${() => onOpen(truck)}>${plateOf(truck)}</button>`;
  return html`
    <li class=${classes("lane-tile", `tone-${hasAlarm ? "danger" : tone}`, (hasAlarm || truck?.why) && "stopped")} data-lane=${lane.terminal} data-action=${truck?.action}>
      <div>${name}<${Barrier} isOpen=${truck?.action === "go"} isUnconfirmed=${lane.unconfirmed_barrier} /></div>
      ${plate ?? html`<span class="lane-empty">${t(hasAlarm ? "alarm.name" : "lanes.free")}</span>`}
      <div class="lane-instruction">
        <span>${truck ? instructionText(truck) : "—"}</span>
        ${truck && !hasPassed(truck) && html`<span class="stopwatch">${stopwatch(truck.waited_ms)}</span>`}
      </div>
      <${Devices} devices=${lane.devices} />
    </li>
  `;
}

function Aside({ trucks, isComplete, onOpen }) {
  const { rows, isGone, handlers } = useStillRows(trucks, visitKey);
  const row = (truck) => html`
    <li key=${visitKey(truck)}>
      <button type="button" disabled=${isGone(truck)} onClick=${() => onOpen(truck)}>
        <strong>${plateOf(truck)}</strong>
        <span class=${classes("stopwatch", truck.overdue && "text-danger")}>${stopwatch(truck.waited_ms)}</span>
        <span>${isGone(truck) ? t("lanes.over") : truck.overdue ? word("gate.why", "not_returned") : truck.action === "return" ? instructionText(truck) : html`<${Cause} truck=${truck} />`}</span>
        <span class="muted small">${[truck.place, truck.lane.lane].filter(Boolean).join(" · ")}</span>
      </button>
    </li>
  `;
  return html`
    <${Card} id="aside" flush title=${t("lanes.aside")} count=${trucks.length} ...${handlers}>
      <ul>${rows.map(row)}</ul>
      ${(!isComplete || !rows.length) && html`<p class="card-note">${t(isComplete ? "lanes.none_aside" : "lanes.incomplete")}</p>`}
    <//>
  `;
}

/** The queue chimes for a finding. It hears of the other causes only after the lane's patience. */
function useChime(trucks) {
  const known = useRef(/** @type {string[] | null} */ (null));
  const keys = trucks
    .filter(({ why }) => !["", "finding", "stopped", "sent_out", "hold_lifted"].includes(why))
    .map(visitKey);
  useEffect(() => {
    if (sound.value === "on" && keys.some((each) => known.current?.includes(each) === false)) playChime(true);
    known.current = keys;
  }, [keys.join()]);
}

function Board({ lanes, alarms, caller }) {
  const [opened, setOpened] = useState({ key: "" });
  const [step, setStep] = useState(null);
  const [failure, setFailure] = useState("");
  const trucks = lanes.flatMap((lane) => lane.trucks).sort((one, other) => other.waited_ms - one.waited_ms);
  const needsOfficer = (truck) =>
    !hasPassed(truck) &&
    ((truck.why && (truck.action !== "return" || truck.overdue)) || visitKey(truck) === opened.key);
  // In the order of arrival, so that no card moves when its truck goes aside.
  const cases = useStillRows(
    trucks.filter(needsOfficer).sort((one, other) => one.visit - other.visit),
    visitKey,
  );
  const isComplete = !lanes.some(({ silent }) => silent);
  const alarmed = alarms.map(laneOf).map(laneKey);
  const open = (truck) => setOpened({ key: visitKey(truck) });
  useChime(trucks);
  useEffect(() => {
    /** @type {HTMLElement | null} */ (document.querySelector(`[data-visit="${CSS.escape(opened.key)}"] h2`))?.focus();
  }, [opened]);
  if (!lanes.length)
    return html`<${Card}><${Empty} icon="scan-line" title=${t("lanes.none")}>${t("lanes.none.about")}<//><//>`;
  const calm = html`<${Card}><${Empty} icon=${isComplete ? "circle-check" : "wifi-off"} title=${t(isComplete ? "lanes.calm" : "lanes.incomplete")} /><//>`;
  const dismiss = html`<${Button} small onClick=${() => setFailure("")}>${t("close")}<//>`;
  return html`
    <div class="lane-board stack">
      <ul class="lane-tiles">${lanes.map((lane) => html`<${Tile} key=${laneKey(lane)} lane=${lane} hasAlarm=${alarmed.includes(laneKey(lane))} onOpen=${open} />`)}</ul>
      <div class="lane-work">
        <div class=${classes("stack", cases.rows.length > 0 && "lane-cases")} ...${cases.handlers}>
          ${cases.rows.map((truck, at) => html`<${Case} position=${at} key=${visitKey(truck)} truck=${truck} isOver=${cases.isGone(truck)} onSign=${setStep} onResult=${setFailure} />`)}
          ${!cases.rows.length && !alarms.length && calm}
        </div>
        <${Aside} trucks=${trucks.filter(({ in_lane }) => !in_lane)} isComplete=${isComplete} onOpen=${open} />
      </div>
    </div>
    ${failure && html`<div class="lane-failure"><${Notice} tone="danger" role="alert" action=${dismiss}>${failure}<//></div>`}
    ${step && html`<${SigningDialog} step=${step} caller=${caller} onClose=${() => setStep(null)} />`}
  `;
}

function Lanes({ caller }) {
  const { data, error } = useData(query("v1/gates", { post: usePost() }), { every_ms: ALARM_POLL_MS });
  const alarms = data?.gates.filter(isAlarm) ?? [];
  const result = useLanes();
  return html`
    <${Page} title=${t("lanes.title")} actions=${html`<${PostPicker} />`}>
      ${!result.error && html`<${ErrorNotice} error=${error} />`}
      <${Alarms} gates=${alarms} />
      <${Loaded} result=${result}>${(lanes) => html`<${Board} lanes=${lanes} alarms=${alarms} caller=${caller} />`}<//>
      <${Holds} isAlwaysShown />
      <${AlarmDialog} />
      <${HoldDialog} />
    <//>
  `;
}

export const screens = { lanes: Lanes, "lifted-holds": LiftedHolds };

export const navigation = [
  {
    screen: "lanes",
    label: "lanes.title",
    icon: "scan-line",
    group: "work",
    order: 105,
    also: ["lifted-holds"],
    shown: (caller) => caller.isOfficer,
    isRestricted: true,
  },
];

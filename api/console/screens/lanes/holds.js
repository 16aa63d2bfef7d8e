// This side's holds: the trucks that are held, the lifts that still need their note, and past lifts.

import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { query, request } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { href } from "../../core/router.js";
import {
  ActionButton,
  Button,
  Card,
  ErrorNotice,
  html,
  Icon,
  Loaded,
  Notice,
  Page,
  RecordLink,
  Table,
} from "../../ui/index.js";
import { useIsSigned } from "../records/parts.js";
import { askToLift, askToRecord } from "./hold-dialog.js";
import { Doubts, givenReason, HOLDS_PATH, liftText, namesText, Placements, placements } from "./hold-text.js";

const POLL_MS = 3_000;
const LIFTED_DAYS = 366;

const Line = ({ row, tone, icon, action, children }) => html`
  <li class="queue-item held-truck tone-${tone}" data-movement=${row.movement}>
    <span class="queue-icon"><${Icon} name=${icon} /></span>
    <div>
      <strong>${namesText(row)}</strong>
      ${children}
      ${row.movement && html`<${RecordLink} contract="escort" subject=${row.movement} />`}
    </div>
    ${action}
  </li>
`;

function HeldTruck({ truck }) {
  // The truck's page leads through the findings to the signed `resume`.
  const action = truck.on_ledger
    ? html`<${Button} small href=${href("movement", truck.movement)}>${t("help.open")}<//>`
    : html`<${Button} small data-lift onClick=${() => askToLift({ holds: truck.holds.map(({ id }) => id) })}>${t("order.release")}…<//>`;
  const warning = ({ lane, state }) =>
    html`<span class="text-danger">${t(state === "lifted" ? "hold.lifted_at_lane" : "hold.unconfirmed", { lane })}</span>`;
  return html`
    <${Line} row=${truck} tone="danger" icon="lock" action=${action}>
      <${Placements} row=${truck} />
      ${truck.lanes.filter(({ state }) => state !== "confirmed").map(warning)}
    <//>
  `;
}

/** The stops that were placed on one lane's machine, which no gateway can lift. */
function LaneStops({ lane, silent, stops, unlisted }) {
  const line = ({ name, reason, since_ms }) => html`
    <${Line} key=${name} row=${{ names: [name === "all" ? t("holds.every_truck") : name] }} tone="danger" icon="lock">
      <p>${reason}<br /><span class="small muted">${since_ms > 0 && dateTime(since_ms)}</span></p>
      <span>${t("holds.lane_stop", { lane })}</span>
      ${silent && html`<span class="text-danger">${t("lanes.silent")}</span>`}
    <//>
  `;
  return html`
    ${stops.map(line)}
    ${unlisted > 0 && html`<li class="card-note">${t("holds.more_stops", { lane })}</li>`}
  `;
}

function Unrecorded({ task }) {
  const action = useIsSigned(task.movement)
    ? html`<span class="muted">${t("queue.signed")}</span>`
    : html`<${Button} small data-record onClick=${() => askToRecord(task)}>${t("holds.record")}…<//>`;
  return html`<${Line} row=${task} tone="warning" icon="pen-line" action=${action}><span>${liftText(task)}</span><//>`;
}

function RestoredHolds({ unreviewed_ms, onDone }) {
  const confirm = () => request(query(`${HOLDS_PATH}/review`, { unreviewed_ms }), { method: "POST" }).then(onDone);
  const action = html`<${ActionButton} small data-reviewed action=${confirm}>${t("holds.review")}<//>`;
  return html`<${Notice} tone="warning" action=${action}>${t("holds.review.about")}<//>`;
}

/** It shows nothing while nothing is held, unless `isAlwaysShown`. `text` is a plate, container or MRN to look for. */
export function Holds({ text = "", isAlwaysShown = false }) {
  const { data, error, reload } = useData(query(HOLDS_PATH, { q: text }), { every_ms: POLL_MS });
  // An officer of the other side has no such list here.
  if (!data) return error?.status !== 404 && html`<${ErrorNotice} error=${error} />`;
  const { trucks, lane_stops, unrecorded, current, unreviewed_ms } = data;
  const count = trucks.length + lane_stops.flatMap(({ stops }) => stops).length;
  const history = html`<${Button} small variant="quiet" href=${href("lifted-holds")}>${t("holds.lifted")}<//>`;
  const tasks = html`
    <${Card} id="unrecorded" flush title=${t("holds.unrecorded")} count=${unrecorded.length}>
      <ul class="queue-list">${unrecorded.map((task) => html`<${Unrecorded} key=${task.movement + task.by} task=${task} />`)}</ul>
    <//>
  `;
  const held = html`
    <${Card} id="holds" flush title=${t("holds.title")} count=${current ? count : undefined} actions=${history}>
      <ul class="queue-list">
        ${trucks.map((truck) => html`<${HeldTruck} key=${truck.movement + truck.holds[0].id} truck=${truck} />`)}
        ${lane_stops.map((lane) => html`<${LaneStops} key=${lane.terminal + lane.lane} ...${lane} />`)}
      </ul>
    <//>
  `;
  return html`
    <${Doubts} ...${data} />
    ${unreviewed_ms !== null && current && !text && html`<${RestoredHolds} unreviewed_ms=${unreviewed_ms} onDone=${reload} />`}
    ${unrecorded.length > 0 && tasks}
    ${(trucks.length > 0 || lane_stops.length > 0 || isAlwaysShown) && held}
  `;
}

export function LiftedHolds() {
  const heldFor = (row) =>
    placements(row)
      .map(({ why, origin }) => `${why} (${origin})`)
      .join("; ");
  const columns = [
    { title: t("movement.vehicle"), value: namesText },
    {
      title: t("holds.lifted_at"),
      type: "time",
      value: ({ lifted_ms }) => lifted_ms,
      cell: ({ lifted_ms }) => dateTime(lifted_ms),
    },
    {
      title: t("holds.lifted_by"),
      value: ({ by, lane }) => [participantName(by), lane && t("gate.lane", { lane })].filter(Boolean).join(" · "),
    },
    { title: t("field.reason"), value: ({ reason }) => givenReason(reason) },
    { title: t("lanes.held"), value: heldFor },
  ];
  const table = ({ lifted }) =>
    html`<${Card} flush><${Table} label=${t("holds.lifted")} csv="lifted-holds" columns=${columns} rows=${lifted} /><//>`;
  return html`
    <${Page} title=${t("holds.lifted")} back=${{ href: href("lanes"), label: t("lanes.title") }}>
      <${Loaded} result=${useData(query(HOLDS_PATH, { lifted_days: LIFTED_DAYS }))}>${table}<//>
    <//>
  `;
}

// One stopped truck, and what an officer can do about it.

import { useData } from "../../core/data.js";
import { t, word } from "../../core/i18n.js";
import { actionName, errorText } from "../../core/terms.js";
import {
  Button,
  classes,
  Dialog,
  FormError,
  html,
  Loaded,
  RecordLink,
  SelectField,
  SignForm,
  useAction,
  useForm,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useEffect, useLayoutEffect, useState } from "../../vendor/hooks.js";
import { useFleet } from "../fleet/trips.js";
import { editDistance } from "../movement/characters.js";
import {
  capitalised,
  holdText,
  isAlarmFinding,
  MASS_KINDS,
  movementHeadline,
  openFindings,
} from "../movement/describe.js";
import { HoldDelivery, hasOnlyOneChoice, holdingStep, liftingStep } from "../movement/hold.js";
import { likelyMisreadings } from "../movement/tasks.js";
import { detailText } from "../queue/gates.js";
import { Decision } from "../records/decision.js";
import { actionsOf, fetchView, viewPath } from "../records/profiles.js";
import { Release } from "./alarm-release.js";
import { askAgainWhyHeld, askToLift, askWhyHeld } from "./hold-dialog.js";
import { instructionText, isStillWaiting, plateOf, sendOrder, stopwatch, visitKey } from "./live.js";
import { Readings } from "./readings.js";

const RECORD_POLL_MS = 2_000;
const MOVING_MS = 500;
// Their details repeat the plate, or are a program's English message.
const WITHOUT_DETAIL = ["no_movement", "no_pass", "bad_pass", "no_answer", "outdated_ledger", "no_key", "barrier"];
const UNIDENTIFIED = ["unknown_vehicle", "no_movement", "ambiguous", "position", "not_passed"];
const ORDERS_THAT_HELP = { not_passed: "read_again", hold_lifted: "recall" };
// The officer's own steps that let a stopped truck continue. The others are on the truck's page.
const OWN_STEPS = ["escort.answer", "escort.resume", "escort.start", "escort.seal", "escort.resolve_overdue"];

/** A lane may not read the record of a truck that is held or not started. The officer may, and finds it by its plate. */
function useMovement({ movement, claimed_movement, vehicle }) {
  const known = movement || claimed_movement;
  const { data } = useData(known || !vehicle ? null : "v1/fleet", { every_ms: 5 * RECORD_POLL_MS });
  const open = data?.trips.filter((trip) => trip.vehicle === vehicle && trip.stage !== "ended");
  return known || (open?.length === 1 ? open[0].mrn : "");
}

/** A finger gives no warning as a pointer does, so a card takes no taps just after it has appeared or moved. */
function useIsMoving(position) {
  const [settled, setSettled] = useState(-1);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setSettled(position), MOVING_MS);
    return () => clearTimeout(timer);
  }, [position]);
  return settled !== position;
}

const useView = (mrn) =>
  useData(mrn ? viewPath("escort", mrn) : null, { load: () => fetchView("escort", mrn), every_ms: RECORD_POLL_MS });

/** A portal that has raised an alarm never says yes. One that is merely silent has not seen the truck. */
function approval({ lane, detail }, { subject, record }) {
  const payload = { lane: lane.terminal, stands_in_for: detail.split(", ") };
  const statement = { kind: "escort.read", subject, title: `${vehicleName(record.vehicle)} · ${subject}`, payload };
  const isSuggested = record.finding_details.some((each) => isAlarmFinding(each) && !each.open);
  return { statement, label: t("lanes.approve", { name: detail }), isSuggested };
}

/** What the officer can sign for this truck. A mass or a seal must be looked at first, so its answer is not suggested. */
function stepFor(truck, view) {
  const isWaiting = truck.in_lane && truck.action === "wait";
  if (view && likelyMisreadings(view.record).length)
    return { kind: "escort.answer", part: "misread", label: t("task.misread"), isSuggested: true };
  const kind = view && truck.why && actionsOf(view).due.find((each) => OWN_STEPS.includes(each.kind))?.kind;
  if (kind) {
    const isPhysical = openFindings(view.record).some(
      (each) => MASS_KINDS.includes(each.kind) || each.kind.startsWith("seal_"),
    );
    return { kind, label: actionName(kind), isSuggested: !isPhysical && kind !== "escort.resume" };
  }
  if (view && truck.why === "no_approval" && !view.hold) return approval(truck, view);
  if (view && truck.why === "unread_equipment")
    return { kind: "escort.read", part: "equipment", label: t("task.equipment"), isSuggested: true };
  const lacksPlate = truck.why === "incomplete" && truck.detail.split(", ").includes("vehicle");
  if (isWaiting && (lacksPlate || UNIDENTIFIED.includes(truck.why)))
    return { kind: "", label: t("lanes.identify"), isSuggested: truck.why !== "not_passed" };
  // A proposed ruling takes the answer off the officer's tasks, but it can still be given.
  const others = view && openFindings(view.record).length > 0 ? actionsOf(view).others : [];
  const answer = others.find((each) => each.kind === "escort.answer");
  return answer ? { kind: answer.kind, label: actionName(answer.kind), isSuggested: false } : null;
}

/** The lane says which orders are possible. One that is not keeps its place, so that no button moves. */
const buttonsFor = ({ orders, held, lane }) => [
  { order: orders.includes("read_again") ? "read_again" : "recall" },
  { order: "aside", name: lane.side_exit ? "aside" : "back_out" },
  { order: held ? "release" : "hold" },
];

function causeText({ why, detail }, view) {
  const headline =
    view && ["finding", "no_movement", "other_state", "bad_pass", "no_pass"].includes(why) && movementHeadline(view);
  if (headline || !why) return headline || "";
  // The lane words a gateway's hold in English, and does not know its reason.
  if (why === "stopped" && view?.hold) return holdText(view.hold);
  return why === "finding"
    ? capitalised(detailText(detail))
    : `${word("gate.why", why)} ${WITHOUT_DETAIL.includes(why) ? "" : detailText(detail)}`;
}

/** Only the record can say why a lane did not expect a truck. */
export function Cause({ truck }) {
  const mrn = useMovement(truck);
  return causeText(truck, useView(truck.why === "finding" ? "" : mrn).data);
}

/** `isOver` says that the visit has ended since it was shown. */
export function Case({ truck, position, isOver, onSign, onResult }) {
  const mrn = useMovement(truck);
  const isMoving = useIsMoving(position);
  const { data: view } = useView(mrn);
  const visit = visitKey(truck);
  const send = async (order, label, choices) => {
    const outcome = await sendOrder(truck, order, choices);
    const text = `${label}: ${t(`order.result.${outcome}`)}`;
    onResult(outcome === "done" ? "" : `${plateOf(truck)} · ${text}`);
    return { outcome, text };
  };
  const giveReason = (reason) => send("hold", t("order.hold"), { reason });
  useEffect(() => {
    if (truck.held) askAgainWhyHeld(visit, giveReason);
  }, []);
  const { run, busy, error, result } = useAction(async (order, label) => {
    const lifting = order === "release" && view && liftingStep(view);
    const resuming = lifting && { mrn, label: lifting.label, open: () => onSign({ truck, mrn, ...lifting }) };
    if (resuming && hasOnlyOneChoice(view)) return resuming.open();
    const sendToLane = (choices) => send(order, label, choices);
    if (order === "release") return askToLift({ holds: truck.holds, movement: mrn, visit, sendToLane, resuming });
    const { outcome, text } = await send(order, label);
    const holding = order === "hold" && view && holdingStep(view);
    if (holding) onSign({ truck, mrn, ...holding });
    else if (order === "hold" && outcome === "done") askWhyHeld(visit, giveReason);
    return text;
  });
  const step = stepFor(truck, view);
  const isBlocking = truck.in_lane && Boolean(truck.why);
  const orderButton = ({ order, name = order, variant = "" }) => {
    const isPossible = truck.orders.includes(order);
    const isEnabled = isPossible && !isOver && !busy;
    const helping = ORDERS_THAT_HELP[truck.why];
    const isSuggested = isPossible && !step?.isSuggested && order === (helping ?? (step && "aside"));
    return html`<${Button} key=${name} data-order=${order} variant=${isSuggested ? "primary" : variant} aria-disabled=${!isEnabled}
      onClick=${() => isEnabled && run(order, t(`order.${name}`))}>${t(`order.${name}`)}<//>`;
  };
  const tone = isOver || !truck.why || truck.action === "return" ? "neutral" : isBlocking ? "danger" : "warning";
  return html`
    <section class=${classes("card lane-case", `tone-${tone}`, isOver && "over", isMoving && "moving")} data-visit=${visit} data-movement=${mrn}>
      <div class="lane-case-head">
        <h2 class="plate" tabindex="-1" data-step>${plateOf(truck)}</h2>
        <div>
          <strong title=${causeText(truck, view)}>${isOver ? t("lanes.over") : causeText(truck, view)}</strong>
          <span class="muted">${[truck.lane.lane, !isOver && instructionText(truck), truck.held && t("lanes.held")].filter(Boolean).join(" · ")}</span>
        </div>
        <span class="stopwatch">${stopwatch(truck.waited_ms)}</span>
      </div>
      <div class="lane-actions">
        <${Button} data-answer icon="pen-line" variant=${step?.isSuggested ? "primary" : ""} aria-disabled=${!step || isOver}
          onClick=${() => step && !isOver && onSign({ truck, mrn, ...step })}>${step?.label ?? t("lanes.nothing_to_sign")}<//>
        ${buttonsFor(truck).map(orderButton)}
      </div>
      <${Readings} truck=${truck} view=${view} />
      ${view?.hold && html`<div class="card-note">${view.hold.alarm && html`<p><strong>${t("hold.alarm")}</strong></p>`}<${HoldDelivery} view=${view} /></div>`}
      <div class="lane-case-foot">
        ${mrn && html`<${RecordLink} contract="escort" subject=${mrn} />`}
        <span role="status" class=${error ? "text-danger" : "muted"}>${error ? errorText(error) : busy ? t("order.sent") : result}</span>
        ${!truck.in_lane && orderButton({ order: "dismiss", variant: "quiet" })}
      </div>
    </section>
  `;
}

/** The officer's word names a lane and not a visit, so it is signed only while that visit still waits. */
function Identification({ truck, done }) {
  const form = useForm();
  const distance = ({ vehicle }) => editDistance(truck.read.vehicle, vehicle ?? "");
  const options = (useFleet().data?.trips ?? [])
    .filter(({ milestone }) => truck.lane.milestones.includes(milestone))
    .toSorted((one, other) => distance(one) - distance(other))
    .map(({ mrn, vehicle }) => ({ value: mrn, label: `${vehicleName(vehicle)} · ${mrn}` }));
  const build = ({ movement }) => ({
    kind: "escort.read",
    subject: movement,
    payload: { lane: truck.lane.terminal },
    title: options.find(({ value }) => value === movement)?.label,
  });
  const beforeSign = async () => {
    if (!(await isStillWaiting(truck))) throw new FormError(t("lanes.over"));
  };
  return html`
    <${SignForm} form=${form} build=${build} beforeSign=${beforeSign} done=${() => done}>
      <${SelectField} form=${form} name="movement" label=${t("movement")} options=${options} />
    <//>
  `;
}

/** It keeps the truck as it was shown, whatever the lane has by now. */
export function SigningDialog({ step: { truck, mrn, kind, part, statement, label }, caller, onClose }) {
  const result = useView(mrn);
  const done = html`<div><${Button} variant="primary" data-close onClick=${onClose}>${t("close")}<//></div>`;
  const decision = (view) =>
    html`<${Decision} kind=${kind} part=${part} view=${view} caller=${caller} cancel="" reload=${result.reload} done=${done} />`;
  return html`
    <${Dialog} title="${plateOf(truck)} · ${label}" onClose=${onClose}>
      <${Readings} truck=${truck} view=${result.data} />
      ${kind && html`<${Loaded} result=${result}>${decision}<//>`}
      ${statement && html`<${Release} statements=${[statement]} onLater=${onClose}>${done}<//>`}
      ${!kind && !statement && html`<${Identification} truck=${truck} done=${done} />`}
    <//>
  `;
}

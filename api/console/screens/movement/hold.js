// An officer's hold on a truck. The gateway keeps it for this side's lanes, and it is signed if the ledger accepts it.

import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { GatewayError, get } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { href, navigate } from "../../core/router.js";
import { authorityName } from "../../core/terms.js";
import { Button, html, Notice } from "../../ui/index.js";
import { askToLift, askWhyHeld } from "../lanes/hold-dialog.js";
import { MAX_REASON_CHARS, namesText, Placements, placements } from "../lanes/hold-text.js";
import { instructionText, SILENT_AFTER_MS } from "../lanes/live.js";
import { shortFormLinks } from "../records/profiles.js";

const INSTRUCTIONS_POLL_MS = 2_000;

const placeHold = (mrn, reason) => get(`v1/movements/${mrn}/hold`, { method: "PUT", json: { held: true, reason } });

const Undelivered = ({ mrn }) => html`
  <div id="undelivered"><${Notice} tone="danger" role="alert" title=${t("hold.undelivered")}>
    ${t("hold.undelivered.advice")} <code>comity bridge stop ${mrn} lane.toml --reason …</code>
  <//></div>
`;

/**
 * The statement may have to wait for the other side. If this fails, the gateway places the hold when it is accepted,
 * and the result is the warning to show until then.
 */
export async function holdAtOnce({ subject, payload }) {
  if (payload.code !== "customs_hold") return;
  const reason = [payload.reason_code, payload.note].filter(Boolean).join(": ");
  try {
    await placeHold(subject, [...reason].slice(0, MAX_REASON_CHARS).join(""));
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    return html`<${Undelivered} mrn=${subject} />`;
  }
}

/** What the user signs to hold this truck, if the ledger would accept it. */
export const holdingStep = (view) =>
  shortFormLinks(view).some(({ name }) => name === "hold")
    ? { kind: "escort.incident", part: "hold", label: t("task.hold") }
    : null;

/** What the user signs next to lift the ledger's hold, if anything. `resume` would confirm unanswered findings. */
export function liftingStep({ record, possible, answer_first }) {
  const mayResume = possible.some(({ kind, refused }) => kind === "escort.resume" && !refused);
  if (!mayResume || !record.flags.includes("held")) return null;
  return answer_first?.length
    ? { kind: "escort.answer", label: t("hold.answer_first") }
    : { kind: "escort.resume", label: t("order.release") };
}

/** The holds on a truck that signing an `event` would leave. Only this side's officers get them. */
export const holdsKeptBy = (hold, event) => hold?.holds?.filter(({ lifted_by }) => !lifted_by.includes(event));

/** Whether `resume` would lift all of a truck's holds, and there is nothing to choose. */
export const hasOnlyOneChoice = ({ hold }) =>
  !hold?.holds || (holdsKeptBy(hold, "resume").length === 0 && placements(hold).length === 1);

export const holdTitle = ({ hold }) => hold && t("hold.title", { name: authorityName(hold.authority) });

export function LiftButton({ view, ...props }) {
  const step = liftingStep(view);
  const address = step ? href("sign", step.kind, view.subject) : "";
  if (step && hasOnlyOneChoice(view)) return html`<${Button} ...${props} href=${address}>${step.label}<//>`;
  const resuming = step && { mrn: view.subject, label: step.label, open: () => navigate(address) };
  return html`<${Button} ...${props} onClick=${() => askToLift({ movement: view.subject, resuming })}>${t("order.release")}<//>`;
}

export function HoldButton({ view }) {
  if (view.isPartial || (!view.hold && view.record.phase === "closed")) return null;
  const step = holdingStep(view);
  const ask = () => askWhyHeld(view.subject, (reason) => placeHold(view.subject, reason));
  const placing = step ? { href: href("sign", step.kind, view.subject, "hold") } : { onClick: ask };
  if (!view.hold) return html`<${Button} id="hold" ...${placing}>${t("task.hold")}<//>`;
  const isOpen = view.record.phase !== "closed";
  return html`<${LiftButton} id="hold" view=${view} />${isOpen && html`<${Button} id="further-hold" ...${placing}>${t("hold.further")}<//>`}`;
}

/** Which lanes have the hold. No event announces a lane's confirmation, so this asks again. */
export function HoldDelivery({ view }) {
  const path = view?.hold?.lanes ? `v1/view/escort/${view.subject}` : null;
  const { data } = useData(path && `lanes of ${path}`, {
    load: () => get(String(path)),
    every_ms: INSTRUCTIONS_POLL_MS,
  });
  const hold = path && (data ?? view).hold;
  if (!hold) return null;
  const open = hold.lanes.filter(({ state }) => state !== "confirmed");
  const counts = { confirmed: hold.lanes.length - open.length, all: hold.lanes.length };
  const warning = ({ lane, terminal, state }) => {
    const text = t(state === "lifted" ? "hold.lifted_at_lane" : "hold.unconfirmed", { lane });
    return html`<p title=${terminal}><strong>${text}</strong></p>`;
  };
  return html`
    <div data-hold-lanes role="status">
      <p>${counts.all ? t("hold.confirmed", counts) : html`<strong>${t("hold.no_lanes")}</strong>`}</p>
      ${open.map(warning)}
      ${hold.elsewhere && html`<p>${t("hold.elsewhere")}</p>`}
    </div>
  `;
}

/** In the review of an `event`, it says which holds that lifts, and which stay. */
export function HoldNotice({ view: { hold, lane_stops = [] }, view, event = "" }) {
  const stops = lane_stops.map(
    ({ lane, reason }) => html`<${Notice} tone="danger" title=${reason}>${t("holds.lane_stop", { lane })}<//>`,
  );
  if (!hold) return stops;
  const lifted = (hold.holds ?? []).filter(({ lifted_by }) => lifted_by.includes(event));
  const kept = holdsKeptBy(hold, event);
  const lifting = html`<div id="lifted"><${Notice} tone="warning" title=${t("hold.lifted_by_signing")}><p>${namesText({ holds: lifted })}</p><${Placements} row=${{ holds: lifted }} /><//></div>`;
  const staying = html`
    <div id="held">
      <${Notice} tone="danger" title=${lifted.length ? t("hold.stays") : holdTitle(view)}>
        ${kept ? html`<${Placements} row=${{ holds: kept }} />` : html`<p>${dateTime(hold.since_ms)}</p>`}
        ${hold.alarm && `${t("hold.alarm")} `}${t("hold.about")}<${HoldDelivery} view=${view} />
      <//>
    </div>
  `;
  return html`${lifted.length > 0 && lifting}${kept?.length !== 0 && staying}${stops}`;
}

/** What this side's lanes tell the truck now. One that the gateway no longer confirms is not shown. */
export function useInstructions({ subject, record }, caller) {
  const mayAsk = record.phase !== "closed" && (caller.isOfficer || caller.isCarrier);
  const path = `v1/movements/${subject}/instructions`;
  const load = async () => ({ asked_ms: Date.now(), ...(await get(path).catch(() => ({ instructions: [] }))) });
  const { data } = useData(mayAsk ? path : null, { load, every_ms: INSTRUCTIONS_POLL_MS });
  if (!data || Date.now() - data.asked_ms > SILENT_AFTER_MS) return [];
  return data.instructions.map((instruction) => pair(instruction.lane, instructionText(instruction)));
}

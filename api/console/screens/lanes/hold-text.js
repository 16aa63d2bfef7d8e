// Words the rows of the gateway's list of holds.

import { dateTime } from "../../core/format.js";
import { pair, t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { reasonText } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { html, Notice } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { capitalised } from "../movement/describe.js";

export const HOLDS_PATH = "v1/lanes/holds";
// As in api/protocol/lanes.py.
export const MAX_REASON_CHARS = 300;

export const nameText = (name) => (name.includes("/") ? vehicleName(name) : name);
export const givenReason = (reason) => (reason ? reasonText(reason) : t("holds.no_reason"));

export function namesText(/** @type {any} */ { names, holds, movement, vehicle }) {
  const all = new Set(names ?? [vehicle, ...holds.flatMap((hold) => hold.names)]);
  const shown = [...all].filter((name) => name && name !== movement);
  return shown.map(nameText).join(" · ") || movement || t("lanes.unread");
}

/** Why a hold was placed. `alarm` is the title for that kind. */
function holdCause({ kind, reason, signer }, alarm = t("holds.after_alarm")) {
  if (kind === "officer") return givenReason(reason);
  const title =
    kind === "alarm" ? alarm : [t("recall.title"), signer && `(${participantName(signer)})`].join(" ").trim();
  return reason ? pair(title, reasonText(reason)) : title;
}

/** Group holds by the decision that placed them. One may place several, and give its reason only with the last. */
export function placements({ holds, alarm: state = "" }) {
  const alarm = state && state !== "open" ? capitalised(t(`alarm.state.${state}`)) : t("alarm.name");
  const isAlike = (one, other) => ["by", "kind", "recall"].every((name) => one[name] === other[name]);
  const explaining = (hold) =>
    hold.reason ? hold : (holds.find((other) => other.reason && isAlike(hold, other)) ?? hold);
  const groups = Map.groupBy(holds, (hold) => `${hold.by} ${hold.recall} ${holdCause(explaining(hold))}`);
  return [...groups.values()].map((group) => {
    const hold = explaining(group[0]);
    const marks = [hold.restored && t("holds.restored"), hold.recall_state && t(`holds.${hold.recall_state}`)];
    const origin = [participantName(hold.by), hold.since_ms && dateTime(hold.since_ms), ...marks];
    return { why: holdCause(hold, alarm), origin: origin.filter(Boolean).join(" · "), recall: hold.recall };
  });
}

export const Placements = ({ row }) =>
  placements(row).map(
    ({ why, origin, recall }) =>
      html`<p>${recall ? html`<a href=${href("recall", recall)}>${why}</a>` : why}<br /><span class="small muted">${origin}</span></p>`,
  );

/** What a list of holds, or the preview of a lift, may lack. */
export const Doubts = ({ complete, current }) =>
  !complete &&
  html`<${Notice} tone=${current ? "warning" : "danger"}>${t(current ? "holds.incomplete" : "holds.not_current")}<//>`;

export const liftText = ({ by, lifted_ms, reason }) =>
  [pair(t("holds.lifted_by"), participantName(by)), dateTime(lifted_ms), givenReason(reason)].join(" · ");

/** Names a set of holds in a draft's name, so that a reason which was typed for them is offered for no others. */
export const idsText = (holds) =>
  holds
    .map(({ id }) => id)
    .sort()
    .join();

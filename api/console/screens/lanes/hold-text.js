// Words the rows of the gateway's list of holds.

import { dateTime } from "../../core/format.js";
import { pair, t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { reasonText } from "../../core/reasons.js";
import { html } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { capitalised } from "../movement/describe.js";

export const HOLDS_PATH = "v1/lanes/holds";
// As in api/protocol/lanes.py.
export const MAX_REASON_CHARS = 300;

export const nameText = (name) => (name.includes("/") ? vehicleName(name) : name);
export const givenReason = (reason) => (reason ? reasonText(reason) : t("holds.no_reason"));

export function namesText({ names, holds, movement, vehicle }) {
  const all = new Set(names ?? [vehicle, ...holds.flatMap((hold) => hold.names)]);
  const shown = [...all].filter((name) => name && name !== movement);
  return shown.map(nameText).join(" · ") || movement || t("lanes.unread");
}

/** Why, by whom and when. One decision may place several holds, and give its reason only with the last. */
export function placements({ holds, alarm: state }) {
  const alarm = state && state !== "open" ? capitalised(t(`alarm.state.${state}`)) : t("alarm.name");
  const whyOf = (hold) => {
    if (!hold.alarm) return givenReason(hold.reason);
    return hold.reason ? pair(alarm, reasonText(hold.reason)) : alarm;
  };
  const isExplainedByAnother = (hold) =>
    !hold.reason && holds.some((other) => other.reason && other.by === hold.by && other.alarm === hold.alarm);
  const groups = Map.groupBy(
    holds.filter((hold) => !isExplainedByAnother(hold)),
    (hold) => `${hold.by} ${whyOf(hold)}`,
  );
  return [...groups.values()].map(([hold]) => ({
    why: whyOf(hold),
    origin: [participantName(hold.by), hold.since_ms && dateTime(hold.since_ms)].filter(Boolean).join(" · "),
  }));
}

export const Placements = ({ row }) =>
  placements(row).map(({ why, origin }) => html`<p>${why}<br /><span class="small muted">${origin}</span></p>`);

export const liftText = ({ by, lifted_ms, reason }) =>
  [pair(t("holds.lifted_by"), participantName(by)), dateTime(lifted_ms), givenReason(reason)].join(" · ");

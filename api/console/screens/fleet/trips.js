// How a trip is shown in a list: its vehicle, progress line and status.

import { preload, useSource } from "../../core/data.js";
import { age } from "../../core/format.js";
import { getAll, query } from "../../core/gateway.js";
import { hasWord, t } from "../../core/i18n.js";
import { participantLabel, participantName } from "../../core/names.js";
import { matchesFilter } from "../../core/parse.js";
import { chosenPost, usePost } from "../../core/post.js";
import { postName } from "../../core/terms.js";
import { Badge, classes, html, RecordLink, stateName, toneOf } from "../../ui/index.js";
import { preloadMap, vehicleName } from "../../ui/map.js";
import { adverseText, obstacleText, placesText } from "../movement/describe.js";

export const STAGES = ["preparing", "to_border", "at_border", "to_destination", "arrived"];
/** The stages to count trips by. A truck that has come back or been stopped for good is listed until its discharge. */
export const stagesOf = (trips) => (trips.some(({ stage }) => stage === "ended") ? [...STAGES, "ended"] : STAGES);
export const MOVING = ["started", "at_border", "offered", "handed_over"];
const fleetSource = (post) => ({ key: query("v1/fleet", { post }) });
const FLEET_EVERY_MS = 3_000;
export const MAX_LISTED_TRIPS = 5_000;
// The verdicts of a whole period are too costly to poll often.
export const VERDICTS_REFRESH_MS = 300_000;

export const tripsSource = (filter, verdicts = false) => ({
  key: query("trips", { ...filter, verdicts }),
  load: () => getAll("v1/trips", "trips", { ...filter, verdicts }, MAX_LISTED_TRIPS + 1),
});

/** The trips under way that the user may see, with trouble first. */
export const useFleet = () => useSource(fleetSource(usePost()), FLEET_EVERY_MS);

export async function preloadFleet() {
  const { corridors } = await preload(fleetSource(chosenPost.value));
  await preloadMap(corridors);
}

export const wayOf = ({ exit_post, entry_post }) => `${postName(exit_post)} → ${postName(entry_post)}`;

/** What is wrong with a trip, if its state does not say it. */
export function troubleText({ trouble, alarm, state, adverse, masses_g, obstacles }) {
  if (obstacles) return obstacles.map(obstacleText).join("; ");
  if (alarm) return t("alarm.name");
  if (!trouble || trouble === state)
    return placesText(masses_g) || (adverse && adverse.value !== state ? adverseText(adverse) : "");
  const key = [`incident.${trouble}`, `finding.${trouble}`, `trouble.${trouble}`].find(hasWord);
  return key ? t(key).replace(/^./, (letter) => letter.toUpperCase()) : t("trouble.other");
}

export const Vehicle = ({ trip }) => html`
  <${RecordLink} contract="escort" subject=${trip.mrn}><span class="nowrap">${vehicleName(trip.vehicle) || trip.mrn}</span><//>
  <span class="subline mono">${trip.mrn}</span>
  ${trip.request && html`<span class="subline" data-reference title=${t("request.reference")}>№ ${trip.request}</span>`}
`;

export const TripStatus = ({ trip }) => html`
  <${Badge} tone=${trip.trouble ? "danger" : trip.adverse ? "warning" : toneOf(trip.state)}>${stateName("movement", trip.state)}<//>
  ${troubleText(trip) && html`<span class="subline text-danger">${troubleText(trip)}</span>`}
`;

function ProgressLine({ trip }) {
  const reached = trip.state === "discharged" ? STAGES.length : STAGES.indexOf(trip.stage) + 1;
  const label = reached ? t(`stage.${STAGES[reached - 1]}`) : stateName("movement", trip.state);
  return html`
    <div class=${classes("trip-line", trip.trouble && "trouble")}>
      <div class="trip-stages" role="img" aria-label=${label}>
        ${STAGES.map((stage, at) => html`<i class=${classes(at < reached && "done", at === reached - 1 && "current")} title=${t(`stage.${stage}`)}></i>`)}
      </div>
      <div class="trip-ends"><span>${postName(trip.exit_post)}</span><span>${postName(trip.entry_post)}</span></div>
    </div>
  `;
}

/** The columns that lists of trips choose from. */
export const tripColumns = () => ({
  vehicle: {
    title: t("movement.vehicle"),
    value: (trip) => vehicleName(trip.vehicle),
    cell: (trip) => html`<${Vehicle} trip=${trip} />`,
  },
  mrn: { title: t("movement"), value: (trip) => trip.mrn, exportOnly: true },
  request: { title: t("request.reference"), value: (trip) => trip.request, exportOnly: true },
  status: {
    title: t("declaration.status"),
    value: (trip) => [stateName("movement", trip.state), troubleText(trip)].filter(Boolean).join(": "),
    cell: (trip) => html`<${TripStatus} trip=${trip} />`,
  },
  progress: { title: t("fleet.progress"), value: wayOf, cell: (trip) => html`<${ProgressLine} trip=${trip} />` },
  way: { title: t("movement.route"), value: wayOf },
  carrier: {
    title: t("role.carrier"),
    value: (trip) => participantLabel(trip.carrier),
    cell: (trip) => participantName(trip.carrier),
  },
  mass: {
    title: t("trips.loaded"),
    type: "number",
    value: (trip) => trip.mass_g && trip.mass_g / 1000,
  },
  since: {
    title: t("fleet.unchanged"),
    type: "time",
    value: (trip) => trip.since_ms,
    cell: (trip) => html`<span class="nowrap">${age(trip.since_ms)}</span>`,
  },
  planned: { title: t("fleet.planned"), type: "time", value: (trip) => trip.planned_ms },
});

/** Whether a trip has this text in any of its plates, its number, a declaration or its carrier, however it is typed. */
export const matches = (trip, text) =>
  matchesFilter(text, [
    trip.vehicle,
    ...(trip.plates ?? []),
    trip.mrn,
    trip.request ?? "",
    participantLabel(trip.carrier),
    ...trip.declarations,
  ]);

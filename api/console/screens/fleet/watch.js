// Alerts a carrier, on every screen, when one of its trips gets into trouble, or an ended one is no longer in order.

import { raiseAlert } from "../../core/alerts.js";
import { cached, getCached, recall } from "../../core/data.js";
import { eventsFrom, GatewayError, get, query } from "../../core/gateway.js";
import { Observable } from "../../core/observable.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import { alertCount, stateName } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { periodOf, timesOf } from "../../ui/period.js";
import { reasonsOf, verdictName } from "../movement/verdict.js";
import { tripsSource, troubleText, VERDICTS_REFRESH_MS } from "./trips.js";

const POLL_MS = 4_000;

export const ENDED_DAYS = 30;

export const troubleCount = new Observable(0);
/** The trips whose verdicts have changed since the sign-in, the latest first. They may be of any age. */
export const newVerdicts = new Observable(/** @type {any[]} */ ([]));

export const endedSource = () => tripsSource(timesOf(periodOf({}, ENDED_DAYS)), true);

/** The trips that are not in order, and not on the board. */
export function endedInTrouble(listed, onBoard) {
  const isAmong = (trips, { mrn }) => trips.some((each) => each.mrn === mrn);
  const trips = [...newVerdicts.value, ...listed.filter((trip) => !isAmong(newVerdicts.value, trip))];
  return trips.filter((trip) => trip.verdict?.in_order === "no" && !isAmong(onBoard, trip));
}

/** Return the row of a trip that an event is about. Only a trip that is not in order is shown, and needs its reasons. */
async function tripOf({ mrn, vehicle, request, in_order }) {
  if (in_order !== "no") return { mrn, verdict: { in_order } };
  const [{ verdicts }, { record }] = await Promise.all([
    get(query("v1/verdicts", { mrn })),
    get(`v1/movements/${mrn}`),
  ]);
  return { mrn, vehicle, request, planned_ms: record.planned?.time_ms, verdict: verdicts[mrn] };
}

const troubleAlert = (trip) => ({
  key: `${trip.mrn} ${trip.trouble}`,
  title: `${stateName("movement", trip.state)} · ${vehicleName(trip.vehicle)}`,
  body: troubleText(trip),
  href: href("movement", trip.mrn),
});

const verdictAlert = ({ mrn, vehicle, verdict }) => ({
  key: mrn,
  title: `${verdictName(verdict)} · ${vehicleName(vehicle)}`,
  body: reasonsOf(verdict)[0],
  href: href("movement", mrn),
});

/** Return a function that stops watching. What is in trouble at the start raises no alert. */
function watch() {
  /** @type {Set<string> | null} */
  let known = null;
  let timer = 0;
  let isStopped = false;
  const show = (count) => {
    troubleCount.set(count);
    alertCount.set(count);
  };
  let position;
  const followVerdicts = async () => {
    position ??= (await get("v1/status")).final_size;
    const { events, next } = await eventsFrom(position, { kind: "escort.verdict" });
    const latest = new Map(events.map((event) => [event.mrn, event]));
    const changed = await Promise.all([...latest.values()].reverse().map(tripOf));
    if (latest.size && !isStopped)
      newVerdicts.set([...changed, ...newVerdicts.value.filter(({ mrn }) => !latest.has(mrn))]);
    position = next;
    const { key, load } = endedSource();
    return cached(key, load, VERDICTS_REFRESH_MS);
  };
  const poll = async () => {
    try {
      const { trips } = await getCached("v1/fleet");
      // Without verdicts, the trucks under way are still watched.
      const listed = await followVerdicts().catch((error) => {
        if (!(error instanceof GatewayError)) throw error;
        return recall(endedSource().key) ?? [];
      });
      if (isStopped) return;
      const alerts = [
        ...trips.filter(({ trouble }) => trouble).map(troubleAlert),
        ...endedInTrouble(listed, trips).map(verdictAlert),
      ];
      const fresh = known && alerts.find(({ key }) => !known?.has(key));
      known = new Set(alerts.map(({ key }) => key));
      show(alerts.length);
      if (fresh) raiseAlert({ ...fresh, isUrgent: true });
    } catch (error) {
      if (!(error instanceof GatewayError)) reportError(error);
    }
    if (!isStopped) timer = setTimeout(poll, POLL_MS);
  };
  poll();
  return () => {
    isStopped = true;
    clearTimeout(timer);
    show(0);
    newVerdicts.set([]);
  };
}

let watched = { id: "", stop: () => {} };

session.subscribe(({ phase, caller }) => {
  const id = phase === "active" && caller?.isCarrier && !caller.seesAll ? caller.id : "";
  if (id === watched.id) return;
  watched.stop();
  watched = { id, stop: id ? watch() : () => {} };
});

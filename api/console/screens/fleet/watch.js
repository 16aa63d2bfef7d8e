// Alerts a carrier, on every screen, when one of its trips gets into trouble.

import { raiseAlert } from "../../core/alerts.js";
import { getCached } from "../../core/data.js";
import { GatewayError } from "../../core/gateway.js";
import { Observable } from "../../core/observable.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import { alertCount, stateName } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { troubleText } from "./trips.js";

const POLL_MS = 4_000;

export const troubleCount = new Observable(0);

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
  const poll = async () => {
    try {
      const troubled = (await getCached("v1/fleet")).trips.filter(({ trouble }) => trouble);
      if (isStopped) return;
      const keyOf = ({ mrn, trouble }) => `${mrn} ${trouble}`;
      const fresh = known && troubled.find((trip) => !known?.has(keyOf(trip)));
      known = new Set(troubled.map(keyOf));
      show(troubled.length);
      if (fresh) {
        const title = `${stateName("movement", fresh.state)} · ${vehicleName(fresh.vehicle)}`;
        raiseAlert({ title, body: troubleText(fresh), href: href("movement", fresh.mrn), isUrgent: true });
      }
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
  };
}

let watched = { id: "", stop: () => {} };

session.subscribe(({ phase, caller }) => {
  const id = phase === "active" && caller?.isCarrier && !caller.seesAll ? caller.id : "";
  if (id === watched.id) return;
  watched.stop();
  watched = { id, stop: id ? watch() : () => {} };
});

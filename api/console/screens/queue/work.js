// Watches what waits for the user, on every screen. It raises the alerts, and fetches each item's page in advance, so
// that its forms open without a connection.

import { raiseAlert } from "../../core/alerts.js";
import { getCached, getRevalidated, recall, remember, reportStale } from "../../core/data.js";
import { GatewayError, get, getAll, ifRefused, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { Observable } from "../../core/observable.js";
import { progress } from "../../core/outbox.js";
import { choosePost, chosenPost } from "../../core/post.js";
import { href, recordHref } from "../../core/router.js";
import { session } from "../../core/session.js";
import { alertCount, stateName } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { mayErase } from "../erasures/index.js";
import { citationAlerts, fetchCitations } from "../journeys/queue.js";
import { HOLDS_PATH } from "../lanes/hold-text.js";
import { isAlarmFinding } from "../movement/describe.js";
import { cachedView, profileOf, viewPath } from "../records/profiles.js";
import { gateTitle } from "./gates.js";
import { watchWhileLocked } from "./locked.js";
import { isUrgent } from "./urgency.js";

const POLL_MS = 1_500;
const MAX_ITEMS_PER_CONTRACT = 100;
const MAX_PRELOADED = 60;

/**
 * @typedef {object} Work
 * @property {any[]} items
 * @property {Record<string, number>} counts by contract; there may be more than `items` has
 * @property {any[]} gates
 * @property {any[]} erasures
 * @property {any[]} keyRequests
 * @property {any} citations
 * @property {number} notesDue of lifted holds
 * @property {GatewayError | null} gatesError
 */

/** @type {Observable<{ data?: Work, error?: GatewayError }>} */
export const work = new Observable({});
export const workCount = new Observable(0);

export const hasQueue = (caller) => caller.isOfficer || caller.isRegistrar || caller.roles.includes("agency");

/** An alarm that needs an answer comes first, and then the trucks that are held after one. */
function alarmRank({ hold, record }) {
  if (record.finding_details?.some((finding) => finding.open && isAlarmFinding(finding))) return 0;
  return hold?.alarm ? 1 : 2;
}

const revisionOf = ({ key, summary, tasks }) =>
  [
    key,
    summary.state,
    summary.since_ms,
    ...tasks.filter(({ mine }) => mine).map(({ event, reason }) => event + reason),
  ].join();

/** @returns {Promise<Work>} */
async function fetchWork(caller) {
  /** @type {GatewayError | null} */
  let gatesError = null;
  // Trucks are still listed if only the gates' state is unavailable.
  const noGates = (error) => {
    if (!(error instanceof GatewayError)) throw error;
    gatesError = error.isTemporary ? error : null;
    return { gates: [] };
  };
  const post = chosenPost.value;
  // A remembered post that the ledger does not have must not silence the queue.
  const forgetPost = (error) => {
    if (post && error.status === 400) choosePost("");
    throw error;
  };
  const limit = MAX_ITEMS_PER_CONTRACT;
  const listed = (contract) =>
    getAll("v1/work", "work", { contract, post, limit, needs_me: true }, limit, getRevalidated).catch(forgetPost);
  const [first, { work: counts }, { gates }, { erasures }, citations, holds, keys] = await Promise.all([
    listed(),
    get(query("v1/counts", { post })).catch(forgetPost),
    caller.isOfficer ? get(query("v1/gates", { post })).catch(noGates) : { gates: [] },
    mayErase(caller) ? getCached("v1/erasures?open=true", 5_000).catch(() => ({ erasures: [] })) : { erasures: [] },
    fetchCitations(caller),
    // The queue's own list of holds shows a failure.
    caller.isOfficer ? getCached(HOLDS_PATH, 5_000).catch(() => null) : null,
    caller.isRegistrar ? getCached("v1/enrolments", 5_000).catch(() => null) : null,
  ]);
  const counted = Object.keys(counts).filter((contract) => counts[contract] > 0);
  const contracts = [...new Set([...counted, ...first.map(({ contract }) => contract)])];
  // A long queue is read by contract, so that the items of one cannot hide those of another.
  const pageOf = first.length < limit ? async (name) => first.filter(({ contract }) => contract === name) : listed;
  const pages = await Promise.all(contracts.map(pageOf));
  // The gateway's counts include what is left to machines, so they serve only where the list is cut short.
  for (const [at, { length }] of pages.entries()) if (length < limit) counts[contracts[at]] = length;
  const rank = (item) => (isUrgent(item) ? 0 : item.priority ? 1 : item.contract === "escort" ? 2 : 3);
  const items = pages
    .flat()
    .sort(
      (one, other) => alarmRank(one) - alarmRank(other) || rank(one) - rank(other) || one.since_ms - other.since_ms,
    );
  const keyRequests = keys?.asked ?? [];
  return {
    items,
    counts,
    gates,
    erasures,
    keyRequests,
    citations,
    gatesError,
    notesDue: holds?.unrecorded.length ?? 0,
  };
}

/** Everything that calls for the user, each under a key that changes when it calls anew. */
function alertsOf({ items, gates, erasures, keyRequests, citations }) {
  return [
    ...keyRequests.map(({ thumbprint }) => ({ key: thumbprint, title: t("keys.asked"), href: href("keys") })),
    ...citationAlerts(citations),
    ...gates.map((gate) => ({
      key: [gate.terminal, gate.lane, gate.device, gate.why, gate.since_ms].join(),
      title: gateTitle(gate),
      href: href("decide"),
      isUrgent: true,
    })),
    ...items.map((item) => ({
      key: revisionOf(item),
      title: `${stateName(item.contract, item.summary.state)} · ${vehicleName(item.summary.vehicle) || item.summary.title || item.subject}`,
      body: profileOf(item.contract).headline?.(item),
      href: recordHref(item.contract, item.subject),
      isUrgent: isUrgent(item),
      // The next step after the user's own decision is no news to them.
      isOwnDoing: item.record.since?.by === session.value.caller?.id,
    })),
    ...erasures.map(({ subject, time_ms }) => ({
      key: subject + time_ms,
      title: t("erasure.waits"),
      href: href("erasure", subject),
    })),
  ];
}

class Watcher {
  /** @type {Set<string> | null} null until the first answer, about which nobody is alerted */
  #known = null;
  #preloaded = new Set();
  #isPreloading = false;
  #timer = 0;
  #run = 0;
  #loaded_ms = 0;

  constructor(caller) {
    this.caller = caller;
  }

  stop() {
    this.#run += 1;
    clearTimeout(this.#timer);
  }

  async poll() {
    this.stop();
    const run = this.#run;
    try {
      const data = await fetchWork(this.caller);
      if (run === this.#run) this.#publish(data);
    } catch (error) {
      if (!(error instanceof GatewayError)) reportError(error);
      else if (run === this.#run) work.update({ error });
      if (run === this.#run) reportStale(this, this.#loaded_ms);
    }
    if (run === this.#run) this.#timer = setTimeout(() => this.poll(), POLL_MS);
  }

  #publish(data) {
    reportStale(this, 0);
    this.#loaded_ms = Date.now();
    const alerts = alertsOf(data);
    const fresh = alerts.filter(({ key, isOwnDoing }) => this.#known && !this.#known.has(key) && !isOwnDoing);
    this.#known = new Set(alerts.map(({ key }) => key));
    const total = Object.values(data.counts).reduce(
      (sum, count) => sum + count,
      data.gates.length + data.erasures.length + data.keyRequests.length + data.citations.count + data.notesDue,
    );
    const first = fresh.find((alert) => alert.isUrgent) ?? fresh[0];
    if (first) raiseAlert(first);
    workCount.set(total);
    alertCount.set(total);
    work.set({ data });
    this.#preload(data.items);
  }

  async #preload(items) {
    // Until its page has been fetched, a row is enough to answer a click.
    for (const item of items) {
      const path = viewPath(item.contract, item.subject);
      if (!recall(path)) remember(path, { ...item, history: [], isPartial: true });
    }
    if (this.#isPreloading) return;
    this.#isPreloading = true;
    const due = items.slice(0, MAX_PRELOADED);
    try {
      for (const item of due.filter((each) => !this.#preloaded.has(revisionOf(each)))) {
        if (watcher !== this) return;
        const view = await cachedView(item.contract, item.subject).catch(ifRefused(null));
        if (view) await profileOf(item.contract).preload?.(view).catch(ifRefused(null));
        if (!view?.isPartial) this.#preloaded.add(revisionOf(item));
      }
      this.#preloaded = new Set(due.map(revisionOf).filter((each) => this.#preloaded.has(each)));
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
    } finally {
      this.#isPreloading = false;
    }
  }
}

/** @type {Watcher | null} */
let watcher = null;
/** @type {(() => void) | null} */
let stopLockedWatch = null;

session.subscribe(({ phase, caller }) => {
  const waiting = alertCount.value - (work.value.data?.notesDue ?? 0);
  const isWatched = caller && hasQueue(caller) && phase === "active";
  if (watcher && (!isWatched || watcher.caller.id !== caller.id)) {
    watcher.stop();
    reportStale(watcher, 0);
    watcher = null;
    work.set({});
    workCount.set(0);
    alertCount.set(0);
  }
  stopLockedWatch?.();
  stopLockedWatch = phase === "locked" && caller?.isOfficer ? watchWhileLocked(waiting) : null;
  if (isWatched && !watcher) {
    watcher = new Watcher(caller);
    watcher.poll();
  }
});

chosenPost.subscribe(() => watcher?.poll());

let refreshTimer = 0;
progress.subscribe(() => {
  clearTimeout(refreshTimer);
  refreshTimer = setTimeout(() => watcher?.poll(), 100);
});

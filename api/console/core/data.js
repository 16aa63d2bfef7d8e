// Loads data for screens. What was loaded before is shown at once and then refreshed, and stays while offline.
//
// The data stays in the tab's memory, and is dropped when the user changes or locks the desk. If a refresh fails or
// takes more than 3 s, a banner gives the age of data older than 10 s. A record is read again before a decision on it
// is signed; if the gateway does not answer, the signer is told the record's age.

import { useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import { GatewayError, get, health, orAway, request } from "./gateway.js";
import { Observable } from "./observable.js";
import { progress } from "./outbox.js";
import { readerOf, recheck, session } from "./session.js";

const MAX_CACHED = 600;
const RETRY_MS = 1_500;
// Cached data is painted first, so that its refresh does not compete with the painting.
const AFTER_PAINT_MS = 100;
// A refresh that takes longer than this counts as failed until it answers.
const SLOW_REFRESH_MS = 3_000;
/** Users are told the age of data that is older than this and cannot be refreshed. */
export const STALE_AFTER_MS = 10_000;

/** @typedef {{ key: string, load?: () => Promise<any> }} Source without `load`, the key is the path to get */

/** @type {Map<string, { data: any, at_ms: number, order: number }>} */
const cache = new Map();
/** @type {Map<string, Promise<unknown>>} the latest load of each key, while it runs */
const loading = new Map();
let owner = "";
// Counts how often all data was dropped, so that a late answer from before is not kept.
let generation = 0;
let loadCount = 0;

/** When the oldest data on screen whose refresh has failed was loaded, or 0. */
export const staleSince = new Observable(0);
/** @type {Map<unknown, number>} */
const staleSources = new Map();

/**
 * Report when a source's data was loaded if it could not be refreshed, or 0 once it is fresh or gone.
 * @param {unknown} source
 * @param {number} loaded_ms
 */
export function reportStale(source, loaded_ms) {
  if (loaded_ms) staleSources.set(source, loaded_ms);
  else staleSources.delete(source);
  const oldest_ms = staleSources.size ? Math.min(...staleSources.values()) : 0;
  if (oldest_ms !== staleSince.value) staleSince.set(oldest_ms);
}

/** Drop all that was loaded, and what is on its way. A screen that is open shows its data until its next refresh. */
export function forgetAll() {
  generation += 1;
  cache.clear();
  loading.clear();
}

session.subscribe((state) => {
  if (owner === readerOf(state)) return;
  owner = readerOf(state);
  forgetAll();
});
// A load that began before a statement was recorded may not show it, so nobody joins it.
progress.subscribe(() => loading.clear());

/**
 * Put data into the cache, such as a list's row for the page that it links to.
 * @param {string} key
 * @param {unknown} data
 */
export function remember(key, data, order = 0) {
  cache.delete(key);
  cache.set(key, { data, at_ms: Date.now(), order });
  if (cache.size > MAX_CACHED) cache.delete(cache.keys().next().value ?? "");
}

/**
 * Return what the cache holds, if anything.
 * @param {string} key
 */
export const recall = (key) => cache.get(key)?.data;

/**
 * Return when the cached data was loaded, or 0.
 * @param {string} key
 */
export const loadedAt = (key) => cache.get(key)?.at_ms ?? 0;

/**
 * Load and cache data. An answer is not kept if the user has changed, or if a later request was answered first.
 * @template T
 * @param {string} key
 * @param {() => Promise<T>} load
 */
function loadInto(key, load) {
  const askedIn = generation;
  loadCount += 1;
  const order = loadCount;
  /** @type {Promise<T>} */
  const running = load()
    .then((data) => {
      if (askedIn === generation && order > (cache.get(key)?.order ?? 0)) remember(key, data, order);
      return data;
    })
    .finally(() => loading.get(key) === running && loading.delete(key));
  loading.set(key, running);
  return running;
}

/**
 * Return cached data if it is younger than `maxAge_ms` or the gateway is unavailable; otherwise load it.
 * @template T
 * @param {string} key
 * @param {() => Promise<T>} load
 * @returns {Promise<T>}
 */
export async function cached(key, load, maxAge_ms = 0) {
  const known = cache.get(key);
  // A list's row only stands in for its record, however recent it is.
  const isFresh = known && !known.data?.isPartial && Date.now() - known.at_ms < maxAge_ms;
  if (known && (health.value.away || isFresh)) return known.data;
  try {
    return await loadInto(key, load);
  } catch (error) {
    if (known && error instanceof GatewayError && error.isTemporary) return known.data;
    throw error;
  }
}

/**
 * Load data before a screen asks for it, unless it is on its way or the cache has some that is recent.
 * @param {Source} source
 */
export const preload = ({ key, load = () => get(key) }) => loading.get(key) ?? cached(key, load, STALE_AFTER_MS);

/**
 * `cached` for one request.
 * @param {string} path
 */
export const getCached = (path, maxAge_ms = 0) => cached(path, () => get(path), maxAge_ms);

/**
 * `get` for a large answer that is polled. The gateway sends it again only if it has changed.
 * @param {string} path
 */
export async function getRevalidated(path) {
  const key = `tagged/${path}`;
  const known = recall(key);
  const latest = await loadInto(key, async () => {
    const response = await request(path, { knownTag: known?.tag });
    if (response.status === 304) return known;
    return { tag: response.headers.get("ETag"), body: await orAway(response.json()) };
  });
  return latest.body;
}

/**
 * Load data, again every `every_ms` while the tab is visible, and whenever a statement of this browser is recorded.
 * @param {string | null} key names the data in the cache; null loads nothing
 * @param {{ load?: () => Promise<unknown>, every_ms?: number }} [options] without `load`, the key is the path to get
 * @returns {{ data: any, error: GatewayError | null, reload: () => void }}
 */
export function useData(key, { load, every_ms = 0 } = {}) {
  const [result, setResult] = useState(/** @type {{ key?: string, data?: any, error?: any }} */ ({}));
  const latest = useRef({ load, reload: () => {} });
  latest.current.load = load;

  useLayoutEffect(() => {
    if (key === null) return undefined;
    let timer = 0;
    let slowTimer = 0;
    let run = 0;
    const refresh = async () => {
      clearTimeout(timer);
      clearTimeout(slowTimer);
      slowTimer = setTimeout(() => reportStale(latest, loadedAt(key)), SLOW_REFRESH_MS);
      run += 1;
      const started = run;
      let pause_ms = every_ms;
      try {
        // The first load joins one that is under way, such as that of the click that opened this screen.
        const joined = started === 1 ? loading.get(key) : undefined;
        const data = await (joined ?? loadInto(key, latest.current.load ?? (() => get(key))));
        if (started !== run) return;
        setResult({ key, data });
        reportStale(latest, 0);
      } catch (error) {
        if (started !== run) return;
        const isTemporary = error instanceof GatewayError && error.isTemporary;
        const known = isTemporary ? cache.get(key) : undefined;
        reportStale(latest, known?.at_ms ?? 0);
        if (!known) cache.delete(key);
        setResult({ key, data: known?.data, error });
        if (isTemporary) pause_ms = Math.max(RETRY_MS, Math.min(every_ms, 5_000));
        else if (!(error instanceof GatewayError)) reportError(error);
        else if (error.code === "token_untrusted") recheck();
      }
      clearTimeout(slowTimer);
      if (pause_ms) timer = setTimeout(refreshIfVisible, pause_ms);
    };
    const refreshIfVisible = () => (every_ms > 0 && document.hidden) || refresh();
    latest.current.reload = refresh;
    if (cache.has(key) && !loading.has(key)) timer = setTimeout(refresh, AFTER_PAINT_MS);
    else refresh();
    const unsubscribe = progress.subscribe(() => {
      // Statements that are signed together cause one reload.
      clearTimeout(timer);
      timer = setTimeout(refresh, 100);
    });
    if (every_ms) document.addEventListener("visibilitychange", refreshIfVisible);
    return () => {
      run = -1;
      clearTimeout(slowTimer);
      clearTimeout(timer);
      unsubscribe();
      reportStale(latest, 0);
      document.removeEventListener("visibilitychange", refreshIfVisible);
    };
  }, [key, every_ms]);

  const { data, error = null } = result.key === key ? result : { data: key === null ? undefined : recall(key) };
  return { data, error, reload: () => latest.current.reload() };
}

/**
 * `useData` for a source that is also preloaded.
 * @param {Source | null} source
 */
export const useSource = (source, every_ms = 0) => useData(source?.key ?? null, { load: source?.load, every_ms });

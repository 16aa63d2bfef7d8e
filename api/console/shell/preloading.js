// Loads the data of screens before they open: that of the navigation after signing in, and that of any link when the
// user points at it. A screen still refreshes its data as soon as it opens.

import { GatewayError, health } from "../core/gateway.js";
import { href, route, routeOf } from "../core/router.js";
import { FOLDERS } from "../screens/index.js";
import { useEffect } from "../vendor/hooks.js";

/**
 * Calls `preload` for what a screen shows. It may only read: opening sealed content is logged, and needs a visit.
 * @typedef {(props: { params: string[], query: Record<string, string>, caller: any }) => Promise<unknown>} Preloader
 */

// A pointer that only passes over a link loads nothing.
const REST_MS = 60;

/** @type {Map<string, Preloader>} */
const PRELOADERS = new Map(FOLDERS.flatMap(({ preloaders = {} }) => Object.entries(preloaders)));

async function preloadAddress(address, caller) {
  const { name, params, query, path } = routeOf(address);
  if (health.value.away || path === route.value.path) return;
  try {
    await PRELOADERS.get(name)?.({ params, query, caller });
  } catch (error) {
    // The screen asks again when it opens, and shows the error then.
    if (!(error instanceof GatewayError)) reportError(error);
  }
}

/** One screen at a time, so that the user's own clicks need not wait. */
async function preloadScreens(screens, caller, signal) {
  for (const screen of screens) {
    if (!signal.aborted) await preloadAddress(href(screen), caller);
  }
}

const isNavigation = (target) => target instanceof Element && target.matches(".sidebar");

function watchLinks(caller, signal) {
  let timer = 0;
  const preloadLink = ({ target }) => {
    const address = target.closest?.("a[href^='#/']")?.getAttribute("href");
    if (address && !signal.aborted) preloadAddress(address, caller);
  };
  const preloadAtRest = (event) => {
    clearTimeout(timer);
    timer = setTimeout(preloadLink, REST_MS, { target: event.target });
  };
  // The navigation's screens have data already, and a press leaves no time to refresh it.
  addEventListener("pointerdown", (event) => event.composedPath().some(isNavigation) || preloadLink(event), { signal });
  for (const type of ["pointerover", "focusin"]) addEventListener(type, preloadAtRest, { signal });
}

/** @param {string[]} screens those of the user's navigation; none for a visitor */
export function usePreloading(screens, caller) {
  useEffect(() => {
    if (!screens.length) return undefined;
    const session = new AbortController();
    preloadScreens(screens, caller, session.signal);
    watchLinks(caller, session.signal);
    return () => session.abort();
  }, [screens.join()]);
}

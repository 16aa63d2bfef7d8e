// Calls an officer to a locked desk, which may know only since when each thing has waited.

import { raiseAlert } from "../../core/alerts.js";
import { GatewayError, get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { chosenPost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { alertCount } from "../../ui/index.js";

const POLL_MS = 1_500;

/**
 * Return a function that stops watching.
 * @param {number} countAtLock how many things the officer knew of
 */
export function watchWhileLocked(countAtLock) {
  /** @type {Set<number> | null} */
  let known = null;
  let isStopped = false;
  let timer = setTimeout(poll, POLL_MS);
  alertCount.set(countAtLock);

  /** @param {{ since_ms: number, urgent: boolean }[]} alerts */
  function publish(alerts) {
    const fresh = alerts.filter(({ since_ms }) => (known ? !known.has(since_ms) : alerts.length > countAtLock));
    known = new Set(alerts.map(({ since_ms }) => since_ms));
    alertCount.set(alerts.length);
    if (fresh.length === 0) return;
    const title = t("session.waiting", { n: alerts.length });
    raiseAlert({ title, href: href("decide"), isUrgent: fresh.some(({ urgent }) => urgent) });
  }

  async function poll() {
    try {
      const { alerts } = await get(query("v1/alerts", { post: chosenPost.value }));
      if (!isStopped) publish(alerts);
    } catch (error) {
      if (!(error instanceof GatewayError)) reportError(error);
    }
    if (!isStopped) timer = setTimeout(poll, POLL_MS);
  }

  return () => {
    isStopped = true;
    clearTimeout(timer);
    alertCount.set(0);
  };
}

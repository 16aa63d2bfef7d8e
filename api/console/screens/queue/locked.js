// Calls an officer to a locked desk, which may know that something waits, but not what.

import { raiseAlert } from "../../core/alerts.js";
import { GatewayError, get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { chosenPost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { alertCount } from "../../ui/index.js";
import { isUrgent } from "./urgency.js";

const POLL_MS = 1_500;

/**
 * Return a function that stops watching.
 * @param {number} countAtLock how many things the officer knew of
 */
export function watchWhileLocked(countAtLock) {
  /** @type {Set<string> | null} */
  let known = null;
  let isStopped = false;
  let timer = setTimeout(poll, POLL_MS);
  alertCount.set(countAtLock);

  /** @param {{ revision: string, urgent: boolean, contract: string, state: string }[]} alerts */
  function publish(alerts) {
    const fresh = alerts.filter(({ revision }) => (known ? !known.has(revision) : alerts.length > countAtLock));
    known = new Set(alerts.map(({ revision }) => revision));
    alertCount.set(alerts.length);
    if (fresh.length === 0) return;
    const title = t("session.waiting", { n: alerts.length });
    const hasUrgent = fresh.some(({ state, ...alert }) => isUrgent({ ...alert, summary: { state } }));
    raiseAlert({ title, href: href("decide"), isUrgent: hasUrgent });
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

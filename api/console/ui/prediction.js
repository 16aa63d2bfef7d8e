// Says what signing will do. The gateway runs the contracts on the unsigned statements, so no rule is repeated here.

import { withHex } from "../core/bytes.js";
import { GatewayError, get, health } from "../core/gateway.js";
import { html } from "../core/html.js";
import { pair, t } from "../core/i18n.js";
import { actionName, errorText, fieldName, outcomeText } from "../core/terms.js";
import { useLayoutEffect, useState } from "../vendor/hooks.js";
import { Notice } from "./basics.js";
import { stateName, toneOf } from "./status.js";

/**
 * @import { Statement } from "../core/outbox.js"
 *
 * @typedef {{ result: string, outcome?: string, detail?: string | null, after?: any }} TrialResult
 * @typedef {{ results?: TrialResult[], isPending: boolean, maySign: boolean }} Trial
 * @typedef {{ title?: string, lines: (string | false)[], isTrouble?: boolean }} Outlook
 */

// A slow gateway must not keep an officer from signing.
const PATIENCE_MS = 3_000;

/**
 * By contract, what to say of a record after the statements, beyond its state.
 * @type {Map<string, (after: any) => Outlook>}
 */
export const outlooks = new Map();

/**
 * Say why the ledger rejects a statement, with the field if it gives a path such as `seals[0].id`.
 * @param {string} outcome
 * @param {string} detail
 */
export function rejectionText(outcome, detail) {
  if (!outcomeText(outcome)) return errorText({ code: outcome, message: detail || outcome.replaceAll("_", " ") });
  const path = outcome.startsWith("payload_") && detail.match(/\b([a-z][\w.[\]]*): /)?.[1];
  if (!path) return outcomeText(outcome);
  const steps = path.split(".").map((step) => step.split(/[[\]]/));
  const names = steps.map(
    ([name, at], depth) => fieldName(name, steps[depth - 1]?.[0]) + (at ? ` ${Number(at) + 1}` : ""),
  );
  return `${outcomeText(outcome)} (${names.join(", ")})`;
}

/** @param {Statement[]} statements */
async function fetchResults(statements) {
  if (health.value.away) return undefined;
  const json = {
    statements: statements.map(({ kind, subject, payload }) => ({ kind, subject, payload: withHex(payload) })),
  };
  try {
    return (await get("v1/trials", { method: "POST", json })).results;
  } catch (error) {
    // JSON cannot carry an integer above 2^53.
    if (!(error instanceof GatewayError || error instanceof TypeError)) reportError(error);
    return undefined;
  }
}

/**
 * Try the statements once, when their review opens.
 * @param {Statement[]} statements
 * @returns {Trial}
 */
export function useTrial(statements) {
  const [trial, setTrial] = useState({ isPending: statements.length > 0, maySign: !statements.length });
  useLayoutEffect(() => {
    if (!statements.length) return undefined;
    const timer = setTimeout(() => setTrial((known) => ({ ...known, maySign: true })), PATIENCE_MS);
    fetchResults(statements).then((results) => setTrial((_) => ({ results, isPending: false, maySign: true })));
    return () => clearTimeout(timer);
  }, []);
  return trial;
}

/** @param {Trial} trial */
export const isRejected = ({ results = [] }) => results.some(({ result }) => result === "rejected");

/** @param {{ after: any }} props */
function Accepted({ after }) {
  if (!after) return html`<${Notice} tone="success" title=${t("trial.accepted")} />`;
  const { state } = after.summary;
  const { title, lines = [], isTrouble } = outlooks.get(after.contract)?.(after) ?? {};
  return html`
    <${Notice} tone=${isTrouble || toneOf(state) === "danger" ? "warning" : "info"} title=${title ?? t("trial.state", { state: stateName(after.contract, state) })}>
      ${lines.filter(Boolean).map((line) => html`<div>${line}</div>`)}
    <//>
  `;
}

/** @param {{ statements: Statement[], trial: Trial }} props */
export function Prediction({ statements, trial: { results, isPending } }) {
  const at = results?.findIndex(({ result }) => result !== "accepted") ?? -1;
  const last = results?.at(at);
  const result = last?.result ?? (isPending ? "pending" : "unavailable");
  const rejection = () => {
    const why = rejectionText(last?.outcome ?? "", last?.detail ?? "");
    const standing = statements
      .filter((_, place) => results?.[place].result === "accepted")
      .map(({ kind }) => actionName(kind));
    return html`
      <${Notice} tone="danger" title=${t("trial.rejected")}>
        <div>${statements.length > 1 ? pair(actionName(statements[at].kind), why) : why}</div>
        ${standing.length > 0 && html`<div>${t("trial.standing", { steps: standing.join(", ") })}</div>`}
      <//>
    `;
  };
  return html`
    <div class="prediction" role="status" data-result=${result} data-outcome=${last?.outcome} data-state=${last?.after?.summary.state}>
      ${result === "accepted" && html`<${Accepted} after=${last?.after} />`}
      ${result === "rejected" && rejection()}
      ${!["accepted", "rejected"].includes(result) && html`<${Notice} tone="neutral">${t(`trial.${result}`)}<//>`}
    </div>
  `;
}

// Says what signing will do. The gateway runs the contracts on the unsigned statements, so no rule is repeated here.
//
// ## Signing
//
// Every form leads to a review, which shows every field of the statement. The review also predicts what will happen, or
// why the ledger would reject the statement. *Sign* repeats the prediction, and signs nothing if it has changed.
//
// - For a decision on a declaration, the prediction names the trucks under way that would be stopped. It checks up to
//   50 of them.
// - For a decision on an import, it gives the verdicts of up to 50 trucks: first those of that import, and then the
//   export's newest.
// - If the importing side objects to goods of a lot, the review asks whether that lot may go on.
// - For a plan, it warns if the vehicle or its trailer is attested for another carrier, or was last used by one.
// - The first signer of a joint ruling sees what follows once the other side signs.
// - When a firm creates a record, the prediction assumes that nobody else has used its reference.
// - A rejection's details exist only in English, so the review gives its translated outcome. A command's `--dry-run`
//   also prints the details, such as the document that is in the way.
// - There is no prediction without a connection, or if it depends on a record that you may not see.

import { withHex } from "../core/bytes.js";
import { GatewayError, get, health } from "../core/gateway.js";
import { html } from "../core/html.js";
import { pair, t } from "../core/i18n.js";
import { warningText } from "../core/reasons.js";
import { actionName, errorText, outcomeText, pathName } from "../core/terms.js";
import { useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import { Notice } from "./basics.js";
import { stateName, toneOf } from "./status.js";

/**
 * @import { Statement } from "../core/outbox.js"
 *
 * @typedef {{ result: string, statements?: Statement[], outcome?: string, detail?: string | null, after?: any, before?: any, once_agreed?: any, assumes_free?: boolean, warnings?: string[], doubt_warnings?: string[], doubts?: import("./lot-question.js").Doubt[], stopped?: any[], more_trucks?: boolean, verdicts?: any[], more_verdicts?: boolean, freed_trucks?: string[], lost_releases?: string[] }} TrialResult
 * @typedef {{ results?: TrialResult[], isPending: boolean, maySign: boolean, hasChanged?: boolean }} Trial
 * @typedef {{ title?: string, lines: (string | false)[], isTrouble?: boolean }} Outlook
 */

// A slow gateway must not keep an officer from signing.
const PATIENCE_MS = 3_000;
const REFRESH_MS = 3_000;

/**
 * By contract, what to say of a record after the statements, beyond its state.
 * @type {Map<string, (after: any, result: TrialResult) => Outlook>}
 */
export const outlooks = new Map();

/**
 * The fields that the detail of a rejection names. Each stands before a colon, whatever words follow.
 * @param {string} detail
 */
const fieldPaths = (detail = "") => [...detail.matchAll(/\b([a-z][\w.[\]]*): /g)].map(([, path]) => path);

/**
 * Say why the ledger rejects a statement, with the field if it gives a path such as `seals[0].id`.
 * @param {string} outcome
 * @param {string} detail
 * @param {string} [kind] of the statement
 */
export function rejectionText(outcome, detail, kind) {
  // The gateway does not tell a new record's signer whether its reference belongs to somebody else.
  if (outcome.endsWith("_unknown") && fieldPaths(detail).includes("sub")) return t("sign.reference_taken");
  // Every other cause of this outcome is about a document that exists already.
  if (outcome === "document_not_for_this_consignment" && kind === "document.issue")
    return t("certificate.unknown_reference");
  const [, terminal] = detail?.match(/this place belongs to the firm of (\S+);/) ?? [];
  if (terminal) return t("enrol_list.place_taken", { terminal });
  // A refusal at intake has a fixed text, which may be followed by the records that it is about.
  const [, explanation = "", subjects = ""] = detail?.match(/^(.*?)( \(.*\))?$/) ?? [];
  if (explanation.includes("; ") && warningText(explanation)) return warningText(explanation) + subjects;
  if (!outcomeText(outcome)) return errorText({ code: outcome, message: detail || outcome.replaceAll("_", " ") });
  if (/_already_(lodged|planned)$/.test(outcome)) return `${outcomeText(outcome)} ${t("sign.choose_another")}`;
  const path = outcome.startsWith("payload_") && fieldPaths(detail)[0];
  return path ? `${outcomeText(outcome)} (${pathName(path)})` : outcomeText(outcome);
}

/** @param {Statement[]} statements */
async function fetchResults(statements) {
  if (health.value.away) return undefined;
  const json = {
    statements: statements.map(({ kind, subject, payload }) => ({ kind, subject, payload: withHex(payload) })),
  };
  try {
    /** @type {{ results: TrialResult[] }} */
    const { results } = await get("v1/trials", { method: "POST", json });
    return results.map((result) => ({ ...result, statements }));
  } catch (error) {
    // JSON cannot carry an integer above 2^53.
    if (!(error instanceof GatewayError || error instanceof TypeError)) reportError(error);
    return undefined;
  }
}

/**
 * Say whether a statement retracts a note, or is only the first signature.
 * @param {{ notes?: any[] } | null} before
 * @param {{ notes?: any[] }} after
 */
function retractionText(before, after) {
  const earlier = new Set(before?.notes?.map(({ statement }) => statement));
  const signature = after.notes?.find(({ kind, statement }) => kind === "retraction" && !earlier.has(statement));
  if (!signature) return "";
  return signature.pending
    ? t("ledger.a_retraction_awaits_a_second_officer")
    : pair(t("field.retracts"), t("timeline.retracted"));
}

/**
 * What accepted statements lead to, in words.
 * @param {TrialResult} result
 */
function outlookOf(result) {
  const { after, before, assumes_free, warnings = [] } = result;
  if (!after) return { tone: "success", title: t("trial.accepted"), lines: [] };
  const { state } = after.summary;
  const { title, lines = [], isTrouble } = outlooks.get(after.contract)?.(after, result) ?? {};
  return {
    tone: isTrouble || warnings.length > 0 || toneOf(state) === "danger" ? "warning" : "info",
    title: title ?? t("trial.state", { state: stateName(after.contract, state) }),
    lines: [
      assumes_free && t("trial.assumes_free"),
      ...warnings.map((each) => warningText(each) || each),
      retractionText(before, after.record),
      ...lines,
    ].filter(Boolean),
  };
}

/** Equal for trials that read the same. Their records never are, because they have the time of the trial. */
const wording = (/** @type {TrialResult[]} */ results) =>
  JSON.stringify(
    results.map((each) => (each.result === "accepted" ? [outlookOf(each), each.doubts] : [each.result, each.outcome])),
  );

const isAlarming = (/** @type {TrialResult} */ each) =>
  each.result === "rejected" || (each.result === "accepted" && outlookOf(each).tone === "warning");

/**
 * Try the statements for as long as their review is open. `stillHolds` tries them once more, and says whether the
 * prediction on screen may be signed on. It may if the gateway does not answer in time.
 * @param {Statement[]} statements
 * @returns {Trial & { stillHolds: () => Promise<boolean> }}
 */
export function useTrial(statements) {
  const [trial, setTrial] = useState(
    /** @type {Trial} */ ({ isPending: statements.length > 0, maySign: !statements.length }),
  );
  const order = useRef({ asked: 0, shown: 0 }).current;
  const run = async () => {
    order.asked += 1;
    const number = order.asked;
    /** @type {TrialResult[] | undefined} */
    const results = await fetchResults(statements);
    if (number > order.shown) {
      order.shown = number;
      setTrial((known) => ({ ...known, results, isPending: false, maySign: true }));
    }
    return results;
  };
  useLayoutEffect(() => {
    if (!statements.length) return undefined;
    let isOpen = true;
    const timer = setTimeout(() => setTrial((known) => ({ ...known, maySign: true })), PATIENCE_MS);
    const follow = async () => {
      if (!isOpen) return;
      if (!document.hidden || !order.asked) await run();
      setTimeout(follow, REFRESH_MS);
    };
    follow();
    return () => {
      isOpen = false;
      clearTimeout(timer);
    };
  }, []);
  const stillHolds = async () => {
    if (!statements.length) return true;
    const shown = trial.results;
    /** @type {TrialResult[] | undefined} */
    const latest = await Promise.race([run(), new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
    const holds = !latest || (shown ? wording(shown) === wording(latest) : !latest.some(isAlarming));
    setTrial((known) => ({ ...known, hasChanged: !holds }));
    return holds;
  };
  return { ...trial, stillHolds };
}

/** @param {Trial} trial */
export const isRejected = ({ results = [] }) => results.some(({ result }) => result === "rejected");

/** @param {{ result: TrialResult }} props */
function Accepted({ result }) {
  const { tone, title, lines } = outlookOf(result);
  return html`<${Notice} tone=${tone} title=${title}>${lines.map((line) => html`<div class="prediction-line">${line}</div>`)}<//>`;
}

/** @param {{ statements: Statement[], trial: Trial }} props */
export function Prediction({ statements, trial: { results, isPending, hasChanged } }) {
  const at = results?.findIndex(({ result }) => result !== "accepted") ?? -1;
  const last = results?.at(at);
  const result = last?.result ?? (isPending ? "pending" : "unavailable");
  const rejection = () => {
    const why = rejectionText(last?.outcome ?? "", last?.detail ?? "", statements.at(at)?.kind);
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
    ${hasChanged && html`<div id="prediction-changed"><${Notice} tone="warning" role="alert">${t("trial.changed")}<//></div>`}
    <div class="prediction" role="status" tabindex="0" data-result=${result} data-outcome=${last?.outcome} data-state=${last?.after?.summary.state}>
      ${result === "accepted" && html`<${Accepted} result=${last} />`}
      ${result === "rejected" && rejection()}
      ${!["accepted", "rejected"].includes(result) && html`<${Notice} tone="neutral">${t(`trial.${result}`)}<//>`}
    </div>
  `;
}

/**
 * The prediction for a decision after which its lots may go on. If that is one record, the gateway tries them together.
 * @param {{ statements: Statement[], freeings: Statement[], trial: Trial }} props
 */
export function PredictionWithFreeings({ statements, freeings, trial }) {
  const all = [...statements, ...freeings];
  const isOneRecord = all.every(({ subject }) => subject === all[0].subject);
  const together = useTrial(isOneRecord ? all : []);
  if (isOneRecord)
    return html`<${Prediction} statements=${all} trial=${{ ...together, hasChanged: trial.hasChanged }} />`;
  const results = trial.results?.map((each) => {
    const isSettled = each.doubts?.length === freeings.length;
    return { ...each, warnings: each.warnings?.filter((text) => !isSettled || !each.doubt_warnings?.includes(text)) };
  });
  return html`<${Prediction} statements=${statements} trial=${{ ...trial, results }} />`;
}

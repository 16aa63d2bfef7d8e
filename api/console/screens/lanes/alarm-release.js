// What an officer signs to let the truck of a harmless alarm go.

import { openDraft } from "../../core/drafts.js";
import { get } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { submit } from "../../core/outbox.js";
import { html, Progress, Review, StatementSummary } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useState } from "../../vendor/hooks.js";
import { findingText, verdictText } from "../movement/describe.js";
import { poll } from "./live.js";

/** Return the open findings of an alarm, none if an officer has confirmed it already, or nothing while it has none. */
async function findingsOf({ lane, visit }, mrn, text) {
  const { record } = await get(`v1/movements/${mrn}`);
  const own = record.finding_details.filter(({ by, seen }) => by === lane.terminal && seen === text);
  const open = own.filter(({ open }) => open);
  const isConfirmed = own.some(({ verdict, answered_ms }) => verdict === "confirmed" && answered_ms >= visit);
  return open.length || isConfirmed ? open : undefined;
}

const answerDraft = (mrn) => openDraft(`escort.answer/${mrn}`);

/** The reason waits in the answer's draft, in case the officer does not sign now. It replaces no other draft. */
async function keepForAnswer(mrn, reason, open = []) {
  if (await answerDraft(mrn).read()) return;
  await answerDraft(mrn).write({ findings: open.map(({ number }) => number), reason });
}

async function dropKeptReason({ kind, subject, payload }) {
  const isKept = kind === "escort.answer" && (await answerDraft(subject).read())?.reason === payload.reason;
  if (isKept) await answerDraft(subject).remove();
}

/** Wait for the lane's findings, and return the statements to sign. Return null if the ledger does not get them. */
export async function releaseStatements(alarm, { trips, finding, stands_in_for }, reason) {
  const statements = [];
  for (const { mrn, vehicle } of trips) {
    // The alarm is closed by now, so a failed request must not lead back to its form.
    const open = await poll(() => findingsOf(alarm, mrn, finding).catch(() => undefined));
    if (open?.length !== 0) await keepForAnswer(mrn, reason, open);
    if (!open) return null;
    const about = { subject: mrn, title: `${vehicleName(vehicle)} · ${mrn}` };
    // A confirmed finding would stay on the certificate as a fault of the crossing.
    const payload = {
      findings: open.map(({ number }) => number),
      verdict: "misread",
      reason_code: "checked",
      reason,
    };
    if (open.length)
      statements.push({
        ...about,
        kind: "escort.answer",
        payload,
        spelled: { findings: open.map(findingText), verdict: verdictText(open[0], "misread") },
      });
    if (stands_in_for.length)
      statements.push({ ...about, kind: "escort.read", payload: { lane: alarm.lane.terminal, stands_in_for } });
  }
  return statements;
}

export function Release({ statements, onLater, children }) {
  const [ids, setIds] = useState(/** @type {string[] | null} */ (null));
  if (ids) return html`<${Progress} ids=${ids}>${children}<//>`;
  const sign = async () => {
    const signed = [];
    for (const statement of statements) signed.push((await submit(statement)).id);
    await Promise.all(statements.map(dropKeptReason));
    setIds(signed);
  };
  return html`
    <${Review} action=${t("alarm.release")} statements=${statements} onSign=${sign} onBack=${onLater} back=${t("alarm.later")}>
      ${statements.map((statement) => html`<${StatementSummary} statement=${statement} />`)}
    <//>
  `;
}

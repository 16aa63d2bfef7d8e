// Onward declarations in the work queue: those that differ from their previous leg, or could not be checked.

import { getCached, recall } from "../../core/data.js";
import { GatewayError } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { recordHref } from "../../core/router.js";
import { Card, ErrorNotice, html, Icon, RecordLink } from "../../ui/index.js";
import { findingsOf, resultText, TONES } from "./describe.js";

const PATH = "v1/citations";
const MAX_AGE_MS = 3_000;
const NONE = { declarations: [], count: 0 };

/** A failure is shown beside the last list, and does not stop the rest of the queue. */
export function fetchCitations({ isOfficer }) {
  if (!isOfficer) return NONE;
  return getCached(PATH, MAX_AGE_MS).catch((error) => {
    if (!(error instanceof GatewayError)) throw error;
    return { ...(recall(PATH) ?? NONE), error };
  });
}

export const citationAlerts = ({ declarations }) =>
  declarations.map((found) => ({
    key: found.digest,
    title: `${resultText(found)} · ${found.subject}`,
    body: findingsOf(found).join("; "),
    href: recordHref("declaration", found.subject),
    isUrgent: found.result !== "not_checked",
  }));

const Item = ({ found }) => html`
  <li class="queue-item tone-${TONES[found.result]}">
    <span class="queue-icon"><${Icon} name="triangle-alert" /></span>
    <div>
      <strong>${resultText(found)}</strong>
      ${findingsOf(found).map((text) => html`<span>${text}</span>`)}
      <${RecordLink} contract="declaration" subject=${found.subject} />
      ${found.movements.map((mrn) => html`<${RecordLink} contract="escort" subject=${mrn} />`)}
    </div>
  </li>
`;

export const CitationQueue = ({ citations: { declarations, count, error } }) =>
  (count > 0 || error) &&
  html`
    <${Card} id="citations" flush title=${t("citation.queue")} count=${count}>
      <${ErrorNotice} error=${error} />
      <ul class="queue-list">${declarations.map((found) => html`<${Item} found=${found} />`)}</ul>
    <//>
  `;

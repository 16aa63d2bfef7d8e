// Shows the verdict that the user's crossing certificate would have. The gateway computes it, so no rule is repeated here.

import { remarkText } from "../../../verify/assessment_text.js";
import { useData } from "../../core/data.js";
import { get, query } from "../../core/gateway.js";
import { language, t } from "../../core/i18n.js";
import { Badge, html, Notice } from "../../ui/index.js";
import { useEffect, useRef } from "../../vendor/hooks.js";

// The gateway's limit for one request.
const MAX_BATCH = 100;
const BATCH_WINDOW_MS = 20;
const LIST_REFRESH_MS = 60_000;
const PAGE_REFRESH_MS = 5_000;
const TONES = { yes: "success", no: "danger" };

/** @type {{ mrns: Set<string>, answer: Promise<any> } | null} */
let openBatch = null;

function newBatch() {
  const mrns = new Set();
  const answer = new Promise((resolve) => setTimeout(resolve, BATCH_WINDOW_MS)).then(() => {
    if (openBatch?.mrns === mrns) openBatch = null;
    return get(query("v1/verdicts", { mrn: [...mrns] }));
  });
  return { mrns, answer };
}

/** The rows on screen share one request, and those on a list's other pages cost nothing. */
async function fetchVerdict(mrn) {
  if (!openBatch || openBatch.mrns.size === MAX_BATCH) openBatch = newBatch();
  openBatch.mrns.add(mrn);
  return (await openBatch.answer).verdicts[mrn] ?? null;
}

/** A verdict is costly, so it is refreshed rarely, but at once when `revision` changes. */
function useVerdict(mrn, revision, every_ms) {
  const result = useData(`verdict/${mrn}`, { load: () => fetchVerdict(mrn), every_ms });
  const loaded = useRef(revision);
  useEffect(() => {
    if (loaded.current !== revision) result.reload();
    loaded.current = revision;
  }, [revision]);
  return result;
}

/** The verdict on a movement's own page. */
export const usePageVerdict = (record) => useVerdict(record.mrn, record.state, PAGE_REFRESH_MS);

const isSimplyUnderWay = ({ in_order, needs_attention }) => in_order !== "yes" && !needs_attention;
const verdictTone = ({ in_order }) => TONES[in_order] ?? "warning";

export const verdictName = (verdict) =>
  t(isSimplyUnderWay(verdict) ? "verdicts.under_way" : `box.verdict.${verdict.in_order}`);

/** The reasons in the certificate's own words, the worst first. */
export const reasonsOf = ({ needs_attention, reasons }) =>
  needs_attention ? reasons.map((remark) => remarkText(remark, language.value)) : [];

export const VerdictBadge = ({ verdict }) => html`<${Badge} tone=${verdictTone(verdict)}>${verdictName(verdict)}<//>`;

/** A verdict and its worst reason, in a list. */
export function ListedVerdict({ mrn, revision }) {
  const { data: verdict, error } = useVerdict(mrn, revision, LIST_REFRESH_MS);
  if (!verdict) return error && html`<span class="subline">${t("verdicts.unavailable")}</span>`;
  return html`<${VerdictWithReason} verdict=${verdict} />`;
}

export function VerdictWithReason({ verdict }) {
  if (isSimplyUnderWay(verdict)) return html`<span class="muted" data-under-way>${verdictName(verdict)}</span>`;
  const [reason] = reasonsOf(verdict);
  return html`
    <div class="listed-verdict" data-verdict=${verdict.in_order}>
      <${VerdictBadge} verdict=${verdict} />
      ${reason && html`<span class="subline" title=${reason}>${reason}</span>`}
    </div>
  `;
}

/** A verdict and all its reasons, on the movement's page. */
export function VerdictNotice({ record }) {
  const { data: verdict, error } = usePageVerdict(record);
  if (!verdict) return error && html`<${Notice} tone="neutral">${t("verdicts.unavailable")}<//>`;
  if (isSimplyUnderWay(verdict)) return null;
  const reasons = reasonsOf(verdict).map((reason) => html`<div>${reason}</div>`);
  return html`
    <div id="verdict" data-verdict=${verdict.in_order}>
      <${Notice} tone=${verdictTone(verdict)} title=${verdictName(verdict)}>${reasons.length > 0 && reasons}<//>
    </div>
  `;
}

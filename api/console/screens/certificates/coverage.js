// The certificates and permits that a declaration or movement has, and those that it lacks.

import { getCached, useData } from "../../core/data.js";
import { decimal, mass } from "../../core/format.js";
import { get, ifRefused, subjectPath } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { documentNumber } from "../../core/names.js";
import { session } from "../../core/session.js";
import { Badge, Card, html, RecordLink, Status, stateName, Table } from "../../ui/index.js";
import { KINDS_PATH, kindTitle, useKinds } from "./kinds.js";

const REFRESH_MS = 5_000;
// Each row of a list asks for itself.
const LIST_REFRESH_MS = 60_000;
const STOPPED = /(suspended|withdrawn|refused)$/;

const pathOf = (collection, subject) => `v1/${collection}/${subjectPath(subject)}/required-documents`;

export const amountText = (unit, amount) => {
  if (typeof amount !== "number") return "";
  return unit === "mass" ? mass(amount) : t("certificate.trips", { n: decimal(amount) });
};

/** Each truck's share of a lot is rounded down to a gram, which must not read as a remainder of a large quantity. */
export const balanceText = (unit, amount, total) =>
  amountText(unit, unit === "mass" && total >= 1_000_000 ? Math.round(amount / 100) * 100 : amount);

/** A firm may see that its trip has used a document, and not the document itself. */
function DocumentLink({ id, number }) {
  const path = `v1/records/document/${subjectPath(id)}`;
  const seesAll = session.value.caller?.seesAll;
  const { data } = useData(seesAll ? null : `readable/${id}`, { load: () => get(path).catch(ifRefused(null)) });
  return seesAll || data ? html`<${RecordLink} contract="document" subject=${id}>${number}<//>` : number;
}

export const preloadCoverage = (collection, subject) =>
  Promise.all([getCached(KINDS_PATH, 60_000), getCached(pathOf(collection, subject))]).catch(ifRefused(null));

function problemText({ cause, codes, lacking }, unit) {
  const what = cause === "missing" ? t("certificate.missing") : stateName("document", cause);
  return [what, lacking && amountText(unit, lacking), codes.join(", ")].filter(Boolean).join(" · ");
}

const columnsOf = (rows, neededTitle) => [
  { title: t("field.kind"), value: ({ kind }) => kindTitle(kind) },
  {
    title: t("certificate.printed_number"),
    value: ({ id }) => id,
    cell: ({ id, number }) => (id ? html`<${DocumentLink} id=${id} number=${number} />` : "—"),
  },
  {
    title: t("field.state"),
    cell: ({ status, problem, unit }) =>
      problem
        ? html`<${Badge} tone="danger">${problemText(problem, unit)}<//>`
        : html`<${Status} of="document" state=${status} />`,
  },
  rows.some(({ needed }) => needed) && {
    title: neededTitle,
    type: "number",
    cell: ({ unit, needed }) => (needed ? amountText(unit, needed) : "—"),
  },
  rows.some(({ uses }) => uses.length > 0) && { title: t("certificate.written_off"), type: "number", cell: writtenOff },
];

/** The total, and each movement that makes it up. */
function writtenOff({ unit, uses }) {
  const total = uses.reduce((sum, { amount }) => sum + amount, 0);
  const mrns = [...new Set(uses.map(({ mrn }) => mrn))];
  const link = (mrn) => html`<span class="subline"><${RecordLink} contract="escort" subject=${mrn} /></span>`;
  return html`${total ? balanceText(unit, total, total) : "—"}${mrns.map(link)}`;
}

/** One row for each document that is presented or was used, and one for each problem. */
function rowsOf({ kinds, written_off: taken }) {
  const written_off = taken ?? [];
  const documents = new Map(written_off.map((each) => [each.id, { ...each, needed: 0 }]));
  for (const { kind, unit, documents: found } of kinds)
    for (const each of found)
      documents.set(each.id, { kind, unit, ...each, needed: (documents.get(each.id)?.needed ?? 0) + each.amount });
  const problems = kinds.flatMap(({ kind, unit, problems: found }) =>
    found.map((problem) => {
      const id = problem.document?.includes("/") ? problem.document : null;
      return { kind, unit, id, number: id && documentNumber(id), ...documents.get(id), problem };
    }),
  );
  const sound = [...documents.values()].filter(({ id }) => problems.every((problem) => problem.id !== id));
  return [...problems, ...sound].map((row) => ({ ...row, uses: written_off.filter(({ id }) => id === row.id) }));
}

/** Says in a declaration's row that one of its documents has been stopped. */
export function StoppedDocuments({ ucr }) {
  useKinds();
  const path = pathOf("declarations", ucr);
  const { data } = useData(path, { load: () => getCached(path, LIST_REFRESH_MS / 2), every_ms: LIST_REFRESH_MS });
  const lines = (data ? rowsOf(data) : [])
    .map(({ kind, status, problem }) => ({ kind, state: status ?? problem.cause }))
    .filter(({ state }) => STOPPED.test(state))
    .map(({ kind, state }) => pair(kindTitle(kind), stateName("document", state)));
  return [...new Set(lines)].map((line) => html`<span class="subline text-danger">${line}</span>`);
}

/** @param {{ collection: "declarations" | "movements", subject: string }} props */
export function Coverage({ collection, subject }) {
  const { data } = useData(pathOf(collection, subject), { every_ms: REFRESH_MS });
  const neededTitle = t(collection === "declarations" ? "certificate.needed_for_rest" : "certificate.needed");
  return html`<${CoverageCard} data=${data} neededTitle=${neededTitle} />`;
}

/** `data` is the gateway's answer on the documents that goods need. */
export function CoverageCard({ data, neededTitle = t("certificate.needed") }) {
  useKinds();
  // A network without the contract `document` has nothing to show.
  if (!data) return null;
  const rows = rowsOf(data);
  const isKnown = data.written_off !== null;
  return html`
    <${Card} id="certificates" flush title=${t("contract.document")} count=${data.is_partial ? undefined : rows.length}
      actions=${!data.complete && html`<${Badge} tone="danger">${t("certificate.incomplete")}<//>`}>
      <${Table} plain label=${t("contract.document")} columns=${columnsOf(rows, neededTitle)} rows=${rows} rowTone=${({ problem }) => problem && "danger"}
        empty=${isKnown && html`<p class="card-section muted">${t(data.is_partial ? "certificate.hidden" : "certificate.none")}</p>`} />
      ${data.is_partial && rows.length > 0 && html`<p class="card-section muted">${t("certificate.hidden")}</p>`}
      ${!isKnown && html`<p class="card-section muted">${t("certificate.write_offs_unknown")}</p>`}
    <//>
  `;
}

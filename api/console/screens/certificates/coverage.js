// The certificates and permits that a declaration or movement has, and those that it lacks.

import { getCached, useData } from "../../core/data.js";
import { decimal, mass } from "../../core/format.js";
import { ifRefused, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { Badge, Card, html, RecordLink, Status, stateName, Table } from "../../ui/index.js";
import { KINDS_PATH, kindTitle, useKinds } from "./kinds.js";

const REFRESH_MS = 5_000;

const pathOf = (collection, subject) => `v1/${collection}/${subjectPath(subject)}/required-documents`;

export const amountText = (unit, amount) => {
  if (typeof amount !== "number") return "";
  return unit === "mass" ? mass(amount) : t("certificate.trips", { n: decimal(amount) });
};

export const preloadCoverage = (collection, subject) =>
  Promise.all([getCached(KINDS_PATH, 60_000), getCached(pathOf(collection, subject))]).catch(ifRefused(null));

function problemText({ cause, codes, lacking }, unit) {
  const what = cause === "missing" ? t("certificate.missing") : stateName("document", cause);
  return [what, lacking && amountText(unit, lacking), codes.join(", ")].filter(Boolean).join(" · ");
}

const COLUMNS = () => [
  { title: t("field.kind"), value: ({ kind }) => kindTitle(kind) },
  {
    title: t("field.id"),
    value: ({ id }) => id,
    cell: ({ id }) => (id ? html`<${RecordLink} contract="document" subject=${id}>${id.split("/").pop()}<//>` : "—"),
  },
  {
    title: t("field.state"),
    cell: ({ status, problem, unit }) =>
      problem
        ? html`<${Badge} tone="danger">${problemText(problem, unit)}<//>`
        : html`<${Status} of="document" state=${status} />`,
  },
  { title: t("certificate.written_off"), type: "number", cell: ({ unit, amount }) => amountText(unit, amount) || "—" },
];

/** @param {{ collection: "declarations" | "movements", subject: string }} props */
export function Coverage({ collection, subject }) {
  return html`<${CoverageCard} data=${useData(pathOf(collection, subject), { every_ms: REFRESH_MS }).data} />`;
}

/** `data` is the gateway's answer on the documents that goods need. */
export function CoverageCard({ data }) {
  useKinds();
  // A network without the contract `document` has nothing to show.
  if (!data) return null;
  const rows = data.kinds.flatMap(({ kind, unit, documents, problems }) => [
    ...problems.map((problem) => ({
      kind,
      unit,
      problem,
      id: problem.document?.includes("/") ? problem.document : null,
    })),
    ...documents
      .filter(({ id }) => !problems.some(({ document }) => document === id))
      .map((each) => ({ kind, unit, ...each })),
  ]);
  return html`
    <${Card} id="certificates" flush title=${t("contract.document")} count=${rows.length}
      actions=${!data.complete && html`<${Badge} tone="danger">${t("certificate.incomplete")}<//>`}>
      <${Table} plain label=${t("contract.document")} columns=${COLUMNS()} rows=${rows} rowTone=${({ problem }) => problem && "danger"}
        empty=${html`<p class="card-section muted">${t("certificate.none")}</p>`} />
    <//>
  `;
}

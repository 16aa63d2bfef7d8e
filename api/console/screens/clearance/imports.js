// The partner's import declarations for one export, and where their open figures differ from the export's.

import { PROCEDURE_MARKS } from "../../../verify/tables.js";
import { mass, money } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { actionName } from "../../core/terms.js";
import { Badge, Button, Card, EntryLink, html, quantityText, RecordLink, Table, Time } from "../../ui/index.js";
import { allImports, importKey, isCancelled, STATES_BEFORE } from "./import-steps.js";
import { ImportStatus, isOffered, plateOf, RefusalButton, useTrucks } from "./trucks.js";

const IMPORTS_PER_PAGE = 10;
const MAX_CODES_SHOWN = 5;

function Figures({ figures }) {
  if (!figures) return "—";
  const line = ({ hs, extension, mass_g, quantities = [] }) =>
    html`<div>${extension && !(extension in PROCEDURE_MARKS) ? `${hs} ${extension}` : hs} · ${mass(mass_g) || quantities.map(quantityText).join("; ")}</div>`;
  const { goods } = figures;
  return html`${goods.slice(0, MAX_CODES_SHOWN).map(line)}${goods.length > MAX_CODES_SHOWN && `… ${t("declaration.items", { items: goods.length })}`}`;
}

function Differences({ differences }) {
  const figure = ({ field, unit }, amount) => {
    if (amount === null) return "—";
    return field === "value" ? money({ amount, currency: unit }) : quantityText({ amount, unit });
  };
  // The next import declaration may make up for a shortfall, but not for an excess.
  const tone = ({ kind }) => (kind === "excess" || kind === "not_exported" ? "danger" : "neutral");
  const columns = [
    { title: t("field.hs"), value: ({ hs }) => hs || t("differences.whole") },
    {
      title: t("field.findings"),
      cell: (row) => html`<${Badge} tone=${tone(row)}>${word("difference", row.kind)}<//>`,
    },
    { title: t("value.export"), type: "number", cell: (row) => figure(row, row.exported) },
    { title: t("value.import"), type: "number", cell: (row) => figure(row, row.imported) },
  ];
  return html`
    <${Card} id="differences" flush title=${t("differences")}>
      <${Table} plain label=${t("differences")} columns=${columns} rows=${differences}
        empty=${html`<p class="card-section">${t("differences.none")}</p>`} />
      <p class="card-note">${t("differences.scope")}</p>
    <//>
  `;
}

function NamedTrucks({ view, declared }) {
  const { record } = view;
  const { movements } = declared;
  if (!movements) return "—";
  if (!movements.length) return t("assignment.none");
  const mayFree = isCancelled(declared) && isOffered(view, "assign_import");
  const truck = (mrn) => html`
    <div class="actions">
      <${RecordLink} contract="escort" subject=${mrn}>${plateOf(record.ucr, mrn) || mrn}<//>
      ${mayFree && html`<${RefusalButton} record=${record} mrn=${mrn} />`}
    </div>
  `;
  return movements.map(truck);
}

/** The steps that this import's state allows. */
function ImportActions({ view, declared }) {
  const events = Object.keys(STATES_BEFORE).filter(
    (event) => STATES_BEFORE[event].includes(declared.state) && isOffered(view, event),
  );
  const button = (event) => {
    const kind = `declaration.${event}`;
    return html`<${Button} small data-action=${kind} title=${actionName(kind)} href=${href("sign", kind, view.subject, importKey(declared))}>${t(`imports.${event}`)}<//>`;
  };
  const isUnknown = declared.procedure?.kind === "unknown" && events.includes("amend_import");
  const meaningHref = href("sign", "declaration.amend_import", view.subject, `procedure:${declared.number}`);
  const meaning =
    isUnknown && html`<${Button} small data-task="procedure" href=${meaningHref}>${t("task.procedure")}<//>`;
  return events.length > 0 && html`<div class="actions import-actions no-print">${meaning}${events.map(button)}</div>`;
}

export function Imports({ view }) {
  const { record } = view;
  const { differences = [] } = record;
  const imports = allImports(record);
  useTrucks(record.ucr);
  if (!imports.length) return null;
  const newestFirst = imports.toSorted((one, other) => other.since.time_ms - one.since.time_ms);
  const state = (declared) => html`
    <${ImportStatus} declared=${declared} />
    <span class="subline"><${EntryLink} id=${declared.since.statement}><${Time} ms=${declared.since.time_ms} /><//></span>
  `;
  const columns = [
    {
      title: t("declaration.number"),
      value: ({ number }) => number,
      cell: (declared) => html`${declared.number}<${ImportActions} view=${view} declared=${declared} />`,
    },
    { title: t("field.state"), cell: state },
    { title: t("declaration.goods"), cell: ({ figures }) => html`<${Figures} figures=${figures} />` },
    { title: t("field.movements"), cell: (declared) => html`<${NamedTrucks} view=${view} declared=${declared} />` },
  ];
  return html`
    <${Card} id="imports" flush title=${t("imports")} count=${imports.length}>
      <${Table} plain label=${t("imports")} columns=${columns} rows=${newestFirst} pageSize=${IMPORTS_PER_PAGE} />
    <//>
    ${imports.some(({ figures }) => figures) && html`<${Differences} differences=${differences} />`}
  `;
}

// The partner's import declarations for one export, and where their open figures differ from the export's.

import { mass, money } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { Badge, Card, EntryLink, html, quantityText, RecordLink, Status, Table, Time } from "../../ui/index.js";
import { allImports } from "./assignment.js";

const MAX_CODES_SHOWN = 5;

function Figures({ figures }) {
  if (!figures) return "—";
  const line = ({ hs, extension, mass_g, quantities = [] }) =>
    html`<div>${[hs, extension].filter(Boolean).join(" ")} · ${mass(mass_g) || quantities.map(quantityText).join("; ")}</div>`;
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

function Trucks({ movements }) {
  if (!movements) return "—";
  if (!movements.length) return t("assignment.none");
  return movements.map((mrn) => html`<div><${RecordLink} contract="escort" subject=${mrn} /></div>`);
}

export function Imports({ record }) {
  const { differences = [] } = record;
  const imports = allImports(record);
  if (!imports.length) return null;
  const columns = [
    { title: t("declaration.number"), value: ({ number }) => number },
    { title: t("field.state"), cell: ({ state }) => html`<${Status} of="import" state=${state} />` },
    {
      title: t("column.since"),
      cell: ({ since }) => html`<${EntryLink} id=${since.statement}><${Time} ms=${since.time_ms} /><//>`,
    },
    { title: t("declaration.goods"), cell: ({ figures }) => html`<${Figures} figures=${figures} />` },
    { title: t("field.movements"), cell: ({ movements }) => html`<${Trucks} movements=${movements} />` },
  ];
  return html`
    <${Card} id="imports" flush title=${t("imports")} count=${imports.length}>
      <${Table} plain label=${t("imports")} columns=${columns} rows=${imports} />
    <//>
    ${imports.some(({ figures }) => figures) && html`<${Differences} differences=${differences} />`}
  `;
}

// What a declarant checks before signing: the open content that was sealed, and for an amendment what changes.

import { fileSize, mass, money } from "../../core/format.js";
import { hasWord, pair, t } from "../../core/i18n.js";
import { authorityName, countryName } from "../../core/terms.js";
import { Card, Facts, html, Icon, messageText, Notice, Payload, plainLabel, Table, Value } from "../../ui/index.js";
import { CoverageCard } from "../certificates/coverage.js";
import { quantityText } from "../clearance/goods.js";
import { changesOf } from "./content.js";

const SHOWN_FIELDS = [
  "consignor",
  "consignee",
  "origin",
  "destination",
  "gross_mass_g",
  "value",
  "containers",
  "goods",
  "documents",
  "attachments",
  "original",
];

export const documentName = (kind) => (hasWord(`lodge.kind.${kind}`) ? t(`lodge.kind.${kind}`) : kind);

function remarkText(remark) {
  // Drafts of release 0.3.0 have only the English text.
  if (typeof remark === "string") return remark;
  const text = messageText(remark.message, remark.english);
  return remark.path ? pair(remark.path, text) : text;
}

/** Values of the file that are not part of the declaration, or are doubtful. */
export const Remarks = ({ remarks }) =>
  remarks?.length > 0 &&
  html`<${Notice} tone="warning" title=${t("lodge.remarks")}><ul class="remarks" tabindex="0">${remarks.map((remark) => html`<li>${remarkText(remark)}</li>`)}</ul><//>`;

function Changes({ before, after }) {
  const label = (path) =>
    path
      .split(".")
      .map((step, at, steps) => (/^\d+$/.test(step) ? `№\u00a0${Number(step) + 1}` : plainLabel(step, steps[at - 2])))
      .join(" · ");
  const side = (title, name) => ({
    title,
    cell: (row) =>
      row[name] === undefined
        ? "—"
        : html`<${Value} name=${row.path.split(".").at(-1)} value=${row[name]?.hex ?? row[name]} />`,
  });
  const columns = [
    { title: t("change.what"), cell: ({ path }) => label(path) },
    side(t("change.before"), "before"),
    side(t("change.after"), "after"),
  ];
  const unchanged = html`<p class="card-body muted">${t("lodge.unchanged")}</p>`;
  return html`
    <${Card} class="changes" title=${t("lodge.changes")} flush>
      <${Table} plain label=${t("lodge.changes")} columns=${columns} rows=${changesOf(before, after)} empty=${unchanged} />
    <//>
  `;
}

function Goods({ goods }) {
  const columns = [
    { title: t("goods.hs"), value: ({ hs }) => hs },
    { title: t("field.description"), value: ({ description }) => description },
    {
      title: t("goods.net"),
      type: "number",
      value: ({ mass_g }) => mass_g && mass_g / 1000,
      cell: ({ mass_g }) => mass(mass_g) || "—",
    },
    goods.some((item) => item.gross_mass_g) && {
      title: plainLabel("gross_mass_g"),
      type: "number",
      cell: ({ gross_mass_g }) => mass(gross_mass_g) || "—",
    },
    goods.some((item) => item.quantities) && {
      title: t("field.quantities.amount"),
      type: "number",
      cell: ({ quantities }) => quantities?.map((each) => html`<div>${quantityText(each)}</div>`) ?? "—",
    },
    { title: t("field.packages"), type: "number", value: ({ packages }) => packages },
    {
      title: t("field.value"),
      type: "number",
      value: ({ value }) => value && money(value),
      cell: ({ value }) => (value ? money(value) : "—"),
    },
  ];
  return html`<${Card} title=${t("declaration.goods")} count=${goods.length} flush><${Table} plain label=${t("declaration.goods")} columns=${columns} rows=${goods} pageSize=${20} /><//>`;
}

const Attached = ({ file }) =>
  file && html`<span class="subline"><${Icon} name="paperclip" /> ${file.name}, ${fileSize(file.size)}</span>`;

export function DeclarationReview({ statement: { subject, payload, open, sealed, coverage }, values, before }) {
  const filesOf = (file) => !values.leave_open && html`<${Attached} file=${file} />`;
  const documents = open.documents?.map(
    ({ kind, number }, at) =>
      html`<div>${documentName(kind)} ${number}${filesOf(values.content.documents[at].file)}</div>`,
  );
  const facts = [
    [t("lodge.reference"), html`<strong>${subject}</strong>`],
    [t("field.reason"), payload.reason],
    [t("lodge.authorities"), payload.home && `${authorityName(payload.home)} → ${authorityName(payload.partner)}`],
    [t("field.consignor"), open.consignor],
    [t("field.consignee"), open.consignee],
    [t("movement.route"), `${countryName(open.origin)} → ${countryName(open.destination)}`],
    [t("role.carrier"), payload.carrier],
    [plainLabel("gross_mass_g"), mass(open.gross_mass_g)],
    [t("lodge.invoice_total"), open.value && html`<strong>${money(open.value)}</strong>`],
    [t("movement.containers"), open.containers.join(", ")],
    [t("field.documents"), documents],
    [t("field.original"), values.original && filesOf(values.original)],
  ];
  const others = Object.entries(open).filter(([name]) => !SHOWN_FIELDS.includes(name));
  return html`
    ${before && html`<${Changes} before=${before} after=${open} />`}
    <${Facts} items=${facts} />
    <${Goods} goods=${open.goods} />
    ${others.length > 0 && html`<details><summary>${t("lodge.other_fields")}</summary><${Payload} value=${Object.fromEntries(others)} /></details>`}
    ${coverage?.kinds.length > 0 && html`<${CoverageCard} data=${coverage} />`}
    <${Remarks} remarks=${values.remarks} />
    ${sealed.length ? html`<${Notice} icon="lock">${t("lodge.sealed")}<//>` : html`<${Notice} tone="warning">${t("lodge.open")}<//>`}
  `;
}

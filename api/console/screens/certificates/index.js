// Official documents of every kind: certificates, permits, quotas and inspection results.
//
// ## Agency
//
// Under **Certificates and permits**, an agency issues and recognises only the kinds of document that its registrar has
// assigned to it. An attached original is sealed for both authorities. The other side's documents wait in the work
// queue.

import { getCached } from "../../core/data.js";
import { date, mass } from "../../core/format.js";
import { subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { documentNumber, participantName } from "../../core/names.js";
import { href, setQuery } from "../../core/router.js";
import { authorityName } from "../../core/terms.js";
import {
  Badge,
  Card,
  EntryLink,
  Facts,
  html,
  outlooks,
  Payload,
  RecordLink,
  Status,
  Table,
  Time,
} from "../../ui/index.js";
import { stoppedTrucks } from "../movement/describe.js";
import { OpenFile } from "../records/files.js";
import { RecordList } from "../records/list.js";
import { Comparison, inOrder, Reason } from "../records/parts.js";
import { profiles } from "../records/profiles.js";
import { amountText, balanceText } from "./coverage.js";
import { FORMS } from "./forms.js";
import { KINDS_PATH, kindTitle, useKinds } from "./kinds.js";

/** @import { OfficialDocument } from "../../records.js" */

const link = (contract, subject) =>
  subject &&
  html`<${RecordLink} contract=${contract} subject=${subject}>${contract === "document" ? documentNumber(subject) : subject}<//>`;

function Standing(/** @type {{ record: OfficialDocument }} */ { record }) {
  const sides = {
    [record.authority]: { of: "document", ...record.since, state: record.state, reason: record.reason },
    [record.partner]: { of: "recognition", ...record.recognition },
  };
  const rows = [
    [t("field.state"), (side) => html`<${Status} of=${sides[side].of} state=${sides[side].state} />`],
    [
      t("column.since"),
      (side) =>
        sides[side].time_ms &&
        html`<${EntryLink} id=${sides[side].statement}><${Time} ms=${sides[side].time_ms} /><//>`,
    ],
    [t("entry.by"), (side) => participantName(sides[side].by)],
    [t("field.reason"), (side) => sides[side].reason && html`<${Reason} text=${sides[side].reason} />`],
    record.recognition.waived && [t("certificate.waived"), (side) => side === record.partner && t("yes")],
  ];
  return html`<${Card} flush title=${t("movement.sides")}><${Comparison} sides=${inOrder(record.authority, record.partner)} rows=${rows} /><//>`;
}

function WriteOffs({ record: { unit, quantity, used, remaining, write_offs: rows } }) {
  const columns = [
    { title: t("movement"), value: ({ mrn }) => mrn, cell: ({ mrn }) => link("escort", mrn) },
    {
      title: t("field.state"),
      cell: ({ under_way }) =>
        html`<${Badge} tone=${under_way ? "info" : "success"}>${t(under_way ? "declaration.under_way" : "declaration.gone")}<//>`,
    },
    {
      title: t("certificate.written_off"),
      type: "number",
      value: ({ amount }) => amount,
      cell: ({ amount }) => amountText(unit, amount),
    },
  ];
  const figures = [
    [t("certificate.quantity"), amountText(unit, quantity)],
    [t("certificate.written_off"), balanceText(unit, used, quantity)],
    [t("certificate.remaining"), html`<strong>${balanceText(unit, remaining, quantity)}</strong>`],
  ];
  return html`
    <${Card} flush title=${t("certificate.balance")}>
      <div class="card-section stack"><${Facts} columns items=${figures} /><progress aria-label=${t("certificate.written_off")} max=${quantity} value=${used} /></div>
      ${rows.length > 0 && html`<${Table} plain label=${t("certificate.balance")} columns=${columns} rows=${rows} pageSize=${10} />`}
    <//>
  `;
}

function Body({ view: { record } }) {
  useKinds();
  const facts = [
    [t("certificate.kind"), kindTitle(record.kind)],
    [t("certificate.issued_by"), `${authorityName(record.authority)} · ${participantName(record.issued.by)}`],
    [t("field.valid_from"), record.valid_from && date(record.valid_from)],
    [t("field.valid_until"), record.valid_until && date(record.valid_until)],
    [t("field.name"), record.name],
    [t("field.holders"), record.holders.map(participantName).join(", ")],
    [t("field.ucr"), link("declaration", record.ucr)],
    [t("movement"), link("escort", record.mrn)],
    [t("certificate.replaces"), link("document", record.replaces)],
    [t("certificate.replaced_by"), link("document", record.replaced_by)],
    ...(record.details ?? []).map(({ name, text }) => [name, text]),
  ];
  const goods = [
    { title: t("field.hs"), value: ({ hs }) => hs },
    {
      title: t("field.description"),
      value: (each) => [each.description, each.scientific_name].filter(Boolean).join(" · "),
    },
    { title: t("goods.mass"), type: "number", cell: ({ mass_g }) => mass(mass_g) || "—" },
  ];
  const file = (sha256, at) => {
    const name = t(at ? "certificate.image" : "certificate.original", { n: at });
    return html`<${OpenFile} path="v1/documents/${subjectPath(record.id)}/files/${sha256}" name=${name}>${name}<//>`;
  };
  return html`
    <${Card} title=${t("record.details")} actions=${record.attachments.map(file)}><${Facts} columns items=${facts} /><//>
    ${record.inspection && html`<${Card} title=${t("field.inspection")}><${Payload} value=${record.inspection} parent="inspection" /><//>`}
    ${record.goods && html`<${Card} flush title=${t("certificate.goods")}><${Table} plain label=${t("certificate.goods")} columns=${goods} rows=${record.goods} /><//>`}
    <${Standing} record=${record} />
    ${record.quantity > 0 && html`<${WriteOffs} record=${record} />`}
  `;
}

profiles.set("document", {
  title: (subject, view) => `${kindTitle(subject.split("/")[0])} ${view?.record.number ?? documentNumber(subject)}`,
  list: () => ({ href: href("certificates"), label: t("contract.document") }),
  party: ({ holders }) => [t("field.holders"), (holders ?? []).map(participantName).join(", ")],
  Body,
  headline({ tasks, record }) {
    const alert = tasks.find(({ events }) => events.includes("acknowledge"));
    if (alert) return t(alert.detail === "overdrawn" ? "certificate.overdrawn" : "certificate.not_in_force");
    const late = tasks.find(({ code }) => code === "late_findings");
    if (late) return t("certificate.late_findings", { number: late.about, trucks: late.detail });
    if (record.notes?.some(({ pending }) => pending)) return `${t("remark.note")}: ${t("remark.note.pending")}`;
    return tasks.length ? t("certificate.awaits", { name: authorityName(record.authority) }) : "";
  },
  preload: () => getCached(KINDS_PATH, 60_000),
  forms: FORMS,
});

function Certificates({ query }) {
  const kinds = useKinds();
  const columns = [
    { title: t("certificate.kind"), value: ({ summary }) => kindTitle(summary.category) },
    { title: t("certificate.issued_by"), value: ({ record }) => authorityName(record.authority) },
    {
      title: t("field.valid_until"),
      value: ({ record }) => record.valid_until,
      cell: ({ record }) => (record.valid_until ? date(record.valid_until) : "—"),
    },
  ];
  const controls = html`
    <select aria-label=${t("certificate.kind")} value=${query.category ?? ""} onChange=${({ target }) => setQuery({ category: target.value })}>
      <option value="">${t("certificate.all_kinds")}</option>
      ${kinds.map(({ name }) => html`<option value=${name}>${kindTitle(name)}</option>`)}
    </select>
  `;
  return html`<${RecordList} contract="document" filter=${query} columns=${columns} controls=${controls} about=${t("certificate.about")} />`;
}

/** The trips that have used a document which the statement takes out of force. Its agency may know no more of them. */
function affectedTrips({ record }, before) {
  if (!["suspended", "withdrawn"].includes(record.state) || record.state === before?.state) return [];
  const { write_offs: uses, used, mrn } = record;
  const line = (key, mrns) => mrns.length > 0 && t(key, { mrns: [...new Set(mrns)].join(", ") });
  const mrnsOf = (isUnderWay) => uses.filter(({ under_way }) => under_way === isUnderWay).map((each) => each.mrn);
  return [
    line("certificate.affects.under_way", mrnsOf(true)),
    line("certificate.affects.gone", mrnsOf(false)),
    line("certificate.affects.named", uses.length ? [] : [mrn].filter(Boolean)),
    used > uses.reduce((sum, { amount }) => sum + amount, 0) && t("certificate.affects.earlier"),
  ].filter(Boolean);
}

outlooks.set("document", (after, result) => {
  const [{ isTrouble, lines }, affected] = [stoppedTrucks(result), affectedTrips(after, result.before)];
  return { isTrouble: isTrouble || affected.length > 0, lines: [...lines, ...affected] };
});

export const screens = { certificates: Certificates };

export const navigation = [
  { screen: "certificates", label: "contract.document", icon: "badge-check", group: "work", order: 300 },
];

// The page of a declaration: what is declared, with which documents, and what each side has decided.

import { mass, money } from "../../core/format.js";
import { pair, t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { authorityName, countryName, errorText } from "../../core/terms.js";
import {
  Button,
  Card,
  EntryLink,
  Facts,
  html,
  Notice,
  Payload,
  plainLabel,
  RecordLink,
  Status,
  Table,
  Time,
  Value,
} from "../../ui/index.js";
import { Coverage, preloadCoverage } from "../certificates/coverage.js";
import { Comparison, inOrder, Reason } from "../records/parts.js";
import { eventsOfTasks, preloadRecord, profiles } from "../records/profiles.js";
import { RecordPage } from "../records/record.js";
import { FORMS, loadBasis } from "./forms.js";
import { Confidential, DangerNotice, Documents, GoodsTable, totalValue, useContent } from "./goods.js";
import { Imports } from "./imports.js";

// Members of the content that have a place of their own on the page, or that mean nothing to people.
const LAID_OUT =
  /^(consign(or|ee)|origin|destination|(gross|net)_mass_g|goods(_list)?|containers|documents|value|delivery_terms)$/;
const TECHNICAL = /^(commitments|envelope_sha256|attachments|original)$/;

function Summary({ record, content, isOpened }) {
  const orSealed = (shown) => shown || (content.envelope_sha256 && !isOpened && html`<${Confidential} />`);
  const value = totalValue(content);
  const terms = content.delivery_terms;
  const facts = [
    [t("field.consignor"), orSealed(content.consignor)],
    [t("field.consignee"), orSealed(content.consignee)],
    [t("movement.route"), `${countryName(content.origin)} → ${countryName(content.destination)}`],
    [t("declaration.value"), orSealed(value && html`<strong id="total-value">${money(value)}</strong>`)],
    [plainLabel("gross_mass_g"), mass(content.gross_mass_g)],
    [plainLabel("net_mass_g"), mass(content.net_mass_g)],
    [t("field.delivery_terms"), terms && [terms.code, terms.place].filter(Boolean).join(" ")],
    [t("movement.containers"), content.containers.join(", ")],
    [t("role.declarant"), record.declarant],
    [t("role.carrier"), record.carrier],
  ];
  const rest = Object.entries(content).filter(([name]) => !LAID_OUT.test(name) && !TECHNICAL.test(name));
  const version = html`<span class="small muted"><${EntryLink} id=${record.content_statement ?? record.lodged.statement}>${t("declaration.version")} ${record.version}<//></span>`;
  return html`
    <${Card} title=${t("declaration.consignment")} actions=${version}>
      <div class="stack">
        <${Facts} columns items=${facts} />
        ${rest.length > 0 && html`<details class="more"><summary>${t("declaration.all_fields")}</summary><div class="form"><${Payload} value=${Object.fromEntries(rest)} /></div></details>`}
      </div>
    <//>
  `;
}

function Decisions({ record }) {
  const { recognition } = record;
  const [homeNumber, partnerNumber] = Object.values(record.numbers);
  const sides = {
    [record.home]: {
      of: "declaration",
      state: record.status,
      since: record.since,
      number: homeNumber,
      reasons: record.reasons,
    },
    [record.partner]: {
      of: "recognition",
      ...recognition,
      number: partnerNumber,
      reasons: [recognition.reason].filter(Boolean),
    },
  };
  const since = ({ time_ms, statement }) =>
    time_ms && html`<${EntryLink} id=${statement}><${Time} ms=${time_ms} /><//>`;
  const rows = [
    [t("field.state"), (side) => html`<${Status} of=${sides[side].of} state=${sides[side].state} />`],
    [t("declaration.number"), (side) => sides[side].number],
    [t("column.since"), (side) => since(sides[side].since)],
    [t("field.reason"), (side) => sides[side].reasons.map((text) => html`<${Reason} text=${text} />`)],
  ];
  return html`<${Card} id="sides" flush title=${t("movement.sides")}><${Comparison} sides=${inOrder(record.home, record.partner)} rows=${rows} /><//>`;
}

function Amendment({ record: { content: before, amendment } }) {
  const after = amendment.content;
  const differs = (name) => JSON.stringify(before[name] ?? null) !== JSON.stringify(after[name] ?? null);
  const names = Object.keys({ ...before, ...after }).filter(
    (name) => name !== "goods" && !TECHNICAL.test(name) && differs(name),
  );
  const cell = (content) => (name) => (content[name] ? html`<${Value} name=${name} value=${content[name]} />` : "—");
  const columns = [
    { title: t("amendment.field"), cell: (name) => plainLabel(name) },
    { title: t("amendment.before"), cell: cell(before) },
    { title: t("amendment.after"), cell: cell(after) },
  ];
  return html`
    <${Card} id="amendment" flush title=${t("amendment.title")}>
      <div class="card-section"><${Reason} text=${amendment.reason} /></div>
      ${names.length > 0 && html`<${Table} plain label=${t("amendment.title")} columns=${columns} rows=${names} />`}
      ${differs("goods") && html`<${GoodsTable} content=${after} name=${t("amendment.after")} />`}
      ${differs("envelope_sha256") && html`<p class="card-note">${t("amendment.sealed")}</p>`}
    <//>
  `;
}

function Body({ view: { record }, caller }) {
  const { content, isOpened, refusal } = useContent(record, caller);
  const withdrawal = record.invalidation_requested;
  return html`
    <${DangerNotice} contents=${[content]} />
    ${withdrawal && html`<${Notice} tone="warning" title=${t("declaration.withdrawal_asked")}><${Reason} text=${withdrawal} /><//>`}
    ${record.amendment && html`<${Amendment} record=${record} />`}
    <${Summary} record=${record} content=${content} isOpened=${isOpened} />
    <${Card} id="goods" flush title=${t("declaration.goods")} count=${content.goods_list?.items ?? content.goods.length}>
      <${GoodsTable} content=${isOpened ? { ...content, envelope_sha256: null } : content} name=${record.ucr} />
      ${isOpened && html`<p class="card-note">${t("declaration.opened")}</p>`}
      ${refusal && html`<p class="card-note">${errorText(refusal)}</p>`}
    <//>
    <${Documents} record=${record} content=${content} caller=${caller} />
    <${Coverage} collection="declarations" subject=${record.ucr} />
    <${Decisions} record=${record} />
    <${Imports} record=${record} />
  `;
}

/** How much of the goods has crossed, and on which trucks the rest is. */
function Side({ view: { record } }) {
  const { consignment } = record;
  if (!consignment || !(consignment.gone_g || consignment.under_way_g)) return null;
  const trucks = consignment.under_way.map(
    ({ mrn }) => html`<div><${RecordLink} contract="escort" subject=${mrn} /></div>`,
  );
  const facts = [
    [
      t("declaration.gone"),
      html`<a class="entry-link" href=${href("search", record.ucr)}>${mass(consignment.gone_g)}</a>`,
    ],
    [t("declaration.under_way"), html`${mass(consignment.under_way_g)}${trucks}`],
    [t("declaration.to_come"), mass(consignment.to_come_g)],
  ];
  return html`<${Card} title=${t("nav.movements")}><${Facts} items=${facts} /><//>`;
}

function Actions({ view: { subject, record }, caller }) {
  const isOwn = caller.id === record.declarant;
  return html`
    ${isOwn && html`<${Button} icon="copy" href=${href("copy", subject)}>${t("declaration.copy")}<//>`}
    ${(isOwn || caller.isOfficer) && html`<${Button} icon="download" href=${href("draft", subject)}>${t("declaration.draft")}<//>`}
    <${Button} icon="printer" onClick=${() => print()}>${t("print")}<//>
  `;
}

function headline({ record, tasks }) {
  if (record.amendment) return t("amendment.title");
  if (record.invalidation_requested) return t("declaration.withdrawal_asked");
  const isRecognition = tasks.some(({ mine, event }) => mine && event.includes("recogni"));
  const { goods, goods_list: list, gross_mass_g: gross_g } = record.content;
  const what =
    list || goods.length > 1
      ? t("declaration.items", { items: list?.items ?? goods.length })
      : pair(t("field.hs"), goods[0]?.hs);
  return [isRecognition && t("declaration.from", { name: authorityName(record.home) }), what, mass(gross_g)]
    .filter(Boolean)
    .join(" · ");
}

// The contract names only the step that goes forward. These are what an officer weighs it against.
const ALTERNATIVES = { register: ["reject"], accept: ["reject"], release: ["control", "refuse"] };

const suggested = (view) => eventsOfTasks(view).flatMap((event) => [event, ...(ALTERNATIVES[event] ?? [])]);

profiles.set("declaration", {
  title: (subject) => `${t("declaration")} ${subject}`,
  list: () => ({ href: href("declarations"), label: t("nav.declarations") }),
  Badges: ({ view: { record } }) => html`
    <${Status} of="declaration" state=${record.status} />
    ${record.recognition.state !== "none" && html`<${Status} of="recognition" state=${record.recognition.state} />`}
  `,
  Body,
  Side,
  Actions,
  headline,
  suggested,
  preload: ({ subject, record }) => Promise.all([loadBasis(record.partner), preloadCoverage("declarations", subject)]),
  forms: FORMS,
  elsewhere: { lodge: "lodge", request_amendment: "amend", attach: "attach" },
});

export const screens = {
  declaration: ({ params: [subject = ""], caller }) =>
    html`<${RecordPage} contract="declaration" subject=${subject} caller=${caller} />`,
};

export const preloaders = { declaration: ({ params: [subject = ""] }) => preloadRecord("declaration", subject) };

export const navigation = [];

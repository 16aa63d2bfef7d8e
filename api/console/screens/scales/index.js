// What weighings are compared with: the register of attested tares, and declared snow or slush.

import { dateTime, mass } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { normaliseIdentifier } from "../../core/parse.js";
import { href } from "../../core/router.js";
import { ledgerSubject, plainSubject } from "../../core/signing.js";
import { authorityName } from "../../core/terms.js";
import { Button, Card, CheckboxField, Facts, html, Table, TextField, VehicleField } from "../../ui/index.js";
import { RecordList } from "../records/list.js";
import { profiles } from "../records/profiles.js";
import { TareList } from "./list.js";

const standing = ({ attested_by }) => t(`equipment.state.${attested_by ? "attested" : "proposed"}`);
const tares = ({ entries }) =>
  entries.map((each) => `${authorityName(each.authority)}: ${mass(each.tare_g)}`).join("; ");
const allowance = ({ condition, allowance_g }) => `${t(`value.condition.${condition}`)}, ${mass(allowance_g)}`;
const officers = (ids) => ids.filter(Boolean).map((id) => html`<div>${participantName(id)}</div>`);

function Entries({ view: { record }, caller, action }) {
  // A second officer's own reading checks nothing if it can be copied from the proposal.
  const isHidden = (entry) =>
    action === "equipment.attest" && entry.authority === caller.authority && !entry.attested_by;
  const shown = (text) => (entry) => (isHidden(entry) ? t("scales.hidden") : text(entry));
  const columns = [
    { title: t("network.side"), value: ({ authority }) => authorityName(authority) },
    { title: t("field.state"), value: standing },
    { title: t("field.tare_g"), value: shown(({ tare_g }) => mass(tare_g)) },
    {
      title: t(record.subject.includes("/") ? "field.tag" : "field.type"),
      value: shown(({ tag, type }) => tag || type || "—"),
    },
    record.entries.some(({ carrier }) => carrier) && {
      title: t("role.carrier"),
      value: ({ carrier }) => carrier && participantName(carrier),
    },
    { title: t("scales.signed_by"), cell: (each) => officers([each.proposed_by, each.attested_by, each.adopted_by]) },
  ];
  return html`<${Card} flush><${Table} plain label=${t("contract.equipment")} columns=${columns} rows=${record.entries} /><//>`;
}

function Allowance({ view: { record } }) {
  const facts = [
    [t("field.allowance_g"), allowance(record)],
    [t("field.until_ms"), dateTime(record.until_ms)],
    [t("scales.applies_at"), record.in_force_at.map(authorityName).join(", ") || "—"],
    [t("scales.signed_by"), officers(record.signatures.map(([, officer]) => officer))],
  ];
  return html`<${Card}><${Facts} columns items=${facts} /><//>`;
}

const CONTAINER = "^[A-Z]{3}[UJZR][0-9]{7}$";

function Subject({ form }) {
  const field = form.get("#is_container")
    ? html`<${TextField} form=${form} name="#container" label=${t("field.container")} pattern=${CONTAINER} />`
    : html`<${VehicleField} form=${form} name="#plate" label=${t("plan.plate")} hint=${t("scales.register_hint")} />`;
  return html`${field}<${CheckboxField} form=${form} name="#is_container" label=${t("tares.is_container")} />`;
}

const subjectOf = (_, { form }) =>
  form.get("#is_container")
    ? normaliseIdentifier(form.get("#container"), CONTAINER)
    : ledgerSubject("equipment", form.get("#plate"));

// The second officer states the particulars from the weighing, so the form does not copy them from the proposal.
const particulars = { tare_g: {}, tag: {}, type: {}, carrier: {} };

profiles.set("equipment", {
  title: (subject) => plainSubject("equipment", subject),
  list: () => ({ href: href("equipment"), label: t("contract.equipment") }),
  headline: ({ record }) => tares(record),
  Body: Entries,
  forms: {
    register: { fields: { subject: Subject, ...particulars }, subject: subjectOf },
    attest: { fields: particulars },
    revise: { fields: particulars },
  },
});

profiles.set("weather", {
  list: () => ({ href: href("weather"), label: t("contract.weather") }),
  headline: ({ record }) => allowance(record),
  Body: Allowance,
  About: ({ view }) => view && html`<p>${allowance(view.record)}</p>`,
  forms: {
    declare: {
      subject: ({ condition }) =>
        `${condition.toUpperCase()}-${new Date().toISOString().slice(0, 19).replace(/\D/g, "")}`,
    },
  },
});

const listOf =
  (contract, other, column) =>
  ({ query, caller }) => {
    const controls = html`
      <${Button} href=${href(other)}>${t(`contract.${other}`)}<//>
      ${contract === "equipment" && caller.isOfficer && html`<${Button} href=${href("tares")}>${t("enrol.many")}<//>`}
    `;
    return html`<${RecordList} contract=${contract} filter=${query} columns=${[column()]} controls=${controls} />`;
  };

export const screens = {
  tares: TareList,
  equipment: listOf("equipment", "weather", () => ({ title: t("field.tare_g"), value: ({ record }) => tares(record) })),
  weather: listOf("weather", "equipment", () => ({
    title: t("field.allowance_g"),
    value: ({ record }) => allowance(record),
  })),
};

export const navigation = [
  {
    screen: "equipment",
    label: "scales.title",
    icon: "scale",
    group: "movements",
    order: 290,
    also: ["weather", "tares"],
    shown: (caller) => caller.seesAll,
  },
];

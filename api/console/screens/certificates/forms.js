// Forms for issuing and recognising official documents. The kind decides which fields apply.

import { fromHex } from "../../core/bytes.js";
import { fileSize } from "../../core/format.js";
import { authorities, countryOf } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { PARTICIPANT_ID } from "../../core/parse.js";
import { FileField, FormError, html, ListField, MassField, Notice, SelectField, TextField } from "../../ui/index.js";
import { checkFile, sealFile } from "../lodging/sealing.js";
import { SchemaField } from "../records/schema-fields.js";
import { Inspection } from "./inspection.js";
import { documentId, kindTitle, useKinds } from "./kinds.js";

// The longest id that a sealed file can name as its subject.
const MAX_SEALED_ID_CHARS = 64;

const Original = ({ form }) =>
  html`<${FileField} form=${form} name="#original" label=${t("certificate.file")} hint=${t("certificate.file.hint")} optional check=${checkFile} />`;

/** The ledger gets the hash of the sealed file, and the review shows the file's name in its place. */
const WITH_ORIGINAL = {
  async upload(subject, { form }) {
    const file = form.get("#original");
    if (!file) return {};
    if (subject.length > MAX_SEALED_ID_CHARS) throw new FormError(t("certificate.file.long_number"), "#original");
    return { attachments: [fromHex((await sealFile(subject, file)).sha256)] };
  },
  review({ attachments, ...payload }, { form }) {
    const file = form.get("#original");
    return { ...payload, attachments: attachments && `${file.name}, ${fileSize(file.size)}` };
  },
};

function CoveredGoods({ form, schema }) {
  const row = (name) => html`
    <${TextField} form=${form} name="${name}.hs" label=${t("field.hs")} pattern=${schema.items.properties.hs.pattern} />
    <${TextField} form=${form} name="${name}.description" label=${t("field.description")} optional />
  `;
  return html`<${ListField} form=${form} name="goods" label=${t("certificate.goods")} hint=${t("certificate.goods.hint")}
    addLabel=${t("form.add_row")} optional>${row}<//>`;
}

function Holders({ form, kind }) {
  const isOptional = kind.applies_to === "producer" || Boolean(form.get("ucr"));
  const row = (name, at) =>
    html`<${TextField} form=${form} name=${name} label="${t("field.holders")} ${at + 1}" hideLabel pattern=${PARTICIPANT_ID} optional=${isOptional} />`;
  return html`<${ListField} form=${form} name="holders" label=${t("field.holders")} hint=${t("certificate.holders.hint")}
    addLabel=${t("form.add_row")} newItem=${() => ""} optional=${isOptional}>${row}<//>`;
}

function Issue({ form, schema: { properties }, caller }) {
  const notTheirs = caller.isOfficer ? "agency" : "customs";
  const kinds = useKinds().filter(({ issued_by }) => issued_by !== notTheirs);
  const kind = kinds.find(({ name }) => name === form.get("#kind"));
  const field = (name, props = {}) =>
    html`<${SchemaField} form=${form} name=${name} schema=${properties[name]} optional ...${props} />`;
  const isInspection = kind?.applies_to === "movement";
  const details = () => html`
    <div class="field-row">${field("valid_from")}${field("valid_until")}</div>
    ${kind.unit === "mass" && html`<${MassField} form=${form} name="mass_g" label=${t("certificate.mass")} hint=${t("certificate.mass.hint")} min=${1} />`}
    ${kind.unit === "trips" && field("trips", { optional: false })}
    ${isInspection ? html`<${Inspection} form=${form} properties=${properties} />` : field("name", { multiline: false })}
    ${!isInspection && html`<${Holders} form=${form} kind=${kind} />`}
    ${kind.applies_to === "goods" && field("ucr", { hint: t("certificate.ucr.hint") })}
    ${["goods", "producer"].includes(kind.applies_to) && html`<${CoveredGoods} form=${form} schema=${properties.goods} />`}
    <${Original} form=${form} />
  `;
  return html`
    <${SelectField} form=${form} name="#kind" label=${t("certificate.kind")}
      options=${kinds.map(({ name }) => ({ value: name, label: kindTitle(name) }))} />
    <${TextField} form=${form} name="number" label=${t("certificate.number")} maxLength=${properties.number.maxLength} />
    ${kind && details()}
  `;
}

const others = (caller) => authorities().filter(({ name }) => name !== caller.authority);
const notice = (key) => () => html`<${Notice}>${t(key)}<//>`;

/** @type {Record<string, import("../records/profiles.js").FormDesign>} */
export const FORMS = {
  issue: {
    ...WITH_ORIGINAL,
    initial: () => ({ holders: [""] }),
    fields: { number: Issue },
    omit: [
      "valid_from",
      "valid_until",
      "mass_g",
      "trips",
      "mrn",
      "inspection",
      "name",
      "holders",
      "ucr",
      "goods",
      "attachments",
    ],
    fixed: ({ caller }) => (others(caller).length === 1 ? { partner: others(caller)[0].name } : {}),
    subject: ({ number }, { form, caller }) => documentId(form.get("#kind"), countryOf(caller.authority), number),
  },
  renew: { ...WITH_ORIGINAL, fields: { valid_until: {}, attachments: Original } },
  recognise: { intro: notice("certificate.recognise.about"), fields: { note: {} } },
  waive: {
    intro: notice("certificate.waive.about"),
    fields: { note: {} },
    fixed: ({ record }) => ({ mrn: record.mrn, method: record.inspection?.method }),
  },
  acknowledge: { intro: notice("certificate.acknowledge.about"), fields: { note: {} } },
};

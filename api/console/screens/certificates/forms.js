// Forms for issuing and recognising official documents. The kind decides which fields apply.

import { fromHex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { DAY_MS, date, dayOf, fileSize } from "../../core/format.js";
import { authorities, countryOf, get, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { session } from "../../core/session.js";
import { outcomeText } from "../../core/terms.js";
import { FileField, FormError, html, ListField, MassField, Notice, SelectField, TextField } from "../../ui/index.js";
import { checkFile, sealFile } from "../lodging/sealing.js";
import { FirmField, findFirm, ROLES_OF_FIELD } from "../records/named-fields.js";
import { NOTE_FORMS } from "../records/notes.js";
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
  review({ attachments }, { form }) {
    const file = form.get("#original");
    return { attachments: attachments && `${file.name}, ${fileSize(file.size)}` };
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
    html`<${FirmField} form=${form} name=${name} label="${t("field.holders")} ${at + 1}" hideLabel roles=${ROLES_OF_FIELD.holders} optional=${isOptional} />`;
  return html`<${ListField} form=${form} name="holders" label=${t("field.holders")} hint=${!session.value.caller?.seesAll && t("certificate.holders.hint")}
    addLabel=${t("form.add_row")} newItem=${() => ""} optional=${isOptional}>${row}<//>`;
}

/** The kinds that the user may issue, or undefined until that is known. */
function useIssuableKinds(caller) {
  const all = useKinds();
  const isAgency = caller.roles.includes("agency");
  const own = useData(isAgency ? `v1/participants/${subjectPath(caller.id)}` : null, { every_ms: 10_000 }).data?.record;
  if (!all.length || (isAgency && !own)) return undefined;
  const mayIssue = ({ name, issued_by }) =>
    (caller.isOfficer && ["customs", "either"].includes(issued_by)) ||
    (own?.document_kinds?.includes(name) && ["agency", "either"].includes(issued_by));
  return all.filter(mayIssue);
}

/** Check the last day as the ledger will. Days are those of the issuer's country. */
function checkLastDay(last, { valid_days }, first = dayOf(Date.now())) {
  if (last < first || last < dayOf(Date.now())) return t("certificate.last_day.past");
  const latest = new Date(Date.parse(first) + (valid_days - 1) * DAY_MS).toISOString().slice(0, 10);
  return last > latest && t("certificate.last_day.late", { day: date(latest) });
}

/** Resolves to null if there is no such document that the user may see, and to undefined without a connection. */
const findDocument = (id) =>
  get(`v1/records/document/${subjectPath(id)}`).then(
    ({ record }) => record,
    (error) => (error.code === "not_found" ? null : undefined),
  );

const idOf = (number, { form, caller }) => documentId(form.get("#kind"), countryOf(caller.authority), number);

async function completeIssue(payload, context) {
  for (const [at, id] of (payload.holders ?? []).entries()) {
    if ((await findFirm(id).catch(() => undefined)) === null)
      throw new FormError(t("firm.unknown", { name: id }), `holders.${at}`);
  }
  if (await findDocument(await idOf(payload.number, context)))
    throw new FormError(outcomeText("document_already_issued"), "number");
  const number = context.form.get("#replaces")?.trim();
  if (!number) return payload;
  const replaces = await idOf(number, context);
  const old = await findDocument(replaces);
  if (old === null || old?.replaced_by) throw new FormError(outcomeText("document_not_replaceable"), "#replaces");
  return { ...payload, replaces };
}

function Issue({ form, schema: { properties }, caller }) {
  const kinds = useIssuableKinds(caller);
  const kind = kinds?.find(({ name }) => name === form.get("#kind"));
  const field = (name, props = {}) =>
    html`<${SchemaField} form=${form} name=${name} schema=${properties[name]} optional ...${props} />`;
  const isInspection = kind?.applies_to === "movement";
  const details = () => html`
    <div class="field-row">${field("valid_from")}${field("valid_until", { check: (last) => checkLastDay(last, kind, form.get("valid_from")) })}</div>
    ${kind.unit === "mass" && html`<${MassField} form=${form} name="mass_g" label=${t("certificate.mass")} hint=${t("certificate.mass.hint")} min=${1} />`}
    ${kind.unit === "trips" && field("trips", { optional: false })}
    ${isInspection ? html`<${Inspection} form=${form} properties=${properties} />` : field("name", { multiline: false })}
    ${!isInspection && html`<${Holders} form=${form} kind=${kind} />`}
    ${kind.applies_to === "goods" && field("ucr", { hint: t("certificate.ucr.hint") })}
    ${kind.applies_to === "goods" && field("mrn")}
    ${["goods", "producer"].includes(kind.applies_to) && html`<${CoveredGoods} form=${form} schema=${properties.goods} />`}
    <${Original} form=${form} />
    <${TextField} form=${form} name="#replaces" label=${t("certificate.replaces.number")} optional />
  `;
  return html`
    ${kinds?.length === 0 && html`<${Notice} tone="warning">${t("certificate.no_kinds")}<//>`}
    <${SelectField} form=${form} name="#kind" label=${t("certificate.kind")}
      check=${() => !kind && outcomeText("document_issuer_not_competent")}
      options=${(kinds ?? []).map(({ name }) => ({ value: name, label: kindTitle(name) }))} />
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
      "replaces",
    ],
    fixed: ({ caller }) => (others(caller).length === 1 ? { partner: others(caller)[0].name } : {}),
    complete: completeIssue,
    subject: ({ number }, context) => idOf(number, context),
  },
  renew: { ...WITH_ORIGINAL, fields: { valid_until: {}, attachments: Original } },
  recognise: { intro: notice("certificate.recognise.about"), fields: { note: {} } },
  waive: {
    intro: notice("certificate.waive.about"),
    fields: { note: {} },
    fixed: ({ record }) => ({ mrn: record.mrn, method: record.inspection?.method }),
  },
  note: NOTE_FORMS.note,
  acknowledge: { intro: notice("certificate.acknowledge.about"), fields: { note: {} } },
};

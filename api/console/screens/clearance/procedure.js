// The forms that write an import's figures. Its procedure is stored as a mark among them, which officers never see.

import { PROCEDURE_MARKS } from "../../../verify/tables.js";
import { fromHex } from "../../core/bytes.js";
import { t } from "../../core/i18n.js";
import { Card, html, Notice, RadioField, SelectField } from "../../ui/index.js";
import { SchemaFields } from "../records/schema-fields.js";
import { ChangesTable } from "./changes.js";
import { matchItems } from "./differences.js";
import { importOption, onlyOne } from "./import-fields.js";
import { importByKey, importsFor } from "./import-steps.js";

/** @import { FormDesign, ShortForm } from "../records/profiles.js" */

const PROCEDURE = "#procedure";
const ANSWERS = ["release", "from_storage", "storage", "back_to_storage", "refusal", "late_refusal", "other"];

/** These figures with the mark of this procedure, and no other. A release has none. */
function withMark(figures, kind) {
  const [{ extension, ...firstItem }, ...otherItems] = figures.goods;
  const mark = Object.keys(PROCEDURE_MARKS).find((each) => PROCEDURE_MARKS[each] === kind);
  const written = mark ?? (extension in PROCEDURE_MARKS ? undefined : extension);
  return { ...figures, goods: [{ ...firstItem, ...(written && { extension: written }) }, ...otherItems] };
}

/** The statement that gives an import these figures and this procedure, which has a field from version 6. */
function amendment({ figures, ...payload }, procedure, schema) {
  const stated = schema.properties.procedure
    ? { procedure, figures: withMark(figures, "release") }
    : { figures: withMark(figures, procedure) };
  return { kind: "declaration.amend_import", payload: { ...payload, ...stated } };
}

/** A view has hashes as text. With the same commitments and envelope, the sealed values stay as they are. */
function signedForm({ commitments, envelope_sha256, ...figures }) {
  return {
    ...figures,
    ...(commitments && { commitments: commitments.map(({ name, sha256 }) => ({ name, sha256: fromHex(sha256) })) }),
    ...(envelope_sha256 && { envelope_sha256: fromHex(envelope_sha256) }),
  };
}

function Meaning({ form }) {
  const options = ANSWERS.map((value) => ({ value, label: t(`imports.procedure.${value}`) }));
  return html`<${RadioField} form=${form} name=${PROCEDURE} label=${t("imports.procedure.label")} options=${options} />`;
}

/** @type {ShortForm} For an import whose procedure Comity does not know. */
export const PROCEDURE_FORM = {
  event: "amend_import",
  // The import's own button opens it, so it is in no menu.
  applies: () => false,
  fields: { meaning: Meaning, note: {} },
  statements: ({ note }, { form, record, part, schema }) => {
    const { number, figures } = importByKey(record, part.slice(part.indexOf(":") + 1));
    return [amendment({ number, figures: signedForm(figures), ...(note && { note }) }, form.get(PROCEDURE), schema)];
  },
  review: (_payload, { form, schema }) => ({
    figures: () => (schema.properties.procedure ? t("lodge.unchanged") : t(`imports.procedure.${form.get(PROCEDURE)}`)),
  }),
};

/** What an officer reads and edits of these figures. It is a copy, so that a form cannot change the record. */
function editable(figures) {
  if (!figures) return { goods: [] };
  const { goods, value } = structuredClone(withMark(figures, "release"));
  return { goods, ...(value && { value }) };
}

const presentValues = (record, number) => ({ number, figures: editable(importByKey(record, number)?.figures) });

/** A sealed value belongs to an item's position, so the values are kept only while every item has its place. */
function withSealedValues(figures, present) {
  if (!present?.commitments) return figures;
  const sources = matchItems(editable(present).goods, figures.goods);
  const hasSameItems = sources.length === present.goods.length && sources.every((from, at) => from === at);
  const hasOpenValue = [figures, ...figures.goods].some(({ value }) => value);
  const { commitments, envelope_sha256 } = present;
  return hasSameItems && !hasOpenValue ? signedForm({ ...figures, commitments, envelope_sha256 }) : figures;
}

function AmendedImport({ form, record }) {
  const set = (_, number) => form.replace({ ...form.values, ...presentValues(record, number) });
  const options = importsFor(record, "amend_import").map(importOption);
  return html`<${SelectField} form=${form.intercepted({ set })} name="number" label=${t("declaration.import")} options=${options} />`;
}

const Figures = ({ form, schema }) =>
  html`<${SchemaFields} key=${form.get("number")} form=${form} schema=${schema.properties.figures} path="figures" except=${["commitments", "envelope_sha256"]} fold />`;

function ChangedFigures({ payload: { number, figures }, view }) {
  const present = importByKey(view.record, number)?.figures;
  return html`
    ${present?.commitments && !figures.commitments && html`<${Notice} tone="warning">${t("imports.amend.drops_values")}<//>`}
    <${Card} class="changes" flush title=${t("lodge.changes")}><${ChangesTable} before=${editable(present)} after=${editable(figures)} /><//>
  `;
}

/** @type {FormDesign} Corrected codes or masses must not turn a destruction or a warehouse into a release. */
export const FIGURES_FORM = {
  intro: () => html`<${Notice}>${t("imports.amend.about")}<//>`,
  initial: ({ record, part }) => presentValues(record, part || onlyOne(importsFor(record, "amend_import"))?.number),
  fields: { number: AmendedImport, figures: Figures, note: {} },
  omit: ["procedure"],
  statements: (payload, { record, schema }) => {
    const declared = importByKey(record, payload.number);
    const figures = withSealedValues(payload.figures, declared?.figures);
    return [amendment({ ...payload, figures }, declared?.procedure?.kind ?? "release", schema)];
  },
  review: () => ({ figures: t("imports.amend.see_changes") }),
  About: ChangedFigures,
};

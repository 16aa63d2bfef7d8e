// The forms that write an import's figures. Its procedure is stored as a mark among them, which officers never see.

import { PROCEDURE_MARKS } from "../../../verify/tables.js";
import { fromHex, withBytes, withHex } from "../../core/bytes.js";
import { get } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { Card, FormError, html, Notice, RadioField, SelectField } from "../../ui/index.js";
import { SchemaFields } from "../records/schema-fields.js";
import { ChangesTable } from "./changes.js";
import { matchItems } from "./differences.js";
import { importOption, onlyOne } from "./import-fields.js";
import { importByKey, importsFor } from "./import-steps.js";

/** @import { FormDesign, ShortForm } from "../records/profiles.js" */

const AMEND_IMPORT = "declaration.amend_import";
const PROCEDURE = "#procedure";
const ANSWERS = ["release", "from_storage", "storage", "back_to_storage", "refusal", "late_refusal", "other"];

/** These figures without the mark of a procedure. */
function withoutMark(figures) {
  const [{ extension, ...firstItem }, ...otherItems] = figures.goods;
  const isKept = extension && !(extension in PROCEDURE_MARKS);
  return { ...figures, goods: [{ ...firstItem, ...(isKept && { extension }) }, ...otherItems] };
}

/** The statement that gives an import these figures and this procedure. */
const amendment = ({ figures, ...payload }, procedure) => ({
  kind: AMEND_IMPORT,
  payload: { ...payload, procedure, figures: withoutMark(figures) },
});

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
  statements: ({ note }, { form, record, part }) => {
    const { number, figures } = importByKey(record, part.slice(part.indexOf(":") + 1));
    return [amendment({ number, figures: signedForm(figures), ...(note && { note }) }, form.get(PROCEDURE))];
  },
  review: () => ({ figures: () => t("lodge.unchanged") }),
};

/** What an officer reads and edits of these figures. It is a copy, so that a form cannot change the record. */
function editable(figures) {
  if (!figures) return { goods: [] };
  const { goods, value } = structuredClone(withoutMark(figures));
  return { goods, ...(value && { value }) };
}

const presentValues = (record, number) => ({ number, figures: editable(importByKey(record, number)?.figures) });

/** @type {WeakMap<object, any>} By the commitments of sealed figures, what the officer has typed. */
const typedFigures = new WeakMap();

/** Return the payload with its values sealed, including those that the import already has. */
export async function withSealedValues(payload, { kind, record }) {
  const { figures, number } = payload;
  if (!figures) return payload;
  const present = kind === AMEND_IMPORT ? importByKey(record, number)?.figures : undefined;
  const hasOpenValue = [figures, ...figures.goods].some(({ value }) => value);
  if (!hasOpenValue && !present?.commitments) return payload;
  const sources = matchItems(editable(present).goods, figures.goods);
  // A sealed value belongs to an item's position. While those stay, so can the envelope, and no key is needed.
  if (!hasOpenValue && present.goods.every((_, at) => sources[at] === at)) {
    const { commitments, envelope_sha256 } = present;
    return { ...payload, figures: signedForm({ ...figures, commitments, envelope_sha256 }) };
  }
  const former_positions = sources.map((at) => (at < 0 ? null : at));
  const json = { kind, subject: record.ucr, payload: withHex({ number, figures }), former_positions };
  const answer = await get("v1/seal/declaration", { method: "POST", json }).catch((error) => {
    throw error.code === "envelope_key_not_held" ? new FormError(t("imports.amend.cannot_keep_values")) : error;
  });
  const sealed = withBytes(answer.payload).figures;
  if (sealed.commitments) typedFigures.set(sealed.commitments, figures);
  return { ...payload, figures: sealed };
}

/** The review shows the values that were typed, although only their hashes are signed. */
export function FiguresTable({ figures, before = undefined }) {
  const after = typedFigures.get(figures.commitments) ?? figures;
  return html`<${ChangesTable} before=${editable(before)} after=${editable(after)} />`;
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
    <${Card} class="changes" flush title=${t("lodge.changes")}><${FiguresTable} before=${present} figures=${figures} /><//>
  `;
}

/** @type {FormDesign} Corrected codes or masses must not turn a destruction or a warehouse into a release. */
export const FIGURES_FORM = {
  intro: () => html`<${Notice}>${t("imports.amend.about")}<//>`,
  initial: ({ record, part }) => presentValues(record, part || onlyOne(importsFor(record, "amend_import"))?.number),
  fields: { number: AmendedImport, figures: Figures, note: {} },
  omit: ["procedure"],
  complete: withSealedValues,
  statements: (payload, { record }) => [
    amendment(payload, importByKey(record, payload.number)?.procedure?.kind ?? "release"),
  ],
  review: () => ({ figures: t("imports.amend.see_changes") }),
  About: ChangedFigures,
};

// The forms that write an import's figures. Its procedure is a mark among them, which new figures must keep.

import { PROCEDURE_MARKS } from "../../../verify/tables.js";
import { fromHex } from "../../core/bytes.js";
import { t } from "../../core/i18n.js";
import { html, RadioField } from "../../ui/index.js";
import { importByKey } from "./import-steps.js";

/** @import { ShortForm } from "../records/profiles.js" */

const PROCEDURE = "#procedure";
const ANSWERS = ["release", "from_storage", "storage", "back_to_storage", "refusal", "late_refusal", "other"];

/** The statement that gives an import these figures, with the mark of this procedure. */
function amendment({ figures, ...payload }, kind) {
  const [{ extension, ...firstItem }, ...otherItems] = figures.goods;
  const mark = Object.keys(PROCEDURE_MARKS).find((each) => PROCEDURE_MARKS[each] === kind);
  const written = mark ?? (extension in PROCEDURE_MARKS ? undefined : extension);
  const goods = [{ ...firstItem, ...(written && { extension: written }) }, ...otherItems];
  return { kind: "declaration.amend_import", payload: { ...payload, figures: { ...figures, goods } } };
}

/** Corrected codes or masses must not turn a destruction or a warehouse into a release. */
export const keepingProcedure = (payload, { record }) => [
  amendment(payload, importByKey(record, payload.number)?.procedure?.kind),
];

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
  review: (_payload, { form }) => ({ figures: () => t(`imports.procedure.${form.get(PROCEDURE)}`) }),
};

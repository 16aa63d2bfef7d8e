// Forms for the frequent decisions on a declaration.

import { cached, recall, useData } from "../../core/data.js";
import { date } from "../../core/format.js";
import { get, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { ASCII_IDENTIFIER } from "../../core/parse.js";
import { href } from "../../core/router.js";
import { Button, html, Notice, SelectField, useCheck } from "../../ui/index.js";
import { useLayoutEffect, useState } from "../../vendor/hooks.js";
import { SchemaField } from "../records/schema-fields.js";
import { ASSIGNMENT } from "./assignment.js";
import { loadChanges } from "./changes.js";
import { FREEING } from "./freeing.js";
import { importOption, NationalNumber, onlyOne } from "./import-fields.js";
import { importsFor } from "./import-steps.js";
import { FIGURES_FORM, FiguresTable, withSealedValues } from "./procedure.js";
import { CANCELLATION } from "./refusal.js";

const BASIS_KEY = "legal-basis";

/** The latest legal basis that both sides have registered or, without a register, the one that this side cited last. */
async function fetchBasis(partner) {
  const { legal_basis: registered } = await get("v1/governance", { anonymous: true });
  const latest = registered.toSorted((one, other) => other.effective.localeCompare(one.effective))[0];
  if (latest) return { agreement: latest.agreement, article: latest.article, effective: latest.effective };
  const { declarations } = await get(
    query("v1/declarations", { partner, recognition: "recognised", order: "newest", limit: 1 }),
  );
  return declarations[0]?.recognition.legal_basis ?? null;
}

export function loadBasis(partner) {
  const key = `${BASIS_KEY}/${partner}/once`;
  // The absence of a basis is not kept: the first recognition may come at any moment.
  return cached(key, () => fetchBasis(partner), recall(key) === null ? 0 : 60_000);
}

function KnownBasis({ form, onChange }) {
  const { agreement, article, effective } = form.get("legal_basis");
  useCheck(form, "legal_basis", () => false);
  return html`
    <div class="field">
      <span class="label">${t("field.legal_basis")}</span>
      <div class="actions spread">
        <span>${t("basis.cited", { agreement, article, date: date(effective) })}</span>
        <${Button} small onClick=${onChange}>${t("basis.change")}<//>
      </div>
    </div>
  `;
}

/** The basis rarely changes, so a known one is shown as a sentence instead of three fields. */
function LegalBasis({ form, schema, record }) {
  const { data: known } = useData(`${BASIS_KEY}/${record.partner}`, { load: () => loadBasis(record.partner) });
  const [isEditing, setEditing] = useState(false);
  useLayoutEffect(() => {
    if (known && !form.get("legal_basis")) form.fill("legal_basis", known);
  }, [known]);
  const isKnown = known && JSON.stringify(known) === JSON.stringify(form.get("legal_basis"));
  if (isKnown && !isEditing) return html`<${KnownBasis} form=${form} onChange=${() => setEditing(true)} />`;
  return html`<${SchemaField} form=${form} name="legal_basis" schema=${schema.properties.legal_basis} />`;
}

/** The answer to an amendment gives the declaration its number, if it has none yet. */
const NumberOnAcceptance = (context) =>
  !Object.values(context.record.numbers)[0] && html`<${NationalNumber} ...${context} isNeeded />`;

/** The form of an event of one import. It offers only the imports whose state allows that event. */
function aboutImport(event, fields = {}) {
  const ImportNumber = ({ form, record }) =>
    html`<${SelectField} form=${form} name="number" label=${t("declaration.import")} options=${importsFor(record, event).map(importOption)} />`;
  return {
    // Most exports have one import declaration.
    initial: ({ record, part }) => ({ number: part || onlyOne(importsFor(record, event))?.number }),
    fields: { number: ImportNumber, ...fields },
    omit: ["receipt"],
  };
}

const notice =
  (key) =>
  ({ record }) =>
    html`<${Notice} tone="info">${t(key, { version: record.version })}<//>`;

/** A corrected content is entered in the goods editor, which signs the result with it. */
function CorrectedContent({ form, record }) {
  const isCorrected = form.get("result") === "corrected";
  useCheck(form, "#editor", () => isCorrected && t("correct.in_editor"));
  const editor = html`<${Button} id=${form.idOf("#editor")} variant="primary" data-correct href=${href("correct", record.ucr, "control")}>${t("correct.open")}<//>`;
  return isCorrected && html`<div>${editor}</div>`;
}

const withAmendment = { evidence: async ({ view }) => ({ changes: await loadChanges(view, true) }) };
const withNewVersion = {
  evidence: async ({ view }) => (view.record.version > 1 ? { changes: await loadChanges(view, false) } : {}),
};
const acceptance = { opensAt: /** @type {const} */ ("typing"), fields: { number: NationalNumber, note: {} } };
const recognition = { fields: { reason: {}, legal_basis: LegalBasis } };

/** @type {Record<string, import("../records/profiles.js").FormDesign>} */
export const FORMS = {
  register: acceptance,
  accept: acceptance,
  control: { fields: { control: {}, note: {} } },
  control_result: { fields: { result: {}, content: CorrectedContent, note: {} } },
  release: { intro: notice("declaration.release.about"), fields: { note: {} } },
  clear: { fields: { rest: {}, note: {} } },
  recognise: {
    ...withNewVersion,
    intro: notice("declaration.recognise.about"),
    initial: ({ view }) => ({
      number: view.history.findLast(({ kind }) => kind === "declaration.recognise")?.payload.number,
    }),
    fields: { number: NationalNumber, ...recognition.fields },
  },
  refuse_recognition: recognition,
  suspend_recognition: recognition,
  resume_recognition: recognition,
  withdraw_recognition: recognition,
  accept_amendment: { ...withAmendment, fields: { number: NumberOnAcceptance, note: {} } },
  // A request whose envelope never arrives must still be refusable.
  refuse_amendment: {
    fields: { number: NumberOnAcceptance, reason: {} },
    evidence: (context) => withAmendment.evidence(context).catch(() => ({})),
  },
  correct_number: { fields: { wrong: { pattern: ASCII_IDENTIFIER }, number: NationalNumber } },
  request_invalidation: { omit: ["declarant"] },
  declare_import: {
    fields: { number: NationalNumber, shared: {}, note: {} },
    omit: ["receipt"],
    complete: withSealedValues,
    review: () => ({ figures: ({ figures }) => html`<${FiguresTable} figures=${figures} />` }),
  },
  amend_import: FIGURES_FORM,
  control_import: aboutImport("control_import", { control: {}, note: {} }),
  release_import: aboutImport("release_import", { guarantee: {}, note: {} }),
  clear_import: aboutImport("clear_import", { note: {} }),
  cancel_import: CANCELLATION,
  assign_import: ASSIGNMENT,
  free_trucks: FREEING,
};

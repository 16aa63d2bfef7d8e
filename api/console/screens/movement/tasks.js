// Short forms for an officer's tasks. Each asks for a few fields of a statement that can say much more.

import { t } from "../../core/i18n.js";
import { session } from "../../core/session.js";
import { html, MassField, SelectField } from "../../ui/index.js";
import { SchemaField } from "../records/schema-fields.js";
import { editDistance } from "./characters.js";
import { openFindings } from "./describe.js";
import { computerNotice, FORMS, NewSeals, withAttestedTare } from "./forms.js";
import { holdAtOnce } from "./hold.js";

const optionsOf = (values) => [...new Set(values)].map((value) => ({ value, label: value }));
const ucrsOf = (record) => record.summary.goods.map(({ ucr }) => ucr);
const onlyOne = (values) => (values.length === 1 ? values[0] : undefined);
const itemOf = (schema, list) => schema.properties[list]?.items.properties;

/** Only the side that has unloaded the goods names their code. Until then they are reported in words. */
const takesTariffCode = (schema, { phase, custody, destination }) =>
  phase === "ended" &&
  [custody.authority, session.value.caller?.authority].every((each) => each === destination) &&
  itemOf(schema, "by_declaration")?.hs;

const MAX_MISREAD_CHARS = 2;

/** The user's open findings, if they are all plates that a camera may have misread. Nothing else is ever suggested. */
export function likelyMisreadings(record) {
  const isNear = ({ kind, authority, seen, expected }) =>
    ["vehicle", "trailer"].includes(kind) &&
    authority === session.value.caller?.authority &&
    editDistance(String(seen ?? ""), String(expected ?? "")) <= MAX_MISREAD_CHARS;
  return openFindings(record).every(isNear) ? openFindings(record) : [];
}

const Declaration = ({ form, record, list }) =>
  html`<${SelectField} form=${form} name="${list}.0.ucr" label=${t("declaration")} options=${optionsOf(ucrsOf(record))} />`;

function SeizedGoods({ form, record }) {
  const codes = record.summary.goods.find(({ ucr }) => ucr === form.get("removed.0.ucr"))?.codes ?? [];
  // A code that was chosen for another declaration must not be signed unseen.
  const set = (_, ucr) => form.set("removed.0", { ...form.get("removed.0"), ucr, hs: undefined });
  return html`
    <${Declaration} form=${form.intercepted({ set })} record=${record} list="removed" />
    ${codes.length > 1 && html`<${SelectField} form=${form} name="removed.0.hs" label=${t("field.hs")} options=${optionsOf(codes)} />`}
    <${MassField} form=${form} name="removed.0.mass_g" label=${t("task.seize.mass")} min=${1} />
  `;
}

const UndeclaredGoods = ({ form, schema, record }) => html`
  <${SchemaField} form=${form} name="by_declaration.0.hs" schema=${itemOf(schema, "by_declaration").hs} />
  <${MassField} form=${form} name="by_declaration.0.mass_g" label=${t("task.undeclared.mass")} min=${1} />
  <${Declaration} form=${form} record=${record} list="by_declaration" />
`;

const FoundGoods = ({ form, schema }) =>
  html`<${SchemaField} form=${form} name="found.0" label=${t("field.found")} schema=${schema.properties.found.items} />`;

/** @type {Record<string, import("../records/profiles.js").ShortForm>} */
export const SHORT_FORMS = {
  hold: {
    event: "incident",
    applies: ({ properties }) => properties.code.enum.includes("customs_hold"),
    fixed: () => ({ code: "customs_hold" }),
    onSign: holdAtOnce,
    needsReason: () => true,
    fields: { reason: {}, note: {} },
  },
  seize: {
    event: "amend",
    applies: (schema, { summary }) => summary.loaded_g && itemOf(schema, "removed")?.fate.enum.includes("seized"),
    initial: ({ record }) => ({ removed: [{ ucr: onlyOne(ucrsOf(record)), fate: "seized" }] }),
    fields: { removed: SeizedGoods, seals: NewSeals, reason: {} },
    danger: true,
  },
  undeclared: {
    event: "read",
    applies: takesTariffCode,
    initial: ({ record }) => ({ by_declaration: [{ ucr: onlyOne(ucrsOf(record)) }] }),
    fields: { by_declaration: UndeclaredGoods, photo_sha256: {}, note: {} },
  },
  found: {
    event: "read",
    applies: (schema, record) =>
      schema.properties.found && record.phase !== "closed" && !takesTariffCode(schema, record),
    initial: () => ({ found: [""] }),
    fields: { found: FoundGoods, photo_sha256: {} },
  },
  misread: {
    ...FORMS.answer,
    event: "answer",
    applies: (_, record) => likelyMisreadings(record).length > 0,
    opensAt: "review",
    initial: ({ record }) => ({
      findings: likelyMisreadings(record).map(({ number }) => number),
      verdict: "misread",
      "reason#code": "checked",
    }),
  },
  equipment: {
    event: "read",
    applies: ({ properties }, { phase, trailer, containers }) =>
      properties.trailer && phase !== "closed" && (trailer || containers.length),
    fields: { trailer: {}, containers: {}, photo_sha256: {} },
  },
  vehicle: {
    event: "amend",
    applies: () => true,
    intro: computerNotice,
    complete: withAttestedTare,
    fields: { vehicle: { optional: false }, tare_g: {}, truck: {}, manned: {}, reason: {} },
  },
};

// The forms in which the importing side refuses goods, and lifts a refusal. Each signs all the events that its job needs.

import { recall } from "../../core/data.js";
import { t } from "../../core/i18n.js";
import { Facts, FormError, html, Notice, RadioField } from "../../ui/index.js";
import { ReasonField, reasonValues } from "../records/reason-field.js";
import {
  chosenImport,
  chosenTrucks,
  IMPORT,
  ImportChoice,
  importOption,
  inOfficersWords,
  NationalNumber,
  NO_TRUCK,
  noTruckOption,
  onlyOne,
  TRUCKS,
  TruckChoice,
  valuesFor,
} from "./import-fields.js";
import {
  allImports,
  freeing,
  importByKey,
  importKey,
  importsFor,
  importsOfTruck,
  isCancelled,
  refusalsOf,
  refusing,
  releasing,
  withFreedTrucks,
  withNote,
} from "./import-steps.js";
import { PROCEDURE_FORM } from "./procedure.js";
import { truckLabel, trucksSource, useTrucks } from "./trucks.js";

/** @import { FormDesign, ShortForm } from "../records/profiles.js" */

const OTHERS = "#others";
const NEW_IMPORT = "new";
const NO_IMPORT = "none";
const NOT_KNOWN = "unknown";
// The form may open on `declare_import`, whose schema has no reason.
const REASON_SCHEMA = { properties: { reason_code: {}, reason: {} } };

const truckOf = ({ part }) => part.split(":")[1] ?? "";
const inForce = (record) => importsFor(record, "cancel_import");
const newImportOption = () => ({ value: NEW_IMPORT, label: t("refusal.new_import") });

function NewNumber(context) {
  const { form, record } = context;
  if (form.get(IMPORT) !== NEW_IMPORT) return null;
  // The answers about other trucks hold for one import only.
  const set = (_, number) => {
    const isSameImport = importByKey(record, number)?.number === importByKey(record, form.get("number"))?.number;
    if (!isSameImport) form.replace({ ...form.values, [TRUCKS]: undefined, [OTHERS]: undefined });
    form.set("number", number);
  };
  return html`<${NationalNumber} ...${context} form=${form.intercepted({ set })} />`;
}

/** The import that was chosen or typed. A typed number may be that of an import in force. */
const importOf = (context, number) => chosenImport(context) ?? importByKey(context.record, number) ?? { number };

function Truck({ record, part }) {
  useTrucks(record.ucr);
  return html`<${Facts} items=${[[t("movement.vehicle"), html`<strong>${truckLabel(record.ucr, truckOf({ part }))}</strong>`]]} />`;
}

function RefusedImport({ form, record }) {
  const options = [...allImports(record).map(importOption), newImportOption()];
  return html`<${ImportChoice} form=${form} record=${record} options=${options} resets=${[OTHERS]} hint=${t("refusal.import.hint")} />`;
}

const enteredImport = (context) =>
  importOf(context, context.form.get(IMPORT) === NEW_IMPORT ? context.form.get("number") : undefined);

/** A recorded import that names no truck may have any of the export's. Naming only this one would decide on the rest. */
function mayHaveUnnamedTrucks(context) {
  const { state, movements } = enteredImport(context);
  const isOnlyTruck = recall(trucksSource(context.record.ucr).key)?.every(({ mrn }) => mrn === truckOf(context));
  return Boolean(state) && !movements && !isOnlyTruck;
}

function UnnamedTrucks(context) {
  const { form, record } = context;
  useTrucks(record.ucr);
  if (!mayHaveUnnamedTrucks(context)) return null;
  const alternatives = [{ value: NO_TRUCK, label: t("refusal.unnamed.none") }];
  return html`<${TruckChoice} form=${form} record=${record} declared=${enteredImport(context)} without=${truckOf(context)}
    label=${t("refusal.unnamed")} hint=${t("refusal.unnamed.hint")} alternatives=${alternatives} />`;
}

/** The import's other trucks, by the record or else by the officer. Those that a cancellation names are already decided. */
function otherTrucks(context) {
  if (mayHaveUnnamedTrucks(context)) return chosenTrucks(context.form);
  const declared = enteredImport(context);
  return isCancelled(declared) ? [] : (declared.movements ?? []).filter((mrn) => mrn !== truckOf(context));
}

/** The cancellation also ends any check of those trucks, so the officer must decide on them too. */
function OtherTrucks(context) {
  const trucks = otherTrucks(context)
    .map((mrn) => truckLabel(context.record.ucr, mrn))
    .join("; ");
  if (!trucks) return null;
  const options = [
    { value: "refused", label: t("refusal.others.refused") },
    { value: "accepted", label: t("refusal.others.accepted") },
  ];
  return html`<${RadioField} form=${context.form} name=${OTHERS} label=${t("refusal.others")} hint=${t("refusal.others.hint", { trucks })} options=${options} />`;
}

const refusedWithTruck = (context) => [
  truckOf(context),
  ...(context.form.get(OTHERS) === "refused" ? otherTrucks(context) : []),
];

/** @type {ShortForm} */
const REFUSAL = {
  event: "cancel_import",
  precededBy: "declare_import",
  // A truck's own button opens it, so it is in no menu.
  applies: () => false,
  initial: (context) => {
    if (!allImports(context.record).length) return { [IMPORT]: NEW_IMPORT };
    const own = onlyOne(importsOfTruck(context.record, truckOf(context)));
    return { [IMPORT]: own && importKey(own) };
  },
  fields: {
    truck: Truck,
    declared: RefusedImport,
    number: NewNumber,
    advice: ({ form }) => form.get(IMPORT) === NEW_IMPORT && html`<p class="muted">${t("refusal.no_number")}</p>`,
    unnamed: UnnamedTrucks,
    others: OtherTrucks,
    // An import that is already cancelled has its reason.
    reason: (context) =>
      !isCancelled(chosenImport(context)) &&
      html`<${ReasonField} form=${context.form} kind="declaration.cancel_import" schema=${REASON_SCHEMA} />`,
  },
  statements: ({ number }, context) => {
    const { reason_code, reason } = reasonValues(REASON_SCHEMA, context.form.values);
    const remark = reason?.trim() ? { reason: reason.trim() } : {};
    const mrns = refusedWithTruck(context);
    const steps = refusing(importOf(context, number), mrns, { reason_code, ...remark });
    return withFreedTrucks(steps, context);
  },
  review: inOfficersWords,
  danger: true,
};

function ReleasingImport({ form, record }) {
  const options = [
    { value: NO_IMPORT, label: t("refusal.no_release") },
    newImportOption(),
    ...inForce(record).toReversed().map(importOption),
  ];
  return html`
    <${Notice}>${t("refusal.free.about")}<//>
    <${ImportChoice} form=${form} record=${record} options=${options} label=${t("refusal.released_under")} hint=${t("refusal.released_under.hint")} />
  `;
}

/** @type {ShortForm} */
const LIFTING = {
  event: "assign_import",
  applies: () => false,
  fields: { truck: Truck, declared: ReleasingImport, number: NewNumber, unnamed: UnnamedTrucks, note: {} },
  statements: ({ number, note }, context) => {
    const { form, record } = context;
    const mrn = truckOf(context);
    if (!refusalsOf(record, mrn).length) throw new FormError(t("refusal.not_refused"));
    const release =
      form.get(IMPORT) === NO_IMPORT ? [] : releasing(importOf(context, number), mrn, otherTrucks(context));
    return withNote(withFreedTrucks([...release, ...freeing(record, [mrn])], context), note);
  },
  review: inOfficersWords,
};

export const SHORT_FORMS = { refuse: REFUSAL, free: LIFTING, procedure: PROCEDURE_FORM };

function RefusedTrucks({ form, record }) {
  const declared = chosenImport({ form, record });
  const unknown = { value: NOT_KNOWN, label: t("refusal.not_known"), hint: t("refusal.not_known.about") };
  const alternatives = declared?.movements ? [noTruckOption()] : [noTruckOption(), unknown];
  return html`<${TruckChoice} form=${form} record=${record} declared=${declared} label=${t("refusal.which_trucks")} alternatives=${alternatives} />`;
}

const knownTrucks = (form) => (chosenTrucks(form).includes(NOT_KNOWN) ? null : chosenTrucks(form));

/** @type {FormDesign} The same decision as a truck's refusal, for an officer who starts from the import. */
export const CANCELLATION = {
  initial: ({ record, part }) => {
    const asked = inForce(record).find(({ procedure }) => procedure?.awaits_answer);
    return valuesFor(part ? importByKey(record, part) : (asked ?? onlyOne(inForce(record))));
  },
  fields: {
    number: ({ form, record }) =>
      html`<${ImportChoice} form=${form} record=${record} options=${inForce(record).map(importOption)} />`,
    trucks: RefusedTrucks,
    reason: {},
  },
  omit: ["receipt", "refused"],
  statements: (reasonFields, context) => {
    const mrns = knownTrucks(context.form);
    return withFreedTrucks(refusing(chosenImport(context), mrns, reasonFields), context);
  },
  review: inOfficersWords,
};

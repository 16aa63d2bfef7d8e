// The fields that the forms about imports share. They suggest trucks, but choose none that the record does not name.

import { hex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { dateTime, ownCountry } from "../../core/format.js";
import { exampleNumber, useFormats } from "../../core/formats.js";
import { getAll } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { ASCII_IDENTIFIER } from "../../core/parse.js";
import { CheckboxesField, ErrorNotice, html, SelectField, stateName, TextField } from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { matches } from "../fleet/trips.js";
import { importByKey, importKey, importsOfTruck } from "./import-steps.js";
import { OtherExports } from "./shared-import.js";
import { isForDisposal, isOnlyApproved, TRUCKS_PER_PAGE, TruckFilter, truckLabel, useTrucks } from "./trucks.js";

export const IMPORT = "#import";
export const TRUCKS = "#trucks";
export const NO_TRUCK = "none";

export const chosenImport = ({ record, form }) => importByKey(record, form.get(IMPORT));
export const chosenTrucks = (form) => (form.get(TRUCKS) ?? []).filter((each) => each !== NO_TRUCK);
export const noTruckOption = () => ({ value: NO_TRUCK, label: t("assignment.none"), hint: t("assignment.none.about") });
export const onlyOne = (values) => (values.length === 1 ? values[0] : undefined);

/** A new list replaces the old one, so a form starts with the trucks that its import already names. */
export const valuesFor = (declared) => ({
  [IMPORT]: declared && importKey(declared),
  [TRUCKS]: declared?.movements?.length ? declared.movements : undefined,
});

export function NationalNumber({ form, schema, isNeeded = false }) {
  const example = exampleNumber(useFormats().data ?? [], ownCountry());
  if (!schema.properties.number) return null;
  return html`<${TextField} form=${form} name="number" label=${t("declaration.own_number")} optional=${!isNeeded && !schema.required.includes("number")}
    pattern=${ASCII_IDENTIFIER} hint=${example && t("form.example", { text: example })} />`;
}

export function importName(declared) {
  const { state, procedure } = declared;
  if (isForDisposal(declared)) return t("imports.procedure.refusal");
  const status = isOnlyApproved(declared) ? t("imports.procedure.approved") : stateName("import", state);
  return procedure ? `${status} · ${t(`imports.procedure.${procedure.kind}`)}` : status;
}

export const importOption = (declared) => ({
  value: importKey(declared),
  label: [declared.number, importName(declared), dateTime(declared.since.time_ms)].join(" · "),
});

/** `resets` names the answers that hold for one import only. */
export function ImportChoice({ form, record, options, resets = [], label = t("declaration.import"), hint }) {
  const cleared = Object.fromEntries(resets.map((name) => [name, undefined]));
  const set = (_, key) =>
    form.replace({ ...form.values, ...cleared, ...valuesFor(importByKey(record, key)), [IMPORT]: key });
  // A draft may name an import that has been decided since.
  const check = (key) => options.every(({ value }) => value !== key) && t("sign.missing", { what: label });
  const number = chosenImport({ record, form })?.number;
  return html`<${SelectField} form=${form.intercepted({ set })} name=${IMPORT} label=${label} hint=${hint} options=${options} check=${check} />
    ${number && html`<${OtherExports} record=${record} number=${number} />`}`;
}

/** By MRN. An import declaration often has its container's number, but not its truck's plate. */
async function fetchContainers(ucr) {
  const found = await getAll("v1/lookup", "found", { ucr });
  return new Map(found.map(({ subject, identifiers }) => [subject, identifiers?.containers]));
}

/** The import's own trucks come first, then those that no import names, and among them the nearest in time. */
function truckOptions(trucks, record, declared, containers) {
  const numbers = new Map(trucks.map(({ mrn }) => [mrn, importsOfTruck(record, mrn).at(0)?.number]));
  const rank = ({ mrn }) => (declared?.movements?.includes(mrn) ? -1 : Number(Boolean(numbers.get(mrn))));
  const distance = ({ since_ms }) => Math.abs(since_ms - (declared?.since.time_ms ?? 0));
  return trucks
    .toSorted((one, other) => rank(one) - rank(other) || distance(one) - distance(other))
    .map(({ mrn, state, since_ms }) => {
      const assigned = numbers.get(mrn) ? [t("assignment.named_by", { number: numbers.get(mrn) })] : [];
      const facts = [...(containers?.get(mrn) ?? []), stateName("movement", state), dateTime(since_ms), ...assigned];
      return { value: mrn, label: truckLabel(record.ucr, mrn), hint: facts.join(" · ") };
    });
}

/** `alternatives` are answers that exclude every other one. `without` is the MRN of a truck that is not offered. */
export function TruckChoice({
  form,
  record,
  declared,
  name = TRUCKS,
  label = t("field.movements"),
  hint,
  without = "",
  alternatives = /** @type {any[]} */ ([]),
}) {
  const { data, error } = useTrucks(record.ucr);
  const trucks = data ?? [];
  // A refusal can still name a cancelled plan, which the export does not list.
  const givenUp = (declared?.movements ?? [])
    .filter((mrn) => data?.every((trip) => trip.mrn !== mrn))
    .map((mrn) => ({ value: mrn, label: mrn, hint: t("assignment.given_up") }));
  const containers = useData(`containers-of/${record.ucr}`, { load: () => fetchContainers(record.ucr) }).data;
  const [text, setText] = useState("");
  const chosen = form.get(name) ?? [];
  const offered = trucks.filter(({ mrn }) => mrn !== without);
  const shown = offered.filter((trip) => chosen.includes(trip.mrn) || matches(trip, text));
  const isAlternative = (value) => alternatives.some((each) => each.value === value);
  const set = (_, values = /** @type {string[]} */ ([])) => {
    const added = values.find((each) => !chosen.includes(each));
    const kept = isAlternative(added) ? [added] : values.filter((each) => !isAlternative(each));
    form.set(name, kept.length ? kept : undefined);
  };
  return html`
    <${ErrorNotice} error=${error} />
    ${trucks.length > TRUCKS_PER_PAGE && html`<${TruckFilter} text=${text} onText=${setText} />`}
    <div class="truck-choice">
      <${CheckboxesField} form=${form.intercepted({ set })} name=${name} label=${label} hint=${hint}
        options=${[...alternatives, ...givenUp, ...truckOptions(shown, record, declared, containers)]} />
    </div>
  `;
}

/** For a review: trucks by their plates, and a cancellation by its time. */
export const inOfficersWords = (_payload, { record }) => ({
  movements: ({ movements, cancellation }) => {
    const labels = (mrns) => mrns.map((mrn) => truckLabel(record.ucr, mrn)).join("; ");
    if (!cancellation) return movements.length ? labels(movements) : t("assignment.none");
    // Lifting one truck's refusal signs the list of the others, which must not be taken for those that are freed.
    return movements.length ? t("refusal.stay_refused", { trucks: labels(movements) }) : t("assignment.none");
  },
  frees: ({ frees }) => frees.map((mrn) => truckLabel(record.ucr, mrn)).join("; ") || "—",
  cancellation: ({ cancellation }) => {
    const cancelled = importByKey(record, hex(cancellation));
    return cancelled && dateTime(cancelled.since.time_ms);
  },
});

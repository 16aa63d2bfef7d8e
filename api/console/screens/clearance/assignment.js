// The form in which the importing side names the trucks of an import declaration. It suggests, but chooses no truck.

import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { getAll } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { errorText } from "../../core/terms.js";
import { CheckboxesField, FormError, html, Notice, SelectField, stateName } from "../../ui/index.js";

const IMPORT = "#import";
const TRUCKS = "#trucks";
const NO_TRUCK = "none";

export const allImports = ({ imports = [], earlier_imports = [] }) => [...imports, ...earlier_imports];
const isOpen = ({ state, movements }) => !movements && ["cancelled", "under_control"].includes(state);
// A number can be used again, but each statement is about one import.
const chosenImport = ({ record, form }) => allImports(record).find(({ since }) => since.statement === form.get(IMPORT));

function hasRefusedNumber({ earlier_imports = [] }, { number }) {
  return earlier_imports.some((each) => each.number === number && each.movements?.length);
}

/** Bad news comes first. After that, the question is which trucks a refused number has gone to. */
function suggestedImports(record) {
  const open = allImports(record).filter(isOpen);
  if (open.length) return open;
  const releases = allImports(record).filter(({ state, movements }) => !movements && state !== "declared");
  return releases.filter((each) => hasRefusedNumber(record, each));
}

function instruction(record, chosen) {
  if (chosen?.state === "cancelled") return t("assignment.cancelled");
  return chosen && hasRefusedNumber(record, chosen) ? t("assignment.reused") : t("assignment.about");
}

function ImportChoice({ form, record }) {
  const suggested = new Set(suggestedImports(record));
  const options = allImports(record)
    .toSorted((one, other) => Number(suggested.has(other)) - Number(suggested.has(one)))
    .map(({ number, state, since }) => ({
      value: since.statement,
      label: [number, stateName("import", state), dateTime(since.time_ms)].join(" · "),
    }));
  return html`<${SelectField} form=${form} name=${IMPORT} label=${t("declaration.import")} options=${options} />`;
}

async function loadTrucks(ucr) {
  const found = await getAll("v1/lookup", "found", { ucr });
  return found.filter(({ contract, state }) => contract === "escort" && state !== "refused");
}

/** Trucks that no other import names come first, and among them those whose last step is nearest in time. */
function truckOptions(trucks, chosen, imports) {
  const named = imports.flatMap(({ number, movements = [] }) => movements.map((mrn) => [mrn, number]));
  const numbers = new Map(named);
  const isTaken = ({ subject }) => Number(numbers.has(subject) && !chosen?.movements?.includes(subject));
  const distance = ({ since_ms }) => Math.abs(since_ms - (chosen?.since.time_ms ?? 0));
  return trucks
    .toSorted((one, other) => isTaken(one) - isTaken(other) || distance(one) - distance(other))
    .map(({ subject, vehicle, state, since_ms, identifiers }) => {
      const assigned = numbers.has(subject) ? [t("assignment.named_by", { number: numbers.get(subject) })] : [];
      const facts = [...(identifiers.containers ?? []), stateName("movement", state), dateTime(since_ms), ...assigned];
      return { value: subject, label: `${vehicle} · ${subject}`, hint: facts.join(" · ") };
    });
}

function TruckChoice({ form, record }) {
  const { data: trucks = [], error } = useData(`trucks-of/${record.ucr}`, { load: () => loadTrucks(record.ucr) });
  const chosen = chosenImport({ record, form });
  const options = truckOptions(trucks, chosen, allImports(record));
  const isCancelled = chosen?.state === "cancelled";
  if (isCancelled) options.push({ value: NO_TRUCK, label: t("assignment.none"), hint: t("assignment.none.about") });
  return html`
    ${error && html`<${Notice} tone="danger">${errorText(error)}<//>`}
    <${Notice}>${instruction(record, chosen)}<//>
    <${CheckboxesField} form=${form} name=${TRUCKS} label=${t("field.movements")} options=${options} />
  `;
}

/** @type {import("../records/profiles.js").FormDesign} */
export const ASSIGNMENT = {
  initial: ({ record }) => {
    const suggested = suggestedImports(record);
    return suggested.length === 1 ? { [IMPORT]: suggested[0].since.statement } : {};
  },
  fields: { number: ImportChoice, movements: TruckChoice, note: {} },
  omit: ["cancellation"],
  fixed: (context) => {
    const chosen = chosenImport(context);
    // Named even while it is the only one, because its number may be used again before this is signed.
    const cancellation = chosen?.state === "cancelled" ? { cancellation: chosen.since.statement } : {};
    return { number: chosen?.number, ...cancellation };
  },
  complete: async (payload, { form }) => {
    const trucks = form.get(TRUCKS);
    if (trucks.includes(NO_TRUCK) && trucks.length > 1) throw new FormError(t("assignment.either"));
    return { ...payload, movements: trucks.filter((each) => each !== NO_TRUCK) };
  },
  review: ({ movements }) => (movements.length ? {} : { movements: t("assignment.none") }),
};

// Reads an export's imports, and turns an officer's decision about them into statements.

import { fromHex, hex } from "../../core/bytes.js";

const IN_FORCE = ["declared", "under_control", "released_on_guarantee", "released", "cleared"];
const AWAITING_RELEASE = ["declared", "under_control"];

/** By event, the states of an import that allow it. A test compares this with the contract. */
export const STATES_BEFORE = {
  release_import: [...AWAITING_RELEASE, "released_on_guarantee"],
  control_import: [...AWAITING_RELEASE, "released_on_guarantee", "released"],
  clear_import: ["released_on_guarantee", "released"],
  amend_import: IN_FORCE,
  cancel_import: IN_FORCE,
  assign_import: [...IN_FORCE, "cancelled"],
};

export const allImports = ({ imports = [], earlier_imports = [] }) =>
  /** @type {any[]} */ ([...imports, ...earlier_imports]);
export const isCancelled = (declared) => declared?.state === "cancelled";
/** Only one import with a number is in force, but the number of a cancelled one can be used again. */
export const importKey = (declared) => (isCancelled(declared) ? declared.since.statement : declared.number);
export const importByKey = (record, key) => allImports(record).find((each) => importKey(each) === key);
export const importsFor = (record, event) =>
  allImports(record).filter(({ state }) => STATES_BEFORE[event].includes(state));

/** The trucks that an import names. An unanswered cancellation of an export with one truck can only mean that truck. */
const trucksOf = ({ movements, question }) => movements ?? (question?.only_truck ? [question.only_truck] : []);

export const importsOfTruck = (record, mrn) => allImports(record).filter((each) => trucksOf(each).includes(mrn));
export const refusalsOf = (record, mrn) => importsOfTruck(record, mrn).filter(isCancelled);

/** The trucks that customs have named as refused. */
export const refusedTrucks = (record) => [
  ...new Set(
    allImports(record)
      .filter(isCancelled)
      .flatMap(({ movements }) => movements ?? []),
  ),
];

const step = (event, payload) => ({ kind: `declaration.${event}`, payload });
const withTrucks = (declared, mrns) => [...new Set([...(declared.movements ?? []), ...mrns])];
/** An import without a state is not recorded yet. */
const declaring = ({ number, state }) => (state ? [] : [step("declare_import", { number })]);

export function assignment(declared, movements) {
  // It is named even while it is the only one, because its number may be used again before this is signed.
  const cancellation = isCancelled(declared) && { cancellation: fromHex(declared.since.statement) };
  return step("assign_import", { number: declared.number, movements, ...cancellation });
}

/** The ledger rejects a list that an import already has, so that needs no statement. */
export function naming(declared, mrns) {
  const isUnchanged = declared.movements?.toSorted().join() === mrns.toSorted().join();
  return isUnchanged ? [] : [assignment(declared, mrns)];
}

/** A note is about the decision as a whole, so only its last statement has it. */
export function withNote(steps, note) {
  const last = steps.at(-1);
  return note && last ? steps.with(-1, { ...last, payload: { ...last.payload, note } }) : steps;
}

/** Say which trucks each list drops from a refusal. The ledger then rejects one that would free any other. */
export function withFreedTrucks(steps, context) {
  return steps.map(({ kind, payload }) => {
    if (!payload.movements) return { kind, payload };
    const declared = importByKey(context.record, payload.cancellation ? hex(payload.cancellation) : payload.number);
    if (!isCancelled(declared) && !declared?.procedure?.awaits_answer) return { kind, payload };
    const frees = (declared.movements ?? []).filter((mrn) => !payload.movements.includes(mrn));
    return { kind, payload: { ...payload, frees } };
  });
}

/** Cancel an import. `mrns` are the trucks whose goods are refused, or null if the officer cannot name them yet. */
export function refusing(declared, mrns, reasonFields) {
  const { number } = declared;
  if (isCancelled(declared)) return naming(declared, withTrucks(declared, mrns));
  const cancellation = step("cancel_import", { number, ...reasonFields, ...(mrns && { refused: mrns.length > 0 }) });
  if (!mrns?.length) return [cancellation];
  // The trucks are named first, so that the refusal never stands against the whole lot.
  return [...declaring(declared), ...naming(declared, mrns), cancellation];
}

/** Take trucks off every cancellation that names them. Nothing else ends a refusal. */
export function freeing(record, mrns) {
  const refusals = new Set(mrns.flatMap((mrn) => refusalsOf(record, mrn)));
  const staysRefused = (mrn) => !mrns.includes(mrn);
  return [...refusals].map((refusal) => assignment(refusal, trucksOf(refusal).filter(staysRefused)));
}

/** Record whatever is missing for a truck's goods to be released under this import, which also has the trucks `others`. */
export function releasing(declared, mrn, others) {
  // A release would also decide on the import's other trucks, so this truck then waits with them.
  const isShared = others.length > 0;
  const needsRelease = !declared.state || (AWAITING_RELEASE.includes(declared.state) && !isShared);
  const release = needsRelease ? [step("release_import", { number: declared.number })] : [];
  return [...declaring(declared), ...naming(declared, withTrucks(declared, [mrn, ...others])), ...release];
}

// The form in which the importing side names the trucks of an import, or says whether their goods stay refused. The
// record's `question` says what to ask.

import { pair, t } from "../../core/i18n.js";
import { html, Notice, RadioField, SelectField } from "../../ui/index.js";
import { FreeOthers, freeingOthers } from "./freeing.js";
import {
  chosenImport,
  chosenTrucks,
  ImportChoice,
  importOption,
  inOfficersWords,
  noTruckOption,
  onlyOne,
  TRUCKS,
  TruckChoice,
  valuesFor,
} from "./import-fields.js";
import {
  allImports,
  assignment,
  freeing,
  importByKey,
  isCancelled,
  naming,
  refusalsOf,
  withFreedTrucks,
  withNote,
} from "./import-steps.js";
import { truckLabel, useTrucks } from "./trucks.js";

// By MRN, whether a refused truck is `freed` or stays `refused`.
const ANSWERS = "#answers";
const RELEASE = "#release";
const RELEASED_TRUCKS = "#released";

const askedImports = (record) => allImports(record).filter(({ question }) => question);
const isInDoubt = (declared) => declared?.question?.kind === "still_refused";
const answered = (form, mrns, answer) => mrns.filter((mrn) => form.get(`${ANSWERS}.${mrn}`) === answer);

/** What the record's task asks first. */
export function questionText(view) {
  return t(isInDoubt(askedImports(view.record)[0]) ? "assignment.still_refused" : "assignment.question");
}

function AskedImport({ form, record }) {
  const options = [...new Set([...askedImports(record), ...allImports(record)])].map(importOption);
  return html`<${ImportChoice} form=${form} record=${record} options=${options} resets=${[ANSWERS, RELEASE, RELEASED_TRUCKS]} />`;
}

function Answers({ form, record, mrns, question, options }) {
  useTrucks(record.ucr);
  return mrns.map(
    (mrn) =>
      html`<${RadioField} key=${mrn} form=${form} name="${ANSWERS}.${mrn}" label=${pair(truckLabel(record.ucr, mrn), question)} options=${options} />`,
  );
}

/** If all goods stay refused, the release that raised the doubt had other goods. Naming its trucks ends the question. */
function ExplainedRelease({ form, record, numbers }) {
  const options = numbers.map((number) => importOption(importByKey(record, number)));
  const release = chosenRelease({ form, record }, numbers);
  const set = (_, number) => form.replace({ ...form.values, [RELEASE]: number, [RELEASED_TRUCKS]: undefined });
  return html`
    ${numbers.length > 1 && html`<${SelectField} form=${form.intercepted({ set })} name=${RELEASE} label=${t("assignment.release")} options=${options} />`}
    <${TruckChoice} form=${form} record=${record} declared=${release} name=${RELEASED_TRUCKS} label=${t("assignment.released_trucks", { number: release.number })}
      hint=${t("assignment.released_trucks.hint")} />
  `;
}

const chosenRelease = ({ form, record }, numbers) =>
  importByKey(record, numbers.find((number) => number === form.get(RELEASE)) ?? numbers[0]);

function Doubt({ form, record, refusal: { movements, question } }) {
  const options = [
    { value: "refused", label: t("assignment.stays") },
    { value: "freed", label: t("assignment.released") },
  ];
  const allStay = answered(form, movements, "refused").length === movements.length;
  return html`
    <${Notice}>${t("assignment.doubt")}<//>
    <${Answers} form=${form} record=${record} mrns=${movements} question=${t("assignment.still_refused")} options=${options} />
    ${allStay && question.releases.length > 0 && html`<${ExplainedRelease} form=${form} record=${record} numbers=${question.releases} />`}
  `;
}

function answerToDoubt(context, refusal) {
  const { form, record } = context;
  const freed = answered(form, refusal.movements, "freed");
  if (freed.length) return freeing(record, freed);
  const { needs_repeat, releases } = refusal.question;
  const repetition = needs_repeat ? [assignment(refusal, refusal.movements)] : [];
  const explanation = releases.length ? naming(chosenRelease(context, releases), form.get(RELEASED_TRUCKS)) : [];
  return [...repetition, ...explanation];
}

/** Naming a refused truck on an import in force frees nobody, and no task follows. So the form asks at once. */
function refusedAmongChosen({ form, record }) {
  if (isCancelled(chosenImport({ form, record }))) return [];
  return (form.get(TRUCKS) ?? []).filter((mrn) => refusalsOf(record, mrn).length > 0);
}

const namedAsRefused = (context) => (isCancelled(chosenImport(context)) ? chosenTrucks(context.form) : []);

function Question({ form, record, view }) {
  const declared = chosenImport({ form, record });
  const about = isCancelled(declared) ? "assignment.cancelled" : "assignment.about";
  if (isInDoubt(declared)) return html`<${Doubt} form=${form} record=${record} refusal=${declared} />`;
  const options = [
    { value: "freed", label: t("assignment.has_all.yes") },
    { value: "refused", label: t("assignment.has_all.no") },
  ];
  return html`
    <${Notice}>${t(about)}<//>
    <${TruckChoice} form=${form} record=${record} declared=${declared} alternatives=${isCancelled(declared) ? [noTruckOption()] : []} />
    <${Answers} form=${form} record=${record} mrns=${refusedAmongChosen({ form, record })} question=${t("assignment.has_all")} options=${options} />
    <${FreeOthers} form=${form} record=${record} view=${view} mrns=${namedAsRefused({ form, record })} />
  `;
}

/** @type {import("../records/profiles.js").FormDesign} */
export const ASSIGNMENT = {
  initial: ({ record, part }) => {
    const asked = askedImports(record)[0] ?? onlyOne(allImports(record));
    return valuesFor(part ? importByKey(record, part) : asked);
  },
  fields: { number: AskedImport, movements: Question, note: {} },
  omit: ["cancellation", "frees"],
  statements: ({ note }, context) => {
    const { form, record } = context;
    const declared = chosenImport(context);
    if (isInDoubt(declared)) return withNote(withFreedTrucks(answerToDoubt(context, declared), context), note);
    const freed = answered(form, refusedAmongChosen(context), "freed");
    const steps = [...naming(declared, chosenTrucks(form)), ...freeing(record, freed)];
    return [...withNote(withFreedTrucks(steps, context), note), ...freeingOthers(context, namedAsRefused(context))];
  },
  review: inOfficersWords,
};

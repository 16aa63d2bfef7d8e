// The form in which the importing side names the trucks of an import, or says whether their goods stay refused. The
// record's `question` says what to ask.

import { pair, t } from "../../core/i18n.js";
import { html, Notice, RadioField, SelectField } from "../../ui/index.js";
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

const releasedSince = ({ tasks }) => tasks.filter(({ code }) => code === "released_since").map(({ about }) => about);

/** Return the record with a question on each refusal whose truck a later release names. Only a task says that. */
function withQuestions(view) {
  const question = { kind: "still_refused", needs_repeat: false, releases: [] };
  const isAsked = (each) =>
    isCancelled(each) && each.movements?.length > 0 && releasedSince(view).includes(each.number);
  const asking = (imports = []) =>
    imports.map((each) => (isAsked(each) && !each.question ? { ...each, question } : each));
  return { ...view.record, imports: asking(view.record.imports), earlier_imports: asking(view.record.earlier_imports) };
}

/** What the record's task asks first. */
export function questionText(view) {
  const [number] = releasedSince(view);
  if (number) return `${t("assignment.released_since", { number })} ${t("assignment.still_refused")}`;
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

/** As `answer_steps` in api/documents/inbound/questions.py. Without it, the queue would ask again. */
function confirmations(record, mrns, remark) {
  const numbers = new Set(mrns.flatMap((mrn) => refusalsOf(record, mrn)).map(({ number }) => number));
  const textOf = (number) => [`Goods stay refused under ${number}.`, remark].filter(Boolean).join(" ");
  return [...numbers].map((number) => ({
    kind: "declaration.note",
    payload: { kind: "remark", note: textOf(number) },
  }));
}

function Question({ form, view }) {
  const record = withQuestions(view);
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
  `;
}

/** @type {import("../records/profiles.js").FormDesign} */
export const ASSIGNMENT = {
  initial: ({ view, part }) => {
    const record = withQuestions(view);
    const asked = askedImports(record)[0] ?? onlyOne(allImports(record));
    return valuesFor(part ? importByKey(record, part) : asked);
  },
  fields: { number: AskedImport, movements: Question, note: {} },
  omit: ["cancellation", "frees"],
  statements: ({ note }, given) => {
    const context = { ...given, record: withQuestions(given.view) };
    const { form, record } = context;
    const declared = chosenImport(context);
    const asked = isInDoubt(declared) ? declared.movements : refusedAmongChosen(context);
    const steps = isInDoubt(declared)
      ? answerToDoubt(context, declared)
      : [...naming(declared, chosenTrucks(form)), ...freeing(record, answered(form, asked, "freed"))];
    const remarks = confirmations(record, answered(form, asked, "refused"), !steps.length && note);
    return [...withNote(withFreedTrucks(steps, context), note), ...remarks];
  },
  review: inOfficersWords,
};

// Forms for the frequent decisions on a movement. They fill in known facts, but never an officer's own findings.

import { dateTime } from "../../core/format.js";
import { GatewayError, get, health, query } from "../../core/gateway.js";
import { pair, t, word } from "../../core/i18n.js";
import { normaliseIdentifier } from "../../core/parse.js";
import { authorityName } from "../../core/terms.js";
import {
  Button,
  CheckboxesField,
  CheckboxField,
  FormError,
  html,
  ListField,
  MassField,
  MinutesField,
  Notice,
  plainLabel,
  RadioField,
  SelectField,
  TextField,
  valueName,
} from "../../ui/index.js";
import { SchemaField } from "../records/schema-fields.js";
import { findingFigures, findingText, isAlarmFinding, openFindings, verdictText } from "./describe.js";
import { holdAtOnce } from "./hold.js";
import { RULING, Verdict } from "./ruling.js";
import { Agreement, agreementText, awaitingSecond } from "./second-answers.js";

const COMPROMISED = ["broken", "opened", "missing"];
const SEAL_INCIDENTS = ["seal_broken", "customs_opened", "01", "02", "04"];

const choices = (field, values) => values.map((value) => ({ value, label: valueName(field, value) }));
const intactSeals = (record) => record.seals.filter(({ state }) => state === "intact");

/** The seals that no longer secure the goods when a stopped truck resumes. Each needs a new one, or a reason. */
function sealsToReplace({ seals, incidents, since, finding_details: findings }) {
  const happened = incidents.filter(({ time_ms }) => time_ms >= since.time_ms).map(({ code }) => code);
  const isLeft = ({ container }) =>
    happened.includes("goods_transferred") || (happened.includes("vehicle_changed") && !container);
  const isDoubted = ({ id }) =>
    findings.some(({ open, kind, subject }) => open && subject === id && kind.startsWith("seal_"));
  return seals.filter(
    (seal) => COMPROMISED.includes(seal.state) || (seal.state === "intact" && (isLeft(seal) || isDoubted(seal))),
  );
}

export function NewSeals({ form, schema, record, isNeeded = false }) {
  const { id, class: grade } = schema.properties.seals.items.properties;
  const containers = record.containers.map((value) => ({ value, label: value }));
  const row = (name, at) => html`
    <${TextField} form=${form} name="${name}.id" label=${t("seal.number")} what="${t("seal.number")} ${at + 1}" pattern=${id.pattern} />
    <${RadioField} inline form=${form} name="${name}.class" label=${t("field.class")} what="${t("field.class")} ${at + 1}" options=${choices("class", grade.enum)} />
    ${containers.length > 0 && html`<${SelectField} form=${form} name="${name}.container" label=${t("field.container")} options=${containers} optional />`}
  `;
  const seals = html`<${ListField} form=${form} name="seals" label=${t("field.new_seals")} addLabel=${t("seal.add")} optional=${!isNeeded}>${row}<//>`;
  if (!isNeeded || !schema.properties.unsealed) return seals;
  return html`
    ${form.get("#unsealed") ? html`<${TextField} form=${form} name="unsealed" label=${t("field.unsealed")} multiline maxLength=${500} />` : seals}
    <${CheckboxField} form=${form} name="#unsealed" label=${t("seal.none_applied")} />
  `;
}

function SealReadings({ form, schema, record }) {
  const states = schema.properties.seals?.items.properties.state.enum ?? [];
  const options = choices("state", states);
  const known = intactSeals(record).map(({ id }) => id);
  const pattern = schema.properties.seals?.items.properties.id.pattern;
  const row = (name, at) => {
    const id = form.get(`${name}.id`);
    const isKnown = known.includes(id) && at < known.length;
    return html`
      ${!isKnown && html`<${TextField} form=${form} name="${name}.id" label=${t("seal.number")} pattern=${pattern} />`}
      <${RadioField} inline form=${form} name="${name}.state" label=${isKnown ? id : t("field.state")} what="${t("seal")} ${id ?? at + 1}" options=${options} />
    `;
  };
  const markIntact = () =>
    form.set(
      "seals",
      form.get("seals").map((seal) => (known.includes(seal.id) ? { state: "intact", ...seal } : seal)),
    );
  const unread = (form.get("seals") ?? []).filter(({ id, state }) => known.includes(id) && !state);
  return html`
    <${ListField} form=${form} name="seals" label=${t("field.seals")} addLabel=${t("seal.add")} optional=${!known.length}>${row}<//>
    ${known.length > 1 && html`<div><${Button} small data-intact disabled=${!unread.length} onClick=${markIntact}>${t("seal.rest_intact")}<//></div>`}
  `;
}

/** The ledger wants a mass, or the reason why there is none. It subtracts the truck's own mass only if it knows it. */
function Weighing({ form, schema, record, kind }) {
  const maySkip = !schema.properties.not_weighed || (record.empty && !/\.(offer|accept)$/.test(kind));
  const isWithTruck = record.empty || record.tare_g || form.get("tare_g");
  const hint = !isWithTruck && schema.properties.tare_g && t("weighing.hint");
  const weighed = html`<${MassField} form=${form} name="mass_g" label=${t(isWithTruck ? "weighing.with_truck" : "weighing.goods")} hint=${hint} min=${1} optional=${maySkip} />`;
  if (maySkip) return weighed;
  return html`
    ${form.get("#unweighed") ? html`<${TextField} form=${form} name="not_weighed" label=${t("field.not_weighed")} multiline maxLength=${500} />` : weighed}
    <${CheckboxField} form=${form} name="#unweighed" label=${t("movement.not_weighed")} />
  `;
}

/** Who has not reported the border yet. */
const unreported = ({ truck, at_border }) =>
  [!at_border.gate_ms && "gate", truck && !at_border.truck_ms && "truck"].filter(Boolean);

const StandIn = ({ form, record }) =>
  html`<${RadioField} inline form=${form} name="in_place_of" label=${t("field.in_place_of")} options=${choices("in_place_of", unreported(record))} />`;

const reading = (first = {}, last = {}) => ({
  opensAt: /** @type {const} */ ("typing"),
  initial: ({ record }) => ({ seals: intactSeals(record).map(({ id }) => ({ id })) }),
  fields: { ...first, seals: SealReadings, mass_g: Weighing, ...last, lane: {}, photo_sha256: {}, note: {} },
  omit: ["not_weighed"],
});

/** One verdict must mean the same for every finding, so first and second answers are never mixed. */
export function answerable({ record, caller }) {
  const open = openFindings(record).filter(({ authority }) => authority === caller.authority);
  const awaiting = awaitingSecond(record, caller);
  return open.length ? open : awaiting.filter(({ verdict }) => verdict === awaiting[0].verdict);
}

function FindingsToAnswer(context) {
  const options = answerable(context).map((each) => ({
    value: each.number,
    label: findingText(each),
    hint: [findingFigures(each), each.verdict && pair(t("finding.first_answer"), verdictText(each))]
      .filter(Boolean)
      .join(". "),
  }));
  return html`<${CheckboxesField} form=${context.form} name="findings" label=${t("timeline.findings")} options=${options} />`;
}

/** Only a difference in mass can be the vehicle's. */
function AnswerVerdict(context) {
  const [first] = answerable(context);
  if (first?.awaits_second_source) return html`<${Agreement} form=${context.form} name="verdict" finding=${first} />`;
  const chosen = answerable(context).filter(({ number }) => context.form.get("findings")?.includes(number));
  const isOfAlarm = chosen.length > 0 && chosen.every(isAlarmFinding);
  const isOfMass = !isOfAlarm && answerable(context).some(({ kind }) => ["mass", "tare"].includes(kind));
  const verdicts = context.schema.properties.verdict.enum.filter((each) => isOfMass || each !== "vehicle");
  return html`<${Verdict} form=${context.form} verdicts=${verdicts} isOfAlarm=${isOfAlarm} />`;
}

function DisputeDecision({ form, record, caller }) {
  const other = record.departure === caller.authority ? record.destination : record.departure;
  const option = (value, side) => ({
    value,
    label: `${word("value", value)} (${authorityName(side)})`,
    hint: record.decisions[other] === value && t("ruling.other_chose", { name: authorityName(other) }),
  });
  const options = [option("handed_over", record.destination), option("returned", record.departure)];
  return html`<${RadioField} form=${form} name="decision" label=${t("field.decision")} options=${options} />`;
}

/** Explains what happens to a dispute that nobody decides. */
export function disputeText({ legs, custody }) {
  if (!legs.deadline_ms) return t("movement.if_nobody");
  return t("movement.if_nobody_until", { time: dateTime(legs.deadline_ms), name: authorityName(custody.authority) });
}

function IncidentSeal({ form, record }) {
  const options = intactSeals(record).map(({ id }) => ({ value: id, label: id }));
  return (
    SEAL_INCIDENTS.includes(form.get("code")) &&
    html`<${SelectField} form=${form} name="seal" label=${t("seal")} options=${options} optional />`
  );
}

function ControlOutcome({ form, schema }) {
  const result = html`<${SchemaField} form=${form} name="result" schema=${schema.properties.result} />`;
  return html`
    ${form.get("#skipped") ? html`<${TextField} form=${form} name="not_done" label=${t("field.not_done")} multiline maxLength=${500} />` : result}
    <${CheckboxField} form=${form} name="#skipped" label=${t("movement.not_checked")} />
    <${SchemaField} form=${form} name="sha256" label=${t("movement.photo")} schema=${Object.assign(schema.properties.sha256, { isPhoto: true })} optional />
  `;
}

const NewLimit = ({ form }) =>
  form.get("decision") === "continue" &&
  html`<${MinutesField} form=${form} name="limit_s" label=${plainLabel("limit_s")} min=${60} />`;

/** Another vehicle does not inherit the computer. A corrected plate does. */
export function computerNotice({ form, schema: { properties }, record }) {
  const vehicle = normaliseIdentifier(form.get("vehicle") ?? record.vehicle, properties.vehicle?.pattern);
  const isOther = vehicle !== record.vehicle && form.get("reason#code") !== "data_error";
  const isDropped = properties.manned && record.truck && isOther && !form.get("truck");
  return isDropped && html`<${Notice} tone="warning">${t("movement.no_computer")}<//>`;
}

/** With its old tare, an exchanged truck would stop at every scale. So the review proposes the attested one. */
export async function withAttestedTare(payload, { record }) {
  const { vehicle, trailer } = payload;
  const isExchange = (vehicle || trailer) && payload.reason_code !== "data_error";
  if (!isExchange || payload.tare_g || payload.containers || health.value.away) return payload;
  try {
    const { tare_g } = await get(query(`v1/movements/${record.mrn}/attested-tare`, { vehicle, trailer }));
    return tare_g ? { ...payload, tare_g } : payload;
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    return payload;
  }
}

/** The gateway says of each special case of `end` whether it is possible now, which gives the results to offer. */
const possibleEndings = ({ view }) =>
  view.possible
    .filter(({ refused }) => !refused)
    .flatMap(({ superseded_by }) => superseded_by ?? [])
    .filter(({ kind }) => kind === "escort.end")
    .map(({ payload }) => payload.result);

function Ending(context) {
  const possible = possibleEndings(context);
  const options = context.schema.properties.result.enum
    .filter((value) => possible.includes(value))
    .map((value) => ({ value, label: t(`value.ending.${value}`), hint: t(`ending.${value}.about`) }));
  return html`<${RadioField} form=${context.form} name="result" label=${t("ending.result")} options=${options} />`;
}

const needsSeals = ({ record }) => sealsToReplace(record).length > 0;

/** @type {Record<string, import("../records/profiles.js").FormDesign>} */
export const FORMS = {
  load: {
    opensAt: "typing",
    initial: ({ record }) => ({ containers: record.containers }),
    fields: { containers: {}, mass_g: Weighing },
    omit: ["not_weighed"],
  },
  seal: {
    opensAt: "typing",
    initial: ({ record }) => ({
      seals: record.containers.length ? record.containers.map((container) => ({ container })) : [{}],
    }),
    fields: { seals: (context) => html`<${NewSeals} ...${context} isNeeded />`, photo_sha256: {} },
    omit: ["unsealed"],
  },
  start: { opensAt: "review", fields: { note: {} } },
  reach_border: {
    initial: ({ record }) => (unreported(record).length === 1 ? { in_place_of: unreported(record)[0] } : {}),
    fields: { in_place_of: StandIn, reason: { optional: false }, photo_sha256: {} },
  },
  offer: reading(),
  arrive: { opensAt: "review", fields: { photo_sha256: {} } },
  accept: reading(),
  accept_with_differences: reading({}, { found: {} }),
  unload: reading({ as_declared: {} }),
  forward: reading({ onward: {} }),
  release_loaded: reading({}),
  take_back: reading(),
  read: { ...reading({}, { found: {} }), omit: ["not_weighed", "fix"] },
  resume: {
    needsReason: ({ view }) => view.hold?.holds?.some(({ lifted_by }) => lifted_by.includes("resume")),
    complete: async (payload, { view }) => {
      if (view.answer_first?.length) throw new FormError(t("hold.answer_first"));
      return payload;
    },
    intro: (context) => html`
      ${needsSeals(context) && html`<${Notice} tone="warning">${word("outcome", "new_seals_required")}<//>`}
      ${computerNotice(context)}
    `,
    initial: (context) =>
      needsSeals(context)
        ? { seals: sealsToReplace(context.record).map(({ container }) => ({ container: container ?? undefined })) }
        : {},
    fields: {
      seals: (context) => html`<${NewSeals} ...${context} isNeeded=${needsSeals(context)} />`,
      photo_sha256: {},
      reason: {},
      note: {},
    },
    omit: ["unsealed"],
  },
  resolve: {
    intro: ({ record }) => html`<p class="muted">${disputeText(record)}</p>`,
    fields: { decision: DisputeDecision, reason: {} },
  },
  resolve_overdue: { fields: { decision: {}, limit_s: NewLimit, reason: {} } },
  answer: {
    initial: (context) => (answerable(context).length === 1 ? { findings: [answerable(context)[0].number] } : {}),
    fields: { findings: FindingsToAnswer, verdict: AnswerVerdict, reason: {} },
    review: ({ findings, verdict }, { record }) => {
      const named = findings.map((number) => record.finding_details.find((finding) => finding.number === number));
      const firstAnswer = named.every(isAlarmFinding) ? verdictText(named[0], verdict) : undefined;
      return {
        findings: named.map((finding) => findingText(finding)),
        verdict: named[0].open ? firstAnswer : agreementText(named[0], verdict),
      };
    },
  },
  rule: RULING,
  end: {
    fields: { result: Ending, reason: {} },
    review: ({ result }) => ({ result: t(`value.ending.${result}`) }),
  },
  incident: { onSign: holdAtOnce, fields: { code: {}, seal: IncidentSeal, photo_sha256: {}, note: {} }, omit: ["fix"] },
  control: { fields: { control: {}, result: ControlOutcome, note: {} }, omit: ["not_done", "sha256"] },
  send_back: { intro: computerNotice, fields: { reason: {}, seals: NewSeals, note: {} } },
  amend: {
    intro: computerNotice,
    complete: withAttestedTare,
    fields: { vehicle: {}, truck: {}, trailer: {}, reason: {} },
  },
  undo: { fixed: ({ record }) => ({ statement: record.can_be_undone }) },
};

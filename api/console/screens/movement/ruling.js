// The form of a joint ruling. It takes effect when both sides sign the very same terms, so the other side's are taken
// over, not retyped.

import { MINUTE_MS, mass } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { authorityName } from "../../core/terms.js";
import {
  Button,
  CheckboxesField,
  CheckboxField,
  html,
  MomentField,
  Notice,
  Payload,
  RadioField,
  useCheck,
  valueName,
} from "../../ui/index.js";
import { shortFormLinks } from "../records/profiles.js";
import { SchemaField } from "../records/schema-fields.js";
import { datedReports, openFindings, spelledTerms, termsOf } from "./describe.js";

const ON_BOARD = ["planned", "loaded", "under_way"];
const GONE = ["destroyed", "seized", "lost"];
const STATUS_BY_RESULT = { departing: "under_way", returned: "returned", lost: "destroyed" };

const theirRuling = ({ record, caller }) =>
  record.proposed_rulings.find(({ event, authority }) => event === "rule" && authority !== caller.authority);
const isCountersigning = (context) => Boolean(theirRuling(context)) && context.form.get("#terms") !== "own";
const theirTerms = (context) => termsOf(theirRuling(context), context.view.history);

/** A declaration's entries for the goods on the vehicle: one for each item, if the record has the mass of each. */
function byItem(entries, { items = [] }) {
  const total_g = (parts) => parts.reduce((sum, { mass_g }) => sum + mass_g, 0);
  const [{ ucr, status }] = entries;
  const own = items.filter((item) => item.ucr === ucr && item.hs && item.mass_g > 0);
  return total_g(own) === total_g(entries) ? own.map(({ hs, mass_g }) => ({ ucr, hs, mass_g, status })) : entries;
}

/** The recorded account, with the goods that are on the vehicle where the ruling has it. */
export function recordedAccount({ form, record }) {
  const onVehicle = STATUS_BY_RESULT[form.get("result")] ?? "crossed";
  const entryOf = ({ ucr, status, mass_g, crossed, undeclared }) => ({
    ucr,
    mass_g,
    status: ON_BOARD.includes(status) ? onVehicle : status,
    ...(undeclared && { hs: undeclared }),
    ...(GONE.includes(status) && { abroad: Boolean(crossed) }),
  });
  const isAboard = ({ status }) => ON_BOARD.includes(status) || status === "crossed";
  const aboard = Map.groupBy(record.account.filter(isAboard).map(entryOf), ({ ucr, status }) => `${ucr} ${status}`);
  const others = record.account.filter((each) => !isAboard(each) && each.status !== "missing");
  return [...[...aboard.values()].flatMap((entries) => byItem(entries, record)), ...others.map(entryOf)];
}

/** The form for the choices on which the recorded account depends. Entries made for another result would be wrong. */
function refillingAccount(context) {
  const { form } = context;
  const set = (name, value) => {
    form.set(name, value);
    if (form.get("#restates")) form.set("account", recordedAccount(context));
  };
  return form.intercepted({ set });
}

/** An account that starts from the record leaves the officer only the difference to enter. */
function RuledAccount(context) {
  const { form, schema, record } = context;
  const field = (name, props) =>
    html`<${SchemaField} form=${form} name=${name} schema=${schema.properties[name]} ...${props} />`;
  const stated_g = (form.get("account") ?? []).reduce((sum, each) => sum + (Number(each?.mass_g) || 0), 0);
  const total_g = Number(form.get("loaded_g")) || record.balance.loaded_g + record.balance.gained_g;
  return html`
    <${CheckboxField} form=${refillingAccount(context)} name="#restates" label=${t("ruling.restates")} />
    ${
      form.get("#restates") &&
      html`
        ${field("account")}
        <div id="ruled-total"><${Notice} tone=${stated_g === total_g ? "neutral" : "warning"}>${t("ruling.total", { stated: mass(stated_g), total: mass(total_g) })}<//></div>
        ${field("loaded_g", { optional: true })}
      `
    }
  `;
}

/** A form leaves out an empty list, but in the other side's terms it says that nothing was removed. */
function withEmptyRemovals(payload, context) {
  const isEmpty = isCountersigning(context) && theirTerms(context).removed?.length === 0;
  return isEmpty ? { removed: [], ...payload } : payload;
}

/** Every other status implies its side of the border, which an answer left over from the record could contradict. */
function withoutImpliedSides(payload, context) {
  if (!payload.account || isCountersigning(context)) return payload;
  const withoutSide = ({ abroad: _, ...entry }) => entry;
  return {
    ...payload,
    account: payload.account.map((each) => (GONE.includes(each.status) ? each : withoutSide(each))),
  };
}

/** The verdict on findings, which an answer and a ruling both give. */
export function Verdict({ form, optional = false, verdicts = ["confirmed", "misread"], isOfAlarm = false }) {
  const label = (value) => (value === "vehicle" ? "value.verdict.vehicle" : `value.${value}`);
  const options = verdicts.map((value) => ({
    value,
    label: t(isOfAlarm ? `alarm.${value}` : label(value)),
    hint: t(`${isOfAlarm ? "alarm" : "verdict"}.${value}.about`),
  }));
  return html`<${RadioField} form=${form} name="verdict" label=${t("field.verdict")} options=${options} optional=${optional} hint=${optional && t("ruling.verdict.hint")} />`;
}

function OwnTerms(context) {
  const { form, schema, record } = context;
  const results = schema.properties.result.enum.map((value) => ({ value, label: valueName("result", value) }));
  const reports = datedReports(record);
  return html`
    <${RadioField} form=${refillingAccount(context)} name="result" label=${t("ruling.result")} options=${results} />
    ${openFindings(record).length > 0 && html`<${Verdict} form=${form} optional />`}
    <${MomentField} form=${form} name="happened_ms" label=${t("field.happened_ms")}
      check=${(ms) => ms > Date.now() + MINUTE_MS && t("ruling.future")} />
    <${RuledAccount} ...${context} />
    ${reports.length > 0 && html`<${CheckboxesField} form=${form} name="denies" label=${t("field.denies")} hint=${t("ruling.denies.hint")} options=${reports} optional />`}
    ${record.breaches.length > 0 && html`<${CheckboxField} form=${form} name="lift_breaches" label=${t("field.lift_breaches")} />`}
  `;
}

/** Without its list, the same terms would be another ruling. */
function ListCheck(context) {
  const isMissing = () => isCountersigning(context) && "list_sha256" in theirTerms(context);
  useCheck(context.form, "#list", () => isMissing() && t("ruling.list_unavailable"));
  return null;
}

/** A proposal stops no truck, or one side could close the other's gates. The form's draft outlasts the detour. */
function HoldOffer({ view, record }) {
  const hold = !record.flags.includes("held") && shortFormLinks(view).find(({ name }) => name === "hold");
  const button = hold && html`<div><${Button} small data-task="hold" href=${hold.href}>${hold.label}<//></div>`;
  const isMoving = !record.summary.stopped_by && record.phase !== "closed";
  return (hold || isMoving) && html`<${Notice} tone="neutral">${t("ruling.stops_nothing")}${button}<//>`;
}

function Terms(context) {
  const { form, record } = context;
  const theirs = theirRuling(context);
  const stances = ["theirs", "own"].map((value) => ({ value, label: t(`ruling.${value}`) }));
  if (!theirs)
    return html`<${Notice}>${t("ruling.about")}<//><${HoldOffer} ...${context} /><${OwnTerms} ...${context} />`;
  return html`
    <${Notice} title=${t("ruling.proposed", { name: authorityName(theirs.authority) })}>
      <${Payload} value=${spelledTerms(theirTerms(context), record)} />
    <//>
    <${ListCheck} ...${context} />
    <${RadioField} form=${form} name="#terms" label=${t("field.decision")} options=${stances} />
    ${form.get("#terms") === "own" && html`<${OwnTerms} ...${context} />`}
  `;
}

/** @type {import("../records/profiles.js").FormDesign} */
export const RULING = {
  // A disputed truck stands at the line, so whatever is decided happens now.
  initial: ({ record }) => (record.state === "disputed" ? { happened_ms: Date.now() } : {}),
  fields: { result: Terms, reason: {} },
  omit: ["verdict", "happened_ms", "goods_g", "denies", "shares", "lift_breaches", "removed", "account", "loaded_g"],
  fixed: (context) => (isCountersigning(context) ? theirTerms(context) : {}),
  review: (payload, { record }) => spelledTerms(payload, record),
  complete: async (payload, context) => withEmptyRemovals(withoutImpliedSides(payload, context), context),
  isComplete: isCountersigning,
};

// The form of one action on a record: the contract's own design where it has one, and generated fields for the rest.

import { cached, loadedAt, STALE_AFTER_MS, useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { GatewayError, get, health } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { outbox } from "../../core/outbox.js";
import { recordHref } from "../../core/router.js";
import { actionName, errorText } from "../../core/terms.js";
import { Button, FormError, html, Notice, RadioField, SignForm, useForm, useSigningRound } from "../../ui/index.js";
import { useEffect, useRef } from "../../vendor/hooks.js";
import { idsText } from "../lanes/hold-text.js";
import { QueueButtons } from "../queue/place.js";
import { actionHref, actionsOf, eventOf, offerName, profileOf, shortFormOf, viewPath } from "./profiles.js";
import { ReasonField, reasonValues } from "./reason-field.js";
import { buildPayload, SchemaField, SchemaFields } from "./schema-fields.js";

// The key of a draft under which it keeps the record as its author saw it.
const SEEN = "#seen";
// The key under which it keeps the version and amendment that were on screen when the form opened.
const NAMED = "#named";
// The key under which it keeps the last step to sign, if a decision has several.
const UNTIL = "#until";
// Members that do not affect a decision: automatic reports, and other trucks' write-offs.
const VOLATILE = /^(position|position_count|batch_count|late_reports|sightings|consignment|write_offs|used|remaining)$/;
const SCHEMA_MAX_AGE_MS = 600_000;
const FRESHNESS_TIMEOUT_MS = 3_000;
const REASON_FIELDS = ["reason", "reasons", "reason_code"];
const IS_DESTRUCTIVE = /^(abort|end$|reject|refuse|invalidate|withdraw|revoke|suspend|turn_back|give_up|cancel)/;

const liftedBy = (view, kind) => (view?.hold?.holds ?? []).filter(({ lifted_by }) => lifted_by.includes(eventOf(kind)));

/** What a review rests on: the record, and the holds that signing would lift. */
function fingerprint(view, kind) {
  // A lot changes with every truck. A freeing names the objections that it answers, and the ledger compares those.
  if (kind === "declaration.free_trucks") return "";
  // A hold or an incident is as urgent wherever the truck has got to meanwhile.
  if (kind === "escort.incident") return "";
  const record = JSON.stringify(view.record, (name, value) => (VOLATILE.test(name) ? undefined : value));
  return record + liftedBy(view, kind).map(({ id }) => id);
}

/** A reason to resume belongs to the holds for which it was typed. A form that was edited or submitted keeps its draft. */
function useDecisionForm(initial, kind, view, part) {
  const last = useRef({ name: "", form: { isEdited: false, attempts: 0 } }).current;
  const holds = kind === "escort.resume" && idsText(liftedBy(view, kind));
  if (!last.form.isEdited && !last.form.attempts)
    last.name = [kind, view?.subject ?? "new", part, holds].filter(Boolean).join("/");
  const form = useForm(initial, last.name);
  last.form = form;
  return form;
}

const offerOf = (view, kind) => view.possible.find((offer) => offer.kind === kind);
export const unavailableText = (offer) =>
  offer ? errorText({ code: offer.refused.outcome, message: offer.refused.detail }) : t("sign.gone");

/** What a statement refers to comes from the record or the address, never from typing. */
function references({ properties }, record, part) {
  return {
    ...(properties.version && record?.version && { version: record.version }),
    ...(properties.amendment && record?.amendment?.statement && { amendment: record.amendment.statement }),
    ...(properties.kid && part && { kid: part }),
  };
}

/** Return the error that sends the user back to a changed record. Their next review is about this one. */
function changedError({ form, schema, part, kind }, view) {
  form.fill(NAMED, references(schema, view.record, part));
  form.set(SEEN, fingerprint(view, kind));
  return new FormError(t("sign.changed"));
}

function Fields({ design, fixed, ...context }) {
  const { form, schema } = context;
  const { properties, required = [] } = schema;
  // Where a code and a text are both optional, the ledger requires one of them.
  const reasonFields = REASON_FIELDS.filter((name) => name in properties);
  const needsReason =
    design.needsReason?.(context) || reasonFields.length > 1 || reasonFields.some((name) => required.includes(name));
  const hasReason = reasonFields.length > 0;
  const ownReason = (props) => html`<${ReasonField} optional=${!needsReason} ...${context} ...${props} />`;
  const designed = Object.entries(design.fields ?? {}).map(([name, layout]) => {
    if (typeof layout === "function") return html`<${layout} key=${name} ...${context} />`;
    if (name === "reason") return hasReason && ownReason(layout);
    return (
      name in properties &&
      html`<${SchemaField} key=${name} form=${form} name=${name} schema=${properties[name]} optional=${!required.includes(name)} ...${layout} />`
    );
  });
  const except = [...Object.keys({ ...design.fields, ...fixed }), ...(design.omit ?? []), ...REASON_FIELDS];
  return html`
    ${design.intro?.(context)}
    ${designed}
    ${hasReason && !design.fields?.reason && ownReason({})}
    ${!design.isComplete?.(context) && html`<${SchemaFields} form=${form} schema=${schema} except=${except} fold=${Boolean(design.fields)} />`}
  `;
}

/** Only fields that are on screen are signed: a value may remain from a choice that was changed since. */
function visibleValues(form) {
  const shown = new Set([...form.checks.keys()].map((name) => name.split(".")[0]));
  return Object.fromEntries(Object.entries(form.values).filter(([name]) => shown.has(name)));
}

/** The open forms whose users were told. A slow refresh may arrive meanwhile, and must not warn them again. */
const warnedForms = new WeakSet();

/** A gateway that is only slow shows no banner at first, so say once how old the record on screen is. */
function warnIfOld(form, view) {
  const loaded_ms = loadedAt(viewPath(view.contract, view.subject));
  if (Date.now() - loaded_ms <= STALE_AFTER_MS || warnedForms.has(form)) return;
  warnedForms.add(form);
  throw new FormError(t("sign.unconfirmed", { time: dateTime(loaded_ms) }));
}

/**
 * Refuse to sign if the record is no longer what the user saw. Without a connection, the ledger decides later. But it
 * cannot see that statements were derived from an old record: their list of trucks would replace a colleague's.
 */
async function ensureUnchanged(context, onChanged, { isDerivedFromRecord }) {
  const { form, view, kind } = context;
  const path = `${viewPath(view.contract, view.subject)}?history_from=${view.size}`;
  const latest = health.value.away
    ? view
    : await get(path, { timeout_ms: FRESHNESS_TIMEOUT_MS }).catch((error) => {
        if (!(error instanceof GatewayError)) throw error;
        if (!isDerivedFromRecord) warnIfOld(form, view);
        return view;
      });
  if (isDerivedFromRecord && latest === view) throw new FormError(t("sign.needs_connection"));
  const offer = offerOf(latest, kind);
  if (latest !== view) onChanged();
  if (!offer || offer.refused) throw new FormError(unavailableText(offer));
  if (fingerprint(latest, kind) !== form.values[SEEN]) throw changedError(context, latest);
}

/** Saves a routine step its first click. It never signs: submitting a form leads only to the review. */
function Opening({ form, at }) {
  const marker = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    const element = form.isUntouched ? marker.current?.closest("form") : null;
    if (at === "review") return element?.requestSubmit();
    const fields = [...(element?.querySelectorAll("input") ?? [])];
    return fields
      .find((each) => each.type === "text" && !each.value && !each.closest("details"))
      ?.focus({ preventScroll: true });
  }, []);
  return html`<span hidden ref=${marker}></span>`;
}

/** One form for several statements has the fields of them all. */
const mergedSchema = (steps) => ({
  ...steps[0].schema,
  properties: Object.assign({}, ...steps.map(({ schema }) => schema.properties)),
  required: steps.flatMap(({ schema }) => schema.required ?? []),
});

/** A note is about the decision as a whole, so only its last statement has it. */
async function payloadsOf(steps, shown, fixed, files) {
  const { note: _note, ...others } = shown;
  const payloadOf = ({ schema }, at) => {
    const values = at === steps.length - 1 ? shown : others;
    return buildPayload(schema, { ...values, ...reasonValues(schema, values), ...fixed }, files);
  };
  return Promise.all(steps.map(payloadOf));
}

function LastStep({ form, steps }) {
  const options = steps.map(({ kind }) => ({ value: kind, label: actionName(kind) }));
  return html`<${RadioField} inline form=${form} name=${UNTIL} label=${t("decision.until")} options=${options} />`;
}

/** Whether a view was read after all of these statements. One from between two of them would suggest the second again. */
function isReadAfter(view, ids) {
  const accepted = outbox.value.filter(({ id, state }) => ids.includes(id) && state === "final");
  return accepted.every(({ id }) => view.history.some((each) => each.id === id && each.index < view.size));
}

function Done({ statement: { kind, subject }, ids, view, caller }) {
  const main = view && isReadAfter(view, ids) && actionsOf(view).main;
  const next = main?.kind !== kind && main;
  return html`
    <div class="actions">
      ${next && html`<${Button} variant="primary" data-next=${next.kind} href=${actionHref(next.kind, subject)}>${t("record.next", { do: offerName(next) })}<//>`}
      <${Button} href=${recordHref(kind.split(".")[0], subject)}>${t("record.show")}<//>
      ${caller.isOfficer && html`<${QueueButtons} subject=${subject} isMain=${!next} />`}
    </div>
  `;
}

/** @param {Omit<Parameters<typeof OneDecision>[0], "isSigned" | "setSigned">} props */
export function DecisionForm(props) {
  const { count, isSigned, setSigned } = useSigningRound();
  return html`<${OneDecision} key=${count} ...${props} isSigned=${isSigned} setSigned=${setSigned} />`;
}

/**
 * @param {object} props
 * @param {boolean} props.isSigned
 * @param {(isSigned: boolean) => void} props.setSigned
 * @param {string} props.kind
 * @param {any} props.schema
 * @param {{ kind: string, schema: any }[]} [props.following] the further steps of the same decision
 * @param {any} props.caller
 * @param {any} [props.view] absent if the statement creates its record
 * @param {string} [props.part] the part of the record that the action is about, such as a key or a finding
 * @param {string} props.cancel
 * @param {() => void} [props.reload]
 * @param {any} [props.done] shown once the statement is final, instead of links to other screens
 */
function OneDecision({
  isSigned,
  setSigned,
  kind,
  schema: own,
  following = [],
  view,
  part = "",
  caller,
  cancel,
  reload = () => {},
  done,
}) {
  const { forms, title, party, About } = profileOf(kind.split(".")[0]);
  const shortForm = shortFormOf(kind, part);
  const design = shortForm ?? forms?.[eventOf(kind)] ?? {};
  const allSteps = [{ kind, schema: own }, ...following];
  const known = { kind, view, record: view?.record, part, caller };
  const initial = { ...design.initial?.({ ...known, schema: own }), [SEEN]: view && fingerprint(view, kind) };
  const form = useDecisionForm(initial, kind, view, part);
  // The page may have opened from the cache, so an untouched form follows the record.
  if (form.isUntouched) Object.assign(form.values, initial);
  form.values[SEEN] ??= initial[SEEN];
  form.values[UNTIL] ??= following.at(-1)?.kind;
  const steps = allSteps.slice(
    0,
    Math.max(
      allSteps.findIndex((step) => step.kind === form.values[UNTIL]),
      0,
    ) + 1,
  );
  const schema = steps.length > 1 ? mergedSchema(steps) : own;
  const context = { ...known, schema };
  // A release needs no typing, so even an untouched form must not slip to a version that its user has not read.
  const current = references(mergedSchema(allSteps), view?.record, part);
  form.values[NAMED] ??= current;
  const fixed = { ...current, ...design.fixed?.({ ...context, form }) };

  const watching = { ...context, form, schema: mergedSchema(allSteps) };

  const build = async (values) => {
    if (JSON.stringify(values[NAMED]) !== JSON.stringify(current)) throw changedError(watching, view);
    const files = [];
    const [entered, ...later] = await payloadsOf(steps, visibleValues(form), fixed, files);
    const payload = (await design.complete?.(entered, { ...context, form })) ?? entered;
    const subject =
      view?.subject ?? (await design.subject?.(payload, { ...context, form })) ?? values["#number"].trim();
    const uploaded = await design.upload?.(subject, { ...context, form });
    // The review keeps the record as it was when the statement was made.
    const about = { view, ...(await design.evidence?.(context)) };
    if (design.statements) {
      const [first, ...rest] = design.statements(payload, { ...context, form }).map((each) => ({ ...each, subject }));
      if (!first) throw new FormError(t("outcome.nothing_changes"));
      return { ...first, about, following: rest };
    }
    const further = later.map((each, at) => ({ kind: steps[at + 1].kind, subject, payload: each }));
    return { kind, subject, payload: { ...payload, ...uploaded }, files, about, following: further };
  };
  const aids = ({ subject, payload, about }) => ({
    title: title?.(subject, about.view ?? { record: payload }),
    party: about.view && party?.(about.view.record),
    action:
      steps.length === allSteps.length
        ? (shortForm?.title ?? offerName({ kind, followed_by: following }))
        : steps.map((step) => actionName(step.kind)).join(", "),
    version: about.view?.record.version,
    spelled: design.review?.(payload, { ...context, form }),
  });
  const review = ({ about, payload }) => {
    if (design.About) return html`<${design.About} ...${about} payload=${payload} />`;
    return (
      view && About && !design.statements && html`<${About} ...${about} event=${eventOf(kind)} caller=${caller} />`
    );
  };
  const offer = view && offerOf(view, kind);
  const isGone = view && !isSigned && (!offer || offer.refused) && !form.error;
  const subjectSchema = { type: "string", maxLength: 128 };
  return html`
    <div class="stack">
      ${isGone && html`<${Notice} tone="warning" role="alert">${unavailableText(offer)}<//>`}
      <${SignForm} form=${form} kind=${kind} build=${build} review=${review} aids=${aids} cancel=${cancel} onSign=${design.onSign} onSigned=${setSigned}
        danger=${design.danger ?? IS_DESTRUCTIVE.test(eventOf(kind))}
        beforeSign=${view && (() => ensureUnchanged(watching, reload, { isDerivedFromRecord: Boolean(design.statements) }))}
        done=${(statement, ids) => done ?? html`<${Done} statement=${statement} ids=${ids} view=${view} caller=${caller} />`}>
        ${!view && !design.subject && html`<${SchemaField} form=${form} name="#number" label=${t("field.id")} schema=${subjectSchema} />`}
        <${Fields} design=${design} fixed=${fixed} form=${form} ...${context} />
        ${following.length > 0 && html`<${LastStep} form=${form} steps=${allSteps} />`}
        ${design.opensAt && html`<${Opening} form=${form} at=${design.opensAt} />`}
      <//>
    </div>
  `;
}

/** Fetch the schema at a path that an offer names. */
export const loadSchema = (path) => cached(path, () => get(path.slice(1), { anonymous: true }), SCHEMA_MAX_AGE_MS);

export const loadSteps = (steps) =>
  Promise.all(steps.map(async ({ kind, schema }) => ({ kind, schema: await loadSchema(schema) })));

/** The form of an action on an existing record. It stays open when the action has been taken, to show its progress. */
export function Decision({ kind, view, ...props }) {
  const offer = offerOf(view, kind);
  const opened = useRef(/** @type {any} */ (null));
  if (offer && !offer.refused && offer.json_schema) opened.current ??= offer;
  const later = opened.current?.followed_by ?? [];
  const steps = useData(later.length ? `steps/${later.map(({ schema }) => schema)}` : null, {
    load: () => loadSteps(later),
  });
  // Without the schemas of the later steps, the first can still be signed.
  const following = useRef(/** @type {any} */ (null));
  if (opened.current) following.current ??= steps.data ?? (!later.length || steps.error ? [] : null);
  const cancel = recordHref(view.contract, view.subject);
  if (following.current)
    return html`<${DecisionForm} kind=${kind} view=${view} schema=${opened.current.json_schema} following=${following.current} cancel=${cancel} ...${props} />`;
  if (view.isPartial || opened.current) return html`<div class="loading"></div>`;
  return html`
    <div class="stack">
      <${Notice} tone="warning" role="alert">${unavailableText(offer)}<//>
      <div><${Button} href=${cancel}>${t("back")}<//></div>
    </div>
  `;
}

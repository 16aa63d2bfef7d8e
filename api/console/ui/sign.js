// Review, then sign. Submitting a form, as Enter or a barcode scanner does, only ever leads to the review.
//
// A review always shows the whole payload; a form can only add context or put a value into words. A test changes each
// field of every schema, and fails if the review stays the same.

import { hex } from "../core/bytes.js";
import { GatewayError } from "../core/gateway.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { participantLabel } from "../core/names.js";
import { useObservable } from "../core/observable.js";
import { isUnsettled, outbox, submit } from "../core/outbox.js";
import { outdatedLedger } from "../core/required-versions.js";
import { session } from "../core/session.js";
import { actionName, errorText, fieldName } from "../core/terms.js";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "../vendor/hooks.js";
import { useActivation } from "./activation.js";
import { Badge, Button, DiscardQuestion, ErrorNotice, Facts, Notice, Steps, useAction } from "./basics.js";
import { Form, FormError } from "./form.js";
import { useLotQuestions } from "./lot-question.js";
import { InReview, KnownFiles, Payload } from "./payload.js";
import { isRejected, Prediction, PredictionWithFreeings, rejectionText, useTrial } from "./prediction.js";

/**
 * @import { Content } from "../core/html.js"
 * @import { OutboxEntry, Statement } from "../core/outbox.js"
 * @import { FormState, FormValues } from "./form.js"
 *
 * @typedef {object} ReviewAids What helps a person to read a statement. None of it is signed, and none removes a field.
 * @property {string} [title] the record's name, if people do not know it by its subject
 * @property {[string, string]} [party] a label, and the plate or the firm that the record is about
 * @property {string} [action] the name of the whole decision, if it has several statements
 * @property {number} [version] the record's version, for a payload that does not name one
 * @property {Record<string, unknown>} [spelled] by field: its value in words, such as a finding in place of its number.
 *   A function is called with each payload, because the statements of one decision can have different values.
 * @property {Record<string, Content>} [opened] by field: its value with the sealed parts opened, shown at full width
 * @property {[string, import("./payload.js").NamedFile][]} [sealedFiles] the readable file behind each hash of a sealed one
 *
 * @typedef {Statement & ReviewAids & { following?: Statement[] }} Reviewed `following` are signed with it, in order.
 */

const STEPS = ["signed", "recorded", "final"];

/** @param {Reviewed} statement */
const stepsOf = (statement) => [statement, ...(statement.following ?? [])];

/** @type {(spelling: unknown, payload: object) => unknown} */
const inWords = (spelling, payload) => (typeof spelling === "function" ? spelling(payload) : spelling);

/** Move the focus to an element when it appears, so that it is read out and no button keeps the focus. */
function useFocus() {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => element.current?.focus(), []);
  return element;
}

/**
 * The only control that signs. It ignores the second half of a double click, and a key that is held down.
 * @param {{ onSign: () => unknown, busy?: boolean, danger?: boolean, doubtful?: boolean, children: Content }} props
 */
export function SignButton({ onSign, busy, danger, doubtful, children }) {
  return html`
    <${Button} variant=${doubtful ? undefined : danger ? "danger" : "primary"} icon="pen-line" data-sign aria-busy=${busy}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.repeat && event.preventDefault()}
      onClick=${(/** @type {MouseEvent} */ event) => event.detail <= 1 && onSign()}>${children}<//>
  `;
}

function focusLotQuestion() {
  const unanswered = [...document.querySelectorAll(".lot-question")].find((each) => !each.querySelector(":checked"));
  unanswered?.scrollIntoView({ block: "center" });
  unanswered?.querySelector("input")?.focus({ preventScroll: true });
}

/**
 * Show what will be signed, by whom and with what result, and the button that signs it. A statement that the trial
 * rejects can still be signed, because it may rest on one that is on its way.
 * @param {object} props
 * @param {string} props.action
 * @param {Statement[]} [props.statements] those to try
 * @param {FormState} [props.form] whose draft keeps what is answered in the review
 * @param {() => Promise<boolean>} [props.mayProceed] a last check of the caller's own
 * @param {(freeings: Statement[]) => Promise<unknown>} props.onSign must sign those after the statements
 * @param {() => void} props.onBack
 * @param {string} [props.back]
 * @param {boolean} [props.danger]
 * @param {Content} [props.children]
 */
export function Review({
  action,
  statements = [],
  form,
  mayProceed,
  onSign,
  onBack,
  back = t("review.change"),
  danger,
  children,
}) {
  const trial = useTrial(statements);
  const { lacking, companions, isSafe } = useActivation(statements);
  const isWithheld = lacking.length > 0 || companions.length > 0;
  // A refresh that fails must not take away the question, and with it the officer's answer.
  const doubts = useRef(/** @type {import("./lot-question.js").Doubt[]} */ ([]));
  if (trial.results) doubts.current = trial.results.at(-1)?.doubts ?? [];
  const lots = useLotQuestions(doubts.current, form);
  const { run, busy, error } = useAction(async () => {
    const checks = await Promise.all([mayProceed?.() ?? true, trial.stillHolds(), isSafe()]);
    if (checks.every(Boolean)) await onSign(lots.freeings);
  });
  const { person } = session.value;
  const signer = person?.name ? `${person.name} (${person.participant})` : person?.participant;
  return html`
    <div class="review" tabindex="-1" ref=${useFocus()} role="group" aria-label=${t("review.title")}>
      <p class="review-title">${t("review.title")}</p>
      <div class="review-content">${children}</div>
      ${lots.questions}
      ${lots.freeings.map((freeing, at) => html`<div class="review-content"><${StatementSummary} statement=${freeing} stepsBefore=${statements.length + at} /></div>`)}
      <p class="muted">${t("review.signer", { name: signer })}</p>
      <div class="review-foot ${lots.questions.length ? "below-question" : ""}">
        ${lacking.length > 0 && html`<${Notice} tone="danger" role="alert">${t("review.too_early", { versions: lacking.join(", ") })} <code>comity upgrade plan</code><//>`}
        ${companions.length > 0 && html`<${Notice} tone="danger" role="alert">${t("review.companions", { versions: companions.join(", ") })}<//>`}
        ${statements.length > 0 && !isWithheld && html`<${lots.freeings.length ? PredictionWithFreeings : Prediction} key=${JSON.stringify(lots.freeings)} statements=${statements} freeings=${lots.freeings} trial=${trial} />`}
        <${ErrorNotice} error=${error} />
        <div class="actions">
          ${!lots.isAnswered && html`<${Button} variant="primary" data-answer-lot onClick=${focusLotQuestion}>${t("lot.answer_first")}<//>`}
          ${trial.maySign && !isWithheld && lots.isAnswered && html`<${SignButton} onSign=${run} busy=${busy} danger=${danger} doubtful=${isRejected(trial)}>${t("sign.button", { do: action })}<//>`}
          <${Button} variant=${isRejected(trial) ? "primary" : undefined} data-back onClick=${onBack}>${back}<//>
        </div>
      </div>
    </div>
  `;
}

/**
 * Why an outbox entry failed, or nothing if it has not.
 * @param {Pick<OutboxEntry, "state" | "outcome" | "detail"> & { kind?: string }} entry
 */
export function failureText({ state, outcome, detail, kind }) {
  if (state === "given_up") return t("sign.given_up");
  return state === "refused" && outcome !== null ? rejectionText(outcome, detail, kind) : "";
}

/**
 * What an entry that is not recorded yet waits for.
 * @param {OutboxEntry} entry
 */
export const waitingText = ({ outcome, detail, kind }) =>
  outcome === null ? t("sign.waits") : `${t("signed.early")} ${rejectionText(outcome, detail, kind)}`;

/** @param {{ entry: OutboxEntry, previous?: OutboxEntry }} props */
function Standing({ entry, previous }) {
  const isConsequence = previous && failureText(previous) && entry.outcome?.endsWith("_transition_not_allowed");
  const failure = isConsequence ? t("sign.after_failed", { do: actionName(previous.kind) }) : failureText(entry);
  const tone = failure ? "danger" : entry.state === "final" ? "success" : "info";
  return html`
    <li data-kind=${entry.kind} data-state=${entry.state}>
      <strong>${actionName(entry.kind)}</strong> <${Badge} tone=${tone}>${t(`sign.step.${failure ? "refused" : entry.state}`)}<//>
      ${failure && html`<div>${failure}</div>`}
    </li>
  `;
}

/**
 * Follow the statements of one decision. `children` are shown once they are settled and one of them stands; `onRetry` is
 * offered if none does. `untilRecorded` says what does not hold yet.
 * @param {{ ids: string[], onRetry?: () => void, untilRecorded?: Content, children?: Content }} props
 */
export function Progress({ ids, onRetry, untilRecorded, children }) {
  const stored = useObservable(outbox);
  const entries = ids.flatMap((id) => stored.filter((each) => each.id === id));
  const element = useFocus();
  // The statement that is furthest behind stands for all.
  const entry = entries.findLast(isUnsettled) ?? entries.find(failureText) ?? entries[0];
  if (!entry) return null;
  const failure = failureText(entry);
  const isAnyFinal = entries.some(({ state }) => state === "final");
  const retry = onRetry && html`<${Button} data-retry onClick=${onRetry}>${t("sign.again")}<//>`;
  const steps = STEPS.map((step) => t(`sign.step.${step}`));
  return html`
    <div class="progress stack" role="status" tabindex="-1" ref=${element} data-state=${entry.state}>
      ${failure && !isAnyFinal && html`<${Notice} tone="danger" title=${t("sign.refused")}>${failure}<//><div>${retry}</div>`}
      ${failure && isAnyFinal && html`<${Notice} tone="warning" title=${t("sign.partly")} />`}
      ${!failure && html`<${Steps} steps=${steps} reached=${STEPS.indexOf(entry.state) + 1} />`}
      ${entries.length > 1 && html`<ol class="standing">${entries.map((each, at) => html`<${Standing} entry=${each} previous=${entries[at - 1]} />`)}</ol>`}
      ${entry.state === "signed" && html`${untilRecorded}<p class="muted">${waitingText(entry)}</p>`}
      ${entry.state === "final" && Boolean(entry.photos?.length) && html`<p class="muted" data-photo-waits>${t("signed.photo_waits")}</p>`}
      ${entry.photo_refused && html`<${Notice} tone="warning" title=${t("sign.no_photo")}>${errorText(entry.photo_refused)}<//>`}
      ${isAnyFinal && !isUnsettled(entry) && children}
    </div>
  `;
}

/**
 * The action, its record, and every field of the very payload that will be signed.
 * @param {{ statement: Reviewed, stepsBefore?: number, children?: Content }} props
 */
export function StatementSummary({ statement, stepsBefore = 0, children }) {
  const { kind, subject, title, party, version, spelled, opened, sealedFiles } = statement;
  const known = useMemo(() => {
    const photos = (statement.files ?? []).map(({ hash, type, bytes }) => [hex(hash), new Blob([bytes], { type })]);
    return new Map(
      /** @type {[string, Blob | import("./payload.js").NamedFile][]} */ ([...photos, ...(sealedFiles ?? [])]),
    );
  }, [statement.files, sealedFiles]);
  const record = [t("review.subject"), title ?? (kind.startsWith("registry.") ? participantLabel(subject) : subject)];
  const steps = stepsOf(statement);
  /** @type {(step: Statement, at: number) => Content} */
  const describe = (step, at) => {
    const fields = Object.entries(step.payload)
      .filter(([name]) => !opened?.[name])
      .map(([name, value]) => [name, inWords(spelled?.[name], step.payload) ?? value]);
    const label = stepsBefore + steps.length > 1 ? t("review.step", { n: stepsBefore + at + 1 }) : t("review.action");
    return html`
      <div class="review-step">
        <${Facts} items=${[[label, html`<strong>${actionName(step.kind)}</strong>`]]} />
        <${Payload} value=${Object.fromEntries(fields)} contract=${kind.split(".")[0]} />
      </div>
    `;
  };
  return html`
    <${InReview.Provider} value=${true}>
      <${KnownFiles.Provider} value=${known}>
        <${Facts} items=${[party, record, !steps.some(({ payload }) => payload.version) && [fieldName("version"), version]]} />
        ${steps.map(describe)}
        ${children}
        ${Object.values(opened ?? {})}
      <//>
    <//>
  `;
}

/**
 * Discard a form and leave it. If anything was entered, now or in a restored draft, ask first.
 * @param {{ form: FormState, href: string }} props
 */
function Cancel({ form, href }) {
  const [isAsking, setAsking] = useState(false);
  /** @param {MouseEvent} event */
  const cancel = (event) => {
    if (!form.hasEntries) return form.discard();
    event.preventDefault();
    setAsking(true);
  };
  return html`
    <${Button} variant="quiet" href=${href} onClick=${cancel}>${t("cancel")}<//>
    ${isAsking && html`<${DiscardQuestion} href=${href} onKeep=${() => setAsking(false)} onDiscard=${() => form.discard()} />`}
  `;
}

/**
 * A form that leads through a review to a signed statement, and then follows it.
 * @param {object} props
 * @param {FormState} props.form
 * @param {string} [props.kind] of a statement about freight, so that a ledger that is too old is known before any typing
 * @param {(values: FormValues) => Reviewed | Promise<Reviewed>} props.build may throw a `FormError`
 * @param {(statement: Statement) => Content} [props.review] context to show besides the statement's fields
 * @param {(statement: Statement) => ReviewAids} [props.aids] those that depend on the language, which may change
 * @param {(statement: Statement) => Promise<void>} [props.beforeSign] a `FormError` from it returns to the form
 * @param {(statement: Statement, ids: string[]) => Content} [props.done] shown once the statement is final
 * @param {(statement: Statement) => Promise<Content>} [props.onSign] awaited just before the signature; may return a warning
 * @param {(isSigned: boolean) => void} [props.onSigned] called with false when a refused statement is reopened
 * @param {string} [props.cancel] where to go when the form is discarded
 * @param {boolean} [props.danger]
 * @param {Content} [props.children] the fields
 */
export function SignForm({
  form,
  kind,
  build,
  review,
  aids,
  beforeSign,
  done,
  onSign,
  onSigned,
  cancel,
  danger,
  children,
}) {
  const [{ statement, ids, warning }, setStep] = useState(
    /** @type {{ statement?: Reviewed, ids?: string[], warning?: Content }} */ ({}),
  );
  const [refusal, setRefusal] = useState(/** @type {GatewayError | null} */ (null));
  useEffect(() => {
    if (kind) outdatedLedger(kind).then(setRefusal);
  }, [kind]);
  if (refusal) return html`<${ErrorNotice} error=${refusal} />`;
  if (statement && ids) {
    const retry = () => {
      form.save();
      onSigned?.(false);
      setStep({});
    };
    return html`<${Progress} ids=${ids} onRetry=${retry} untilRecorded=${warning}>${done?.(statement, ids)}<//>`;
  }
  if (statement) {
    const mayProceed = async () => {
      try {
        await beforeSign?.(statement);
        return true;
      } catch (error) {
        if (!(error instanceof FormError)) throw error;
        setStep({});
        form.fail(error);
        return false;
      }
    };
    /** @param {Statement[]} freeings */
    const sign = async (freeings) => {
      const warning = await onSign?.(statement);
      const signed = [];
      for (const step of [...stepsOf(statement), ...freeings]) signed.push((await submit(step)).id);
      onSigned?.(true);
      setStep({ statement, ids: signed, warning });
      await form.discard();
    };
    const reviewed = { ...statement, ...aids?.(statement) };
    return html`
      <${Review} action=${reviewed.action ?? actionName(statement.kind)} statements=${stepsOf(statement)} form=${form} danger=${danger} mayProceed=${mayProceed} onSign=${sign} onBack=${() => setStep({})}>
        <${StatementSummary} statement=${reviewed}>${review?.(statement)}<//>
      <//>
    `;
  }
  /** @param {FormValues} values */
  const toReview = async (values) => {
    try {
      setStep({ statement: await build(values) });
    } catch (error) {
      throw error instanceof GatewayError ? new FormError(errorText(error)) : error;
    }
  };
  return html`
    <${Form} form=${form} onSubmit=${toReview}>
      ${children}
      <div class="actions form-actions">
        <${Button} type="submit" variant="primary" data-review>${t("review.open")}<//>
        ${cancel && html`<${Cancel} form=${form} href=${cancel} />`}
        ${form.draft && html`<span class="muted small ${form.isSaved ? "draft-note" : "no-draft-note"}">${t("form.draft_saved")}</span>`}
      </div>
    <//>
  `;
}

/** A link to the present address changes nothing by itself, but after signing it means a new form: `count` then rises. */
export function useSigningRound() {
  const [{ count, isSigned }, setRound] = useState({ count: 0, isSigned: false });
  useLayoutEffect(() => {
    const restart = (/** @type {MouseEvent} */ { target }) => {
      const link = /** @type {Element} */ (target).closest("a");
      if (isSigned && link?.hash === location.hash) setRound({ count: count + 1, isSigned: false });
    };
    addEventListener("click", restart);
    return () => removeEventListener("click", restart);
  }, [count, isSigned]);
  return { count, isSigned, setSigned: (/** @type {boolean} */ value) => setRound({ count, isSigned: value }) };
}

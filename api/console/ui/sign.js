// Review, then sign. Submitting a form, as Enter or a barcode scanner does, only ever leads to the review.

import { hex } from "../core/bytes.js";
import { GatewayError } from "../core/gateway.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { participantLabel } from "../core/names.js";
import { useObservable } from "../core/observable.js";
import { outbox, submit } from "../core/outbox.js";
import { session } from "../core/session.js";
import { actionName, errorText, fieldName, outcomeText } from "../core/terms.js";
import { useLayoutEffect, useMemo, useRef, useState } from "../vendor/hooks.js";
import { Button, ErrorNotice, Facts, Notice, Steps, useAction } from "./basics.js";
import { Form, FormError } from "./form.js";
import { KnownFiles, Payload } from "./payload.js";

/**
 * @import { Content } from "../core/html.js"
 * @import { OutboxEntry, Statement } from "../core/outbox.js"
 * @import { FormState, FormValues } from "./form.js"
 *
 * @typedef {object} ReviewAids What helps a person to read a statement. None of it is signed, and none removes a field.
 * @property {string} [title] the record's name, if people do not know it by its subject
 * @property {number} [version] the record's version, for a payload that does not name one
 * @property {Record<string, unknown>} [spelled] by field: its value in words, such as a finding in place of its number
 * @property {Record<string, Content>} [opened] by field: its value with the sealed parts opened, shown at full width
 * @property {[string, File][]} [sealedFiles] the readable file behind each hash of a sealed one
 *
 * @typedef {Statement & ReviewAids} Reviewed
 */

const STEPS = ["signed", "recorded", "final"];

/** Move the focus to an element when it appears, so that it is read out and no button keeps the focus. */
function useFocus() {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => element.current?.focus(), []);
  return element;
}

/**
 * The only control that signs. It ignores the second half of a double click, and a key that is held down.
 * @param {{ onSign: () => unknown, busy?: boolean, danger?: boolean, children: Content }} props
 */
export function SignButton({ onSign, busy, danger, children }) {
  return html`
    <${Button} variant=${danger ? "danger" : "primary"} icon="pen-line" data-sign aria-busy=${busy}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.repeat && event.preventDefault()}
      onClick=${(/** @type {MouseEvent} */ event) => event.detail <= 1 && onSign()}>${children}<//>
  `;
}

/**
 * Show what will be signed and by whom, with the button that signs it.
 * @param {object} props
 * @param {string} props.action
 * @param {() => Promise<unknown>} props.onSign
 * @param {() => void} props.onBack
 * @param {string} [props.back]
 * @param {boolean} [props.danger]
 * @param {Content} [props.children]
 */
export function Review({ action, onSign, onBack, back = t("review.change"), danger, children }) {
  const { run, busy, error } = useAction(onSign);
  const { person } = session.value;
  const signer = person?.name ? `${person.name} (${person.participant})` : person?.participant;
  return html`
    <div class="review" tabindex="-1" ref=${useFocus()} role="group" aria-label=${t("review.title")}>
      <p class="review-title">${t("review.title")}</p>
      <div class="review-content">${children}</div>
      <p class="muted">${t("review.signer", { name: signer })}</p>
      <${ErrorNotice} error=${error} />
      <div class="actions">
        <${SignButton} onSign=${run} busy=${busy} danger=${danger}>${t("sign.button", { do: action })}<//>
        <${Button} data-back onClick=${onBack}>${back}<//>
      </div>
    </div>
  `;
}

/**
 * Name the field that a refusal is about. The ledger gives its path, such as `seals[0].id`.
 * @param {string} outcome
 * @param {string} detail
 */
function refusedField(outcome, detail) {
  const path = outcome.startsWith("payload_") && detail.match(/\b([a-z][\w.[\]]*): /)?.[1];
  if (!path) return "";
  const steps = path.split(".").map((step) => step.split(/[[\]]/));
  const names = steps.map(
    ([name, at], depth) => fieldName(name, steps[depth - 1]?.[0]) + (at ? ` ${Number(at) + 1}` : ""),
  );
  return ` (${names.join(", ")})`;
}

/**
 * Why an outbox entry failed, or nothing if it has not.
 * @param {Pick<OutboxEntry, "state" | "outcome" | "detail">} entry
 */
export function failureText({ state, outcome, detail }) {
  if (state === "given_up") return t("sign.given_up");
  if (state !== "refused" || outcome === null) return "";
  if (outcomeText(outcome)) return outcomeText(outcome) + refusedField(outcome, detail);
  return errorText({ code: outcome, message: detail });
}

/**
 * Follow a signed statement. `children` are shown once it is final; `onRetry` is offered if it is refused.
 * @param {{ id: string, onRetry?: () => void, children?: Content }} props
 */
export function Progress({ id, onRetry, children }) {
  const entry = useObservable(outbox).find((each) => each.id === id);
  const element = useFocus();
  if (!entry) return null;
  const failure = failureText(entry);
  const retry = onRetry && html`<${Button} data-retry onClick=${onRetry}>${t("sign.again")}<//>`;
  const steps = STEPS.map((step) => t(`sign.step.${step}`));
  return html`
    <div class="progress stack" role="status" tabindex="-1" ref=${element} data-state=${entry.state}>
      ${failure && html`<${Notice} tone="danger" title=${t("sign.refused")}>${failure}<//><div>${retry}</div>`}
      ${!failure && html`<${Steps} steps=${steps} reached=${STEPS.indexOf(entry.state) + 1} />`}
      ${entry.state === "signed" && html`<p class="muted">${t("sign.waits")}</p>`}
      ${entry.photo_refused && html`<${Notice} tone="warning" title=${t("sign.no_photo")}>${errorText(entry.photo_refused)}<//>`}
      ${entry.state === "final" && children}
    </div>
  `;
}

/**
 * The action, its record, and every field of the very payload that will be signed.
 * @param {{ statement: Reviewed, children?: Content }} props
 */
export function StatementSummary({ statement, children }) {
  const { kind, subject, payload, title, version, spelled, opened, files, sealedFiles } = statement;
  const known = useMemo(() => {
    const photos = (files ?? []).map(({ hash, type, bytes }) => [hex(hash), new Blob([bytes], { type })]);
    return new Map(/** @type {[string, Blob][]} */ ([...photos, ...(sealedFiles ?? [])]));
  }, [files, sealedFiles]);
  const fields = Object.entries({ version, ...payload })
    .filter(([name]) => !opened?.[name])
    .map(([name, value]) => [name, spelled?.[name] ?? value]);
  return html`
    <${KnownFiles.Provider} value=${known}>
      <${Facts} items=${[
        [t("review.action"), html`<strong>${actionName(kind)}</strong>`],
        [t("review.subject"), title ?? (kind.startsWith("registry.") ? participantLabel(subject) : subject)],
      ]} />
      <${Payload} value=${Object.fromEntries(fields)} contract=${kind.split(".")[0]} />
      ${children}
      ${Object.values(opened ?? {})}
    <//>
  `;
}

/**
 * A form that leads through a review to a signed statement, and then follows it.
 * @param {object} props
 * @param {FormState} props.form
 * @param {(values: FormValues) => Reviewed | Promise<Reviewed>} props.build may throw a `FormError`
 * @param {(statement: Statement) => Content} [props.review] context to show besides the statement's fields
 * @param {(statement: Statement) => ReviewAids} [props.aids] those that depend on the language, which may change
 * @param {(statement: Statement) => Promise<void>} [props.beforeSign] a `FormError` from it returns to the form
 * @param {(statement: Statement) => Content} [props.done] shown once the statement is final
 * @param {(isSigned: boolean) => void} [props.onSigned] called with false when a refused statement is reopened
 * @param {string} [props.cancel] where to go when the form is discarded
 * @param {boolean} [props.danger]
 * @param {Content} [props.children] the fields
 */
export function SignForm({ form, build, review, aids, beforeSign, done, onSigned, cancel, danger, children }) {
  const [{ statement, id }, setStep] = useState(/** @type {{ statement?: Statement, id?: string }} */ ({}));
  if (statement && id) {
    const retry = () => {
      form.save();
      onSigned?.(false);
      setStep({});
    };
    return html`<${Progress} id=${id} onRetry=${retry}>${done?.(statement)}<//>`;
  }
  if (statement) {
    const sign = async () => {
      try {
        await beforeSign?.(statement);
      } catch (error) {
        if (!(error instanceof FormError)) throw error;
        setStep({});
        form.fail(error);
        return;
      }
      const entry = await submit(statement);
      onSigned?.(true);
      setStep({ statement, id: entry.id });
      await form.discard();
    };
    return html`
      <${Review} action=${actionName(statement.kind)} danger=${danger} onSign=${sign} onBack=${() => setStep({})}>
        <${StatementSummary} statement=${{ ...statement, ...aids?.(statement) }}>${review?.(statement)}<//>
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
        ${cancel && html`<${Button} variant="quiet" href=${cancel} onClick=${() => form.discard()}>${t("cancel")}<//>`}
        ${form.draft && html`<span class="muted small ${form.isSaved ? "draft-note" : "no-draft-note"}">${t("form.draft_saved")}</span>`}
      </div>
    <//>
  `;
}

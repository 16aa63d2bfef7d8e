// The state of a form, and the summary that lists all its errors at the top.

import { openDraft } from "../core/drafts.js";
import { html } from "../core/html.js";
import { language, t } from "../core/i18n.js";
import { useContext, useEffect, useId, useLayoutEffect, useMemo, useRef, useState } from "../vendor/hooks.js";
import { InDialog } from "./basics.js";

/**
 * @import { Content } from "../core/html.js"
 *
 * @typedef {Record<string, any>} FormValues Their shape is that of the form's fields.
 * @typedef {string | undefined | false} CheckResult An error message, or nothing.
 */

/** An error that is found only while the statement is built. `field` names the field that it is about. */
export class FormError extends Error {
  /** @param {string} message */
  constructor(message, field = "") {
    super(message);
    this.field = field;
  }
}

/**
 * @param {FormValues} container
 * @param {string[]} path
 * @param {unknown} value
 */
function withValue(container, path, value) {
  const [step, ...rest] = path;
  /** @type {FormValues} */
  const copy = Array.isArray(container) ? [...container] : { ...container };
  const inner = container?.[step] ?? (/^\d+$/.test(rest[0]) ? [] : {});
  copy[step] = rest.length ? withValue(inner, rest, value) : value;
  if (copy[step] === undefined && !Array.isArray(copy)) delete copy[step];
  return copy;
}

/** A form's values and errors. A field's name is its path in the values, such as `seals.0.id`. */
export class FormState {
  /**
   * The checks of the fields on screen. Each returns an error message or nothing.
   * @type {Map<string, () => CheckResult>}
   */
  checks = new Map();
  /** @type {Set<string>} The fields that failed the last check; each error disappears once it is corrected. */
  failed = new Set();
  /** @type {FormError | null} */
  error = null;
  attempts = 0;
  isSaved = false;
  /** Whether nothing was entered, restored from a draft or submitted yet. */
  isUntouched = true;
  /** Whether something was entered since the form opened. */
  isEdited = false;
  /** Whether leaving would lose something that was entered, now or in a restored draft. */
  hasEntries = false;

  /**
   * @param {string} id
   * @param {FormValues} values
   * @param {ReturnType<typeof openDraft> | null} draft
   * @param {() => void} render
   */
  constructor(id, values, draft, render) {
    this.id = id;
    this.values = values;
    this.draft = draft;
    this.render = render;
    /** False until the draft has been read. */
    this.isReady = !draft;
  }

  /**
   * @param {string} name
   * @returns {FormValues[string]}
   */
  get(name) {
    return name.split(".").reduce((value, step) => value?.[step], this.values);
  }

  /**
   * @param {string} name
   * @param {unknown} value
   */
  set(name, value) {
    this.replace(withValue(this.values, name.split("."), value === "" ? undefined : value));
  }

  /**
   * Fill in a value that the user did not enter, which is no reason to keep a draft.
   * @param {string} name
   * @param {unknown} value
   */
  fill(name, value) {
    this.values = withValue(this.values, name.split("."), value);
    this.render();
  }

  /**
   * Return this form for a field whose changes also change other values.
   * @param {{ set: (name: string, value: unknown) => unknown }} handler is called instead of `set`
   */
  intercepted(handler) {
    return Object.assign(Object.create(this), handler);
  }

  /**
   * Replace all values.
   * @param {FormValues} values
   */
  replace(values) {
    this.values = values;
    this.isUntouched = false;
    this.isEdited = true;
    this.error = null;
    this.isSaved = false;
    this.render();
    this.save();
  }

  async save() {
    this.hasEntries = Object.keys(this.values).length > 0;
    if (!(await this.draft?.write(this.values))) return;
    this.isSaved = true;
    this.render();
  }

  /** Delete the stored draft. */
  async discard() {
    this.hasEntries = false;
    this.isSaved = false;
    await this.draft?.remove();
  }

  /**
   * The id of a field's control.
   * @param {string} name
   */
  idOf(name) {
    return `${this.id}-${name}`;
  }

  /** @param {string} name */
  errorOf(name) {
    if (this.error && this.error.field === name) return this.error.message;
    return (this.failed.has(name) && this.checks.get(name)?.()) || undefined;
  }

  /** Check every field, and return whether all are valid. */
  validate() {
    const ids = [...document.querySelectorAll("form [id]")].map(({ id }) => id);
    /** @param {string} name */
    const position = (name) => ids.indexOf(this.idOf(name));
    const failing = [...this.checks].filter(([, check]) => check()).map(([name]) => name);
    this.failed = new Set(failing.sort((one, other) => position(one) - position(other)));
    this.fail(null);
    return this.failed.size === 0;
  }

  /** @param {FormError | null} error */
  fail(error) {
    this.error = error;
    this.isUntouched = false;
    this.attempts += 1;
    this.render();
  }
}

/**
 * @param {FormValues} [initial]
 * @param {string} [draftName] `kind/subject`, to keep the values as the signed-in person's draft
 */
export function useForm(initial = {}, draftName = "") {
  const [, setCount] = useState(0);
  const id = useId();
  const form = useMemo(
    () => new FormState(id, initial, draftName ? openDraft(draftName) : null, () => setCount((count) => count + 1)),
    [draftName],
  );
  useLayoutEffect(() => {
    form.draft?.read().then((values) => {
      if (values)
        Object.assign(form, { values, isSaved: true, isUntouched: false, hasEntries: Object.keys(values).length > 0 });
      form.isReady = true;
      form.render();
    });
  }, [form]);
  return form;
}

/**
 * Register a check while the calling component is on screen, and return its current error.
 * @param {FormState} form
 * @param {string} name
 * @param {() => CheckResult} check
 */
export function useCheck(form, name, check) {
  form.checks.set(name, check);
  useLayoutEffect(() => {
    form.checks.set(name, check);
    return () => form.checks.get(name) === check && form.checks.delete(name);
  });
  return form.errorOf(name);
}

/**
 * Have the enclosing dialog, if any, ask before it drops this form's entries. That lasts through the form's review.
 * @param {FormState} form
 */
export const useGuardInDialog = (form) => useContext(InDialog)?.forms.add(form);

/** @param {{ form: FormState }} props */
function ErrorSummary({ form }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const errors = [...form.failed]
    .map((name) => ({ name, message: form.errorOf(name) }))
    .filter(({ message }) => message);
  if (form.error) errors.push({ name: form.error.field, message: form.error.message });
  // The fields come after the summary, so their checks have the labels of a new language only one render later.
  const [, setLanguage] = useState(language.value);
  useLayoutEffect(() => setLanguage(language.value), [language.value]);
  useEffect(() => box.current?.focus(), [form.attempts]);
  if (!errors.length) return null;
  /** @param {string} name */
  const focus = (name) => {
    const control = document.getElementById(form.idOf(name));
    control?.closest("details")?.setAttribute("open", "");
    (control?.querySelector("input") ?? control)?.focus();
  };
  /** @param {{ name: string, message?: string }} error */
  const item = ({ name, message }) =>
    html`<li>${name ? html`<button type="button" onClick=${() => focus(name)}>${message}</button>` : message}</li>`;
  return html`
    <div class="error-summary" role="alert" tabindex="-1" ref=${box}>
      <strong>${t("form.problems")}</strong>
      <ul>${errors.map(item)}</ul>
    </div>
  `;
}

/**
 * Calls `onSubmit(values)` if every field is valid. A `FormError` that it throws joins the summary.
 * @param {{ form: FormState, onSubmit: (values: FormValues) => unknown, children?: Content }} props
 */
export function Form({ form, onSubmit, children }) {
  useGuardInDialog(form);
  const isBusy = useRef(false);
  /** @param {SubmitEvent} event */
  const submit = async (event) => {
    event.preventDefault();
    if (isBusy.current || !form.validate()) return;
    isBusy.current = true;
    try {
      await onSubmit(form.values);
    } catch (error) {
      if (!(error instanceof FormError)) throw error;
      form.fail(error);
    } finally {
      isBusy.current = false;
    }
  };
  if (!form.isReady) return null;
  return html`<form class="form" novalidate onSubmit=${submit}><${ErrorSummary} form=${form} />${children}</form>`;
}

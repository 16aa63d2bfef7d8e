// The small parts of the design system. A tone is one of neutral, info, success, warning and danger.

import { dateTime, utcIso } from "../core/format.js";
import { GatewayError } from "../core/gateway.js";
import { classes, html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { href, recordHref } from "../core/router.js";
import { session } from "../core/session.js";
import { plainSubject } from "../core/signing.js";
import { errorText } from "../core/terms.js";
import { useContext, useEffect, useId, useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import ICONS from "../vendor/icons.js";
import { createContext, h } from "../vendor/preact.js";

/**
 * @import { Attributes, Content } from "../core/html.js"
 * @import { FormState } from "./form.js"
 */

/** @typedef {"neutral" | "info" | "success" | "warning" | "danger"} Tone */

const TONE_ICONS = {
  neutral: "info",
  info: "info",
  success: "circle-check",
  warning: "triangle-alert",
  danger: "circle-alert",
};

/** @param {{ name: string }} props a name from vendor/icons.js */
export function Icon({ name }) {
  const shapes = ICONS[name].map(([tag, attributes]) => h(tag, attributes));
  return html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true">${shapes}</svg>`;
}

/** @param {{ tone?: Tone, children?: Content }} props */
export const Badge = ({ tone = "neutral", children }) => html`<span class="badge tone-${tone}">${children}</span>`;

/**
 * A button, or with `href` a link that looks like one. It never submits a form unless its `type` says so.
 * @param {{ variant?: "primary" | "danger" | "quiet", small?: boolean, icon?: string, children?: Content } & Attributes} props
 */
export function Button({ variant, small, icon, children, class: extra, ...attributes }) {
  const style = classes("button", variant, small && "small", !children && "icon-only", extra);
  const content = [icon && html`<${Icon} name=${icon} />`, children];
  if (attributes.href) return html`<a class=${style} ...${attributes}>${content}</a>`;
  return html`<button type="button" class=${style} ...${attributes}>${content}</button>`;
}

/**
 * Run slow work from a button: `busy` while it runs, and `error` if the gateway refuses it.
 * @template {unknown[]} A
 * @template R
 * @param {(...args: A) => Promise<R>} work
 */
export function useAction(work) {
  const [state, setState] = useState(/** @type {{ busy?: boolean, error?: GatewayError, result?: R }} */ ({}));
  const running = useRef(false);
  /** @param {A} args */
  const run = async (...args) => {
    if (running.current) return;
    running.current = true;
    setState({ busy: true });
    try {
      setState({ result: await work(...args) });
    } catch (error) {
      setState({ error: error instanceof GatewayError ? error : new GatewayError("unexpected", String(error)) });
      if (!(error instanceof GatewayError)) reportError(error);
    } finally {
      running.current = false;
    }
  };
  return { ...state, run };
}

/**
 * A button for slow work such as a download. It shows the failure, or the text that `action` resolves to.
 * @param {{ action: () => Promise<unknown>, children?: Content } & Attributes} props
 */
export function ActionButton({ action, children, ...attributes }) {
  const { run, busy, error, result } = useAction(action);
  return html`
    <${Button} ...${attributes} aria-busy=${busy} onClick=${run}>${children}<//>
    ${error && html`<span class="action-note text-danger" role="alert">${errorText(error)}</span>`}
    ${typeof result === "string" && html`<span class="action-note muted" role="status">${result}</span>`}
  `;
}

/** @param {{ tone?: Tone, icon?: string, title?: Content, action?: Content, role?: string, children?: Content }} props */
export function Notice({ tone = "info", icon, title, action, role, children }) {
  return html`
    <div class="notice tone-${tone}" role=${role}>
      <${Icon} name=${icon ?? TONE_ICONS[tone]} />
      <div class="notice-text">${title && html`<strong>${title}</strong>`}${children && html`<div>${children}</div>`}</div>
      ${action}
    </div>
  `;
}

/** @param {{ error?: GatewayError | null }} props */
export const ErrorNotice = ({ error }) => error && html`<${Notice} tone="danger" role="alert">${errorText(error)}<//>`;

/**
 * What a list shows when it has no rows: say why, and what to do.
 * @param {{ icon?: string, title: Content, action?: Content, children?: Content }} props
 */
export function Empty({ icon = "inbox", title, action, children }) {
  return html`
    <div class="empty">
      <span class="empty-icon"><${Icon} name=${icon} /></span>
      <strong>${title}</strong>
      ${children && html`<p>${children}</p>`}
      ${action}
    </div>
  `;
}

/**
 * Render `children(data)` once a `useData` result has data; until then, a placeholder or the error.
 * @template T
 * @param {{ result: { data?: T, error: GatewayError | null }, children: (data: T) => Content }} props
 */
export function Loaded({ result: { data, error }, children }) {
  if (data !== undefined) return children(data);
  if (error) return html`<${ErrorNotice} error=${error} />`;
  return html`<div class="loading" role="status" aria-busy="true"><span class="sr-only">${t("loading")}</span></div>`;
}

/**
 * A titled panel. `flush` removes the padding, for a table or a map.
 * @param {{ title?: Content, count?: Content, actions?: Content, flush?: boolean, children?: Content } & Attributes} props
 */
export function Card({ title, count, actions, flush, class: extra, children, ...attributes }) {
  const heading = html`<h2>${title}${count !== undefined && html` <span class="count">${count}</span>`}</h2>`;
  return html`
    <section class=${classes("card", extra)} ...${attributes}>
      ${title && html`<div class="card-head">${heading}${actions && html`<div class="actions">${actions}</div>`}</div>`}
      <div class=${classes("card-body", flush && "flush")}>${children}</div>
    </section>
  `;
}

/**
 * One figure. Put several into `<div class="stats">`.
 * @param {{ label: string, value: Content, note?: Content, tone?: Tone, icon?: string, href?: string }} props
 */
export function Stat({ label, value, note, tone, icon, href: address }) {
  const Tag = address ? "a" : "div";
  return html`
    <${Tag} class="stat" href=${address}>
      <span class="stat-label">${icon && html`<${Icon} name=${icon} />`}${label}</span>
      <span class=${classes("stat-value", tone && `text-${tone}`)}>${value}</span>
      ${note && html`<span class="stat-note">${note}</span>`}
    <//>
  `;
}

/**
 * Show pairs of a label and a value. Those without a value are left out.
 * @param {{ items: ([Content, Content] | false | null | undefined)[], columns?: boolean }} props
 */
export function Facts({ items, columns }) {
  const shown = items.flatMap((item) => (item && (item[1] || item[1] === 0) ? [item] : []));
  return html`
    <dl class=${classes("facts", columns && "columns")}>
      ${shown.map(([label, value]) => html`<div><dt>${label}</dt><dd>${value}</dd></div>`)}
    </dl>
  `;
}

/** @typedef {{ label: string, href: string, current?: boolean, count?: number | string, tone?: Tone }} Tab */

/** @param {{ label: string, tabs: Tab[] }} props */
export function Tabs({ label, tabs }) {
  /** @param {Tab} tab */
  const tab = ({ label: text, href: address, current, count, tone }) => html`
    <a href=${address} aria-current=${current ? "true" : undefined}>
      ${text}${count !== undefined && html`<span class=${classes("count", count && tone && `tone-${tone}`)}>${count}</span>`}
    </a>
  `;
  const bar = useRef(/** @type {HTMLElement | null} */ (null));
  const chosen = tabs.findIndex(({ current }) => current);
  // On a phone, the chosen tab may lie beyond the edge.
  useEffect(() => {
    const link = chosen > 0 && bar.current?.children[chosen];
    if (link) bar.current?.scrollBy(link.getBoundingClientRect().right - bar.current.getBoundingClientRect().right, 0);
  }, [chosen]);
  return html`<nav class="tabs" ref=${bar} aria-label=${label}>${tabs.map(tab)}</nav>`;
}

/**
 * A progress line. `reached` counts the steps that are done; `tone` colours the last of them.
 * @param {{ steps: string[], reached: number, tone?: Tone }} props
 */
export function Steps({ steps, reached, tone = "success" }) {
  /** @type {(label: string, at: number) => Content} */
  const step = (label, at) => html`
    <li class=${classes(at < reached && "done", at === reached - 1 && `tone-${tone}`)}
      aria-current=${at === reached - 1 ? "step" : undefined}>${label}</li>
  `;
  return html`<ol class="steps">${steps.map(step)}</ol>`;
}

/** The forms of the enclosing dialog, and the way to close it. */
export const InDialog = createContext(/** @type {{ forms: Set<FormState>, close: () => void } | null} */ (null));

/**
 * A modal dialog, open while it is rendered. If anything was entered in one of its forms, it asks before it closes.
 * @param {{ title: Content, onClose: () => void, wide?: boolean, children?: Content }} props
 */
export function Dialog({ title, onClose, wide, children }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const id = useId();
  const [inside] = useState({ forms: /** @type {Set<FormState>} */ (new Set()), close: () => dialog.current?.close() });
  const [timesAsked, setTimesAsked] = useState(0);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const entered = () => [...inside.forms].filter((form) => form.hasEntries);
  // A page cannot always keep Escape from closing a dialog, so the dialog opens again instead.
  const closed = () => {
    if (!entered().length) return onClose();
    dialog.current?.showModal();
    setTimesAsked(timesAsked + 1);
  };
  const discard = () => Promise.all(entered().map((form) => form.discard())).then(onClose);
  return html`
    <dialog ref=${dialog} class=${classes("dialog", wide && "wide")} aria-labelledby=${id} onClose=${closed}>
      <div class="card-head">
        <h2 id=${id}>${title}</h2>
        <${Button} variant="quiet" icon="x" aria-label=${t("close")} onClick=${inside.close} />
      </div>
      <div class="card-body"><${InDialog.Provider} value=${inside}>${children}<//></div>
    </dialog>
    ${timesAsked > 0 && html`<${DiscardQuestion} key=${timesAsked} onKeep=${() => setTimesAsked(0)} onDiscard=${discard} />`}
  `;
}

export const CancelDialog = () => html`<${Button} data-close onClick=${useContext(InDialog)?.close}>${t("cancel")}<//>`;

/** @param {{ href?: string, onKeep: () => void, onDiscard: () => unknown }} props */
export const DiscardQuestion = ({ href, onKeep, onDiscard }) => html`
  <${Dialog} title=${t("form.discard.question")} onClose=${onKeep}>
    <div class="actions">
      <${Button} variant="primary" data-keep-draft onClick=${onKeep}>${t("form.discard.keep")}<//>
      <${Button} variant="danger" data-discard href=${href} onClick=${onDiscard}>${t("form.discard")}<//>
    </div>
  <//>
`;

/**
 * A button that opens a list of links or buttons.
 * @param {{ label: Content, class?: string, children?: Content }} props
 */
export function Menu({ label, class: extra = "button", children }) {
  const details = useRef(/** @type {HTMLDetailsElement | null} */ (null));
  useLayoutEffect(() => {
    /** @param {MouseEvent} event */
    const close = ({ target }) => {
      const isOnButton = target instanceof Node && details.current?.firstElementChild?.contains(target);
      if (details.current && !isOnButton) details.current.open = false;
    };
    addEventListener("click", close);
    return () => removeEventListener("click", close);
  }, []);
  return html`
    <details class="menu" ref=${details}>
      <summary class=${extra}>${label}<${Icon} name="chevron-down" /></summary>
      <div class="menu-items">${children}</div>
    </details>
  `;
}

/** @param {{ ms?: number | null }} props */
export const Time = ({ ms }) => (ms ? html`<time datetime=${utcIso(ms)}>${dateTime(ms)}</time>` : "—");

/**
 * A link to a record of any contract. The keys j and k step through these.
 * @param {{ contract: string, subject: string, children?: Content }} props
 */
export function RecordLink({ contract, subject, children }) {
  const name = children ?? plainSubject(contract, subject);
  // An agency's documents name declarations and movements, but it may read neither.
  const isAgency = session.value.caller?.roles.every((role) => role === "agency");
  if (isAgency && ["declaration", "escort"].includes(contract)) return html`<span>${name}</span>`;
  return html`<a class="record-link" href=${recordHref(contract, subject)}>${name}</a>`;
}

/**
 * Link a fact to the log entry that states it.
 * @param {{ id?: string | null, children: Content }} props
 */
export const EntryLink = ({ id, children }) =>
  id ? html`<a class="entry-link" href=${href("entry", id)} title=${t("entry.open")}>${children}</a>` : children;

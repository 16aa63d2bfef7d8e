// The frame of a screen, and the title of the browser's tab.

import { html } from "../core/html.js";
import { Observable } from "../core/observable.js";
import { useLayoutEffect } from "../vendor/hooks.js";
import { Icon } from "./basics.js";

/** @import { Content } from "../core/html.js" */

const pageTitle = new Observable("");
/** The number of items that need the user, shown before the tab's title. */
export const alertCount = new Observable(0);

function showTitle() {
  const count = alertCount.value ? `(${alertCount.value}) ` : "";
  document.title = count + [pageTitle.value, "Comity"].filter(Boolean).join(" · ");
}
pageTitle.subscribe(showTitle);
alertCount.subscribe(showTitle);

/** @param {string} title */
export const useTitle = (title) => useLayoutEffect(() => pageTitle.set(title), [title]);

/**
 * @param {object} props
 * @param {string} props.title
 * @param {Content} [props.subtitle]
 * @param {Content} [props.badges] shown beside the title
 * @param {Content} [props.actions]
 * @param {{ href: string, label: string }} [props.back]
 * @param {Content} [props.children]
 */
export function Page({ title, subtitle, badges, actions, back, children }) {
  useTitle(title);
  return html`
    <div class="page-head">
      <div class="page-heading">
        ${back && html`<a class="back" href=${back.href}><${Icon} name="chevron-left" />${back.label}</a>`}
        <div class="page-title"><h1>${title}</h1>${badges}</div>
        ${subtitle && html`<p class="muted">${subtitle}</p>`}
      </div>
      ${actions && html`<div class="actions">${actions}</div>`}
    </div>
    <div class="stack">${children}</div>
  `;
}

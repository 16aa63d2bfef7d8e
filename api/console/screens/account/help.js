// A short guide, and the keyboard shortcuts.

import { t } from "../../core/i18n.js";
import { Card, Facts, html, Page } from "../../ui/index.js";

const TOPICS = ["signing", "desk", "offline", "finding"];
/** @type {[string[], string][]} */
const SHORTCUTS = [
  [["j", "k"], "help.move"],
  [["Enter"], "help.open"],
  [["Esc"], "help.back"],
  [["/"], "help.search"],
  [["?"], "help.help"],
];

export function Help() {
  const topic = (name) => html`<div><h3>${t(`help.${name}`)}</h3><p class="muted">${t(`help.${name}.text`)}</p></div>`;
  const shortcut = ([keys, text]) => [keys.map((key) => html`<kbd>${key}</kbd>${" "}`), t(text)];
  return html`
    <${Page} title=${t("nav.help")}>
      <div class="split">
        <${Card} title=${t("help.basics")}><div class="stack">${TOPICS.map(topic)}</div><//>
        <${Card} title=${t("help.shortcuts")}><${Facts} items=${SHORTCUTS.map(shortcut)} /><//>
      </div>
    <//>
  `;
}

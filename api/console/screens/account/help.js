// A short guide, and the keyboard shortcuts.

import { t } from "../../core/i18n.js";
import { Card, Facts, html, Page } from "../../ui/index.js";

const TOPICS = ["signing", "desk", "offline", "finding"];
const OFFICER_TOPICS = ["alarms", "stopped", "held", "verdicts", "amending", "recalls"];
// The texts name buttons and verdicts by these placeholders, so that they always have the screens' own labels.
const LABELS = {
  lanes: "lanes.title",
  hold: "task.hold",
  release: "alarm.harmless",
  no_truck: "alarm.without_truck",
  answer: "movement.do.answer",
  source: "alarm.confirmed",
  harmless: "alarm.misread",
  misread: "task.misread",
  read_again: "order.read_again",
  aside: "order.aside",
  call_back: "order.recall",
  held: "holds.title",
  lift: "order.release",
  lifted: "holds.lifted",
  record: "holds.record",
  yes: "box.verdict.yes",
  no: "box.verdict.no",
  not_yet: "box.verdict.not_yet",
  not_shown: "box.verdict.not_shown",
  vehicle: "task.vehicle",
  amend: "movement.do.amend",
  request: "declaration.do.request_amendment",
  allow: "declaration.do.accept_amendment",
  reliance: "recall.reliance",
  recall: "recall.do",
  clear: "recall.clear",
  adverse: "recall.adverse",
  acknowledge: "recall.acknowledge",
  refuse: "declaration.do.refuse_amendment",
};
/** @type {[string[], string][]} */
const SHORTCUTS = [
  [["j", "k"], "help.move"],
  [["Enter"], "help.open"],
  [["Esc"], "help.back"],
  [["/"], "help.search"],
  [["?"], "help.help"],
];

export function Help({ caller }) {
  const labels = Object.fromEntries(Object.entries(LABELS).map(([name, key]) => [name, t(key)]));
  const topic = (name) =>
    html`<div><h3>${t(`help.${name}`)}</h3><p class="muted">${t(`help.${name}.text`, labels)}</p></div>`;
  const shortcut = ([keys, text]) => [keys.map((key) => html`<kbd>${key}</kbd>${" "}`), t(text)];
  return html`
    <${Page} title=${t("nav.help")}>
      <div class="split">
        <div class="stack">
          ${caller?.isOfficer && html`<${Card} id="officers-help" title=${t("help.officers")}><div class="stack">${OFFICER_TOPICS.map(topic)}</div><//>`}
          <${Card} title=${t("help.basics")}><div class="stack">${TOPICS.map(topic)}</div><//>
        </div>
        <${Card} title=${t("help.shortcuts")}><${Facts} items=${SHORTCUTS.map(shortcut)} /><//>
      </div>
    <//>
  `;
}

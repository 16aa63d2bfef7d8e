// One recall: what is still open, who settled the rest, and the steps that remain.

import { useData } from "../../core/data.js";
import { openDraft } from "../../core/drafts.js";
import { decimal } from "../../core/format.js";
import { query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { href } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import {
  Badge,
  Button,
  Card,
  Dialog,
  Facts,
  Form,
  html,
  Loaded,
  Notice,
  Page,
  RecordLink,
  Table,
  TextField,
  useForm,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { BatchReview, choiceOf, crossingColumns, Incomplete, periodText } from "./parts.js";
import { closeIfDue, closeRecall, loadRecall, takeStep } from "./steps.js";

const REFRESH_MS = 60_000;
const PART_CROSSINGS = 200;
// What a part of a large recall lacks.
const UNKNOWN = { unsigned: [], unheld: [], unacknowledged: [], active_keys: [] };
const TONES = { open: "warning", cleared: "success", adverse: "danger", settled: "neutral", void: "danger" };
// By step: its name, what it does, and the result that its notes give.
const STEPS = {
  clear: ["recall.clear", "recall.clear.about", "satisfactory"],
  adverse: ["recall.adverse", "recall.adverse.about", "findings"],
  resume: ["recall.resume", "recall.effect"],
  close: ["recall.close", "recall.close.about"],
  acknowledge: ["recall.acknowledge", "recall.acknowledge.about"],
};

const findingsColumn = (rows) =>
  rows.some(({ findings }) => findings) && { title: t("recall.found"), value: (row) => row.findings };

function StepReview({ recall: { id, list }, step: { name, rows, note }, onSigned, onBack }) {
  const [action, about, result] = STEPS[name];
  const mrns = rows.map(({ mrn }) => mrn);
  const signAll = async (report) => {
    if (name === "close") await closeRecall(id, mrns);
    else await takeStep(id, { step: name }, mrns, report, { ...(result && { result }), ...(note && { note }) });
    if (result) await closeIfDue(id);
    onSigned();
  };
  const leavesOut = name === "close" && rows.length > 0;
  return html`
    <${BatchReview} action=${t(action)} rows=${rows} columns=${[...crossingColumns(), findingsColumn(rows)]} danger=${name === "adverse" || leavesOut} onSign=${signAll} onBack=${onBack}>
      <p>${t(about)}</p>
      ${name === "resume" && list.hold && html`<p>${t("recall.with_holds")}</p>`}
      ${leavesOut && html`<${Notice} tone="warning">${t("recall.leaves_out", { n: decimal(rows.length) })}<//>`}
      <${Facts} items=${[[t("recall.found"), note]]} />
    <//>
  `;
}

const findingsDraft = (recall, row) => `escort.note/${row.mrn}/${recall.id}`;

function Findings({ recall, row, onSubmit, onClose }) {
  const form = useForm({}, findingsDraft(recall, row));
  return html`
    <${Dialog} title=${`${t("recall.adverse")}: ${row.mrn}`} onClose=${onClose}>
      <${Form} form=${form} onSubmit=${onSubmit}>
        <${TextField} form=${form} name="note" label=${t("recall.found")} hint=${t("recall.adverse.about")} multiline maxLength=${200} />
        <div class="actions"><${Button} type="submit" variant="primary" data-review>${t("review.open")}<//></div>
      <//>
    <//>
  `;
}

function Crossings({ recall, caller, reload, more }) {
  const [step, setStep] = useState(/** @type {any} */ (null));
  const open = recall.crossings.filter(({ state }) => state === "open");
  const form = useForm({}, `escort.note/recall/${recall.id}`);
  const { chosen, column, buttons } = choiceOf(form, open, () => false);
  const asksForFindings = step?.name === "adverse" && !step.note;
  const back = () => {
    setStep(null);
    reload();
  };
  const finish = () => {
    if (step.name === "adverse") openDraft(findingsDraft(recall, step.rows[0])).remove();
    if (step.name === "clear") {
      form.fill("ticks", undefined);
      form.discard();
    }
    back();
  };
  if (step && !asksForFindings)
    return html`<${StepReview} recall=${recall} step=${step} onSigned=${finish} onBack=${back} />`;
  const isOwn = caller.isOfficer && caller.authority === recall.authority && caller.id !== recall.signer;
  const maySettle = isOwn && open.length > 0;
  const button = (name, rows, more = {}) =>
    html`<${Button} small data-step=${name} ...${more} onClick=${() => setStep({ name, rows })}>${t(STEPS[name][0])}…<//>`;
  const stateText = ({ state }) => t(`recall.state.${state}`);
  const columns = [
    maySettle && column,
    ...crossingColumns(),
    {
      title: t("declaration.status"),
      value: stateText,
      cell: (row) => html`<${Badge} tone=${TONES[row.state]}>${stateText(row)}<//>`,
    },
    findingsColumn(recall.crossings),
    { title: t("recall.settled_by"), value: (row) => row.settled_by && participantLabel(row.settled_by) },
    { title: t("entry.time"), type: "time", value: (row) => row.settled_ms },
    maySettle && {
      title: t("review.action"),
      type: "actions",
      cell: (row) => row.state === "open" && button("adverse", [row]),
    },
  ];
  const rowsOf = (mrns) =>
    [...new Set(mrns)].map(
      (mrn) => recall.crossings.find((row) => row.mrn === mrn) ?? { mrn, vehicle: recall.vehicles?.[mrn] ?? "" },
    );
  const unsigned = recall.unsigned ?? [];
  const missing = rowsOf([...unsigned, ...recall.unheld]);
  const missingText = [
    unsigned.length > 0 && t("recall.unsigned", { n: decimal(unsigned.length) }),
    recall.unheld.length > 0 && t("recall.unheld", { n: decimal(recall.unheld.length) }),
  ];
  const actions = html`
    ${isOwn && recall.open && recall.list !== null && html`<${Button} small data-add href=${href("add-to-recall", recall.id)}>${t("recall.add")}<//>`}
    ${maySettle && html`${buttons}${button("clear", chosen, { variant: "primary", disabled: !chosen.length })}`}
    ${isOwn && recall.open && recall.all_settled && button("close", rowsOf(recall.unreviewed))}
  `;
  const adverse = rowsOf(recall.unacknowledged);
  const isNews = adverse.length > 0 || !recall.informed.includes(caller.authority);
  const mustAcknowledge = caller.isOfficer && caller.id !== recall.signer && isNews;
  const rows = [...open, ...recall.crossings.filter(({ state }) => state !== "open")];
  return html`
    ${mustAcknowledge && html`<${Notice} action=${button("acknowledge", adverse)}>${t(adverse.length ? "recall.adverse_task" : "recall.acknowledge.about")}<//>`}
    ${missing.length > 0 && html`<${Notice} tone="warning" action=${isOwn && recall.open && button("resume", missing)}>${missingText.filter(Boolean).join(" ")}<//>`}
    <${Card} id="recalled" flush title=${t(more ? "recall.open_in_part" : "recall.still_open", { n: decimal(open.length), total: decimal(rows.length) })} actions=${actions}>
      <${Table} label=${t("recall.title")} csv="recall" columns=${columns} rows=${rows} pageSize=${25} rowKey=${(row) => row.mrn} more=${more} />
    <//>
    ${asksForFindings && html`<${Findings} recall=${recall} row=${step.rows[0]} onSubmit=${({ note }) => setStep({ ...step, note })} onClose=${() => setStep(null)} />`}
  `;
}

function Unreviewed({ recall: { id, open, unreviewed } }) {
  const action = html`<${Button} small href=${href("add-to-recall", id)}>${t("recall.reliance")}<//>`;
  const text = [t("recall.unreviewed", { n: decimal(unreviewed.length) }), open && t("recall.stays_open")];
  return html`<${Notice} tone="warning" action=${action}>${text.filter(Boolean).join(" ")}<//>`;
}

/** Reading all of a large recall is costly, so that is done only on request, and is not repeated. */
function RecallPage({ id, caller }) {
  const [part, setPart] = useState(/** @type {{ limit?: number, cursor?: string }} */ ({ limit: PART_CROSSINGS }));
  const every_ms = part.limit ? REFRESH_MS : 0;
  const result = useData(query(`recall/${id}`, part), { load: () => loadRecall(id, part), every_ms });
  if (!result.data) return html`<${Page} title=${t("recall.title")}><${Loaded} result=${result} /><//>`;
  const recall = { ...UNKNOWN, ...result.data };
  const isPart = !("all_settled" in recall);
  const showAll = html`<${Button} small data-show-all onClick=${() => setPart({})}>${t("record.show_all")}<//>`;
  const turn = () => setPart({ limit: PART_CROSSINGS, cursor: recall.next });
  const more =
    isPart &&
    html`<${Button} small data-part onClick=${turn}>${t(recall.next ? "recall.next_part" : "recall.first_part")}<//>`;
  const facts = [
    [
      t("keys.who"),
      html`<${RecordLink} contract="registry" subject=${recall.signer}>${participantLabel(recall.signer)}<//>`,
    ],
    [t("keys.thumbprint"), recall.list?.kid && thumbprint(recall.list.kid)],
    [t("period"), recall.list && periodText(recall.list)],
    [t("field.reason"), recall.reason],
    [t("entry.by"), participantLabel(recall.by)],
  ];
  return html`
    <${Page} title=${t(recall.open ? "recall.open" : "recall.closed")}>
      ${(recall.incomplete || recall.list?.incomplete) && html`<${Incomplete} />`}
      ${isPart && html`<${Notice} action=${showAll}>${t("recall.paged")}<//>`}
      ${recall.list === null && html`<${Notice} tone="warning">${t("recall.no_list")}<//>`}
      ${recall.unreviewed?.length > 0 && html`<${Unreviewed} recall=${recall} />`}
      ${recall.open && recall.active_keys.length > 0 && html`<${Notice} tone="warning">${t("recall.still_signs")}<//>`}
      ${!recall.open && recall.crossings.some((row) => row.under_way) && html`<${Notice} tone="warning">${t("recall.still_held")}<//>`}
      <${Card}><${Facts} columns items=${facts} /><//>
      <${Crossings} recall=${recall} caller=${caller} reload=${result.reload} more=${more} />
    <//>
  `;
}

export const Recall = ({ params: [id], caller }) => html`<${RecallPage} key=${id} id=${id} caller=${caller} />`;

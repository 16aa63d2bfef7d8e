// One recall: what is still open, who settled the rest, and the steps that remain.

import { useData } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { href } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import {
  Badge,
  Button,
  Card,
  Dialog,
  ErrorNotice,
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
import { BatchReview, crossingColumns, Incomplete, periodText, useChoice } from "./parts.js";
import { acknowledge, loadRecall, loadUnreviewed, mayClose, resume, settle } from "./procedure.js";

const REFRESH_MS = 60_000;
const TONES = { open: "warning", cleared: "success", adverse: "danger", settled: "neutral", void: "danger" };
// By step: its name, what it does, and the function that signs it.
const STEPS = {
  clear: [
    "recall.clear",
    "recall.clear.about",
    ({ id }, mrns, report) => settle(id, mrns, { result: "satisfactory" }, report),
  ],
  adverse: [
    "recall.adverse",
    "recall.adverse.about",
    ({ id }, mrns, report, note) => settle(id, mrns, { result: "findings", note }, report),
  ],
  resume: ["recall.resume", "recall.effect", resume],
  close: ["recall.close", "recall.close.about", ({ id }, _, report) => settle(id, [], {}, report)],
  acknowledge: ["recall.acknowledge", "recall.acknowledge.about", acknowledge],
};

function StepReview({ recall, step: { name, rows, note }, onDone }) {
  const [action, about, run] = STEPS[name];
  const mrns = rows.map(({ mrn }) => mrn);
  const signAll = async (report) => {
    await run(recall, mrns, report, note);
    onDone();
  };
  return html`
    <${BatchReview} action=${t(action)} rows=${rows} danger=${name === "adverse"} onSign=${signAll} onBack=${onDone}>
      <p>${t(about)}</p>
      <${Facts} items=${[[t("recall.found"), note]]} />
    <//>
  `;
}

function Findings({ row, onSubmit, onClose }) {
  const form = useForm({});
  return html`
    <${Dialog} title=${`${t("recall.adverse")}: ${row.mrn}`} onClose=${onClose}>
      <${Form} form=${form} onSubmit=${onSubmit}>
        <${TextField} form=${form} name="note" label=${t("recall.found")} hint=${t("recall.adverse.about")} multiline maxLength=${200} />
        <div class="actions"><${Button} type="submit" variant="primary" data-review>${t("review.open")}<//></div>
      <//>
    <//>
  `;
}

function Crossings({ recall, caller, reload }) {
  const [step, setStep] = useState(/** @type {any} */ (null));
  const open = recall.crossings.filter(({ state }) => state === "open");
  const { chosen, column, buttons } = useChoice(open, () => false);
  const asksForFindings = step?.name === "adverse" && !step.note;
  const finish = () => {
    setStep(null);
    reload();
  };
  if (step && !asksForFindings) return html`<${StepReview} recall=${recall} step=${step} onDone=${finish} />`;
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
    { title: t("recall.settled_by"), value: (row) => row.settled_by && participantLabel(row.settled_by) },
    { title: t("entry.time"), type: "time", value: (row) => row.settled_ms },
    maySettle && {
      title: t("review.action"),
      type: "actions",
      cell: (row) => row.state === "open" && button("adverse", [row]),
    },
  ];
  const unsigned = (recall.unsigned ?? []).map((mrn) => ({ mrn, vehicle: "" }));
  const actions = html`
    ${isOwn && recall.open && recall.list && html`<${Button} small data-add href=${href("add-to-recall", recall.id)}>${t("recall.add")}<//>`}
    ${maySettle && html`${buttons}${button("clear", chosen, { variant: "primary", disabled: !chosen.length })}`}
    ${isOwn && mayClose(recall) && button("close", [])}
  `;
  const mustAcknowledge =
    caller.isOfficer && caller.id !== recall.signer && !recall.informed.includes(caller.authority);
  const rows = [...open, ...recall.crossings.filter(({ state }) => state !== "open")];
  return html`
    ${mustAcknowledge && html`<${Notice} action=${button("acknowledge", [])}>${t("recall.acknowledge.about")}<//>`}
    ${unsigned.length > 0 && html`<${Notice} tone="warning" action=${isOwn && recall.open && button("resume", unsigned)}>${t("recall.unsigned", { n: decimal(unsigned.length) })}<//>`}
    <${Card} id="recalled" flush title=${t("recall.still_open", { n: decimal(open.length), total: decimal(rows.length) })} actions=${actions}>
      <${Table} label=${t("recall.title")} csv="recall" columns=${columns} rows=${rows} pageSize=${25} rowKey=${(row) => row.mrn} />
    <//>
    ${asksForFindings && html`<${Findings} row=${step.rows[0]} onSubmit=${({ note }) => setStep({ ...step, note })} onClose=${() => setStep(null)} />`}
  `;
}

function Unreviewed({ recall }) {
  const key = `recall-unreviewed/${recall.id}/${recall.crossings.length}/${recall.open}`;
  const { data, error } = useData(key, { load: () => loadUnreviewed(recall), every_ms: REFRESH_MS });
  if (!data?.length) return html`<${ErrorNotice} error=${error} />`;
  const action = html`<${Button} small href=${href("add-to-recall", recall.id)}>${t("recall.reliance")}<//>`;
  return html`<${Notice} tone="warning" action=${action}>${t("recall.unreviewed", { n: decimal(data.length) })}<//>`;
}

export function Recall({ params: [id], caller }) {
  const result = useData(`recall/${id}`, { load: () => loadRecall(id), every_ms: REFRESH_MS });
  const recall = result.data;
  if (!recall) return html`<${Page} title=${t("recall.title")}><${Loaded} result=${result} /><//>`;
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
      ${!recall.list && html`<${Notice} tone="warning">${t("recall.no_list")}<//>`}
      ${recall.list && html`<${Unreviewed} recall=${recall} />`}
      ${recall.open && recall.list?.hold && html`<${Notice}>${t("recall.with_holds")}<//>`}
      ${!recall.open && recall.crossings.some((row) => row.under_way) && html`<${Notice} tone="warning">${t("recall.still_held")}<//>`}
      <${Card}><${Facts} columns items=${facts} /><//>
      <${Crossings} key=${id} recall=${recall} caller=${caller} reload=${result.reload} />
    <//>
  `;
}

// Proposes, attests or adopts the tares of a spreadsheet, after one review.

import { saveBlob, toCsv } from "../../core/files.js";
import { decimal, mass } from "../../core/format.js";
import { query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { actionName } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  Facts,
  html,
  messageSentence,
  Notice,
  Page,
  Payload,
  Review,
  Table,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { ListDrop, readList, signAll } from "../records/batch.js";

const isWrong = ({ problem, failure }) => Boolean(problem || failure);

function standing({ step, payload, status }) {
  if (status) return t(status === "final" ? "sign.step.final" : `enrol.status.${status}`);
  const idle = { waiting: "equipment.state.proposed", unchanged: "tares.unchanged", faulty: "enrol.status.faulty" };
  return payload ? actionName(`equipment.${step}`) : t(idle[step]);
}

function Rows({ rows }) {
  const fault = (row) => row.failure ?? messageSentence(row.problem_message, row.problem ?? "");
  const particulars = ({ payload, replaces_g }) => html`
    ${payload && html`<${Payload} value=${payload} contract="equipment" />`}
    ${replaces_g && html`<span class="subline">${t("amendment.before")}: ${mass(replaces_g)}</span>`}
  `;
  const columns = [
    { title: t("tares.subject"), value: ({ subject }) => subject },
    { title: t("enrol.row"), type: "number", value: ({ row }) => row },
    { title: t("tares.particulars"), value: ({ payload }) => mass(payload?.tare_g), cell: particulars },
    {
      title: t("review.action"),
      value: (row) => `${standing(row)} ${fault(row)}`,
      cell: (row) =>
        html`<${Badge} tone=${isWrong(row) ? "danger" : "neutral"}>${standing(row)}<//><span class="subline">${fault(row)}</span>`,
    },
  ];
  const counts = [...Map.groupBy(rows, standing)].map(([label, group]) => [label, decimal(group.length)]);
  const ordered = rows.toSorted((one, other) => Number(isWrong(other)) - Number(isWrong(one)));
  return html`
    <div id="counts" role="status"><${Facts} items=${counts} /></div>
    ${rows.some(({ problem }) => problem) && html`<${Notice} tone="warning">${t("enrol.faulty_skipped")}<//>`}
    <${Card} id="tares" flush>
      <${Table} label=${t("tares.title")} csv="tares" columns=${columns} rows=${ordered} pageSize=${20} rowTone=${(row) => isWrong(row) && "danger"} />
    <//>
  `;
}

function Batch({ rows, onBack }) {
  const [results, setResults] = useState(/** @type {Map<any, any> | null} */ (null));
  const due = rows.filter(({ payload }) => payload);
  const sign = () =>
    signAll(due, ({ step, subject, payload }) => ({ kind: `equipment.${step}`, subject, payload }), setResults);
  const table = html`<${Rows} rows=${rows.map((row) => ({ ...row, ...results?.get(row) }))} />`;
  if (results || !due.length) return html`${table}<div><${Button} onClick=${onBack}>${t("enrol.another")}<//></div>`;
  return html`<${Review} action=${t("tares.sign", { n: due.length })} onSign=${sign} onBack=${onBack} back=${t("enrol.another")}>${table}<//>`;
}

export function TareList() {
  const [rows, setRows] = useState(null);
  const headings = t("tares.headings").split("; ");
  const template = () => saveBlob(new Blob([toCsv([headings])], { type: "text/csv" }), "tares.csv");
  const start = html`
    <${Card} title=${t("enrol.many")} actions=${html`<${Button} small variant="quiet" icon="download" onClick=${template}>${t("enrol.template")}<//>`}>
      <${ListDrop} onFile=${async (file, encoding) => setRows(await readList(query("v1/tare-lists", { encoding }), file))}><p>${t("tares.headings")}</p><//>
    <//>
  `;
  return html`
    <${Page} title=${t("tares.title")} subtitle=${t("tares.about")} back=${{ href: href("equipment"), label: t("contract.equipment") }}>
      ${rows ? html`<${Batch} rows=${rows} onBack=${() => setRows(null)} />` : start}
    <//>
  `;
}

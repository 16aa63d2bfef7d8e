// The other authority's requests to erase what is about a person.

import { hex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { getAll } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { actionName, authorityName } from "../../core/terms.js";
import {
  Button,
  Card,
  Empty,
  Form,
  html,
  Loaded,
  Notice,
  Page,
  Review,
  StatementSummary,
  Table,
  TextField,
  Time,
  useForm,
  Value,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { confirmationOf, erase, fetchErasure, refusalOf, remaining, send } from "./requests.js";

const FILES_PER_PAGE = 10;

export const mayErase = ({ isOfficer, isRegistrar }) => isOfficer || isRegistrar;
const requester = ({ by }) => `${authorityName(by.split("/")[0])} (${by})`;

function Erasures() {
  const result = useData("erasures", {
    load: () => getAll("v1/erasures", "erasures", { open: true }),
    every_ms: 5_000,
  });
  const columns = [
    {
      title: t("erasure.about"),
      value: ({ subject }) => subject,
      cell: ({ subject }) => html`<a class="record-link" href=${href("erasure", subject)}>${subject}</a>`,
    },
    { title: t("erasure.by"), value: requester },
    { title: t("erasure.since"), type: "time", value: ({ time_ms }) => time_ms },
  ];
  const table = (rows) => html`
    <${Card} flush>
      <${Table} label=${t("nav.erasures")} csv="erasures" columns=${columns} rows=${rows}
        empty=${html`<${Empty} icon="shield-check" title=${t("erasure.none")}>${t("erasure.none.about")}<//>`} />
    <//>
  `;
  return html`
    <${Page} title=${t("nav.erasures")} subtitle=${result.data?.length > 0 && t("erasure.intro")}>
      <${Loaded} result=${result}>${table}<//>
    <//>
  `;
}

function Files({ files, title = t("erasure.files"), note = t("erasure.remains") }) {
  const groups = Map.groupBy(files, ({ about, kind, state }) => JSON.stringify([about, kind, state]));
  const columns = [
    { title: t("erasure.about"), value: ([{ about }]) => about },
    { title: t("erasure.kind"), value: ([{ kind }]) => word("erasure.kind", kind ?? "unknown") },
    { title: t("field.state"), value: ([{ state }]) => word("erasure.state", state) },
    { title: t("erasure.count"), type: "number", value: (group) => group.length },
  ];
  return html`
    <${Card} flush title=${title} count=${files.length}>
      <${Table} plain label=${title} columns=${columns} rows=${[...groups.values()]} />
      <p class="card-note">${note}</p>
    <//>
  `;
}

function Statement({ statement }) {
  const { time_ms, erased, refused, open } = statement;
  let text = t(open ? "erasure.asked" : "erasure.answered");
  if (refused) text = t("erasure.refused", { text: refused });
  else if (erased !== null) text = t("erasure.erased", { n: erased.length });
  return html`<li><strong>${requester(statement)}</strong><span>${text}</span><span class="small muted"><${Time} ms=${time_ms} /></span></li>`;
}

/** The statement that the files are gone. A truck can have thousands, so they are listed by the page. */
export function Confirmation({ statement, files }) {
  const known = new Map(files.map((file) => [file.sha256, file]));
  const origin = (hash) => {
    const { kind, about } = known.get(hex(hash)) ?? {};
    return html`${word("erasure.kind", kind ?? "unknown")}<span class="subline">${about}</span>`;
  };
  const columns = [
    { title: t("erasure.kind"), cell: origin },
    { title: t("field.sha256"), cell: (hash) => html`<${Value} name="sha256" value=${hash} />` },
  ];
  const rows = statement.payload.sha256;
  const table = html`<${Table} plain=${rows.length <= FILES_PER_PAGE} pageSize=${FILES_PER_PAGE} label=${t("erasure.files")} columns=${columns} rows=${rows} />`;
  return html`<${StatementSummary} statement=${{ ...statement, opened: rows.length ? { sha256: table } : {} }} />`;
}

function Answer({ subject, erasure, onAnswered }) {
  const form = useForm();
  const [step, setStep] = useState("");
  const [done, setDone] = useState(/** @type {number | null} */ (null));
  const count = remaining(erasure.files).length;
  const isAsked = erasure.statements.some(({ open }) => open);
  const mayDelete = !erasure.holds.length && (isAsked || count > 0);
  const eraseLabel = count ? t("erasure.do", { n: count }) : t("erasure.nothing_left");
  const signing = (work) => async () => {
    await work().finally(() => setDone(null));
    setStep("");
    onAnswered();
  };
  if (step === "erase") {
    return html`
      <${Review} danger action=${eraseLabel} onSign=${signing(() => erase(subject, erasure, setDone))} onBack=${() => setStep("")}>
        <${Confirmation} statement=${confirmationOf(subject, erasure.files)} files=${erasure.files} />
        ${count > 0 && html`<${Notice} tone="danger">${t("erasure.sure", { n: count })}<//>`}
        ${done !== null && html`<p role="status">${t("erasure.progress", { n: done, all: count })}</p>`}
      <//>
    `;
  }
  if (step === "refuse") {
    const statement = refusalOf(subject, form.values.reason.trim());
    return html`
      <${Review} action=${actionName(statement.kind)} onSign=${signing(() => send(statement))} onBack=${() => setStep("")}>
        <${StatementSummary} statement=${statement} />
      <//>
    `;
  }
  const refusal = html`
    <details class="more">
      <summary>${t("erasure.refuse")}</summary>
      <${Form} form=${form} onSubmit=${() => setStep("refuse")}>
        <${TextField} form=${form} name="reason" label=${t("erasure.why")} what=${t("field.reason")} maxLength=${500} multiline />
        <div><${Button} type="submit" data-review>${t("review.open")}<//></div>
      <//>
    </details>
  `;
  return html`
    <div class="stack">
      ${mayDelete && html`<${Button} id="erase" icon="trash-2" onClick=${() => setStep("erase")}>${eraseLabel}<//>`}
      ${isAsked && refusal}
      ${!mayDelete && !isAsked && html`<p class="muted">${t("record.no_action")}</p>`}
    </div>
  `;
}

// Not refreshed by itself, so that only files that the user has seen are deleted.
function Erasure({ params: [subject = ""], caller }) {
  const result = useData(`erasure/${subject}`, { load: () => fetchErasure(subject) });
  const hold = ({ subject: what, by, time_ms, reason }) =>
    html`<${Notice} tone="danger">${t("erasure.held", { what, time: dateTime(time_ms), by, reason })}<//>`;
  const content = (erasure) => html`
    ${erasure.holds.map(hold)}
    <div class="split">
      <div class="stack">
        <${Files} files=${erasure.files} />
        ${erasure.related.length > 0 && html`<${Files} files=${erasure.related} title=${t("erasure.related")} note=${t("erasure.related.about")} />`}
      </div>
      <div class="stack">
        ${mayErase(caller) && html`<${Card} class="yours" title=${t("movement.decision")}><${Answer} subject=${subject} erasure=${erasure} onAnswered=${result.reload} /><//>`}
        <${Card} id="history" title=${t("record.history")} hidden=${!erasure.statements.length}>
          <ol class="timeline">${erasure.statements.toReversed().map((each) => html`<${Statement} statement=${each} />`)}</ol>
        <//>
      </div>
    </div>
  `;
  return html`
    <${Page} title=${t("erasure.title", { what: subject })} back=${{ href: href("erasures"), label: t("nav.erasures") }}>
      <${Loaded} result=${result}>${content}<//>
    <//>
  `;
}

export const screens = { erasures: Erasures, erasure: Erasure };

export const navigation = [
  {
    screen: "erasures",
    label: "nav.erasures",
    icon: "trash-2",
    group: "administration",
    order: 680,
    shown: mayErase,
    also: ["erasure"],
  },
];

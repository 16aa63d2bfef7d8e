// Erasures and legal holds: the other authority's requests, and the files that this gateway has about one subject.

import { hex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { getAll } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { actionName, authorityName, errorText } from "../../core/terms.js";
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
import { confirmationOf, erase, fetchErasure, holdOf, refusalOf, remaining, send } from "./requests.js";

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

/** A folded form for a reason, which leads to the review of a statement. */
function WithReason({ id, form, title, label, onSubmit }) {
  return html`
    <details class="more" id=${id} open=${Boolean(form.values.reason) || undefined}>
      <summary>${title}</summary>
      <${Form} form=${form} onSubmit=${onSubmit}>
        <${TextField} form=${form} name="reason" label=${label} what=${t("field.reason")} maxLength=${500} multiline />
        <div><${Button} type="submit" data-review>${t("review.open")}<//></div>
      <//>
    </details>
  `;
}

function Answer({ erasure, onAnswered }) {
  const { subject, files, holds, known, recorded } = erasure;
  const [refusalForm, holdForm] = [useForm({}, `erasure.refuse/${subject}`), useForm({}, `erasure.hold/${subject}`)];
  // A review keeps the plan with which it began, so that only files that the user has seen are deleted.
  const [review, setReview] = useState(/** @type {any} */ (null));
  const count = remaining((review?.plan ?? erasure).files).length;
  const eraseLabel = count ? t("erasure.do", { n: count }) : t("erasure.nothing_left");
  const back = () => setReview(null);
  if (review?.plan) {
    const { plan } = review;
    const onSign = async () => onAnswered({ ...(await erase(plan)), planned: remaining(plan.files) });
    return html`
      <${Review} danger action=${eraseLabel} onSign=${onSign} onBack=${back}>
        <${Confirmation} statement=${confirmationOf(subject, plan.files)} files=${plan.files} />
        ${count > 0 && html`<${Notice} tone="danger">${t("erasure.sure", { n: count })}<//>`}
      <//>
    `;
  }
  if (review) {
    const { path, statement, form } = review;
    const onSign = async () => {
      await send(path, statement);
      await form.discard();
      onAnswered(null);
    };
    return html`
      <${Review} action=${actionName(statement.kind)} onSign=${onSign} onBack=${back}>
        <${StatementSummary} statement=${statement} />
      <//>
    `;
  }
  if (!known) return html`<p class="muted">${t("erasure.unknown")}</p>`;
  const reviewing = (path, build, form) => () =>
    setReview({ path, form, statement: build(subject, form.values.reason.trim()) });
  const isAsked = erasure.statements.some(({ open }) => open);
  const mayDelete = !holds.length && !recorded.length && (isAsked || files.length > 0);
  return html`
    <div class="stack">
      ${mayDelete && html`<${Button} id="erase" icon="trash-2" onClick=${() => setReview({ plan: erasure })}>${eraseLabel}<//>`}
      ${isAsked && html`<${WithReason} id="refuse" form=${refusalForm} title=${t("erasure.refuse")} label=${t("erasure.why")} onSubmit=${reviewing("v1/erasures", refusalOf, refusalForm)} />`}
      <${WithReason} id="hold" form=${holdForm} title=${t("hold.do.place")} label=${t("erasure.hold.why")} onSubmit=${reviewing("v1/holds", holdOf, holdForm)} />
    </div>
  `;
}

/** What became of an erasure that has not finished. */
function Outcome({ outcome: { state, deleted = [], in_doubt: inDoubt = [], planned, reason, error } }) {
  const gone = new Set(deleted);
  const went = planned.filter(({ sha256 }) => gone.has(sha256)).map((file) => ({ ...file, state: "deleted" }));
  let title = t("erasure.none_deleted");
  if (state === "unknown") title = t("erasure.maybe_deleted");
  else if (went.length + inDoubt.length > 0) title = t("erasure.partly", { n: went.length, all: planned.length });
  return html`
    <div id="outcome" class="stack">
      <${Notice} tone="warning" role="alert" title=${title}>
        ${error ? errorText(error) : word("erasure.stopped", state)} ${inDoubt.length > 0 && t("erasure.in_doubt")}
        ${reason && html`<div class="small muted">${reason}</div>`}
      <//>
      ${went.length > 0 && html`<${Files} files=${went} title=${t("erasure.went")} note=${t("erasure.not_recorded")} />`}
    </div>
  `;
}

// Not refreshed by itself, because a plan is costly. The gateway checks it again before it deletes.
function Plan({ subject, caller, onAnswered }) {
  // Never from the cache: an earlier plan would offer to delete what is gone, or held.
  const [key] = useState(() => `erasure/${subject}#${crypto.randomUUID()}`);
  const result = useData(key, { load: () => fetchErasure(subject) });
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
        ${mayErase(caller) && html`<${Card} class="yours" title=${t("movement.decision")}><${Answer} erasure=${erasure} onAnswered=${onAnswered} /><//>`}
        <${Card} id="history" title=${t("record.history")} hidden=${!erasure.statements.length}>
          <ol class="timeline">${erasure.statements.toReversed().map((each) => html`<${Statement} statement=${each} />`)}</ol>
        <//>
      </div>
    </div>
  `;
  return html`<${Loaded} result=${result}>${content}<//>`;
}

function Erasure({ params: [subject = ""], caller }) {
  const [{ answers, outcome }, setState] = useState({ answers: 0, outcome: /** @type {any} */ (null) });
  const onAnswered = (result) =>
    setState({ answers: answers + 1, outcome: result?.state === "erased" ? null : result });
  return html`
    <${Page} title=${t("erasure.title", { what: subject })} back=${{ href: href("erasures"), label: t("nav.erasures") }}>
      ${outcome && html`<${Outcome} outcome=${outcome} />`}
      <${Plan} key=${answers} subject=${subject} caller=${caller} onAnswered=${onAnswered} />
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

// Proposals to change the shared rules: read, make, approve, reject and withdraw them.

import { fromHex, hex, randomBytes } from "../../core/bytes.js";
import { preload, useData, useSource } from "../../core/data.js";
import { dayOf, decimal } from "../../core/format.js";
import { getAll, subjectPath, query as withQuery } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { submit } from "../../core/outbox.js";
import { reasonText } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { authorityName } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  Dialog,
  Empty,
  EntryLink,
  Facts,
  html,
  ListField,
  Loaded,
  Notice,
  Page,
  Payload,
  Progress,
  RecordLink,
  Review,
  SelectField,
  SignForm,
  StatementSummary,
  stateName,
  Table,
  Tabs,
  TextField,
  Time,
  useForm,
  Value,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { sideOf } from "../records/parts.js";
import { isTypeable, ParameterField, parameterName, parameterValue, signedValue } from "./parameters.js";

const TONES = { open: "warning", approved: "info", in_force: "success", rejected: "danger" };
const TEXT_CHARS = 200;

export const awaitsApproval = ({ state, approvals }, caller) =>
  state === "open" && !approvals.some(({ authority }) => authority === caller.authority);
const ProposalStatus = ({ state }) => html`<${Badge} tone=${TONES[state]}>${stateName("governance", state)}<//>`;

/** A change as what it affects, with the old and the new value. */
function describe(change) {
  const [[kind, { from, to, ...fields }]] = Object.entries(change);
  if (kind === "parameter")
    return {
      what: parameterName(fields.name),
      before: parameterValue(fields.name, from),
      after: parameterValue(fields.name, to),
    };
  const shown = (value) => (value === undefined ? "—" : html`<${Value} name="text" value=${value} />`);
  const details = html`<${Payload} value=${fields} />`;
  // Some changes have no single new value: all their fields together are the new definition.
  const isDefinition = ["registrar_key", "membership", "document_kind"].includes(kind);
  const what = html`<strong>${word("change", kind)}</strong>${!isDefinition && details}`;
  return { what, before: shown(from), after: isDefinition ? details : shown(to) };
}

function Changes({ changes }) {
  const columns = [
    { title: t("change.what"), cell: ({ what }) => what },
    { title: t("change.before"), cell: ({ before }) => html`<span class="old-value">${before}</span>` },
    { title: t("change.after"), cell: ({ after }) => html`<span class="new-value">${after}</span>` },
  ];
  return html`<${Table} plain label=${t("lodge.changes")} columns=${columns} rows=${changes.map(describe)} />`;
}

export function summaryOf({ changes }) {
  const part = ({ parameter, ...other }) =>
    parameter
      ? `${parameterName(parameter.name)}: ${parameterValue(parameter.name, parameter.from)} → ${parameterValue(parameter.name, parameter.to)}`
      : word("change", Object.keys(other)[0]);
  return changes.map(part).join("; ");
}

function ProposalTable({ rows, caller, empty }) {
  const title = (row) =>
    html`<${RecordLink} contract="governance" subject=${row.id}>${row.title}<//><span class="subline">${row.id}</span>`;
  const status = (row) =>
    awaitsApproval(row, caller)
      ? html`<${Badge} tone="warning">${t("proposals.ours_to_decide")}<//>`
      : html`<${ProposalStatus} state=${row.state} />`;
  const columns = [
    { title: t("proposal"), value: (row) => row.title, cell: title },
    { title: t("lodge.changes"), value: summaryOf },
    { title: t("proposals.by"), value: (row) => authorityName(row.authority) },
    { title: t("declaration.status"), value: (row) => stateName("governance", row.state), cell: status },
    { title: t("requests.changed"), type: "time", value: (row) => row.since.time_ms },
  ];
  return html`
    <${Card} flush>
      <${Table} label=${t("proposals.title")} csv="proposals" columns=${columns} rows=${rows} rowKey=${({ id }) => id} rowTone=${(row) => awaitsApproval(row, caller) && "warning"}
        empty=${html`<${Empty} icon="vote" title=${empty}>${t("proposals.about")}<//>`} />
    <//>
  `;
}

function Rules({ caller }) {
  const value = (row) =>
    html`<strong>${parameterValue(row.name, row.value)}</strong>${row.pending && html`<span class="subline"><${RecordLink} contract="governance" subject=${row.pending}>${t("rules.pending")}<//></span>`}`;
  const change = ({ name }) =>
    isTypeable({ name }) &&
    html`<${Button} small href=${withQuery(href("propose"), { parameter: name })}>${t("rules.change")}<//>`;
  const columns = [
    { title: t("rules.rule"), value: ({ name }) => parameterName(name) },
    { title: t("rules.value"), value: (row) => parameterValue(row.name, row.value), cell: value },
    {
      title: t("column.since"),
      type: "time",
      value: ({ since }) => since?.time_ms,
      cell: ({ since }) =>
        since ? html`<${Time} ms=${since.time_ms} />` : html`<span class="muted">${t("rules.from_start")}</span>`,
    },
    caller.isRegistrar && { title: t("rules.change"), type: "actions", cell: change },
  ];
  return html`
    <${Loaded} result=${useData("v1/parameters", { every_ms: 30_000 })}>
      ${({ parameters }) => html`<${Card} flush><${Table} label=${t("rules.title")} csv="rules" columns=${columns} rows=${parameters} /><//>`}
    <//>
  `;
}

const PROPOSALS = {
  key: "proposals",
  load: async () => (await getAll("v1/records/governance", "records")).map(({ record }) => record),
};

export const preloadProposals = () => preload(PROPOSALS);

export function Proposals({ params: [tab = "open"], caller }) {
  const result = useSource(PROPOSALS, 5_000);
  const isOpen = ({ state }) => state === "open" || state === "approved";
  const open = result.data
    ?.filter(isOpen)
    .sort((one, other) => Number(awaitsApproval(other, caller)) - Number(awaitsApproval(one, caller)));
  const closed = result.data?.filter((each) => !isOpen(each));
  const tabs = [
    ["open", "proposals.open", open?.length],
    ["closed", "proposals.closed", closed?.length],
    ["rules", "rules.title"],
  ].map(([name, label, count]) => ({
    label: t(String(label)),
    href: href("proposals", name),
    current: name === tab,
    count,
  }));
  const list = () =>
    html`<${ProposalTable} rows=${tab === "closed" ? closed : open} caller=${caller} empty=${t("proposals.empty")} />`;
  const propose =
    caller.isRegistrar &&
    html`<${Button} variant="primary" icon="plus" href=${href("propose")}>${t("propose.title")}<//>`;
  return html`
    <${Page} title=${t("proposals.title")} subtitle=${t("proposals.about")} actions=${propose}>
      <${Tabs} label=${t("proposals.title")} tabs=${tabs} />
      ${tab === "rules" ? html`<${Rules} caller=${caller} />` : html`<${Loaded} result=${result}>${list}<//>`}
    <//>
  `;
}

/** `proposal` is the text as it was when the dialog opened: the statement names exactly that. */
function Decision({ event, proposal, onClose }) {
  const form = useForm({}, `governance.${event}/${proposal.id}/${proposal.proposal}`);
  const [id, setId] = useState("");
  const statement = (payload) => ({
    kind: `governance.${event}`,
    subject: proposal.id,
    payload: { proposal: fromHex(proposal.proposal), ...payload },
    spelled: { proposal: proposal.title },
  });
  const changes = html`<${Card} flush><${Changes} changes=${proposal.changes} /><//>`;
  const done = () => html`<div><${Button} data-close onClick=${onClose}>${t("close")}<//></div>`;
  const approve = async () => setId((await submit(statement({}))).id);
  const approval = id
    ? html`<${Progress} ids=${[id]}>${done()}<//>`
    : html`<${Review} action=${t("governance.do.approve")} statements=${[statement({})]} onSign=${approve} onBack=${onClose} back=${t("cancel")}><${StatementSummary} statement=${statement({})}>${changes}<//><//>`;
  const withReason = html`
    <${SignForm} form=${form} danger build=${statement} review=${() => changes} done=${done}>
      <${TextField} form=${form} name="reason" label=${t("field.reason")} hint=${t("form.lasting")} multiline maxLength=${TEXT_CHARS} />
    <//>
  `;
  return html`<${Dialog} title=${t(`governance.do.${event}`)} onClose=${onClose}>${event === "approve" ? approval : withReason}<//>`;
}

function ProposalPage({ view: { record: proposal, possible, history }, caller }) {
  const [decision, setDecision] = useState(/** @type {any} */ (null));
  // A change of validators needs a second signature, over its text, which only the command line makes.
  const needsCommand = proposal.changes.some((change) => change.membership);
  const may = (event) => possible.some(({ kind, refused }) => kind === `governance.${event}` && !refused);
  const button = (event, variant) =>
    may(event) &&
    html`<${Button} variant=${variant} data-do=${event} onClick=${() => setDecision({ event, proposal })}>${t(`governance.do.${event}`)}<//>`;
  const isOurs = awaitsApproval(proposal, caller);
  const mayWithdraw = proposal.state === "approved" || proposal.authority === caller.authority;
  const approval = ({ authority, by, time_ms, statement }) => [
    t("proposals.approved_by", { side: authorityName(authority) }),
    html`<${EntryLink} id=${statement}><${Time} ms=${time_ms} /><//><span class="subline">${by}</span>`,
  ];
  const rejection = proposal.state === "rejected" && history.findLast(({ kind }) => kind === "governance.reject");
  const facts = [
    [t("proposals.by"), authorityName(proposal.authority)],
    ...proposal.approvals.map(approval),
    rejection && [
      t("proposals.rejected_by", { side: authorityName(sideOf(rejection.iss) ?? "") }),
      html`<${EntryLink} id=${rejection.id}><${Time} ms=${proposal.since.time_ms} /><//><span class="subline">${rejection.iss}</span>`,
    ],
    [
      t("proposals.lapses"),
      proposal.state === "open" && proposal.lapses_ms && html`<${Time} ms=${proposal.lapses_ms} />`,
    ],
    [t("proposals.height"), proposal.effect_height && decimal(proposal.effect_height)],
    [t("field.reason"), proposal.reason && reasonText(proposal.reason)],
  ];
  const actions = html`${mayWithdraw && button("withdraw")}${isOurs && button("reject")}${isOurs && !needsCommand && button("approve", "primary")}`;
  return html`
    <${Page} title=${proposal.title} subtitle=${proposal.id} badges=${html`<${ProposalStatus} state=${proposal.state} />`} actions=${actions}
      back=${{ href: href("proposals"), label: t("proposals.title") }}>
      ${isOurs && needsCommand && html`<${Notice}>${t("proposals.by_command")}<//>`}
      <div class="split">
        <${Card} title=${t("lodge.changes")} class="changes" flush><${Changes} changes=${proposal.changes} /><//>
        <${Card} title=${t("proposals.decisions")}><${Facts} items=${facts} /><//>
      </div>
      ${decision && html`<${Decision} ...${decision} onClose=${() => setDecision(null)} />`}
    <//>
  `;
}

export function Proposal({ params, caller }) {
  const id = params.join("/");
  const result = useData(`v1/view/governance/${subjectPath(id)}`, { every_ms: 5_000 });
  if (result.data) return html`<${ProposalPage} view=${result.data} caller=${caller} />`;
  return html`<${Page} title=${id}><${Loaded} result=${result} /><//>`;
}

function ProposeForm({ parameters, first, caller }) {
  const form = useForm({ changes: [{ name: first }] }, `governance.propose/form/${first ?? ""}`);
  const named = (name) => parameters.find((each) => each.name === name);
  const build = (values) => {
    const changes = values.changes.map(({ name, to }) => ({
      parameter: { name, from: named(name).value, to: signedValue(name, to[name]) },
    }));
    return {
      kind: "governance.propose",
      subject: `${caller.authority}/${dayOf(Date.now())}-${hex(randomBytes(2))}`,
      payload: { title: values.title.trim(), changes },
    };
  };
  const options = parameters.filter(isTypeable).map(({ name }) => ({ value: name, label: parameterName(name) }));
  const row = (path, at) => {
    const parameter = named(form.get(`${path}.name`));
    const repeated = (name) => form.values.changes.findIndex((each) => each.name === name) !== at && t("propose.twice");
    const hint = parameter && t("propose.now", { value: parameterValue(parameter.name, parameter.value) });
    return html`
      <${SelectField} form=${form} name="${path}.name" label=${t("rules.rule")} options=${options} hint=${hint} check=${repeated} />
      ${parameter && html`<${ParameterField} key=${parameter.name} form=${form} name="${path}.to.${parameter.name}" label=${t("change.after")} parameter=${parameter} />`}
    `;
  };
  const aids = ({ payload }) => ({
    opened: { changes: html`<${Card} flush><${Changes} changes=${payload.changes} /><//>` },
  });
  const done = ({ subject }) =>
    html`<p>${t("propose.sent")}</p><div><${Button} variant="primary" data-follow href=${href("proposal", subject)}>${t("propose.open")}<//></div>`;
  return html`
    <${SignForm} form=${form} build=${build} aids=${aids} done=${done} cancel=${href("proposals")}>
      <${TextField} form=${form} name="title" label=${t("propose.purpose")} hint=${t("propose.purpose.hint")} maxLength=${TEXT_CHARS} />
      <${ListField} form=${form} name="changes" label=${t("lodge.changes")} addLabel=${t("propose.add")}>${row}<//>
      <p class="hint"><a href=${href("sign", "governance.propose", "new")}>${t("propose.other")}</a></p>
    <//>
  `;
}

export function Propose({ query, caller }) {
  return html`
    <${Page} title=${t("propose.title")} subtitle=${t("proposals.about")} back=${{ href: href("proposals"), label: t("proposals.title") }}>
      <${Card} class="narrow">
        <${Loaded} result=${useData("v1/parameters")}>${({ parameters }) => html`<${ProposeForm} parameters=${parameters} first=${query.parameter} caller=${caller} />`}<//>
      <//>
    <//>
  `;
}

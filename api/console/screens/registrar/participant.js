// One participant: its keys, and when and why each of them changed.

import { fromHex, hex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { get, query, subjectPath } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { participantLabel, participantName } from "../../core/names.js";
import { ledgerText, reasonText } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import { actionName, authorityName, eventName, postName } from "../../core/terms.js";
import {
  Button,
  Card,
  Dialog,
  EntryLink,
  Facts,
  html,
  Loaded,
  Menu,
  Notice,
  Page,
  SignForm,
  Table,
  TextField,
  Time,
  useForm,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { kindTitle, useKinds } from "../certificates/kinds.js";
import { ParticipantNotes, recallButton } from "../recalls/parts.js";
import { KindsField } from "../records/named-fields.js";
import { KeyStatus, keyState, rolesOf } from "./key-states.js";

const KEY_ACTIONS = {
  active: ["suspend", "revoke"],
  expiring: ["suspend", "revoke"],
  suspended: ["resume", "revoke"],
  expired: [],
  revoked: [],
};
const WITH_REASON = ["suspend_all", "revoke_all"];
// A new key comes with its owner's request; the envelope key is published by command.
const ELSEWHERE = ["rotate", "publish_envelope_key", "suspend", "resume", "revoke", "assign_kinds"];

export function ParticipantTask({ view: { subject, tasks } }) {
  const button = (task) =>
    task.about
      ? recallButton(task.about)
      : html`<${Button} small data-action="registry.note" href=${href("sign", "registry.note", subject)}>${actionName("registry.note")}<//>`;
  return html`<div class="queue-actions">${tasks.filter(({ mine }) => mine).map(button)}</div>`;
}

function StillCounts({ id, kid }) {
  const action = html`<${Button} small href=${query(href("reliance", id), { kid })}>${t("recall.reliance")}<//>`;
  return html`<${Notice} tone="warning" action=${action}>${t("recall.still_counts")}<//>`;
}

/** A note on a participant is asked for after a recall, or when its scale differs from the others or is outvoted. */
export function participantHeadline({ tasks }) {
  const task = tasks.find(({ code }) => code === "recall_interrupted") ?? tasks.find(({ code }) => code);
  if (!task) return "";
  if (task.code === "recall_interrupted") return t("recall.unsigned", { n: task.detail });
  if (task.about) return t("recall.task");
  return t(task.code === "scale_differs" ? "scale.differs" : "scale.outvoted");
}

/** A participant's state is that of its newest key, so the prediction names the key that the statement is about. */
export function participantOutlook({ record }, result) {
  const kid = result.statements.at(-1).payload.kid;
  const key = kid && record.keys.find((each) => each.kid === hex(kid));
  return { title: key ? t("trial.state", { state: word("key", keyState(key)) }) : undefined, lines: [] };
}

function KeyAction({ record: { id, document_kinds: present }, event, kid, onClose }) {
  const isAboutKinds = event === "assign_kinds";
  const form = useForm(
    isAboutKinds ? { document_kinds: present } : {},
    isAboutKinds ? "" : `registry.${event}/${id}/${kid ?? "all"}`,
  );
  const kind = `registry.${event}`;
  const build = ({ reason, document_kinds }) => ({
    kind,
    subject: id,
    payload: { kid: kid && fromHex(kid), document_kinds, reason },
  });
  return html`
    <${Dialog} title=${actionName(kind)} onClose=${onClose}>
      <${SignForm} form=${form} build=${build} danger=${event !== "resume" && !isAboutKinds} done=${() => html`${event !== "resume" && !isAboutKinds && html`<${StillCounts} id=${id} kid=${kid} />`}<div><${Button} data-close onClick=${onClose}>${t("close")}<//></div>`}>
        <${Facts} items=${[[t("keys.who"), participantLabel(id)], [t("keys.thumbprint"), kid && thumbprint(kid)]]} />
        ${isAboutKinds && html`<${KindsField} form=${form} name="document_kinds" label=${t("field.document_kinds")} hint=${t("keys.kinds.hint")} optional />`}
        <${TextField} form=${form} name="reason" label=${t("field.reason")} hint=${t("form.lasting")} multiline maxLength=${200} />
      <//>
    <//>
  `;
}

function KeyTable({ keys, history, may, onAction }) {
  const reasonOf = (key) => history.find(({ id }) => id === key.statement)?.payload.reason;
  // A replacement only ends the old key's validity.
  const isReplaced = (key) =>
    keyState(key) === "expired" && history.some(({ payload }) => payload.replaces === key.kid);
  const status = (key) =>
    html`<${KeyStatus} state=${isReplaced(key) ? "replaced" : keyState(key)} />${reasonOf(key) && html`<span class="subline">${reasonText(reasonOf(key))}</span>`}`;
  const actions = (key) =>
    KEY_ACTIONS[keyState(key)]
      .filter(may)
      .map(
        (event) =>
          html`<${Button} small data-do=${event} onClick=${() => onAction({ event, kid: key.kid })}>${actionName(`registry.${event}`)}<//>`,
      );
  const ends = ({ state, valid_until_ms: ms }) =>
    state === "revoked" ? "—" : ms ? html`<${Time} ms=${ms} />` : t("keys.never");
  const columns = [
    { title: t("keys.thumbprint"), cell: ({ kid }) => html`<span class="mono">${thumbprint(kid)}</span>` },
    { title: t("declaration.status"), cell: status },
    {
      title: t("column.since"),
      cell: (key) =>
        html`<${EntryLink} id=${key.statement}><${Time} ms=${key.since_ms} /><//><span class="subline">${participantName(key.by)}</span>`,
    },
    { title: t("keys.ends"), cell: ends },
    { title: t("review.action"), type: "actions", cell: actions },
  ];
  return html`<${Card} id="keys" title=${t("nav.keys")} count=${keys.length} flush><${Table} plain label=${t("nav.keys")} columns=${columns} rows=${keys.toReversed()} /><//>`;
}

async function wholeHistory(id) {
  const history = [];
  for (let from = 0; from !== null;) {
    const view = await get(query(`v1/view/registry/${subjectPath(id)}`, { history_from: from }));
    history.push(...view.history);
    from = view.history_next;
  }
  return history.reverse();
}

function History({ id, history, keys, isComplete }) {
  const digitsOf = ({ payload }) => {
    const kid = payload.kid ?? keys.find(({ cose_key }) => cose_key === payload.key)?.kid;
    return kid && thumbprint(kid);
  };
  const columns = [
    {
      title: t("entry.time"),
      type: "time",
      value: (row) => row.block_time_ms,
      cell: (row) => html`<${EntryLink} id=${row.id}><${Time} ms=${row.block_time_ms} /><//>`,
    },
    { title: t("entry.kind"), value: ({ kind }) => eventName(kind) },
    { title: t("keys.thumbprint"), value: digitsOf },
    { title: t("field.reason"), value: ({ payload }) => payload.reason && reasonText(payload.reason) },
    { title: t("entry.by"), value: ({ iss }) => participantLabel(iss) },
  ];
  const more = !isComplete && html`<span>${t("list.incomplete", { n: history.length })}</span>`;
  return html`<${Card} id="history" title=${t("keys.history")} flush><${Table} label=${t("keys.history")} csv="key-history" columns=${columns} rows=${history.toReversed()} more=${more} loadAll=${() => wholeHistory(id)} /><//>`;
}

function ParticipantPage({ view: { record, history, history_next, possible, tasks }, caller }) {
  useKinds();
  const name = ledgerText(record.description ?? "") || record.description;
  const headline = participantHeadline({ tasks });
  const [action, setAction] = useState(/** @type {any} */ (null));
  const events = possible.filter(({ refused }) => !refused).map(({ kind }) => kind.split(".")[1]);
  const item = (event) =>
    WITH_REASON.includes(event)
      ? html`<button type="button" data-do=${event} onClick=${() => setAction({ event })}>${actionName(`registry.${event}`)}</button>`
      : html`<a href=${href("sign", `registry.${event}`, record.id)}>${actionName(`registry.${event}`)}</a>`;
  const others = events.filter(
    (event) =>
      !ELSEWHERE.includes(event) &&
      (!["assign_steps", "assign_post"].includes(event) || record.roles.includes("terminal")) &&
      (!["require_steps", "strike_basis"].includes(event) || record.roles.includes("customs.registrar")),
  );
  const hasWithdrawnKey = record.keys.some(({ state }) => state === "revoked" || state === "suspended");
  const isInDoubt = hasWithdrawnKey || record.notes?.some(({ result }) => result === "findings");
  const isAgency = record.roles.includes("agency");
  const kinds = record.document_kinds ?? [];
  const assign = html`<${Button} data-do="assign_kinds" onClick=${() => setAction({ event: "assign_kinds" })}>${actionName("registry.assign_kinds")}<//>`;
  const actions = html`
    ${isAgency && events.includes("assign_kinds") && assign}
    ${caller.seesAll && html`<${Button} icon="scroll-text" href=${query(href("log"), { signer: record.id })}>${t("log.signed_by_this")}<//>`}
    ${caller.seesAll && html`<${Button} id="relied-on" href=${href("reliance", record.id)}>${t("recall.reliance")}<//>`}
    ${others.length > 0 && html`<${Menu} label=${t("actions.other")}>${others.map(item)}<//>`}
  `;
  const facts = [
    [t("keys.roles"), rolesOf(record)],
    [t("field.document_kinds"), kinds.map(kindTitle).join(", ")],
    [t("field.steps"), record.steps?.map((each) => t(`value.steps.${each}`)).join(", ")],
    [t("network.side"), authorityName(record.authority)],
    [t("nav.post"), record.post && postName(record.post)],
    [
      t("participant.enrolled"),
      html`<${EntryLink} id=${record.enrolled.statement}><${Time} ms=${record.enrolled.time_ms} /><//>`,
    ],
  ];
  return html`
    <${Page} title=${name || record.id} subtitle=${name && record.id} actions=${actions} back=${caller.seesAll && { href: href("keys"), label: t("keys.title") }}>
      ${headline && html`<${Notice} tone="warning">${headline}<//>`}
      ${isAgency && !kinds.length && html`<${Notice} tone="warning">${t("certificate.no_kinds")}<//>`}
      ${caller.seesAll && isInDoubt && !headline && html`<${StillCounts} id=${record.id} />`}
      <${Card}><${Facts} columns items=${facts} /><//>
      ${caller.seesAll && html`<${ParticipantNotes} notes=${record.notes} tasks=${tasks} />`}
      <${KeyTable} keys=${record.keys} history=${history} may=${(event) => events.includes(event)} onAction=${setAction} />
      <${History} id=${record.id} history=${history} keys=${record.keys} isComplete=${history_next === null} />
      ${action && html`<${KeyAction} record=${record} ...${action} onClose=${() => setAction(null)} />`}
    <//>
  `;
}

export function Participant({ params, caller }) {
  const id = params.join("/");
  const result = useData(`v1/view/registry/${subjectPath(id)}`, { every_ms: 10_000 });
  if (result.data) return html`<${ParticipantPage} view=${result.data} caller=${caller} />`;
  return html`<${Page} title=${id}><${Loaded} result=${result} /><//>`;
}

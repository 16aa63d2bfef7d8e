// A registrar's decision on a new key: for a new participant, or for one that is enrolled already.

import { fromHex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { age, DAY_MS } from "../../core/format.js";
import { request as send, subjectPath } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { thumbprint } from "../../core/signing.js";
import { errorText } from "../../core/terms.js";
import {
  Button,
  Card,
  CheckboxesField,
  Dialog,
  Facts,
  html,
  Loaded,
  Notice,
  NumberField,
  RadioField,
  SignForm,
  Table,
  TextField,
  useAction,
  useForm,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { KindsField } from "../records/named-fields.js";
import { keyState, rolesOf } from "./key-states.js";
import { requireStepsIfDue, StepsRequirement, TerminalFields, terminalPayload } from "./terminals.js";

const DEFAULT_DAYS = 90;
const FIRMS = ["declarant", "carrier", "agency"];
const NAME_CHARS = 200;
const MAX_DAYS = 3_650;
const KEEP_ALL = "none";

const Digits = ({ request }) => html`<p class="key-digits digits">${thumbprint(request.thumbprint)}</p>`;
const keyFields = (request, days) => ({ key: fromHex(request.key), valid_until_ms: Date.now() + days * DAY_MS });

function KeyForm({ form, request, roles, onClose, children, ...signing }) {
  return html`
    <${SignForm} form=${form} ...${signing} done=${() => html`<div><${Button} data-close onClick=${onClose}>${t("close")}<//></div>`}>
      <${Notice} tone="warning">${t("keys.compare")}<//>
      <${Digits} request=${request} />
      <${Facts} items=${[[t("keys.who"), request.participant], [t("keys.gains"), rolesOf({ roles })]]} />
      ${request.privileged && html`<${Notice} tone="danger" role="alert">${t("keys.privileged", { role: rolesOf({ roles }) })}<//>`}
      ${children}
      <${NumberField} form=${form} name="days" label=${t("keys.days")} min=${1} max=${MAX_DAYS} />
    <//>
  `;
}

function NewParticipant({ request, onClose }) {
  const { participant, roles } = request;
  // The name stays on record, so that of a person is not proposed.
  const isFirm = roles.every((role) => FIRMS.includes(role));
  const isTerminal = roles.includes("terminal");
  const form = useForm(
    { days: DEFAULT_DAYS, description: (isFirm && request.description) || undefined },
    `registry.enrol/${participant}/${request.thumbprint}`,
  );
  const build = (values) => ({
    kind: "registry.enrol",
    subject: participant,
    payload: {
      ...keyFields(request, values.days),
      roles,
      description: values.description?.trim() || undefined,
      document_kinds: values.document_kinds,
      ...(isTerminal && terminalPayload(values)),
    },
    spelled: { key: html`<${Digits} request=${request} />` },
  });
  const ofTerminal = isTerminal && { review: () => html`<${StepsRequirement} />`, onSign: requireStepsIfDue };
  return html`
    <${KeyForm} form=${form} request=${request} roles=${roles} build=${build} ...${ofTerminal} onClose=${onClose}>
      <${TextField} form=${form} name="description" label=${t("keys.name")} hint=${t("form.lasting")} maxLength=${NAME_CHARS} optional />
      ${roles.includes("agency") && html`<${KindsField} form=${form} name="document_kinds" label=${t("field.document_kinds")} hint=${t("keys.kinds.hint")} />`}
      ${isTerminal && html`<${TerminalFields} form=${form} />`}
    <//>
  `;
}

/** The key gets the participant's roles, whichever its request names. */
function FurtherKey({ request, record, onClose }) {
  const listedDays = request.valid_until_ms && Math.ceil((request.valid_until_ms - Date.now()) / DAY_MS);
  const form = useForm({ days: listedDays ?? DEFAULT_DAYS });
  const remaining = record.keys.filter((key) => !["revoked", "expired"].includes(keyState(key)));
  const isSuspended = remaining.some(({ state }) => state === "suspended");
  const asksForOtherRoles = request.roles.toSorted().join() !== record.roles.toSorted().join();
  const choices = [
    ...remaining.map((key) => ({
      value: key.kid,
      label: t("keys.replace", { digits: thumbprint(key.kid) }),
      hint: word("key", keyState(key)),
    })),
    { value: KEEP_ALL, label: t("keys.keep_all") },
  ];
  const build = ({ days, replaces = KEEP_ALL }) => ({
    kind: "registry.rotate",
    subject: record.id,
    payload: {
      ...keyFields(request, days),
      ...(days === listedDays && { valid_until_ms: request.valid_until_ms }),
      replaces: replaces === KEEP_ALL ? undefined : fromHex(replaces),
    },
    spelled: {
      key: html`<${Digits} request=${request} />`,
      ...(replaces !== KEEP_ALL && { replaces: thumbprint(replaces) }),
    },
  });
  const review = () => html`<${Facts} items=${[[t("keys.gains"), rolesOf(record)]]} />`;
  return html`
    <${KeyForm} form=${form} request=${request} roles=${record.roles} build=${build} review=${review} onClose=${onClose}>
      ${asksForOtherRoles && html`<${Notice} tone="warning">${t("keys.other_roles", { role: rolesOf(request) })}<//>`}
      ${remaining.length === 0 && record.keys.some(({ state }) => state === "revoked") && html`<${Notice} tone="warning">${t("keys.were_revoked")}<//>`}
      ${isSuspended && html`<${CheckboxesField} form=${form} name="suspension" label=${t("keys.is_suspended")} options=${[{ value: true, label: t("keys.despite_suspension") }]} />`}
      ${remaining.length > 0 && html`<${RadioField} form=${form} name="replaces" label=${t("keys.which_ends")} options=${choices} />`}
    <//>
  `;
}

export function Approval({ request, onClose }) {
  const { participant, enrolled } = request;
  const result = useData(enrolled ? `v1/participants/${subjectPath(participant)}` : null, { every_ms: 2_000 });
  const further = ({ record }) => html`<${FurtherKey} request=${request} record=${record} onClose=${onClose} />`;
  return html`
    <${Dialog} title=${t(enrolled ? "registry.do.rotate" : "registry.do.enrol")} onClose=${onClose}>
      ${enrolled ? html`<${Loaded} result=${result}>${further}<//>` : html`<${NewParticipant} request=${request} onClose=${onClose} />`}
    <//>
  `;
}

export function EnrolmentRequests() {
  const { data, error, reload } = useData("v1/enrolments", { every_ms: 2_000 });
  const [chosen, setChosen] = useState(null);
  const declining = useAction(async (/** @type {any} */ row) => {
    await send(`v1/enrolments/${row.thumbprint}`, { method: "DELETE" });
    reload();
  });
  const decide = (row) => html`
    <${Button} small variant="primary" data-enrol=${row.participant} onClick=${() => setChosen(row)}>${t(row.enrolled ? "registry.do.rotate" : "registry.do.enrol")}<//>
    <${Button} small data-decline=${row.participant} onClick=${() => declining.run(row)}>${t("keys.decline")}<//>
  `;
  const columns = [
    {
      title: t("keys.who"),
      value: (row) => row.participant,
      cell: (row) => html`<strong>${row.participant}</strong><span class="subline">${row.description}</span>
        ${row.declined_before && html`<span class="subline text-danger">${t("keys.declined_before")}</span>`}`,
    },
    { title: t("keys.roles"), value: (row) => (row.enrolled ? t("keys.another") : rolesOf(row)) },
    {
      title: t("keys.thumbprint"),
      value: (row) => thumbprint(row.thumbprint),
      cell: (row) => html`<span class="mono">${thumbprint(row.thumbprint)}</span>`,
    },
    { title: t("column.lasts"), type: "time", value: (row) => row.since_ms, cell: (row) => age(row.since_ms) },
    { title: t("review.action"), type: "actions", cell: decide },
  ];
  const table = html`<${Card} id="requests" title=${t("keys.asked")} count=${data?.asked.length} flush><${Table} plain label=${t("keys.asked")} columns=${columns} rows=${data?.asked ?? []} rowKey=${(row) => row.thumbprint} rowTone=${() => "warning"} /><//>`;
  return html`
    ${!data && error && html`<${Loaded} result=${{ error }} />`}
    ${declining.error && html`<${Notice} tone="danger" role="alert">${errorText(declining.error)}<//>`}
    ${data?.asked.length > 0 && table}
    ${chosen && html`<${Approval} request=${chosen} onClose=${() => setChosen(null)} />`}
  `;
}

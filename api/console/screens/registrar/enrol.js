// Enrols devices by their public keys: many from a spreadsheet, or one from its key file.

import { hex, withBytes } from "../../core/bytes.js";
import { saveBlob, toCsv } from "../../core/files.js";
import { decimal, ownCountry, zonedDateTime } from "../../core/format.js";
import { GatewayError, query } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import { errorText } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  Facts,
  FileField,
  Form,
  FormError,
  html,
  messageSentence,
  Notice,
  Page,
  Payload,
  Review,
  SelectField,
  Stat,
  Table,
  TextField,
  useForm,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { PARTICIPANT_PATTERN } from "../lodging/form.js";
import { ListDrop, readList, signAll } from "../records/batch.js";
import { Approval } from "./approval.js";
import { rolesOf } from "./key-states.js";
import { requireStepsIfDue, StepsRequirement, TerminalFields, terminalPayload } from "./terminals.js";

const ROLES = ["truck", "eseal", "terminal", "carrier", "declarant", "auditor"];
const TONES = {
  new: "info",
  enrolled: "neutral",
  faulty: "danger",
  unconfirmed: "danger",
  signed: "warning",
  recorded: "warning",
  final: "success",
  refused: "danger",
  given_up: "danger",
};
const COLUMN_NAMES = {
  id: "enrol.id",
  key: "enrol.key",
  roles: "keys.roles",
  description: "field.description",
  valid_until: "field.valid_until",
  post: "terminal.place",
  steps: "field.steps",
};
const FIELD_OF_COLUMN = { id: "id", key: "file", roles: "role", post: "yard_place" };
const MAX_KEY_FILE_BYTES = 8_192;

const readParticipants = (body, role, encoding = "") => readList(query("v1/enrolment-lists", { role, encoding }), body);
const enrolmentOf = ({ id, payload }) => ({ kind: "registry.enrol", subject: id, payload: withBytes(payload) });
const hasOtherKey = (row) => row.problem_messages?.key?.code === "enrol_list.other_key";
const isTerminal = ({ payload }) => payload.roles.includes("terminal");

function AddKey({ row: { id, kid, payload, privileged } }) {
  const [isOpen, setOpen] = useState(false);
  const request = {
    participant: id,
    key: payload.key.hex,
    thumbprint: kid,
    roles: payload.roles,
    enrolled: true,
    privileged,
    valid_until_ms: payload.valid_until_ms,
  };
  return html`
    <div><${Button} small data-add-key=${id} onClick=${() => setOpen(true)}>${t("registry.do.rotate")}<//></div>
    ${isOpen && html`<${Approval} request=${request} onClose=${() => setOpen(false)} />`}
  `;
}

function OneKey({ form, onRows }) {
  const read = async ({ id, role, file, ...others }) => {
    const bytes = new Uint8Array(await file.slice(0, MAX_KEY_FILE_BYTES).arrayBuffer());
    const text = new TextDecoder().decode(bytes);
    // In UTF-16, zero bytes stand between the letters.
    if (text.replaceAll("\0", "").includes("PRIVATE")) {
      form.set("file", undefined); // which also takes it out of the draft
      throw new FormError(t("enrol.private"), "file");
    }
    // A .pub file is binary; any other form of a key is text.
    const key = /^[\s!-~]+$/.test(text) ? text.replace(/-----[A-Z ]+-----|\s/g, "") : hex(bytes);
    const terminal = role === "terminal" ? terminalPayload(/** @type {any} */ (others)) : undefined;
    const list = toCsv([
      ["id", "key", "steps", "post"],
      [id, key, terminal?.steps.join(" ") ?? "", terminal?.post ?? ""],
    ]);
    const [row] = await readParticipants(list, role).catch((error) => {
      throw error instanceof GatewayError ? new FormError(errorText(error)) : error;
    });
    // The user has no list to correct, so the form stays open and marks the field.
    const [column] = Object.keys(row.problems);
    if (column && !hasOtherKey(row)) {
      const problem = messageSentence(row.problem_messages?.[column], row.problems[column]);
      throw new FormError(problem, FIELD_OF_COLUMN[column]);
    }
    onRows([row]);
  };
  return html`
    <${Form} form=${form} onSubmit=${read}>
      <${TextField} form=${form} name="id" label=${t("enrol.id")} pattern=${PARTICIPANT_PATTERN} hint=${t("form.example", { text: exampleId() })} />
      <${SelectField} form=${form} name="role" label=${t("field.role")} options=${ROLES.map((value) => ({ value, label: word("role", value) }))} />
      ${form.get("role") === "terminal" && html`<${TerminalFields} form=${form} />`}
      <${FileField} form=${form} name="file" label=${t("enrol.key")} hint=${t("enrol.key.hint")} />
      <div><${Button} type="submit">${t("enrol.check")}<//></div>
    <//>
  `;
}

const exampleId = () => `${ownCountry().toLowerCase()}/truck/t-201`;

function Start({ form, onRows }) {
  const headings = ["id", "key", "roles", "description", "valid_until", "steps", "post"].map((name) =>
    t(`enrol.heading.${name}`),
  );
  const [id, key, ...optional] = headings;
  const template = () =>
    saveBlob(
      new Blob([toCsv([headings, [exampleId(), "", "truck", "", "", "", ""]])], { type: "text/csv" }),
      "participants.csv",
    );
  return html`
    <div class="split">
      <${Card} title=${t("enrol.many")} actions=${html`<${Button} small variant="quiet" icon="download" onClick=${template}>${t("enrol.template")}<//>`}>
        <${ListDrop} onFile=${async (file, encoding) => onRows(await readParticipants(file, "truck", encoding))}>
          <${Facts} items=${[[id, t("form.example", { text: exampleId() })], [key, t("enrol.key.column")], [optional.join(", "), t("enrol.optional_columns")]]} />
        <//>
      <//>
      <${Card} title=${t("enrol.one")}><${OneKey} form=${form} onRows=${onRows} /><//>
    </div>
  `;
}

/** Has every field of a row's payload that has no column, so that the review hides none. */
function Participant({ id, payload: { key: _key, roles: _roles, valid_until_ms: _until, description, ...others } }) {
  return html`
    <strong class="nowrap">${id || "—"}</strong><span class="subline">${description}</span>
    <${Payload} value=${others} contract="registry" />
  `;
}

export function Rows({ rows }) {
  const faults = ({ problems, problem_messages: messages }) =>
    Object.entries(problems).map(([column, text]) => [
      t("enrol.check_column", { what: t(COLUMN_NAMES[column] ?? column) }),
      messageSentence(messages?.[column], text),
    ]);
  const status = (row) => html`
    <${Badge} tone=${TONES[row.status]}>${t(`enrol.status.${row.status}`)}<//>
    ${faults(row).map(([what, text]) => html`<span class="subline text-danger">${what}</span><span class="subline">${text}</span>`)}
    ${hasOtherKey(row) && html`<${AddKey} row=${row} />`}
    ${row.failure && html`<span class="subline text-danger">${row.failure}</span>`}
  `;
  const columns = [
    {
      title: t("keys.who"),
      value: ({ id }) => id,
      cell: ({ id, payload }) => html`<${Participant} id=${id} payload=${payload} />`,
    },
    { title: t("enrol.row"), type: "number", value: ({ row }) => row },
    { title: t("keys.roles"), value: ({ payload }) => rolesOf(payload) },
    { title: t("keys.thumbprint"), value: ({ kid }) => kid && thumbprint(kid) },
    {
      title: t("keys.ends"),
      type: "time",
      value: ({ payload }) => payload.valid_until_ms,
      cell: ({ payload }) =>
        html`<span class="nowrap">${zonedDateTime(payload.valid_until_ms) || t("keys.never")}</span>`,
    },
    {
      title: t("declaration.status"),
      value: (row) => [t(`enrol.status.${row.status}`), ...faults(row).flat(), row.failure].filter(Boolean).join(". "),
      cell: status,
    },
  ];
  const isBad = (row) => TONES[row.status] === "danger" || (row.privileged && row.status === "new");
  const ordered = rows.toSorted((one, other) => Number(isBad(other)) - Number(isBad(one)));
  return html`<${Card} flush><${Table} label=${t("enrol.title")} csv="enrolment" columns=${columns} rows=${ordered} pageSize=${20} rowKey=${({ row }) => row} rowTone=${(row) => isBad(row) && "danger"} /><//>`;
}

/** A list may come from a carrier, so a privileged role is enrolled only after the check that any request gets. */
function Privileged({ rows, confirmed, onChange }) {
  const confirmation = ({ row, id, kid, payload }) => html`
    <div class="card-section stack">
      <${Facts} columns items=${[
        [t("enrol.row"), row],
        [t("field.steps"), payload.steps?.map((each) => t(`value.steps.${each}`)).join(", ")],
        [t("terminal.place"), payload.post],
        [t("keys.who"), html`<strong>${id}</strong><span class="subline">${payload.description}</span>`],
        [t("keys.roles"), html`<${Badge} tone="danger">${rolesOf(payload)}<//>`],
        [t("keys.ends"), zonedDateTime(payload.valid_until_ms) || t("keys.never")],
      ]} />
      <p class="key-digits digits">${thumbprint(kid)}</p>
      <label class="choice alone">
        <input type="checkbox" data-confirm=${id} checked=${confirmed.includes(row)}
          onChange=${({ target }) => onChange(target.checked ? [...confirmed, row] : confirmed.filter((each) => each !== row))} />
        <span>${t("enrol.privileged.confirm", { name: id, role: rolesOf(payload) })}</span>
      </label>
    </div>
  `;
  return html`
    <${Card} id="privileged" flush title=${t("enrol.privileged")} count=${rows.length}>
      <div class="card-section"><${Notice} tone="danger" role="alert">${t("enrol.privileged.about")}<//></div>
      ${rows.map(confirmation)}
    <//>
  `;
}

function Batch({ rows: listed, onSigned, onBack }) {
  const [confirmed, setConfirmed] = useState(/** @type {number[]} */ ([]));
  const privileged = listed.filter((each) => each.privileged && each.status === "new");
  const rows = listed.map((each) =>
    privileged.includes(each) && !confirmed.includes(each.row) ? { ...each, status: "unconfirmed" } : each,
  );
  const [isReviewed, setReviewed] = useState(false);
  const [signed, setSigned] = useState(/** @type {Map<any, any> | null} */ (null));
  const fresh = rows.filter(({ status }) => status === "new");
  const hasTerminal = fresh.some(isTerminal);
  const sign = async () => {
    if (hasTerminal) await requireStepsIfDue();
    await signAll(fresh, enrolmentOf, setSigned);
    await onSigned();
  };
  if (isReviewed && !signed) {
    const byRole = [...Map.groupBy(fresh, ({ payload }) => rolesOf(payload))].map(([role, group]) => [
      role,
      decimal(group.length),
    ]);
    return html`
      <${Review} action=${t("enrol.sign", { n: fresh.length })} onSign=${sign} onBack=${() => setReviewed(false)}><${Facts} items=${byRole} />${hasTerminal && html`<${StepsRequirement} />`}<${Rows} rows=${fresh} /><//>
    `;
  }
  const shown = rows.map((row) => ({ ...row, ...signed?.get(row) }));
  const count = (...states) => shown.filter(({ status }) => states.includes(status)).length;
  const failed = count("faulty", "refused", "given_up");
  return html`
    <div class="stats" role="status">
      ${signed ? html`<${Stat} label=${t("enrol.status.final")} tone="success" value="${count("final")} / ${fresh.length}" />` : html`<${Stat} label=${t("enrol.status.new")} value=${fresh.length} />`}
      <${Stat} label=${t("enrol.status.enrolled")} value=${count("enrolled")} />
      <${Stat} label=${t("enrol.status.faulty")} value=${failed} tone=${failed ? "danger" : undefined} />
    </div>
    ${!signed && failed > 0 && html`<${Notice} tone="warning">${t("enrol.faulty_skipped")}<//>`}
    ${!signed && privileged.length > 0 && html`<${Privileged} rows=${privileged} confirmed=${confirmed} onChange=${setConfirmed} />`}
    <div class="actions">
      ${signed ? html`<${Button} variant="primary" href=${href("keys")}>${t("keys.title")}<//>` : html`<${Button} variant="primary" data-review disabled=${!fresh.length} onClick=${() => setReviewed(true)}>${t("review.open")}<//>`}
      <${Button} data-again onClick=${onBack}>${t("enrol.another")}<//>
    </div>
    <${Rows} rows=${shown} />
  `;
}

export function Enrol() {
  const form = useForm({ role: "truck" }, "registry.enrol/form");
  const { rows, role } = form.values;
  const content = rows
    ? html`<${Batch} rows=${rows} onSigned=${() => form.discard()} onBack=${() => form.replace({ role })} />`
    : html`<${Start} form=${form} onRows=${(read) => form.set("rows", read)} />`;
  return html`
    <${Page} title=${t("enrol.title")} subtitle=${t("enrol.about")} back=${{ href: href("keys"), label: t("keys.title") }}>
      ${form.isReady && content}
    <//>
  `;
}

// Lists what relied on a signer, and recalls the chosen crossings or adds them to a recall.

import { useData } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { subjectPath, query as withQuery } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { href, navigate, setQuery } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import { eventName } from "../../core/terms.js";
import {
  Button,
  Card,
  CheckboxField,
  Empty,
  Facts,
  Form,
  FormError,
  html,
  Loaded,
  Notice,
  Page,
  Table,
  TextField,
  useForm,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { PeriodPicker, periodOf, timesOf } from "../../ui/period.js";
import { useRef, useState } from "../../vendor/hooks.js";
import { BatchReview, choiceOf, crossingColumns, Incomplete, periodText } from "./parts.js";
import { loadRecall, loadReliance, openRecall, takeStep } from "./steps.js";

const DEFAULT_DAYS = 7;
const mrnsOf = (rows) => rows.map(({ mrn }) => mrn);
const isUnconfirmed = (row) => row.other_side !== "same";
const massColumn = (side) => ({
  title: t(`recall.mass.${side}`),
  type: "number",
  value: (row) => row[`${side}_g`] && row[`${side}_g`] / 1000,
});

function groundsText({ grounds }) {
  const text = ({ through, subject, event }) =>
    eventName(`${through}.${event}`) + (through === "escort" ? "" : ` (${subject})`);
  return [...new Set(grounds.map(text))].join("; ");
}

function RecallReview({ form, list, rows, leftOut, reason, starting, recall, onBack }) {
  const maySuspend = !recall && starting.suspension !== "impossible";
  const opening = useRef(null);
  const underWay = rows.filter((row) => row.under_way);
  const gone = underWay.filter((row) => row.left_side === starting.side);
  const signAll = async (onProgress) => {
    // A draft may have a tick that is no longer offered.
    const hold = underWay.length > 0 && Boolean(form.get("hold"));
    const id = recall?.id ?? (await openRecall({ ...list, hold }, reason, maySuspend && form.get("suspend"), opening));
    await takeStep(id, { step: recall ? "resume" : "start", hold }, list.chosen, onProgress);
    await form.discard();
    navigate(href("recall", id));
  };
  const holding = recall?.list.hold
    ? html`<p>${t("recall.with_holds")}</p>`
    : html`<${CheckboxField} form=${form} name="hold" label=${t("recall.hold")} />`;
  const facts = [
    [t("keys.who"), participantLabel(list.signer)],
    [t("keys.thumbprint"), list.kid && thumbprint(list.kid)],
    [t("period"), periodText(list)],
    [t("field.reason"), reason],
    [t("recall.chosen"), decimal(rows.length)],
    [t("recall.left_out"), decimal(leftOut)],
    [t("recall.under_way"), decimal(underWay.length - gone.length)],
    [t("recall.gone"), gone.map((row) => vehicleName(row.vehicle) || row.mrn).join(", ")],
  ];
  return html`
    <${BatchReview} danger action=${t("recall.do")} rows=${rows} onSign=${signAll} onBack=${onBack}>
      <${Facts} items=${facts} />
      ${list.incomplete && html`<${Incomplete} />`}
      <${Notice} tone="warning">${t("recall.effect")}<//>
      ${underWay.length > 0 && holding}
      ${maySuspend && html`<${CheckboxField} form=${form} name="suspend" label=${t("recall.suspend")} hint=${t("recall.suspend.hint")} />`}
    <//>
  `;
}

function Choice({ scope, reliance: { crossings, incomplete, starting }, recall, caller }) {
  const form = useForm(
    { suspend: starting.suspension === "advised" },
    `registry.note/${scope.signer}/${withQuery(recall?.id ?? "recall", scope)}`,
  );
  // The review keeps its own rows, so that a refresh cannot change what is signed.
  const [reviewed, setReviewed] = useState(/** @type {any} */ (null));
  const recalled = new Set(mrnsOf(recall?.crossings ?? []));
  const leftOut = new Set(recall?.list.left_out);
  const rows = crossings.filter(({ mrn }) => !recalled.has(mrn));
  const { chosen, column, buttons } = choiceOf(form, rows, (row) => isUnconfirmed(row) && !leftOut.has(row.mrn));
  if (reviewed)
    return html`<${RecallReview} ...${reviewed} starting=${starting} recall=${recall} form=${form} onBack=${() => setReviewed(null)} />`;
  const isOwn = !recall || (recall.open && recall.authority === caller.authority);
  const mayRecall = caller.isOfficer && isOwn && rows.length > 0;
  const review = ({ reason }) => {
    if (!chosen.length) throw new FormError(t("recall.none_chosen"));
    const ticked = new Set(chosen);
    const left_out = mrnsOf(rows.filter((row) => isUnconfirmed(row) && !ticked.has(row)));
    const list = { ...scope, chosen: mrnsOf(chosen), left_out, incomplete };
    setReviewed({ list, rows: chosen, leftOut: rows.length - chosen.length, reason: recall?.reason ?? reason });
  };
  const columns = [
    mayRecall && column,
    ...crossingColumns(),
    { title: t("recall.grounds"), value: groundsText },
    massColumn("departure"),
    massColumn("destination"),
    { title: t("recall.other_side"), value: (row) => t(`recall.other_side.${row.other_side}`) },
  ];
  const decision = html`
    <${Card}>
      <${Form} form=${form} onSubmit=${review}>
        <p class="muted">${t("recall.choice", { n: decimal(chosen.length), total: decimal(rows.length) })}</p>
        ${!recall && html`<${TextField} form=${form} name="reason" label=${t("field.reason")} hint=${t("form.lasting")} multiline maxLength=${200} />`}
        <div class="actions"><${Button} type="submit" variant="primary" data-review>${t("recall.do")}…<//></div>
      <//>
    <//>
  `;
  return html`
    ${incomplete && html`<${Incomplete} />`}
    <${Card} id="reliance" flush title=${t("unaided.crossings")} count=${rows.length} actions=${mayRecall && buttons}>
      <${Table} label=${t("recall.reliance")} csv=${incomplete ? "reliance-incomplete" : "reliance"} columns=${columns} rows=${rows}
        pageSize=${10} rowKey=${(row) => row.mrn} empty=${html`<${Empty} title=${t("recall.empty")} />`} />
      <p class="card-note">${t("recall.not_followed")}</p>
    <//>
    ${mayRecall && decision}
  `;
}

function Crossings({ scope, recall, caller }) {
  const key = withQuery("reliance", scope);
  const choice = (reliance) =>
    html`<${Choice} key=${key} scope=${scope} reliance=${reliance} recall=${recall} caller=${caller} />`;
  return html`<${Loaded} result=${useData(key, { load: () => loadReliance(scope) })}>${choice}<//>`;
}

export function Reliance({ params, query, caller }) {
  const signer = params.join("/");
  const period = periodOf(query, DEFAULT_DAYS);
  const kid = query.kid ?? "";
  const { keys = [], notes = [] } = useData(`v1/view/registry/${subjectPath(signer)}`).data?.record ?? {};
  const recallNotice = ({ statement, note }) =>
    html`<${Notice} title=${t("recall.open")} action=${html`<${Button} small href=${href("recall", statement)}>${t("help.open")}<//>`}>${note}<//>`;
  return html`
    <${Page} title=${t("recall.reliance")} subtitle=${t("recall.reliance.about")} back=${{ href: href("participant", signer), label: participantLabel(signer) }}>
      ${notes.filter((note) => note.role === "recall" && note.pending).map(recallNotice)}
      <div class="filters">
        <${PeriodPicker} period=${period} />
        <select name="kid" aria-label=${t("nav.keys")} value=${kid} onChange=${({ target }) => setQuery({ kid: target.value })}>
          <option value="">${t("recall.any_key")}</option>
          ${keys.map((key) => html`<option value=${key.kid}>${thumbprint(key.kid)}</option>`)}
        </select>
      </div>
      <${Crossings} scope=${{ signer, kid, ...timesOf(period) }} caller=${caller} />
    <//>
  `;
}

export function AddToRecall({ params: [id], caller }) {
  const body = (recall) => {
    if (!recall.list) return html`<${Notice} tone="warning">${t("recall.no_list")}<//>`;
    return html`<${Crossings} scope=${recall.scope} recall=${recall} caller=${caller} />`;
  };
  return html`
    <${Page} title=${t("recall.add")} back=${{ href: href("recall", id), label: t("recall.title") }}>
      <${Loaded} result=${useData(`recall/${id}`, { load: () => loadRecall(id) })}>${body}<//>
    <//>
  `;
}

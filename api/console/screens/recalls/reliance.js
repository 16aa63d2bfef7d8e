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
import { PeriodPicker, periodOf, timesOf } from "../../ui/period.js";
import { useRef, useState } from "../../vendor/hooks.js";
import { BatchReview, crossingColumns, Incomplete, periodText, useChoice } from "./parts.js";
import { holdTrucks, loadRecall, loadReliance, recallCrossings, sendNote, signOpening } from "./procedure.js";

const DEFAULT_DAYS = 7;
const mrnsOf = (rows) => rows.map(({ mrn }) => mrn);

function groundsText({ grounds }) {
  const text = ({ through, subject, event }) =>
    eventName(`${through}.${event}`) + (through === "escort" ? "" : ` (${subject})`);
  return [...new Set(grounds.map(text))].join("; ");
}

function RecallReview({ list, rows, reason, recall, onBack }) {
  const form = useForm({ hold: Boolean(recall?.list.hold) });
  const opening = useRef(/** @type {any} */ (null));
  const underWay = rows.filter((row) => row.under_way).length;
  const signAll = async (onProgress) => {
    if (!recall) {
      opening.current ??= await signOpening({ ...list, hold: Boolean(form.get("hold")) }, reason);
      await sendNote(opening.current);
    }
    const { id } = recall ?? opening.current;
    // Holds are the more urgent, but one that fails must not stop the recall.
    await holdTrucks(id, form.get("hold") ? rows : []).finally(() => recallCrossings(id, list.chosen, onProgress));
    navigate(href("recall", id));
  };
  // Once the recall is signed, going back to the list would lead to a second one.
  const back = () => (opening.current ? navigate(href("participant", list.signer)) : onBack());
  const facts = [
    [t("keys.who"), participantLabel(list.signer)],
    [t("keys.thumbprint"), list.kid && thumbprint(list.kid)],
    [t("period"), periodText(list)],
    [t("field.reason"), reason],
    [t("recall.chosen"), decimal(rows.length)],
    [t("recall.left_out"), decimal(list.left_out.length)],
    [t("recall.under_way"), decimal(underWay)],
  ];
  return html`
    <${BatchReview} danger action=${t("recall.do")} rows=${rows} onSign=${signAll} onBack=${back}>
      <${Facts} items=${facts} />
      ${list.incomplete && html`<${Incomplete} />`}
      <${Notice} tone="warning">${t("recall.effect")}<//>
      ${underWay > 0 && html`<${CheckboxField} form=${form} name="hold" label=${t("recall.hold")} />`}
    <//>
  `;
}

function Choice({ scope, reliance: { crossings, incomplete }, recall, caller }) {
  const form = useForm({});
  // The review keeps its own rows, so that a refresh cannot change what is signed.
  const [reviewed, setReviewed] = useState(/** @type {any} */ (null));
  const recalled = new Set(mrnsOf(recall?.crossings ?? []));
  const leftOut = new Set(recall?.list.left_out);
  const rows = crossings.filter(({ mrn }) => !recalled.has(mrn));
  const { chosen, column, buttons } = useChoice(rows, (row) => row.other_side !== "same" && !leftOut.has(row.mrn));
  if (reviewed) return html`<${RecallReview} ...${reviewed} recall=${recall} onBack=${() => setReviewed(null)} />`;
  const isOwn = !recall || (recall.open && recall.authority === caller.authority);
  const mayRecall = caller.isOfficer && isOwn && rows.length > 0;
  const review = ({ reason }) => {
    if (!chosen.length) throw new FormError(t("recall.none_chosen"));
    const ticked = new Set(chosen);
    const left_out = mrnsOf(rows.filter((row) => !ticked.has(row)));
    const list = { ...scope, chosen: mrnsOf(chosen), left_out, incomplete };
    setReviewed({ list, rows: chosen, reason: recall?.reason ?? reason });
  };
  const columns = [
    mayRecall && column,
    ...crossingColumns(),
    { title: t("recall.grounds"), value: groundsText },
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
  const openRecall = ({ statement, note }) =>
    html`<${Notice} title=${t("recall.open")} action=${html`<${Button} small href=${href("recall", statement)}>${t("help.open")}<//>`}>${note}<//>`;
  return html`
    <${Page} title=${t("recall.reliance")} subtitle=${t("recall.reliance.about")} back=${{ href: href("participant", signer), label: participantLabel(signer) }}>
      ${notes.filter((note) => note.role === "recall" && note.pending).map(openRecall)}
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
    const { kid, from_ms, until_ms } = recall.list;
    return html`<${Crossings} scope=${{ signer: recall.signer, kid, from_ms, until_ms }} recall=${recall} caller=${caller} />`;
  };
  return html`
    <${Page} title=${t("recall.add")} back=${{ href: href("recall", id), label: t("recall.title") }}>
      <${Loaded} result=${useData(`recall/${id}`, { load: () => loadRecall(id) })}>${body}<//>
    <//>
  `;
}

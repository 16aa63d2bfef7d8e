// Requests for trips: a carrier follows or withdraws its own, and an officer plans or declines them.

import { preload, useSource } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { getAll, ifRefused, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantLabel, participantName } from "../../core/names.js";
import { chosenPost, usePost, withPost } from "../../core/post.js";
import { referenceOf } from "../../core/request-id.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import {
  Badge,
  Button,
  Card,
  Empty,
  html,
  Loaded,
  messageText,
  Notice,
  Page,
  Payload,
  RecordLink,
  stateName,
  Table,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { PostPicker } from "../../ui/post.js";

const RECENT_REQUESTS = 200;
const TONES = { requested: "info", planned: "success", declined: "danger" };

/** A request is answered by a plan, which is a statement about another record. */
export function PlanButton({ view: { record }, small, variant = "primary" }) {
  const { caller } = session.value;
  if (record.state !== "requested" || !caller?.isOfficer || record.departure !== caller.authority) return null;
  const address = query(href("plan"), { request: record.subject });
  return html`<div class="decisions"><${Button} small=${small} variant=${variant} data-plan href=${address}>${t("movement.do.plan")}<//></div>`;
}

/** Why the connector has not planned a request, and who can act. */
export function NotPlanned({ reason }) {
  if (!reason) return null;
  return html`<${Notice} tone="warning" title=${messageText(reason, reason.text)}>${reason.detail}<//>`;
}

function RequestState({ record, not_planned: reason }) {
  return html`
    <${Badge} tone=${TONES[record.state]}>${stateName("trip", record.state)}<//>
    ${reason && html`<div class="small muted">${messageText(reason, reason.text)}</div>`}
  `;
}

export function RequestBody({ view: { record, not_planned } }) {
  const { carrier, terms, state, due_s, mrn, reason } = record;
  const shown = { carrier, ...terms, vehicle: vehicleName(terms.vehicle), mrn, reason };
  const lapse = state === "requested" && due_s && t("request.lapses", { time: dateTime(due_s * 1000) });
  return html`
    <${NotPlanned} reason=${not_planned} />
    <${Card} id="details" title=${t("record.details")}>
      <div class="stack"><${Payload} value=${shown} />${lapse && html`<p class="small muted">${lapse}</p>`}</div>
    <//>
  `;
}

function Actions({ request, caller }) {
  const { subject, state, departure, mrn } = request;
  if (mrn) return html`<${Button} small href=${href("movement", mrn)}>${t("plan.open")}<//>`;
  if (state !== "requested") return null;
  const generic = (kind) =>
    html`<${Button} small href=${href("sign", `trip.${kind}`, subject)}>${t(`trip.do.${kind}`)}<//>`;
  if (!caller.seesAll) return generic("withdraw");
  const mayDecide = caller.isOfficer && departure === caller.authority;
  return mayDecide && html`${generic("decline")}<${PlanButton} small view=${{ record: request }} />`;
}

// A network whose authorities have not agreed on the contract has no requests.
export const loadRequests = (post, limit) => getAll("v1/records/trip", "records", { post }, limit).catch(ifRefused([]));
const requestsSource = (post) => ({
  key: query("requests", { post }),
  load: () => loadRequests(post, RECENT_REQUESTS),
});

export const preloadRequests = () => preload(requestsSource(chosenPost.value));

export function Requests({ caller }) {
  const post = usePost();
  const result = useSource(requestsSource(post), 4_000);
  const vehicle = ({ subject, record }) =>
    html`<${RecordLink} contract="trip" subject=${subject}>${vehicleName(record.terms.vehicle)}<//><span class="subline mono">${referenceOf(subject)}</span>`;
  const columns = [
    { title: t("movement.vehicle"), value: ({ record }) => vehicleName(record.terms.vehicle), cell: vehicle },
    { title: t("request.reference"), value: ({ subject }) => referenceOf(subject), exportOnly: true },
    {
      title: t("declaration.status"),
      value: ({ record }) => stateName("trip", record.state),
      cell: RequestState,
    },
    { title: t("plan.load"), value: ({ record }) => record.terms.declarations?.join(", ") ?? t("plan.empty") },
    { title: t("field.note"), value: ({ record }) => record.terms.note },
    caller.seesAll && {
      title: t("role.carrier"),
      value: ({ record }) => participantLabel(record.carrier),
      cell: ({ record }) => participantName(record.carrier),
    },
    { title: t("field.wanted_ms"), type: "time", value: ({ record }) => record.terms.wanted_ms },
    { title: t("requests.changed"), type: "time", value: ({ since_ms }) => since_ms, exportOnly: caller.isOfficer },
    {
      title: t("review.action"),
      type: "actions",
      cell: ({ record }) => html`<${Actions} request=${record} caller=${caller} />`,
    },
  ];
  const add =
    caller.isCarrier &&
    html`<${Button} variant="primary" icon="plus" href=${href("request")}>${t("trip.do.request")}<//>`;
  const empty = html`<${Empty} icon="send" title=${t("requests.empty")}>${t("request.about")}<//>`;
  const more = (rows) =>
    rows.length >= RECENT_REQUESTS && html`<span>${t("list.incomplete", { n: rows.length })}</span>`;
  return html`
    <${Page} title=${t("requests.title")} actions=${html`<${PostPicker} />${add}`}>
      <${Loaded} result=${result}>
        ${(rows) => html`<${Card} flush><${Table} keepsPlace label=${t("requests.title")} csv=${withPost("requests")} loadAll=${() => getAll("v1/records/trip", "records", { post })} columns=${columns} rows=${rows} rowKey=${({ subject }) => subject} empty=${empty} more=${more(rows)} /><//>`}
      <//>
    <//>
  `;
}

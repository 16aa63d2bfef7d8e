// The trucks of an export, each with its imports, its verdict, and the button that refuses or frees its goods.

import { RELEASED_STATES, RELEASING, RETURN_CODE } from "../../../verify/tables.js";
import { recall, useData, useSource } from "../../core/data.js";
import { getAll } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { Badge, Button, Card, ErrorNotice, html, RecordLink, Status, stateName, Table } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useState } from "../../vendor/hooks.js";
import { matches, tripColumns } from "../fleet/trips.js";
import { ListedVerdict } from "../movement/verdict.js";
import { actionHref, offerOf } from "../records/profiles.js";
import { allImports, importsOfTruck, isCancelled, refusalsOf, refusedTrucks } from "./import-steps.js";

const REFRESH_MS = 15_000;
export const TRUCKS_PER_PAGE = 10;
const BEFORE_DEPARTURE = ["planned", "loaded", "sealed", "refused"];

/** Every truck of an export, the oldest first, without plans that were given up. */
export const trucksSource = (ucr) => ({
  key: `trucks-of/${ucr}`,
  load: async () => {
    const trips = await getAll("v1/trips", "trips", { ucr, verdicts: false });
    return trips.filter(({ state }) => state !== "refused").reverse();
  },
});

export const useTrucks = (ucr) => useSource(trucksSource(ucr));

/** A truck's plate, once the export's trucks have loaded. */
export const plateOf = (ucr, mrn) =>
  vehicleName(recall(trucksSource(ucr).key)?.find((each) => each.mrn === mrn)?.vehicle ?? "");

/** One plate can make several trips of a lot, so a decision shows the movement's number too. */
export const truckLabel = (ucr, mrn) => [plateOf(ucr, mrn).replaceAll(" ", "\u00a0"), mrn].filter(Boolean).join(" · ");

export const isOffered = (view, event) => Boolean(offerOf(view, event)) && !offerOf(view, event).refused;

/** Whether the user may refuse a truck's goods. Until an export has an import, the only step offered is to record one. */
function mayRefuse(view) {
  if (!view) return false;
  return isOffered(view, "assign_import") || (!isOffered(view, "cancel_import") && isOffered(view, "declare_import"));
}

/** The ledger calls every approval a release, which only some procedures are. */
export const isOnlyApproved = ({ state, procedure }) =>
  Boolean(procedure) && RELEASED_STATES.includes(state) && !RELEASING.includes(procedure.kind);

/** A cancellation erases the procedure, but keeps this code. */
export const isForDisposal = (declared) =>
  isCancelled(declared) && declared.receipt?.code === RETURN_CODE && declared.movements?.length > 0;

function ProcedureStatus({ declared }) {
  const { state, procedure } = declared;
  const approved = html`<${Badge} tone=${procedure.awaits_answer ? "warning" : "neutral"}>${t("imports.procedure.approved")}<//>`;
  return html`
    ${isOnlyApproved(declared) ? approved : html`<${Status} of="import" state=${state} />`}
    <span class="subline" data-procedure=${procedure.kind}>${t(`imports.procedure.${procedure.kind}`)}</span>
  `;
}

export function ImportStatus({ declared }) {
  if (declared.procedure) return html`<${ProcedureStatus} declared=${declared} />`;
  const isRefusal = isCancelled(declared) && declared.movements?.length > 0;
  if (!isRefusal) return html`<${Status} of="import" state=${declared.state} />`;
  const disposal = isForDisposal(declared) && html`<span class="subline">${t("imports.procedure.refusal")}</span>`;
  return html`<${Badge} tone="danger">${t("refusal.refused")}<//>${disposal}`;
}

function ImportsOfTruck({ record, mrn }) {
  const imports = importsOfTruck(record, mrn);
  const line = (declared) =>
    html`<div><${ImportStatus} declared=${declared} /><span class="subline mono">${declared.number}</span></div>`;
  if (imports.length) return imports.map(line);
  // Only bad news needs its trucks, so most imports name none.
  const unnamed = allImports(record).filter(({ movements }) => !movements);
  if (unnamed.length === 1) return html`${line(unnamed[0])}<span class="subline">${t("refusal.names_no_truck")}</span>`;
  return html`<span class="muted">${unnamed.length ? t("refusal.not_named") : stateName("import", "none")}</span>`;
}

export function RefusalButton({ record, mrn }) {
  const isRefused = refusalsOf(record, mrn).length > 0;
  const task = isRefused ? "free" : "refuse";
  const refusal = allImports(record).length ? "declaration.cancel_import" : "declaration.declare_import";
  const kind = isRefused ? "declaration.assign_import" : refusal;
  return html`<${Button} small data-task=${task} href=${href("sign", kind, record.ucr, `${task}:${mrn}`)}>${t(`task.${task}`)}<//>`;
}

export const TruckFilter = ({ text, onText }) => html`
  <input type="search" name="truck-filter" value=${text} aria-label=${t("refusal.find_truck")} placeholder=${t("refusal.find_truck")}
    onInput=${({ target }) => onText(target.value)} onKeyDown=${(event) => event.key === "Enter" && event.preventDefault()} />
`;

/** On a declaration's page. Refused trucks come first, so that a long lot cannot hide one. */
export function Trucks({ view }) {
  const { record } = view;
  const { data: trucks = [], error } = useSource(trucksSource(record.ucr), REFRESH_MS);
  const [text, setText] = useState("");
  if (!trucks.length) return record.consignment && html`<${ErrorNotice} error=${error} />`;
  const refused = new Set(refusedTrucks(record));
  const rows = trucks
    .filter((trip) => matches(trip, text))
    .sort((one, other) => Number(refused.has(other.mrn)) - Number(refused.has(one.mrn)));
  const { vehicle, mrn } = tripColumns();
  const columns = [
    {
      ...vehicle,
      cell: (trip) => html`${vehicle.cell(trip)}<span class="subline">${stateName("movement", trip.state)}</span>`,
    },
    mrn,
    {
      title: t("declaration.import"),
      value: (trip) =>
        importsOfTruck(record, trip.mrn)
          .map(({ number, state }) => `${number} ${stateName("import", state)}`)
          .join("; "),
      cell: (trip) => html`<${ImportsOfTruck} record=${record} mrn=${trip.mrn} />`,
    },
    {
      title: t("verdicts.title"),
      cell: (trip) => html`<${ListedVerdict} mrn=${trip.mrn} revision=${`${trip.since_ms}/${view.history.length}`} />`,
    },
    mayRefuse(view) && {
      title: t("review.action"),
      type: "actions",
      cell: (trip) => html`<${RefusalButton} record=${record} mrn=${trip.mrn} />`,
    },
  ];
  const filter = trucks.length > TRUCKS_PER_PAGE && html`<${TruckFilter} text=${text} onText=${setText} />`;
  return html`
    <${Card} id="trucks" flush title=${t("field.movements")} count=${trucks.length} actions=${filter}>
      <${Table} plain label=${t("field.movements")} columns=${columns} rows=${rows} pageSize=${TRUCKS_PER_PAGE}
        rowKey=${(trip) => trip.mrn} rowTone=${(trip) => refused.has(trip.mrn) && "danger"} />
    <//>
  `;
}

/** What the importing side's officer can do about one declaration of a truck. */
function TruckActions({ record, mrn }) {
  const offers = useData(`v1/possible/declaration/${encodeURIComponent(record.ucr)}`).data;
  if (!mayRefuse(offers)) return null;
  const isAsked = allImports(record).some(({ question }) => question?.kind === "which_trucks");
  return html`
    <div class="actions">
      ${isAsked && html`<${Button} small href=${actionHref("declaration.assign_import", record.ucr)}>${t("declaration.do.assign_import")}<//>`}
      <${RefusalButton} record=${record} mrn=${mrn} />
    </div>
  `;
}

/** On a movement's page: what has become of the import of each of its declarations. */
export function TruckImports({ movement: { mrn, state, destination }, declarations, caller }) {
  const mayDecide = caller.isOfficer && caller.authority === destination && !BEFORE_DEPARTURE.includes(state);
  const rows = declarations.filter((record) => mayDecide || allImports(record).length > 0);
  if (!rows.length) return null;
  const columns = [
    { title: t("declaration"), cell: ({ ucr }) => html`<${RecordLink} contract="declaration" subject=${ucr} />` },
    { title: t("declaration.import"), cell: (record) => html`<${ImportsOfTruck} record=${record} mrn=${mrn} />` },
    mayDecide && {
      title: t("review.action"),
      type: "actions",
      cell: (record) => html`<${TruckActions} record=${record} mrn=${mrn} />`,
    },
  ];
  return html`
    <${Card} id="imports" flush title=${t("imports")}>
      <${Table} plain label=${t("imports")} columns=${columns} rows=${rows} rowKey=${({ ucr }) => ucr} />
    <//>
  `;
}

export function RefusedBadge({ record }) {
  const count = refusedTrucks(record).length;
  return count > 0 && html`<${Badge} tone="danger">${t("refusal.count", { n: count })}<//>`;
}

/** In a list of declarations: refused goods with their first truck's verdict, or a cancellation that awaits its answer. */
export function ExportWarning({ record }) {
  const refused = refusedTrucks(record);
  const unanswered = allImports(record).find(
    (each) => (isCancelled(each) && each.question) || each.procedure?.awaits_answer,
  );
  const mrn = refused[0] ?? unanswered?.question?.only_truck ?? unanswered?.procedure?.refused_truck;
  if (!mrn)
    return (
      unanswered &&
      html`<span class="subline text-warning">${t(isCancelled(unanswered) ? "refusal.unanswered" : `imports.procedure.${unanswered.procedure.kind}`)}</span>`
    );
  return html`
    ${refused.length > 0 && html`<span class="subline text-danger">${t("refusal.count", { n: refused.length })}</span>`}
    <${ListedVerdict} mrn=${mrn} revision=${`${refused.length}/${allImports(record).length}`} />
  `;
}

// The fleet board: every trip under way, with trouble first. And the trips of a period, with their certificates.

import { MAX_BUNDLED_PDFS, MAX_CHOSEN_TRIPS } from "../../../verify/tables.js";
import { preload, useSource } from "../../core/data.js";
import { fetchFile, saveBlob } from "../../core/files.js";
import { decimal, duration } from "../../core/format.js";
import { getAll, query as withQuery } from "../../core/gateway.js";
import { language, t } from "../../core/i18n.js";
import { useObservable } from "../../core/observable.js";
import { chosenPost, usePost, withPost } from "../../core/post.js";
import { href, setQuery } from "../../core/router.js";
import {
  ActionButton,
  Button,
  Card,
  Empty,
  ErrorNotice,
  html,
  Loaded,
  Notice,
  Page,
  Table,
  Tabs,
} from "../../ui/index.js";
import { CorridorMap } from "../../ui/map.js";
import { PeriodPicker, periodOf, timesOf } from "../../ui/period.js";
import { PostPicker } from "../../ui/post.js";
import { ListedVerdict, reasonsOf, VerdictWithReason, verdictName } from "../movement/verdict.js";
import { RecalledTrips } from "../recalls/parts.js";
import { mayPass, secondLanguage } from "./pass.js";
import {
  MAX_LISTED_TRIPS,
  MOVING,
  matches,
  stagesOf,
  tripColumns,
  tripsSource,
  useFleet,
  VERDICTS_REFRESH_MS,
} from "./trips.js";
import { ENDED_DAYS, endedInTrouble, endedSource, newVerdicts } from "./watch.js";

const BUNDLE_TIMEOUT_MS = 30 * 60_000;
const HISTORY_DAYS = 7;
const SOON_MS = 15 * 60_000;

/** A filter is a stage, `trouble` or `moving`. */
function isIn(filter, trip) {
  if (filter === "trouble") return Boolean(trip.trouble);
  if (filter === "held" && trip.held) return true;
  if (filter === "moving") return MOVING.includes(trip.state) && !trip.held;
  return !filter || trip.stage === filter;
}

function Deadline({ ms }) {
  if (!ms) return "—";
  const left_ms = ms - Date.now();
  if (left_ms < 0) return html`<span class="text-danger">${t("movement.state.overdue")}</span>`;
  return html`<span class=${left_ms < SOON_MS ? "nowrap text-warning" : "nowrap"}>${duration(left_ms)}</span>`;
}

const TripFilter = ({ text }) => html`
  <input type="search" name="filter" value=${text ?? ""} aria-label=${t("fleet.filter")} placeholder=${t("fleet.filter")}
    onInput=${({ target }) => setQuery({ q: target.value })} />
`;

function Actions({ caller }) {
  return html`
    <${PostPicker} />
    ${caller.isCarrier && html`<${Button} variant="primary" icon="plus" href=${href("request")}>${t("trip.do.request")}<//>`}
    ${caller.isOfficer && html`<${Button} variant="primary" icon="plus" href=${href("plan")}>${t("movement.do.plan")}<//>`}
  `;
}

function Board({ fleet: { trips, corridors, complete }, filter, text, caller }) {
  const found = trips.filter((trip) => matches(trip, text ?? ""));
  const rows = found.filter((trip) => isIn(filter, trip));
  const tab = (name, label, tone) => ({
    label,
    tone,
    href: withQuery(href("trucks"), { show: name, q: text }),
    current: name === filter,
    count: found.filter((trip) => isIn(name, trip)).length,
  });
  const tabs = [
    tab("", t("filter.all")),
    tab("trouble", t("fleet.trouble"), "danger"),
    ...stagesOf(trips).map((stage) => tab(stage, t(`stage.${stage}`))),
  ];
  const { vehicle, mrn, request, status, progress, carrier, mass, since } = tripColumns();
  const pass = (trip) =>
    mayPass(trip) && html`<${Button} small icon="qr-code" href=${href("pass", trip.mrn)}>${t("paper.pass")}<//>`;
  const columns = [
    vehicle,
    mrn,
    status,
    progress,
    caller.seesAll && carrier,
    mass,
    since,
    {
      title: t("fleet.time_left"),
      type: "time",
      value: (trip) => trip.deadline_ms,
      cell: (trip) => html`<${Deadline} ms=${trip.deadline_ms} />`,
    },
    !caller.seesAll && { title: t("paper.pass"), type: "actions", cell: pass },
    request,
  ];
  const empty = html`<${Empty} icon="truck" title=${t(trips.length ? "fleet.no_match" : "fleet.empty")}>${!trips.length && t("fleet.empty.about")}<//>`;
  return html`
    ${!complete && html`<${Notice} tone="warning">${t("list.incomplete", { n: decimal(trips.length) })}<//>`}
    ${!caller.seesAll && html`<${RecalledTrips} />`}
    ${!caller.seesAll && html`<${EndedInTrouble} onBoard=${trips} />`}
    ${trips.length > 0 && html`<${Card} flush class="board-map"><${CorridorMap} corridors=${corridors} trucks=${rows} height=${230} /><//>`}
    <${Tabs} label=${t("fleet.stages")} tabs=${tabs} />
    <div class="filters"><${TripFilter} text=${text} /></div>
    <${Card} flush>
      <${Table} keepsPlace label=${t("fleet.title")} csv=${withPost("fleet")} more=${!complete} columns=${columns} rows=${rows} pageSize=${25} empty=${empty}
        rowKey=${(trip) => trip.mrn} rowTone=${(trip) => trip.trouble && "danger"} />
    <//>
  `;
}

/** A trip leaves the board when it ends, but customs can still refuse its goods, or an agency withdraw a document. */
function EndedInTrouble({ onBoard }) {
  const { data: trips = [], error } = useSource(endedSource(), VERDICTS_REFRESH_MS);
  useObservable(newVerdicts);
  const rows = endedInTrouble(trips, onBoard);
  if (!rows.length) return html`<${ErrorNotice} error=${error} />`;
  const { vehicle, mrn, planned } = tripColumns();
  const verdict = {
    title: t("verdicts.title"),
    cell: (trip) => html`<${VerdictWithReason} verdict=${trip.verdict} />`,
  };
  return html`
    <${Card} id="ended-in-trouble" flush title=${t("fleet.ended")} count=${rows.length}>
      <${Table} plain label=${t("fleet.ended")} columns=${[vehicle, mrn, planned, verdict]} rows=${rows} pageSize=${5} key=${rows[0].mrn} rowKey=${(trip) => trip.mrn} />
      <p class="card-note">${t("fleet.ended.about", { days: ENDED_DAYS })}</p>
    <//>
  `;
}

export function Fleet({ query, caller }) {
  const filter = query.show ?? "";
  return html`
    <${Page} title=${t("fleet.title")} subtitle=${t("fleet.about")} actions=${html`<${Actions} caller=${caller} />`}>
      <${Loaded} result=${useFleet()}>${(fleet) => html`<${Board} fleet=${fleet} filter=${filter} text=${query.q} caller=${caller} />`}<//>
    <//>
  `;
}

/** Return the gateway's filter for the trips that were planned in the address's period, or that ended in it. */
function periodFilter(query) {
  const period = periodOf(query, HISTORY_DAYS);
  const { from: ended_from, to: ended_to, utc_offset_min } = period;
  return query.ended ? { ended_from, ended_to, utc_offset_min } : timesOf(period);
}

export const preloadTrips = ({ query }) => preload(tripsSource({ ...periodFilter(query), post: chosenPost.value }));

/** Printing is slow, so a long period is offered only as proof files. Both downloads have an index. */
function Downloads({ period, filter, trips, isFiltered }) {
  const mrn = isFiltered ? trips.map((trip) => trip.mrn).join() : "";
  const save = (pdf) => async () => {
    const languages = { language: language.value, second: secondLanguage() };
    // No index has the day of ending, so the gateway must be told how far back to look.
    const from_ms = filter.from_ms ?? Math.min(...trips.map((trip) => trip.planned_ms));
    const path = withQuery("v1/certificates", { ...filter, from_ms, mrn, index: true, pdf, ...languages });
    saveBlob(await fetchFile(path, undefined, BUNDLE_TIMEOUT_MS), `certificates-${period.from}-${period.to}.zip`);
  };
  const isLong = trips.length > MAX_BUNDLED_PDFS;
  const isTooLong = isFiltered && trips.length > MAX_CHOSEN_TRIPS;
  const advice = isTooLong
    ? t("trips.too_many_chosen", { n: MAX_CHOSEN_TRIPS })
    : t("trips.too_many_pdfs", { n: MAX_BUNDLED_PDFS });
  return html`
    ${isLong && html`<span class="small muted">${advice}</span>`}
    <${ActionButton} id="certificates" icon="download" action=${save(true)} disabled=${!trips.length || isLong}>${t("trips.certificates")}<//>
    <${ActionButton} id="proof-files" variant="quiet" action=${save(false)} disabled=${!trips.length || isTooLong}>${t("trips.without_pdfs")}<//>
  `;
}

/** The day of ending takes a scan of all the caller's earlier trips, so it is offered only to firms. */
const DayChoice = ({ ended = "" }) => html`
  <select name="ended" aria-label=${t("period")} value=${ended} onChange=${({ target }) => setQuery({ ended: target.value })}>
    <option value="">${t("trips.by_planning")}</option>
    <option value="1">${t("trips.by_ending")}</option>
  </select>
`;

export function Trips({ query, caller }) {
  const period = periodOf(query, HISTORY_DAYS);
  const filter = { ...periodFilter(query), post: usePost() };
  const onlyWarnings = Boolean(query.attention);
  const result = useSource(
    tripsSource(filter, onlyWarnings),
    onlyWarnings || query.ended ? VERDICTS_REFRESH_MS : 30_000,
  );
  const isWanted = (trip) => matches(trip, query.q ?? "") && (!onlyWarnings || trip.verdict.needs_attention);
  const loadAll = async () => (await getAll("v1/trips", "trips", filter)).filter(isWanted);
  const shown = result.data?.filter(isWanted) ?? [];
  const isFiltered = onlyWarnings || Boolean(query.q);
  const action = html`<${PostPicker} /><${Downloads} period=${period} filter=${filter} trips=${shown} isFiltered=${isFiltered} />`;
  const list = (trips) => {
    const rows = trips.filter(isWanted);
    const { vehicle, mrn, request, planned, way, status, carrier, mass } = tripColumns();
    const isCut = trips.length > MAX_LISTED_TRIPS;
    const total = isCut ? "—" : decimal(Math.round(rows.reduce((sum, trip) => sum + (trip.mass_g ?? 0), 0) / 1000));
    const columns = [
      { ...vehicle, total: t("table.total") },
      mrn,
      planned,
      Boolean(query.ended) && { title: t("trips.ended"), type: "time", value: (trip) => trip.since_ms },
      way,
      status,
      {
        title: t("verdicts.title"),
        cell: (trip) => html`<${ListedVerdict} mrn=${trip.mrn} revision=${trip.since_ms} />`,
      },
      { title: t("verdicts.title"), value: (trip) => verdictName(trip.verdict), exportOnly: true },
      { title: t("field.reason"), value: (trip) => reasonsOf(trip.verdict).join("; "), exportOnly: true },
      caller.seesAll && carrier,
      { ...mass, total },
      request,
    ];
    return html`
      ${isCut && html`<${Notice} tone="warning">${t("list.incomplete", { n: decimal(trips.length) })}<//>`}
      <${Card} flush>
        <${Table} keepsPlace label=${t("trips.title")} csv=${withPost(`trips-${period.from}-${period.to}`)} columns=${columns} rows=${rows} pageSize=${25}
          more=${isCut} loadAll=${loadAll}
          rowKey=${(trip) => trip.mrn} empty=${html`<${Empty} icon="calendar" title=${t(trips.length ? "fleet.no_match" : "trips.empty")}>${t("period.advice")}<//>`} />
      <//>
    `;
  };
  return html`
    <${Page} title=${t("trips.title")} subtitle=${t(query.ended ? "trips.about.ended" : "trips.about")} actions=${action}>
      <div class="filters">
        ${!caller.seesAll && html`<${DayChoice} ended=${query.ended} />`}
        <${PeriodPicker} period=${period} />
        <${TripFilter} text=${query.q} />
        <select name="attention" aria-label=${t("verdicts.title")} value=${query.attention ?? ""} onChange=${({ target }) => setQuery({ attention: target.value })}>
          <option value="">${t("verdicts.any")}</option>
          <option value="1">${t("verdicts.need_attention")}</option>
        </select>
      </div>
      <${Loaded} result=${result}>${list}<//>
    <//>
  `;
}

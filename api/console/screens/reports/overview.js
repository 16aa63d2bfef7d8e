// The live overview of the head of a post.

import { age, decimal, lastDays } from "../../core/format.js";
import { query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { usePost } from "../../core/post.js";
import { href } from "../../core/router.js";
import { postName } from "../../core/terms.js";
import { Button, Card, html, Icon, Loaded, Page, RecordLink, Stat, stateName } from "../../ui/index.js";
import { CorridorMap, vehicleName } from "../../ui/map.js";
import { PostPicker } from "../../ui/post.js";
import { preloadFleet, stagesOf, troubleText, useFleet } from "../fleet/trips.js";
import {
  CrossedToday,
  crossingsHref,
  HeadlineWait,
  headlinePeriod,
  preloadFigures,
  TrafficChart,
  tonnes,
  useDwell,
  useTraffic,
  useWait,
  WaitChart,
} from "./figures.js";
import { Blocked, Devices, Unaided } from "./unaided.js";

const CHART_DAYS = 14;
const REFRESH_MS = 15_000;
const TROUBLE_ROWS = 3;
const board = (show) => query(href("trucks"), { show });

function Stages({ trips }) {
  const stages = stagesOf(trips);
  const counts = stages.map((stage) => trips.filter((trip) => trip.stage === stage));
  const most = Math.max(1, ...counts.map(({ length }) => length));
  const bar = (count, name) => count > 0 && html`<i class=${name} style=${{ width: `${(100 * count) / most}%` }}></i>`;
  const row = (group, at) => {
    const troubled = group.filter(({ trouble }) => trouble).length;
    return html`
      <a class="stage-row" href=${board(stages[at])}>
        <span>${t(`stage.${stages[at]}`)}</span>
        <span class="stage-bar">${bar(group.length - troubled, "series-1")}${bar(troubled, "trouble")}</span>
        <strong>${decimal(group.length)}</strong>
      </a>
    `;
  };
  return html`<div class="stage-rows">${counts.map(row)}</div>`;
}

function Trouble({ trips }) {
  if (!trips.length) return html`<p class="calm"><${Icon} name="circle-check" />${t("overview.calm")}</p>`;
  const row = (trip) => html`
    <li key=${trip.mrn}>
      <${RecordLink} contract="escort" subject=${trip.mrn}>${vehicleName(trip.vehicle) || trip.mrn}<//>
      <span class="text-danger">${troubleText(trip) || stateName("movement", trip.state)}</span>
      <span class="muted small nowrap">${age(trip.since_ms)}</span>
    </li>
  `;
  return html`<ul class="trouble-rows">${trips.slice(0, TROUBLE_ROWS).map(row)}</ul>`;
}

/** A figure that could not be loaded is a dash, never a zero. */
function Stats({ fleet, traffic }) {
  const troubled = fleet?.trips.filter(({ trouble }) => trouble).length;
  const today = useTraffic(lastDays(1), REFRESH_MS).data;
  const perDay = (format, name) =>
    traffic?.days > 0 && t("overview.per_day", { n: format(traffic[name] / traffic.days), days: traffic.days });
  return html`
    <div class="stats">
      <${Stat} icon="truck" label=${t("overview.under_way")} href=${board()} note=${t("overview.both_ways")}
        value=${fleet ? decimal(fleet.trips.length) + (fleet.complete ? "" : "+") : "—"} />
      <${Stat} icon="triangle-alert" label=${t("fleet.trouble")} href=${board("trouble")} note=${t("overview.trouble.about")}
        value=${troubled ?? "—"} tone=${troubled ? "danger" : undefined} />
      <${HeadlineWait} />
      <${CrossedToday} note=${perDay((trucks) => decimal(Math.round(trucks)), "trucks")} />
      <${Stat} icon="package" label=${t("overview.tonnes")} href=${crossingsHref(lastDays(1))}
        value=${today ? tonnes(today.mass_g) : "—"} note=${perDay(tonnes, "mass_g")} />
    </div>
  `;
}

export const preloadOverview = () =>
  Promise.all([preloadFleet(), preloadFigures(lastDays(CHART_DAYS), headlinePeriod())]);

export function Overview() {
  const period = lastDays(CHART_DAYS);
  const fleet = useFleet();
  const dwell = useDwell(period, REFRESH_MS);
  const traffic = useTraffic(period, REFRESH_MS);
  const post = usePost();
  const baseline = useWait(headlinePeriod()).data?.baseline;
  const troubled = fleet.data?.trips.filter(({ trouble }) => trouble) ?? [];
  const more = (address, label) => html`<${Button} small variant="quiet" href=${address}>${label}<//>`;
  return html`
    <${Page} title=${[t("overview.title"), post && postName(post)].filter(Boolean).join(" · ")} actions=${html`<${PostPicker} />`}>
      <${Stats} fleet=${fleet.data} traffic=${traffic.data} />
      <div class="split overview">
        <${Card} title=${t("map.title")} flush actions=${more(board(), t("overview.all_trucks"))}>
          <${Loaded} result=${fleet}>${({ trips, corridors }) => html`<${CorridorMap} corridors=${corridors} trucks=${trips} height=${290} />`}<//>
        <//>
        <div class="stack">
          <${Card} title=${t("fleet.stages")}><${Loaded} result=${fleet}>${({ trips }) => html`<${Stages} trips=${trips} />`}<//><//>
          <${Card} title=${t("fleet.trouble")} actions=${troubled.length > TROUBLE_ROWS && more(board("trouble"), t("filter.all"))}>
            <${Loaded} result=${fleet}>${() => html`<${Trouble} trips=${troubled} />`}<//>
          <//>
        </div>
      </div>
      <div class="grid">
        <${Card} title=${t("figures.wait")}>
          <${Loaded} result=${dwell}>${(figures) => html`<${WaitChart} figures=${figures} baseline=${baseline} period=${period} height=${190} />`}<//>
        <//>
        <${Card} title=${t("figures.tonnes")}>
          <${Loaded} result=${traffic}>${({ figures }) => html`<${TrafficChart} figures=${figures} period=${period} height=${190} />`}<//>
        <//>
      </div>
      <div class="grid">
        <${Card} title=${t("unaided.period", { days: CHART_DAYS })}>
          <${Loaded} result=${traffic}>${(figures) => html`<${Unaided} traffic=${figures} />`}<//>
        <//>
        <${Card} id="blocked" title=${t("blocked.title")}>
          <${Loaded} result=${traffic}>${(figures) => html`<${Blocked} traffic=${figures} />`}<//>
        <//>
      </div>
      <${Card} id="lane-devices" title=${t("lane_devices.title")}>
        <${Loaded} result=${traffic}>${(figures) => html`<${Devices} traffic=${figures} />`}<//>
      <//>
    <//>
  `;
}

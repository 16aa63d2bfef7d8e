// The crossing pass on paper: its QR code, which a gate verifies without a network, and what it says.

import { languagesOf, postOf } from "../../core/corridor.js";
import { useData } from "../../core/data.js";
import { saveBlob } from "../../core/files.js";
import { date, localIso, ownCountry, time, zoneName } from "../../core/format.js";
import { authorities } from "../../core/gateway.js";
import { LANGUAGES, language, t, textIn } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { postName } from "../../core/terms.js";
import { Button, Card, Empty, Facts, html, Loaded, Notice, Page } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { movementHeadline } from "../movement/describe.js";
import { fetchView, viewPath } from "../records/profiles.js";
import { wayOf } from "./trips.js";

const PASSING_STATES = ["started", "at_border", "offered", "handed_over", "sent_back"];
const QUIET_ZONE = 4;
const RENEW_EVERY_MS = 60_000;

/** Whether a movement can get a pass, as far as its row shows. */
export const mayPass = ({ state, obstacles }) => PASSING_STATES.includes(state) && !obstacles?.length;

function QrCode({ rows }) {
  const runs = rows.flatMap((row, y) =>
    [...row.matchAll(/1+/g)].map(({ index, 0: run }) => `M${index} ${y}h${run.length}v1h-${run.length}z`),
  );
  const side = rows.length + 2 * QUIET_ZONE;
  return html`
    <svg class="pass-code" viewBox="${-QUIET_ZONE} ${-QUIET_ZONE} ${side} ${side}" role="img" aria-label=${t("pass.code")}>
      <rect x=${-QUIET_ZONE} y=${-QUIET_ZONE} width=${side} height=${side} fill="#ffffff" />
      <path d=${runs.join("")} fill="#000000" shape-rendering="crispEdges" />
    </svg>
  `;
}

/** A country's language for papers. English stands in for one that has no translations. */
const printedIn = (country) => languagesOf(country).find((code) => Object.hasOwn(LANGUAGES, code)) ?? "en";

/** The language beside the user's on a printed certificate: that of a side which does not read the user's. */
export function secondLanguage() {
  const unserved = authorities().filter(({ country }) => !languagesOf(country).includes(language.value));
  const { country } = unserved.find((each) => each.country !== ownCountry()) ?? unserved[0] ?? {};
  return country && printedIn(country) !== language.value ? printedIn(country) : "";
}

/** The user's language, then that of each gate. */
const languagesOfPass = ({ exit_post, entry_post }) => [
  ...new Set([language.value, ...[exit_post, entry_post].map((place) => printedIn(place.slice(0, 2)))]),
];

function Ticket({ pass }) {
  const [own, ...others] = languagesOfPass(pass);
  const label = (key) =>
    html`${textIn(own, key)}${others.map((code) => html`<span class="subline" lang=${code}>${textIn(code, key)}</span>`)}`;
  const list = (values) => values.length > 0 && values.map((each) => html`<div class="mono">${each}</div>`);
  const countries = [pass.exit_post, pass.entry_post].map((place) => place.slice(0, 2));
  const until = (country) =>
    html`<div><strong>${date(localIso(pass.until_ms, country).slice(0, 10))} ${time(pass.until_ms, country)}</strong> ${zoneName(country)} (${country})</div>`;
  const nameIn = (code, place) => postOf(place)?.names[code] ?? postName(place);
  const wayIn = (code) =>
    html`<span class="subline" lang=${code}>${nameIn(code, pass.exit_post)} → ${nameIn(code, pass.entry_post)}</span>`;
  const facts = [
    [label("pass.valid_until"), countries.map(until)],
    [label("movement.route"), [wayOf(pass), others.map(wayIn)]],
    [label("movement"), list([pass.mrn])],
    [label("field.declarations"), list(pass.declarations)],
    [label("movement.containers"), list(pass.containers)],
    [label("field.seals"), list(pass.seals)],
  ];
  return html`
    <${Card} class="pass">
      <${QrCode} rows=${pass.rows} />
      <div class="stack">
        <p class="pass-vehicle">${vehicleName(pass.vehicle)}</p>
        <${Facts} items=${facts} />
        <p class="muted small">${label("pass.about")}</p>
      </div>
    <//>
  `;
}

function Refusal({ mrn }) {
  const view = useData(viewPath("escort", mrn), { load: () => fetchView("escort", mrn) }).data;
  const why = (view && movementHeadline(view)) || t("pass.refused");
  return html`<${Card}><${Empty} icon="qr-code" title=${t("problem.may_not_pass")}>${why}<//><//>`;
}

export function Pass({ params: [mrn = ""] }) {
  const result = useData(`v1/movements/${encodeURIComponent(mrn)}/pass/code`, { every_ms: RENEW_EVERY_MS });
  const pass = result.data?.until_ms > Date.now() && result.data;
  const deadline_ms = useData(`v1/movements/${encodeURIComponent(mrn)}`, { every_ms: RENEW_EVERY_MS }).data?.record.legs
    .deadline_ms;
  const save = () => saveBlob(new Blob([pass.text], { type: "text/plain" }), `${mrn}.pass.txt`);
  const actions = html`
    <${Button} icon="download" onClick=${save}>${t("pass.save")}<//>
    <${Button} id="print" variant="primary" icon="printer" onClick=${() => print()}>${t("print")}<//>
  `;
  const refused = html`<${Refusal} mrn=${mrn} />`;
  return html`
    <${Page} title=${t("pass.title")} back=${{ href: href("movement", mrn), label: mrn }} actions=${pass && actions}>
      ${pass && pass.until_ms < deadline_ms && html`<div class="no-print"><${Notice} tone="warning">${t("pass.short", { time: time(pass.until_ms) })}<//></div>`}
      ${result.error?.code === "may_not_pass" ? refused : html`<${Loaded} result=${{ ...result, data: pass || undefined }}>${() => html`<${Ticket} pass=${pass} />`}<//>`}
    <//>
  `;
}

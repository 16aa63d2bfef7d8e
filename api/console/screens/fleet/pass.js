// The crossing pass on paper: its QR code, which a gate verifies without a network, and what it says.

import { useData } from "../../core/data.js";
import { saveBlob } from "../../core/files.js";
import { dateTime, ownCountry, utcOffsetMin } from "../../core/format.js";
import { englishOf, language, t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { Button, Card, Empty, Facts, html, Loaded, Page } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { wayOf } from "./trips.js";

const PASSING_STATES = ["started", "at_border", "offered", "handed_over", "sent_back"];
const QUIET_ZONE = 4;
const RENEW_EVERY_MS = 60_000;

/** Whether a movement is in a state in which validators give a pass. */
export const mayPass = ({ state }) => PASSING_STATES.includes(state);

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

/** The pass is read on both sides of the border, so its labels are in English too. */
const label = (key) =>
  language.value === "en" ? t(key) : html`${t(key)}<span class="subline" lang="en">${englishOf(key)}</span>`;

function Ticket({ pass }) {
  const list = (values) => values.length > 0 && values.map((each) => html`<div class="mono">${each}</div>`);
  const zone = `UTC+${utcOffsetMin(ownCountry()) / 60}`;
  const facts = [
    [label("pass.valid_until"), html`<strong>${dateTime(pass.until_ms)}</strong> ${zone}`],
    [label("movement.route"), wayOf(pass)],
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
        <p class="muted small">${t("pass.about")}</p>
      </div>
    <//>
  `;
}

export function Pass({ params: [mrn = ""] }) {
  const result = useData(`v1/movements/${encodeURIComponent(mrn)}/pass/code`, { every_ms: RENEW_EVERY_MS });
  const pass = result.data?.until_ms > Date.now() && result.data;
  const save = () => saveBlob(new Blob([pass.text], { type: "text/plain" }), `${mrn}.pass.txt`);
  const actions = html`
    <${Button} icon="download" onClick=${save}>${t("pass.save")}<//>
    <${Button} id="print" variant="primary" icon="printer" onClick=${() => print()}>${t("print")}<//>
  `;
  const refused = html`<${Card}><${Empty} icon="qr-code" title=${t("problem.may_not_pass")}>${t("pass.refused")}<//><//>`;
  return html`
    <${Page} title=${t("pass.title")} back=${{ href: href("movement", mrn), label: mrn }} actions=${pass && actions}>
      ${result.error?.code === "may_not_pass" ? refused : html`<${Loaded} result=${{ ...result, data: pass || undefined }}>${() => html`<${Ticket} pass=${pass} />`}<//>`}
    <//>
  `;
}

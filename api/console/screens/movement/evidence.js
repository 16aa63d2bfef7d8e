// What was seen and decided about a movement: findings, both sides' readings, and joint rulings.

import { mass } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { authorityName, eventName } from "../../core/terms.js";
import {
  Badge,
  Card,
  classes,
  EntryLink,
  html,
  Notice,
  Payload,
  plainLabel,
  Status,
  Table,
  Time,
  Value,
  valueName,
} from "../../ui/index.js";
import { quantityText } from "../clearance/goods.js";
import { Photo } from "../records/files.js";
import { Comparison, inOrder, Reason, sideOf } from "../records/parts.js";
import { capitalised, differenceText, findingText, findingValue } from "./describe.js";

function Answer({ finding }) {
  if (finding.open)
    return html`<${Badge} tone="danger">${t("turn.other", { name: authorityName(finding.authority) })}<//>`;
  return html`
    <${EntryLink} id=${finding.answer_statement}><${Badge}>${capitalised(word("verdict", finding.verdict))}<//><//>
    <div class="small"><${Reason} text=${finding.reason} code=${finding.reason_code} /></div>
  `;
}

export function Findings({ record }) {
  const rows = record.finding_details;
  if (!rows.length) {
    // Versions 1 to 3 of the contract have only texts.
    const texts = [...new Set([...record.differences, ...record.findings])];
    const line = (text) => html`<div>${differenceText(text) || html`<${Reason} text=${text} />`}</div>`;
    return (
      texts.length > 0 &&
      html`<div id="findings"><${Notice} tone="danger" title=${t("timeline.findings")}>${texts.map(line)}<//></div>`
    );
  }
  const what = (finding) => html`
    <${EntryLink} id=${finding.statement}><strong>${findingText(finding)}</strong><//>
    <div class="small muted">${authorityName(finding.authority)} · <${Time} ms=${finding.happened_ms} /></div>
  `;
  const columns = [
    { title: t("finding.what"), cell: what },
    { title: t("finding.expected"), cell: (finding) => findingValue(finding, finding.expected) || "—" },
    { title: t("finding.seen"), cell: (finding) => findingValue(finding, finding.seen) || "—" },
    { title: t("finding.answer"), cell: (finding) => html`<${Answer} finding=${finding} />` },
  ];
  return html`
    <${Card} id="findings" flush title=${t("timeline.findings")} count=${rows.length}>
      <${Table} plain label=${t("timeline.findings")} columns=${columns} pageSize=${10} rowTone=${({ open }) => open && "danger"}
        rows=${rows.toSorted((one, other) => other.open - one.open || other.number - one.number)} />
    <//>
  `;
}

const photoIn = ({ kind, payload }) => payload.photo_sha256 ?? (kind === "escort.control" ? payload.sha256 : undefined);

/** A side's latest reading at the border or after it. */
function readingOf(record, side) {
  const latest = record.readings.findLast(({ authority, event }) => authority === side && event !== "load");
  const released = side === record.departure ? record.offer : record.acceptance;
  return latest ? { ...latest, time_ms: latest.happened_ms } : released;
}

/** Both sides' readings next to each other, so that differences stand out. All times are in the reader's zone. */
export function Sides({ record, history }) {
  const sides = inOrder(record.departure, record.destination);
  const reading = (side) => readingOf(record, side);
  const stated = (side, content) => content && html`<${EntryLink} id=${reading(side).statement}>${content}<//>`;
  const sealRow = ({ id, state }) => {
    const found = (side) => reading(side)?.seals?.find((each) => each.id === id)?.state;
    // What has happened to a seal since it was read counts for the side that has the goods.
    const shown = (side) =>
      side === record.custody.authority && (state !== "intact" || !sides.some(found)) ? state : found(side);
    return [`${t("seal")} ${id}`, (side) => shown(side) && html`<${Status} of="seal" state=${shown(side)} />`];
  };
  const masses = sides.map((side) => reading(side)?.mass_g);
  const differs = masses.every(Boolean) && masses[0] !== masses[1];
  const weighed = (side) =>
    reading(side)?.mass_g && html`<span class=${classes(differs && "differs")}>${mass(reading(side).mass_g)}</span>`;
  const photos = (side) => {
    const taken = history.filter((each) => photoIn(each) && sideOf(each.iss) === side);
    const photo = (each) =>
      html`<${Photo} key=${each.id} sha256=${photoIn(each)} statement=${each.id} caption=${eventName(each.kind)} />`;
    return taken.length > 0 && html`<div class="photos">${taken.map(photo)}</div>`;
  };
  const decision = (side) => {
    const payload = history.findLast(({ kind, iss }) => kind === "escort.resolve" && sideOf(iss) === side)?.payload;
    if (!record.decisions[side]) return html`<span class="muted">${t("movement.undecided")}</span>`;
    return html`<strong>${word("value", record.decisions[side])}</strong><${Reason} text=${payload?.reason} code=${payload?.reason_code} />`;
  };
  const rows = [
    ...record.seals.map(sealRow),
    [t("movement.mass.loaded"), (side) => side === record.departure && mass(record.masses_g.loaded)],
    [t("movement.mass.last"), (side) => stated(side, weighed(side))],
    [t("field.quantities"), (side) => reading(side)?.quantities?.map(quantityText).join("; ")],
    [t("movement.read_at"), (side) => reading(side) && stated(side, html`<${Time} ms=${reading(side).time_ms} />`)],
    [t("movement.photo"), photos],
    (record.state === "disputed" || Object.values(record.decisions).some(Boolean)) && [
      t("movement.decision"),
      decision,
    ],
  ];
  if (!record.seals.length && !record.masses_g.loaded && !sides.some(reading)) return null;
  return html`<${Card} id="sides" flush title=${t("movement.sides")}><${Comparison} sides=${sides} rows=${rows} /><//>`;
}

export function Rulings({ record }) {
  const proposed = record.proposed_rulings.filter(({ event }) => event === "rule");
  if (!proposed.length && !record.rulings.length) return null;
  const proposal = ({ authority, terms, reason, reason_code }) => html`
    <div class="card-section stack">
      <div><${Badge} tone="warning">${t("ruling.proposed", { name: authorityName(authority) })}<//></div>
      <${Payload} value=${terms} />
      <div><${Reason} text=${reason} code=${reason_code} /></div>
    </div>
  `;
  const signature = ({ authority, by, statement, reason, reason_code }) => html`
    <div class="small">
      <${EntryLink} id=${statement}>${authorityName(authority)} · ${by}<//><${Reason} text=${reason} code=${reason_code} />
    </div>
  `;
  const ruling = ({ result, goods_g, happened_ms, signatures }) => html`
    <div class="card-section stack">
      <div><strong>${valueName("result", result)}</strong> <span class="muted"><${Time} ms=${happened_ms} /> ${mass(goods_g)}</span></div>
      <div class="field-row">${signatures.map(signature)}</div>
    </div>
  `;
  return html`<${Card} id="rulings" flush title=${t("timeline.rulings")}>${proposed.map(proposal)}${record.rulings.map(ruling)}<//>`;
}

export function Amendments({ record }) {
  const rows = record.amendments.flatMap(({ changes, ...amendment }) =>
    changes.map((change) => ({ ...amendment, ...change })),
  );
  if (!rows.length) return null;
  const shown = (field, value) =>
    value === null || value === "" ? "—" : html`<${Value} name=${field} value=${value} />`;
  const columns = [
    {
      title: t("amendment.field"),
      cell: ({ field, statement }) => html`<${EntryLink} id=${statement}>${plainLabel(field)}<//>`,
    },
    { title: t("amendment.before"), cell: ({ field, old }) => shown(field, old) },
    { title: t("amendment.after"), cell: (row) => shown(row.field, row.new) },
    { title: t("entry.time"), type: "time", value: ({ recorded_ms }) => recorded_ms },
  ];
  return html`<${Card} flush title=${t("timeline.amendments")}><${Table} plain label=${t("timeline.amendments")} columns=${columns} rows=${rows} /><//>`;
}

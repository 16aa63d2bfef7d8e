// What was seen and decided about a movement: findings, both sides' readings, and joint rulings.

import { mass } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { recordHref } from "../../core/router.js";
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
  quantityText,
  RecordLink,
  Status,
  Table,
  Time,
  Value,
  valueName,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useKinds } from "../certificates/kinds.js";
import { Photo } from "../records/files.js";
import { Comparison, inOrder, Reason, sideOf } from "../records/parts.js";
import { MarkedText } from "./characters.js";
import {
  capitalised,
  differenceText,
  findingFigures,
  findingText,
  findingValue,
  MASS_KINDS,
  ORDINARY_PLACES,
  obstacleText,
  spelledTerms,
  stoppedBy,
  termsOf,
  verdictText,
} from "./describe.js";

/** @import { Movement } from "../../records.js" */

/** What the handover would find now. Open findings have their own card. */
export function Obstacles({ view: { obstacles = /** @type {any[]} */ ([]) } }) {
  useKinds();
  const lines = obstacles
    .filter(({ event, kind }) => event !== "start" && kind !== "customs_hold")
    .map((each) => html`<div>${obstacleText(each)}</div>`);
  return (
    lines.length > 0 &&
    html`<div id="obstacles"><${Notice} tone="warning" title=${t("movement.obstacles")}>${lines}<//></div>`
  );
}

/** The equation of the account, with the terms that are not 0. */
function equation(balance) {
  const words = (name) => word(["gained", "on_board"].includes(name) ? "timeline.balance" : "timeline.account", name);
  const side = (names) =>
    names
      .filter((name) => balance[`${name}_g`])
      .map((name) => `${mass(balance[`${name}_g`])} ${words(name)}`)
      .join(" + ");
  const where = side(["on_board", "crossed", "returned", "destroyed", "seized", "lost"]);
  const basis = balance.basis === "weighed" ? "" : `; ${word("timeline.balance", balance.basis)}`;
  return `${side(["loaded", "gained"])} = ${where}${basis}`;
}

/** How much of each declaration is where. */
export function Account({ record: { account, balance } }) {
  // The page's headline and facts tell that much of a single lot.
  const isOrdinary =
    account.length < 2 && account.every(({ status, breach }) => ORDINARY_PLACES.includes(status) && !breach);
  if (isOrdinary && !balance.gained_g && balance.basis !== "assumed_tare") return null;
  const status = (entry) =>
    [
      capitalised(word("timeline.account", entry.status)),
      entry.crossed && entry.status !== "crossed" && t("timeline.after_crossing"),
      entry.breach && t("timeline.in_breach"),
      entry.undeclared && t("timeline.undeclared", { hs: entry.undeclared }),
    ]
      .filter(Boolean)
      .join(" · ");
  const columns = [
    { title: t("declaration"), cell: ({ ucr }) => html`<${RecordLink} contract="declaration" subject=${ucr} />` },
    { title: t("field.container"), cell: ({ container }) => container ?? "—" },
    { title: t("field.state"), cell: status },
    { title: t("goods.mass"), type: "number", cell: ({ mass_g }) => mass(mass_g) },
  ];
  return html`
    <${Card} id="account" flush title=${t("timeline.account")}>
      <${Table} plain label=${t("timeline.account")} columns=${columns} rows=${account} rowTone=${({ breach }) => breach && "danger"} />
      <p id="balance" class="balance">${equation(balance)}</p>
    <//>
  `;
}

function Answer({ finding }) {
  if (finding.open)
    return html`<${Badge} tone="danger">${t("turn.other", { name: authorityName(finding.authority) })}<//>`;
  return html`
    <${EntryLink} id=${finding.answer_statement}><${Badge}>${capitalised(verdictText(finding))}<//><//>
    ${finding.answered_by === "rule" && html`<div class="small">${capitalised(t("verdict.by_rule"))}</div>`}
    ${finding.awaits_second_source && html`<div><${Badge} tone="warning">${t("finding.awaits_second")}<//></div>`}
    <div class="small"><${Reason} text=${finding.reason} code=${finding.reason_code} /></div>
  `;
}

export function Findings(/** @type {{ record: Movement }} */ { record }) {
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
  const title = (finding) => {
    const text = html`<strong>${findingText(finding)}</strong>`;
    return finding.kind === "inspection" && finding.subject.includes("/")
      ? html`<a class="entry-link" href=${recordHref("document", finding.subject)}>${text}</a>`
      : html`<${EntryLink} id=${finding.statement}>${text}<//>`;
  };
  const value = (name) => (finding) => (findingFigures(finding) && findingValue(finding, finding[name])) || "—";
  const seen = (finding) =>
    ["vehicle", "trailer"].includes(finding.kind) && finding.open && finding.seen && finding.expected
      ? html`<${MarkedText} read=${finding.seen} expected=${finding.expected} />`
      : value("seen")(finding);
  // The side that answers a finding is not always the one that saw it.
  const what = (finding) => html`
    ${title(finding)}
    <div class="small muted">${authorityName(sideOf(finding.by ?? "") ?? finding.authority)} · <${Time} ms=${finding.happened_ms} /></div>
  `;
  const columns = [
    { title: t("finding.what"), cell: what },
    { title: t("finding.expected"), cell: value("expected") },
    { title: t("finding.seen"), cell: seen },
    { title: t("finding.answer"), cell: (finding) => html`<${Answer} finding=${finding} />` },
  ];
  return html`
    <${Card} id="findings" flush title=${t("timeline.findings")} count=${rows.length}>
      <${Table} plain label=${t("timeline.findings")} columns=${columns} pageSize=${10} rowTone=${({ open }) => open && "danger"}
        rows=${rows.toSorted((one, other) => Number(other.open) - Number(one.open) || other.number - one.number)} />
    <//>
  `;
}

export const photoIn = ({ kind, payload }) =>
  payload.photo_sha256 ?? (kind === "escort.control" ? payload.sha256 : undefined);

/** A side's latest reading at the border or after it. Each reports only some things, so `has` says what is wanted. */
function readingOf(record, side, has = (_reading) => true) {
  const latest = record.readings.findLast((each) => each.authority === side && each.event !== "load" && has(each));
  const released = side === record.departure ? record.offer : record.acceptance;
  return latest ? { ...latest, time_ms: latest.happened_ms } : released;
}

/** Both sides' readings next to each other, so that differences stand out. All times are in the reader's zone. */
export function Sides({ record, history }) {
  const sides = inOrder(record.departure, record.destination);
  const reading = (side) => readingOf(record, side);
  const stated = ({ statement }, content) => html`<${EntryLink} id=${statement}>${content}<//>`;
  const sealRow = ({ id, state }) => {
    const sealsRead = (side) => readingOf(record, side, ({ seals }) => seals?.length > 0)?.seals;
    // A reading that leaves out a seal has no entry for it, so only its finding shows that the seal is missing.
    const isMissing = (side) =>
      stoppedBy(record, ["seal_missing"]).some((each) => each.subject === id && each.authority === side);
    const found = (side) => (isMissing(side) ? "missing" : sealsRead(side)?.find((each) => each.id === id)?.state);
    // What has happened to a seal since it was read counts for the side that has the goods.
    const shown = (side) =>
      side === record.custody.authority && (state !== "intact" || !sides.some(found)) ? state : found(side);
    return [`${t("seal")} ${id}`, (side) => shown(side) && html`<${Status} of="seal" state=${shown(side)} />`];
  };
  // Two scales never agree exactly, so only a difference that has stopped the truck is marked.
  const differs = record.finding_details.length
    ? stoppedBy(record, MASS_KINDS).length > 0
    : record.differences.some((each) => each.startsWith("mass "));
  const plate = (part) => (side) => {
    const read = record.readings.findLast((each) => each.authority === side && each[part])?.[part];
    const expected = stoppedBy(record, [part]).length ? record[part] : read;
    return read && html`<${MarkedText} read=${vehicleName(read)} expected=${vehicleName(expected)} />`;
  };
  const loading = record.readings.findLast(({ event }) => event === "load");
  const tare_g = loading?.mass_g && loading.goods_g ? loading.mass_g - loading.goods_g : 0;
  const weighed = (side) => {
    const weighing = readingOf(record, side, ({ mass_g }) => mass_g > 0);
    if (!weighing?.mass_g) return null;
    const isEarlier = weighing.statement !== reading(side).statement;
    return html`
      ${stated(weighing, html`<span class=${classes(differs && "differs")}>${mass(weighing.mass_g)}</span>`)}
      ${isEarlier && html`<span class="subline"><${Time} ms=${weighing.time_ms} /></span>`}
    `;
  };
  const counted = (side) => readingOf(record, side, ({ quantities }) => quantities?.length > 0)?.quantities;
  const photos = (side) => {
    const taken = history.filter((each) => photoIn(each) && sideOf(each.iss) === side);
    const photo = (each) =>
      html`<${Photo} key=${each.id} sha256=${photoIn(each)} statement=${each.id} caption=${eventName(each.kind)} />`;
    return taken.length > 0 && html`<div class="photos">${taken.map(photo)}</div>`;
  };
  const decision = (side) => {
    const ruling = record.proposed_rulings.find(({ event, authority }) => event === "rule" && authority === side);
    if (ruling)
      return html`<strong>${valueName("result", ruling.terms.result)}</strong><${Reason} text=${ruling.reason} code=${ruling.reason_code} />`;
    const payload = history.findLast(({ kind, iss }) => kind === "escort.resolve" && sideOf(iss) === side)?.payload;
    if (!record.decisions[side]) return html`<span class="muted">${t("movement.undecided")}</span>`;
    return html`<strong>${word("value", record.decisions[side])}</strong><${Reason} text=${payload?.reason} code=${payload?.reason_code} />`;
  };
  const rows = [
    [t("movement.vehicle"), plate("vehicle")],
    [t("field.trailer"), plate("trailer")],
    ...record.seals.map(sealRow),
    [
      t(tare_g ? "movement.mass.gross" : "movement.mass.loaded"),
      (side) => side === record.departure && mass(tare_g ? loading.mass_g : record.masses_g.loaded),
    ],
    tare_g > 0 && [t("movement.mass.tare"), (side) => side === record.departure && mass(tare_g)],
    tare_g > 0 && [t("movement.mass.goods"), (side) => side === record.departure && mass(loading.goods_g)],
    [t("movement.mass.last"), weighed],
    [t("field.quantities"), (side) => counted(side)?.map(quantityText).join("; ")],
    [
      t("movement.read_at"),
      (side) => reading(side) && stated(reading(side), html`<${Time} ms=${reading(side).time_ms} />`),
    ],
    [t("movement.photo"), photos],
    (record.state === "disputed" || Object.values(record.decisions).some(Boolean)) && [
      t("movement.decision"),
      decision,
    ],
  ];
  if (!record.seals.length && !record.masses_g.loaded && !sides.some(reading)) return null;
  return html`<${Card} id="sides" flush title=${t("movement.sides")}><${Comparison} sides=${sides} rows=${rows} /><//>`;
}

export function Rulings({ record, history }) {
  const proposed = record.proposed_rulings.filter(({ event }) => event === "rule");
  if (!proposed.length && !record.rulings.length && !record.lapsed_rulings.length) return null;
  const lapsed = ({ authority, statement }) =>
    html`<p class="card-note"><${EntryLink} id=${statement}>${t("ruling.lapsed", { name: authorityName(authority) })}<//></p>`;
  const proposal = ({ authority, reason, reason_code, terms, statement }) => html`
    <div class="card-section stack">
      <div><${Badge} tone="warning">${t("ruling.proposed", { name: authorityName(authority) })}<//></div>
      <${Payload} value=${spelledTerms(termsOf({ terms, statement }, history), record)} />
      <div><${Reason} text=${reason} code=${reason_code} /></div>
    </div>
  `;
  const signature = ({ authority, by, statement, reason, reason_code }) => html`
    <div class="small">
      <${EntryLink} id=${statement}>${authorityName(authority)} · ${participantName(by)}<//><${Reason} text=${reason} code=${reason_code} />
    </div>
  `;
  const liftsBreaches = (signatures) =>
    record.steps.some(({ what, statement }) => what === "breaches_lifted" && statement === signatures.at(-1).statement);
  const ruling = ({ result, goods_g, happened_ms, signatures, signed_on }) => html`
    <div class="card-section stack">
      <div><strong>${valueName("result", result)}</strong> <span class="muted"><${Time} ms=${happened_ms} /> ${mass(goods_g)}</span></div>
      ${signed_on !== record.mrn && html`<div class="small muted">${t("ruling.of_list")}</div>`}
      ${liftsBreaches(signatures) && html`<div class="small">${capitalised(t("timeline.breaches_lifted"))}</div>`}
      <div class="field-row">${signatures.map(signature)}</div>
    </div>
  `;
  return html`<${Card} id="rulings" flush title=${t("timeline.rulings")}>${proposed.map(proposal)}${record.rulings.map(ruling)}${record.lapsed_rulings.map(lapsed)}<//>`;
}

export function Amendments(/** @type {{ record: Movement }} */ { record }) {
  const rows = record.amendments.flatMap(({ changes, ...amendment }) =>
    changes.map((change) => ({ ...amendment, ...change })),
  );
  if (!rows.length) return null;
  const shown = (field, value) =>
    value === null || value === ""
      ? "—"
      : html`<${Value} name=${field} value=${field === "manned" ? Boolean(value) : value} />`;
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

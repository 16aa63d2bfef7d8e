// The page of a declaration: what is declared, with which documents, and what each side has decided.

import { preload, recall, useData, useSource } from "../../core/data.js";
import { mass, money } from "../../core/format.js";
import { pair, t, word } from "../../core/i18n.js";
import { participantLabel } from "../../core/names.js";
import { readReason } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import { authorityName, countryName, errorText } from "../../core/terms.js";
import {
  Button,
  Card,
  EntryLink,
  Facts,
  html,
  Notice,
  outlooks,
  plainLabel,
  Status,
  stateName,
  Time,
  valueName,
} from "../../ui/index.js";
import { Coverage, preloadCoverage } from "../certificates/coverage.js";
import { mayErase } from "../erasures/index.js";
import { NextLeg, PreviousLeg } from "../journeys/index.js";
import { capitalised, stoppedTrucks } from "../movement/describe.js";
import { loadSteps } from "../records/decision.js";
import { NOTE_FORMS } from "../records/notes.js";
import { Comparison, declarantOf, inOrder, nextText, Reason } from "../records/parts.js";
import { actionsOf, eventOf, preloadRecord, profiles } from "../records/profiles.js";
import { RecordPage } from "../records/record.js";
import { questionText } from "./assignment.js";
import { Changes, ChangesCard } from "./changes.js";
import { Consignment } from "./content.js";
import { Concerns } from "./figures.js";
import { FORMS, loadBasis } from "./forms.js";
import {
  Confidential,
  DangerNotice,
  Documents,
  declarationPath,
  GoodsTable,
  SealedDeleted,
  useContent,
  useErasureCheck,
} from "./goods.js";
import { importOutlook } from "./import-outlook.js";
import { STATES_BEFORE } from "./import-steps.js";
import { Imports } from "./imports.js";
import { SHORT_FORMS } from "./refusal.js";
import { hasGoodsLeft, isScaleDifference } from "./remainder.js";
import { OtherExports } from "./shared-import.js";
import { plateOf, RefusedBadge, Trucks, trucksSource } from "./trucks.js";

/** @import { Declaration } from "../../records.js" */

const SUMMARY_REFRESH_MS = 5_000;
// Members of the content that have a card of their own, or that mean nothing to people.
const ELSEWHERE = /^(documents|goods_list|commitments|envelope_sha256|attachments|original)$/;

function Summary({ record, content, isOpened }) {
  const shown = Object.fromEntries(Object.entries(content).filter(([name]) => !ELSEWHERE.test(name)));
  const parties = [
    [t("role.declarant"), participantLabel(record.declarant)],
    [t("role.carrier"), participantLabel(record.carrier)],
  ];
  const version = html`<span class="small muted"><${EntryLink} id=${record.content_statement ?? record.lodged.statement}>${t("declaration.version")} ${record.version}<//></span>`;
  return html`
    <${Card} title=${t("declaration.consignment")} actions=${version}>
      <${Consignment} content=${shown} isSealed=${Boolean(content.envelope_sha256) && !isOpened} more=${parties} />
    <//>
  `;
}

/** In the review of a decision: the goods that it is about. */
function About({ view: { record }, caller, changes }) {
  const { content, isOpened } = useContent(record, caller);
  const orSealed = (shown) => shown || (content.envelope_sha256 && !isOpened && html`<${Confidential} />`);
  const origins = [...new Set(content.goods.map(({ origin }) => origin).filter(Boolean))];
  const facts = [
    [t("field.consignor"), orSealed(content.consignor)],
    [t("field.consignee"), orSealed(content.consignee)],
    [t("declaration.goods"), goodsText(record.content)],
    [t("goods.origin"), origins.map(countryName).join(", ")],
    [plainLabel("gross_mass_g"), mass(content.gross_mass_g)],
    [t("declaration.value"), orSealed(content.value && money(content.value))],
  ];
  return html`
    <${Facts} items=${facts} />
    <${PreviousLeg} record=${record} caller=${caller} isBrief />
    ${changes ? html`<${Changes} changes=${changes} />` : html`<${Concerns} content=${content} />`}
  `;
}

function Decisions(/** @type {{ record: Declaration }} */ { record }) {
  const { recognition } = record;
  const [homeNumber, partnerNumber] = Object.values(record.numbers);
  const sides = {
    [record.home]: {
      of: "declaration",
      state: record.status,
      since: record.since,
      number: homeNumber,
      reasons: record.reasons,
    },
    [record.partner]: {
      of: "recognition",
      ...recognition,
      number: partnerNumber,
      reasons: [recognition.reason].filter(Boolean),
    },
  };
  const since = ({ time_ms, statement }) =>
    time_ms && html`<${EntryLink} id=${statement}><${Time} ms=${time_ms} /><//>`;
  const rows = [
    [t("field.state"), (side) => html`<${Status} of=${sides[side].of} state=${sides[side].state} />`],
    [t("declaration.number"), (side) => sides[side].number],
    [t("column.since"), (side) => since(sides[side].since)],
    [t("field.reason"), (side) => sides[side].reasons.map((text) => html`<${Reason} text=${text} />`)],
  ];
  return html`<${Card} id="sides" flush title=${t("movement.sides")}><${Comparison} sides=${inOrder(record.home, record.partner)} rows=${rows} /><//>`;
}

function Body({ view, caller }) {
  const { record } = view;
  const { content, isOpened, isOpening, refusal } = useContent(record, caller);
  useErasureCheck(record, caller, isOpened);
  const withdrawal = record.invalidation_requested;
  return html`
    <${DangerNotice} contents=${[content]} />
    ${withdrawal && html`<${Notice} tone="warning" title=${t("declaration.withdrawal_asked")}><${Reason} text=${withdrawal} /><//>`}
    ${record.amendment && html`<${ChangesCard} view=${view} isAmendment />`}
    ${record.version > 1 && html`<${ChangesCard} view=${view} />`}
    ${record.version === 1 && html`<${Concerns} content=${content} />`}
    <${PreviousLeg} record=${record} caller=${caller} />
    <${Trucks} view=${view} />
    <${SealedDeleted.Provider} value=${refusal?.code === "attachment_deleted"}>
      <${Summary} record=${record} content=${content} isOpened=${isOpened} />
      <${Card} id="goods" flush title=${t("declaration.goods")} count=${content.goods_list?.items ?? content.goods.length}>
        <${GoodsTable} content=${isOpened ? { ...content, envelope_sha256: null } : content} name=${record.ucr} />
        ${(isOpened || isOpening) && html`<p class="card-note">${t(isOpened ? "declaration.opened" : "loading")}</p>`}
        ${refusal && html`<p class="card-note">${errorText(refusal)}</p>`}
      <//>
    <//>
    <${Imports} view=${view} />
    <${Documents} record=${record} content=${content} caller=${caller} />
    <${Coverage} collection="declarations" subject=${record.ucr} />
    <${Decisions} record=${record} />
    <${NextLeg} record=${record} content=${content} caller=${caller} />
  `;
}

/** How much of the goods is where. */
function Side({ view: { record } }) {
  const summary = useData(`${declarationPath(record.ucr)}/summary`, { every_ms: SUMMARY_REFRESH_MS }).data;
  const places = Object.entries(summary?.masses_g ?? {});
  if (!places.length) return null;
  const rest_g = summary.not_shipped_g;
  const isSlight = rest_g > 0 && isScaleDifference(rest_g, record.content);
  const facts = [
    ...places.map(([place, mass_g]) => [
      capitalised(word("timeline.account", place)),
      html`<a class="entry-link" href=${href("search", record.ucr)}>${mass(mass_g)}</a>`,
    ]),
    [t(isSlight ? "declaration.mass_difference" : "declaration.to_come"), mass(rest_g)],
    ...(summary.remaining_g === null ? [] : [[t("declaration.remaining"), mass(summary.remaining_g)]]),
  ];
  return html`<${Card} id="whereabouts" title=${t("nav.movements")}><${Facts} items=${facts} /><//>`;
}

function Actions({ view: { subject, record }, caller }) {
  const isOwn = caller.id === record.declarant;
  return html`
    ${isOwn && html`<${Button} icon="copy" href=${href("copy", subject)}>${t("declaration.copy")}<//>`}
    ${(isOwn || caller.isOfficer) && html`<${Button} icon="download" href=${href("draft", subject)}>${t("declaration.draft")}<//>`}
    ${mayErase(caller) && html`<${Button} icon="archive" href=${href("erasure", subject)}>${t("erasure.open")}<//>`}
    <${Button} icon="printer" onClick=${() => print()}>${t("print")}<//>
  `;
}

const differingImports = (tasks) => tasks.filter(({ code, mine }) => mine && code === "shared_import_differs");

/** A declarant who finds a mistake before customs receive the declaration has no button for it yet. */
function Advice({ view: { record, tasks } }) {
  const isOwn = session.value.caller?.id === record.declarant;
  if (!isOwn || record.status !== "lodged")
    return differingImports(tasks).map(({ about }) => html`<${OtherExports} record=${record} number=${about} />`);
  return html`<p id="amend-later" class="muted">${t("declaration.amend_later")}</p>`;
}

function goodsText({ goods, goods_list: list }) {
  const count = list?.items ?? goods.length;
  return count > 1 ? t("declaration.items", { items: count }) : pair(t("field.hs"), goods[0]?.hs);
}

const objectionsPath = (ucr) => `${declarationPath(ucr)}/objections`;
const NAMED_TRUCKS = 5;
// The gateway judges every truck of the lot for this.
const OBJECTIONS_REFRESH_MS = 60_000;

function trucksInDoubt(ucr) {
  const waiting = recall(objectionsPath(ucr))?.waiting ?? [];
  const plates = waiting.slice(0, NAMED_TRUCKS).map((mrn) => plateOf(ucr, mrn) || mrn);
  return plates.join(", ") + (waiting.length > NAMED_TRUCKS ? ` (+${waiting.length - NAMED_TRUCKS})` : "");
}

function useTrucksInDoubt({ subject, tasks }) {
  const isAsked = tasks.some(({ events }) => events.includes("free_trucks"));
  useData(isAsked ? objectionsPath(subject) : null, { every_ms: OBJECTIONS_REFRESH_MS });
  useSource(isAsked ? trucksSource(subject) : null);
}

/** Why the declaration waits: the reason for its main button, or for whoever is to act. */
function headline(view) {
  const { record, tasks } = view;
  const event = eventOf(actionsOf(view).main?.kind ?? ".") || (tasks[0]?.events[0] ?? "");
  const { state, reason, reason_code: code } = record.recognition;
  if (event.includes("amendment")) return t("amendment.title");
  if (event.includes("invalidat")) return t("declaration.withdrawal_asked");
  if (event === "assign_import") return questionText(view);
  if (event === "free_trucks") return [t("freeing.headline"), trucksInDoubt(record.ucr)].join(" ").trim();
  if (event === "cancel_import") {
    const isUnknown = record.imports.some(({ procedure }) => procedure?.awaits_answer && procedure.kind === "unknown");
    return t(isUnknown ? "imports.procedure.meaning" : "imports.procedure.question");
  }
  if (event === "note" && differingImports(tasks).length) return t("imports.shared.differs");
  const late = tasks.find(({ code }) => code === "late_findings");
  if (event === "note" && late) return t("certificate.late_findings", { number: late.about, trucks: late.detail });
  if (event === "amend_import") return t("imports.conflict");
  if (event === "release_import") return pair(t("declaration.import"), stateName("import", "under_control"));
  if (event === "control_result")
    return pair(stateName("declaration", record.status), valueName("control", record.control));
  if (event === "clear" && hasGoodsLeft(record))
    return pair(t("declaration.not_exported"), mass(record.consignment.to_come_g));
  const why = readReason(code ?? reason ?? "").translated;
  if (event.includes("resume_recognition") && why) return pair(stateName("recognition", state), why);
  const from = event.includes("recogni") && t("declaration.from", { name: authorityName(record.home) });
  return [from, goodsText(record.content), mass(record.content.gross_mass_g)].filter(Boolean).join(" · ");
}

const exportOutlook = ({ record, tasks }, result) => ({
  ...stoppedTrucks(result),
  lines: [
    ...stoppedTrucks(result).lines,
    record.recognition.state !== "none" && stateName("recognition", record.recognition.state),
    record.amendment && t("amendment.title"),
    record.invalidation_requested && t("declaration.withdrawal_asked"),
    nextText(tasks),
  ],
});

outlooks.set("declaration", (after, result) => {
  // The export stays released whatever becomes of an import, so its own state would mislead.
  const aboutImports = (result.statements ?? []).filter(({ kind }) => /_import$|free_trucks$/.test(kind));
  const numbers = aboutImports.map(({ payload }) => /** @type {any} */ (payload).number);
  return numbers.length ? importOutlook(after.record, result, numbers) : exportOutlook(after, result);
});

/** The steps of an import are in its own row, unless the record waits for one. */
function offers({ tasks }, { kind }) {
  const event = eventOf(kind);
  return !Object.hasOwn(STATES_BEFORE, event) || tasks.some((task) => task.mine && task.events.includes(event));
}

profiles.set("declaration", {
  title: (subject) => `${t("declaration")} ${subject}`,
  list: () => ({ href: href("declarations"), label: t("nav.declarations") }),
  Badges: ({ view: { record } }) => html`
    <${Status} of="declaration" state=${record.status} />
    ${record.recognition.state !== "none" && html`<${Status} of="recognition" state=${record.recognition.state} />`}
    <${RefusedBadge} record=${record} />
  `,
  Body,
  About,
  Side,
  Actions,
  Advice,
  headline,
  useRelated: useTrucksInDoubt,
  party: declarantOf,
  // Once the goods have left, a request to withdraw can only be refused, and that is its answer.
  suggested: (_, awaited) =>
    awaited.flatMap((events) => (events[0] === "invalidate" ? [events, events.slice(1)] : [events])),
  alternatives: { register: ["reject"], accept: ["reject"], release: ["control", "refuse"] },
  preload: ({ subject, record, possible }) =>
    Promise.all([
      loadBasis(record.partner),
      record.imports?.length > 0 && preload(trucksSource(subject)),
      preloadCoverage("declarations", subject),
      loadSteps(possible.flatMap(({ followed_by = [] }) => followed_by)),
    ]),
  offers,
  forms: { ...NOTE_FORMS, ...FORMS },
  shortForms: SHORT_FORMS,
  elsewhere: { lodge: "lodge", request_amendment: "amend", correct: "correct", attach: "attach" },
});

export const screens = {
  declaration: ({ params: [subject = ""], caller }) =>
    html`<${RecordPage} contract="declaration" subject=${subject} caller=${caller} />`,
};

export const preloaders = { declaration: ({ params: [subject = ""] }) => preloadRecord("declaration", subject) };

export const navigation = [];

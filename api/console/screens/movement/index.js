// The page of a movement: where the truck is, what both sides have seen, and what it carries.

import { payloadOf } from "../../core/bytes.js";
import { getCached, preload, recall, useData, useSource } from "../../core/data.js";
import { dateTime, duration, mass, money } from "../../core/format.js";
import { pair, t, word } from "../../core/i18n.js";
import { documentNumber, participantName } from "../../core/names.js";
import { readReason } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import { authorityName, postName } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  EntryLink,
  Facts,
  html,
  Notice,
  outlooks,
  RecordLink,
  Status,
  Steps,
  stateName,
} from "../../ui/index.js";
import { CorridorMap, corridorOf, preloadMap, vehicleName } from "../../ui/map.js";
import { Coverage, preloadCoverage } from "../certificates/coverage.js";
import { DangerNotice, Documents, declarationPath, GoodsTable, useContent } from "../clearance/goods.js";
import { refusalsOf } from "../clearance/import-steps.js";
import { TruckImports } from "../clearance/trucks.js";
import { mayPass } from "../fleet/pass.js";
import { CitationNotices } from "../journeys/movement.js";
import { HoldDialog } from "../lanes/hold-dialog.js";
import { adverseRecalls, RecallNotices, recallButton, recalledTitle } from "../recalls/parts.js";
import { NOTE_FORMS } from "../records/notes.js";
import { nextText } from "../records/parts.js";
import { actionHref, actionsOf, eventOf, offerName, preloadRecord, profiles, viewPath } from "../records/profiles.js";
import { NoAction, RecordPage } from "../records/record.js";
import {
  adverseText,
  capitalised,
  findingText,
  movementHeadline,
  openFindings,
  placesText,
  whereabouts,
} from "./describe.js";
import { changedFindings, effectsOf, endedStops, reusedSeals, voidedRulings } from "./effects.js";
import { Account, Amendments, Findings, Obstacles, Rulings, Sides } from "./evidence.js";
import { answerable, disputeText, FORMS } from "./forms.js";
import { HoldButton, HoldNotice, holdsKeptBy, holdTitle, LiftButton, useInstructions } from "./hold.js";
import { isFinished, Papers } from "./papers.js";
import { SHORT_FORMS } from "./tasks.js";
import { usePageVerdict, VerdictBadge, VerdictNotice } from "./verdict.js";

/** @import { Movement } from "../../records.js" */

// A declaration can be corrected while its truck is under way.
const DECLARATIONS_MAX_AGE_MS = 1_000;
const DECLARATIONS_REFRESH_MS = 3_000;
const REFUSALS_REFRESH_MS = 15_000;
const STAGES = ["planned", "started", "at_border", "handed_over", "arrived", "discharged"];
const STAGE_OF = {
  loaded: "planned",
  sealed: "planned",
  offered: "at_border",
  unloaded: "arrived",
  discrepancy: "arrived",
};

/** The declarations that the user may read. A carrier may see a movement but not them. */
async function fetchDeclarations({ declarations }) {
  const fetchOne = ({ ucr }) =>
    getCached(declarationPath(ucr), DECLARATIONS_MAX_AGE_MS).then(
      ({ record }) => record,
      (error) => (error.isTemporary === false ? null : Promise.reject(error)),
    );
  return (await Promise.all(declarations.map(fetchOne))).filter(Boolean);
}

const declarationsSource = (/** @type {Movement} */ record) => ({
  key: `declarations-of/${record.declarations.map(({ ucr }) => ucr)}`,
  load: () => fetchDeclarations(record),
});

function Journey(/** @type {{ record: Movement }} */ { record }) {
  const stage = STAGES.indexOf(STAGE_OF[record.milestone] ?? record.milestone);
  const verdict = usePageVerdict(record).data;
  const isTroubled =
    Boolean(record.summary.stopped_by) || record.summary.adverse.length > 0 || verdict?.in_order === "no";
  const hasSkipped = record.state === "discharged" && record.custody.authority !== record.destination;
  const { deadline_ms } = record.legs;
  const { caller } = session.value;
  const mayKnowReference = caller?.seesAll || caller?.id === record.carrier;
  const traits = [
    record.empty && t("field.empty"),
    record.manned && t("field.manned"),
    record.priority && word("value", record.priority),
  ];
  const facts = [
    [t("movement.vehicle"), [vehicleName(record.vehicle), ...traits].filter(Boolean).join(" · ")],
    [t("field.trailer"), vehicleName(record.trailer)],
    [t("request.reference"), mayKnowReference && record.request],
    [t("movement.route"), `${postName(record.exit_post)} → ${postName(record.entry_post)}`],
    [t("movement.containers"), record.containers.join(", ")],
    [
      t("movement.custody"),
      html`<${EntryLink} id=${record.custody.since_statement}>${authorityName(record.custody.authority)}<//>`,
    ],
    [t("movement.liable"), participantName(record.custody.liable)],
    [t("field.goods_g"), placesText(record.summary.masses_g) || mass(record.goods_g)],
    [t("field.guarantee"), record.guarantee && `${record.guarantee.reference} · ${money(record.guarantee)}`],
    [
      t("movement.deadline"),
      deadline_ms &&
        html`${dateTime(deadline_ms)}<div class="small muted">${t("ends.in", { time: duration(deadline_ms - Date.now()) })}</div>`,
    ],
  ];
  const steps = STAGES.map((each) => stateName("movement", each));
  return html`
    <${Card} id="journey" flush>
      ${stage >= 0 && !hasSkipped && html`<div class="card-section journey"><${Steps} steps=${steps} reached=${stage + 1} tone=${isTroubled ? "danger" : "success"} /></div>`}
      <div class="card-section"><${Facts} columns items=${facts} /></div>
    <//>
  `;
}

function Cargo({ declaration, caller }) {
  const { content, isOpened } = useContent(declaration, caller);
  const title = html`${t("declaration.goods")} · <${RecordLink} contract="declaration" subject=${declaration.ucr} />`;
  const badges = html`<${Status} of="declaration" state=${declaration.status} /><${Status} of="recognition" state=${declaration.recognition.state} />`;
  const hasDocuments = content.documents.length > 0 || content.attachments || declaration.attachments.length > 0;
  return html`
    <${Card} class="cargo" flush title=${title} actions=${badges}>
      <${GoodsTable} content=${isOpened ? { ...content, envelope_sha256: null } : content} name=${declaration.ucr} />
    <//>
    ${hasDocuments && html`<${Documents} record=${declaration} content=${content} caller=${caller} title="${t("field.documents")} · ${declaration.ucr}" />`}
  `;
}

function Body({ view, caller }) {
  const { record, history } = view;
  const declarations = useSource(declarationsSource(record), DECLARATIONS_REFRESH_MS).data ?? [];
  const breach = (each) => html`<div>${breachText(each)}</div>`;
  return html`
    <${HoldNotice} view=${view} />
    <${RecallNotices} view=${view} caller=${caller} />
    <${DangerNotice} contents=${declarations.map(({ content }) => content)} />
    ${record.breaches.length > 0 && html`<${Notice} tone="danger" icon="shield-alert" title=${t("timeline.breaches")}>${record.breaches.map(breach)}<//>`}
    <${CitationNotices} view=${view} />
    <${Obstacles} view=${view} />
    ${!isFinished(record) && html`<${VerdictNotice} record=${record} />`}
    <${Journey} record=${record} />
    <${TruckImports} movement=${record} declarations=${declarations} caller=${caller} />
    <${Findings} record=${record} />
    <${Rulings} record=${record} history=${history} />
    <${Account} record=${record} />
    <${Sides} record=${record} history=${history} />
    ${declarations.map((declaration) => html`<${Cargo} key=${declaration.ucr} declaration=${declaration} caller=${caller} />`)}
    ${!record.empty && html`<${Coverage} collection="movements" subject=${record.mrn} />`}
    <${Amendments} record=${record} />
  `;
}

function Side({ view: { record, history } }) {
  const track = history.map(({ payload }) => payload.fix).filter(Boolean);
  const truck = {
    mrn: record.mrn,
    vehicle: record.vehicle,
    position: record.position,
    trouble: Boolean(record.summary.stopped_by),
  };
  return html`
    <${Card} id="position" class="no-print" flush title=${t("movement.track")}>
      <${CorridorMap} corridors=${[corridorOf(record)]} trucks=${record.position ? [truck] : []} track=${track} height=${260} />
      <p class="card-note">${record.position ? whereabouts(record) || `${t("movement.position")} · ${dateTime(record.position.at_ms)}` : t("movement.nowhere")}</p>
    <//>
    ${!isFinished(record) && html`<${Papers} record=${record} />`}
  `;
}

/** A discharge also ends a trip that went wrong, so the state alone would mislead. */
function Badges({ view: { record, hold } }) {
  if (hold && record.state !== "held")
    return html`<${Badge}>${stateName("escort", record.state)}<//><${Badge} tone="danger">${t("lanes.held")}<//>`;
  if (hasRefusedGoods(record))
    return html`<${Badge}>${stateName("escort", record.state)}<//><${Badge} tone="danger">${t("refusal.refused")}<//>`;
  const { adverse, stopped_by } = record.summary;
  const isRepeat =
    adverse[0] && adverseText(adverse[0]).toLowerCase().endsWith(stateName("escort", record.state).toLowerCase());
  if (isRepeat && !stopped_by) return html`<${Badge} tone="warning">${stateName("escort", record.state)}<//>`;
  if (stopped_by || !adverse.length) return html`<${Status} of="escort" state=${record.state} />`;
  return html`<${Badge}>${stateName("escort", record.state)}<//><${Badge} tone="warning">${adverseText(adverse[0])}<//>`;
}

/** Beside the title. It is not among `Badges`, which the work queue shows for every row. */
function Warning({ view: { record } }) {
  const verdict = usePageVerdict(record).data;
  return isFinished(record) && verdict?.needs_attention && html`<${VerdictBadge} verdict=${verdict} />`;
}

function Idle({ view: { record } }) {
  const verdict = usePageVerdict(record).data;
  return verdict?.in_order === "no" ? html`<p id="not-in-order">${t("verdicts.advice")}</p>` : html`<${NoAction} />`;
}

const Outcome = ({ view: { record } }) => isFinished(record) && html`<${Papers} record=${record} />`;

const Actions = ({ view, view: { record, obstacles }, caller }) => html`
  ${caller.isOfficer && html`<${HoldButton} view=${view} /><${HoldDialog} />`}
  ${mayPass({ state: record.state, obstacles }) && html`<${Button} icon="qr-code" href=${href("pass", record.mrn)}>${t("paper.pass")}<//>`}
  <${Button} icon="printer" onClick=${() => print()}>${t("paper.this_page")}<//>
`;

/** What this side's gate or the truck is to report. An officer signs it where there are no such devices. */
function stepsOfDevices({ record, tasks }) {
  const own = [session.value.caller?.authority, record.truck];
  const events = tasks
    .filter(({ by, roles }) => own.includes(by) && (roles.includes("terminal") || roles.includes("truck")))
    .map((task) => task.events);
  // An offer needs no report from the border before it, and one made at the same moment would tell nothing.
  return events.flat().includes("reach_border") ? [["offer"], ...events] : events;
}

const mayBeRefused = ({ phase, custody, destination }) =>
  phase === "received" && [custody.authority, session.value.caller?.authority].every((each) => each === destination);

/** The refusals of a truck's goods, while the user's side has it. The declarations come from the cache. */
const refusalsHere = (record) =>
  (mayBeRefused(record) && recall(declarationsSource(record).key)?.flatMap((each) => refusalsOf(each, record.mrn))) ||
  [];
const hasRefusedGoods = (record) => refusalsHere(record).length > 0;

// Only the statement of a refusal has its reason.
const refusalPath = ([refusal]) => (refusal ? `v1/statements/${refusal.since.statement}` : null);

function useRefusals({ record }) {
  useSource(mayBeRefused(record) ? declarationsSource(record) : null, REFUSALS_REFRESH_MS);
  useData(refusalPath(refusalsHere(record)));
}

function headline(view) {
  const refusals = refusalsHere(view.record);
  const signed = recall(refusalPath(refusals) ?? "")?.statement;
  const why = signed && readReason(payloadOf(signed).reason_code ?? "").translated;
  const refused = refusals.map(({ number }) => t("refusal.under", { number }));
  return [movementHeadline(view), ...refused, why].filter(Boolean).join("; ");
}

/** The user's tasks, with one first that their side can finish alone. A new seal also answers the findings. */
function suggested(view, awaited) {
  const isHeld = view.hold || view.record.flags?.includes("held");
  if (isHeld && view.answer_first?.length) return [["answer"]];
  if (view.hold && !view.record.summary.stopped_by) return [];
  if (awaited.flat().every((event) => event === "reach_border") && !hasRefusedGoods(view.record))
    return stepsOfDevices(view);
  // What the other side has signed already needs only this side's signature.
  const proposed = view.record.proposed_rulings.map(({ event }) => event);
  const first = [...proposed, "resume", "answer", "resolve", "rule"].find((each) => awaited.flat().includes(each));
  // Letting a held truck go, or unloading refused goods, is offered and never suggested.
  if (view.hold && first === "resume") return [["none", ...awaited.flat()]];
  if (!first && hasRefusedGoods(view.record)) return [["none", "send_back", ...awaited.flat()]];
  // The other side can answer its own finding, so a joint ruling is offered and not suggested.
  const isTheirs =
    view.record.state === "disputed" &&
    view.tasks.some(({ mine, events, code }) => !mine && events.includes("answer") && !code);
  if (first === "rule" && !proposed.length && isTheirs) return [["none", ...awaited.flat()]];
  // A note about the recovery of duties moves nothing on.
  const tasks = awaited.map((events) => events.filter((event) => event !== "note"));
  // Taking over a truck that may not cross leads to a dispute.
  const refusal = view.obstacles?.length && awaited.flat().includes("refuse_handover") ? [["refuse_handover"]] : [];
  // A result that is awaited comes in a note. A recall's adverse result is acknowledged on the recall's page.
  const isResultDue = view.tasks.some(
    ({ mine, events, code }) => mine && events[0] === "note" && code !== "recall_adverse",
  );
  return [...tasks.filter(([step]) => step === first), ...tasks, ...refusal, ...(isResultDue ? [["note"]] : [])];
}

/** In a review: the truck's way and its seals. */
function About({ view, event }) {
  const { exit_post, entry_post, seals, goods_g } = view.record;
  const intact = seals.filter(({ state }) => state === "intact").map(({ id }) => id);
  const facts = [
    [t("movement.route"), `${postName(exit_post)} → ${postName(entry_post)}`],
    [t("review.recorded_seals"), intact.join(", ")],
    [t("review.recorded_goods"), mass(goods_g)],
  ];
  return html`<${HoldNotice} view=${view} event=${event} /><${Facts} items=${facts} /><${CitationNotices} view=${view} />`;
}

const breachText = ({ kind, subject }) => `${capitalised(word("finding", kind))} ${subject ?? ""}`;

outlooks.set("escort", (after, { before, once_agreed: agreed, statements = [] }) => {
  const { record } = after;
  const last = agreed ?? record;
  const isStopped = ["held", "disputed"].includes(record.state);
  const earlier = before ?? record;
  const effects = effectsOf(earlier, record);
  const opened = changedFindings(earlier, record)
    .filter(({ open }) => open)
    .map(findingText);
  const isConfirming = changedFindings(earlier, last).some(({ verdict }) => verdict === "confirmed");
  const isRuling = Boolean(agreed) || last.rulings.length > earlier.rulings.length;
  const voided = voidedRulings(earlier, record);
  // The ledger does not know this side's holds, so its state alone would say that the truck goes on.
  const kept = holdsKeptBy(recall(viewPath("escort", record.mrn))?.hold, eventOf(statements.at(-1)?.kind ?? ""));
  const staysHeld = kept?.length > 0 && record.phase !== "closed";
  const endsHold = isRuling && endedStops(earlier, last).includes("held");
  return {
    title: isStopped ? t(`trial.${record.state}`) : staysHeld ? t("trial.stays_held") : undefined,
    isTrouble:
      staysHeld ||
      endsHold ||
      isConfirming ||
      [openFindings(record), voided, last.breaches, reusedSeals(earlier, last)].flat().length > 0,
    lines: [
      ...voided.map(({ authority }) => t("trial.voids_ruling", { name: authorityName(authority) })),
      movementHeadline(after, opened),
      ...effects,
      ...(agreed
        ? [t("trial.once_agreed", { state: stateName("escort", agreed.state) }), ...effectsOf(record, agreed)]
        : []),
      endsHold && (staysHeld ? t("trial.own_hold_stays") : t("trial.holds_stay")),
      last.breaches.length > 0 && pair(t("timeline.breaches"), last.breaches.map(breachText).join("; ")),
      isRuling && isConfirming && t("trial.if_misread", { verdict: t("value.misread") }),
      nextText(after.tasks),
    ],
  };
});

const documentAlerts = (tasks) => tasks.filter(({ code, mine }) => mine && code === "document_alert");

/** A withdrawn certificate is acknowledged on its own page. */
const acknowledgeButton = (id) =>
  html`<${Button} small href=${href("sign", "document.acknowledge", id)}>${t("document.do.acknowledge")}<//>`;

function Alerts({ view: { record, tasks } }) {
  const alert = ({ about: id, detail: state }) => html`
    <div class="actions">
      <${RecordLink} contract="document" subject=${id}>${documentNumber(id)}<//>
      <${Badge} tone="danger">${stateName("document", state)}<//>
      ${acknowledgeButton(id)}
    </div>
  `;
  return html`${documentAlerts(tasks).map(alert)}${record.state === "disputed" && html`<p class="small muted">${disputeText(record)}</p>`}`;
}

profiles.set("escort", {
  title: (subject) => `${t("movement")} ${subject}`,
  heading: ({ record }) => vehicleName(record.vehicle),
  list: () => ({ href: href("trucks"), label: t("nav.movements") }),
  Badges,
  Warning,
  Outcome,
  Idle,
  Body,
  About,
  party: ({ vehicle }) => [t("movement.vehicle"), vehicleName(vehicle)],
  Side,
  Actions,
  Advice: Alerts,
  OtherTask: ({ view }) =>
    [
      ...documentAlerts(view.tasks).map(({ about }) => acknowledgeButton(about)),
      ...adverseRecalls(view.tasks).map(recallButton),
      view.hold?.holds && html`<${LiftButton} small data-lift-in-queue view=${view} />`,
      // These are offered and not suggested, such as a ruling, or sending refused goods back.
      ...actionsOf(view).due.map(
        (offer) =>
          html`<${Button} small data-action=${offer.kind} href=${actionHref(offer.kind, view.subject)}>${offerName(offer)}<//>`,
      ),
    ].find(Boolean),
  headline,
  turn: (view) => holdTitle(view) ?? recalledTitle(view),
  useInstructions,
  useRelated: useRefusals,
  suggested,
  purposes: {
    "purpose.report": ["read", "incident", "note", "reach_border", "control", "seen", "discrepancy"],
    "purpose.proceed": [
      "load",
      "seal",
      "start",
      "offer",
      "accept",
      "accept_with_differences",
      "arrive",
      "unload",
      "release_loaded",
      "resume",
      "forward",
      "take_back",
      "consent",
    ],
    "purpose.correct": [
      "answer",
      "amend",
      "reroute",
      "rule",
      "resolve",
      "resolve_overdue",
      "undo",
      "retract_note",
      "free_documents",
    ],
    "purpose.end": [
      "refuse_handover",
      "send_back",
      "end",
      "refuse_start",
      "turn_back",
      "abort",
      "give_up",
      "recover",
      "discharge",
    ],
  },
  // A decision cannot be undone once something has followed it, and only trucks report positions.
  offers: ({ record, answer_first }, { kind }) => {
    if (kind === "escort.answer") return answerable({ record, caller: session.value.caller }).length > 0;
    if (kind === "escort.resume") return !answer_first?.length;
    return kind === "escort.undo" ? Boolean(record.can_be_undone) : kind !== "escort.position";
  },
  // What the other side has signed in the short form takes effect only with a signature in that form.
  keeps: ({ record }, { kind }) =>
    kind === "escort.resolve" && record.proposed_rulings.some(({ event }) => event === "resolve"),
  preload: ({ record }) =>
    Promise.all([
      preload(declarationsSource(record)),
      preloadCoverage("movements", record.mrn),
      preloadMap([corridorOf(record)]),
    ]),
  forms: { ...NOTE_FORMS, ...FORMS },
  shortForms: SHORT_FORMS,
  elsewhere: { plan: "plan" },
});

export const screens = {
  movement: ({ params: [subject = ""], caller }) =>
    html`<${RecordPage} contract="escort" subject=${subject} caller=${caller} />`,
};

export const preloaders = { movement: ({ params: [subject = ""] }) => preloadRecord("escort", subject) };

export const navigation = [];

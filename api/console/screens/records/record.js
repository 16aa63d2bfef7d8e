// The page of a record of any contract: the facts on the left, and beside them the decision that is signed on them.

import { useData } from "../../core/data.js";
import { age } from "../../core/format.js";
import { get, health } from "../../core/gateway.js";
import { pair, t, word } from "../../core/i18n.js";
import { taskWarnings } from "../../core/reasons.js";
import { href, navigate } from "../../core/router.js";
import { actionName, errorText } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  classes,
  ErrorNotice,
  html,
  Loaded,
  Menu,
  Notice,
  Page,
  Payload,
  Status,
} from "../../ui/index.js";
import { useLayoutEffect, useRef } from "../../vendor/hooks.js";
import { Decision, DecisionForm, loadSchema } from "./decision.js";
import { History, turnText, useIsSigned } from "./parts.js";
import {
  actionHref,
  actionsOf,
  contractName,
  eventOf,
  fetchView,
  offerName,
  profileOf,
  shortFormLinks,
  shortFormOf,
  viewPath,
} from "./profiles.js";

// With nothing due, this many actions are shown as buttons instead of in a menu.
const FEW_ACTIONS = 5;
const REFRESH_MS = 2_000;
// Members of a view that the page shows in another form.
const SHOWN_ELSEWHERE = ["pending", "flagged", "state", "subject", "statement", "due_s"];

export const listOf = (contract) =>
  profileOf(contract).list?.() ?? { href: href("records", contract), label: contractName(contract) };

function GenericBody({ view: { record } }) {
  const members = Object.entries(record).filter(
    ([name, value]) => !SHOWN_ELSEWHERE.includes(name) && value?.length !== 0,
  );
  return html`<${Card} id="details" title=${t("record.details")}><${Payload} value=${Object.fromEntries(members)} /><//>`;
}

/** The badges of a record's state, from a view or a list's item. */
export function StateBadges({ view }) {
  const { Badges } = profileOf(view.contract);
  return html`
    ${Badges ? html`<${Badges} view=${view} />` : html`<${Status} of=${view.contract} state=${view.summary.state} />`}
    ${view.priority && html`<${Badge} tone="success">${word("priority", view.priority.replaceAll(" ", "_"))}<//>`}
  `;
}

/** The actions that are not due, under the titles of their purposes if there are such. */
function OtherActions({ view: { contract, subject }, offers, shortForms }) {
  const purposes = Object.entries(profileOf(contract).purposes ?? {});
  const purposeOf = ({ kind }) => purposes.find(([, events]) => events.includes(eventOf(kind)))?.[0] ?? "";
  const item = (offer) =>
    html`<a data-action=${offer.kind} href=${actionHref(offer.kind, subject)}>${offerName(offer)}</a>`;
  const group = (purpose) => {
    const members = offers.filter((offer) => purposeOf(offer) === purpose);
    return (
      members.length > 0 && html`${purpose && html`<span class="menu-title">${t(purpose)}</span>`}${members.map(item)}`
    );
  };
  const tasks = shortForms.map((each) => html`<a data-task=${each.name} href=${each.href}>${each.label}</a>`);
  return html`<${Menu} label=${t("actions.other")}>${tasks}${["", ...purposes.map(([purpose]) => purpose)].map(group)}<//>`;
}

export const NoAction = () => html`<p class="muted">${t("record.no_action")}</p>`;

function NextStep({ view, caller }) {
  const isSigned = useIsSigned(view.subject);
  const shortForms = caller.isOfficer ? shortFormLinks(view) : [];
  profileOf(view.contract).useRelated?.(view);
  const { main, due, blocked, others } = actionsOf(view);
  const isFew = !due.length && others.length <= FEW_ACTIONS;
  const [buttons, folded] = isSigned ? [[], [...due, ...others]] : isFew ? [others, []] : [due, others];
  const link = (offer) => html`
    <${Button} variant=${offer === main ? "primary" : undefined} data-action=${offer.kind} href=${actionHref(offer.kind, view.subject)}>${offerName(offer)}<//>
  `;
  const refusal = ({ kind, refused }) => {
    const why = refused
      ? errorText({ code: refused.outcome, message: refused.detail })
      : main && t("record.possible_after", { do: offerName(main) });
    return why && html`<${Notice} tone="neutral">${pair(actionName(kind), why)}<//>`;
  };
  const { headline: describe, Advice, Idle = NoAction, turn, useInstructions } = profileOf(view.contract);
  const instructions = useInstructions?.(view, caller) ?? [];
  const headline = describe?.(view);
  const deciders = (view.obstacles ?? []).map(({ recognition_by: by }) => ({ by })).filter(({ by }) => by);
  const tasks = !main && deciders.length ? deciders : view.tasks;
  const isYours = tasks.some(({ mine }) => mine);
  return html`
    <${Card} id="next-step" class=${classes("no-print", isYours && "yours")} title=${turn?.(view) ?? turnText(tasks)}
      actions=${html`<span class="small muted">${age(view.summary.since_ms)}</span>`}>
      <div class="stack">
        ${instructions.map((text) => html`<p class="headline" role="status" data-instruction>${text}</p>`)}
        ${headline && html`<p class="headline">${headline}</p>`}
        ${taskWarnings(view).map((text) => html`<${Notice} tone="warning">${text}<//>`)}
        ${Advice && html`<${Advice} view=${view} />`}
        ${isSigned && html`<div><${Badge} tone="info">${t("queue.signed")}<//></div>`}
        ${buttons.length > 0 && html`<div class="decisions">${buttons.map(link)}</div>`}
        ${blocked.map(refusal)}
        ${folded.length + shortForms.length > 0 && html`<${OtherActions} view=${view} offers=${folded} shortForms=${shortForms} />`}
        ${!headline && !instructions.length && !due.length && !blocked.length && !others.length && html`<${Idle} view=${view} />`}
      </div>
    <//>
  `;
}

function Layout({ view, action, part, caller, reload }) {
  const { Body = GenericBody, Side, Outcome } = profileOf(view.contract);
  // The title stays when the action has been taken, and is no longer offered.
  const offer = useRef(null);
  offer.current ??= view.possible.find(({ kind }) => kind === action);
  const decision = action
    ? html`<${Card} id="decision" class="yours no-print" title=${shortFormOf(action, part)?.title ?? offerName(offer.current ?? { kind: action })}>
        <${Decision} kind=${action} view=${view} part=${part} caller=${caller} reload=${reload} />
      <//>`
    : html`${Outcome && html`<${Outcome} view=${view} />`}<${NextStep} view=${view} caller=${caller} />`;
  return html`
    <div class="record">
      <div class="record-decision stack">${decision}</div>
      <div class="record-body stack"><${Body} view=${view} caller=${caller} action=${action} /></div>
      <div class="record-side stack">
        ${Side && html`<${Side} view=${view} caller=${caller} />`}
        ${view.history.length > 0 && html`<${History} history=${view.history} notes=${view.record.notes ?? []} />`}
      </div>
    </div>
  `;
}

/** @param {{ contract: string, subject: string, caller: any, action?: string, part?: string }} props */
export function RecordPage({ contract, subject, caller, action, part }) {
  const result = useData(viewPath(contract, subject), {
    load: () => fetchView(contract, subject),
    every_ms: REFRESH_MS,
  });
  const view = result.data;
  const { title, heading, Actions, Warning } = profileOf(contract);
  return html`
    <${Page} title=${[view && heading?.(view), title?.(subject, view) ?? (view?.summary.title || subject)].filter(Boolean).join(" · ")} back=${listOf(contract)}
      badges=${view && html`<${StateBadges} view=${view} />${Warning && html`<${Warning} view=${view} />`}`}
      actions=${view && Actions && html`<${Actions} view=${view} caller=${caller} />`}>
      ${view?.isPartial && health.value.away && html`<${ErrorNotice} error=${result.error} />`}
      <${Loaded} result=${result}>
        ${() => html`<${Layout} view=${view} action=${action} part=${part} caller=${caller} reload=${result.reload} />`}
      <//>
    <//>
  `;
}

/** Fetch the schema of a statement that creates a record, or null if the user may not sign one. */
export async function fetchBeginning(kind) {
  const { possible } = await get(`v1/possible/${kind.split(".")[0]}`);
  const offer = possible.find((each) => each.kind === kind && !each.refused);
  return offer ? loadSchema(offer.schema) : null;
}

function NewRecord({ kind, caller }) {
  const result = useData(`beginning/${kind}`, { load: () => fetchBeginning(kind) });
  const list = listOf(kind.split(".")[0]);
  const form = (schema) =>
    schema
      ? html`<${DecisionForm} kind=${kind} schema=${schema} caller=${caller} cancel=${list.href} />`
      : html`<${Notice} tone="warning">${t("error.role")}<//>`;
  return html`
    <${Page} title=${actionName(kind)} back=${list}>
      <${Card} id="decision" class="narrow"><${Loaded} result=${result}>${form}<//><//>
    <//>
  `;
}

/** `#/sign/KIND/SUBJECT[/PART]`. The subject `new` creates a record; `empty` plans a vehicle without goods. */
export function Sign({ params: [kind = "", subject = "", part], caller }) {
  const [contract] = kind.split(".");
  const isNew = subject === "new" || subject === "empty";
  const screen = profileOf(contract).elsewhere?.[eventOf(kind)];
  useLayoutEffect(() => {
    if (screen)
      navigate(isNew ? href(screen) + (subject === "empty" ? "?empty=1" : "") : href(screen, subject), {
        replace: true,
      });
  }, []);
  if (screen) return null;
  if (isNew) return html`<${NewRecord} kind=${kind} caller=${caller} />`;
  return html`<${RecordPage} contract=${contract} subject=${subject} action=${kind} part=${part} caller=${caller} />`;
}

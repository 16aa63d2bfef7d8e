// The work queue: what waits for the user, the most pressing first. Normal traffic is only counted.
//
// ## Officer
//
// The work queue lists alarms first, then stopped trucks, then trusted traders, and then the oldest work. A truck that
// is driving, or that a machine is dealing with, is not in the queue: find it by its plate.
//
// - If the gateway or the other side is down, keep the tab open. You can still open the queue's first 60 items, and
//   what you sign is sent if the connection returns within three days.
// - Refusing goods, lifting a refusal and naming an import's trucks need the gateway, because each replaces a whole
//   list of trucks. While the other side is down, you do not see a colleague's unsent decision, so leave each lot to
//   one officer.
// - A scale appears in the queue when other scales have repeatedly contradicted it. Have it checked, then add a note.
// - If you sign several steps at once and the ledger rejects one, those before it stand.
// - A decision is rejected if the version, amendment or load that the page showed has changed meanwhile. The exception
//   is an inspection with any result but *conforms*, which is recorded anyway.
// - A reason that you choose from the list is translated for the other side. A typed remark is not.
// - What you have typed outlasts the lock: open the form or the dialog again. A reason to lift a hold comes back only
//   while the truck has the same holds. A dialog asks before it discards what you have entered.
// - When you cancel a released import, you are told which of its known trucks need a new one. No task follows,
//   because the ledger does not require a truck to have an import.

import { notificationPermission, playChime } from "../../core/alerts.js";
import { useData } from "../../core/data.js";
import { age, duration } from "../../core/format.js";
import { getAll, health, query } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { useObservable } from "../../core/observable.js";
import { usePost, withPost } from "../../core/post.js";
import { sound } from "../../core/preferences.js";
import { taskWarnings } from "../../core/reasons.js";
import { href, route } from "../../core/router.js";
import { plainSubject } from "../../core/signing.js";
import { authorityName } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  classes,
  Empty,
  ErrorNotice,
  html,
  Icon,
  Loaded,
  Page,
  RecordLink,
  stateName,
  Table,
  Tabs,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { PostPicker } from "../../ui/post.js";
import { useStillRows } from "../../ui/still.js";
import { useState } from "../../vendor/hooks.js";
import { kindTitle } from "../certificates/kinds.js";
import { wayOf } from "../fleet/trips.js";
import { CitationQueue } from "../journeys/queue.js";
import { AlarmDialog } from "../lanes/alarm.js";
import { HoldDialog } from "../lanes/hold-dialog.js";
import { Holds } from "../lanes/holds.js";
import { movementHeadline, whereabouts } from "../movement/describe.js";
import { awaitingSecond, SecondAnswers } from "../movement/second-answers.js";
import { useIsSigned } from "../records/parts.js";
import { actionHref, actionsOf, contractName, offerName, profileOf } from "../records/profiles.js";
import { StateBadges } from "../records/record.js";
import { Condition } from "../reports/network.js";
import { Alarms, Gates, isAlarm } from "./gates.js";
import { rememberPlace } from "./place.js";
import { isUrgent } from "./urgency.js";
import { hasQueue, work, workCount } from "./work.js";

const SOON_S = 15 * 60;
const WHOLE_QUEUE_REFRESH_MS = 30_000;
const ICONS = {
  escort: "truck",
  declaration: "file-text",
  document: "badge-check",
  governance: "vote",
  registry: "scale",
};

function AlertControls() {
  const isOn = useObservable(sound) === "on";
  const [permission, setPermission] = useState(notificationPermission());
  const toggle = () => {
    sound.set(isOn ? "off" : "on");
    if (!isOn) playChime(false);
  };
  const ask = async () => setPermission(await Notification.requestPermission());
  return html`
    ${permission === "default" && html`<${Button} id="allow-notifications" onClick=${ask}>${t("queue.allow_notifications")}<//>`}
    <${Button} id="sound" icon=${isOn ? "bell" : "bell-off"} onClick=${toggle}>${t(isOn ? "queue.sound_on" : "queue.sound_off")}<//>
  `;
}

/** People know a truck by its plate and a declaration by its firm. The record's number comes second. */
function Subject({ item }) {
  const { contract, subject, summary, record } = item;
  const party = profileOf(contract).party?.(record)[1];
  const number = contract === "document" ? `${kindTitle(summary.category)} ${summary.title}` : summary.title || subject;
  return html`
    <div class="queue-subject tone-${isUrgent(item) ? "danger" : "neutral"}">
      <span class="queue-icon"><${Icon} name=${ICONS[contract] ?? "clipboard-check"} /></span>
      <span><${RecordLink} contract=${contract} subject=${subject}>${party || number}<//><span class="small muted">${party && number}</span></span>
    </div>
  `;
}

function RowActions({ item }) {
  const isSigned = useIsSigned(item.subject);
  profileOf(item.contract).useRelated?.(item);
  if (isSigned) return html`<${Badge} tone="info">${t("queue.signed")}<//>`;
  const { QueueAction, OtherTask } = profileOf(item.contract);
  if (QueueAction) return html`<${QueueAction} small variant="" view=${item} />`;
  const { main, due } = actionsOf(item);
  // Letting a stopped truck go on is no foregone conclusion, so its alternative stands beside it.
  const offers = main ? due.slice(0, isUrgent(item) ? 2 : 1) : [];
  const button = (offer) =>
    html`<${Button} small data-action=${offer.kind} href=${actionHref(offer.kind, item.subject)}>${offerName(offer)}<//>`;
  return html`<div class="queue-actions">${offers.map(button)}${!main && OtherTask && html`<${OtherTask} view=${item} />`}</div>`;
}

const headline = (item) =>
  [item.set_aside_in && t("set_aside.record"), ...taskWarnings(item), profileOf(item.contract).headline?.(item)]
    .filter(Boolean)
    .join(" ");

function What({ item }) {
  profileOf(item.contract).useRelated?.(item);
  return html`<div class="queue-what">${headline(item)}<div class="actions"><${StateBadges} view=${item} /></div></div>`;
}

function Items({ items, counts, contract }) {
  const post = usePost();
  const watched = items.filter((item) => !contract || item.contract === contract);
  const total = contract ? counts[contract] : Object.values(counts).reduce((sum, count) => sum + count, 0);
  const loadAll = () => getAll("v1/work", "work", { contract, post, needs_me: true });
  // Only the head of a long queue is watched, but any other order needs all of it.
  const needsAll = Boolean(route.value.query.sort) && total > watched.length;
  const whole = useData(needsAll ? query("whole-queue", { contract, post }) : null, {
    load: loadAll,
    every_ms: WHOLE_QUEUE_REFRESH_MS,
  }).data;
  const { rows, isGone, handlers } = useStillRows([...(whole ?? []), ...watched], ({ key }) => key);
  const isCut = !whole && total > rows.length && rows.length > 0;
  const columns = [
    {
      title: t("review.subject"),
      value: ({ contract, subject }) => plainSubject(contract, subject),
      cell: (item) => html`<${Subject} item=${item} />`,
    },
    {
      title: t("queue.what"),
      value: (item) => [stateName(item.contract, item.summary.state), headline(item)].filter(Boolean).join(". "),
      cell: (item) => html`<${What} item=${item} />`,
    },
    items.some(({ record }) => record.exit_post) && {
      title: t("nav.post"),
      value: ({ record }) => record.exit_post && wayOf(record),
    },
    {
      title: t("queue.waiting"),
      type: "time",
      value: ({ since_ms }) => since_ms,
      cell: ({ since_ms }) => html`<span class="nowrap">${age(since_ms)}</span>`,
    },
    {
      title: t("review.action"),
      type: "actions",
      cell: (item) =>
        html`<div class=${classes(isGone(item) && "queue-gone")} data-note=${t("queue.gone")}><${RowActions} item=${item} /></div>`,
    },
  ];
  return html`
    <${Card} id="work" flush ...${handlers}>
      <${Table} label=${t("queue.title")} csv=${withPost("work-queue")} columns=${columns} rows=${rows} rowKey=${({ key }) => key}
        keepsPlace onRowClick=${rememberPlace} loadAll=${loadAll}
        rowTone=${(item) => !isGone(item) && isUrgent(item) && "danger"} more=${isCut && t("decide.more")}
        empty=${html`<${Empty} icon="circle-check" title=${t("queue.empty")}>${t("queue.empty.about")}<//>`} />
    <//>
  `;
}

const Line = ({ tone, icon, title, children }) => html`
  <li class="queue-item tone-${tone}"><span class="queue-icon"><${Icon} name=${icon} /></span><div>${title}${children}</div></li>
`;

const Lines = ({ id, title, lines }) =>
  lines.length > 0 &&
  html`<${Card} id=${id} flush title=${title} count=${lines.length}><ul class="queue-list">${lines}</ul><//>`;

const truckLink = ({ mrn, vehicle }) =>
  html`<${RecordLink} contract="escort" subject=${mrn}>${vehicleName(vehicle) || mrn}<//>`;

/** Trucks that need nothing from the user yet: those close to a time limit, and disputes that the other side decides. */
function useWatched(items, caller) {
  const post = usePost();
  const list = (filter) =>
    useData(caller.isOfficer ? query("v1/movements", { ...filter, post, limit: 20 }) : null, { every_ms: 3_000 });
  const others = ({ data }) => data?.movements.filter(({ mrn }) => !items.some(({ subject }) => subject === mrn)) ?? [];
  const soon = others(list({ due_within_s: SOON_S })).map(
    (record) => html`
      <${Line} tone="warning" icon="clock" title=${truckLink(record)}>
        <span>${stateName("movement", record.state)} · ${t("ends.in", { time: duration(record.legs.deadline_ms - Date.now()) })}</span>
        <span class="small muted">${whereabouts(record)}</span>
      <//>
    `,
  );
  const theirs = others(list({ state: "disputed" })).map(
    (record) => html`
      <${Line} tone="neutral" icon="scale" title=${truckLink(record)}>
        <span>${movementHeadline({ record, tasks: [] })}</span><span class="small muted">${age(record.since.time_ms)}</span>
      <//>
    `,
  );
  return { soon, theirs };
}

function Queue({
  data: { items, counts, gates: alerts, gatesError, erasures, keyRequests, citations },
  contract,
  caller,
}) {
  const gates = alerts.filter((alert) => !isAlarm(alert));
  const { soon, theirs } = useWatched(items, caller);
  const tab = (name, count) => ({
    label: name ? contractName(name) : t("filter.all"),
    href: name ? href("decide", name) : href("decide"),
    current: name === contract,
    count,
    tone: items.some((item) => isUrgent(item) && (!name || item.contract === name)) ? "danger" : undefined,
  });
  const order = [...new Set([...Object.keys(ICONS), ...Object.keys(counts)])];
  const used = order.map((name) => [name, counts[name] ?? 0]).filter(([name, count]) => count > 0 || name === contract);
  const tabs = [
    tab(
      "",
      used.reduce((sum, [, count]) => sum + count, 0),
    ),
    ...used.map(([name, count]) => tab(name, count)),
  ];
  const erasure = ({ subject, by, time_ms }) => html`
    <${Line} tone="neutral" icon="trash-2" title=${html`<a class="record-link" href=${href("erasure", subject)}>${subject}</a>`}>
      <span class="small muted">${authorityName(by.split("/")[0])} · ${age(time_ms)}</span>
    <//>
  `;
  const keyRequest = ({ participant, description }) => html`
    <${Line} tone="warning" icon="key-round" title=${html`<a class="record-link" href=${href("keys")}>${participant}</a>`}>
      <span class="small muted">${description}</span>
    <//>
  `;
  const secondAnswers = items.flatMap(({ record }) => awaitingSecond(record, caller)).length;
  const hasSide = gatesError || [gates, soon, theirs, erasures, keyRequests].some(({ length }) => length > 0);
  return html`
    <${Alarms} gates=${alerts.filter(isAlarm)} />
    <${CitationQueue} citations=${citations} />
    ${secondAnswers > 1 && html`<div><${Button} id="second-answers" href=${href("answers")}>${t("second.title")} (${secondAnswers})<//></div>`}
    <${Tabs} label=${t("queue.title")} tabs=${tabs} />
    <div class=${hasSide ? "queue with-side" : "queue"}>
      ${(gatesError || gates.length > 0) && html`<div class="queue-alerts">${gatesError ? html`<${ErrorNotice} error=${gatesError} />` : html`<${Gates} gates=${gates} />`}</div>`}
      <${Items} key=${contract} items=${items} counts=${counts} contract=${contract} />
      <div class="queue-watch stack">
        <${Lines} id="key-requests" title=${t("keys.asked")} lines=${keyRequests.map(keyRequest)} />
        <${Lines} id="deadlines" title=${t("decide.deadlines")} lines=${soon} />
        <${Lines} id="theirs" title=${t("queue.theirs")} lines=${theirs} />
        <${Lines} id="erasures" title=${t("erasure.waits")} lines=${erasures.map(erasure)} />
      </div>
    </div>
  `;
}

/** The statistics lack a record until an officer has corrected it, so this condition is not only for operators. */
function IncompleteTables() {
  const { conditions = [] } = useObservable(health).status ?? {};
  const found = conditions.filter(({ code }) => code === "connector_tables_incomplete");
  return found.map((condition) => html`<${Condition} condition=${condition} />`);
}

function QueueScreen({ params: [contract = ""], caller }) {
  return html`
    <${Page} title=${t("queue.title")} actions=${html`<${PostPicker} /><${AlertControls} />`}>
      ${caller.isOfficer && html`<${IncompleteTables} />`}
      <${Loaded} result=${useObservable(work)}>${(data) => html`<${Queue} data=${data} contract=${contract} caller=${caller} />`}<//>
      ${caller.isOfficer && html`<${Holds} />`}
      <${AlarmDialog} />
      <${HoldDialog} />
    <//>
  `;
}

export const screens = { decide: QueueScreen, answers: SecondAnswers };

export const navigation = [
  {
    screen: "decide",
    label: "queue.title",
    icon: "inbox",
    group: "work",
    order: 100,
    also: ["answers"],
    shown: hasQueue,
    count: workCount,
    isRestricted: true,
  },
];

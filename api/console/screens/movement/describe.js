// Says in the user's language what has happened to a movement.

import { alarmSource, alarmState } from "../../../verify/alarms.js";
import { TOPICS } from "../../../verify/tables.js";
import { hex } from "../../core/bytes.js";
import { dateTime, distance, mass, time } from "../../core/format.js";
import { hasWord, pair, t, word } from "../../core/i18n.js";
import { documentNumber, participantName } from "../../core/names.js";
import { ledgerText, readReason, reasonText } from "../../core/reasons.js";
import { authorityName, eventName, postName } from "../../core/terms.js";
import { vehicleName } from "../../ui/map.js";
import { areKinds, kindTitle } from "../certificates/kinds.js";

/** @import { Finding, Movement } from "../../records.js" */

const EARTH_RADIUS_M = 6_371_000;
const DRIVING = ["started", "handed_over", "sent_back"];
const DENIABLE_STEPS = ["truck_at_border", "gate_at_border", "offered", "arrived"];
export const MASS_KINDS = ["mass", "excess", "tare", "unweighed", "undeclared"];
// A record keeps the reason of its last decision, which explains none of these states.
const ORDINARY_STATES = "planned loaded sealed started at_border offered handed_over arrived unloaded discharged".split(
  " ",
);
/** Where the account has goods that are with their truck. */
export const ORDINARY_PLACES = ["planned", "loaded", "under_way", "crossed"];

export const capitalised = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const openFindings = (/** @type {Movement} */ record) => record.finding_details.filter(({ open }) => open);

export const isAlarmFinding = ({ kind, seen }) => Boolean(alarmSource(kind, seen));

/** An answer to a finding. That to an alarm does not say whether it was false, harmless or another truck's. */
export const verdictText = (finding, verdict = finding.verdict) =>
  isAlarmFinding(finding) ? t(`alarm.state.${alarmState(verdict)}`) : word("verdict", verdict);

/** Why this side holds a truck. Only its officers get the holds. */
export function holdText({ holds = [] }) {
  const titles = {
    officer: word("incident", "customs_hold"),
    alarm: t("holds.after_alarm"),
    recall: t("recall.title"),
  };
  const text = ([kind, group]) => {
    const reasons = [...new Set(group.map(({ reason }) => reason).filter(Boolean))];
    return reasons.length ? pair(titles[kind], reasons.map(reasonText).join("; ")) : titles[kind];
  };
  return [...Map.groupBy(holds, ({ kind }) => kind)].map(text).join("; ") || titles.officer;
}

const roundedToKg = (grams) => Math.round(grams / 1000) * 1000 || grams;

/** The open findings of these kinds. */
export const stoppedBy = (/** @type {Movement} */ record, /** @type {string[]} */ kinds) =>
  openFindings(record).filter(({ kind }) => kinds.includes(kind));

/** A finding's expected or seen value. */
export function findingValue({ kind }, value) {
  if (typeof value === "number" && MASS_KINDS.includes(kind)) return mass(value);
  if (kind === "inspection" && value) return word("value", value);
  // Since version 5 of the contract it names the kinds of document. Before, it was a sentence.
  if (kind === "document" && areKinds(String(value).split(" "))) return value.split(" ").map(kindTitle).join(", ");
  return hasWord(`seal.state.${value}`) ? t(`seal.state.${value}`) : String(value ?? "");
}

/** What a finding compares, with units. The text of undeclared goods already has their mass and code. */
export function findingFigures(finding) {
  if (finding.kind === "undeclared" || isAlarmFinding(finding)) return "";
  const [expected, seen] = [finding.expected, finding.seen].map((value) => findingValue(finding, value));
  return expected ? t("timeline.compared", { expected, seen: seen || "—" }) : seen;
}

/** How much of a load is where, unless all of it is with its truck. */
export function placesText(masses_g) {
  const places = Object.entries(masses_g ?? {});
  if (places.every(([place]) => ORDINARY_PLACES.includes(place))) return "";
  return capitalised(places.map(([place, mass_g]) => `${word("timeline.account", place)} ${mass(mass_g)}`).join("; "));
}

/** An adverse fact of a movement's summary. */
export function adverseText({ topic, value, seen = null, answer = "", alarm: stated = "" }) {
  const alarm = alarmSource(value, seen) ? alarmState(answer) : stated;
  const what = alarm ? t(`alarm.state.${alarm}`) : word(TOPICS[topic]?.words, value);
  return pair(word(topic === "goods" ? "field" : "remark", topic), what);
}

/** In the review of a decision on a declaration or a document: the trucks that it would stop. */
export const stoppedTrucks = ({ stopped = /** @type {any[]} */ ([]), more_trucks = false }) => ({
  isTrouble: stopped.length > 0 || more_trucks,
  lines: [
    ...stopped.map(({ mrn, vehicle, obstacles }) =>
      t("trial.truck_stopped", { vehicle: vehicleName(vehicle) || mrn, why: obstacles.map(obstacleText).join("; ") }),
    ),
    more_trucks && t("trial.more_trucks"),
  ],
});

/** @param {{ kind: string, subject: any, expected?: Finding["expected"], seen?: Finding["seen"] }} finding */
export function findingText({ kind, subject, expected = null, seen = null }) {
  if (kind === "mass" && typeof expected === "number" && typeof seen === "number") {
    return t(seen < expected ? "finding.mass.less" : "finding.mass.more", {
      mass: mass(roundedToKg(Math.abs(seen - expected))),
    });
  }
  if (alarmSource(kind, seen)) return pair(t("alarm.name"), alarmSource(kind, seen));
  const name = capitalised(word("finding", kind));
  if (kind === "undeclared" && expected)
    return pair(name, t("timeline.found_goods", { expected: mass(Number(expected)), seen }));
  // Its subject is the id of an inspection result, or the kind of control.
  if (kind === "inspection")
    return pair(name, subject.includes("/") ? documentNumber(subject) : word("value", subject));
  return subject && !MASS_KINDS.includes(kind) ? pair(name, subject) : name;
}

/** An obstacle to the crossing, as the gateway lists it. */
export function obstacleText({ kind, subject, summary, recognition_by = "", version = 0, event = "" }) {
  if (kind === "customs_hold") return word("incident", kind);
  if (recognition_by) {
    const values = { name: authorityName(recognition_by), version, subject };
    return event === "start"
      ? t("movement.awaits_recognition", values)
      : t("movement.awaits_recognition_to_cross", values);
  }
  const [, thing, name] = (kind === "in_use" && subject?.match(/^(truck|vehicle|container|seal)\/(.+)/)) || [];
  if (thing) return t("movement.in_use", { what: t(`field.${thing}`), name });
  const what = findingText({ kind, subject });
  return kind === "document" && summary ? `${what} (${findingValue({ kind }, summary)})` : what;
}

/** The terms of a proposed ruling. The record has only the hash of a list of movements, and its statement has the list. */
export function termsOf({ terms, statement }, history) {
  const { list_sha256: hash, ...others } = terms;
  const also = hash && history.find(({ id }) => id === statement)?.payload.also;
  return also ? { ...others, also } : terms;
}

/** The reports that date the crossing. A ruling that states a time which contradicts one must deny it. */
export function datedReports({ steps, readings, finding_details: findings, departure }) {
  const ofEvent = (each) => ({ ...each, label: eventName(`escort.${each.event}`) });
  const reports = [
    ...steps.filter((step) => DENIABLE_STEPS.includes(step.what) && !step.void).map(ofEvent),
    ...readings
      .filter(({ event, authority, mass_g }) => event === "read" && authority === departure && mass_g)
      .map(ofEvent),
    ...findings
      .filter(({ open, kind }) => open && kind === "out_of_place")
      .map((finding) => ({ ...finding, label: findingText(finding) })),
  ];
  const option = ({ statement, label, by, happened_ms }) =>
    /** @type {const} */ ([
      statement,
      { value: statement, label, hint: `${dateTime(happened_ms)} · ${participantName(by)}` },
    ]);
  return [...new Map(reports.filter(({ statement }) => statement).map(option)).values()];
}

/** A ruling's terms for reading: the result comes first, a denied report is named, and an empty list is explained. */
export function spelledTerms({ result, happened_ms, ...others }, record) {
  const reports = others.denies ? datedReports(record) : [];
  const name = (statement) => {
    const report = reports.find(({ value }) => value === (typeof statement === "string" ? statement : hex(statement)));
    return report ? `${report.label}, ${report.hint}` : statement;
  };
  const removed = others.removed?.length === 0 ? t("ruling.removals_cancelled") : others.removed;
  return { result, happened_ms, ...others, denies: others.denies?.map(name), removed };
}

/** Translate a difference as versions 1 to 3 word it, such as "seal X broken". Returns "" for a person's own words. */
export function differenceText(text) {
  const weighed = text.match(/^mass differs from .* by (-?)(\d+) g$/);
  if (weighed) return t(weighed[1] ? "finding.mass.less" : "finding.mass.more", { mass: mass(Number(weighed[2])) });
  const [, seal, found] = text.match(/^seal (\S+) (.+)$/) ?? [];
  if (!seal) return readReason(text).translated;
  const state = hasWord(`seal.state.${found}`) ? t(`seal.state.${found}`) : readReason(found).translated;
  return state && pair(`${t("seal")} ${seal}`, state);
}

function causes(/** @type {Movement} */ record) {
  const found = openFindings(record).map(findingText);
  for (const each of record.finding_details.filter(({ awaits_second_source }) => awaits_second_source))
    found.push(pair(t("finding.awaits_second"), findingText(each)));
  if (record.state === "disputed" && !record.finding_details.length)
    found.push(...record.differences.map(differenceText));
  const incident = record.incidents.findLast(({ consequence }) => consequence === "held");
  if (record.state === "held" && incident && (record.flags.includes("held") || !found.length)) {
    const name = word("incident", incident.code);
    // An incident with a seal says the same as the finding that it causes.
    return [
      incident.seal ? pair(name, incident.seal) : name,
      ...found.filter((text) => !incident.seal || !text.includes(incident.seal)),
    ];
  }
  return found;
}

/** The refusal of the last offer, while the truck stands at the border. */
function refusalText({ state, steps = /** @type {any[]} */ ([]), destination, reason_code }, history) {
  const standing = steps.filter((step) => !step.void);
  const last = standing.findLast(({ what }) => what === "offered" || what === "handover_refused");
  if (state !== "at_border" || last?.what !== "handover_refused") return "";
  // The record has only the reason of its latest decision.
  const signed = history.find(({ id }) => id === last.statement)?.payload?.reason_code;
  const code = signed ?? (last === standing.at(-1) && reason_code);
  const [what, why] = [
    t("movement.handover_refused", { name: authorityName(destination) }),
    code && readReason(code).translated,
  ];
  return why ? pair(what, why) : what;
}

/** What needs attention, in one line. It has no words of the other side's people, which the user cannot read. */
export function movementHeadline(
  {
    record,
    tasks,
    hold = /** @type {any} */ (null),
    obstacles = /** @type {any[]} */ ([]),
    history = /** @type {any[]} */ ([]),
  },
  said = [""],
) {
  const alerts = tasks.filter(({ events }) => events.includes("acknowledge")).map(() => t("movement.document_alert"));
  if (tasks.some(({ code, mine }) => mine && code === "recall_adverse")) alerts.push(t("recall.adverse_task"));
  if (tasks.some(({ events, code }) => events[0] === "note" && !code))
    alerts.push(pair(t("remark.note"), t("remark.note.pending")));
  const proposed = record.proposed_rulings.filter(({ event }) => event === "rule");
  const rulings = proposed.map(({ authority }) => t("ruling.proposed", { name: authorityName(authority) }));
  const parts = [
    ...new Set(
      [...causes(record), refusalText(record, history), ...obstacles.map(obstacleText), ...alerts, ...rulings].filter(
        Boolean,
      ),
    ),
  ];
  const stopped = word("incident", "customs_hold");
  const explained = hold ? [holdText(hold), ...parts.filter((part) => part !== stopped)] : parts;
  if (explained.length) return explained.filter((part) => !said.includes(part)).join("; ");
  const reason = record.reason_code ?? record.reason ?? "";
  return ORDINARY_STATES.includes(record.state) ? ledgerText(reason) : readReason(reason).translated;
}

function metresBetween(one, other) {
  const [from, to] = [one, other].map((point) => point.map((udeg) => (udeg / 1e6) * (Math.PI / 180)));
  const haversine = (angle) => Math.sin(angle / 2) ** 2;
  const sum = haversine(to[0] - from[0]) + Math.cos(from[0]) * Math.cos(to[0]) * haversine(to[1] - from[1]);
  return 2 * EARTH_RADIUS_M * Math.asin(Math.sqrt(sum));
}

/** A moving truck's last known distance from a post whose place the plan states, preferably that of its side. */
export function whereabouts({ position, state, exit_post, entry_post }) {
  const post = (state === "handed_over" ? [entry_post, exit_post] : [exit_post, entry_post]).find((each) =>
    each.includes("@"),
  );
  if (!position || !post || !DRIVING.includes(state)) return "";
  const metres = metresBetween(
    [position.latitude_udeg, position.longitude_udeg],
    post.split("@")[1].split(",").map(Number),
  );
  return t("movement.away", { far: distance(metres), post: postName(post), time: time(position.at_ms) });
}

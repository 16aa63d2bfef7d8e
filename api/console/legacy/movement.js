// The movement page. It shows both sides' readings next to each other, so that differences stand
// out.

import { decode, hex } from "../../verify/cbor.js";
import { LANGUAGES } from "../../verify/languages.js";
import { dangerOn, findDangerous } from "./dangerous.js";
import { make } from "./dom.js";
import { countryOf, get, history, query } from "./gateway.js";
import { authorityName, buttons, differencesOf, entryLink, linkTo, movementSentence, movementTurn, refusals, sealState, standsSince, table, when } from "./parts.js";
import { photo } from "./photos.js";
import { printOut, save, saved } from "./saving.js";
import { country, duration, happened, pair, postName, mass, spoken, stop, t, word } from "./speech.js";
import { findPosts, trackOf } from "./track.js";

const MAX_PAYLOAD_BYTES = 32 * 1024;
const READ_AGAIN_MS = 3_000;

// The movement's statements, cached while its page is open and fetched incrementally.
let told = { subject: "", next: 0, events: [], at_ms: 0 };

const payloadOf = ({ statement }) => decode(decode(Uint8Array.from(atob(statement), (each) => each.charCodeAt(0)).subarray(1), MAX_PAYLOAD_BYTES)[2], MAX_PAYLOAD_BYTES);

export async function story(subject) {
  if (told.subject !== subject) told = { subject, next: 0, events: [], at_ms: 0 };
  // Another movement may be open by the time the response arrives, so keep a reference to this
  // cache.
  const own = told;
  if (Date.now() - own.at_ms > READ_AGAIN_MS) {
    const { events, next } = await history(subject, own.next);
    // Concurrent requests can return the same entries; skip duplicates.
    const known = new Set(own.events.map(({ index }) => index));
    const fresh = events.filter(({ index }) => !known.has(index));
    for (const event of fresh) event.payload = payloadOf(event);
    Object.assign(own, { next: Math.max(own.next, next), events: [...own.events, ...fresh], at_ms: Date.now() });
  }
  return own.events;
}

// List rows by movement number, so that the page renders immediately while its statements load.
let rows = new Map();
export const know = (records) => { rows = new Map(records.map(({ subject, record, possible }) => [subject, { data: { record, possible, events: null }, at_ms: Date.now() }])); };

export const movement = {
  title: ([subject]) => `${t("movement")} ${subject}`,
  every_ms: 2_000,
  known: ([subject]) => rows.get(subject),
  async load([subject]) {
    const [found, events] = await Promise.all([get(`v1/possible/escort/${encodeURIComponent(subject)}`), story(subject)]);
    await Promise.all([findPosts(found.record), findDangerous(found.record)]);
    return { ...found, events };
  },
  draw({ record, possible: offered, events: told }, { caller }) {
    // Offer undo only if the record allows it: a decision cannot be undone once something has
    // followed it.
    const possible = offered.filter(({ kind }) => kind !== "escort.undo" || record.can_be_undone);
    const events = told ?? [];
    return [
      make("div", { class: "head" }, make("p", { class: `sentence ${["held", "disputed", "overdue"].includes(record.state) ? "bad" : ""}` }, `${word("movement.state", record.state)} ${standsSince(record.state, record.since.time_ms)}${stop()}`, movementSentence(record), " ", make("span", { class: "turn" }, movementTurn(record, caller))), make("div", { class: "actions" }, buttons(record.mrn, record.pending, possible, { all: true }))),
      dangerOn(record),
      refusals(record.pending, possible),
      ifNobody(record),
      make("h2", {}, t("movement.sides")),
      sides(record, events),
      make("h2", {}, t("movement.track")),
      told && trackOf(record, events),
      make("h2", {}, t("movement.what")),
      signedAbout(events.filter(({ kind }) => kind !== "escort.position")),
      make("h2", {}, t("movement.papers")),
      papers(record),
    ];
  },
};

// Render all statements about a record, newest first.
export const signedAbout = (events) => table([t("entry.time"), t("entry.kind"), t("entry.by")], events.toReversed().map((event) => [entryLink(event.id, when(event.block_time_ms)), happened(event.kind), event.iss]), { label: t("movement.what"), class: "list" });

// Explain what happens to a dispute that nobody decides.
export const ifNobody = ({ state, legs, custody }) => state === "disputed" && make("p", {}, legs.deadline_ms ? t("movement.if_nobody_until", { time: when(legs.deadline_ms), name: authorityName(custody.authority) }) : t("movement.if_nobody"));

// Kazakhstan on the left and China on the right, in either direction. Other countries are sorted by
// name.
const columns = ({ departure, destination }) => [departure, destination].sort((one, other) => (countryOf(one) === "KZ" ? -1 : countryOf(other) === "KZ" ? 1 : one < other ? -1 : 1));

// Both sides' times use the reader's time zone, like all others on the page, so they can be
// compared directly.
export function sides(record, events) {
  const photos = events.filter(({ payload }) => pictureIn(payload));
  const both = columns(record);
  const reading = (side) => (side === record.departure ? record.offer : record.acceptance);
  const each = (make_) => both.map(make_);
  const rows = [];
  for (const seal of record.seals) {
    const found = each((side) => reading(side)?.seals.find(({ id }) => id === seal.id)?.state);
    if (found.some(Boolean)) rows.push([`${t("seal")} ${seal.id}`, ...each((side) => reading(side)).map((read, at) => (found[at] ? entryLink(read.statement, sealState(found[at])) : "—"))]);
    else rows.push([`${t("seal")} ${seal.id}`, ...each((side) => (side === record.custody.authority ? entryLink(events.findLast(names(seal.id))?.id, sealState(seal.state)) : "—"))]);
  }
  const masses = each((side) => reading(side)?.mass_g ?? null);
  const differ = masses[0] !== null && masses[1] !== null && masses[0] !== masses[1];
  rows.push([t("movement.mass.loaded"), ...each((side) => (side === record.departure && record.masses_g.loaded ? entryLink(events.find(({ kind }) => kind === "escort.load")?.id, mass(record.masses_g.loaded)) : "—"))]);
  rows.push([t("movement.mass"), ...each((side) => reading(side)).map((read, at) => (masses[at] === null ? "—" : entryLink(read.statement, make("span", { class: differ ? "differs" : "" }, mass(masses[at])))))]);
  rows.push([t("movement.read_at"), ...each((side) => (reading(side) ? entryLink(reading(side).statement, when(reading(side).time_ms)) : "—"))]);
  rows.push([t("movement.photo"), ...each((side) => photos.filter(({ iss }) => sideOf(iss, record) === side).map(photoOf)).map(orNone)]);
  const written = events.filter(({ payload }) => writtenIn(payload).length);
  if (written.length) rows.push([t("movement.written"), ...each((side) => written.filter(({ iss }) => sideOf(iss, record) === side).map((event) => make("p", {}, entryLink(event.id, pair(happened(event.kind), writtenIn(event.payload).join("; ")))))).map(orNone)]);
  if (record.state === "disputed" || Object.values(record.decisions).some(Boolean)) rows.push([t("movement.decision"), ...each((side) => make("strong", {}, record.decisions[side] ? entryLink(events.findLast(({ kind, iss }) => kind === "escort.resolve" && sideOf(iss, record) === side)?.id, word("value", record.decisions[side])) : t("movement.undecided")))]);
  // A field that no later statement set comes from the plan.
  const said = (field, text) => entryLink(events.findLast(({ payload }) => payload.has(field))?.id ?? record.planned.statement, text);
  const facts = [
    [t("movement.custody"), entryLink(record.custody.since_statement, authorityName(record.custody.authority))],
    [t("movement.liable"), entryLink(record.custody.since_statement, record.custody.liable)],
    [t("movement.route"), said("exit_post", `${postName(record.exit_post)} → ${postName(record.entry_post)}`)],
    [t("movement.vehicle"), said("vehicle", [record.vehicle, record.empty && t("field.empty"), record.manned && t("field.manned"), record.priority && word("value", record.priority)].filter(Boolean).join(", "))],
    [t("movement.containers"), said("containers", record.containers.join(", "))],
    [t("nav.declarations"), record.declarations.map(({ ucr }) => [linkTo("declaration", ucr), " "])],
    record.legs.deadline_ms && [t("movement.deadline"), entryLink(record.since.statement, `${when(record.legs.deadline_ms)} (${t("ends.in", { time: duration(Math.max(0, record.legs.deadline_ms - Date.now())) })})`)],
  ].filter(Boolean);
  return [
    differencesOf(record).length > 0 && make("p", { class: "bad" }, t("movement.differs", { what: differencesOf(record).join("; ") })),
    table(["", ...both.map((side) => country(countryOf(side)) || side)], rows, { labelled: true, class: "sides", label: t("movement.sides") }),
    make("dl", { class: "facts" }, facts.map(([name, value]) => [make("dt", {}, name), make("dd", {}, value)])),
  ];
}

// Return whether an event mentions a seal: its application or a change of its state.
const names = (id) => ({ payload }) => payload.get("seal") === id || (payload.get("seals") ?? []).some((each) => each instanceof Map && each.get("id") === id);

// Participant ids are named after their country or authority.
const sideOf = (participant, { departure, destination }) => [departure, destination].find((side) => participant.startsWith(`${side}/`) || participant.startsWith(`${countryOf(side).toLowerCase()}/`));

const photoOf = ({ payload, kind, id }) => photo(hex(pictureIn(payload)), id, happened(kind));
const pictureIn = (payload) => payload.get("photo_sha256") ?? (payload.has("control") ? payload.get("sha256") : undefined);

const orNone = (found) => (found.length ? found : "—");

// Collect a payload's free text: reasons and findings.
const writtenIn = (payload) => [payload.get("reason"), payload.get("note"), payload.get("findings"), payload.get("not_weighed"), payload.get("not_done")].flat().filter((each) => typeof each === "string" && each);

// --- documents: saved as files, because a browser sends no token when it follows a link

const PAPERS = [
  ["paper.certificate", (mrn) => `v1/movements/${mrn}/certificate`, "crossing"],
  ["paper.pass", (mrn) => `v1/movements/${mrn}/pass`, "pass"],
];

// Both sides read a printed document, so it has two languages: the user's and, by default, the
// other country's.
let second = null;
const beside = () => second ?? (spoken() === "zh" ? "ru" : "zh");

const papers = ({ mrn }) => [
  make("p", { class: "actions" },
    make("button", { type: "button", onclick: ({ target }) => printOut(target, query(`v1/movements/${mrn}/certificate`, { language: spoken(), second: target.parentElement.querySelector("select").value }), `${mrn}.pdf`) }, t("paper.print")),
    make("label", {}, `${t("paper.second")} `, make("select", { "data-keep": "second", onchange: ({ target }) => { second = target.value; } }, make("option", { value: "" }, "—"), Object.entries(LANGUAGES).filter(([code]) => code !== spoken()).map(([code, name]) => make("option", { value: code, lang: code, selected: code === beside() }, name))))),
  make("p", { class: "actions" }, PAPERS.map(([key, path, suffix]) => make("button", { type: "button", class: "quiet", onclick: ({ target }) => save(target, path(mrn), `${mrn}.${suffix}`) }, t("paper.file", { what: t(key) }))), make("button", { type: "button", class: "quiet", onclick: () => print() }, t("paper.this_page"))),
  saved(),
];

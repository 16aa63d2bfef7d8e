// The home screen: what is stopped, why, since when, and who must act. Normal traffic is only
// counted.

import { make } from "./dom.js";
import { mayErase, waiting } from "./erasures.js";
import { get, kept, query, Trouble } from "./gateway.js";
import { know } from "./movement.js";
import { onChange } from "./outbox.js";
import { age, authorityName, buttons, lastDays, linkTo, MOVING, MOVING_ONES, movementSentence, movementTurn, ofLedger, standsSince, troubleWords, turn, when } from "./parts.js";
import { opens } from "./passages.js";
import { duration, isSaid, mass, pair, stop, t, word } from "./speech.js";
import { findPosts, whereabouts } from "./track.js";

const ROWS = 50;
const SOON_S = 15 * 60;

// An auditor has no gates. If the gates' status is unavailable, report that and still show the
// trucks.
const orTrouble = (error) => {
  if (!(error instanceof Trouble)) throw error;
  return { gates: [], trouble: error.isForLater && error };
};

// Stopped trucks are polled every second; less urgent items and statistics less often.
const others = kept(3_000, (caller) => Promise.all([
  get(query("v1/work", { contract: "declaration", limit: ROWS })),
  get(query("v1/movements", { state: "disputed", limit: ROWS })),
  endingSoon(caller),
]));

// List movements with a near deadline. An offer that no gate accepts expires soon, and an officer
// of the receiving side can refuse it.
async function endingSoon({ authority }) {
  const { movements } = await get(query("v1/movements", { due_within_s: SOON_S, limit: ROWS }));
  await Promise.all(movements.map(findPosts));
  const isOurs = ({ state, destination }) => state === "offered" && destination === authority;
  return Promise.all(movements.map(async (record) => (isOurs(record) ? get(`v1/possible/escort/${record.mrn}`) : { record, possible: [] })));
}
const LAPSES = [{ event: "refuse_handover" }];

const moving = kept(10_000, () => get("v1/statistics/now"));
const crossings = kept(60_000, () => get(query("v1/statistics/dwell", lastDays(1))).catch(() => null));
// Clear the cache so that the user sees the effect of a decision immediately.
onChange(({ state }) => { if (state === "recorded") others.forget(); });

export const decide = {
  title: () => t("nav.decide"),
  every_ms: 1_000,
  async load(_, { caller }) {
    const [trucks, [papers, disputed, soon], { gates, trouble }, counts, dwell, erasures] = await Promise.all([
      get(query("v1/work", { contract: "escort", limit: ROWS })),
      others(caller),
      get("v1/gates").catch(orTrouble),
      moving(caller),
      crossings(caller),
      mayErase(caller) ? waiting(caller) : [],
    ]);
    know(trucks.work);
    return { trucks, papers, disputed: disputed.movements, disputed_next: disputed.next, soon, counts, gates, trouble, dwell, erasures };
  },
  draw({ trucks, papers, disputed, disputed_next, soon, counts, gates, trouble, dwell, erasures }, { caller }) {
    const mine = new Set(trucks.work.map(({ subject }) => subject));
    // A dispute stays listed after this side has decided, until the other side decides.
    const theirs = disputed.filter(({ mrn, decisions }) => !mine.has(mrn) && decisions[caller.authority]).map((record) => ({ subject: record.mrn, since_ms: record.since.time_ms, record: { ...record, pending: record.pending.filter(({ by }) => by !== caller.authority || !record.decisions[by]) }, possible: [] }));
    const standing = [...trucks.work, ...theirs];
    const underWay = MOVING.reduce((sum, state) => sum + counts.movements[state], 0);
    const border = (dwell?.figures ?? []).filter(({ interval, side }) => interval === "border" && side === "destination");
    const crossed = border.reduce((sum, { all }) => sum + all.count, 0);
    const [slowest] = border.toSorted((one, other) => other.all.p50_ms - one.all.p50_ms);
    const numbers = [
      [t("decide.moving"), make("a", { class: "fact", href: `#/trucks/${MOVING_ONES}` }, underWay)],
      [t("decide.crossed"), crossed ? opens({ ...slowest, post: "", all: { count: crossed } }, dwell, crossed) : dwell ? 0 : "—"],
      crossed && [t("decide.median"), opens(slowest, dwell, duration(slowest.all.p50_ms), 50)],
    ].filter(Boolean);
    return [
      make("p", { class: "figures" }, numbers.map(([name, value]) => make("span", {}, `${name} `, make("strong", {}, value)))),
      group(t("decide.gates"), gates.map(gate)),
      trouble && make("section", {}, make("h2", {}, t("decide.gates")), make("p", { class: "bad" }, troubleWords(trouble))),
      group(t("decide.stand"), standing.map((each) => truck(each, caller)), trucks.next || disputed_next),
      group(t("decide.deadlines"), soon.filter(({ record }) => !mine.has(record.mrn)).map((each) => late(each, caller)), soon.length >= ROWS),
      group(t("decide.papers"), papers.work.map((each) => paper(each, caller)), papers.next),
      group(t("erasure.waits"), erasures.map(erasing)),
      !erasures.length && !gates.length && !trouble && !standing.length && !soon.length && !papers.work.length && make("p", { class: "nothing" }, t("decide.nothing")),
    ];
  },
};

const group = (title, rows, more) => rows.length > 0 && make("section", {}, make("h2", {}, title, " ", make("span", { class: "count" }, more ? `${rows.length}+` : rows.length)), make("ul", { class: "rows" }, rows), more && make("p", { class: "faint" }, t("decide.more")));

const row = (mark, number, happened, whose, actions) => make("li", { class: `row ${mark}` }, make("div", { class: "what" }, number), make("div", { class: "happened" }, happened), make("div", { class: "whose" }, whose), make("div", { class: "actions" }, actions));

// Translate part of a gate's message, such as "seals HS0184 broken, HS0185" or "mass 33.40 t".
// Numbers are unchanged.
export function part(text) {
  const [name, ...value] = text.split(" ");
  const weighed = name === "mass" && value.length === 2 && value[1] === "t";
  const said = value.map((each) => each.replace(/^[a-z]+/, (found) => (isSaid("seal.state", found) ? word("seal.state", found).toLowerCase() : found)));
  return [word("gate.part", name), ...(weighed ? [mass(Math.round(Number(value[0]) * 1e6))] : said)].join(" ");
}

// Translate a ledger state or outcome; otherwise use the gate's own message.
export const about = (detail) => {
  const prefix = ["movement.state", "outcome"].find((each) => isSaid(each, detail));
  return prefix ? word(prefix, detail) : ofLedger(detail);
};

function gate({ terminal, lane, since_ms, why, detail, movement, there, missing }) {
  const parts = [[t("gate.missing"), missing], [t("gate.there"), there]].filter(([, list]) => list.length);
  const happened = [make("strong", {}, word("gate.why", why)), ` ${age(since_ms)}${stop()}${about(detail)}`, parts.map(([name, list]) => [make("br"), pair(name, list.map(part).join("; "))])];
  return row("stands", movement ? linkTo("movement", movement) : t("gate.lane", { lane }), happened, `${terminal.split("/").pop()}, ${t("gate.lane", { lane })}`, []);
}

function truck({ subject, since_ms, record, possible }, caller) {
  const decided = record.state === "disputed" ? Object.entries(record.decisions).filter(([, said]) => said) : [];
  const happened = [make("strong", {}, word("movement.state", record.state)), ` ${standsSince(record.state, since_ms)}${stop()}`, movementSentence(record)];
  const said = decided.map(([side, each]) => [make("br"), make("span", { class: "faint" }, pair(authorityName(side), word("value", each)))]);
  return row(record.state === "sealed" ? "calm" : "stands", [linkTo("movement", subject), make("br"), make("span", { class: "faint" }, record.vehicle)], happened, [turn(record.pending, caller), said], buttons(subject, record.pending, possible));
}

const erasing = ({ subject, by, time_ms }) => row("calm", linkTo("erasure", subject), [make("strong", {}, authorityName(by.split("/")[0])), ` ${t("since", { time: when(time_ms) })}`], t("turn.yours"), []);

function late({ record, possible }, caller) {
  const left_ms = record.legs.deadline_ms - Date.now();
  return row("soon", [linkTo("movement", record.mrn), make("br"), make("span", { class: "faint" }, record.vehicle)], [make("strong", {}, t("ends.in", { time: duration(left_ms) })), ` ${[word("movement.state", record.state), whereabouts(record)].filter(Boolean).join(stop())}`], movementTurn(record, caller) || turn([], caller), buttons(record.mrn, LAPSES, possible));
}

function paper({ subject, since_ms, record, possible }, caller) {
  const { status, recognition, amendment, invalidation_requested } = record;
  const recognises = record.partner === caller.authority;
  const state = recognises ? word("recognition.state", recognition.state) : word("declaration.state", status);
  const asked = [amendment && t("declaration.amendment", { reason: amendment.reason }), invalidation_requested && t("declaration.withdrawal", { reason: invalidation_requested })].filter(Boolean).join(" ");
  const from = recognises ? `${pair(authorityName(record.home), word("declaration.state", status))}${stop()}` : "";
  return row("calm", linkTo("declaration", subject), [make("strong", {}, state), ` ${t("since", { time: when(since_ms) })}${stop()}${from}${asked}`], turn(record.pending.filter(({ by }) => by === caller.authority), caller), buttons(subject, record.pending, possible));
}

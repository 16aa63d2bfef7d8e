// Filling in a decision, signing it, and what becomes of it. Nothing is signed but by its button.

import { isNew, likeBefore, newSubject, titleOf } from "./beginning.js";
import { dangerOn, findDangerous } from "./dangerous.js";
import { make, show } from "./dom.js";
import { fields, label, missing, payloadOf, Unfinished, withParents } from "./forms.js";
import { get, health, query } from "./gateway.js";
import { ifNobody, sides, story } from "./movement.js";
import { onChange, submit } from "./outbox.js";
import { authorityName, linkToNamed, movementSentence, movementTurn, ownCountry, pageOf, troubleWords, turn } from "./parts.js";
import { doing, isSaid, pair, stop, t, word } from "./speech.js";
import { draftOf, read } from "./store.js";

const INTACT = "intact";
const OPEN = ["broken", "opened", "missing"];
// Kept with a draft beside its fields: how the record looked to whoever typed it, and the number that a new one is to have.
const [SEEN, NUMBER] = ["#seen", "#number"];
// What trucks report by themselves, and what others take off the same declaration, changes no decision.
const PASSING = ["position", "position_count", "batch_count", "late_reports", "sightings", "consignment"];
const MAY_LOOK_MS = 3_000;
// Hashes of pictures that are left at the gateway; all others are of papers that everybody keeps themselves.
const PHOTOS = { escort: ["photo_sha256"], "escort.control": ["sha256"] };

const recordPath = (contract, subject) => `v1/possible/${contract}/${subject.split("/").map(encodeURIComponent).join("/")}`;
// How the own authority's number of a declaration looks: the schema is that of all countries.
const NUMBERS = { KZ: "57608/201226/0000123", CN: "940520261000000123" };
const UCR = "KZ-AGRO-2026/77";
// What an event mostly says, though its schema does not ask for it.
const USUAL = { "escort.plan": ["truck", "manned", "receiver"], "escort.plan/empty": ["truck", "manned", "tare_g", "receiver"] };

// What closes nothing any more when a stopped truck goes on: the ledger wants new seals in its place, or a reason.
function opened({ seals, incidents, since }) {
  const happened = incidents.filter(({ time_ms }) => time_ms >= since.time_ms).map(({ code }) => code);
  const isLeft = ({ container }) => happened.includes("goods_transferred") || (happened.includes("vehicle_changed") && !container);
  return seals.filter((seal) => OPEN.includes(seal.state) || (seal.state === INTACT && isLeft(seal)));
}
const needsSeals = (kind, record) => kind === "escort.resume" && opened(record).length > 0;

const asSeen = (record) => JSON.stringify(record, (name, value) => (PASSING.includes(name) ? undefined : value));

// Whether something else would be decided than what stands here. What cannot be decided any more the ledger refuses, and
// says why; where nobody answers, it is signed as it stands, and the line above says from when that is.
async function hasChanged(kind, subject, record) {
  const now = await get(recordPath(kind.split(".")[0], subject), { patience_ms: MAY_LOOK_MS }).catch(() => null);
  return now !== null && now.possible.some((each) => each.kind === kind && !each.refused) && asSeen(now.record) !== asSeen(record);
}

// Which version, or which decision, a statement is about is never typed.
const about = ({ properties = {} }, record) => ({ ...(properties.version && { version: record.version }), ...(properties.statement && { statement: record.since.statement }) });

// What the record says already need not be typed. Whatever is put here stands in the form and can be changed. Nothing
// here is an answer: how a seal was found, and of which class a new one is, says whoever has looked at it.
async function known(kind, schema, record) {
  const values = about(schema, record);
  const properties = schema.properties ?? {};
  if (properties.seals?.items.properties?.state) values.seals = record.seals.filter(({ state }) => state === INTACT).map(({ id }) => ({ id }));
  if (needsSeals(kind, record)) values.seals = opened(record).map(({ container }) => (container ? { container } : {}));
  // Most exports have one import declaration.
  const imports = kind.endsWith("_import") && kind !== "declaration.declare_import" ? record.imports.filter(({ state }) => state !== "cancelled") : [];
  if (imports.length === 1) values.number = imports[0].number;
  if (properties.legal_basis) {
    const basis = await basisOf(record);
    if (basis) values.legal_basis = { agreement: basis.agreement, article: basis.article, effective: basis.effective };
  }
  return values;
}

// The latest of those that both sides have registered; where they keep no register, the one that this side cited last.
async function basisOf({ partner }) {
  const { legal_basis } = await get("v1/governance", { open: true }).catch(() => ({ legal_basis: [] }));
  if (legal_basis.length) return legal_basis.toSorted((one, other) => (one.effective < other.effective ? 1 : -1))[0];
  const { declarations } = await get(query("v1/declarations", { partner, recognition: "recognised", order: "newest", limit: 1 })).catch(() => ({ declarations: [] }));
  return declarations[0]?.recognition.legal_basis;
}

export const decision = {
  title: ([kind, subject]) => (isNew(subject) ? titleOf(kind, subject) : t("sign.title", { do: doing(kind), what: subject })),
  // Drawn once: nothing that comes in later moves a field under somebody's hand.
  async open(page, [kind, chosen, part = ""], session) {
    const [contract] = kind.split(".");
    const draftKey = [kind, chosen, part].filter(Boolean).join("/");
    const begins = isNew(chosen);
    const draft = await read("drafts", draftKey);
    let subject = begins ? draft?.[NUMBER] || newSubject(kind, session.caller) : chosen;
    const { record = null, possible } = await get(begins ? `v1/possible/${contract}` : recordPath(contract, subject));
    const offer = possible.find((each) => each.kind === kind);
    const back = () => make("p", {}, begins ? make("a", { href: contract === "escort" ? "#/trucks" : "#/declarations" }, t("back")) : linkToNamed(pageOf[contract] ?? contract, subject));
    if (!offer || offer.refused) {
      show(page, make("p", { class: "bad" }, offer ? word("outcome", offer.refused.outcome) : t("sign.gone")), back());
      return;
    }
    const schema = withParents(await get(offer.schema.slice(1), { open: true }));
    if (schema.properties?.number) schema.properties.number.examples = [NUMBERS[ownCountry()]];
    for (const name of ["home", "partner"]) if (schema.properties?.[name]) schema.properties[name].enum = health.status.authorities.map((each) => each.name);
    for (const name of PHOTOS[kind] ?? PHOTOS[contract] ?? []) if (schema.properties?.[name]) schema.properties[name].isPhoto = true;
    // The ledger wants a mass, or the reason why there is none: the schema has both as they come.
    const mayLeaveBoth = record?.empty && !["escort.offer", "escort.accept"].includes(kind);
    if (schema.properties?.not_weighed && !mayLeaveBoth) schema.oneOf = [{ required: ["mass_g"] }, { required: ["not_weighed"] }];
    // Which country the sides of a dispute are stands beside them.
    if (record?.destination && schema.properties?.decision) schema.properties.decision.named = { handed_over: authorityName(record.destination), returned: authorityName(record.departure) };
    const values = draft ?? (begins ? await likeBefore(kind, chosen, session.caller) : await known(kind, schema, record));
    const hasMoved = Boolean(record && draft?.[SEEN] && draft[SEEN] !== asSeen(record));
    if (record) Object.assign(values, about(schema, record), { [SEEN]: asSeen(record) });
    if (part) values.kid = part;
    const number = begins && make("label", {}, t("field.id"), make("input", { name: "subject", required: true, value: subject, autocomplete: "off", spellcheck: "false", oninput: ({ target }) => { subject = values[NUMBER] = target.value.trim(); changed(); } }), !subject && make("span", { class: "faint" }, t("form.example", { text: UCR })));
    const kept = make("span", { class: "faint", role: "status" }, draft ? t("sign.draft") : "");
    const trouble = make("p", { class: "bad", role: "alert" });
    const form = make("form", { novalidate: true });
    const keeping = draftOf(draftKey, () => { kept.textContent = ""; });
    const changed = async () => {
      // Hidden, not emptied: the line keeps its room.
      kept.style.visibility = "hidden";
      if (!(await keeping.keep(values))) return;
      kept.textContent = t("sign.draft");
      kept.style.visibility = "";
    };
    const giveUp = () => void keeping.drop();
    const asksSeals = record && needsSeals(kind, record);
    const draw = () => form.replaceChildren(make("div", {}, number, fields(schema, values, changed, draw, asksSeals ? ["seals"] : [], asksSeals ? ["unsealed"] : USUAL[`${kind}/${chosen}`] ?? USUAL[kind])), trouble, make("p", { class: "actions" }, make("button", { class: "main" }, t("sign.button", { do: doing(kind) })), make("a", { class: "button quiet", href: back().firstChild.getAttribute("href"), onclick: giveUp }, t("cancel")), kept));
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      const button = form.querySelector("button.main");
      if (button.disabled) return;
      button.disabled = true;
      trouble.textContent = "";
      try {
        const files = [];
        if (!subject) throw missing(t("field.id"));
        const payload = await payloadOf(schema, values, files);
        if (record && (await hasChanged(kind, subject, record))) {
          await keeping.keep(values);
          return void (await session.anew());
        }
        const entry = await submit(session.own, kind, subject, payload, files.filter(({ isPhoto }) => isPhoto));
        await keeping.drop();
        follow(page, entry, begins ? make("p", {}, linkToNamed(pageOf[contract] ?? contract, subject)) : back(), session.caller, async () => {
          await keeping.keep(values);
          await session.anew();
        });
      } catch (error) {
        const isUnfinished = error instanceof Unfinished;
        trouble.textContent = isUnfinished ? error.message : t("problem.other", { text: error.message });
        button.disabled = false;
        if (!isUnfinished) throw error;
        form.querySelector("input:invalid, textarea:invalid, select:invalid")?.focus();
      }
    });
    draw();
    const moved = hasMoved && make("p", { class: "bad", role: "alert" }, t("sign.changed"));
    if (!record || contract !== "escort") return void show(page, moved, form, back());
    await findDangerous(record);
    show(page,
      moved,
      make("p", { class: "sentence" }, word("movement.state", record.state), stop(), movementSentence(record)),
      dangerOn(record),
      asksSeals && make("p", {}, word("outcome", "new_seals_required")),
      record.state === "disputed" && make("p", {}, Object.entries(record.decisions).map(([side, said]) => [make("span", { class: "whole" }, `${pair(authorityName(side), said ? word("value", said) : t("movement.undecided"))}${stop()}`), " "])),
      ifNobody(record),
      form, make("h2", {}, t("movement.sides")), sides(record, await story(subject)), back());
  },
};

const STEPS = ["signed", "recorded", "final"];

// Which field a refusal is about: the ledger names its place in the payload, as `seals[0].id`.
function fieldOf(outcome, detail) {
  const [, path] = (outcome.startsWith("payload_") && detail.match(/\b([a-z][\w.[\]]*): /)) || [];
  const names = path?.split(".").map((part) => part.split(/[[\]]/)).map(([name, at], depth, parts) => label(name, { parent: parts[depth - 1]?.[0] }) + (at ? ` ${Number(at) + 1}` : ""));
  return names ? ` (${names.join(", ")})` : "";
}

// The way of a statement: signed, recorded, final; or why not, in the person's language.
export function steps({ state, outcome, detail, photo_refused: refused }) {
  if (state === "refused") return [make("strong", { class: "bad" }, t("sign.step.refused")), " ", t("sign.refused"), make("br"), isSaid("outcome", outcome) ? [word("outcome", outcome), fieldOf(outcome, detail)] : troubleWords({ code: outcome, message: detail })];
  if (state === "given_up") return make("strong", { class: "bad" }, t("sign.given_up"));
  const reached = STEPS.indexOf(state);
  const way = make("ol", { class: "steps" }, STEPS.map((step, at) => make("li", { class: at <= reached ? "reached" : "" }, t(`sign.step.${step}`))));
  return [way, refused && make("p", { class: "bad" }, t("sign.no_photo"), " ", troubleWords(refused))];
}

// Where the record stands after what was signed, and whose turn it is: a dispute goes on until the other side has decided.
async function standsNow({ kind, subject }, caller) {
  const [contract] = kind.split(".");
  if (!(contract in STATES)) return null;
  const { record } = await get(recordPath(contract, subject)).catch(() => ({ record: null }));
  return record && make("p", {}, pair(t("sign.now"), [STATES[contract](record), contract === "escort" ? movementTurn(record, caller) : turn(record.pending, caller)].filter(Boolean).join(stop())));
}
const STATES = { escort: ({ state }) => word("movement.state", state), declaration: ({ status, recognition }) => `${word("declaration.state", status)}, ${word("recognition.state", recognition.state)}` };

function follow(page, entry, back, caller, again) {
  const way = make("div", { class: "way", role: "status", "data-state": entry.state });
  const draw = (changed) => {
    if (changed.id !== entry.id) return;
    way.dataset.state = changed.state;
    const refused = changed.state === "refused" && make("button", { type: "button", onclick: again }, t("sign.again"));
    show(way, steps(changed), changed.state === "signed" && make("p", { class: "faint" }, t("sign.waits")), refused);
    if (!way.isConnected && shown) forget();
    else if (changed.state === "final") void standsNow(changed, caller).then((now) => now && way.nextSibling.before(now));
  };
  const forget = onChange(draw);
  let shown = false;
  page.replaceChildren(way, back, make("p", {}, make("a", { href: "#/decide", class: "button" }, t("nav.decide"))));
  shown = true;
  draw(entry);
  way.tabIndex = -1;
  way.focus();
}

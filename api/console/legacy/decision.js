// The decision screen: fill in a form, sign it and follow its progress. Only the sign button signs.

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
// Extra keys of a draft: the record as its author saw it, and the identifier for a new record.
const [SEEN, NUMBER] = ["#seen", "#number"];
// Fields that do not affect a decision: automatic truck reports, and other write-offs against the
// same declaration.
const PASSING = ["position", "position_count", "batch_count", "late_reports", "sightings", "consignment"];
const MAY_LOOK_MS = 3_000;
// Hash fields whose photos are uploaded to the gateway. Other hashes refer to documents that their
// owners keep.
const PHOTOS = { escort: ["photo_sha256"], "escort.control": ["sha256"] };

const recordPath = (contract, subject) => `v1/possible/${contract}/${subject.split("/").map(encodeURIComponent).join("/")}`;
// Example declaration numbers by authority, since the schema is the same for all countries.
const NUMBERS = { KZ: "57608/201226/0000123", CN: "940520261000000123" };
const UCR = "KZ-AGRO-2026/77";
// Optional fields that are usually filled in, by event.
const USUAL = { "escort.plan": ["truck", "manned", "receiver"], "escort.plan/empty": ["truck", "manned", "tare_g", "receiver"] };

// Return the seals that are no longer effective when a stopped truck resumes. The ledger requires
// replacements or a reason.
function opened({ seals, incidents, since }) {
  const happened = incidents.filter(({ time_ms }) => time_ms >= since.time_ms).map(({ code }) => code);
  const isLeft = ({ container }) => happened.includes("goods_transferred") || (happened.includes("vehicle_changed") && !container);
  return seals.filter((seal) => OPEN.includes(seal.state) || (seal.state === INTACT && isLeft(seal)));
}
const needsSeals = (kind, record) => kind === "escort.resume" && opened(record).length > 0;

const asSeen = (record) => JSON.stringify(record, (name, value) => (PASSING.includes(name) ? undefined : value));

// Return whether the record has changed since it was displayed. If the action is no longer
// possible, the ledger rejects it with a reason. If the gateway is unreachable, signing proceeds,
// and the status line shows the age of the data.
async function hasChanged(kind, subject, record) {
  const now = await get(recordPath(kind.split(".")[0], subject), { patience_ms: MAY_LOOK_MS }).catch(() => null);
  return now !== null && now.possible.some((each) => each.kind === kind && !each.refused) && asSeen(now.record) !== asSeen(record);
}

// The version or decision that a statement refers to comes from the record, never from user input.
const about = ({ properties = {} }, record) => ({ ...(properties.version && { version: record.version }), ...(properties.statement && { statement: record.since.statement }) });

// Prefill the form from the record; the user can change these values. Never prefill findings: the
// person who inspected a seal must enter its state, or the class of a new one.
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

// Return the latest legal basis that both sides have registered or, without a register, the one
// this side last cited.
async function basisOf({ partner }) {
  const { legal_basis } = await get("v1/governance", { open: true }).catch(() => ({ legal_basis: [] }));
  if (legal_basis.length) return legal_basis.toSorted((one, other) => (one.effective < other.effective ? 1 : -1))[0];
  const { declarations } = await get(query("v1/declarations", { partner, recognition: "recognised", order: "newest", limit: 1 })).catch(() => ({ declarations: [] }));
  return declarations[0]?.recognition.legal_basis;
}

export const decision = {
  title: ([kind, subject]) => (isNew(subject) ? titleOf(kind, subject) : t("sign.title", { do: doing(kind), what: subject })),
  // Rendered once, so that later updates do not move a field while the user is typing.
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
    // The ledger requires a mass or a reason for its absence, although the schema makes both
    // optional.
    const mayLeaveBoth = record?.empty && !["escort.offer", "escort.accept"].includes(kind);
    if (schema.properties?.not_weighed && !mayLeaveBoth) schema.oneOf = [{ required: ["mass_g"] }, { required: ["not_weighed"] }];
    // Label each side of a dispute with its country.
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
      // Hide the line instead of emptying it, so that the layout does not shift.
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

// Find the field that a refusal refers to. The ledger gives its path in the payload, such as
// `seals[0].id`.
function fieldOf(outcome, detail) {
  const [, path] = (outcome.startsWith("payload_") && detail.match(/\b([a-z][\w.[\]]*): /)) || [];
  const names = path?.split(".").map((part) => part.split(/[[\]]/)).map(([name, at], depth, parts) => label(name, { parent: parts[depth - 1]?.[0] }) + (at ? ` ${Number(at) + 1}` : ""));
  return names ? ` (${names.join(", ")})` : "";
}

// Show a statement's progress (signed, recorded, final), or why it failed, in the user's language.
export function steps({ state, outcome, detail, photo_refused: refused }) {
  if (state === "refused") return [make("strong", { class: "bad" }, t("sign.step.refused")), " ", t("sign.refused"), make("br"), isSaid("outcome", outcome) ? [word("outcome", outcome), fieldOf(outcome, detail)] : troubleWords({ code: outcome, message: detail })];
  if (state === "given_up") return make("strong", { class: "bad" }, t("sign.given_up"));
  const reached = STEPS.indexOf(state);
  const way = make("ol", { class: "steps" }, STEPS.map((step, at) => make("li", { class: at <= reached ? "reached" : "" }, t(`sign.step.${step}`))));
  return [way, refused && make("p", { class: "bad" }, t("sign.no_photo"), " ", troubleWords(refused))];
}

// Describe the record's state after the statement, and who must act next. A dispute continues until
// the other side decides.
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

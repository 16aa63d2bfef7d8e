// The application shell: current user, network status, and routing from the URL to a screen.

import { LANGUAGES } from "../verify/languages.js";
import { declaration, declarations } from "./declarations.js";
import { decide } from "./deciding.js";
import { decision } from "./decision.js";
import { element, make, show } from "./dom.js";
import { entry } from "./entry.js";
import { erasure, erasures, mayErase } from "./erasures.js";
import { enter, health, look, recordOf, Trouble } from "./gateway.js";
import { help, search, trucks } from "./finding.js";
import { endsSoon, isGone, keyInUse, keys, newKey, participant, renewal, requestAgain, signed, waiting, welcome } from "./keys.js";
import { counted, mirror } from "./mirror.js";
import { movement } from "./movement.js";
import { network, post } from "./network.js";
import { now as sendNow, send } from "./outbox.js";
import { troubleWords, when } from "./parts.js";
import { passages } from "./passages.js";
import { keepKey, NEXT, ownKey, takeNextKey } from "./signing.js";
import { clock, country, pair, speak, spoken, t, word } from "./speech.js";

const LOOK_MS = 2_000;
const ASK_AGAIN_MS = 1_000;
// A failed request is retried shortly, so a single failure is not shown to the user.
const OLD_MS = 10_000;
const SEES_ALL = (role) => role.startsWith("customs.") || role === "auditor";

const SCREENS = { decide, movement, declaration, declarations, sign: decision, keys, participant, signed, network, post, passages, mirror, counted, entry, erasures, erasure, search, trucks, help, renewal };
const MENU = [
  ["decide", "nav.decide", ({ sees_all }) => sees_all],
  ["trucks", "nav.movements", ({ sees_all }) => sees_all],
  ["trucks", "nav.trucks", ({ sees_all }) => !sees_all],
  ["declarations", "nav.declarations", ({ sees_all }) => sees_all],
  ["declarations", "nav.mine", ({ sees_all }) => !sees_all],
  ["post", "nav.post", ({ sees_all }) => sees_all],
  ["mirror", "nav.mirror", ({ sees_all }) => sees_all],
  ["erasures", "nav.erasures", mayErase],
  ["keys", "nav.keys", ({ registrar }) => registrar],
  ["network", "nav.network", () => true],
  ["signed", "nav.signed", () => true],
  ["help", "nav.help", () => true],
];

// Operators need no key to see the network status.
const WITHOUT_KEY = [["", "enter.title"], ["network", "nav.network"]];

const REMEMBERED = 60;

const session = { own: null, caller: null, parameters: [], begin, anew };
// `at_ms`: when the displayed data was fetched. `isOld`: a refresh has failed since.
let current = { name: "", turn: 0, at_ms: 0, isOld: false };
let timer = 0;

// --- session

const callerOf = ({ id, authority, roles }) => ({ id, authority, roles, sees_all: roles.some(SEES_ALL), decides: roles.includes("customs.officer"), registrar: roles.includes("customs.registrar") });

const wayIn = () => new URLSearchParams(location.hash.slice(1)).get("try");

async function begin() {
  remembered.clear();
  session.own = await ownKey();
  enter(session.own);
  if (session.own === undefined && wayIn() !== null) return tryOut(wayIn());
  if (session.own === undefined) {
    session.caller = parsed()[0] === "network" ? callerOf({ id: "", authority: "", roles: [] }) : null;
    if (session.caller) return go();
    current = { name: "", turn: current.turn + 1, at_ms: 0, isOld: false };
    top();
    return show(element("page"), welcome((own) => { void begin(own); }));
  }
  return whoAmI();
}

// Handle the trial link that `comity up` prints: one click creates a key, and that network's
// registrar enrols every request.
function tryOut(role) {
  top();
  const go = async () => {
    const id = role.startsWith("customs.") ? `${health.status.authority}/visitor-${crypto.randomUUID().slice(0, 8)}` : `${health.status.authorities.find(({ name }) => name === health.status.authority).country.toLowerCase()}/${role}/visitor-${crypto.randomUUID().slice(0, 8)}`;
    await newKey({ id, role, name: "" });
    location.hash = "#/";
    await begin();
  };
  show(element("page"), make("h1", {}, t("enter.title")), make("p", {}, t("enter.why")), make("p", {}, t("enter.demo")), make("button", { class: "main", id: "try", onclick: go }, pair(t("enter.make"), word("role", role))));
}

async function whoAmI() {
  clearTimeout(timer);
  const own = await keyInUse(session.own);
  if (own === undefined) return begin();
  // Only if the key changed, to keep the token audience that the gateway has reported since.
  if (own !== session.own) enter(session.own = own);
  try {
    const { record } = await recordOf(session.own.participant);
    session.caller = { ...callerOf(record), key_ends_ms: endsSoon(session.own, record) };
    await keepKey({ ...session.own, caller: session.caller });
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    if (error.isForLater && session.own.caller) session.caller = session.own.caller;
    else {
      session.caller = null;
      // The gateway reports the outcome that a statement signed with this key would have.
      const outcome = error.message.replaceAll(" ", "_");
      if (isGone(outcome) && (await ownKey(NEXT))) enter(session.own = await takeNextKey());
      else {
        top();
        // Only `token_untrusted` concerns the key. Other token errors concern this computer, such
        // as its clock.
        const isAboutKey = error.isForLater || error.code === "token_untrusted";
        show(element("page"), isAboutKey ? await waiting(session.own, outcome, () => { void begin(); }) : make("p", { class: "bad", role: "alert" }, troubleWords(error)));
        if (isGone(outcome)) return;
        if (isAboutKey && !outcome.startsWith("key_")) await requestAgain(session.own);
      }
      timer = setTimeout(whoAmI, ASK_AGAIN_MS);
      return;
    }
  }
  await go();
}

// --- page layout

// On a phone the menu collapses to one button, to leave room for pending work.
const narrow = matchMedia("(max-width: 30rem)");
narrow.addEventListener("change", top);

function healthWords() {
  const { status, away } = health;
  if (away || status === null) return ["bad", t("health.away")];
  if (status.ready) return status.state_code === "ready" ? ["", t("health.ready")] : ["", t("health.faulty")];
  if (status.state_code === "waiting_for_authority") return ["bad", t("health.waiting_for_authority")];
  return ["bad", t(status.state_code === "no_validator" ? "health.own" : "health.waiting")];
}

function top() {
  const { caller, own } = session;
  const [trouble, words] = healthWords();
  const sides = health.status?.authorities ?? [];
  const language = make("select", { "aria-label": t("language"), "data-keep": "language", onchange: ({ target }) => { speak(target.value); void (session.caller ? go() : begin()); } }, Object.entries(LANGUAGES).map(([code, name]) => make("option", { value: code, lang: code, selected: code === spoken() }, name)));
  const find = caller?.id && make("form", { class: "find", role: "search", onsubmit: (event) => { event.preventDefault(); location.hash = `#/search/${encodeURIComponent(new FormData(event.target).get("q"))}`; } }, make("input", { name: "q", type: "search", placeholder: `/ ${t("search")}`, "aria-label": t("search.hint"), title: t("search.hint"), "data-keep": "find", autocomplete: "off" }));
  const screens = caller?.id ? MENU.filter(([, , allowed]) => allowed(caller)) : own === undefined && wayIn() === null && WITHOUT_KEY;
  const links = screens && make("nav", { "aria-label": t("menu") }, screens.map(([name, key]) => make("a", { href: `#/${name}`, "aria-current": current.name === name ? "page" : undefined }, t(key))));
  const menu = links && narrow.matches ? make("details", { class: "menu" }, make("summary", { class: "button" }, t("menu")), links) : links;
  const where = health.status ? country(sides.find(({ name }) => name === health.status.authority)?.country ?? "") : "";
  const times = sides.map(({ country: code }) => `${code} ${clock(Date.now(), code, { date: false })}`).join(" · ");
  const typed = element("top").querySelector("[name=q]")?.value ?? "";
  show(element("top"), make("div", { class: "line" }, make("strong", {}, "Comity"), where && make("span", {}, where), own && make("span", { class: "who" }, own.participant), make("span", { class: "times" }, times), make("span", { class: `health ${trouble}`, id: "health", role: "status" }, words), narrow.matches && menu, language, find), !narrow.matches && menu);
  const input = element("top").querySelector("[name=q]");
  if (input && !input.value) input.value = typed;
  const notice = element("notice");
  const ends_ms = caller?.key_ends_ms;
  const isOld = current.at_ms && (health.away || (current.isOld && Date.now() - current.at_ms > OLD_MS));
  notice.hidden = !caller?.id || !(trouble || isOld || ends_ms);
  if (trouble || isOld) show(notice, [trouble && t("health.kept"), isOld && t("health.stale", { time: when(current.at_ms) })].filter(Boolean).join(" "));
  else if (ends_ms) show(notice, t("enter.ends", { time: when(ends_ms) }), " ", make("a", { href: "#/renewal" }, t("enter.renew")));
}

// --- routing and rendering

const parsed = () => {
  const [, name = "", ...parameters] = location.hash.split("/");
  try {
    return [name, parameters.map(decodeURIComponent)];
  } catch {
    return ["", []]; // truncated or mistyped URL
  }
};

// Reload the current screen as if the user had just navigated to it.
function anew() {
  current.address = "";
  return go();
}

async function go() {
  const [name, parameters] = parsed();
  if (session.own === undefined && (name === "network") !== (session.caller !== null)) return begin();
  if (session.caller === null) return;
  clearTimeout(timer);
  const home = session.caller.registrar && !session.caller.decides ? "keys" : session.caller.sees_all ? "decide" : session.caller.roles.includes("declarant") ? "declarations" : "trucks";
  const isSeen = SCREENS[name] && (name !== "decide" || session.caller.sees_all);
  const chosen = isSeen ? name : home;
  const turn = current.turn + 1;
  const moved = current.address !== location.hash;
  current = { name: chosen, turn, address: location.hash, at_ms: 0, isOld: false };
  session.parameters = parameters;
  const screen = SCREENS[chosen];
  element("top").querySelector(".menu")?.removeAttribute("open");
  top();
  document.title = `${screen.title(parameters, session)} · Comity`;
  const page = element("page");
  const body = make("div", { class: `screen ${chosen}`, "data-loading": t("loading") });
  page.replaceChildren(make("h1", {}, screen.title(parameters, session)), body);
  if (moved) page.focus({ preventScroll: true });
  scrollTo(0, 0);
  if (screen.open) return opened(screen, body, turn);
  // Show cached data from the last visit or the previous list first, then replace it with fresh
  // data.
  const known = remembered.get(location.hash) ?? screen.known?.(parameters);
  if (known !== undefined) {
    await painted(); // respond to the click before rendering a long list
    if (turn !== current.turn) return null;
    current.at_ms = known.at_ms;
    show(body, screen.draw(known.data, session));
  }
  return again(screen, body, turn);
}

// Retry a render-once screen until it has loaded.
async function opened(screen, body, turn) {
  if (turn !== current.turn) return;
  const at_ms = Date.now();
  const isDone = await guarded(body, () => screen.open(body, session.parameters, session));
  if (turn !== current.turn) return;
  if (isDone) current.at_ms = at_ms;
  else timer = setTimeout(opened, ASK_AGAIN_MS, screen, body, turn);
}

// Resolve once the browser has painted. Hidden tabs are never painted, so they use a timer.
const painted = () => new Promise((done) => { if (document.hidden) setTimeout(done); else requestAnimationFrame(() => setTimeout(done)); });

const remembered = new Map();

function remember(address, data) {
  remembered.delete(address);
  remembered.set(address, { data, at_ms: current.at_ms });
  if (remembered.size > REMEMBERED) remembered.delete(remembered.keys().next().value);
}

async function again(screen, body, turn) {
  if (turn !== current.turn) return;
  if (!document.hidden || !body.hasChildNodes()) {
    await guarded(body, async () => {
      const { address } = current;
      const at_ms = Date.now();
      const data = await screen.load(session.parameters, session);
      if (turn !== current.turn) return;
      Object.assign(current, { at_ms, isOld: false });
      remember(address, data);
      show(body, screen.draw(data, session));
    });
    body.dataset.ready = "yes";
  }
  if (turn === current.turn) timer = setTimeout(again, screen.every_ms, screen, body, turn);
}

// Return true if `run` succeeded or was refused. The caller retries temporary failures.
async function guarded(body, run) {
  try {
    await run();
    return true;
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    if (error.code === "token_untrusted") {
      void whoAmI();
      return true;
    }
    // Keep the stale content; the status line shows its age.
    if (error.isForLater && body.hasChildNodes()) {
      current.isOld = true;
      top();
    } else show(body, make("p", { class: "bad", role: "alert" }, troubleWords(error)));
    return !error.isForLater;
  }
}

// --- keyboard shortcuts: j, k, Enter, Esc, / and ?; none of them signs anything

function step(by) {
  const links = [...document.querySelectorAll("#page .rows a.number, #page td a.number")];
  const at = links.indexOf(document.activeElement);
  links[Math.max(0, Math.min(links.length - 1, at + by))]?.focus();
}

// Russian and Kazakh layouts have other characters on these keys.
const CYRILLIC = { KeyJ: { о: "j" }, KeyK: { л: "k" }, Slash: { ".": "/", "№": "/", ",": "?" } };

addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const typing = event.target.closest("input, textarea, select");
  if (event.key === "Escape" && !document.querySelector("dialog[open]")) return typing ? typing.blur() : void history.back();
  if (typing) return;
  const keys_ = { j: () => step(1), k: () => step(-1), "/": () => document.querySelector("[name=q]")?.focus(), "?": () => { location.hash = "#/help"; } };
  const pressed = CYRILLIC[event.code]?.[event.key] ?? event.key;
  if (!keys_[pressed]) return;
  event.preventDefault();
  keys_[pressed]();
});

addEventListener("hashchange", () => void go());
document.addEventListener("visibilitychange", () => { if (!document.hidden) void watch(); });

let watching = 0;

async function watch() {
  clearTimeout(watching);
  const wasReady = health.status?.ready && !health.away;
  await look();
  if (!wasReady && health.status?.ready && !health.away) sendNow();
  top();
  watching = setTimeout(watch, LOOK_MS);
}

speak(spoken());
show(element("page"), make("p", { class: "faint" }, t("loading")));
await look();
await begin();
void send();
watching = setTimeout(watch, LOOK_MS);
document.documentElement.dataset.ready = "yes";

// Search by any identifier, the list of movements, and guidance for first-time users.

import { beginButtons, beginnings } from "./beginning.js";
import { make } from "./dom.js";
import { get, query } from "./gateway.js";
import { know } from "./movement.js";
import { age, linkTo, MOVING, MOVING_ONES, movementSentence, movementTurn, pageOf, table } from "./parts.js";
import { pair, stop, t, word } from "./speech.js";

const PAGE = 50;
const ALL = "all";
const STATES = ["", "started", "at_border", "offered", "disputed", "held", "overdue", "handed_over", "arrived", "discharged", ALL];

// A malformed identifier is treated as no match.
const NO_NUMBER = ["bad_request", "bad_identifier", "not_found"];

export const search = {
  title: ([text = ""]) => pair(t("search"), text),
  every_ms: 30_000,
  async load([text = "", cursor]) {
    const look = (from) => get(query("v1/lookup", { q: text, cursor: from })).catch((error) => (NO_NUMBER.includes(error.code) ? { found: [] } : Promise.reject(error)));
    let page = await look(cursor);
    // If the user may see few of the records, a page can be empty although more pages follow.
    while (!page.found.length && page.next) page = await look(page.next);
    return { text, cursor, ...page };
  },
  draw({ text, found, next, cursor }) {
    if (!found.length) return make("p", { class: "nothing" }, t("search.none", { text }));
    const address = `#/search/${encodeURIComponent(text)}`;
    const list = table([t("field.id"), t("field.state"), t("movement.containers")], found.map(({ contract, subject, state, identifiers }) => [linkTo(pageOf[contract] ?? contract, subject), word(contract === "escort" ? "movement.state" : "declaration.state", state), (identifiers.containers ?? []).join(", ")]), { label: t("search"), class: "list" });
    return [list, make("p", { class: "actions" }, cursor && make("a", { href: address }, t("list.first")), next && make("a", { href: `${address}/${encodeURIComponent(next)}` }, t("list.next")))];
  },
};

const nameOf = (state) => (state === "" ? t("filter.under_way") : state === ALL ? t("filter.all") : state === MOVING_ONES ? t("decide.moving") : word("movement.state", state));
const asked = (state) => (state === ALL ? {} : state === MOVING_ONES ? { state: MOVING } : state ? { state } : { under_way: true });

const address = (state, cursor) => `#/trucks/${state}${cursor ? `/${encodeURIComponent(cursor)}` : ""}`;

export const trucks = {
  title: (_, { caller }) => t(caller.sees_all ? "nav.movements" : "nav.trucks"),
  every_ms: 3_000,
  async load([state, cursor], { caller }) {
    const [page, begin] = await Promise.all([get(query("v1/movements", { ...asked(state), cursor, limit: PAGE })), beginnings.escort(caller)]);
    know(page.movements.map((record) => ({ subject: record.mrn, record, possible: [] })));
    return { ...page, begin };
  },
  draw({ movements, next, begin }, { caller, parameters: [state = "", cursor] }) {
    const rows = movements.map((each) => [linkTo("movement", each.mrn), word("movement.state", each.state), age(each.since.time_ms), [each.vehicle, movementSentence(each)].filter(Boolean).join(stop()), movementTurn(each, caller)]);
    return [
      make("nav", { class: "filters", "aria-label": t("field.state") }, (STATES.includes(state) ? STATES : [...STATES, state]).map((name) => make("a", { href: address(name), "aria-current": name === state ? "true" : undefined }, nameOf(name)))),
      rows.length ? table([t("movement"), t("field.state"), t("column.lasts"), t("movement.vehicle"), t("column.turn")], rows, { label: t("nav.movements"), class: "list" }) : make("p", { class: "nothing" }, t(caller.sees_all || state ? "list.none" : "trucks.none")),
      make("div", { class: "actions" }, beginButtons(begin)),
      make("p", { class: "actions" }, cursor && make("a", { href: address(state) }, t("list.first")), next && make("a", { href: address(state, next) }, t("list.next"))),
    ];
  },
};

const PRESSED = [["j  k", "help.move"], ["Enter", "help.open"], ["Esc", "help.back"], ["/", "help.search"], ["?", "help.help"]];

export const help = {
  title: () => t("nav.help"),
  every_ms: 60_000,
  load: async () => null,
  draw: () => [make("p", {}, t("help.first")), make("h2", {}, t("help.title")), make("dl", { class: "facts" }, PRESSED.map(([key, said]) => [make("dt", {}, make("kbd", {}, key)), make("dd", {}, t(said))])), make("p", {}, t("help.sign"))],
};

// Mirror statistics: both authorities' figures for the same goods, so that gaps show up monthly
// instead of yearly.

import { listOf } from "./declarations.js";
import { make } from "./dom.js";
import { countryOf, get, query } from "./gateway.js";
import { lastDays, table } from "./parts.js";
import { date, grouped, t } from "./speech.js";

const KG = 1000;
const PAGE = 50;
const SEVERAL = "several";
const YEAR_DAYS = 366;
const kilograms = (grams) => grouped(Math.round(grams / KG));
const headingName = (heading) => (heading === SEVERAL ? t("mirror.several") : heading);
const way = (home, partner) => `${countryOf(home)} → ${countryOf(partner)}`;

// Each figure links to the declarations behind it: all of them, those the other side recognises, or
// the rest.
const address = ({ month, heading, home, partner }, which, cursor) => `#/counted/${[month, heading, home, partner, which, ...(cursor ? [cursor] : [])].map(encodeURIComponent).join("/")}`;
const WHICH = { all: undefined, recognised: true, unrecognised: false };

export const mirror = {
  title: () => t("nav.mirror"),
  every_ms: 60_000,
  load() {
    const { from, to } = lastDays(YEAR_DAYS);
    return get(query("v1/statistics/trade", { from: from.slice(0, 7), to: to.slice(0, 7) }));
  },
  draw({ figures }) {
    if (!figures.length) return [make("p", {}, t("mirror.intro")), make("p", { class: "nothing" }, t("list.none"))];
    const rows = figures.map((each) => {
      const opens = (which, text, name = "fact") => text === "0" ? text : make("a", { class: name, href: address(each, which), title: t("mirror.open") }, text);
      return [date(each.month), headingName(each.heading), make("span", { class: "whole" }, way(each.home, each.partner)), opens("all", each.declarations), opens("all", kilograms(each.declared_g)), opens("recognised", kilograms(each.recognised_g)), opens("unrecognised", kilograms(each.declared_g - each.recognised_g), "differs")];
    });
    return [make("p", {}, t("mirror.intro")), table([t("mirror.month"), t("mirror.heading"), "", t("mirror.declarations"), t("mirror.declared"), t("mirror.recognised"), t("mirror.difference")], rows, { label: t("nav.mirror"), class: "numbers list", named: true })];
  },
};

export const counted = {
  title: ([month, heading, home, partner]) => `${t("nav.mirror")}: ${date(month)}, ${headingName(heading)}, ${way(home, partner)}`,
  every_ms: 10_000,
  load: ([month, heading, home, partner, which, cursor]) => get(query("v1/declarations", { month, heading, home, partner, recognised: WHICH[which], cursor, limit: PAGE })),
  draw(page, { parameters: [month, heading, home, partner, which, cursor] }) {
    const figure = { month, heading, home, partner };
    return [
      make("nav", { class: "filters", "aria-label": t("nav.declarations") }, Object.keys(WHICH).map((name) => make("a", { href: address(figure, name), "aria-current": name === which ? "true" : undefined }, t(`mirror.only.${name}`)))),
      listOf(page.declarations),
      make("p", { class: "actions" }, cursor && make("a", { href: address(figure, which) }, t("list.first")), page.next && make("a", { href: address(figure, which, page.next) }, t("list.next"))),
    ];
  },
};

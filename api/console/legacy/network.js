// The network screen, for operators and heads of post: availability of both sides, upcoming
// expiries and dwell times.

import { make } from "./dom.js";
import { get, health, query } from "./gateway.js";
import { authorityName, lastDays, table, when } from "./parts.js";
import { opens } from "./passages.js";
import { duration, pair, postName, t, word } from "./speech.js";

// A node's own diagnostic message, shown in English for operators.
const detail = (words) => make("div", { class: "faint", lang: "en" }, words);

// Prevent line breaks at the hyphens in names.
const names = (list) => (list.length ? list.map((name) => [make("span", { class: "whole" }, name), " "]) : "—");

export const network = {
  title: () => t("nav.network"),
  every_ms: 2_000,
  async load(_, { caller }) {
    const { status } = health;
    // Only users who see all records get each evidence bundle's claim; others see the validators'
    // messages.
    const bundles = status?.evidence.length && caller.sees_all ? await get("v1/evidence").catch(() => null) : null;
    return { ...status, bundles: bundles?.evidence ?? [] };
  },
  draw({ authorities, validators, endings, releases_needed, evidence, bundles, size, final_size, state, state_code }) {
    const sides = authorities.map(({ name, validators_reachable, validators_missing, last_cosigned_at_s }) => [authorityName(name), names(validators_reachable), make("span", { class: validators_missing.length ? "bad" : "" }, names(validators_missing)), when(last_cosigned_at_s * 1000)]);
    return [
      table([t("network.side"), t("network.there"), t("network.missing"), t("network.cosigned")], sides, { labelled: true, named: true, class: "list", label: t("nav.network") }),
      make("dl", { class: "facts" }, make("dt", {}, t("network.entries")), make("dd", {}, Math.max(size, final_size)), make("dt", {}, t("network.final")), make("dd", {}, final_size), make("dt", {}, t("network.words")), make("dd", {}, word("node.state", state_code), state_code !== "ready" && detail(state))),
      table([t("network.node"), t("network.entries"), ""], validators.map((each) => [each.name, each.size, each.halted ? [word("node.state", "halted"), detail(each.halted)] : t(each.reachable ? "network.there" : "network.missing")]), { labelled: true, label: t("network.node") }),
      endings.length > 0 && [make("h2", {}, t("network.ends")), table(null, endings.map(({ code, whose, ends_ms }) => [pair(word("ending", code), whose), ends_ms < Date.now() ? make("span", { class: "bad" }, t("network.ended")) : when(ends_ms)]), { label: t("network.ends") })],
      releases_needed.map((what) => make("p", { class: "bad" }, t("network.update", { what }))),
      evidence.length > 0 && [make("h2", {}, t("network.evidence")), make("ul", {}, bundles.length ? bundles.map(({ claim, words }) => make("li", { class: "bad" }, word("claim", claim), detail(words))) : evidence.map((words) => make("li", { class: "bad" }, words)))],
    ];
  },
};

export const post = {
  title: () => t("nav.post"),
  every_ms: 10_000,
  async load() {
    const [dwell, today, counts] = await Promise.all([get(query("v1/statistics/dwell", lastDays(7))), get(query("v1/statistics/dwell", lastDays(1))), get("v1/statistics/now")]);
    return { dwell, today, counts };
  },
  draw({ dwell, today, counts }) {
    const posts = Map.groupBy(dwell.figures, ({ post: name }) => name);
    const same = (one) => (other) => ["post", "side", "interval"].every((name) => one[name] === other[name]);
    const ofToday = (figure) => {
      const found = today.figures.find(same(figure));
      return found ? [opens(found, today, found.all.count), " (", opens(found, today, duration(found.all.p50_ms), 50), ")"] : "—";
    };
    const now = Object.entries(counts.movements).filter(([, count]) => count);
    return [
      make("h2", {}, t("post.now")),
      now.length ? make("p", { class: "figures" }, now.map(([state, count]) => make("span", {}, `${word("movement.state", state)} `, make("a", { class: "fact", href: `#/trucks/${state}` }, make("strong", {}, count))))) : make("p", { class: "nothing" }, t("list.none")),
      make("h2", {}, t("post.week")),
      !posts.size && make("p", { class: "nothing" }, t("list.none")),
      [...posts].map(([name, figures]) => [
        make("h3", {}, postName(name)),
        table([t("post.interval"), t("post.today"), t("post.count"), t("post.median"), t("post.p95"), t("post.max")], figures.map((figure) => [`${word("interval", figure.interval)} · ${word("side", figure.side)}`, ofToday(figure), opens(figure, dwell, figure.all.count), opens(figure, dwell, duration(figure.all.p50_ms), 50), opens(figure, dwell, duration(figure.all.p95_ms), 95), opens(figure, dwell, duration(figure.all.max_ms))]), { labelled: true, named: true, class: "list", label: name }),
      ]),
    ];
  },
};

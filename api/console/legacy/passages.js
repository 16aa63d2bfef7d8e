// Lists the movements behind a dwell-time figure. Each figure is the time of one movement, and each
// movement links to its log entry.

import { make } from "./dom.js";
import { get, query } from "./gateway.js";
import { entryLink, linkTo, table, when } from "./parts.js";
import { date, duration, postName, t, word } from "./speech.js";

const PAGE = 50;

const address = (asked, skip) => `#/passages/${[asked.interval, asked.side, asked.post, asked.from, asked.to, asked.utc_offset_min, asked.size, skip].map((each) => encodeURIComponent(each ?? "")).join("/")}`;
const askedIn = ([interval, side, post, from, to, utc_offset_min, size]) => ({ interval, side, post, from, to, utc_offset_min, size });

// Link a dwell-time figure to the movements behind it. With `percentile`, the list starts at the
// movement with that time (nearest rank); otherwise at the longest.
export function opens({ interval, side, post, all }, { from, to, utc_offset_min, size }, text, percentile = 100) {
  const skip = all.count - Math.ceil((all.count * percentile) / 100);
  return make("a", { class: "fact", href: address({ interval, side, post, from, to, utc_offset_min, size }, skip), title: t("passages.open") }, text);
}

export const passages = {
  title: ([interval, side, post]) => [word("interval", interval), word("side", side), post && postName(post)].filter(Boolean).join(" · "),
  every_ms: 60_000,
  load: (parameters) => get(query("v1/statistics/dwell/passages", { ...askedIn(parameters), skip: parameters[7], limit: PAGE })),
  draw({ count, from, to, passages: found }, { parameters }) {
    const skip = Number(parameters[7]) || 0;
    const rows = found.map(({ mrn, post, statement, ended_ms, took_ms }, at) => [linkTo("movement", mrn), skip + at + 1, duration(took_ms), entryLink(statement, when(ended_ms)), postName(post)]);
    return [
      make("p", {}, t("passages.intro", { n: count, days: [...new Set([from, to])].map(date).join(" – ") })),
      rows.length ? table([t("movement"), t("passages.place"), t("passages.took"), t("passages.ended"), t("nav.post")], rows, { label: t("passages.open"), class: "list", named: true }) : make("p", { class: "nothing" }, t("list.none")),
      make("p", { class: "actions" }, skip > 0 && make("a", { href: address(askedIn(parameters), 0) }, t("list.first")), skip + found.length < count && make("a", { href: address(askedIn(parameters), skip + found.length) }, t("list.next"))),
    ];
  },
};

// Declaration screens: those awaiting this side, those the other side has or has not recognised,
// and the detail page.

import { beginButtons, beginnings } from "./beginning.js";
import { dangerIn, dangerWords } from "./dangerous.js";
import { make } from "./dom.js";
import { documentsOf } from "./documents.js";
import { inWords } from "./entry.js";
import { label } from "./forms.js";
import { get, query } from "./gateway.js";
import { fullCode, importsOf, quantitiesOf } from "./imports.js";
import { signedAbout, story } from "./movement.js";
import { shownNumber } from "./numbers.js";
import { authorityName, buttons, entryLink, linkTo, refusals, standsSince, table, turn, when } from "./parts.js";
import { mass, stop, t, word } from "./speech.js";

const PAGE = 50;

const FILTERS = {
  all: ["filter.all", () => ({ order: "newest" })],
  lodged: ["declaration.state.lodged", ({ authority }) => ({ home: authority, status: "lodged" })],
  accepted: ["declaration.state.accepted", ({ authority }) => ({ home: authority, status: "accepted" })],
  to_recognise: ["filter.to_recognise", ({ authority }) => ({ partner: authority, recognition: "none" })],
  unrecognised: ["filter.unrecognised", ({ authority }) => ({ home: authority, recognition: "none" })],
  not_recognised: ["filter.not_recognised", ({ authority }) => ({ home: authority, recognition: "refused" })],
};

const address = (filter, cursor) => `#/declarations/${filter}${cursor ? `/${encodeURIComponent(cursor)}` : ""}`;

export function listOf(found) {
  const rows = found.map((each) => [linkTo("declaration", each.ucr), word("declaration.state", each.status), word("recognition.state", each.recognition.state), authorityName(each.home), make("span", { class: "whole" }, when(Math.max(each.since.time_ms, each.recognition.since.time_ms ?? 0))), each.content.goods_list ? t("declaration.items", { items: each.content.goods_list.items }) : each.content.goods.map(({ description, hs }) => description ?? hs).join(", ")]);
  return rows.length ? table([t("declaration"), t("declaration.status"), t("declaration.recognition"), t("declaration.home"), t("column.since"), t("declaration.goods")], rows, { label: t("nav.declarations"), class: "list" }) : make("p", { class: "nothing" }, t("list.none"));
}

export const declarations = {
  title: (_, { caller }) => t(caller.sees_all ? "nav.declarations" : "nav.mine"),
  every_ms: 5_000,
  async load([filter = "all", cursor], { caller }) {
    const [page, begin] = await Promise.all([get(query("v1/declarations", { ...(FILTERS[filter] ?? FILTERS.all)[1](caller), cursor, limit: PAGE })), beginnings.declaration(caller)]);
    return { ...page, begin };
  },
  draw(page, { caller, parameters: [filter = "all", cursor] }) {
    return [
      caller.sees_all && make("nav", { class: "filters", "aria-label": t("nav.declarations") }, Object.entries(FILTERS).map(([name, [key]]) => make("a", { href: address(name), "aria-current": name === filter ? "true" : undefined }, t(key)))),
      listOf(page.declarations),
      make("div", { class: "actions" }, beginButtons(page.begin)),
      make("p", { class: "actions" }, cursor && make("a", { href: address(filter) }, t("list.first")), page.next && make("a", { href: address(filter, page.next) }, t("list.next"))),
    ];
  },
};

export const declaration = {
  title: ([subject]) => `${t("declaration")} ${subject}`,
  every_ms: 3_000,
  async load([subject]) {
    const address = subject.split("/").map(encodeURIComponent).join("/");
    const [found, events] = await Promise.all([get(`v1/possible/declaration/${address}`), story(subject)]);
    return { ...found, events, goods: found.record.content.goods_list ? await listed(found.record, address) : found.record.content.goods };
  },
  draw({ record, possible, goods: items, events }, { caller }) {
    const version = record.content_statement ?? versionOf(events) ?? record.lodged.statement;
    const lodged = (text) => entryLink(version, text);
    const written = (text) => text && entryLink(events.findLast(({ payload }) => [...payload.values()].flat().includes(text))?.id, inParts(text));
    const { content, recognition, numbers } = record;
    const open = (value) => (value ? lodged(value) : hidden());
    const own = [record.home, record.partner].sort((one) => (authorityName(one) === t("country.KZ") ? -1 : 1));
    const rows = [
      [t("declaration.number"), ...own.map((side) => written(numberOf(numbers, side, record)) ?? "—")],
      [t("declaration.status"), ...own.map((side) => (side === record.home ? entryLink(record.since.statement, `${word("declaration.state", record.status)}, ${when(record.since.time_ms)}`) : entryLink(recognition.since.statement, [word("recognition.state", recognition.state), recognition.since.time_ms && when(recognition.since.time_ms)].filter(Boolean).join(", "))))],
      [t("field.reason"), ...own.map((side) => (side === record.home ? record.reasons : [recognition.reason]).filter(Boolean).map((reason) => make("div", {}, written(reason)))).map((found) => (found.length ? found : "—"))],
    ];
    const facts = [
      [t("role.declarant"), entryLink(record.lodged.statement, record.declarant)],
      [t("role.carrier"), record.carrier ? written(record.carrier) : "—"],
      [t("field.consignor"), open(content.consignor)],
      [t("field.consignee"), open(content.consignee)],
      [t("paper.gross"), lodged(mass(content.gross_mass_g))],
      [t("movement.containers"), content.containers.length ? lodged(content.containers.join(", ")) : "—"],
      [t("declaration.version"), lodged(record.version)],
    ];
    const { delivery_terms: terms, net_mass_g: net_g } = content;
    if (net_g) facts.push([t("field.net_mass_g"), lodged(mass(net_g))]);
    if (terms) facts.push([t("field.delivery_terms"), lodged([terms.code, terms.place].filter(Boolean).join(" "))]);
    const { consignment } = record;
    if (consignment) facts.push([t("declaration.gone"), consignment.gone_g ? make("a", { class: "fact", href: `#/search/${encodeURIComponent(record.ucr)}`, title: t("passages.open") }, mass(consignment.gone_g)) : mass(0)], [t("declaration.under_way"), [mass(consignment.under_way_g), consignment.under_way.map(({ mrn }) => [" ", linkTo("movement", mrn)])]], [t("declaration.to_come"), mass(consignment.to_come_g)]);
    // Show no next actor while the ledger would reject the only pending action.
    const [notYet, next] = [refusals(record.pending, possible), buttons(record.ucr, record.pending, possible)];
    return [
      make("div", { class: "head" }, make("p", { class: "sentence" }, `${word("declaration.state", record.status)} ${standsSince(record.status, record.since.time_ms)}${stop()}`, make("span", { class: "turn" }, notYet.length && !next.length ? "" : turn(record.pending, caller))), make("div", { class: "actions" }, buttons(record.ucr, record.pending, possible, { all: true }))),
      record.amendment && make("p", { class: "bad" }, t("declaration.amendment", { reason: record.amendment.reason })),
      record.invalidation_requested && make("p", { class: "bad" }, t("declaration.withdrawal", { reason: record.invalidation_requested })),
      dangerIn(content),
      notYet,
      table(["", ...own.map(authorityName)], rows, { labelled: true, class: "sides", label: t("movement.sides") }),
      make("dl", { class: "facts" }, facts.map(([name, value]) => [make("dt", {}, name), make("dd", {}, value)])),
      make("h2", {}, t("declaration.goods")),
      goodsTable(items, lodged),
      documentsOf(record, caller),
      importsOf(record),
      record.amendment && [make("h2", {}, t("declaration.do.request_amendment")), changes(content, record.amendment.content), goodsTable(record.amendment.content.goods, (text) => text)],
      make("h2", {}, t("movement.what")),
      signedAbout(events),
      make("p", { class: "actions" }, make("button", { type: "button", class: "quiet", onclick: () => print() }, t("print"))),
    ];
  },
};

// `entry` wraps a text in a link to its source log entry.
const goodsTable = (items, entry) => table([t("field.hs"), t("field.description"), t(items.some(({ quantities }) => quantities) ? "field.quantities" : "field.mass_g"), t("field.packages"), t("field.dangerous")], items.map((goods) => [[entry(goods.hs), (goods.tariff_codes ?? []).map(({ country, code, extension }) => make("div", { class: "faint" }, entry(`${country} ${fullCode(code, extension)}`)))], goods.description ? entry(goods.description) : hidden(), [goods.mass_g ? entry(mass(goods.mass_g)) : !goods.quantities && "—", goods.quantities && make("div", {}, entry(quantitiesOf(goods)))], goods.packages ? entry(goods.packages) : "—", goods.dangerous ? make("span", { class: "bad" }, entry(dangerWords(goods.dangerous))) : "—"]), { label: t("declaration.goods") });
const hidden = () => make("span", { class: "faint" }, t("declaration.hidden"));

// Formatters for the old and new values of an amendment's fields, other than the goods.
const IN_WORDS = {
  gross_mass_g: mass,
  containers: (all) => all.join(", "),
  documents: (all) => all.map(({ kind, number }) => `${kind} ${number}`).join(", "),
  value: ({ amount, currency }) => `${shownNumber("amount", amount)} ${currency}`,
  goods_list: ({ items, mass_g }) => [t("declaration.items", { items }), mass(mass_g)].filter(Boolean).join(", "),
  net_mass_g: mass,
  commitments: hidden,
  envelope_sha256: hidden,
};
const asMap = (value) => (Array.isArray(value) ? value.map(asMap) : typeof value === "object" ? new Map(Object.entries(value).map(([name, each]) => [name, asMap(each)])) : value);
const nested = (name, value) => (typeof value === "object" ? [asMap(value)].flat().map((each) => (each instanceof Map ? inWords(each, name) : make("div", {}, each))) : value);
function changes(before, after) {
  const said = (name, value) => (value === null || value === undefined || value.length === 0 ? "—" : (IN_WORDS[name]?.(value) ?? nested(name, value)));
  const changed = Object.keys({ ...before, ...after }).filter((name) => name !== "goods" && JSON.stringify(before[name]) !== JSON.stringify(after[name]));
  return changed.length > 0 && table(["", t("sign.now"), t("entry.says")], changed.map((name) => [label(name), said(name, before[name]), said(name, after[name])]), { labelled: true, class: "changes", label: t("declaration.do.request_amendment") });
}

// Cached goods lists of large declarations. If a list is unavailable, its codes are shown instead.
const lists = new Map();
async function listed({ content: { goods_list: list } }, address) {
  if (!lists.has(list.sha256)) {
    const { items } = await get(`v1/declarations/${address}/goods`).catch(() => ({ items: null }));
    if (!items) return list.hs.map((hs) => ({ hs, description: "—" }));
    lists.clear();
    lists.set(list.sha256, items);
  }
  return lists.get(list.sha256);
}

// Return the entry with the current content: a customs correction or an accepted amendment. There
// is none if the declaration is unchanged since it was lodged.
function versionOf(events) {
  const last = events.findLastIndex(({ kind }) => kind === "declaration.accept_amendment" || kind === "declaration.correct");
  if (last < 0) return undefined;
  return events[last].kind === "declaration.correct" ? events[last].id : events.slice(0, last).findLast(({ kind }) => kind === "declaration.request_amendment")?.id;
}

// On narrow screens, break a long number only after a slash.
const inParts = (text) => text.split(/(?<=\/)/).map((part, at) => [at > 0 && make("wbr"), part]);

// `numbers` is keyed by country, with the home side first.
const numberOf = (numbers, side, { home }) => Object.values(numbers)[side === home ? 0 : 1];

// Converts between a declaration's content and the values of its form. Fields that the form does not show, such as
// those of a national file, stay as they are.

import { hex, randomBytes } from "../../core/bytes.js";
import { currencyDigits } from "../../core/format.js";
import { sumOf } from "../clearance/figures.js";
import { CITATION_KIND } from "../journeys/onward.js";
import { withListName } from "./lists.js";

export const DEFAULT_CURRENCY = "USD";
const CERTIFICATES = {
  "phytosanitary certificate": "phytosanitary",
  "veterinary certificate": "veterinary",
  "certificate of origin": "origin",
};
export const DOCUMENT_KINDS = ["invoice", "packing list", "cmr", "contract", ...Object.keys(CERTIFICATES)];

// The importer's names for the fields that the form shows.
const ITEM_FIELDS = {
  hs: "hs",
  description: "description",
  net_mass_kg: "mass_g",
  gross_mass_kg: "gross_mass_g",
  packages: "packages",
  value: "value.amount",
};
const HEAD_FIELDS =
  /^(consign(or|ee)(\.name)?|(dispatch|destination)_country|gross_mass_kg|home|partner|subject|items\[\*\]\.\w+)$/;

// The key under which an item remembers which of the files' items it is. An item that the user adds has none.
const FILE_ROW = "#row";

/** A reference that nobody else will choose, for a declaration or a request that has none. */
export const newReference = (country) =>
  `${country}${new Date().getUTCFullYear() % 100}-${hex(randomBytes(5)).toUpperCase()}`;

export const currencyOf = (content) =>
  (content.value ?? content.goods?.find(({ value }) => value)?.value)?.currency ?? DEFAULT_CURRENCY;

/** Change the currency of every amount that is in the old one. The typed figures stay the same. */
export function withCurrency(values, currency) {
  const factor = 10 ** (currencyDigits(currency) - currencyDigits(values.currency));
  const change = (holder) => {
    const { amount, currency: own = values.currency } = holder.value ?? {};
    if (amount === undefined || own !== values.currency) return holder;
    const scaled = typeof amount === "number" ? amount * factor : amount;
    // An amount that the new currency cannot express becomes text, which its field reports.
    const kept = typeof scaled === "number" && Math.abs(scaled - Math.round(scaled)) > 1e-6;
    const exact = typeof scaled === "number" ? Math.round(scaled) : scaled;
    return { ...holder, value: { amount: kept ? String(amount / 10 ** currencyDigits(own)) : exact, currency } };
  };
  return { ...values, currency, content: { ...change(values.content), goods: values.content.goods.map(change) } };
}

const totalOf = (content, path) => path.split(".").reduce((value, step) => value?.[step], content);

/** The items' sum of each total, where every item that has been begun states its part. */
function sumsOfItems({ content, currency }) {
  const goods = content.goods.filter((item) => Object.keys(item).some((name) => name !== FILE_ROW));
  const sum = (figure) =>
    goods.length && goods.every((item) => typeof figure(item) === "number") ? sumOf(goods, figure) : undefined;
  const own = content.value?.currency ?? currency;
  return {
    gross_mass_g: sum((item) => item.gross_mass_g),
    net_mass_g: sum((item) => item.mass_g),
    packages: sum((item) => item.packages),
    "value.amount": sum(({ value }) => (value?.currency ?? currency) === own && value?.amount),
  };
}

/**
 * Return the totals that follow a change of the items, by their paths in the content. A total follows as long as it is
 * their sum: one that somebody has typed differently is a statement of its own. While a cell is empty or unreadable
 * there is no sum, so the total is empty, and a null in `summed` says that it still follows.
 */
export function followingTotals(before, after) {
  const [old, now] = [sumsOfItems(before), sumsOfItems(after)];
  const follows = (path) => {
    const total = totalOf(before.content, path);
    if (total === undefined) return path === "gross_mass_g" || before.summed?.[path] === null;
    return total === (old[path] ?? before.summed?.[path]);
  };
  const paths = Object.keys(now).filter(follows);
  return {
    totals: paths.map((path) => [path, now[path]]),
    summed: Object.fromEntries(paths.map((path) => [path, now[path] ?? null])),
  };
}

/** Remove an item. Documents refer to items by their numbers, so those change. */
export function withoutItem(content, at) {
  const renumbered = (document) => {
    if (!document.items) return [document];
    const items = document.items.filter((item) => item !== at + 1).map((item) => (item > at + 1 ? item - 1 : item));
    return items.length ? [{ ...document, items }] : [];
  };
  return { ...content, goods: content.goods.toSpliced(at, 1), documents: content.documents?.flatMap(renumbered) };
}

const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);
const documentKey = ({ kind, number }) => `${kind} ${number}`;

/** Undo the change from `before` to `read`, except where `now` has been typed since. */
function undone(now, read, before) {
  if (isSame(now, read)) return before;
  if (!now || !read || typeof now !== "object") return now;
  if (Array.isArray(now)) {
    const has = (list, item) => list?.some((each) => isSame(each, item));
    return now.filter((item) => !has(read, item) || has(before, item));
  }
  const members = Object.keys({ ...before, ...now }).map((name) => [
    name,
    undone(now[name], read[name], before?.[name]),
  ]);
  return Object.fromEntries(members.filter(([, value]) => value !== undefined));
}

/** Return the content without its goods and their totals. A gross mass that is not their sum was stated by itself. */
function headOf(values) {
  const { goods: _goods, value: _value, net_mass_g: _net, packages: _packages, gross_mass_g, ...head } = values.content;
  const sum = sumsOfItems(values).gross_mass_g ?? values.summed?.gross_mass_g;
  return gross_mass_g === undefined || gross_mass_g === sum ? head : { ...head, gross_mass_g };
}

const goodsOf = ({ goods, value, net_mass_g, packages }) => ({ goods, value, net_mass_g, packages });

/** Return the members of the head that differ from those with which the form started, and the documents it lacked. */
function typedHead(values, initial) {
  const { documents = [], ...head } = headOf(values);
  const isNew = (document) => !initial.content.documents?.some((each) => isSame(each, document));
  const members = Object.entries(head).filter(([name, value]) => !isSame(value, initial.content[name]));
  return { ...Object.fromEntries(members), documents: documents.filter(isNew) };
}

/** The user may have typed one member of a field, such as the place of the delivery terms, and a file the others. */
const isPartOf = (typed, whole) =>
  typed?.constructor === Object
    ? Object.entries(typed).every(([name, member]) => isPartOf(member, whole?.[name]))
    : isSame(typed, whole);

/**
 * Return what the user had entered in `before` and a file has replaced in `after`. Each has the `name` of its field,
 * and its `text` if it is one.
 */
export function replacedEntries(before, after, initial) {
  const { documents, ...head } = typedHead(withoutFile(before), initial);
  const kept = after.content.documents ?? [];
  const isMissing = (document) => !kept.some((each) => documentKey(each) === documentKey(document));
  const files = before.content.documents?.map(({ file }) => file) ?? [];
  // An earlier reading has replaced such an entry, and has said so.
  const wasReplaced = (name, value) =>
    !isSame(value, before.content[name]) && isSame(before.content[name], before.fromFile?.read.content?.[name]);
  const goods = goodsOf(before.content);
  const hasOwnGoods =
    !isEmpty(pruned(goods)) && ![before.fromFile?.goods, goodsOf(initial.content)].some((each) => isSame(each, goods));
  return [
    ...Object.entries(head)
      .filter(
        ([name, value]) =>
          !isEmpty(pruned(value)) && !isPartOf(value, after.content[name]) && !wasReplaced(name, value),
      )
      .map(([name, value]) => ({ name, text: typeof value === "string" ? value : "" })),
    ...documents.filter(isMissing).map(({ number }) => ({ name: "documents", text: number })),
    ...files
      .filter((file) => file && !kept.some((each) => each.file === file))
      .map((file) => ({ name: "documents", text: file.name })),
    ...(hasOwnGoods && !isSame(pruned(goods), pruned(goodsOf(after.content))) ? [{ name: "goods", text: "" }] : []),
  ];
}

const changedMembers = (now, read, names = Object.keys(now)) =>
  Object.fromEntries(names.filter((name) => !isSame(now[name], read[name])).map((name) => [name, now[name]]));

/** Return where each item of one reading is in another, or -1 if that has merged, split or renamed it. Neither is edited. */
function placesIn(later, earlier) {
  const named = (items, { description }) => items.filter((each) => each.description === description);
  return earlier.map((item) => {
    const [old, now] = [named(earlier, item), named(later, item)];
    return old.length === now.length ? later.indexOf(now[old.indexOf(item)]) : -1;
  });
}

/**
 * Return the values of files that were joined or read again, with what the user had typed, added and removed in `before`. `losesEdits` says
 * that an item which was edited or removed has no counterpart among the files' items.
 */
export function withEdits(ofFiles, before) {
  const { goods: read = [], ...readTotals } = before.fromFile?.goods ?? {};
  const { goods: rows, documents: _documents, ...head } = before.content;
  const typed = changedMembers(head, { ...before.fromFile?.read.content, ...readTotals });
  // A stored draft may be older than the marks.
  const isMarked = read.every((item) => FILE_ROW in item);
  const added = rows.filter((row) => isMarked && !(FILE_ROW in row) && !isEmpty(pruned(row)));
  let content = { ...ofFiles.content, ...typed, goods: [...ofFiles.content.goods, ...added] };
  let losesEdits = !isMarked && !isSame(rows, read);
  for (const [at, place] of isMarked ? placesIn(ofFiles.content.goods, read).entries() : []) {
    const row = rows.find((each) => each[FILE_ROW] === at);
    const edits = row && changedMembers(row, read[at], Object.keys({ ...read[at], ...row }));
    if (place < 0) {
      losesEdits ||= !row || !isEmpty(edits);
      continue;
    }
    const position = content.goods.findIndex((each) => each[FILE_ROW] === place);
    if (row) content.goods[position] = { ...content.goods[position], ...edits };
    else content = withoutItem(content, position);
  }
  if (!content.goods.length) content.goods = [{}];
  const values = { ...ofFiles, content, currency: currencyOf(content), summed: {} };
  // A total that was the items' sum stays their sum.
  for (const [path, total] of Object.entries(sumsOfItems(values))) {
    const source = path.split(".")[0] in typed ? before : ofFiles;
    if (!(path in followingTotals(source, source).summed)) continue;
    values.summed[path] = total ?? null;
    Object.assign(
      content,
      path === "value.amount" ? { value: { ...content.value, amount: total } } : { [path]: total },
    );
  }
  return { values, losesEdits };
}

/** Remove what a file has filled in, and keep what was typed. If it is only read again, attached documents stay. */
export function withoutFile(values, isReadAgain = false) {
  if (!values.fromFile) return values;
  const { before, read, documents } = values.fromFile;
  const { subject, content } = undone({ subject: values.subject, content: headOf(values) }, read, before);
  const isTyped = (each) => !documents.includes(documentKey(each)) || each.sha256 || (isReadAgain && each.file);
  return {
    ...values,
    subject,
    content: { ...content, goods: [{}], documents: content.documents?.filter(isTyped) },
    fromFile: { before: {}, read: {}, documents },
    sealsAll: mustSealTexts(values),
    original: undefined,
    lists: undefined,
    summed: undefined,
    cleared: undefined,
    remarks: [],
  };
}

/** Whether the form has had a WCO file's texts. A draft of 0.10.0 does not say so, but names any other format. */
export const mustSealTexts = (/** @type {any} */ { sealsAll, remarks, content }) =>
  sealsAll ?? (Boolean(remarks) && (content.original?.format ?? "wco") === "wco");

/** A copy is another declaration: files are sealed for one declaration only, and goods are cited only once. */
export function copyOf({ attachments: _attachments, original: _original, ...content }) {
  const documents = content.documents?.filter(({ kind }) => kind !== CITATION_KIND);
  return { ...content, documents: documents?.map(({ sha256: _sha256, ...document }) => document) };
}

/**
 * Take an import report into the form's values. A cell that could not be read appears in its field as it was typed, so
 * that it is corrected there. `dropped` has the problems with values that the form does not show.
 */
export function imported(values, { report, file, lists }, initial) {
  const content = structuredClone({ containers: [], ...report.payload.content });
  content.goods = (content.goods ?? [{}]).map((item, at) => ({ ...item, [FILE_ROW]: at }));
  for (const at of report.uninvoiced_items ?? []) if (content.goods[at]) content.goods[at]["#uninvoiced"] = true;
  const dropped = [];
  for (const problem of report.problems) {
    const [, at, name] = problem.field.match(/^items\[(\d+)\]\.(\w+)/) ?? [];
    const item = content.goods[Number(at)];
    const cell = report.elements.find(({ fate, path }) => fate === "fault" && path === problem.path);
    if (item && Object.hasOwn(ITEM_FIELDS, name)) {
      if (cell)
        Object.assign(item, name === "value" ? { value: { amount: cell.value } } : { [ITEM_FIELDS[name]]: cell.value });
    } else if (!HEAD_FIELDS.test(problem.field))
      dropped.push({
        path: problem.path,
        english: problem.message,
        message: { code: problem.code, params: problem.params },
      });
  }
  // A goods list completes the form. A whole declaration replaces all but what was typed, and the attached files.
  const isList = report.format === "tabular";
  const head = headOf(values);
  const base = isList ? head : { ...typedHead(values, initial), attachments: head.attachments };
  const containers = content.containers.length ? content.containers : (base.containers ?? []);
  const hasInvoice = content.documents?.some(({ kind }) => kind === "invoice");
  const isSameDocument = (one) => (other) => documentKey(one) === documentKey(other);
  const completed = ({ items: _items, ...typed }) =>
    isList ? typed : { ...content.documents?.find(isSameDocument(typed)), ...typed };
  const typed = (base.documents ?? [])
    .filter(({ kind, sha256, file }) => !hasInvoice || kind !== "invoice" || sha256 || file)
    .map(completed);
  const read = content.documents?.filter((each) => !typed.some(isSameDocument(each))) ?? [];
  const documents = typed.length || read.length ? [...typed, ...read] : undefined;
  const merged = { ...base, ...content, documents, containers, attachments: head.attachments };
  // A sheet that names no invoice has no reference of its own, unless it may have been lodged before.
  const mayBeLodged = report.warning_messages?.some(({ code }) => /^import\.(already|possibly)_lodged$/.test(code));
  const hasSubject =
    [undefined, values.proposedSubject].includes(values.subject) && (!isList || hasInvoice || mayBeLodged);
  const unused = (report.warning_messages ?? []).flatMap(({ code, params }) =>
    code === "sheet.list_unused" ? [params.name] : [],
  );
  const named = (message) =>
    message?.code === "sheet.list_unused"
      ? { ...message, params: { name: withListName(message.params.name, lists) } }
      : message;
  const subject = (hasSubject && report.subject) || values.subject;
  return {
    ...values,
    subject,
    content: merged,
    currency: currencyOf(merged),
    original: file,
    // The gateway names the further files by their places, from `(2)`.
    lists: lists.filter((_, at) => !unused.includes(`(${at + 2})`)),
    // The file can be detached, but its descriptions must still be sealed.
    sealsAll: report.seal_all || mustSealTexts(values),
    fromFile: {
      before: {
        subject: values.subject,
        content: { ...head, documents: head.documents?.map((each) => typed.find(isSameDocument(each)) ?? each) },
      },
      read: { subject, content: { ...headOf({ content: merged }), gross_mass_g: merged.gross_mass_g } },
      // A document that was typed before the file came also outlasts it.
      documents: (content.documents ?? [])
        .filter((each) => read.includes(each) || values.fromFile?.documents.includes(documentKey(each)))
        .map(documentKey),
      goods: goodsOf(merged),
    },
    cleared: isList ? values.cleared : undefined,
    remarks: [
      ...dropped,
      ...report.warnings.map((english, at) => ({ english, message: named(report.warning_messages?.[at]) })),
    ],
  };
}

const isEmpty = (value) => value === undefined || (typeof value === "object" && !Object.keys(value).length);

/** Remove what was left empty, at any depth, and what the form keeps for itself under names that begin with `#`. */
function pruned(value) {
  if (typeof value === "string") return value.trim() || undefined;
  if (Array.isArray(value)) return value.map(pruned).filter((each) => !isEmpty(each));
  if (typeof value !== "object" || value === null) return value ?? undefined;
  const members = Object.entries(value).map(([name, each]) => [name, pruned(each)]);
  return Object.fromEntries(members.filter(([name, each]) => !name.startsWith("#") && !isEmpty(each)));
}

/** Return the form's content with a currency for each amount. */
export function withPrices({ content, currency }) {
  const priced = (holder) => ({
    ...holder,
    value: holder.value?.amount === undefined ? undefined : { currency, ...holder.value },
  });
  return { ...priced(content), goods: content.goods.map(priced) };
}

/** Return the open content that the form's values stand for, without the files that are still to be sealed. */
export function contentOf(values) {
  const content = withPrices(values);
  const containers = (content.containers ?? []).filter(Boolean);
  const item = (each) => ({
    ...each,
    quantities: each.quantities?.filter(({ amount, unit }) => amount || unit),
    // An item's containers follow the corrections of the declaration's.
    containers: each.containers?.filter((container) => containers.includes(container)),
  });
  const document = ({ file: _file, ...each }) => ({
    ...each,
    certificate: CERTIFICATES[each.kind] ?? each.certificate,
  });
  const rest = { ...content, goods: content.goods.map(item), documents: content.documents?.map(document) };
  return { ...pruned(rest), containers };
}

// A declaration's goods, values and files, for its own page and for that of a truck that carries it.

import { cached, forgetAll, useData } from "../../core/data.js";
import { decimal, fileSize, mass, money } from "../../core/format.js";
import { get, ifRefused, query, request, subjectPath } from "../../core/gateway.js";
import { hasWord, pair, t, word } from "../../core/i18n.js";
import { countryName, errorText } from "../../core/terms.js";
import {
  Badge,
  Card,
  documentKindName,
  html,
  Icon,
  Notice,
  Payload,
  quantityText,
  Table,
  valueName,
} from "../../ui/index.js";
import { useContext } from "../../vendor/hooks.js";
import { createContext } from "../../vendor/preact.js";
import { OpenFile } from "../records/files.js";
import { sumOf, valueSums } from "./figures.js";

/** @import { Declaration } from "../../records.js" */

const RETRY_MS = 3_000;
const ERASURE_CHECK_MS = 5_000;
const PAGE_ITEMS = 50;

export const declarationPath = (ucr) => `v1/declarations/${subjectPath(ucr)}`;
/** Whether the sealed fields of the declaration on screen were erased, or have expired. */
export const SealedDeleted = createContext(false);
export const Confidential = () =>
  useContext(SealedDeleted)
    ? html`<span class="muted nowrap"><${Icon} name="trash-2" /> ${t("document.state.deleted")}</span>`
    : html`<span class="muted nowrap"><${Icon} name="lock" /> ${t("declaration.hidden")}</span>`;
const mayOpen = (caller) => caller.isOfficer || caller.isDeclarant;

export const contentPath = (ucr, statement) => query(`${declarationPath(ucr)}/content`, { statement });

/** Open a statement's content, or else the present one. The gateway logs every opening, so a statement's is kept. */
export function openContent(ucr, statement) {
  const path = contentPath(ucr, statement);
  return statement ? cached(path, () => get(path), Infinity) : get(path);
}

async function fetchContent({ ucr, content, content_statement: statement }, caller) {
  let refusal = null;
  if (content.envelope_sha256 && mayOpen(caller)) {
    const opened = await openContent(ucr, statement).catch((error) => {
      // The other side's envelope may still be on its way.
      if (error.code === "attachment_not_copied") throw error;
      refusal = ifRefused(error)(error);
    });
    if (opened) return { content: { ...content, ...opened.content }, isOpened: true };
  }
  if (!content.goods_list) return { content, refusal };
  const list = await get(`${declarationPath(ucr)}/goods`).catch(ifRefused(null));
  return { content: { ...content, goods: list?.items ?? content.goods_list.hs.map((hs) => ({ hs })) }, refusal };
}

/**
 * A declaration's content with its whole goods list, and with the sealed fields if this gateway opens them for the
 * user. The gateway logs every opening, so each version is asked for once.
 * @returns {{ content: any, isOpened?: boolean, isOpening?: boolean, refusal?: any }}
 */
export function useContent(/** @type {Declaration} */ record, caller) {
  const { envelope_sha256: envelope, goods_list: list } = record.content;
  const key = envelope || list ? `content/${record.ucr}/${record.version}/${envelope}/${list?.sha256}` : null;
  const load = () => cached(`${key}/once`, () => fetchContent(record, caller), Infinity);
  const { data, error } = useData(key, { load, every_ms: RETRY_MS });
  if (data || error || !envelope || !mayOpen(caller)) return data ?? { content: record.content, refusal: error };
  // Until the gateway has answered, nothing may be called confidential to this reader.
  return { content: { ...record.content, envelope_sha256: null }, isOpening: true };
}

/**
 * Drop the opened fields when a colleague erases them. Opening them again would be logged, so this only asks whether
 * the envelope is still there, which a gateway tells customs.
 */
export function useErasureCheck(/** @type {Declaration} */ { content }, caller, isOpened) {
  const path = `v1/attachments/${content.envelope_sha256}`;
  // The answer to HEAD has no body, and so no problem code.
  const load = () => request(path, { method: "HEAD" }).catch(({ status }) => status === 404 && forgetAll());
  useData(isOpened && caller.isOfficer ? `stored/${path}` : null, { load, every_ms: ERASURE_CHECK_MS });
}

export function dangerText({ un, class: named, packing_group: group }) {
  const parts = [
    t("dangerous.un", { n: un }),
    named && t("dangerous.class", { n: named }),
    group && t("dangerous.group", { n: group }),
  ];
  return parts.filter(Boolean).join(", ");
}

/** Names dangerous goods prominently, because no driver is on board to warn anybody. */
export function DangerNotice({ contents }) {
  const found = contents.flatMap(({ goods, goods_list: list }) => [
    ...goods.map((each) => each.dangerous),
    ...(list?.dangerous ?? []),
  ]);
  const texts = [...new Set(found.filter(Boolean).map(dangerText))];
  return (
    texts.length > 0 &&
    html`<${Notice} tone="danger" icon="flask-conical" title=${pair(t("field.dangerous"), texts.join("; "))} />`
  );
}

function Codes({ item: { hs, tariff_codes: codes = [] } }) {
  // A bare country code before a tariff code would read as the origin of the goods.
  const national = ({ country, code, extension }) =>
    html`<div class="small muted">${t("goods.tariff", { country })} <span class="nowrap">${[code, extension].filter(Boolean).join(" ")}</span></div>`;
  return html`<strong class="mono nowrap">${hs}</strong>${codes.map(national)}`;
}

// The fields of an item that have a place of their own in the table. Any other follows the description.
const IN_COLUMNS = /^(hs|tariff_codes|description|dangerous|origin|(gross_)?mass_g|quantities|packages|value)$/;

function Description({ item, fallback }) {
  const rest = Object.fromEntries(Object.entries(item).filter(([name]) => !IN_COLUMNS.test(name)));
  return html`
    <div class="goods-text">
      ${item.description || fallback}
      ${item.dangerous && html`<div><${Badge} tone="danger">${dangerText(item.dangerous)}<//></div>`}
      <div class="small inline-facts"><${Payload} value=${rest} parent="goods" /></div>
    </div>
  `;
}

function Measures({ item: { mass_g, gross_mass_g, quantities = [], packages } }) {
  const line = (label, text) =>
    html`<div class="small muted">${label && `${label} `}<span class="nowrap">${text}</span></div>`;
  return html`
    <div>${mass(mass_g) || "—"}</div>
    ${gross_mass_g && line(t("goods.gross"), mass(gross_mass_g))}
    ${quantities.map((each) => line(each.kind && valueName("kind", each.kind), quantityText(each)))}
    ${packages > 0 && line("", t("quantity.XPK", { n: decimal(packages) }))}
  `;
}

/** Every field of every item. The totals are sums: the invoice's own total is not part of this table. */
export function GoodsTable({ content, name }) {
  const goods = content.goods.map((item, at) => ({ item, number: at + 1 }));
  const absent = content.envelope_sha256 ? html`<${Confidential} />` : "—";
  const withTotal = (text) => (goods.length > 1 ? text : undefined);
  const sums = valueSums(content.goods).map((each) => html`<div>${money(each)}</div>`);
  const columns = [
    {
      title: t("goods.hs"),
      value: ({ item }) => item.hs,
      cell: ({ item, number }) =>
        html`<div class="goods-code">${goods.length > 1 && html`<span class="muted">${number}.</span>`}<div><${Codes} item=${item} /></div></div>`,
      total: withTotal(t("goods.total")),
    },
    {
      title: t("field.description"),
      value: ({ item }) => item.description,
      cell: ({ item }) => html`<${Description} item=${item} fallback=${absent} />`,
    },
    { title: t("goods.origin"), value: ({ item }) => item.origin && countryName(item.origin) },
    {
      title: t("goods.net"),
      type: "number",
      value: ({ item }) => (item.mass_g ? item.mass_g / 1000 : null),
      cell: ({ item }) => html`<${Measures} item=${item} />`,
      total: withTotal(mass(sumOf(content.goods, (item) => item.mass_g) || undefined) || "—"),
    },
    { title: t("field.packages"), type: "number", value: ({ item }) => item.packages, exportOnly: true },
    {
      title: t("field.value"),
      type: "number",
      value: ({ item }) => item.value && money(item.value),
      sortBy: ({ item }) => item.value?.amount,
      cell: ({ item }) => (item.value ? money(item.value) : absent),
      total: withTotal(sums.length ? sums : absent),
    },
  ];
  return html`<div class="goods-table"><${Table} plain=${goods.length < 10} label=${name} csv=${name} columns=${columns} rows=${goods} pageSize=${PAGE_ITEMS} /></div>`;
}

/** List the files once, since that is logged too. The other side's files may still be on their way. */
const mayListFiles = (caller) => caller.seesAll || caller.isDeclarant;

function useFiles({ ucr, content, attachments }, caller) {
  const hashes = [...new Set([...(content.attachments ?? []), ...attachments])];
  const key = hashes.length && mayListFiles(caller) ? `files/${ucr}/${hashes}` : null;
  const isFinal = ({ state }) => state !== "not_copied";
  const load = async () => {
    const fetchAll = async () =>
      (await get(`${declarationPath(ucr)}/documents`)).files.filter(({ kind }) => kind === "document");
    const known = await cached(`${key}/once`, fetchAll, Infinity);
    return known.every(isFinal) ? known : cached(`${key}/once`, fetchAll, RETRY_MS / 2);
  };
  return useData(key, { load, every_ms: RETRY_MS });
}

function documentName({ kind, number, certificate }) {
  const key = `document.code.${certificate}`;
  return `${hasWord(key) ? t(key) : documentKindName(kind)} ${number}`;
}

/** The documents that a declaration cites, and the files that were attached to it. */
export function Documents({ record, content, caller, title = t("field.documents") }) {
  const { data: files = [], error } = useFiles(record, caller);
  const cited = content.documents ?? [];
  const hashOf = ({ sha256 }) => sha256?.hex ?? sha256;
  // A document names its sealed file, or the readable one if it is sealed itself or was lodged by release 0.3.0.
  const fileOf = (document) =>
    files.find((file) => hashOf(document) && [file.sha256, file.plain_sha256].includes(hashOf(document)));
  const rows = [
    ...cited.map((document) => ({ document, file: fileOf(document) })),
    ...files.filter((file) => !cited.some((document) => fileOf(document) === file)).map((file) => ({ file })),
  ];
  const isConfidential =
    !mayListFiles(caller) && (record.content.attachments?.length > 0 || record.attachments.length > 0);
  // The invoice of an imported sheet has no file of its own, because it is that sheet.
  const original = content.original?.format === "tabular" && fileOf(content.original);
  const withoutFile = (document) => {
    if (isConfidential) return t("documents.confidential");
    if (hashOf(document)) return false;
    return original && document.kind === "invoice" ? t("documents.in_original") : t("documents.no_file");
  };
  const line = ({ document, file }) => html`
    <li>
      <${Icon} name=${file ? "paperclip" : "file-text"} />
      <span>
        <strong>${document ? documentName(document) : (file.name ?? t("documents.file"))}</strong>
        <span class="small muted">
          ${[document && file?.name, file?.size_bytes && fileSize(file.size_bytes), file && !file.current && t("documents.other_version"), !file && withoutFile(document), file && !file.name && word("document.state", file.state)].filter(Boolean).join(" · ")}
        </span>
      </span>
      ${file?.name && html`<${OpenFile} path="${declarationPath(record.ucr)}/documents/${file.sha256}" name=${file.name} mediaType=${file.media_type} />`}
    </li>
  `;
  return html`
    <${Card} class="documents" flush title=${title} count=${rows.length}>
      ${rows.length ? html`<ul class="file-list">${rows.map(line)}</ul>` : !error && html`<p class="card-section muted">${t("documents.none")}</p>`}
      ${error && html`<p class="card-section text-danger">${errorText(error)}</p>`}
      ${files.length > 0 && html`<p class="card-note">${t("documents.logged")}</p>`}
    <//>
  `;
}

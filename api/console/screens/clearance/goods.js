// A declaration's goods, values and files, for its own page and for that of a truck that carries it.

import { cached, useData } from "../../core/data.js";
import { decimal, fileSize, mass, money } from "../../core/format.js";
import { get, ifRefused, subjectPath } from "../../core/gateway.js";
import { hasWord, pair, t, word } from "../../core/i18n.js";
import { errorText } from "../../core/terms.js";
import { Badge, Card, html, Icon, Notice, Table } from "../../ui/index.js";
import { OpenFile } from "../records/files.js";

const RETRY_MS = 3_000;

export const declarationPath = (ucr) => `v1/declarations/${subjectPath(ucr)}`;
export const Confidential = () =>
  html`<span class="muted nowrap"><${Icon} name="lock" /> ${t("declaration.hidden")}</span>`;
const mayOpen = (caller) => caller.isOfficer || caller.isDeclarant;

async function fetchContent({ ucr, content }, caller) {
  let refusal = null;
  if (content.envelope_sha256 && mayOpen(caller)) {
    const opened = await get(`${declarationPath(ucr)}/content`).catch((error) => {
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
 * @returns {{ content: any, isOpened?: boolean, refusal?: any }}
 */
export function useContent(record, caller) {
  const { envelope_sha256: envelope, goods_list: list } = record.content;
  const key = envelope || list ? `content/${record.ucr}/${record.version}/${envelope}/${list?.sha256}` : null;
  const load = () => cached(`${key}/once`, () => fetchContent(record, caller), Infinity);
  const { data, error } = useData(key, { load, every_ms: RETRY_MS });
  return data ?? { content: record.content, refusal: error };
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

// The codes of UN/ECE Recommendation 20 that have a name here.
export const UNITS = ["KGM", "TNE", "LTR", "MTQ", "MTK", "H87", "NPR", "HEA", "XPK"];
const unitKey = (unit) => (unit === "KGM" ? "unit.kg" : `quantity.${unit}`);
export const unitText = (unit) => (hasWord(unitKey(unit)) ? `${t(unitKey(unit), { n: "" }).trim()} (${unit})` : unit);

export function quantityText({ amount, unit }) {
  const key = unitKey(unit);
  return hasWord(key) ? t(key, { n: decimal(amount) }) : `${decimal(amount)} ${unit}`;
}

/** The declaration's own total, or the sum of its items if they share one currency. */
export function totalValue({ value, goods }) {
  if (value) return value;
  const currency = goods[0]?.value?.currency;
  if (!currency || goods.some((each) => each.value?.currency !== currency)) return null;
  return { amount: goods.reduce((sum, each) => sum + each.value.amount, 0), currency };
}

function Codes({ item: { hs, tariff_codes: codes = [] } }) {
  const national = ({ country, code, extension }) =>
    html`<div class="small muted nowrap">${[country, code, extension].filter(Boolean).join(" ")}</div>`;
  return html`<strong class="mono">${hs}</strong>${codes.map(national)}`;
}

export function GoodsTable({ content, name }) {
  const { goods } = content;
  const isSealed = Boolean(content.envelope_sha256);
  const orSealed = (shown) => shown || (isSealed ? html`<${Confidential} />` : "—");
  const total = totalValue(content);
  const withTotal = (text) => (goods.length > 1 ? text : undefined);
  const description = (item) => html`
    ${orSealed(item.description)}
    ${item.specification && html`<div class="small muted">${item.specification}</div>`}
    ${item.dangerous && html`<div><${Badge} tone="danger">${dangerText(item.dangerous)}<//></div>`}
  `;
  const quantities = (item) => html`
    ${mass(item.mass_g) || (!item.quantities && "—")}
    ${item.quantities?.map((each) => html`<div class=${item.mass_g && "small muted"}>${quantityText(each)}</div>`)}
  `;
  const columns = [
    {
      title: t("field.hs"),
      value: ({ hs }) => hs,
      cell: (item) => html`<${Codes} item=${item} />`,
      total: withTotal(t("goods.total")),
    },
    { title: t("field.description"), value: (item) => item.description, cell: description },
    goods.some(({ packages }) => packages) && {
      title: t("field.packages"),
      type: "number",
      value: ({ packages }) => packages,
    },
    {
      title: t("goods.mass"),
      type: "number",
      value: ({ mass_g }) => (mass_g ? mass_g / 1000 : null),
      cell: quantities,
      total: withTotal(mass(goods.reduce((sum, { mass_g }) => sum + (mass_g ?? 0), 0))),
    },
    {
      title: t("field.value"),
      type: "number",
      value: ({ value }) => value && money(value),
      sortBy: ({ value }) => value?.amount,
      cell: ({ value }) => (value ? money(value) : goods.length === 1 ? orSealed(total && money(total)) : "—"),
      total: withTotal(orSealed(total && money(total))),
    },
  ];
  return html`<${Table} plain=${goods.length < 10} label=${name} csv=${name} columns=${columns} rows=${goods} pageSize=${20} />`;
}

/** List the files once, since that is logged too. The other side's files may still be on their way. */
function useFiles({ ucr, content, attachments }, caller) {
  const hashes = [...new Set([...(content.attachments ?? []), ...attachments])];
  const key = hashes.length && (caller.seesAll || caller.isDeclarant) ? `files/${ucr}/${hashes}` : null;
  const isFinal = ({ state }) => state !== "not_copied";
  const load = async () => {
    const fetchAll = async () =>
      (await get(`${declarationPath(ucr)}/documents`)).files.filter(({ kind }) => kind === "document");
    const known = await cached(`${key}/once`, fetchAll, Infinity);
    return known.every(isFinal) ? known : cached(`${key}/once`, fetchAll, RETRY_MS / 2);
  };
  return useData(key, { load, every_ms: RETRY_MS });
}

// Codes of the EAEU's classifier and of UN/EDIFACT for the commonest documents.
const DOCUMENT_CODES = new Map(
  Object.entries({
    "04021": "invoice",
    380: "invoice",
    "03011": "contract",
    "04131": "packing_list",
    271: "packing_list",
    "02015": "cmr",
    730: "cmr",
  }),
);

function documentName({ kind, number, certificate }) {
  const names = [
    certificate,
    DOCUMENT_CODES.get(kind),
    kind
      .toLowerCase()
      .replace(/ certificate$/, "")
      .replaceAll(" ", "_"),
  ];
  const known = names.find((name) => hasWord(`document.code.${name}`));
  return `${known ? t(`document.code.${known}`) : kind} ${number}`;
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
  const line = ({ document, file }) => html`
    <li>
      <${Icon} name=${file ? "paperclip" : "file-text"} />
      <span>
        <strong>${document ? documentName(document) : (file.name ?? t("documents.file"))}</strong>
        <span class="small muted">
          ${[document && file?.name, file?.size_bytes && fileSize(file.size_bytes), file && !file.current && t("documents.other_version"), !file && t("documents.no_file"), file && !file.name && word("document.state", file.state)].filter(Boolean).join(" · ")}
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

// The log, for auditors and customs: by entry, signer, subject and period, and as an archive.

import { preload, useData, useSource } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { get, getAll, health, query as withQuery } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { ASCII_IDENTIFIER, normaliseIdentifier } from "../../core/parse.js";
import { href, navigate, setQuery } from "../../core/router.js";
import { ledgerSubject, plainSubject } from "../../core/signing.js";
import { eventName } from "../../core/terms.js";
import { Button, Card, Empty, html, Loaded, Page, RecordLink, Table } from "../../ui/index.js";
import { PeriodPicker, periodOf, timesOf } from "../../ui/period.js";

const STEP = 200;
// Each request reads a stretch of the log. After this many without a full page, the user decides whether to go on.
const MAX_REQUESTS_PER_STEP = 5;
const CONTRACTS = ["declaration", "escort", "trip", "document", "registry", "governance"];
const SUGGESTED_SIGNERS = 1_000;

async function loadEntries(filter, steps) {
  const rows = [];
  let before;
  for (let asked = 0; before !== null && rows.length < steps * STEP && asked < steps * MAX_REQUESTS_PER_STEP; asked++) {
    const page = await get(withQuery("v1/entries", { ...filter, before, limit: STEP }));
    rows.push(...page.entries);
    before = page.next;
  }
  return { rows, before };
}

function Filters({ query, period }) {
  const signers =
    useData("signers", { load: () => getAll("v1/participants", "participants", {}, SUGGESTED_SIGNERS) }).data ?? [];
  const filter = (name, label, list) => html`
    <input type="search" name=${name} list=${list} defaultValue=${query[name] ?? ""} key=${query[name]} aria-label=${t(label)} placeholder=${t(label)}
      onChange=${({ target }) => setQuery({ [name]: normaliseIdentifier(target.value, ASCII_IDENTIFIER), steps: "" })} />
  `;
  const openEntry = (event) => {
    event.preventDefault();
    const number = normaliseIdentifier(event.target.elements.entry.value, ASCII_IDENTIFIER).replaceAll(",", "");
    if (number) navigate(href("entry", number));
  };
  return html`
    <div class="filters">
      ${filter("signer", "entry.by", "signers")}
      <datalist id="signers">${signers.map(({ id }) => html`<option value=${id} />`)}</datalist>
      ${filter("subject", "log.subject")}
      <select name="kind" aria-label=${t("field.kind")} value=${query.kind ?? ""} onChange=${({ target }) => setQuery({ kind: target.value, steps: "" })}>
        <option value="">${t("log.any_kind")}</option>${CONTRACTS.map((name) => html`<option value=${name}>${t(`log.contract.${name}`)}</option>`)}
      </select>
      <span class="spacer"></span>
      <form class="filters entry-number" onSubmit=${openEntry}>
        <input name="entry" inputmode="numeric" size="12" autocomplete="off" aria-label=${t("log.number")} placeholder=${t("log.number")} />
        <${Button} type="submit">${t("log.open")}<//>
      </form>
    </div>
    <${PeriodPicker} period=${period} unlimited />
  `;
}

/** Return the period and length that an address chooses, and the source of its rows. */
function listOf(query) {
  const period = (query.from || query.to) && periodOf(query, 1);
  const steps = Number(query.steps) || 1;
  const filter = {
    signer: query.signer?.toLowerCase(),
    subject: query.subject && ledgerSubject("equipment", query.subject), // only a plate can be other than ASCII
    with_trips: query.subject && true,
    kind: query.kind,
    ...(period && timesOf(period)),
  };
  const source = { key: withQuery("log", { ...filter, steps }), load: () => loadEntries(filter, steps) };
  return { period, steps, filter, source };
}

export const preloadLog = ({ query }) => preload(listOf(query).source);

export function Log({ query }) {
  const { period, steps, filter, source } = listOf(query);
  const result = useSource(source);
  const columns = [
    {
      title: t("entry"),
      value: ({ index }) => index,
      cell: ({ id, index }) => html`<a class="record-link mono" href=${href("entry", id)}>${decimal(index)}</a>`,
    },
    { title: t("entry.time"), type: "time", value: (row) => row.block_time_ms },
    { title: t("entry.kind"), value: ({ kind }) => eventName(kind) },
    {
      title: t("log.subject"),
      value: ({ kind, subject }) => plainSubject(kind, subject),
      cell: ({ kind, subject }) => html`<${RecordLink} contract=${kind.split(".")[0]} subject=${subject} />`,
    },
    {
      title: t("entry.by"),
      value: ({ signer }) => signer,
      cell: ({ signer }) =>
        html`<a class="entry-link" href=${withQuery(href("log"), { ...query, signer, steps: "" })}>${signer}</a>`,
    },
    { title: "SHA-256", value: ({ id }) => id, exportOnly: true },
  ];
  const loadAll = async () => (await loadEntries(filter, Number.POSITIVE_INFINITY)).rows;
  const list = ({ rows, before }) => {
    const more =
      before !== null &&
      html`<${Button} small data-more onClick=${() => setQuery({ steps: steps + 1 })}>${t("log.earlier", { n: decimal(before) })}<//>`;
    const empty = html`<${Empty} icon="scroll-text" title=${t("log.empty")}>${t("period.advice")}<//>`;
    return html`<${Card} flush><${Table} label=${t("log.title")} csv="log" columns=${columns} rows=${rows} pageSize=${25} rowKey=${({ index }) => index} more=${more} loadAll=${loadAll} empty=${empty} /><//>`;
  };
  const actions = html`
    <${Button} variant="quiet" icon="refresh-cw" onClick=${result.reload}>${t("log.refresh")}<//>
    <${Button} icon="archive" href=${href("archive")}>${t("archive.title")}<//>
  `;
  return html`
    <${Page} title=${t("log.title")} subtitle=${t("log.about", { n: decimal(health.value.status?.final_size ?? 0) })} actions=${actions}>
      <${Filters} query=${query} period=${period || undefined} />
      <${Loaded} result=${result}>${list}<//>
    <//>
  `;
}

// Search by any identifier or open name, or a part of one, however it is spelled. The gateway does the matching.
//
// ## Search
//
// Search finds only records that you may see, and **never searches sealed fields**, such as the consignor and the
// consignee. Look for the enrolled firm instead. Of a declaration, it covers the first 20 names, document numbers and
// descriptions, up to 64 characters of each. It does not cover a separate goods list.
//
// The console shows a participant's name only to those who may read it. Customs and auditors see all enrolled names,
// and agencies see the names of firms. Everybody else sees ids, such as `kz/abai-agro`.

import { useData } from "../../core/data.js";
import { get, query } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { ledgerText } from "../../core/reasons.js";
import { plainSubject } from "../../core/signing.js";
import { Button, Card, Empty, html, Loaded, Page, RecordLink, Status, stateName, Table } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useState } from "../../vendor/hooks.js";
import { kindTitle, useKinds } from "../certificates/kinds.js";
import { HoldDialog } from "../lanes/hold-dialog.js";
import { Holds } from "../lanes/holds.js";

const STEP = 50;
const FIRMS = ["declarant", "carrier"];
const FIRMS_PER_STEP = 5;

/** A page can be short or empty although more follow, if the user may see few of the records. */
async function lookUp(question, wanted) {
  const found = new Map();
  let cursor;
  do {
    const page = await get(query("v1/lookup", { ...question, cursor })).catch((error) => {
      // Text that cannot be an identifier matches nothing; other refusals are shown.
      if (error.status === 400 || error.status === 404) return { found: [] };
      throw error;
    });
    for (const each of page.found) if (!found.has(each.key)) found.set(each.key, each);
    cursor = page.next;
    // While the index is being built, the rest would fail, and hide the truck that has been found.
    if (page.partial && found.size && wanted === STEP) break;
  } while (cursor && found.size < wanted);
  return { rows: [...found.values()], hasMore: Boolean(cursor) };
}

/** A firm's name is often sealed in its declarations, so those are found by the firm that the name finds. */
async function search(text, wanted) {
  const found = await lookUp({ q: text }, wanted);
  const firms = found.rows.filter(({ contract, category }) => contract === "registry" && FIRMS.includes(category));
  const followed = firms.slice(0, (wanted / STEP) * FIRMS_PER_STEP);
  const ofFirms = await Promise.all(followed.map(({ subject }) => lookUp({ participant: subject }, wanted)));
  const all = [found, ...ofFirms];
  const rows = [
    ...Map.groupBy(
      all.flatMap((each) => each.rows),
      ({ key }) => key,
    ).values(),
  ].map(([first]) => first);
  return { rows, hasMore: followed.length < firms.length || all.some(({ hasMore }) => hasMore) };
}

const matchOf = ({ found_by: { kind, identifier } }) => {
  if (kind === "participant") return participantName(identifier);
  return kind === "vehicle" ? vehicleName(identifier) : identifier;
};

const typeOf = ({ contract, category }) =>
  contract === "document" ? kindTitle(category) : word("search.type", contract);

const columns = () => [
  {
    title: t("field.id"),
    value: ({ contract, subject }) => plainSubject(contract, subject),
    cell: ({ contract, subject, title }) =>
      html`<${RecordLink} contract=${contract} subject=${subject}>${contract === "trip" ? plainSubject(contract, subject) : ledgerText(title) || title || subject}<//>
        ${contract === "registry" && title && html`<div class="small muted">${subject}</div>`}`,
  },
  { title: t("field.kind"), value: typeOf },
  {
    title: t("field.state"),
    value: ({ contract, state }) => state && stateName(contract, state),
    cell: ({ contract, state }) => (state ? html`<${Status} of=${contract} state=${state} />` : "—"),
  },
  { title: t("movement.vehicle"), value: ({ vehicle }) => vehicleName(vehicle) },
  { title: t("search.matched"), value: matchOf },
  { title: t("record.changed"), type: "time", value: ({ since_ms }) => since_ms },
];

function Search({ params: [text = ""], caller }) {
  const [wanted, setWanted] = useState(STEP);
  useKinds();
  const result = useData(`search/${wanted}/${text}`, { load: () => search(text, wanted) });
  const table = ({ rows, hasMore }) => html`
    <${Card} flush>
      <${Table} label=${t("search")} csv="search" columns=${columns()} rows=${rows} rowKey=${({ key }) => key}
        loadAll=${async () => (await search(text, Number.POSITIVE_INFINITY)).rows}
        more=${hasMore && html`<${Button} small onClick=${() => setWanted(wanted + STEP)}>${t("record.load_more")}<//>`}
        empty=${html`<${Empty} icon="search" title=${t("search.none", { text })}>${t("search.advice")}<//>`} />
    <//>
  `;
  return html`<${Page} title=${t("search.results", { text })}>${caller.isOfficer && html`<${Holds} text=${text} /><${HoldDialog} />`}<${Loaded} result=${result}>${table}<//><p class="small muted">${t("search.sealed")}</p><//>`;
}

export const screens = { search: Search };

export const navigation = [];

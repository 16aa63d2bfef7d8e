// The registry: who asks for a key, and who is enrolled on either side.

import { preload, useSource } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { getAll, query as withQuery } from "../../core/gateway.js";
import { t, word } from "../../core/i18n.js";
import { matchesFilter, searchKey } from "../../core/parse.js";
import { ledgerText } from "../../core/reasons.js";
import { href, setQuery } from "../../core/router.js";
import { thumbprint } from "../../core/signing.js";
import { Button, Card, Empty, html, Loaded, Notice, Page, RecordLink, Table, Tabs, Time } from "../../ui/index.js";
import { EnrolmentRequests } from "./approval.js";
import { KeyStatus, keyState, rolesOf, TONES } from "./key-states.js";
import { IncompleteTerminals } from "./terminals.js";

const MAX_LISTED = 10_000;
// A firm may be registered without a key, if customs lodges for it.
const NO_KEY = { state: "none" };

/** The key that best describes a participant: the longest valid one, or else the one that changed last. */
function leadingKey({ keys }) {
  const rank = (key) => ({ active: 0, expiring: 1, suspended: 2 })[keyState(key)] ?? 3;
  return keys.toSorted((one, other) => rank(one) - rank(other) || other.since_ms - one.since_ms)[0] ?? NO_KEY;
}

const stateOf = (participant) => keyState(leadingKey(participant));

function Participants({ participants, query, caller }) {
  const text = query.q ?? "";
  const digits = searchKey(text);
  const hasText = ({ id, description, keys }) =>
    matchesFilter(text, [id, description]) ||
    (/^\d{5,}$/.test(digits) && keys.some(({ kid }) => thumbprint(kid).replaceAll(" ", "").includes(digits)));
  const isWanted = (each) =>
    hasText(each) &&
    (!query.role || each.roles.includes(query.role)) &&
    (!query.state || stateOf(each) === query.state);
  const ofSide = (isOwn, all = participants) =>
    all.filter((each) => (each.authority === caller.authority) === isOwn && isWanted(each));
  const isOwn = query.side !== "other";
  const tab = (own, label) => ({
    label: t(label),
    href: withQuery(href("keys"), { ...query, side: own ? "" : "other" }),
    current: own === isOwn,
    count: ofSide(own).length,
  });
  const select = (name, label, values, prefix) => html`
    <select name=${name} aria-label=${t(label)} value=${query[name] ?? ""} onChange=${({ target }) => setQuery({ [name]: target.value })}>
      <option value="">${t(label)}</option>${values.map((value) => html`<option value=${value}>${word(prefix, value)}</option>`)}
    </select>
  `;
  const ends = (row) =>
    ["active", "expiring", "expired"].includes(stateOf(row)) ? leadingKey(row).valid_until_ms : null;
  const columns = [
    {
      title: t("keys.who"),
      value: ({ id }) => id,
      cell: (row) =>
        html`<${RecordLink} contract="registry" subject=${row.id} /><span class="subline">${ledgerText(row.description ?? "") || row.description}</span>`,
    },
    { title: t("field.description"), value: ({ description }) => description, exportOnly: true },
    { title: t("keys.roles"), value: rolesOf },
    {
      title: t("declaration.status"),
      value: (row) => word("key", stateOf(row)),
      cell: (row) => html`<${KeyStatus} state=${stateOf(row)} />`,
    },
    { title: t("column.since"), type: "time", value: (row) => leadingKey(row).since_ms },
    {
      title: t("keys.ends"),
      type: "time",
      value: ends,
      cell: (row) => (stateOf(row) === "active" && !ends(row) ? t("keys.never") : html`<${Time} ms=${ends(row)} />`),
    },
  ];
  return html`
    ${participants.length > MAX_LISTED && html`<${Notice} tone="warning">${t("list.incomplete", { n: decimal(participants.length) })}<//>`}
    <${Tabs} label=${t("network.side")} tabs=${[tab(true, "keys.own_side"), tab(false, "keys.other_side")]} />
    <div class="filters">
      <input type="search" name="filter" value=${query.q ?? ""} aria-label=${t("keys.filter")} placeholder=${t("keys.filter")} onInput=${({ target }) => setQuery({ q: target.value })} />
      ${select("role", "keys.any_role", [...new Set(participants.flatMap(({ roles }) => roles))].sort(), "role")}
      ${select("state", "keys.any_state", Object.keys(TONES), "key")}
    </div>
    <${Card} id="participants" flush>
      <${Table} label=${t("keys.participants")} csv="participants" columns=${columns} rows=${ofSide(isOwn)} pageSize=${25} rowKey=${({ id }) => id}
        more=${participants.length > MAX_LISTED} loadAll=${async () => ofSide(isOwn, await getAll("v1/participants", "participants"))}
        empty=${html`<${Empty} icon="users" title=${t("keys.no_match")} />`} />
    <//>
  `;
}

const PARTICIPANTS = { key: "participants", load: () => getAll("v1/participants", "participants", {}, MAX_LISTED + 1) };

export const preloadKeys = () => preload(PARTICIPANTS);

export function Keys({ query, caller }) {
  const result = useSource(PARTICIPANTS, 15_000);
  const enrol =
    caller.isRegistrar &&
    html`<${Button} variant="primary" icon="user-plus" href=${href("enrol")}>${t("enrol.title")}<//>`;
  return html`
    <${Page} title=${t("keys.title")} subtitle=${!caller.isRegistrar && t("keys.only_registrar")} actions=${enrol}>
      ${caller.isRegistrar && html`<${EnrolmentRequests} /><${IncompleteTerminals} />`}
      <${Loaded} result=${result}>${(participants) => html`<${Participants} participants=${participants} query=${query} caller=${caller} />`}<//>
    <//>
  `;
}

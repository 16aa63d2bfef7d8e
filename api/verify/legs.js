// What is compared between the legs of a journey, read from the proven records of a certificate
// (contracts/proofs/_journey/legs.py, contracts/declaration/_citations.py). Tests compare the two.

import { accountOf } from "./account.js";
import { decode, hex } from "./cbor.js";
import { readRecord } from "./records.js";
import { readTimeline } from "./timeline.js";

const CITATION_KIND = "crossing certificate";
const MAX_RECORD_BYTES = 1024 * 1024;
const HS_DIGITS = 6;
// Positions in a declaration's record (contracts/declaration/record.py).
const HOME_COUNTRY = 5;
const CONTENT = 16;

export const sorted = (names) => [...new Set(names)].sort();
export const numberOf = ({ mrn, ucr }) => `${mrn} ${ucr}`.trim();

function citationsOf(documents) {
  const found = new Map();
  for (const { kind, number, sha256, name = "" } of documents) {
    if (kind !== CITATION_KIND) continue;
    const [mrn, ...rest] = number.split(" ");
    const citation = { mrn, ucr: rest.join(" "), sha256: sha256 ? hex(sha256) : "", ledger: name };
    const key = `${citation.sha256} ${number}`;
    if (!found.has(key)) found.set(key, citation);
  }
  return [...found.values()];
}

const documentsOf = (content) => (content?.get("documents") ?? []).map((each) => Object.fromEntries(each));

// Return what the statements of a valid certificate cite on other ledgers.
export function citedLegs({ statements }) {
  return statements.flatMap(({ statement: { kind, subject, payload } }) => {
    const cited = citationsOf(documentsOf(payload.get("content")));
    if (kind.endsWith(".note") && payload.get("ledger")) {
      const mrn = (payload.get("record") ?? "").replace(/^escort\//, "");
      cited.push({ mrn, ucr: "", sha256: hex(payload.get("sha256") ?? []), ledger: payload.get("ledger") });
    }
    return cited.map((each) => ({ ...each, subject }));
  });
}

// A record has its content as an encoded payload or, if version 2 can hold it, as an array of fields.
function contentOf(fields) {
  if (fields.length > 1) {
    const [, , origin, destination, gross_mass_g, goods, , documents, , , , listed] = fields;
    return {
      origin,
      destination,
      gross_mass_g,
      items: [
        ...goods.map(([hs, description, mass_g]) => [hs, mass_g, description]),
        ...(listed?.[3] ?? []).map((hs) => [hs, 0, ""]),
      ],
      documents: documents.map(([kind, number, sha256]) => ({ kind, number, sha256 })),
    };
  }
  const content = decode(fields[0], MAX_RECORD_BYTES);
  const { origin, destination, gross_mass_g, goods = [], goods_list = new Map() } = Object.fromEntries(content);
  const items = [
    ...goods.map((item) => [item.get("hs"), item.get("mass_g") ?? 0, item.get("description") ?? ""]),
    ...listedCodes(goods_list).map((hs) => [hs, 0, ""]),
  ];
  return { origin, destination, gross_mass_g, items, documents: documentsOf(content) };
}

// Ten digits if one country has them, else six (contracts/declaration/list_summary.py).
function listedCodes(summary) {
  const [countries, common] = [summary.get("tariff_codes"), summary.get("hs") ?? []];
  if (!countries) return common;
  const codes = countries.flatMap((each) => each.get("codes")).map((code) => code.split(".")[0]);
  return sorted([
    ...codes.map((code) => (code.length === 10 && countries.length === 1 ? code : code.slice(0, HS_DIGITS))),
    ...common,
  ]);
}

// Return the tariff code, net mass and description of each item in a declaration's record.
export const itemsOf = (value) => contentOf(decode(value, MAX_RECORD_BYTES)[CONTENT]).items;

// Return when the destination side last got custody, or null if it never had it.
export function crossedAt({ custody, destination }) {
  const isAbroad = (at) => custody[at]?.authority === destination;
  return custody.findLast((_, at) => isAbroad(at) && !isAbroad(at - 1))?.happened_ms ?? null;
}

function declaredGoods(ucr, value) {
  const record = decode(value, MAX_RECORD_BYTES);
  const { items, documents, ...content } = contentOf(record[CONTENT]);
  const codes = items.map(([hs, mass_g]) => [hs.slice(0, HS_DIGITS), mass_g]);
  const net_g = new Map(sorted(codes.map(([code]) => code)).map((code) => [code, 0]));
  for (const [code, mass_g] of codes) net_g.set(code, net_g.get(code) + mass_g);
  for (const [code, mass_g] of codes) if (!mass_g) net_g.set(code, 0);
  return { ucr, home_country: record[HOME_COUNTRY], ...content, net_g, citations: citationsOf(documents) };
}

function transportOf(mrn, value, timeline) {
  const { vehicle, seals } = readRecord(`escort/${mrn}`, value);
  const [masses_g, crossed_g] = [new Map(), new Map()];
  for (const { ucr, status, mass_g, crossed } of accountOf(timeline)) {
    if (status === "returned") continue;
    const left_g = ["destroyed", "missing"].includes(status) ? 0 : mass_g;
    masses_g.set(ucr, (masses_g.get(ucr) ?? 0) + left_g);
    if (crossed && left_g) crossed_g.set(ucr, (crossed_g.get(ucr) ?? 0) + left_g);
  }
  const crossed_ms = crossedAt(timeline);
  return {
    mrn,
    masses_g,
    isLoaded: timeline.milestone !== "planned",
    isSealed: !["planned", "loaded"].includes(timeline.milestone),
    isWeighed: [...timeline.readings, ...timeline.rulings].some(({ goods_g }) => goods_g !== null),
    vehicle,
    trailer: timeline.trailer,
    containers: sorted(timeline.containers),
    seals: sorted(seals?.keys()),
    intactSeals: sorted([...(seals ?? [])].filter(([, state]) => state === "intact").map(([id]) => id)),
    started_ms: timeline.steps.find((step) => step.event === "start" && !step.void)?.happened_ms ?? crossed_ms,
    crossed_ms,
    crossed_g,
    irregularities: timeline.findings.filter(({ verdict }) => !verdict).length + timeline.breaches.length,
  };
}

// Read a leg from a certificate that holds. Its `declarations` have null for those that it does not show.
export function legOf({ mrn, record: [value], genesis, entries, states }) {
  const timeline = readTimeline(value);
  const transport = transportOf(mrn, value, timeline);
  const countryOf = (authority) => genesis.authorities.find(({ name }) => name === authority)?.country ?? "";
  const records = new Map(states);
  const declared = (ucr) => {
    const record = records.get(`declaration/${ucr}`);
    return record ? declaredGoods(ucr, record) : null;
  };
  return {
    genesis: hex(entries[0].raw),
    from: countryOf(timeline?.departure),
    to: countryOf(timeline?.destination),
    transport,
    declarations: new Map(sorted(transport.masses_g.keys()).map((ucr) => [ucr, declared(ucr)])),
  };
}

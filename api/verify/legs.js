// What is compared between the legs of a journey, read from the proven records of a certificate
// (contracts/proofs/journey/legs.py, contracts/declaration/citations.py). Tests compare the two.

import { accountOf, deliveredEarly } from "./account.js";
import { decode, hex } from "./cbor.js";
import { declaredTotals, HS_DIGITS } from "./quantities.js";
import { readRecord } from "./records.js";
import { isAdverse } from "./remarks.js";
import { withExcerpts } from "./standings.js";
import { DEFAULT_PARAMETERS } from "./tables.js";
import { readTimeline } from "./timeline.js";

const CITATION_KIND = "crossing certificate";
const MAX_RECORD_BYTES = 1024 * 1024;
// Positions in a declaration's record (contracts/declaration/record.py).
const [VERSION, HOME_COUNTRY, LODGED_MS, CONTENT, MOVEMENTS_OPEN, EXITS, EXTENSION] = [3, 5, 10, 16, 24, 25, 28];

export const sorted = (names) => [...new Set(names)].sort();
export const sum = (numbers) => [...numbers].reduce((total, each) => total + each, 0);
// The product of two masses in grams can exceed 2^53.
export const share = (mass_g, part_g, whole_g) => Number((BigInt(mass_g) * BigInt(part_g)) / BigInt(whole_g));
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
export function contentOf(fields) {
  if (fields.length > 1) {
    const [, , origin, destination, gross_mass_g, goods, , documents, , , , listed] = fields;
    return {
      origin,
      destination,
      gross_mass_g,
      items: [
        ...goods.map(([hs, description, mass_g, packages]) => ({ hs, description, mass_g, packages })),
        ...(listed?.[3] ?? []).map((hs) => ({ hs })),
      ],
      documents: documents.map(([kind, number, sha256]) => ({ kind, number, sha256 })),
    };
  }
  const content = decode(fields[0], MAX_RECORD_BYTES);
  const {
    origin,
    destination,
    gross_mass_g,
    packages,
    goods = [],
    goods_list = new Map(),
  } = Object.fromEntries(content);
  const items = [...goods.map((item) => Object.fromEntries(item)), ...listedCodes(goods_list).map((hs) => ({ hs }))];
  const listed = goods_list.get("quantities");
  return { origin, destination, gross_mass_g, packages, items, listed, documents: documentsOf(content) };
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

// Return when the destination side last got custody, or null if it never had it.
export const lastHandover = ({ custody, destination }) =>
  custody.findLast(({ authority }, at) => authority === destination && custody[at - 1]?.authority !== destination);

export function crossedAt(timeline) {
  const { custody, destination, rulings } = timeline;
  const handover = lastHandover(timeline);
  if (!handover) return null;
  // Both sides may since have ruled that the goods never left.
  const isAnnulled = rulings.some((each) => each.result === "departing" && each.recorded_ms >= handover.recorded_ms);
  const isAtHome = custody.at(-1).authority !== destination && !accountOf(timeline).some(({ crossed }) => crossed);
  return isAnnulled && isAtHome ? null : handover.happened_ms;
}

function declaredGoods(genesis, ucr, value) {
  const record = decode(value, MAX_RECORD_BYTES);
  const { origin, destination, gross_mass_g, packages, items, listed, documents } = contentOf(record[CONTENT]);
  const [underWay = [], gone = []] = record[EXTENSION]?.[0] ?? [];
  // The sum of only some items would look like a shortfall.
  const ofItems = items.map((item) => item.packages);
  return {
    ...{ genesis, ucr, origin, destination, gross_mass_g },
    key: `${genesis} ${ucr}`,
    route: `${origin}-${destination}`,
    home_country: record[HOME_COUNTRY],
    totals: declaredTotals(items, listed),
    packages: packages || (ofItems.every(Boolean) ? sum(ofItems) : 0),
    citations: citationsOf(documents),
    version: record[VERSION],
    lodged_ms: record[LODGED_MS],
    movements: [...gone, ...underWay].map(([mrn]) => mrn),
    // An excerpt of the record only counts them.
    unnamed_movements: record[EXTENSION]?.[0] ? 0 : record[MOVEMENTS_OPEN] + record[EXITS],
  };
}

// Divide between the declarations aboard what the last undisputed or confirmed weighing lacks of their count.
function lostSinceCount({ lots, measures, supplement }) {
  const removed = (ucr) => supplement.removed.filter((each) => each.ucr === ucr && each.abroad);
  const aboard = lots
    .filter(({ place }) => place === "aboard")
    .map(({ ucr, mass_g }) => [ucr, mass_g - sum(removed(ucr).map((each) => each.mass_g))]);
  const counted_g = sum(aboard.map(([, mass_g]) => mass_g));
  const measure = measures.find(({ unit }) => unit === "g");
  if (!measure || counted_g <= Math.max(0, measure.latest)) {
    // From `escort` 6, the account has those losses.
    const losses = (ucr) => removed(ucr).filter(({ fate }) => fate === "lost");
    return new Map(lots.map(({ ucr }) => [ucr, sum(losses(ucr).map(({ mass_g }) => mass_g))]));
  }
  return new Map(aboard.map(([ucr, mass_g]) => [ucr, share(mass_g, counted_g - measure.latest, counted_g)]));
}

function transportOf(mrn, value, timeline) {
  const { vehicle, seals } = readRecord(`escort/${mrn}`, value);
  const [masses_g, crossed_g] = [new Map(), new Map()];
  for (const { ucr, status, mass_g, crossed } of accountOf(timeline, "destroyed")) {
    if (status === "returned") continue;
    const isGone = ["destroyed", "seized", "missing"].includes(status) || (status === "lost" && !crossed);
    const left_g = isGone ? 0 : mass_g;
    masses_g.set(ucr, (masses_g.get(ucr) ?? 0) + left_g);
    if (crossed && left_g) crossed_g.set(ucr, (crossed_g.get(ucr) ?? 0) + left_g);
  }
  const crossed_ms = crossedAt(timeline);
  const lost_g = lostSinceCount(timeline);
  const wasForwarded = timeline.steps.some((step) => step.what === "forwarded" && !step.void);
  const gone_g = (ucr) => (lost_g.get(ucr) ?? 0) + (wasForwarded ? deliveredEarly(timeline, ucr) : 0);
  const weighing = timeline.readings.findLast(({ mass_g, goods_g }) => mass_g && goods_g !== null);
  const containers = sorted(timeline.containers);
  return {
    mrn,
    masses_g,
    isLoaded: timeline.milestone !== "planned",
    isSealed: !["planned", "loaded"].includes(timeline.milestone),
    isWeighed: [...timeline.readings, ...timeline.rulings].some(({ goods_g }) => goods_g !== null),
    isForwarded: timeline.steps.some((step) => step.what === "forwarded" && !step.void),
    vehicle,
    trailer: timeline.trailer,
    containers,
    loadSpace: containers.join(" ") || timeline.trailer || vehicle,
    seals: sorted(seals?.keys()),
    intactSeals: sorted([...(seals ?? [])].filter(([, state]) => state === "intact").map(([id]) => id)),
    started_ms: timeline.steps.find((step) => step.event === "start" && !step.void)?.happened_ms ?? crossed_ms,
    crossed_ms,
    crossed_g,
    arrived_g: new Map([...crossed_g].map(([ucr, mass_g]) => [ucr, Math.max(0, mass_g - gone_g(ucr))])),
    tare_g: weighing ? weighing.mass_g - weighing.goods_g : 0,
  };
}

// Read a leg from a certificate that holds, and its assessment.
// Its `declarations` have null for those that it does not show.
export function legOf({ mrn, record: [value], genesis, entries, states }, { as_of_ms, remarks }) {
  const founding = hex(entries[0].raw);
  const timeline = readTimeline(value);
  const transport = transportOf(mrn, value, timeline);
  const countryOf = (authority) => genesis.authorities.find(({ name }) => name === authority)?.country ?? "";
  const records = withExcerpts(mrn, timeline?.declarations ?? [], states);
  const declared = (ucr) => {
    const record = records.get(`declaration/${ucr}`);
    return record ? declaredGoods(founding, ucr, record) : null;
  };
  const tolerance = ["mass_tolerance_permille", "mass_tolerance_g", "goods_tolerances"].map((name) => [
    name,
    genesis.parameters.get(name) ?? DEFAULT_PARAMETERS[name],
  ]);
  return {
    genesis: founding,
    movement: `${founding} ${mrn}`,
    // A certificate with its movement's record has the last block of its checkpoint.
    tree_size: Number(entries.findLast(({ block }) => block).index) + 1,
    as_of_ms,
    tolerance: Object.fromEntries(tolerance),
    adverse: remarks.filter((each) => isAdverse(each) && !each.resolved).length,
    from: countryOf(timeline?.departure),
    to: countryOf(timeline?.destination),
    transport,
    declarations: new Map(sorted(transport.masses_g.keys()).map((ucr) => [ucr, declared(ucr)])),
  };
}

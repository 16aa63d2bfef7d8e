// What a person first asks about a crossing: the truck, its goods, its way and when it crossed
// (contracts/proofs/assessment/certificate.py). Tests compare the two.

import { accountOf, deliveredEarly } from "./account.js";
import { readDeclaration } from "./export_facts.js";
import { importFacts, importLine, isForDisposal } from "./imports.js";
import { crossedAt } from "./legs.js";
import { DISPLAY, truckKey } from "./standing_rows.js";
import { concerns, StoredStandings } from "./standings.js";
import { DEFAULT_PARAMETERS, PILOT_POSTS, PLACES, STANDING_ROWS } from "./tables.js";
import { named } from "./timeline.js";

/** The carrier's own reference in a request's id, as in `contracts/kernel/trip_references.py`. */
const referenceOf = (request) => request.replace(/^[A-Z2-7]{7}--(?=.)/, "");

const MAX_ITEMS_NAMED = 3;
const MAX_DESCRIPTION_CHARS = 80;

// `declarations` maps each UCR to its record, or to null.
export function overviewOf(genesis, movement, declarations, states) {
  const masses_g = new Map();
  // Before `escort` 4, the record has no account of the goods.
  for (const { ucr, status, mass_g, undeclared } of movement.timeline ? accountOf(movement.timeline) : [])
    if (status !== "returned") {
      const isGone = undeclared || ["destroyed", "seized", "lost", "missing"].includes(status);
      masses_g.set(ucr, (masses_g.get(ucr) ?? 0) + (isGone ? 0 : mass_g));
    }
  const crossed_ms = movement.timeline ? crossedAt(movement.timeline) : movement.handed_over_ms;
  const corridor = corridorOf(genesis.parameters);
  return {
    mrn: movement.mrn,
    vehicle: vehicleAt(movement, crossed_ms),
    carrier: movement.carrier,
    goods: [...declarations].map(([ucr, value]) =>
      goodsOf(
        ucr,
        masses_g.get(ucr) ?? null,
        displaysOf(ucr, value, movement.mrn, states),
        codesOf(movement.timeline, ucr),
      ),
    ),
    exit_post: placeOf(corridor, movement.exit_post),
    entry_post: placeOf(corridor, movement.entry_post),
    crossed_ms,
    is_closed: movement.state === "discharged" && movement.isAbroad,
    masses_g: movement.timeline ? massesOf(movement.timeline) : {},
    onward_country: onwardCountry(movement),
    request: referenceOf(movement.timeline?.supplement?.request ?? "") || null,
  };
}

// A ruling voids the step, but leaves it in the extension.
function onwardCountry({ timeline, extension }) {
  const steps = (timeline?.steps ?? []).filter((step) => step.what === "forwarded");
  const isVoid = steps.length > 0 && steps.every((step) => step.void);
  return isVoid ? null : (extension.onward?.[0] ?? null);
}

function massesOf(timeline) {
  const found = Object.fromEntries(PLACES.map((place) => [place, 0]));
  for (const { status, mass_g } of accountOf(timeline)) found[status] += mass_g;
  if (timeline.phase === "returning") {
    found.sent_back = timeline.lots.reduce((rest_g, { ucr }) => rest_g - deliveredEarly(timeline, ucr), found.crossed);
    found.crossed -= found.sent_back;
  }
  return Object.fromEntries(Object.entries(found).filter(([, mass_g]) => mass_g > 0));
}

// Return the tariff codes that were loaded of a declaration, if somebody named them.
function codesOf(timeline, ucr) {
  const { items = [], removed = [] } = timeline?.supplement ?? {};
  const codes = (rows) => rows.filter((each) => each.ucr === ucr && each.hs).map(({ hs }) => hs);
  return codes(items).length ? codes([...items, ...removed]) : [];
}

// Return the vehicle that crossed, although another may have taken the goods on.
function vehicleAt({ timeline, vehicle }, crossed_ms) {
  const later = (timeline?.amendments ?? []).filter(
    ({ happened_ms }) => crossed_ms !== null && happened_ms > crossed_ms,
  );
  return later.flatMap(({ changes }) => changes).find(([name]) => name === "vehicle")?.[1] ?? vehicle;
}

export function itemName(description, code) {
  const chars = [...description];
  const short =
    chars.length > MAX_DESCRIPTION_CHARS ? `${chars.slice(0, MAX_DESCRIPTION_CHARS - 1).join("")}…` : description;
  return short ? `${short} (HS ${code})` : `HS ${code}`;
}

// Return what is printed of an export for this truck, as display rows. The first has what every truck gets.
function displaysOf(ucr, value, mrn, states) {
  if (!value) {
    // Unless the absence of the truck's own row is proven, the line on the imports could omit a refusal.
    const [forAll, own] = states.has(truckKey(mrn, ucr, DISPLAY)) ? new StoredStandings(states).displays(ucr, mrn) : [];
    return forAll ? [forAll, own].filter(Boolean) : [];
  }
  const record = readDeclaration(value);
  const { items, gross_mass_g } = record.content;
  const display = {
    ...{ number: record.number, gross_mass_g },
    facts: [...importFacts(record)].filter(concerns(mrn)),
    is_for_disposal: isForDisposal(record, mrn),
    items: items.map(({ hs, description = "" }) => [hs, description]),
    imports: importLine(record),
  };
  return [display];
}

function goodsOf(ucr, mass_g, displays, codes) {
  const { items: declared = [], number = "", gross_mass_g: declared_g = null } = displays[0] ?? {};
  const loaded = declared.filter(([code]) => codes.some((hs) => code.startsWith(hs) || hs.startsWith(code)));
  const all = loaded.length ? loaded : declared;
  const items = all.slice(0, MAX_ITEMS_NAMED).map(([code, description]) => itemName(description, code));
  const imported = displays.length ? importStatus(displays) : null;
  return { ucr, mass_g, items, more_items: all.length - items.length, declared_g, imported, number };
}

function importStatus(displays) {
  const disposals = displays.map((each) => each.is_for_disposal).filter((each) => each !== null);
  const figures = displays
    .flatMap(({ facts }) => facts)
    .filter(({ topic }) => ["figures", "import_total"].includes(topic));
  return {
    ...named(STANDING_ROWS.import_line, displays[0].imports),
    is_refused: disposals.length > 0,
    differences: [...new Set(figures.map(({ value }) => value))].sort(),
    is_for_disposal: disposals.includes(true),
  };
}

// Return the posts and zones of a ledger's founding (contracts/corridors/in_force.py).
function corridorOf(parameters) {
  const [text, codes, zones] = ["corridor", "posts", "zones"].map(
    (name) => parameters.get(name) ?? DEFAULT_PARAMETERS[name],
  );
  if (text !== DEFAULT_PARAMETERS.corridor) return JSON.parse(text);
  return {
    posts: PILOT_POSTS.filter(({ code }) => codes.split(" ").includes(code)),
    countries: zones.split(" ").map((zone) => ({
      code: zone.slice(0, 2),
      utc_offset_min: (zone[2] === "-" ? -1 : 1) * (60 * Number(zone.slice(3, 5)) + Number(zone.slice(5))),
    })),
  };
}

function placeOf({ posts, countries }, place) {
  const [code] = place.split("@");
  return {
    code,
    names: posts.find((each) => each.code === code)?.names ?? {},
    utc_offset_min: countries.find((each) => each.code === code.slice(0, 2))?.utc_offset_min ?? null,
  };
}

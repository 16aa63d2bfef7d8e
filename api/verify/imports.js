// Judges a truck by the imports of its export (contracts/escort/summary/imports.py and
// contracts/declaration/import_coverage.py). Tests compare the two.

import { share, sum } from "./legs.js";
import { declaredTotals, KILOGRAM } from "./quantities.js";
import { classified, isFarBeyond, notShown } from "./remarks.js";
import { HEADING_DIGITS, MAX_IMPORTS, MAX_IMPORTS_KEPT, RELEASED_STATES } from "./tables.js";

const headingOf = (code) => code.slice(0, HEADING_DIGITS);
const isReleased = ({ state }) => RELEASED_STATES.includes(state);
const statesEveryMass = ({ items }) => items.length > 0 && items.every(({ mass_g }) => mass_g);
const massOf = ({ items }) => sum(items.map(({ mass_g }) => mass_g));

export const isLot = ({ trucks, content, shipped_g }) => trucks > 1 || isFarBeyond(content.gross_mass_g, shipped_g);

// Return the export's net mass by heading, or null unless all its goods have one.
function exportedMasses({ content }) {
  const masses_g = new Map();
  for (const [code, quantities] of declaredTotals(content.items, content.listed)) {
    const mass_g = Number((quantities.get(KILOGRAM) ?? 0n) / 1000n);
    if (!mass_g) return null;
    masses_g.set(headingOf(code), (masses_g.get(headingOf(code)) ?? 0) + mass_g);
  }
  return masses_g.size ? masses_g : null;
}

function isWhollyReleased(record) {
  const { trucks, shipped_g, content, imports } = record;
  const left_g = exportedMasses(record);
  if (left_g === null) return false;
  const declared_g = record.version > 1 && trucks > 1 ? sum(left_g.values()) : content.gross_mass_g;
  const hasSurplusTruck = 2 * (shipped_g - declared_g) > record.lightest_g;
  const lists = imports.filter(isReleased).map(({ movements }) => movements);
  const leavesOutATruck = lists.every(Boolean) && new Set(lists.flat()).size < trucks;
  if (hasSurplusTruck || leavesOutATruck) return false;
  for (const { hs, mass_g } of imports.filter(isReleased).flatMap(({ items }) => items))
    left_g.set(headingOf(hs), (left_g.get(headingOf(hs)) ?? 0) - mass_g);
  return [...left_g.values()].every((mass_g) => mass_g <= 0);
}

function mayBeReleasedSince(record, cancelled) {
  const released = record.imports.filter(isReleased);
  if (released.every(({ since_ms }) => since_ms < cancelled.since_ms)) return false;
  const hasMasses = released.every(statesEveryMass);
  return !hasMasses || exportedMasses(record) === null;
}

// Yield the remarks on the imports that may concern a truck, or on all of them if `mrn` is null.
export function* ofImports(record, mrn) {
  const { imports, hasEveryImport, ucr } = record;
  const relevant = imports.filter(({ movements }) => mrn === null || !movements?.length || movements.includes(mrn));
  const isCovered = isWhollyReleased(record);
  for (const declared of relevant) yield* ofState(record, declared, mrn, isCovered);
  yield* ofFigures(record, relevant);
  const isIncomplete = imports.length >= MAX_IMPORTS_KEPT || (imports.length >= MAX_IMPORTS && !hasEveryImport);
  if (isIncomplete && !isCovered) yield* notShown("imports", ucr);
}

// Return whether a refused truck has not been released under that number since, or null if the record cannot tell.
function isStillRefused(record, { number }, mrn) {
  const namesakes = record.imports.filter((each) => each.number === number);
  const latest = namesakes.at(-1);
  if (!latest.follows_refusal || !isReleased(latest)) return true;
  const released = latest.movements ?? [...new Set(namesakes.flatMap((each) => each.movements ?? []))];
  const isUnclear = latest.movements === null && released.length > 1;
  if (isUnclear || !released.includes(mrn)) return true;
  const isPart = isPartOfLoad(record, latest, released, mrn);
  return isPart === false && mayBeForAnotherTruck(record, latest) ? null : isPart;
}

// A number can go to any truck of a lot, and their loads are often alike, so figures identify none of them.
function mayBeForAnotherTruck(record, release) {
  return release.movements === null && isLot(record) && !isWhollyReleased(record);
}

// Return whether an import, with this truck's other releases, states far less than its net mass.
// The result is null if the masses cannot tell.
function isPartOfLoad(record, declared, mrns, mrn) {
  if (!massOf(declared)) return false;
  const loads_g = mrns.map((each) => record.loads_g.get(each) ?? 0);
  const own_g = record.loads_g.get(mrn) ?? 0;
  const isAmongThem = (each) => mrns.includes(each);
  const others = record.imports.filter(
    (each) => each !== declared && isReleased(each) && each.movements?.some(isAmongThem),
  );
  const ownReleases = others.filter(({ movements }) => movements.includes(mrn));
  const comparisons = [
    { gross_g: sum(loads_g), releases: others },
    { gross_g: own_g, releases: ownReleases },
  ];
  const own = netMass(record, own_g);
  const evidence = [declared, ...ownReleases];
  if (evidence.every(statesEveryMass) && isFarBeyond(own.least_g, sum(evidence.map(massOf)))) return true;
  let isUnclear = !loads_g.every(Boolean);
  for (const { gross_g, releases } of comparisons) {
    const { expected_g } = netMass(record, gross_g);
    const unshared = releases.filter(({ movements }) => movements.every(isAmongThem));
    const released_g = sum([declared, ...unshared].map(massOf));
    if (isFarBeyond(expected_g, released_g) || 2 * (expected_g - released_g) > own.least_g) isUnclear = true;
  }
  return isUnclear ? null : false;
}

// Return the least net mass of a load and the expected one. Packaging may explain up to half of the latter.
function netMass(record, gross_g) {
  const exported_g = exportedMasses(record);
  if (exported_g === null) return { least_g: Math.floor(gross_g / 2), expected_g: gross_g };
  const net_g = sum(exported_g.values());
  const expected_g = share(gross_g, net_g, record.content.gross_mass_g);
  const packaging_g = record.content.gross_mass_g - net_g;
  const least_g = Math.max(gross_g - packaging_g, Math.floor(expected_g / 2));
  return { least_g: Math.min(least_g, expected_g), expected_g };
}

function ofState(record, declared, mrn, isCovered) {
  const { state, number, movements } = declared;
  const isCancelled = state === "cancelled";
  if (isCancelled && movements !== null) {
    const trucks = movements.filter((each) => mrn === null || each === mrn);
    const answers = trucks.map((each) => isStillRefused(record, declared, each));
    const stands = answers.includes(true);
    if (!stands && answers.includes(null)) return notShown("release", number);
    return classified("import", state, number, { resolved: !stands });
  }
  if (movements !== null || !(isCancelled || state === "under_control")) return classified("import", state, number);
  if (isCancelled && isCovered) return classified("import", state, number, { resolved: true });
  const isOneOfMany = mrn !== null && isLot(record);
  const isUnclear = isOneOfMany || (isCancelled && mayBeReleasedSince(record, declared));
  return classified(isUnclear ? "unassigned_import" : "import", state, number);
}

function* ofFigures({ content, imports, ucr }, relevant) {
  const headings = new Set(content.items.map(({ hs }) => headingOf(hs)));
  const expected = content.gross_mass_g;
  for (const declared of relevant) {
    const others = new Set(declared.items.map(({ hs }) => hs).filter((code) => !headings.has(headingOf(code))));
    if (others.size) yield* classified("figures", "goods", declared.number, { seen: [...others].sort().join(", ") });
    if (isFarBeyond(massOf(declared), expected))
      yield* classified("figures", "mass", declared.number, { expected, seen: massOf(declared) });
  }
  // An import that is too heavy by itself has its own remark, which concerns only its trucks.
  const masses_g = imports.filter(isReleased).map(massOf);
  const seen = sum(masses_g.filter((mass_g) => !isFarBeyond(mass_g, expected)));
  if (isFarBeyond(seen, expected) && relevant.some(isReleased))
    yield* classified("import_total", "mass", ucr, { expected, seen });
}

// Compares the goods that go on from a country with those that arrived
// (contracts/proofs/journey/comparison.py). Tests compare the two.

import { share, sorted, sum } from "./legs.js";
import { addUp, fromMillionths, KILOGRAM } from "./quantities.js";
import { MEASURED_UNITS, TOPICS } from "./tables.js";

/** @type {(kind: string, subject?: string, expected?: number | string, seen?: number | string) => any} */
export const difference = (kind, subject = "", expected = "", seen = "") => ({
  kind,
  subject,
  expected,
  seen,
  harmless: TOPICS.journey.values[kind] === "notice",
});
const listed = (names) => sorted(names).join(", ");
const nameOf = ({ leg, ucr }) => `${leg.transport.mrn} ${ucr}`;
const massOf = ({ leg, ucr }) => leg.transport.arrived_g.get(ucr) ?? 0;
const tareOf = (arrival) => {
  const { tare_g, arrived_g } = arrival.leg.transport;
  return share(tare_g, massOf(arrival), Math.max(1, sum(arrived_g.values())));
};
const totalsOf = (declarations) => addUp(declarations.flatMap(({ totals }) => [...totals]));
const grossOf = (declarations) => sum(declarations.map(({ gross_mass_g }) => gross_mass_g));

// The longest matching code applies, and a load has the smallest tolerance of its codes
// (contracts/kernel/goods_tolerances.py).
function goodsPermille({ goods_tolerances }, codes) {
  const table = new Map(goods_tolerances.split(" ").map((entry) => entry.split(":")));
  const of = (code) => Number(table.get(code) ?? table.get(code.slice(0, 4)) ?? table.get(code.slice(0, 2)) ?? 0);
  return codes.length ? Math.min(...codes.map(of)) : 0;
}

// A scale errs by a share of all that is on it, so give the vehicle's mass if one of the two was weighed.
function massesAgree(tolerance, expected_g, seen_g, codes, tare_g = 0) {
  const ofScale = (Math.max(expected_g, seen_g) + tare_g) * tolerance.mass_tolerance_permille;
  const ofGoods = expected_g * goodsPermille(tolerance, codes);
  return 1000 * Math.abs(seen_g - expected_g) <= Math.max(ofScale, ofGoods, 1000 * tolerance.mass_tolerance_g);
}

// What is counted has no tolerance.
function amountsAgree(tolerance, expected, seen, code, unit) {
  const permille = BigInt(Math.max(tolerance.mass_tolerance_permille, goodsPermille(tolerance, [code])));
  const gap = BigInt(seen > expected ? seen - expected : expected - seen);
  return 1000n * gap <= (MEASURED_UNITS.includes(unit) ? BigInt(expected) * permille : 0n);
}

// Return whether these movements, with this mass, have all goods of a declaration.
export const isWhole = (goods, mass_g, mrns, tolerance) =>
  (10 * mass_g >= 9 * goods.gross_mass_g &&
    goods.movements.every((mrn) => mrns.includes(mrn)) &&
    new Set(mrns).size >= goods.unnamed_movements) ||
  massesAgree(tolerance, goods.gross_mass_g, mass_g, [...goods.totals.keys()]);

// `arrivals` are { leg, ucr }, each once, and `onward` are { goods, transports }. The result has `differences`, each with
// the MRN of its onward truck or "", and `agrees`, which says of each aspect that was compared whether it agrees.
export const compare = (arrivals, onward) => new Comparison(arrivals, onward).run();

class Comparison {
  differences = [];
  agrees = new Map();

  constructor(arrivals, onward) {
    this.arrivals = arrivals;
    this.onward = onward.map(({ goods }) => goods);
    this.tolerance = arrivals[0].leg.tolerance;
    this.arrived_g = sum(arrivals.map(massOf));
    this.tare_g = sum(arrivals.map(tareOf));
    const goodsOf = ({ leg, ucr }) => leg.declarations.get(ucr);
    // Empty unless all of them are shown.
    this.earlier = arrivals.every(goodsOf) ? [...new Set(arrivals.map(goodsOf))] : [];
    this.codes = this.earlier.flatMap(({ totals }) => [...totals.keys()]);
    const hasArrivedWhole = (goods) => {
      const parts = arrivals.filter((each) => goodsOf(each) === goods);
      const mrns = parts.map(({ leg }) => leg.transport.mrn);
      return isWhole(goods, sum(parts.map(massOf)), mrns, this.tolerance);
    };
    this.isWhole = this.earlier.length > 0 && this.earlier.every(hasArrivedWhole);
    this.arriving = trucks(arrivals.map((each) => [each.leg.transport, massOf(each)]));
    this.leaving = trucks(
      onward.flatMap(({ goods, transports }) => transports.map((each) => [each, each.masses_g.get(goods.ucr)])),
    );
    this.isLoaded = onward.every(({ transports }) => transports.length && transports.every((each) => each.isLoaded));
  }

  run() {
    for (const arrival of this.arrivals) this.ofArrival(arrival);
    this.ofGoods();
    this.ofDeclaredMass();
    if (this.leaving.length) {
      const addsUp = this.ofMass();
      this.ofVehicles();
      this.ofSeals(addsUp);
      this.ofTimes();
    }
    return { differences: this.differences, agrees: this.agrees };
  }

  report(found, mrn = "") {
    if (this.differences.every(([known]) => JSON.stringify(known) !== JSON.stringify(found)))
      this.differences.push([found, mrn]);
  }

  check(aspect, agrees, otherwise, mrn = "") {
    this.agrees.set(aspect, agrees && (this.agrees.get(aspect) ?? true));
    if (!agrees) this.report(otherwise, mrn);
  }

  weighingsAgree = (expected_g, seen_g, tare_g) => massesAgree(this.tolerance, expected_g, seen_g, this.codes, tare_g);
  citing = ({ leg, ucr }) =>
    this.onward.filter(({ citations }) => citations.some((each) => each.mrn === leg.transport.mrn && each.ucr === ucr));

  ofArrival(arrival) {
    const { leg, ucr } = arrival;
    const earlier = leg.declarations.get(ucr);
    if (!massOf(arrival)) this.report(difference("not_carried", nameOf(arrival)));
    else if (!earlier) this.report(difference("hidden", ucr));
    for (const { home_country, route } of this.citing(arrival)) {
      if (leg.to !== home_country) this.report(difference("country", "", leg.to, home_country));
      if (earlier && earlier.route !== route) this.report(difference("route", "", earlier.route, route));
    }
    if (!leg.transport.isWeighed) this.report(difference("unweighed", leg.transport.mrn));
  }

  ofGoods() {
    if (!this.earlier.length) return;
    const [before, after] = [totalsOf(this.earlier), totalsOf(this.onward)];
    const [expected, seen] = [listed(before.keys()), listed(after.keys())];
    this.check("goods", expected === seen, difference("goods", "", expected, seen));
    if (expected !== seen || !this.arrived_g) return;
    this.ofNetMasses(before, after);
    this.ofQuantities(before, after);
    this.ofPackages();
  }

  ofNetMasses(before, after) {
    const unknown = [];
    for (const code of sorted(after.keys())) {
      const [expected_g, seen_g] = [before, after].map((each) => Number((each.get(code).get(KILOGRAM) ?? 0n) / 1000n));
      // The items of a declaration that crossed in parts say nothing about one part.
      if (this.isWhole && expected_g && seen_g) {
        const agrees = massesAgree(this.tolerance, expected_g, seen_g, [code]);
        this.check("net_mass", agrees, difference("net_mass", code, expected_g, seen_g));
      } else unknown.push(code);
    }
    // With one code, the gross mass is that code's, and it is compared.
    if (unknown.length && after.size > 1) this.check("net_mass", false, difference("not_compared", listed(unknown)));
  }

  ofQuantities(before, after) {
    const unknown = [];
    for (const code of sorted(after.keys())) {
      for (const unit of sorted(before.get(code).keys()).filter((each) => each !== KILOGRAM)) {
        const [subject, expected, seen] = [`${code} (${unit})`, before.get(code).get(unit), after.get(code).get(unit)];
        if (this.isWhole && seen !== undefined) {
          const found = difference("quantity", subject, fromMillionths(expected), fromMillionths(seen));
          this.check("quantity", amountsAgree(this.tolerance, expected, seen, code, unit), found);
        } else unknown.push(subject);
      }
    }
    if (unknown.length) this.check("quantity", false, difference("quantity_not_compared", listed(unknown)));
  }

  ofPackages() {
    const [before, after] = [this.earlier, this.onward].map((side) => side.map(({ packages }) => packages));
    const [expected, seen] = [String(sum(before)), String(sum(after))];
    if (this.isWhole && [...before, ...after].every(Boolean))
      this.check("packages", expected === seen, difference("packages", "", expected, seen));
    else if (before.some(Boolean)) this.check("packages", false, difference("packages_not_compared"));
  }

  // A declarant may repeat the earlier declarations of a whole load, or declare what it weighed.
  ofDeclaredMass() {
    const declared_g = grossOf(this.onward);
    const agrees =
      this.weighingsAgree(this.arrived_g, declared_g, this.tare_g) ||
      (this.isWhole && massesAgree(this.tolerance, grossOf(this.earlier), declared_g, this.codes));
    this.check("mass", agrees, difference("declared_mass", "", this.arrived_g, declared_g));
    for (const arrival of this.arrivals) {
      const [, ...others] = this.citing(arrival)
        .map(({ ucr }) => ucr)
        .sort();
      if (others.length && !agrees && declared_g > this.arrived_g)
        this.report(difference("cited_twice", nameOf(arrival), "", listed(others)));
    }
  }

  // Compare the weighings, and return whether they add up.
  ofMass() {
    const { arriving, leaving } = this;
    for (const { mrn, isLoaded, isWeighed, masses_g } of leaving) {
      if (isLoaded && !isWeighed) this.report(difference("unweighed", mrn), mrn);
      if (masses_g.size > sum(arriving.map(({ arrived_g }) => arrived_g.size)))
        this.report(difference("merged", "", "", listed(masses_g.keys())), mrn);
    }
    const leaving_g = sum(leaving.map(({ mass_g }) => mass_g));
    const addsUp = this.weighingsAgree(this.arrived_g, leaving_g, this.tare_g);
    if (this.isLoaded) this.check("mass", addsUp, difference("mass", "", this.arrived_g, leaving_g));
    if (leaving.length > arriving.length)
      this.report(difference("split", "", "", listed(leaving.map(({ mrn }) => mrn))));
    else if (leaving.length < arriving.length && addsUp)
      this.report(difference("merged", "", "", listed(this.arrivals.map(nameOf))));
    return addsUp;
  }

  ofVehicles() {
    const [vehicles, trailers, containers] = ["vehicle", "trailer", "containers"].map((name) =>
      [this.arriving, this.leaving].map((side) => listed(side.flatMap((each) => each[name]).filter(Boolean))),
    );
    const [hasSameTrailers, hasSameContainers] = [trailers, containers].map(
      ([one, other]) => one === other && one !== "",
    );
    const kind = hasSameContainers || hasSameTrailers ? "tractor" : "vehicle";
    this.check("vehicle", vehicles[0] === vehicles[1], difference(kind, "", ...vehicles));
    if (hasSameTrailers || (trailers.some(Boolean) && !hasSameContainers))
      this.check("trailer", hasSameTrailers, difference("trailer", "", ...trailers));
    if (containers.some(Boolean))
      this.check("containers", hasSameContainers, difference("containers", "", ...containers));
  }

  // New seals are lawful if customs took the old ones off, or if goods were moved to or from that load space.
  ofSeals(addsUp) {
    const { arriving, leaving } = this;
    const pairs = pairsOf(arriving, leaving);
    const seals = leaving.flatMap((each) => each.seals);
    for (const [at, earlier] of arriving.entries()) {
      const { intactSeals, tare_g } = earlier;
      if (earlier.seals.length && !intactSeals.length) this.check("seals", false, difference("unsealed", earlier.mrn));
      if (!intactSeals.length || !leaving.every(({ isSealed }) => isSealed)) continue;
      const [isKept, later] = [intactSeals.every((seal) => seals.includes(seal)), pairs[at]];
      let kind = "resealed";
      if (later) {
        const isRegrouped =
          addsUp && !this.weighingsAgree(sum(earlier.arrived_g.values()), sum(later.masses_g.values()), tare_g);
        if (earlier.loadSpace === later.loadSpace && !isRegrouped) kind = "seals";
        // In a convoy, nothing moves from one sealed truck to another.
        if (isKept && addsUp && arriving.length === leaving.length && leaving.length > 1) {
          const agrees = this.weighingsAgree(earlier.mass_g, later.mass_g, tare_g);
          this.check("mass", agrees, difference("mass", "", earlier.mass_g, later.mass_g), later.mrn);
        }
      }
      this.check("seals", isKept, difference(kind, "", listed(intactSeals), listed(later?.seals ?? seals)), later?.mrn);
    }
  }

  // The first truck cannot leave before the first has arrived, nor the last before the last.
  ofTimes() {
    const crossed = this.arriving.map(({ crossed_ms }) => crossed_ms).filter((at) => at !== null);
    const started = this.leaving.map(({ started_ms }) => started_ms).filter((at) => at !== null);
    if (!crossed.length || !started.length) return;
    for (const end of started.length === this.leaving.length ? [Math.min, Math.max] : [Math.min])
      this.check("time", end(...crossed) <= end(...started), difference("time", "", end(...crossed), end(...started)));
  }
}

// Return each movement with the `mass_g` of its parts together, sorted by when they crossed.
function trucks(parts) {
  const found = new Map();
  for (const [transport, mass_g] of parts)
    found.set(transport.mrn, { ...transport, mass_g: mass_g + (found.get(transport.mrn)?.mass_g ?? 0) });
  const timeOf = ({ crossed_ms }) => crossed_ms ?? Number.MAX_SAFE_INTEGER;
  return sorted(found.keys())
    .map((mrn) => found.get(mrn))
    .sort((one, other) => timeOf(one) - timeOf(other));
}

// Return for each arriving truck the one that goes on with one of its seals, or else with its load space.
function pairsOf(arriving, leaving) {
  const hasItsSeal = (earlier, later) => earlier.intactSeals.some((seal) => later.seals.includes(seal));
  const hasItsLoadSpace = (earlier, later) => earlier.loadSpace === later.loadSpace;
  const pairs = [];
  for (const matches of [hasItsSeal, hasItsLoadSpace])
    for (const [at, earlier] of arriving.entries())
      pairs[at] ??= leaving.find((each) => !pairs.includes(each) && matches(earlier, each));
  return pairs;
}

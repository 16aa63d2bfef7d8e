// Compares an onward declaration and its truck with the legs that it cites
// (contracts/proofs/_journey/comparison.py). Tests compare the two.

import { sorted } from "./legs.js";

const TOLERANCE_PERMILLE = 5;
const TOLERANCE_G = 50_000;

/** @type {(kind: string, subject?: string, expected?: number | string, seen?: number | string) => any} */
export const difference = (kind, subject = "", expected = "", seen = "") => ({
  kind,
  subject,
  expected,
  seen,
  harmless: kind === "tractor",
});
export const listed = (names) => [...names].sort().join(", ");
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);
const nameOf = ({ leg, ucr }) => `${leg.transport.mrn} ${ucr}`;
const massOf = ({ leg, ucr }) => leg.transport.crossed_g.get(ucr) ?? 0;
const routeOf = ({ origin, destination }) => `${origin}-${destination}`;

function massesAgree(one_g, other_g) {
  const difference_g = Math.abs(one_g - other_g);
  return difference_g <= TOLERANCE_G || 1000 * difference_g <= TOLERANCE_PERMILLE * Math.max(one_g, other_g);
}

// `arrivals` are { leg, ucr, alsoCitedBy }: all that `onward` cites. A leg has one truck.
export function* compare(arrivals, onward, transport) {
  for (const arrival of arrivals) yield* ofArrival(arrival, onward);
  if (arrivals.length > 1) yield difference("merged", "", "", listed(arrivals.map(nameOf)));
  yield* ofGoods(arrivals, onward);
  const arrived_g = sum(arrivals.map(massOf));
  if (!massesAgree(arrived_g, onward.gross_mass_g))
    yield difference("declared_mass", "", arrived_g, onward.gross_mass_g);
  const leaving_g = transport.masses_g.get(onward.ucr);
  if (transport.isLoaded && !massesAgree(arrived_g, leaving_g)) yield difference("mass", "", arrived_g, leaving_g);
  if (transport.isLoaded && !transport.isWeighed) yield difference("unweighed", transport.mrn);
  if (transport.masses_g.size > sum(arrivals.map(({ leg }) => leg.transport.crossed_g.size)))
    yield difference("merged", "", "", listed(transport.masses_g.keys()));
  for (const { leg } of arrivals) yield* ofTransport(leg.transport, transport);
}

export const irregularities = ({ mrn, irregularities: count }) =>
  count ? [difference("irregular", mrn, "", String(count))] : [];

function* ofArrival(arrival, onward) {
  const { leg, ucr, alsoCitedBy } = arrival;
  const earlier = leg.declarations.get(ucr);
  if (!massOf(arrival)) yield difference("not_carried", nameOf(arrival));
  else if (!earlier) yield difference("hidden", ucr);
  if (alsoCitedBy.length) yield difference("cited_twice", nameOf(arrival), "", listed(alsoCitedBy));
  if (leg.to !== onward.home_country) yield difference("country", "", leg.to, onward.home_country);
  if (earlier && routeOf(earlier) !== routeOf(onward)) yield difference("route", "", routeOf(earlier), routeOf(onward));
  if (!leg.transport.isWeighed) yield difference("unweighed", leg.transport.mrn);
  yield* irregularities(leg.transport);
}

function* ofGoods(arrivals, onward) {
  const declared = arrivals.map(({ leg, ucr }) => leg.declarations.get(ucr));
  if (!declared.every(Boolean)) return;
  const codes = listed(sorted(declared.flatMap(({ net_g }) => [...net_g.keys()])));
  if (codes !== listed(onward.net_g.keys())) yield difference("goods", "", codes, listed(onward.net_g.keys()));
  else if (arrivals.length === 1 && massOf(arrivals[0])) yield* ofNetMasses(massOf(arrivals[0]), declared[0], onward);
}

function* ofNetMasses(arrived_g, earlier, onward) {
  // The items of a declaration that crossed in parts say nothing about one truck.
  const isWhole = massesAgree(arrived_g, earlier.gross_mass_g);
  const unknown = [];
  for (const [code, net_g] of onward.net_g) {
    const earlier_g = earlier.net_g.get(code);
    if (!(isWhole && net_g && earlier_g)) unknown.push(code);
    else if (!massesAgree(earlier_g, net_g)) yield difference("net_mass", code, earlier_g, net_g);
  }
  // With one code, the gross mass is that code's, and it is compared.
  if (unknown.length && onward.net_g.size > 1) yield difference("not_compared", listed(unknown));
}

function* ofTransport(earlier, later) {
  const [before, after] = [listed(earlier.containers), listed(later.containers)];
  const hasSameContainers = before !== "" && before === after;
  const hasSameTrailer = earlier.trailer !== "" && earlier.trailer === later.trailer;
  if (earlier.vehicle !== later.vehicle)
    yield difference(hasSameContainers || hasSameTrailer ? "tractor" : "vehicle", "", earlier.vehicle, later.vehicle);
  if (earlier.trailer !== later.trailer && !hasSameContainers)
    yield difference("trailer", "", earlier.trailer, later.trailer);
  if (before !== after) yield difference("containers", "", before, after);
  if (earlier.seals.length && !earlier.intactSeals.length) yield difference("unsealed", earlier.mrn);
  else if (later.isSealed && !earlier.intactSeals.every((id) => later.seals.includes(id)))
    yield difference("seals", "", listed(earlier.intactSeals), listed(later.seals));
  if (earlier.crossed_ms !== null && later.started_ms !== null && later.started_ms < earlier.crossed_ms)
    yield difference("time", "", earlier.crossed_ms, later.started_ms);
}

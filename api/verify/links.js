// Follows the citations between the verified legs of a journey file
// (contracts/proofs/journey/links.py). Tests compare the two.

import { compare, difference, isWhole } from "./comparison.js";
import { numberOf, sum } from "./legs.js";

const shown = (leg) => [...leg.declarations.values()].filter(Boolean);

// Findings are pairs of a leg's position and a difference.
export class Links {
  constructor(checked) {
    this.checked = checked;
    const verified = checked.flatMap(({ leg }, at) => (leg ? [{ ...leg, at }] : []));
    // A leg that was not verified may be the one that cites another, or the truck that is missed.
    this.isKnown = verified.length === checked.length;
    const oldestFirst = [...verified].sort((one, other) => one.tree_size - other.tree_size || other.at - one.at);
    const latest = new Map(oldestFirst.map(({ movement, at }) => [movement, at]));
    this.latest = checked.map(({ leg }, at) => (leg ? latest.get(leg.movement) : at));
    const records = new Map(oldestFirst.flatMap(shown).map((goods) => [goods.key, goods]));
    const updated = ({ declarations }) =>
      new Map([...declarations].map(([ucr, goods]) => [ucr, goods && records.get(goods.key)]));
    // The verified legs that count, each with the latest record of its declarations.
    this.legs = verified
      .filter(({ at }) => this.latest[at] === at)
      .map((leg) => ({ ...leg, declarations: updated(leg) }));
    this.declared = [...new Set(this.legs.flatMap(shown))];
  }

  // Return the position of the certificate that counts for a citation, or undefined.
  positionOf({ mrn, sha256, ledger }) {
    const cited = this.checked.findIndex((each) => each.mrn === mrn && each.sha256 === sha256);
    return this.latest[
      cited >= 0 ? cited : this.checked.findIndex((each) => each.mrn === mrn && each.ledger === ledger)
    ];
  }

  citedLeg = (citation) => this.legs.find(({ at }) => at === this.positionOf(citation));
  carrying = (goods) => this.legs.filter((leg) => shown(leg).includes(goods));

  // Return the absent movements of an onward declaration, with an empty text for any that no file names.
  // Each truck of a first declaration may make its own journey.
  missingTrucks(goods) {
    const { genesis, citations, movements, unnamed_movements } = goods;
    if (!citations.length) return [];
    const absent = movements.filter((mrn) => this.legs.every(({ movement }) => movement !== `${genesis} ${mrn}`));
    const lacksUnnamed = unnamed_movements > new Set(this.carrying(goods).map(({ movement }) => movement)).size;
    return lacksUnnamed ? [...absent, ""] : absent;
  }

  *gaps() {
    for (const [at, { leg, mrn }] of this.checked.entries()) {
      const isSame = (each) => each.leg?.movement === leg.movement && each.leg.tree_size === leg.tree_size;
      if (leg && this.checked.slice(0, at).some(isSame)) yield [at, difference("repeated", mrn)];
    }
    const journey = groups(this.legs, (leg) => this.ties(leg)).find((each) => each.includes(this.legs.at(-1)));
    for (const leg of this.legs) {
      const { mrn, crossed_g } = leg.transport;
      if (!crossed_g.size) yield [leg.at, difference("not_crossed", mrn)];
      if (this.isKnown && !journey.includes(leg)) yield [leg.at, difference("unlinked", mrn)];
      for (const [ucr, goods] of leg.declarations)
        for (const each of goods ? this.gapsOf(leg, goods) : [difference("hidden", ucr)]) yield [leg.at, each];
    }
  }

  // Return what a leg can share with others of its journey: movements and declarations.
  ties(leg) {
    const cited = shown(leg).flatMap(({ citations }) => citations.flatMap((each) => this.citedLeg(each) ?? []));
    return [leg.movement, ...shown(leg), ...cited.map(({ movement }) => movement)];
  }

  *gapsOf({ at, from, to }, goods) {
    const { ucr, citations, origin, destination } = goods;
    if (!citations.length && origin !== from) yield difference("missing_start", ucr, origin, from);
    for (const citation of citations) {
      const cited = this.positionOf(citation);
      if (cited === undefined) yield difference("missing_leg", numberOf(citation));
      else if (this.latest.indexOf(cited) >= at) yield difference("order", numberOf(citation));
    }
    if (!this.isKnown) return;
    for (const mrn of this.missingTrucks(goods))
      yield difference(mrn ? "missing_truck" : "missing_unnamed_truck", ucr, "", mrn);
    const isCited = this.declared.some((each) =>
      each.citations.some((c) => c.ucr === ucr && this.positionOf(c) === at),
    );
    if (!isCited && destination !== to) yield difference("missing_end", ucr, destination, to);
  }

  // Compare the declarations that continue the same earlier ones, and return their legs too.
  comparisons() {
    const arrivalsOf = ({ citations }) => citations.map((each) => ({ leg: this.citedLeg(each), ucr: each.ucr }));
    const citing = this.declared.filter(({ citations }) => citations.length && citations.every(this.citedLeg));
    const earlier = (goods) => arrivalsOf(goods).map(({ leg, ucr }) => `${leg.genesis} ${ucr}`);
    return groups(citing, earlier).map((group) => {
      const cited = new Map(group.flatMap(arrivalsOf).map((each) => [`${each.leg.movement} ${each.ucr}`, each]));
      // The trucks in the file would look like a loss if another one is missing.
      const hasAllTrucks = group.every((goods) => !this.missingTrucks(goods).length);
      const transportsOf = (goods) => (hasAllTrucks ? this.carrying(goods).map(({ transport }) => transport) : []);
      const onward = group.map((goods) => ({ goods, transports: transportsOf(goods) }));
      const legs = this.legs.filter((leg) => shown(leg).some((goods) => group.includes(goods)));
      return { legs, ...compare([...cited.values()], onward) };
    });
  }

  // Yield the differences that need no comparison.
  *ofSingleLegs() {
    for (const { at, transport, adverse } of this.legs)
      if (adverse) yield [at, difference("irregular", transport.mrn, "", String(adverse))];
    for (const goods of this.declared) {
      const legs = this.carrying(goods);
      const crossed_g = sum(legs.map(({ transport }) => transport.crossed_g.get(goods.ucr) ?? 0));
      const mrns = legs.map(({ transport }) => transport.mrn);
      if (crossed_g && !goods.citations.length && !isWhole(goods, crossed_g, mrns, legs[0].tolerance))
        yield [legs[0].at, difference("part", goods.ucr, goods.gross_mass_g, crossed_g)];
      const cited_by_ms = goods.version === 1 ? goods.lodged_ms : Math.max(...legs.map(({ as_of_ms }) => as_of_ms));
      for (const citation of goods.citations) {
        const leg = this.citedLeg(citation);
        const hasCited = this.checked.some(({ sha256, mrn }) => sha256 === citation.sha256 && mrn === citation.mrn);
        if (leg && !hasCited && leg.as_of_ms <= cited_by_ms)
          yield [leg.at, difference(leg.transport.isForwarded ? "predates" : "maybe_older", citation.mrn)];
      }
    }
  }
}

// Group the members that share a tie, directly or through others.
function groups(members, tiesOf) {
  let found = [];
  for (const member of members) {
    const own = tiesOf(member);
    const joined = found.filter(({ ties }) => own.some((tie) => ties.includes(tie)));
    const group = {
      members: [...joined.flatMap((each) => each.members), member],
      ties: [...own, ...joined.flatMap(({ ties }) => ties)],
    };
    found = [...found.filter((each) => !joined.includes(each)), group];
  }
  return found.map((each) => each.members);
}

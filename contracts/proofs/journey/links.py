"""Follows the citations between the verified legs of a journey file. `api/verify/links.js` repeats this module.

The cited hash decides which movement is meant. Without that very file, the ledger's name does: a leg must hold under
every trust file of that name.

### Which certificate counts

A movement can have several certificates, fetched at different times, and the verifier uses the latest one in the
journey file. If even that one is older than the onward declaration, it could hide later events. So unless the file also
has the very certificate that this declaration cites, the leg gets one of these remarks:

- `predates`, for information, if customs have forwarded the goods;
- `maybe_older` otherwise, which counts as not shown. Add the cited file, or fetch a new certificate.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from comity._contracts.declaration.citations import Citation
from comity._contracts.proofs.journey.comparison import (
    Arrival,
    LoadComparison,
    Onward,
    compare,
    irregularities,
    is_whole,
)
from comity._contracts.proofs.journey.differences import Difference
from comity._contracts.proofs.journey.legs import CheckedLeg, DeclaredGoods, Leg

# The position of a leg, from 0, and what was found at it.
Finding = tuple[int, Difference]
# A declaration: the hash of its ledger's genesis record, and its UCR.
_Key = tuple[bytes, str]


class Links:
    """`legs` has the verified legs that count, by position, each with the latest record of its declarations."""

    def __init__(self, checked: Sequence[CheckedLeg]) -> None:
        self._checked = checked
        verified = {at: each.leg for at, each in enumerate(checked) if each.leg is not None}
        # A leg that was not verified may be the one that cites another, or the truck that is missed.
        self._is_known = len(verified) == len(checked)
        oldest_first = sorted(verified.items(), key=lambda each: (each[1].tree_size, -each[0]))
        latest = {leg.movement: at for at, leg in oldest_first}
        self._latest = [latest[each.leg.movement] if each.leg else at for at, each in enumerate(checked)]
        self._goods = {key: goods for _, leg in oldest_first for key, goods in _declarations(leg)}
        self.legs = {at: self._updated(leg) for at, leg in verified.items() if self._latest[at] == at}
        self._carrying: dict[_Key, list[int]] = {}
        for at, leg in self.legs.items():
            for key, _ in _declarations(leg):
                self._carrying.setdefault(key, []).append(at)
        self._cited = {(self.position_of(each), each.ucr) for key in self._carrying for each in self._citations(key)}

    def position_of(self, citation: Citation) -> int | None:
        """Return the position of the certificate that counts for a citation."""
        named = [(at, each) for at, each in enumerate(self._checked) if each.mrn == citation.mrn]
        found = [at for at, each in named if each.sha256 == citation.sha256]
        found += [at for at, each in named if each.ledger == citation.ledger]
        return self._latest[found[0]] if found else None

    def gaps(self) -> Iterator[Finding]:
        """Yield why the legs are not one whole journey."""
        seen: set[Hashable] = set()
        for at, leg in enumerate(each.leg for each in self._checked):
            if leg is not None and (leg.movement, leg.tree_size) in seen:
                yield at, Difference("repeated", leg.transport.mrn)
            seen.add(leg and (leg.movement, leg.tree_size))
        journeys = _groups({at: self._ties(leg) for at, leg in self.legs.items()})
        for at, leg in self.legs.items():
            if not leg.transport.crossed_g:
                yield at, Difference("not_crossed", leg.transport.mrn)
            if self._is_known and not any(at in each and max(self.legs) in each for each in journeys):
                yield at, Difference("unlinked", leg.transport.mrn)
            for ucr, goods in leg.declarations.items():
                found = [Difference("hidden", ucr)] if goods is None else self._gaps_of(at, leg, goods)
                yield from ((at, each) for each in found)

    def comparisons(self) -> Iterator[tuple[list[int], LoadComparison]]:
        """Compare the declarations that continue the same earlier ones, and yield the positions of their legs too."""
        arrivals = {key: found for key in self._carrying if (found := self._arrivals(key))}
        earlier = {key: [(each.leg.genesis_sha256, each.ucr) for each in found] for key, found in arrivals.items()}
        for keys in _groups(earlier):
            cited = [each for key in keys for each in arrivals[key]]
            # The trucks in the file would look like a loss if another one is missing.
            has_all_trucks = not any(map(self._missing_trucks, keys))
            onward = [
                Onward(self._goods[key], [self.legs[at].transport for at in self._carrying[key] if has_all_trucks])
                for key in keys
            ]
            yield sorted(at for key in keys for at in self._carrying[key]), compare(cited, onward)

    def of_single_legs(self) -> Iterator[Finding]:
        """Yield the differences that need no comparison."""
        for at, leg in self.legs.items():
            yield from ((at, each) for each in irregularities(leg))
        for key, positions in self._carrying.items():
            goods, legs = self._goods[key], [self.legs[at] for at in positions]
            crossed_g = sum(each.transport.crossed_g.get(goods.ucr, 0) for each in legs)
            mrns = [each.transport.mrn for each in legs]
            if crossed_g and not goods.citations and not is_whole(goods, crossed_g, mrns, legs[0].tolerance):
                yield positions[0], Difference("part", goods.ucr, goods.gross_mass_g, crossed_g)
            yield from self._substitutes(goods, max(each.as_of_ms for each in legs))

    def _substitutes(self, goods: DeclaredGoods, as_of_ms: int) -> Iterator[Finding]:
        """Yield where a holder may have put an earlier certificate, with better news, in place of the cited one.

        A hash has no date, but the cited file existed when the onward declaration was made. A leg that customs have
        forwarded has ended under the number of an onward declaration, so it lacks at most a later ruling or withdrawal,
        as any certificate may.
        """
        cited_by_ms = goods.lodged_ms if goods.version == 1 else as_of_ms
        for citation in goods.citations:
            at = self.position_of(citation)
            has_cited = any((each.sha256, each.mrn) == (citation.sha256, citation.mrn) for each in self._checked)
            if at in self.legs and not has_cited and self.legs[at].as_of_ms <= cited_by_ms:
                yield (
                    at,
                    Difference("predates" if self.legs[at].transport.is_forwarded else "maybe_older", citation.mrn),
                )

    def _updated(self, leg: Leg) -> Leg:
        latest = {ucr: goods and self._goods[leg.genesis_sha256, ucr] for ucr, goods in leg.declarations.items()}
        return replace(leg, declarations=latest)

    def _citations(self, key: _Key) -> tuple[Citation, ...]:
        return self._goods[key].citations

    def _ties(self, leg: Leg) -> Iterator[Hashable]:
        """Yield what a leg can share with others of its journey: movements and declarations."""
        yield leg.movement
        for key, goods in _declarations(leg):
            yield ("declaration", *key)
            yield from (self.legs[at].movement for at in map(self.position_of, goods.citations) if at in self.legs)

    def _gaps_of(self, at: int, leg: Leg, goods: DeclaredGoods) -> Iterator[Difference]:
        if not goods.citations and goods.origin != leg.from_country:
            yield Difference("missing_start", goods.ucr, goods.origin, leg.from_country)
        for citation in goods.citations:
            cited = self.position_of(citation)
            if cited is None:
                yield Difference("missing_leg", citation.number)
            elif self._latest.index(cited) >= at:
                yield Difference("order", citation.number)
        if self._is_known:
            for mrn in self._missing_trucks((leg.genesis_sha256, goods.ucr)):
                yield Difference("missing_truck" if mrn else "missing_unnamed_truck", goods.ucr, seen=mrn)
            if (at, goods.ucr) not in self._cited and goods.destination != leg.to_country:
                yield Difference("missing_end", goods.ucr, goods.destination, leg.to_country)

    def _missing_trucks(self, key: _Key) -> list[str]:
        """Return the absent movements of an onward declaration, with an empty text for any that no file names.

        Each truck of a first declaration may make its own journey.
        """
        if not self._citations(key):
            return []
        goods, present = self._goods[key], {leg.movement for leg in self.legs.values()}
        lacks_unnamed = goods.unnamed_movements > len({self.legs[at].movement for at in self._carrying.get(key, ())})
        return [*(mrn for mrn in goods.movements if (key[0], mrn) not in present), *[""] * lacks_unnamed]

    def _arrivals(self, key: _Key) -> list[Arrival]:
        """Return all that a declaration cites, or nothing unless all of it is verified."""
        cited = [(self.position_of(each), each.ucr) for each in self._citations(key)]
        found = [Arrival(self.legs[at], ucr) for at, ucr in cited if at in self.legs]
        return found if len(found) == len(cited) else []


def in_order_of_travel(checked: Sequence[CheckedLeg]) -> list[CheckedLeg]:
    """Sort verified legs so that each follows those that it cites, and a movement's certificates by age."""
    links = Links(checked)
    legs = {at: each.leg for at, each in enumerate(checked) if each.leg is not None}
    waiting = sorted(legs, key=lambda at: (legs[at].as_of_ms, legs[at].tree_size, legs[at].sha256))
    cited = {at: {legs[each].movement for each in cited_positions(links, leg).values()} for at, leg in legs.items()}
    ordered = []
    while waiting:
        ready = (at for at in waiting if not any(legs[each].movement in cited[at] for each in waiting))
        # If legs cite each other, no order is right, and the journey will say so.
        waiting.remove(first := next(ready, waiting[0]))
        ordered.append(checked[first])
    return ordered


def cited_positions(links: Links, leg: Leg) -> dict[Citation, int]:
    """Return the citations of one leg that name another leg of the file, each with that leg's position."""
    citations = (each for _, goods in _declarations(leg) for each in goods.citations)
    return {each: at for each in citations if (at := links.position_of(each)) is not None}


def _declarations(leg: Leg) -> Iterator[tuple[_Key, DeclaredGoods]]:
    return (((leg.genesis_sha256, ucr), goods) for ucr, goods in leg.declarations.items() if goods is not None)


def _groups[Member](ties: Mapping[Member, Iterable[Hashable]]) -> list[list[Member]]:
    """Group the members that share a tie, directly or through others."""
    groups: list[tuple[list[Member], set[Hashable]]] = []
    for member, own in ties.items():
        shared = set(own)
        joined = [each for each in groups if each[1] & shared]
        groups = [each for each in groups if not each[1] & shared]
        members = [*(each for earlier, _ in joined for each in earlier), member]
        groups.append((members, shared.union(*(each for _, each in joined))))
    return [members for members, _ in groups]

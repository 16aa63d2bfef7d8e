"""Verifies a journey file offline: each leg under its own ledger's trust file, then the links, then the differences.

A journey holds only if every leg holds, the legs lead from the country of dispatch to that of destination, and
nothing differs between them. Invalid input never raises an exception. `api/verify/journey.js` repeats this module.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from comity.contracts.declaration._citations import Citation
from comity.contracts.proofs._assessment.result import NOT_AUTHENTIC, Assessment, worst_first
from comity.contracts.proofs._assessment.table import classified
from comity.contracts.proofs._journey.comparison import Arrival, Difference, compare, irregularities
from comity.contracts.proofs._journey.file import parse_journey
from comity.contracts.proofs._journey.legs import FAILS, HOLDS, CheckedLeg, DeclaredGoods, Leg, by_ledger, check_leg
from comity.contracts.proofs.verifier_types import CheckList, Context, Verification
from comity.ledger.errors import Malformed

NOT_CHECKED = (
    "that no declaration outside this file cites the same goods: the gateways of the next ledger check that",
    "what happened between two legs: no ledger records it",
)
RESULTS = {
    "holds": "every leg holds, and nothing differs between them",
    "fails": "a leg does not hold",
    "not_checked": "a leg could not be checked",
    "incomplete": "every leg holds, but they are not one whole journey",
    "differs": "every leg holds, but there are differences",
    "not_compared": "every leg holds, but not everything could be compared",
}
# The position of a leg, from 0, and what was found at it.
Finding = tuple[int, Difference]


@dataclass(frozen=True, slots=True)
class JourneyReport:
    """The legs in the order of the file. `gaps` say why they are not one whole journey."""

    legs: tuple[CheckedLeg, ...]
    gaps: tuple[Finding, ...]
    differences: tuple[Finding, ...]

    @property
    def result(self) -> str:
        """One of `RESULTS`."""
        verdicts = {each.verdict for each in self.legs}
        if verdicts != {HOLDS}:
            return "fails" if FAILS in verdicts else "not_checked"
        if self.gaps:
            return "incomplete"
        found = [each for _, each in self.differences if not each.is_harmless]
        if not found:
            return "holds"
        return "not_compared" if all(each.is_uncompared for each in found) else "differs"

    @property
    def assessment(self) -> Assessment:
        """The union of the legs' own assessments, with the gaps and the differences between the legs."""
        legs = [each.verification.assessment for each in self.legs if each.verification]
        if len(legs) < len(self.legs):
            return NOT_AUTHENTIC
        remarks = [replace(each, leg=number) for number, leg in enumerate(legs, 1) for each in leg.remarks]
        for at, each in (*self.gaps, *self.differences):
            remarks += classified(
                "journey", each.kind, each.subject, expected=each.expected, seen=each.seen, leg=at + 1
            )
        is_compared = all(leg.comparisons for leg in legs)
        return Assessment(
            authentic=True,
            remarks=worst_first(remarks),
            as_of_ms=min(leg.as_of_ms or 0 for leg in legs),
            signers=tuple(dict.fromkeys(name for leg in legs for name in leg.signers)),
            crossings=tuple(each for leg in legs for each in leg.crossings),
            comparisons=tuple(each for leg in legs for each in leg.comparisons) if is_compared else (),
        )

    @property
    def countries(self) -> str:
        """The verified borders, such as `CN-KZ, KZ-AZ`."""
        return ", ".join(f"{each.leg.from_country}-{each.leg.to_country}" if each.leg else "?" for each in self.legs)


def check_journey(
    certificates: Sequence[bytes], policies: Sequence[bytes], context: Context | None = None
) -> JourneyReport:
    """Check the certificates of a journey. Raises Malformed only if a trust file is invalid."""
    trusted = by_ledger(policies)
    return link([check_leg(raw, trusted, context) for raw in certificates])


def link(checked: Sequence[CheckedLeg]) -> JourneyReport:
    """Follow the citations between legs that have been verified one by one."""
    links = _Links(checked)
    gaps = [(at, each) for at, leg in links.legs.items() for each in links.gaps(at, leg)]
    differences = [(at, each) for at, leg in links.legs.items() for each in links.differences(at, leg)]
    return JourneyReport(tuple(checked), tuple(dict.fromkeys(gaps)), tuple(dict.fromkeys(differences)))


def in_order_of_travel(checked: Sequence[CheckedLeg]) -> list[CheckedLeg]:
    """Sort legs so that each follows those that it cites. Citations are hashes, so they have no cycles."""
    waiting, ordered = {each.sha256: each for each in checked}, []
    while waiting:
        first = next(each for each in waiting.values() if not any(c.sha256 in waiting for _, c in _citations(each.leg)))
        ordered.append(waiting.pop(first.sha256))
    return ordered


def cited_positions(checked: Sequence[CheckedLeg], at: int) -> dict[Citation, int]:
    """Return the citations of one leg that name another leg of the file, each with that leg's position."""
    links = _Links(checked)
    return {each: cited for _, each in _citations(checked[at].leg) if (cited := links.position_of(each)) is not None}


def _citations(leg: Leg | None) -> Iterator[tuple[DeclaredGoods, Citation]]:
    for goods in filter(None, leg.declarations.values()) if leg else ():
        yield from ((goods, each) for each in goods.citations)


class _Links:
    def __init__(self, checked: Sequence[CheckedLeg]) -> None:
        self._checked = checked
        self.legs = {at: each.leg for at, each in enumerate(checked) if each.leg is not None}
        self._positions = {each.sha256: at for at, each in reversed(list(enumerate(checked)))}
        # The declarations that cite each leg's goods, with the positions of their own legs.
        self._citing: dict[tuple[int, str], list[tuple[int, str]]] = {}
        for at, leg in self.legs.items():
            for goods, citation in _citations(leg):
                if (cited := self.position_of(citation)) is not None:
                    self._citing.setdefault((cited, citation.ucr), []).append((at, goods.ucr))
        self._cited = {at for at, _ in self._citing}

    def position_of(self, citation: Citation) -> int | None:
        at = self._positions.get(citation.sha256)
        return at if at is not None and self._checked[at].mrn == citation.mrn else None

    def gaps(self, at: int, leg: Leg) -> Iterator[Difference]:
        mrn = leg.transport.mrn
        earlier = (each for position, each in self.legs.items() if position < at)
        if any((each.genesis_sha256, each.transport.mrn) == (leg.genesis_sha256, mrn) for each in earlier):
            yield Difference("repeated", mrn)
            return
        if not leg.transport.crossed_g:
            yield Difference("not_crossed", mrn)
        # A leg that was not verified may be the one that cites this one.
        is_known = len(self.legs) == len(self._checked)
        if is_known and at not in self._cited and at < len(self._checked) - 1:
            yield Difference("unlinked", mrn)
        for ucr, goods in leg.declarations.items():
            if goods is None:
                yield Difference("hidden", ucr)
                continue
            if not goods.citations and goods.origin != leg.from_country:
                yield Difference("missing_start", ucr, goods.origin, leg.from_country)
            for citation in goods.citations:
                cited = self.position_of(citation)
                if cited is None or cited > at:
                    yield Difference("missing_leg" if cited is None else "order", citation.number)
            if is_known and (at, ucr) not in self._citing and goods.destination != leg.to_country:
                yield Difference("missing_end", ucr, goods.destination, leg.to_country)

    def differences(self, at: int, leg: Leg) -> Iterator[Difference]:
        declared = list(filter(None, leg.declarations.values()))
        for goods in declared:
            arrivals = [each for citation in goods.citations if (each := self._arrival(citation, goods)) is not None]
            if arrivals and len(arrivals) == len(goods.citations):
                yield from compare(arrivals, goods, [leg.transport])
        # Goods that take the place of others which were delivered leave the number of declarations as it was.
        if len({tuple(each.sha256 for each in goods.citations) for goods in declared}) > 1:
            yield Difference("merged", seen=", ".join(sorted(leg.transport.masses_g)))
        if at not in self._cited:
            yield from irregularities(leg.transport)

    def _arrival(self, citation: Citation, onward: DeclaredGoods) -> Arrival | None:
        at = self.position_of(citation)
        if at is None or at not in self.legs:
            return None
        others = {ucr for _, ucr in self._citing[at, citation.ucr]} - {onward.ucr}
        return Arrival(self.legs[at], citation.ucr, tuple(sorted(others)))


def journey_verification(data: bytes, context: Context) -> Verification:
    """Return the checks of a journey file, as `comity verify` prints them."""
    checks = CheckList()
    try:
        report = check_journey(parse_journey(data), (context.policy, *context.other_policies), context)
    except Malformed as error:
        checks.fails("journey", error)
        return Verification("journey", checks.made, NOT_CHECKED, {"result": "fails"})
    return verification_of(report)


def verification_of(report: JourneyReport) -> Verification:
    checks = CheckList()
    for number, each in enumerate(report.legs, 1):
        name = f"leg {number}"
        if each.verdict == HOLDS:
            checks.holds(name, f"{each.ledger}: {each.detail}")
        elif each.verdict == FAILS:
            checks.fails(name, each.detail)
        else:
            checks.not_reached(name, each.detail.removeprefix("needs "))
    is_known = all(each.verdict == HOLDS for each in report.legs)
    for name, findings, passed in (
        ("links", report.gaps, "the legs lead from the country of dispatch to that of destination"),
        ("load", report.differences, "goods, mass, vehicle, containers, seals and times agree"),
    ):
        for at, found in findings:
            (checks.holds if found.is_harmless else checks.fails)(name, f"leg {at + 1}: {found.text()}")
        if not is_known or (name == "load" and report.gaps):
            checks.not_reached(name, "a whole journey whose legs all hold")
        elif not findings:
            checks.holds(name, passed)
    of_legs = (line for each in report.legs if each.verification for line in each.verification.not_checked)
    not_checked = dict.fromkeys((*NOT_CHECKED, *of_legs))
    summary = f"journey {report.countries}: {RESULTS[report.result]}"
    return Verification(
        "journey", checks.made, tuple(not_checked), _facts(report), summary, assessment=report.assessment
    )


def _facts(report: JourneyReport) -> dict[str, Any]:
    return {
        "result": report.result,
        "legs": [_leg_facts(each) for each in report.legs],
        "gaps": [{"leg": at + 1, **each.as_dict()} for at, each in report.gaps],
        "differences": [{"leg": at + 1, **each.as_dict()} for at, each in report.differences],
    }


def _leg_facts(checked: CheckedLeg) -> Mapping[str, Any]:
    facts = {"verdict": checked.verdict, "sha256": checked.sha256.hex(), "ledger": checked.ledger, "mrn": checked.mrn}
    if (leg := checked.leg) is None:
        return facts
    transport = leg.transport
    return {
        **facts,
        "from": leg.from_country,
        "to": leg.to_country,
        "crossed_ms": transport.crossed_ms,
        "crossed_g": dict(transport.crossed_g),
        "vehicle": transport.vehicle,
        "containers": list(transport.containers),
        "seals": list(transport.seals),
    }

"""Verifies a journey file offline: each leg under its own ledger's trust file, then the links, then the differences.

Invalid input never raises an exception. `api/verify/journey.js` repeats this module.

## Make, verify and print a journey file

A journey file has a certificate of every truck on every leg. Fetch each **after its leg has ended**, because the
certificate that the onward declaration cites usually stops at the handover.

A journey is authentic if every leg is, and current if `--against` confirms every leg. Whether it is in order follows
from its legs, and from the gaps and differences between them. It is *whole* if its legs lead from the country of
dispatch to that of destination.

| `result` in `--json` | meaning |
| --- | --- |
| `holds` | the journey is whole, and nothing adverse is on record on a leg or between two |
| `differs` | it is whole, but something adverse is on record |
| `not_compared` | it is whole and nothing adverse was found, but a comparison is not shown |
| `incomplete` | a leg or a truck is missing, repeated, out of order, not cited, or has not crossed |
| `not_checked` | a trust file is missing |
| `fails` | a certificate is invalid |

The result `holds` does not mean that the journey is in order, because a leg may not have ended, or its documents may
not be shown. If the result is `not_checked` or `fails`, no journey file or PDF is written.

A journey file cannot show what happened between two legs, such as whether customs watched a transshipment. Nor can it
show that a declaration outside it cites the same goods: only the next ledger's gateways see that.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.proofs.journey.comparison import ASPECTS
from comity._contracts.proofs.journey.file import parse_journey
from comity._contracts.proofs.journey.legs import FAILS, HOLDS, CheckedLeg, by_ledger, check_leg
from comity._contracts.proofs.journey.links import Finding, Links
from comity._contracts.proofs.verifier_types import CheckList, Context, Verification
from comity._contracts.verdict.remark import worst_first
from comity._ledger.errors import Malformed

NOT_CHECKED = (
    "that no declaration outside this file cites the same goods: the gateways of the next ledger check that",
    "what happened on a leg after its certificate was made, or between two legs",
)
RESULTS = {
    "holds": "every leg holds, and nothing differs between them",
    "fails": "a leg is invalid",
    "not_checked": "a leg could not be checked",
    "incomplete": "every leg holds, but they are not one whole journey",
    "differs": "every leg is authentic, but there are differences or adverse facts",
    "not_compared": "every leg holds, but not everything could be compared",
}


@dataclass(frozen=True, slots=True)
class JourneyReport:
    """The result of checking a journey file.

    Attributes:
        legs: Its certificates, in the order of the file.
        counted: The positions of those that count: the latest verified one of each movement.
        gaps: Why they are not one whole journey.
        differences: What differs from leg to leg.
        agreed: The `ASPECTS` that were compared wherever the goods went on, and agreed each time.
    """

    legs: tuple[CheckedLeg, ...]
    counted: tuple[int, ...]
    gaps: tuple[Finding, ...]
    differences: tuple[Finding, ...]
    agreed: tuple[str, ...]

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
        verified = [each.verification.assessment for each in self.legs if each.verification]
        if len(verified) < len(self.legs):
            is_later = all(each.verification or each.needs_later_release for each in self.legs)
            return Assessment(authentic=False, later_format=is_later)
        legs = [verified[at] for at in self.counted]
        remarks = [replace(each, leg=at + 1) for at in self.counted for each in verified[at].remarks]
        # `irregular` only counts remarks that are here already.
        remarks += [each.remark(at + 1) for at, each in (*self.gaps, *self.differences) if each.kind != "irregular"]
        is_compared = all(leg.comparisons for leg in legs)
        return Assessment(
            authentic=True,
            remarks=worst_first(remarks),
            as_of_ms=min(leg.as_of_ms or 0 for leg in legs),
            signers=tuple(dict.fromkeys(name for leg in legs for name in leg.signers)),
            crossings=tuple(each for leg in legs for each in leg.crossings),
            comparisons=tuple(each for leg in legs for each in leg.comparisons) if is_compared else (),
            stale=any(leg.stale for leg in legs),
        )

    @property
    def countries(self) -> str:
        """The verified borders, such as `CN-KZ, KZ-AZ`."""
        borders = (f"{each.leg.from_country}-{each.leg.to_country}" if each.leg else "?" for each in self.legs)
        return ", ".join(dict.fromkeys(borders))


def check_journey(
    certificates: Sequence[bytes], policies: Sequence[bytes], context: Context | None = None
) -> JourneyReport:
    """Check the certificates of a journey. Raises Malformed only if a trust file is invalid."""
    trusted = by_ledger(policies)
    return link([check_leg(raw, trusted, context) for raw in certificates])


def link(checked: Sequence[CheckedLeg]) -> JourneyReport:
    """Follow the citations between legs that have been verified one by one."""
    links = Links(checked)
    differences, comparisons = list(links.of_single_legs()), list(links.comparisons())
    for positions, compared in comparisons:
        of_truck = {links.legs[at].transport.mrn: at for at in positions}
        differences += [(of_truck.get(mrn, positions[0]), each) for each, mrn in compared.differences.items()]
    agreed = [name for name in ASPECTS if comparisons and all(each.agrees.get(name) for _, each in comparisons)]
    return JourneyReport(
        legs=tuple(checked),
        counted=tuple(links.legs),
        gaps=tuple(sorted(dict.fromkeys(links.gaps()), key=lambda each: each[0])),
        differences=tuple(sorted(dict.fromkeys(differences), key=lambda each: each[0])),
        agreed=tuple(agreed),
    )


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
            checks.fails(name, each.detail, each.code)
        else:
            checks.not_reached(name, each.detail.removeprefix("needs "))
    is_known = all(each.verdict == HOLDS for each in report.legs)
    agreed = ", ".join(ASPECTS[name] for name in report.agreed) or "none"
    for name, findings, passed in (
        ("links", report.gaps, "the legs lead from the country of dispatch to that of destination"),
        ("load", report.differences, f"compared from leg to leg, and in agreement: {agreed}"),
    ):
        for at, found in findings:
            (checks.holds if found.is_harmless else checks.fails)(name, f"leg {at + 1}: {found.text()}")
        if not is_known or (name == "load" and report.gaps):
            checks.not_reached(name, "a whole journey whose legs all hold")
        elif all(found.is_harmless for _, found in findings):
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
        "legs": [_leg_facts(each, at in report.counted) for at, each in enumerate(report.legs)],
        "gaps": [{"leg": at + 1, **each.as_dict()} for at, each in report.gaps],
        "differences": [{"leg": at + 1, **each.as_dict()} for at, each in report.differences],
        "agreed": list(report.agreed),
    }


def _leg_facts(checked: CheckedLeg, is_counted: bool) -> Mapping[str, Any]:
    facts = {"verdict": checked.verdict, "sha256": checked.sha256.hex(), "ledger": checked.ledger, "mrn": checked.mrn}
    if (leg := checked.leg) is None:
        return facts
    transport = leg.transport
    return {
        **facts,
        "superseded": not is_counted,
        "from": leg.from_country,
        "to": leg.to_country,
        "crossed_ms": transport.crossed_ms,
        "crossed_g": dict(transport.crossed_g),
        "arrived_g": dict(transport.arrived_g),
        "vehicle": transport.vehicle,
        "containers": list(transport.containers),
        "seals": list(transport.seals),
    }

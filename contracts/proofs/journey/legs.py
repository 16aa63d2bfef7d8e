"""What is compared between legs, read from the records of a movement and of its declarations.

A verifier has these records from a certificate, and a gateway from its validators. Statements are never used: the
maker of a certificate can leave some out.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Any, NamedTuple

from comity._contracts.declaration.citations import Citation, citations_of
from comity._contracts.declaration.comparison import declared_totals, six_digit_codes
from comity._contracts.declaration.export_trucks import truck_count
from comity._contracts.declaration.quantities import Totals
from comity._contracts.declaration.record import Declaration, declaration_key, decode_declaration
from comity._contracts.escort.account import account
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import INTACT, LOADED, PLANNED, Movement
from comity._contracts.escort.timeline import (
    ABOARD,
    DESTROYED,
    GRAMS,
    LOST,
    MEASURED,
    MISSING,
    RETURNED,
    SEIZED,
    Timeline,
)
from comity._contracts.kernel.goods_tolerances import check_goods_tolerances, goods_permille
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import Certificate, parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.freshness.check import compare_with_ledger
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.movement import delivered_early_g
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.standings import with_excerpts
from comity._ledger.errors import Malformed
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.proof_check import Check, Verdict

HOLDS, FAILS, NOT_CHECKED = "holds", "fails", "not_checked"
# Trust files, by the name of their ledger.
TrustFiles = Mapping[str, Sequence[bytes]]


class Tolerance(NamedTuple):
    """A ledger's parameters of these names, applied as the `escort` contract applies them to two readings."""

    mass_tolerance_permille: int
    mass_tolerance_g: int
    goods_tolerances: str

    def masses_agree(self, expected_g: int, seen_g: int, codes: Iterable[str] = (), tare_g: int = 0) -> bool:
        """A scale errs by a share of all that is on it, so give the vehicle's mass if one of the two was weighed."""
        of_scale = (max(expected_g, seen_g) + tare_g) * self.mass_tolerance_permille
        of_goods = expected_g * goods_permille(self.goods_tolerances, codes)
        return 1000 * abs(seen_g - expected_g) <= max(of_scale, of_goods, 1000 * self.mass_tolerance_g)

    def amounts_agree(self, expected: int, seen: int, code: str, unit: str) -> bool:
        """What is counted has no tolerance."""
        permille = max(self.mass_tolerance_permille, goods_permille(self.goods_tolerances, [code]))
        return 1000 * abs(seen - expected) <= (expected * permille if unit in MEASURED else 0)


@dataclass(frozen=True, slots=True)
class DeclaredGoods:
    """A declaration. `totals` has each six-digit code with its known quantities. `packages` is 0 if unknown."""

    ucr: str
    home_country: str
    origin: str
    destination: str
    gross_mass_g: int
    totals: Totals
    packages: int
    citations: tuple[Citation, ...]
    # Once it is on the ledger.
    version: int = 1
    lodged_ms: int = 0
    movements: tuple[str, ...] = ()  # those that are under way or have crossed
    unnamed_movements: int = 0  # how many there are, if only an excerpt of its record is shown

    @property
    def route(self) -> str:
        return f"{self.origin}-{self.destination}"


@dataclass(frozen=True, slots=True)
class Transport:
    """A movement. `masses_g` has what is left of each declaration's goods, unless they went back."""

    mrn: str
    masses_g: Mapping[str, int]
    is_loaded: bool
    is_sealed: bool
    is_weighed: bool
    is_forwarded: bool
    vehicle: str
    trailer: str
    containers: tuple[str, ...]
    seals: tuple[str, ...]  # all that it has had
    intact_seals: tuple[str, ...]
    started_ms: int | None
    crossed_ms: int | None
    crossed_g: Mapping[str, int]  # as counted at the handover
    arrived_g: Mapping[str, int]  # less what was lost since
    tare_g: int  # at the last weighing

    @property
    def load_space(self) -> str:
        """What the seals close."""
        return " ".join(self.containers) or self.trailer or self.vehicle


@dataclass(frozen=True, slots=True)
class Leg:
    """One crossing. `declarations` has None for one whose record is not in the certificate."""

    sha256: bytes
    ledger: str
    genesis_sha256: bytes
    tree_size: int
    as_of_ms: int
    tolerance: Tolerance  # of the ledger's founding: a certificate proves no later parameters
    from_country: str
    to_country: str
    to_authority: str
    transport: Transport
    declarations: Mapping[str, DeclaredGoods | None]
    remarks: tuple[Remark, ...]

    @property
    def movement(self) -> tuple[bytes, str]:
        """The same for every certificate of this movement, and for no other ledger's."""
        return self.genesis_sha256, self.transport.mrn


@dataclass(frozen=True, slots=True)
class CheckedLeg:
    """A certificate and its verdict. `leg` is set only if it holds; `ledger` and `mrn` are otherwise its own claims."""

    sha256: bytes
    verdict: str
    detail: str
    ledger: str = ""
    mrn: str = ""
    leg: Leg | None = None
    verification: Verification | None = None  # of the certificate alone; set only if it holds
    policy: bytes = b""  # under which its certificate is valid
    needs_later_release: bool = False
    code: str | None = None  # of the check that failed


def declared_goods(record: Declaration) -> DeclaredGoods:
    count = record.consignment
    movements = () if count is None else tuple(mrn for mrn, _ in (*count.gone, *count.under_way))
    goods = goods_in(record.ucr, record.home_country, record.content.payload())
    return replace(
        goods,
        version=record.version,
        lodged_ms=record.lodged_ms,
        movements=movements,
        unnamed_movements=truck_count(record) if count is None else 0,
    )


def goods_in(ucr: str, home_country: str, content: Mapping[str, Any]) -> DeclaredGoods:
    totals = declared_totals(content)
    # The sum of only some items would look like a shortfall.
    packages = [item.get("packages", 0) for item in content.get("goods", ())]
    return DeclaredGoods(
        ucr=ucr,
        home_country=home_country,
        origin=content["origin"],
        destination=content["destination"],
        gross_mass_g=content["gross_mass_g"],
        totals={code: totals.get(code, {}) for code in sorted(six_digit_codes(content))},
        packages=content.get("packages") or (sum(packages) if all(packages) else 0),
        citations=citations_of(content),
    )


def transport_of(record: Movement) -> Transport:
    timeline = timeline_of(record)
    masses_g: dict[str, int] = {}
    crossed_g: dict[str, int] = {}
    for each in account(record.plan, timeline):
        if each.status != RETURNED:
            is_gone = each.status in (DESTROYED, SEIZED, MISSING) or (each.status == LOST and not each.crossed)
            left_g = 0 if is_gone else each.mass_g
            masses_g[each.ucr] = masses_g.get(each.ucr, 0) + left_g
            if each.crossed and left_g:
                crossed_g[each.ucr] = crossed_g.get(each.ucr, 0) + left_g
    starts = (step.happened_ms for step in timeline.steps if step.event == "start" and not step.void)
    crossed_ms = crossing_time_ms(record)
    stated_g = (*(each.goods_g for each in timeline.readings), *(each.goods_g for each in timeline.rulings))
    tares_g = [each.mass_g - each.goods_g for each in timeline.readings if each.mass_g and each.goods_g is not None]
    lost_g = _lost_since_count_g(timeline)
    is_forwarded = any(step.what == "forwarded" and not step.void for step in timeline.steps)
    # What was delivered before the truck was forwarded does not go on with it.
    gone_g = {ucr: lost_g.get(ucr, 0) + is_forwarded * delivered_early_g(timeline, ucr) for ucr in crossed_g}
    return Transport(
        mrn=record.plan.mrn,
        masses_g=masses_g,
        is_loaded=timeline.milestone != PLANNED,
        is_sealed=timeline.milestone not in (PLANNED, LOADED),
        is_weighed=any(each is not None for each in stated_g),
        is_forwarded=is_forwarded,
        vehicle=record.vehicle,
        trailer=timeline.trailer,
        containers=tuple(sorted(record.plan.containers)),
        seals=tuple(sorted({seal.id for seal in record.seals})),
        intact_seals=tuple(sorted({seal.id for seal in record.seals if seal.state == INTACT})),
        started_ms=next(starts, crossed_ms),
        crossed_ms=crossed_ms,
        crossed_g=crossed_g,
        arrived_g={ucr: max(0, mass_g - gone_g[ucr]) for ucr, mass_g in crossed_g.items()},
        tare_g=tares_g[-1] if tares_g else 0,
    )


def _lost_since_count_g(timeline: Timeline) -> dict[str, int]:
    """Divide between the declarations aboard what the last undisputed or confirmed weighing lacks of their count."""
    removed_g, measure = timeline.supplement.removed_g, timeline.measure(GRAMS)
    aboard_g = {lot.ucr: lot.mass_g - removed_g(lot.ucr, abroad=True) for lot in timeline.lots if lot.place == ABOARD}
    counted_g = sum(aboard_g.values())
    if measure is None or counted_g <= max(0, measure.latest):
        # From `escort` 6, the account has those losses.
        losses = [each for each in timeline.supplement.removed if each.fate == LOST and each.abroad]
        return {lot.ucr: sum(each.mass_g for each in losses if each.ucr == lot.ucr) for lot in timeline.lots}
    return {ucr: mass_g * (counted_g - measure.latest) // counted_g for ucr, mass_g in aboard_g.items()}


def declaration_records(certificate: Certificate, record: Movement) -> dict[str, Declaration | None]:
    """Return the declarations of a movement by UCR, with None for those that the certificate does not show."""
    states = with_excerpts(record, {key: value for key, value, _ in certificate.states or ()})
    raws = {ucr: states.get(declaration_key(ucr)) for ucr in sorted(set(record.came_with()))}
    return {ucr: None if raw is None else decode_declaration(raw) for ucr, raw in raws.items()}


def leg_of(raw: bytes, certificate: Certificate, record: Movement, remarks: Iterable[Remark]) -> Leg:
    """Read a leg from a certificate and the movement's record in it. Nothing is verified here."""
    countries = {each.name: each.country for each in certificate.genesis.authorities}
    transport, records = transport_of(record), declaration_records(certificate, record)
    # A certificate with its movement's record has the last block of its checkpoint.
    index, last_block = certificate.block_records[-1]
    return Leg(
        sha256=sha256(raw).digest(),
        ledger=certificate.genesis.origin,
        genesis_sha256=sha256(certificate.raw_entries[0][1]).digest(),
        tree_size=index + 1,
        as_of_ms=last_block.time_ms,
        tolerance=_tolerance_of(certificate.genesis.parameters),
        from_country=countries[record.plan.departure],
        to_country=countries.get(record.plan.destination, ""),
        to_authority=record.plan.destination,
        transport=transport,
        declarations={
            ucr: None if each is None else declared_goods(each)
            for ucr, each in records.items()
            if ucr in transport.masses_g
        },
        remarks=tuple(remarks),
    )


def _tolerance_of(parameters: Mapping[str, int | str]) -> Tolerance:
    """Raises at once for an invalid value, which a certificate that was not verified can have."""
    permille, mass_g, of_goods = (parameters.get(name, PARAMETERS[name].default) for name in Tolerance._fields)
    check_goods_tolerances(str(of_goods))
    return Tolerance(int(permille), int(mass_g), str(of_goods))


def by_ledger(policies: Sequence[bytes]) -> dict[str, list[bytes]]:
    """Group trust files by the name of their ledger. Raises Malformed if one is invalid."""
    grouped: dict[str, list[bytes]] = {}
    for policy in dict.fromkeys(policies):
        for name in {log.key.name for log in parse_policy(policy).logs}:
            grouped.setdefault(name, []).append(policy)
    return grouped


def check_leg(raw: bytes, trusted: TrustFiles, context: Context | None = None) -> CheckedLeg:
    """Verify one certificate under the trust files of its ledger. Never raises for an invalid file.

    Anybody can found a ledger with a given name, so it must hold under every trust file that has this name. Those
    take the place of the trust files in `context`.
    """
    digest = sha256(raw).digest()
    try:
        certificate = parse_certificate(raw)
    except Malformed as error:
        return CheckedLeg(digest, FAILS, f"certificate: {error}", code=error.code)
    ledger, mrn = certificate.genesis.origin, certificate.mrn
    policies = trusted.get(ledger)
    if not policies:
        return CheckedLeg(digest, NOT_CHECKED, f"needs the trust file of {ledger}", ledger, mrn)
    for policy in policies:
        report = check_certificate(policy, raw)
        if report.needs_later_release:
            return CheckedLeg(digest, NOT_CHECKED, "needs a later release", ledger, mrn, needs_later_release=True)
        if failure := _first_failure(report.checks):
            return CheckedLeg(digest, FAILS, f"{failure.name}: {failure.detail}", ledger, mrn, code=failure.code)
    if certificate.states is None or report.record is None or report.quorum is None:
        return CheckedLeg(digest, NOT_CHECKED, "needs a movement of escort 4 or later", ledger, mrn, policy=policy)
    found = Verification("crossing", report.checks, report.not_checked, tree=report.checkpoint, pin=report.quorum.pin)
    found.assessment = assess_certificate(report)
    found = compare_with_ledger(found, raw, replace(context or Context(policy, 0), policy=policy, other_policies=()))
    if failure := _first_failure(found.checks):
        return CheckedLeg(digest, FAILS, f"{failure.name}: {failure.detail}", ledger, mrn, code=failure.code)
    leg = leg_of(raw, certificate, report.record, found.assessment.remarks)
    return CheckedLeg(digest, HOLDS, report.summary, ledger, mrn, leg, found, policy)


def _first_failure(checks: Sequence[Check]) -> Check | None:
    return next((each for each in checks if each.verdict is not Verdict.HOLDS), None)

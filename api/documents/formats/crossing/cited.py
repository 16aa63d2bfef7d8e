"""Finds the goods that a crossing certificate proves, and makes the document that cites them."""

from collections.abc import Iterable
from dataclasses import dataclass

from comity._api.documents.formats.crossing.differences import kilograms
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import Document
from comity._api.documents.formats.preparing import seals_texts
from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._api.documents.formats.report import Report
from comity._api.messages import Message, message_of
from comity._contracts.declaration.citations import CITATION_KIND, Citation
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.journey.comparison import Arrival, is_whole
from comity._contracts.proofs.journey.legs import (
    FAILS,
    Leg,
    by_ledger,
    check_leg,
    declaration_records,
    declared_goods,
    leg_of,
)
from comity._contracts.verdict.remarks import of_movement
from comity._ledger.errors import LedgerError


@dataclass(frozen=True, slots=True)
class CitedGoods:
    leg: Leg
    record: Declaration

    @property
    def mass_g(self) -> int:
        return self.leg.transport.arrived_g[self.record.ucr]

    @property
    def is_whole(self) -> bool:
        return is_whole(declared_goods(self.record), self.mass_g, [self.leg.transport.mrn], self.leg.tolerance)

    @property
    def document(self) -> Document:
        number = Citation(self.leg.transport.mrn, self.record.ucr, b"").number
        return Document(kind=CITATION_KIND, number=number, name=self.leg.ledger, sha256=self.leg.sha256)


def cited_goods(raw: bytes, previous: PreviousLeg, report: Report) -> CitedGoods:
    """Verify the certificate if its ledger's trust file is given, and add its goods to the report's arrivals.

    Raises FormatError.
    """
    trusted = by_ledger(previous.policies)
    checked = check_leg(raw, trusted)
    if checked.verdict == FAILS:
        raise FormatError("malformed", Message("import.certificate_fails", why=message_of(checked.detail)))
    leg, records, weighed_g = _read(raw)
    leg = checked.leg or leg
    if checked.leg is None:
        if previous.must_verify:
            message = Message("import.other_trust_file", ledger=f"{leg.ledger:.128}", given=_some(trusted))
            raise FormatError("bad_option", message)
        report.warn(Message("import.certificate_not_checked", ledger=f"{leg.ledger:.128}"))
    crossed = {ucr: records.get(ucr) for ucr in leg.transport.crossed_g}
    if not crossed:
        raise FormatError("malformed", Message("import.not_crossed", mrn=leg.transport.mrn))
    shown = {ucr: record for ucr, record in crossed.items() if record is not None}
    if not shown:
        raise FormatError("malformed", Message("import.no_declaration_shown"))
    ucr = previous.ucr or (next(iter(shown)) if len(shown) == 1 else "")
    if ucr not in shown:
        raise FormatError("bad_option", Message("import.choose_declaration", choices=_some(shown)))
    if (arrival := Arrival(leg, ucr)) not in report.arrivals:
        report.arrivals.append(arrival)
    report.cites_sealed_texts |= seals_texts(shown[ucr].content)
    report.note(f"cites {arrival.name:.200} on {leg.ledger:.128}")
    _warn_of_leg(arrival, weighed_g, report)
    return CitedGoods(leg, shown[ucr])


def _warn_of_leg(arrival: Arrival, weighed_g: int | None, report: Report) -> None:
    leg, transport = arrival.leg, arrival.leg.transport
    recorded_g = sum(transport.arrived_g.values())
    # The record keeps its mass until an officer answers the finding.
    if weighed_g is not None:
        weighed, recorded = kilograms(weighed_g), kilograms(recorded_g)
        report.warn(Message("import.last_weighing", mrn=transport.mrn, weighed=weighed, recorded=recorded))
    goods = leg.declarations.get(arrival.ucr)
    if goods is not None and goods.destination == leg.to_country:
        report.warn(Message("import.at_destination", ucr=arrival.ucr, country=leg.to_country))


def _unanswered_weighing_g(record: Movement) -> int | None:
    findings = reversed(timeline_of(record).open_findings())
    return next((each.seen for each in findings if each.kind == "mass" and isinstance(each.seen, int)), None)


def _read(raw: bytes) -> tuple[Leg, dict[str, Declaration | None], int | None]:
    certificate = parse_certificate(raw)
    if certificate.states is None or certificate.record is None:
        raise FormatError("unsupported_version", Message("import.certificate_too_old"))
    try:
        record = decode_movement(certificate.record[0])
        leg = leg_of(raw, certificate, record, of_movement(record))
        return leg, declaration_records(certificate, record), _unanswered_weighing_g(record)
    # Without a trust file these records are anybody's bytes, and their decoders expect the ledger's own.
    except Exception as error:
        why = message_of(error if isinstance(error, LedgerError) else "its records cannot be read")
        raise FormatError("malformed", Message("import.certificate_fails", why=why)) from error


def _some(names: Iterable[str]) -> str:
    return f"{', '.join(sorted(names)):.400}"

"""The part of a movement's JSON view that shows its timeline. Every entry has `happened_ms` and `recorded_ms`."""

from collections.abc import Iterable
from typing import Any, NamedTuple

from comity._contracts.declaration.quantities import from_millionths
from comity._contracts.escort.dismissals import signed_notes
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.timeline import GRAMS, Proposal, Timeline
from comity._contracts.kernel.notes import notes_view
from comity._contracts.kernel.trip_references import reference_of
from comity._contracts.view_types.timeline import TimelineView
from comity._ledger.cbor import decode


def _plain(value: Any) -> Any:
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, dict):
        return {name: _plain(each) for name, each in value.items()}
    return [_plain(each) for each in value] if isinstance(value, tuple | list) else value


def _entry(entry: NamedTuple, **others: Any) -> Any:
    """Return an entry's fields by name, with null for empty text."""
    return {**{name: None if value == "" else _plain(value) for name, value in entry._asdict().items()}, **others}


def _maps(names: tuple[str, ...], rows: Iterable[tuple[Any, ...]] | None) -> Any:
    return None if rows is None else [dict(zip(names, map(_plain, row), strict=True)) for row in rows]


def _proposal(proposal: Proposal) -> Any:
    return _entry(proposal, terms=_plain(decode(proposal.terms)))


def timeline_view(timeline: Timeline, mrn: str = "") -> TimelineView:
    mass, live = timeline.measure(GRAMS), live_proposals(timeline)
    signature = ("authority", "by", "statement", "reason_code", "reason")
    manifest, additions = timeline.manifest, timeline.supplement.additions
    return {
        "phase": timeline.phase,
        "milestone": timeline.milestone,
        "flags": list(timeline.flags),
        "reason_code": timeline.reason_code or None,
        "trailer": timeline.trailer or None,
        "request": reference_of(timeline.supplement.request) or None,
        "manifest": None
        if manifest is None
        else {"sha256": manifest[0].hex(), "lines": manifest[1], "mass_g": manifest[2]},
        "load_number": timeline.supplement.load_number,
        "removals": len(timeline.supplement.named_removals()),
        "items": [_entry(each) for each in timeline.supplement.items],
        "keeps_documents": bool(timeline.supplement.keeps_documents),
        "awaiting_consent": _maps(("role", "party"), timeline.nominees),
        "goods_g": None if mass is None else mass.latest,
        "quantities": [
            {"unit": each.unit, "amount": from_millionths(each.latest)}
            for each in timeline.measures
            if each is not mass
        ],
        "lots": [
            {"ucr": lot.ucr, "mass_g": lot.mass_g, "place": lot.place, "counted": lot.booked, "counted_g": lot.booked_g}
            for lot in timeline.lots
        ],
        "custody_periods": [_entry(each) for each in timeline.custody],
        "steps": [_entry(each, void=bool(each.void)) for each in timeline.steps],
        "readings": [
            _entry(
                each, quantities=_maps(("unit", "amount"), each.quantities), seals=_maps(("id", "state"), each.seals)
            )
            for each in timeline.readings
        ],
        "finding_details": [
            _entry(
                each,
                open=not each.verdict,
                awaits_second_source=each.number in additions.awaiting_second,
                witnesses=[by for number, by in additions.witnesses if number == each.number],
            )
            for each in timeline.findings
        ],
        "amendments": [
            _entry(each, changes=_maps(("field", "old", "new"), each.changes)) for each in timeline.amendments
        ],
        "proposed_rulings": [_proposal(each) for each in live],
        "lapsed_rulings": [_proposal(each) for each in timeline.proposals if each not in live],
        "rulings": [_entry(each, signatures=_maps(signature, each.signatures)) for each in timeline.rulings],
        "breaches": [_entry(each) for each in timeline.breaches],
        "notes": notes_view(signed_notes(timeline), f"escort/{mrn}"),
        "seal_count": additions.seal_count or None,
        "poor_readings": [_entry(each, forgiven=bool(each.forgiven)) for each in additions.poor_readings],
        "clearances": [_entry(each) for each in additions.clearances],
        "assistance": [_entry(each) for each in additions.assistance],
        "stand_ins": [_entry(each) for each in additions.stand_ins],
        "tare_basis": additions.tare_basis or None,
        "by_crane": bool(additions.by_crane),
        "container_tares": [_entry(each) for each in additions.container_tares],
        "tags": [*filter(None, additions.tags)],
        "weather_gains": [_entry(each) for each in additions.weather_gains],
    }

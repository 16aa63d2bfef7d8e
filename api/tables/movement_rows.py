"""The rows of a movement. Readings, findings and rulings are taken as they arise: a record keeps only some.

### Movements

- `loads` says [what became of each declaration's goods](docs/reference/border-rules.md#the-account-of-the-goods) on
  each truck. For all that was handed over, add `crossed_g` (lawfully) and `breach_g` (against the rules). Do not add
  `destroyed_g` to that, because goods that were destroyed abroad would count twice.
- In `loads`, `missing_g` is what was declared but never loaded. For goods that were lost on the way, use
  `balances.lost_g`. `returned_g` is 0 if the truck never started.
- `declarations.exported_g` includes a load only once its movement has ended. While trucks are still on the road abroad,
  it is therefore less than the sum of `loads.crossed_g`.
- In `balances`, `loaded_g` and `gained_g` add up to the six other masses. `basis` is `weighed`, `assumed_tare` or
  `not_weighed`.
- In `movements`, `exit_code` and `entry_code` are the posts without their positions. `vehicle` is the present one,
  which may not be the one that crossed.
- Three tables have a column `crossed_g`. If 30 t cross and 1 t is then seized, destroyed or lost abroad, `movements`
  and `loads` still say 30 t, and `balances` says 29 t. Goods that are being sent back count in all three until the
  departure side has custody again.
- `causes` has [the causes by lane](docs/reference/figures.md#crossings-that-needed-no-person), with `none` for no lane.
- In `findings`, `authority` is the side that must answer. `second_source` is `awaited`, or names whoever supported the
  officer's answer.
- `movements.in_order` is the certificate's verdict. It and `second_source` may be newer than their row's `entry`.
- `weighings` has `loss_g` for [trips that can be compared](docs/reference/figures.md#scales-and-carriers).
- `manual_masses` has [the masses that no scale signed](docs/reference/audit.md#masses-that-no-scale-signed).
- In `rulings`, `happened_at` and `goods_g` are what the ruling states. `breach_kinds` are the movement's breaches just
  after it.
"""

from collections.abc import Collection
from typing import Any

from comity._api.tables.rows import Rows, Source, joined, time_or_none
from comity._api.tables.schema import Row, time_text
from comity._contracts.audit.completed_rulings import completed_ruling, reasons_of, signers_of
from comity._contracts.audit.manual_masses import manual_masses
from comity._contracts.escort.account import balance_of, last_handover
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import BREACH, Finding, Reading, Ruling, Timeline
from comity._contracts.queries.figures.crossings import crossing_of, route_of
from comity._contracts.queries.figures.interventions import causes_of
from comity._contracts.queries.figures.loads import onward_loads, returned_g
from comity._contracts.queries.figures.weighings import weighed_trip, weighings_of
from comity._contracts.queries.timeline_dwell import border_wait
from comity._contracts.verdict.movement import summarise
from comity._ledger.statement import Statement

# Before version 4, the record has no list of readings or findings: they come from these statements.
_EARLIER_READINGS = frozenset(
    f"escort.{event}" for event in ("load", "offer", "accept", "accept_with_differences", "unload", "take_back")
)


def of_movement(record: Movement, source: Source) -> Rows:
    plan, timeline = record.plan, timeline_of(record)
    planned_at = time_text(plan.planned_ms)
    yield (
        "movements",
        {
            "mrn": plan.mrn,
            "state": record.state,
            "phase": timeline.phase,
            "flags": joined(timeline.flags),
            "departure": plan.departure,
            "destination": plan.destination,
            "custody": record.custody.authority,
            "liable": record.custody.liable,
            "carrier": plan.carrier,
            "receiver": plan.receiver,
            "vehicle": record.vehicle,
            "trailer": timeline.trailer or None,
            "containers": joined(plan.containers),
            "exit_post": plan.exit_post,
            "entry_post": plan.entry_post,
            "planned_at": planned_at,
            **_crossing(record, timeline),
            "incidents": record.incident_count,
            "open_findings": len(timeline.open_findings()),
            "breaches": len(timeline.breaches),
            **source.columns(),
        },
    )
    yield "balances", {"mrn": plan.mrn, **balance_of(record)._asdict(), "planned_at": planned_at, **source.columns()}
    yield "weighings", {"mrn": plan.mrn, **_weighings(record), "planned_at": planned_at, **source.columns()}
    for (lane, cause), is_needed in causes_of(record).items():
        row: Row = {"mrn": plan.mrn, "lane": lane or "none", "cause": cause, "needed_person": int(is_needed)}
        yield "causes", {**row, "planned_at": planned_at, **source.columns()}
    returned = returned_g(record)
    onward_g = {ucr: load.mass_g for ucr, load in onward_loads(record).items()}
    for lot, goods in zip(timeline.lots, summarise(record).goods, strict=True):
        load: Row = {"mrn": plan.mrn, "ucr": lot.ucr, "mass_g": lot.mass_g, "counted": lot.booked, "place": lot.place}
        load |= {f"{place}_g": goods.masses_g.get(place, 0) for place in ("under_way", "destroyed", "missing")}
        load |= {"crossed_g": goods.handed_over_g, "breach_g": goods.breach_g, "returned_g": returned[lot.ucr]}
        load["onward_g"] = onward_g.get(lot.ucr, 0)
        yield "loads", {**load, "planned_at": planned_at, **source.columns()}


def _weighings(record: Movement) -> Row:
    trip = weighed_trip(record)
    row: Row = {"loss_g": None if trip is None else trip.loss_g}
    for place, weighing in weighings_of(record).items():
        row |= {f"{place}_g": weighing.mass_g, f"{place}_scale": weighing.scale or None}
    return row


def _crossing(record: Movement, timeline: Timeline) -> Row:
    route, crossing = route_of(record), crossing_of(record)
    arrival_ms, wait_ms = border_wait(record)
    handover = None if crossing is None else last_handover(record.plan, timeline)
    return {
        "exit_code": route.exit_post,
        "entry_code": route.entry_post,
        "at_border_at": time_or_none(arrival_ms),
        "handed_over_at": None if crossing is None else time_text(crossing.crossed_ms),
        "handover_recorded_at": None if handover is None else time_text(handover.recorded_ms),
        "border_wait_s": None if wait_ms is None else wait_ms // 1000,
        "crossed_g": None if crossing is None else crossing.mass_g,
    }


def of_change(record: Movement, statement: Statement | None, source: Source) -> Rows:
    """Yield the ruling, the reading and the findings that a statement or a deadline has just added or answered."""
    if statement is not None and (ruling := completed_ruling(record, statement, source.time_ms)) is not None:
        yield "rulings", _ruling(record, ruling) | source.columns()
    timeline = record.timeline
    if timeline is None:
        if statement is not None and statement.kind in _EARLIER_READINGS:
            yield from _of_earlier_version(record, statement, source)
        return
    mrn = record.plan.mrn
    if timeline.readings and timeline.readings[-1].statement == source.statement:
        yield "readings", {"mrn": mrn, **_reading(timeline.readings[-1]), **source.columns()}
    # The finding of an inspection does not name the statement that issued the result.
    cause = None if statement is not None and statement.kind == "document.issue" else source.statement
    for finding in timeline.findings:
        is_new = (finding.statement, finding.recorded_ms) == (cause, source.time_ms)
        if is_new or (finding.answer_statement, finding.answered_ms) == (source.statement, source.time_ms):
            yield "findings", {"mrn": mrn, **_finding(finding), **source.columns()}


def of_manual_masses(record: Movement, statement: Statement, signer_roles: Collection[str], source: Source) -> Rows:
    step: Row = {"mrn": record.plan.mrn, "event": statement.kind.removeprefix("escort."), "officer": statement.iss}
    for item, (what, mass_g, reason) in enumerate(manual_masses(record, statement, signer_roles), 1):
        row: Row = {"item": item, "what": what, "mass_g": mass_g, "reason": reason or None}
        yield "manual_masses", {**step, **row, **source.columns()}


def _ruling(record: Movement, ruling: Ruling) -> Row:
    timeline = timeline_of(record)
    kinds = dict.fromkeys(each.kind for each in timeline.breaches if BREACH in timeline.flags)
    return {
        "mrn": record.plan.mrn,
        "result": ruling.result,
        "happened_at": time_text(ruling.happened_ms),
        "goods_g": ruling.goods_g,
        "breach_kinds": joined(kinds),
        "signers": joined(signers_of(ruling)),
        "reason": reasons_of(ruling) or None,
        "paper_sha256": None if ruling.paper_sha256 is None else ruling.paper_sha256.hex(),
    }


def _reading(reading: Reading) -> Row:
    return {
        "event": reading.event,
        "signer": reading.by,
        "mass_g": reading.mass_g,
        "tare_g": reading.tare_g,
        "goods_g": reading.goods_g,
        "quantities": joined(f"{amount} {unit}" for unit, amount in reading.quantities),
        "seals": joined(f"{seal} {state}" for seal, state in reading.seals or ()),
        "containers": joined(reading.containers),
        "vehicle": reading.vehicle or None,
        "trailer": reading.trailer or None,
        "remark": reading.remark or None,
        "happened_at": time_text(reading.happened_ms),
    }


def _finding(finding: Finding) -> Row:
    return {
        "found_at": time_text(finding.recorded_ms),
        "finding": finding.number,
        "kind": finding.kind,
        "about": finding.subject or None,
        "expected": None if finding.expected is None else str(finding.expected),
        "seen": None if finding.seen is None else str(finding.seen),
        "line": finding.line,
        "authority": finding.authority,
        "verdict": finding.verdict or None,
        "reason_code": finding.reason_code or None,
        "reason": finding.reason or None,
        "answered_by": finding.answered_by or None,
        "answered_at": time_or_none(finding.answered_ms),
    }


def _of_earlier_version(record: Movement, statement: Statement, source: Source) -> Rows:
    payload: Any = statement.payload
    event, mrn = statement.kind.partition(".")[2], record.plan.mrn
    yield (
        "readings",
        {
            "mrn": mrn,
            "event": event,
            "signer": statement.iss,
            "mass_g": payload.get("mass_g"),
            "tare_g": payload.get("tare_g"),
            "seals": joined(f"{seal['id']} {seal['state']}" for seal in payload.get("seals", ())),
            "happened_at": time_text(statement.iat_s * 1000),
            **source.columns(),
        },
    )
    found = {"accept_with_differences": record.differences, "unload": record.findings}.get(event, ())
    for number, text in enumerate(found, 1):
        finding: Row = {"found_at": time_text(source.time_ms), "finding": number, "kind": "reported", "seen": text}
        yield "findings", {"mrn": mrn, **finding, "authority": record.plan.destination, **source.columns()}

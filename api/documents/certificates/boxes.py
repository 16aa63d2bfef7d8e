"""Fills in the numbered boxes of a certificate. `api/verify/boxes.js` does the same, and tests compare the two.

The order follows the CMR consignment note: parties, carriers, places, vehicle, goods, masses and signatures. Nothing is
judged here. The verdict is that of the assessment, and each weighing and number has the witness that the summary names.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from comity._api.documents.assessment_text import import_line, onward_lines, time_text
from comity._api.documents.certificates.names import proven_names, proven_officers
from comity._api.messages import catalogue
from comity._api.messages.formatting import labelled, mass, translate, word
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.escort.account import balance_of
from comity._contracts.escort.timeline import Reading
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.proofs.assessment.certificate import MAX_ITEMS_NAMED, assess_certificate, item_name
from comity._contracts.proofs.assessment.result import Assessment, Goods, Overview
from comity._contracts.proofs.certificate import Certificate
from comity._contracts.proofs.crossing_history import CrossingHistory
from comity._contracts.proofs.disclosed_fields import DisclosedField
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._contracts.proofs.verifier_types import Verification
from comity._contracts.verdict import witnesses
from comity._contracts.verdict.witnesses import Observation

NOTHING = "–"
# The headings of the boxes that are tables. In the others, a row is a value and a note on it.
COLUMNS = {
    "goods": ("declaration", "box.description", "box.declared", "box.carried"),
    "checks": ("box.step", "box.when", "box.by", "box.weighed"),
}
# The fields of an amendment after which a scale no longer weighs the same load.
_LOAD_FIELDS = ("declarations", "goods_g", "removed_g")
# Printed papers refer to the boxes by number. This one says how to verify the page, and a further box must follow it.
PROOF_BOX = 17
Row = tuple[str, ...]


class Box(NamedTuple):
    """One box in one language. Every language has the same number of rows.

    Attributes:
        number: Its number on the page.
        key: Its name in every language, such as `consignee` or `arrived`.
        label: Its title.
        headings: The columns, if it is a table. Otherwise each row is a value and a note on it.
        rows: Its texts.
    """

    number: int
    key: str
    label: str
    headings: Row
    rows: list[Row]


@dataclass(frozen=True, slots=True)
class Form:
    """A verified crossing. `disclosed` has the private fields that its holder revealed."""

    certificate: Certificate
    history: CrossingHistory
    assessment: Assessment
    corridor: Corridor
    disclosed: Sequence[DisclosedField]

    def opened(self, ucr: str, *, in_force: bool = True) -> dict[str, Any]:
        """Return the disclosed values of a declaration's version in force, or else of its other versions."""
        fields = (field for field in self.disclosed if (field.ucr, field.is_in_force) == (ucr, in_force))
        return {field.opening.name: field.opening.value for field in fields}

    @property
    def overview(self) -> Overview | None:
        """None if the file lacks the movement's record."""
        return next(iter(self.assessment.crossings), None)

    def boxes(self, language: str) -> list[Box]:
        filler = _Filler(self, language)
        boxes = []
        for number, (key, rows) in enumerate(filler.rows().items(), 1):
            headings = tuple(translate(language, each) for each in COLUMNS.get(key, ()))
            boxes.append(Box(number, key, translate(language, f"box.{key}"), headings, rows))
        if documents := filler.documents():
            boxes.append(Box(PROOF_BOX + 1, "documents", translate(language, "box.documents"), (), documents))
        return boxes

    def outcome(self, language: str) -> str:
        """Say how far the truck has come."""
        crossing = self.overview
        if crossing is None:
            return translate(language, "paper.state_unknown")
        key = "not_crossed" if crossing.crossed_ms is None else "closed" if crossing.is_closed else "crossed"
        return " ".join((translate(language, f"box.outcome.{key}"), *onward_lines(crossing, language)))


def proven_boxes(verification: Verification, language: str = "en") -> dict[str, list[Box]]:
    """Return what the numbered boxes of a verified PDF must say. Where its visible page differs, these count.

    Args:
        verification: The result of `verify_file`.
        language: `en`, `ru`, `kk` or `zh`.

    Returns:
        The boxes of each movement, by its MRN. It is empty unless the file is a PDF with an authentic proof.
    """
    boxes = {}
    for report, fields in verification._printed:
        if report.certificate is not None and report.history is not None:
            corridor = corridor_of(report.certificate.genesis.parameters)
            form = Form(report.certificate, report.history, assess_certificate(report), corridor, fields)
            boxes[report.history.mrn] = form.boxes(language)
    return boxes


class _Filler:
    def __init__(self, form: Form, language: str) -> None:
        self._form, self._history, self._language = form, form.history, language
        self._names = {who: _one_line(name) for who, name in proven_names(form.certificate).items()}
        self._countries = {each.name: each.country for each in form.certificate.genesis.authorities}
        record = form.history.record if isinstance(form.history, RecordedHistory) else None
        # That remark rests on the movement's record alone, and no box may contradict it.
        is_unweighed = any(remark.value == "trade_only" for remark in form.assessment.remarks)
        officers = () if is_unweighed else proven_officers(form.certificate)
        self._observations = witnesses.observations_of(record, officers) if record else []
        self._facts = witnesses.witnessed_facts(record) if record else ()

    def rows(self) -> dict[str, list[Row]]:
        history, none = self._history, [(self._t("box.none"), "")]
        request = self._form.overview and self._form.overview.request
        seals: list[Row] = [
            self._number(
                "seal", seal.id, self._word("box.seal" if seal.state == "removed" else "seal.state", seal.state)
            )
            for seal in history.seals.values()
        ]
        return {
            "consignor": self._parties("consignor", "seller") or [*none],
            "consignee": self._parties("consignee", "buyer") or [*none],
            "carrier": [self._firm(history.plan["carrier"]), *([(request, self._t("box.request"))] if request else [])],
            "receiver": [self._firm(history.plan["receiver"])],
            "exit": [self._post(history.plan["exit_post"], history.departure)],
            "entry": [self._post(history.plan["entry_post"], history.destination)],
            "crossed": [self._crossed()],
            "vehicle": self._vehicles(),
            "containers": [self._number("container", number) for number in history.containers] or [*none],
            "seals": seals or [*none],
            "goods": [*map(self._goods, history.plan["declarations"])] or [(NOTHING, self._t("answer.empty"), "", "")],
            **self._masses(),
            "checks": [*self._checks()] or [(self._t("box.none"), "", "", "")],
            "signers": [(self._service(each), each) for each in (history.departure, history.destination)],
        }

    def _t(self, key: str, **values: object) -> str:
        return translate(self._language, key, **values)

    def _word(self, prefix: str, name: str) -> str:
        return word(self._language, prefix, name)

    def _mass(self, mass_g: int | None) -> str:
        return NOTHING if mass_g is None else mass(mass_g, self._language)

    def _local_time(self, at_ms: int, authority: str) -> str:
        return time_text(at_ms, self._form.corridor.utc_offset_min(self._countries.get(authority, "")) or 0)

    def _parties(self, role: str, trade_role: str) -> list[Row]:
        """Name each party once, with its declarations unless it has them all."""
        ucrs = self._history.plan["declarations"]
        found: dict[tuple[str, str], list[str]] = {}
        for ucr in ucrs:
            for party in dict.fromkeys(self._parties_of(ucr, role, trade_role)):
                found.setdefault(party, []).append(ucr)
        rows: list[Row] = []
        for (name, note), own in found.items():
            notes = [self._t(note) if name and note else "", ", ".join(own) if len(own) < len(ucrs) else ""]
            rows.append((_one_line(name) or self._t(note), "; ".join(filter(None, notes))))
        return rows

    def _parties_of(self, ucr: str, role: str, trade_role: str) -> Iterator[tuple[str, str]]:
        """Yield names, each with the code of a note. Without a name, the note says why."""
        if ucr not in self._history.declarations:
            yield "", "box.not_shown"
            return
        disclosed = self._form.opened(ucr)
        content = {**self._history.declarations[ucr].content, **disclosed}
        name = str(content.get(role, ""))
        # No contract has checked the shape of a disclosed value.
        parties = content.get("parties")
        traders = [
            (str(each["name"]), f"value.{trade_role}")
            for each in (parties if isinstance(parties, list) else ())
            if isinstance(each, dict) and each.get("role") == trade_role and each.get("name", name) != name
        ]
        own_role = f"box.{role}" if traders else ""
        yield name, "box.disclosed" if role in disclosed else own_role if name else "box.sealed"
        yield from traders
        if former := self._form.opened(ucr, in_force=False).get(role):
            yield str(former), "box.superseded"

    def _firm(self, participant: str) -> Row:
        name = self._names.get(participant)
        return (name, participant) if name else (participant, self._t("box.no_name"))

    def _service(self, authority: str) -> str:
        country = self._countries.get(authority, authority)
        key = f"box.customs.{country}"
        return self._t(key if key in catalogue("verify") else "box.customs", country=country)

    def _post(self, place: str, authority: str) -> Row:
        return self._form.corridor.post_name(place, self._language), self._service(authority)

    def _crossed(self) -> Row:
        crossing, history = self._form.overview, self._history
        if crossing is None or crossing.crossed_ms is None:
            return self._t("box.not_crossed" if crossing else "box.not_shown"), ""
        there, at_home = (
            self._local_time(crossing.crossed_ms, each) for each in (history.destination, history.departure)
        )
        return there, "" if at_home == there else at_home

    def _source(self, witness: str) -> str:
        if witness in (witnesses.DEPARTURE, witnesses.DESTINATION):
            return self._service(getattr(self._history, witness))
        return self._t(f"box.witness.{witness}")

    def _number(self, part: str, number: str, note: str = "") -> Row:
        """Give the number of a part of the truck, and who has read it."""
        witness = next((fact.witness for fact in self._facts if fact[:2] == (part, number)), witnesses.NOT_SHOWN)
        is_match = part in ("vehicle", "trailer") and witness not in (witnesses.NOBODY, witnesses.NOT_SHOWN)
        seen = self._t("box.matched" if is_match else "box.read", who=self._source(witness))
        return number, "; ".join(filter(None, (note, seen)))

    def _vehicles(self) -> list[Row]:
        history, crossing = self._history, self._form.overview
        rows = [self._number("vehicle", crossing.vehicle if crossing else history.vehicle)]
        if isinstance(history, RecordedHistory):
            if history.vehicle != rows[0][0]:
                rows.append(self._number("vehicle", history.vehicle, self._t("box.later_vehicle")))
            at_border = dict(witnesses.equipment_at(history.record, crossing.crossed_ms if crossing else None))
            for part, number, _ in self._facts:
                if part == "trailer":
                    note = "field.trailer" if number == at_border.get(part) else "box.later_trailer"
                    rows.append(self._number(part, number, self._t(note)))
        return rows

    def _goods(self, ucr: str) -> Row:
        crossing, declaration = self._form.overview, self._history.declarations.get(ucr)
        goods = next((each for each in (crossing.goods if crossing else ()) if each.ucr == ucr), Goods(ucr, None))
        if declaration is not None and (goods.items or not isinstance(self._history, RecordedHistory)):
            goods = _described(goods, declaration.content, self._form.opened(ucr))
        more = [self._t("answer.more_items", n=goods.more_items)] if goods.more_items else []
        items = "\n".join([*map(_one_line, goods.items), *more]) or self._t("answer.goods_not_shown")
        numbers = "\n".join(filter(None, (ucr, declaration.number if declaration else goods.number)))
        description = f"{items}\n{import_line(goods.imported, self._language)}"
        return numbers, description, self._mass(goods.declared_g), self._carried(goods)

    def documents(self) -> list[Row]:
        """Name the truck's proven documents. The remarks say what stands against them."""
        listed = self._history.documents if isinstance(self._history, RecordedHistory) else None
        records = {each.use.document: each.record for each in listed or () if each.record is not None}
        return [(_one_line(each.number), self._word("box.document", each.kind)) for each in records.values()]

    def _carried(self, goods: Goods) -> str:
        """Give the share too, so that nobody pays for a whole declaration of which this truck had a part."""
        if not goods.mass_g or not goods.declared_g:
            return self._mass(goods.mass_g)
        percent = (100 * goods.mass_g + goods.declared_g // 2) // goods.declared_g
        share = [] if percent == 100 else [self._t("box.share", percent=percent or "<1")]
        return "\n".join([self._mass(goods.mass_g), *share])

    def _masses(self) -> dict[str, list[Row]]:
        history, crossing = self._history, self._form.overview
        if crossing is None or not isinstance(history, RecordedHistory):  # no account of the goods before `escort` 4
            return {key: [(self._t("box.not_shown"), "")] for key in ("loaded", "arrived", "difference")}
        arrivals = self._arrivals(history, crossing.crossed_ms)
        arrived: list[Row] = [
            (self._mass(seen.goods_g) if crossing.goods else self._t("box.none"), self._weighed_by(seen))
            for seen in arrivals
        ]
        reason = "box.not_crossed" if crossing.crossed_ms is None else "box.not_weighed"
        return {
            "loaded": [self._loaded(history, crossing)],
            "arrived": arrived or [(self._t(reason), "")],
            "difference": self._booked_differences(history, crossing) or self._weighed_differences(history, arrivals),
        }

    def _weighings(self, authority: str) -> list[Observation]:
        return [seen for seen in self._observations if seen.goods_g is not None and seen.reading.authority == authority]

    def _weighed_by(self, seen: Observation) -> str:
        """Credit a scale only with what it read. The tare may be a yard's, and may include allowances."""
        who = self._source(seen.source)
        gross_g = seen.reading.mass_g
        if gross_g is None or seen.goods_g is None or gross_g == seen.goods_g:
            return self._t("box.weighed_by", who=who)
        return self._t("box.net_of", who=who, gross=self._mass(gross_g), tare=self._mass(gross_g - seen.goods_g))

    def _loaded(self, history: RecordedHistory, crossing: Overview) -> Row:
        if not crossing.masses_g or "planned" in crossing.masses_g or history.state == "refused":
            return NOTHING, ""
        balance = balance_of(history.record)
        weighings = self._weighings(history.departure)
        if not weighings and history.record.loaded_mass_g is None:
            return self._t("box.not_weighed"), ""
        sources = (self._weighed_by(seen) for seen in weighings if seen.goods_g == balance.loaded_g)
        basis = [] if balance.basis == "weighed" else [self._t(f"timeline.balance.{balance.basis}")]
        return self._mass(balance.loaded_g), "; ".join([next(sources, self._t("box.booked")), *basis])

    def _arrivals(self, history: RecordedHistory, crossed_ms: int | None) -> list[Observation]:
        """Return the destination's last weighing of the whole load, after that of its customs if the two differ."""
        if crossed_ms is None:
            return []
        ends_ms = [reading.recorded_ms for reading in history.timeline.readings if reading.event == "unload"]
        ends_ms += [time_ms - 1 for time_ms in _amendment_times_ms(history, _LOAD_FIELDS) if time_ms > crossed_ms]
        weighings = self._weighings(history.destination)
        whole = [seen for seen in weighings if all(seen.reading.recorded_ms <= end_ms for end_ms in ends_ms)]
        official = [seen for seen in whole if seen.source == witnesses.DESTINATION][-1:]
        return official if official and official[0].goods_g == whole[-1].goods_g else official + whole[-1:]

    def _booked_differences(self, history: RecordedHistory, crossing: Overview) -> list[Row]:
        # A load that is still whole on its truck is no difference.
        is_whole = crossing.masses_g.keys() <= {"planned", "under_way"}
        rows: list[Row] = [
            (self._mass(mass_g), self._word("timeline.account", place))
            for place, mass_g in crossing.masses_g.items()
            if place != "crossed" and not is_whole
        ]
        if gained_g := history.timeline.supplement.gained_g:
            rows.append((self._mass(gained_g), self._t("timeline.balance.gained")))
        return rows

    def _weighed_differences(self, history: RecordedHistory, arrivals: list[Observation]) -> list[Row]:
        timeline = history.timeline
        is_disputed = any(
            not remark.resolved and (remark.severity == "critical" or remark.topic == "dismissal")
            for remark in self._form.assessment.remarks
        )
        rows: list[Row] = [(self._t("box.see_remarks"), "")] if is_disputed else []
        if not arrivals or (timeline.lots and not self._weighings(history.departure)):
            return rows or [(self._t("box.unknown"), "")]
        # The file does not prove the tolerance. The contract applied it, and opened a finding for anything beyond it.
        has_finding = any(found.kind == "mass" and found.verdict != "misread" for found in timeline.findings)
        is_restated = bool(timeline.rulings or _amendment_times_ms(history, _LOAD_FIELDS))
        note = self._t("box.scale_differs" if has_finding or is_restated else "box.within_tolerance")
        differences_g = ((seen.goods_g or 0) - balance_of(history.record).loaded_g for seen in arrivals)
        rows += [(self._signed_mass(difference_g), note) for difference_g in differences_g if difference_g]
        reading = arrivals[-1].reading
        tare_g = reading.tare_g or history.record.extension.tare_g
        is_comparable = timeline.lots and not _amendment_times_ms(history, ("tare_g",))
        if tare_g and is_comparable and (allowed_g := (reading.mass_g or 0) - tare_g - (reading.goods_g or 0)):
            rows.append((self._t("box.vehicle_differs", mass=self._signed_mass(allowed_g)), self._t("box.of_vehicle")))
        return rows or [(self._t("box.none"), "")]

    def _signed_mass(self, mass_g: int) -> str:
        return f"+{self._mass(mass_g)}" if mass_g > 0 else self._mass(mass_g)

    def _checks(self) -> Iterator[Row]:
        history = self._history
        if not isinstance(history, RecordedHistory):
            for logged, mass_g in history.masses_g:
                shown = labelled(self._language, self._t("box.on_scale"), self._mass(mass_g))
                yield *self._check(logged.event, logged.time_ms, logged.authority, logged.statement.iss), shown
            return
        verdicts = {each.statement: each.verdict or "open" for each in history.timeline.findings if each.kind == "mass"}
        for reading, source, _ in self._observations:
            lines = [self._t("box.repeated")] if source == witnesses.REPEATED else self._scale_lines(reading)
            lines += [self._word("verdict", verdicts[reading.statement])] if reading.statement in verdicts else []
            signer = self._check(_step_of(reading), reading.happened_ms, reading.authority, reading.by, source)
            yield *signer, "\n".join(lines)

    def _scale_lines(self, reading: Reading) -> list[str]:
        lines = [] if reading.mass_g is None else [self._mass(reading.mass_g)]
        if reading.tare_g:
            lines.append(self._t("box.tare", mass=self._mass(reading.tare_g)))
        return lines or [NOTHING]

    def _check(self, event: str, at_ms: int, authority: str, by: str, source: str = witnesses.NOT_SHOWN) -> Row:
        role = self._service(authority) if source == witnesses.REPEATED else self._source(source)
        step = self._word("box.step" if f"box.step.{event}" in catalogue("verify") else "event.escort", event)
        signer = ", ".join(filter(None, (self._names.get(by), by)))
        return step, self._local_time(at_ms, authority), f"{role}\n{signer}"


def _step_of(reading: Reading) -> str:
    if reading.event != "read":
        return reading.event
    return "tare" if reading.tare_g else "weighing" if reading.mass_g else "read"


def _amendment_times_ms(history: RecordedHistory, fields: tuple[str, ...]) -> list[int]:
    amendments = history.timeline.amendments
    return [amended.recorded_ms for amended in amendments if any(name in fields for name, _, _ in amended.changes)]


def _one_line(text: str) -> str:
    """A line break separates the parts of a cell, so a signer's text must have none."""
    return text.replace("\n", " ")


def _described(goods: Goods, content: Mapping[str, Any], disclosed: Mapping[str, Any]) -> Goods:
    """Add what an assessment lacks: disclosed descriptions, and the items of a file without declarations' records."""
    declared, items = content.get("goods", ()), list(goods.items)
    if not items:
        items = [item_name(each.get("description", ""), each["hs"]) for each in declared]
        items += [item_name("", hs) for hs in listed_codes(content["goods_list"])] if "goods_list" in content else []
        goods = replace(goods, more_items=len(items[MAX_ITEMS_NAMED:]), declared_g=content["gross_mass_g"])
    for number, each in enumerate(declared):
        description, bare = disclosed.get(f"goods/{number}/description"), item_name("", each["hs"])
        if description and bare in items:
            items[items.index(bare)] = item_name(str(description), each["hs"])
    return replace(goods, items=tuple(items[:MAX_ITEMS_NAMED]))

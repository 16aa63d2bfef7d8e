"""Warns of what gateways and verifiers will report, by their rules, before the onward declaration is lodged."""

from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.model import plain
from comity._api.documents.formats.report import Report
from comity._api.messages import Message
from comity._contracts.proofs.journey.comparison import Onward, compare, irregularities, listed
from comity._contracts.proofs.journey.differences import Difference
from comity._contracts.proofs.journey.legs import Transport, goods_in


def warn_of_differences(ucr: str, home_country: str, content: Mapping[str, Any], report: Report) -> None:
    """Compare a valid content with the legs that it cites. Of the onward truck, only what is declared is known."""
    arrivals = report.arrivals
    differences = [each for arrival in arrivals for each in irregularities(arrival.leg)]
    differences += compare(arrivals, [Onward(goods_in(ucr, home_country, content))]).differences
    differences += _of_declared_transport([each.leg.transport for each in arrivals], content, report.seals)
    for found in dict.fromkeys(differences):
        values = {"subject": found.subject, "expected": _spelled(found.expected), "seen": _spelled(found.seen)}
        report.warn(Message("import.previous_leg", text=Message(f"journey.{found.kind}", **values)))


def warn_of_other_home(home: str, report: Report) -> None:
    """For a home authority whose country is unknown: only the one that received the goods is surely in theirs."""
    for leg in (each.leg for each in report.arrivals if each.leg.to_authority != home):
        report.warn(
            Message("import.other_home", authority=f"{leg.to_authority:.80}", country=leg.to_country, home=home)
        )


def _of_declared_transport(
    arrived: Sequence[Transport], content: Mapping[str, Any], seals: Sequence[str]
) -> Iterator[Difference]:
    vehicles = content.get("vehicles", ())
    plates = {_bare(each["id"]) for each in vehicles}
    is_same_vehicle = not plates or all(_bare(each.vehicle.partition("/")[2]) in plates for each in arrived)
    if not is_same_vehicle:
        declared = ("/".join(filter(None, (each.get("country"), each["id"]))) for each in vehicles)
        yield Difference("vehicle", "", listed(each.vehicle for each in arrived), ", ".join(declared))
    before, after = {box for each in arrived for box in each.containers}, set(content.get("containers", ()))
    # Of several declarations on one truck, each may be in only some of its containers.
    is_repacked = bool(after - before or (before - after and all(len(each.crossed_g) == 1 for each in arrived)))
    if is_repacked:
        yield Difference("containers", "", listed(before), listed(after))
    intact = {seal for each in arrived for seal in each.intact_seals}
    if seals and not set(map(_bare, intact)) <= set(map(_bare, seals)):
        is_transshipped = is_repacked or not (before or is_same_vehicle)
        yield Difference("resealed" if is_transshipped else "seals", "", listed(intact), f"{', '.join(seals):.400}")


def _bare(number: str) -> str:
    return "".join(filter(str.isalnum, number.upper()))


def kilograms(mass_g: int) -> Message:
    return Message("import.kilograms", mass=plain(Decimal(mass_g).scaleb(-3)))


def _spelled(value: int | str) -> str:
    return kilograms(value) if isinstance(value, int) else value or Message("text.none")

"""Compares the records of a day with what the model knows."""

from comity._contracts.escort.account import balance_of
from comity._contracts.queries.figures.interventions import causes_of
from comity._contracts.verdict.remarks import of_movement

# Two weighings within their limits, and their rounding.
WEIGHING_ERROR_KG = 120


def wrongs(day):
    """Yield each way in which a record does a truck an injustice, or lets a fraud pass."""
    for truck in day.trucks:
        for text in (_of_dishonest if truck.fraud else _of_honest)(day, truck):
            yield f"truck {truck.number} ({truck.kind}, {truck.fraud or 'honest'}): {text}"


def _of_honest(day, truck):
    record = day.ledger.movement(truck.mrn)
    balance = balance_of(record)
    if balance.crossed_g != balance.loaded_g or abs(balance.crossed_g / 1000 - truck.goods_kg) > WEIGHING_ERROR_KG:
        yield f"{truck.goods_kg} kg are recorded as {balance}"
    if [each.id for each in record.seals] != truck.marks["seals"]:
        yield f"it has the seals {record.seals}"
    yield from (f"{each} stands" for each in of_movement(record) if each.stands)
    if any(causes_of(record).values()) != bool(truck.people):
        yield f"it needed {truck.people}, and the figures say {causes_of(record)}"


def _of_dishonest(day, truck):
    place = day.stopped_at(truck)
    if truck.fraud == "one_character" and truck.sightings < 2:
        return
    if place is None:
        yield f"nothing is on record; it needed {truck.people}"
    elif place == "unloading" and not (truck.fraud == "theft" and truck.is_diesel):
        yield "it crossed the border"

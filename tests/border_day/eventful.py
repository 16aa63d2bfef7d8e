"""A day on which officers also seize goods, send trucks back, rule, and withdraw documents.

The model notes where each truck's goods really are. It reads no summary and no verdict.
"""

import itertools
import tempfile
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from tests.border_day.day import Day, trucks_of
from tests.support.harnesses.memory_post import AGRO, CN, KZ, WHY, grams
from tests.support.lanes.chained import IndexedLanePost

PART_KG = 1500
HARMLESS = ("", "crossed_on_paper")
TROUBLES = ("seized", "pilfered", "turned_back", "sent_back", "ruled_lost", "permit_withdrawn", "held")


@dataclass
class Truth:
    fate: str
    masses_kg: dict[str, float] = field(default_factory=dict)  # by place
    has_crossed: bool = False
    permit: str = ""


class EventfulDay(Day):
    """Every second honest truck meets one of the fates. `truths` is keyed by the truck's number."""

    def __init__(self, folder, trucks, noise):
        super().__init__(folder, trucks, noise, IndexedLanePost())
        fates = itertools.cycle(each for fate in (*HARMLESS[1:], *TROUBLES) for each in (fate, ""))
        self.truths = {each.number: Truth("caught" if each.fraud else next(fates)) for each in trucks}

    def had_trouble(self, truck):
        return self.truths[truck.number].fate not in HARMLESS

    def ucrs(self, truck):
        return [ucr for ucr, _ in self.ledger.movement(truck.mrn).plan.declarations]

    def _plan(self, truck):
        computer, truth = super()._plan(truck), self.truths[truck.number]
        if truth.fate == "permit_withdrawn":
            truth.permit = self.ledger.issue("quota", f"Q-{truck.number}", KZ, holders=[AGRO], mass_g=grams(300))
            self.ledger.do("document.present", AGRO, truth.permit, {"ucr": self.ucrs(truck)[0]})
        if truth.fate == "caught":  # nobody has confirmed what its lane found
            truth.masses_kg["under_way"] = truck.goods_kg
        return computer

    async def _through(self, truck, place):
        ledger, truth = self.ledger, self.truths[truck.number]
        match truth.fate, place:
            case "seized", "exit":
                part = {"ucr": self.ucrs(truck)[0], "mass_g": PART_KG * 1000, "fate": "seized"}
                ledger.do("amend", KZ, truck.mrn, {"removed": [part], **WHY})
                self._take_part(truck, "seized")
            case "turned_back", "exit":
                ledger.do("end", KZ, truck.mrn, {"result": "returned", **WHY})
                ledger.do("discharge", KZ, truck.mrn, WHY)
                truth.masses_kg["returned"] = truck.goods_kg
                return
            case "crossed_on_paper", "entry":
                ledger.rule(truck.mrn, "handed_over")
                return
        async for wait_s in super()._through(truck, place):
            yield wait_s

    def _take_part(self, truck, place):
        truck.goods_kg -= PART_KG
        self.truths[truck.number].masses_kg[place] = PART_KG

    def _is_caught(self, truck, place):
        return "returned" in self.truths[truck.number].masses_kg or super()._is_caught(truck, place)

    def _unload(self, truck):
        ledger, mrn, truth = self.ledger, truck.mrn, self.truths[truck.number]
        truth.has_crossed = True
        if truth.fate == "pilfered":
            self._take_part(truck, "lost")
            ledger.do("read", CN, mrn, {"mass_g": int((truck.goods_kg + truck.tare_kg) * 1000)})
            ledger.answer(CN, mrn)
        match truth.fate:
            case "sent_back":
                ledger.do("send_back", CN, mrn, WHY)
                ledger.do("take_back", KZ, mrn, ledger.weighed(mrn, round(truck.goods_kg + truck.tare_kg) / 1000))
            case "ruled_lost":
                ledger.rule(mrn, "lost")
            case "held":
                ledger.do("incident", CN, mrn, {"code": "customs_hold"})
            case _:
                super()._unload(truck)
        if truth.permit:
            ledger.do("document.withdraw", KZ, truth.permit, {"reason": "issued in error"})
        truth.masses_kg[{"sent_back": "returned", "ruled_lost": "lost"}.get(truth.fate, "crossed")] = truck.goods_kg


@cache
def eventful_day():
    """Return the day, played. Do not change it."""
    with tempfile.TemporaryDirectory() as folder:
        return EventfulDay(Path(folder), trucks_of(1, 16, 4), noise=8).play()

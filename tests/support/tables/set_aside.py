"""Ledgers with two declarations, of which the tables or an index may have to set the first aside.

Each has `marks`: by kind of statement, the size of the log after the last one about the first declaration or its truck.
"""

from functools import cache

from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES
from tests.support.harnesses.memory_post import CN_SYSTEM
from tests.support.odd_records import histories as h
from tests.support.odd_records.borders import ProvingPost
from tests.support.odd_records.values import UNSIGNED_ONLY
from tests.support.odd_records.variations import substituted

UCR = h.UCR
DECLARATION = f"declaration/{h.UCR}"
MOVEMENT = f"escort/{h.MRN}"


def _played(others, steps):
    border = ProvingPost(ESCORT_WITH_MISTYPED_MASSES)
    border.marks = {}
    for step in (*others, *steps):
        assert border.play(step) is Outcome.ACCEPTED, (step.kind, border.detail)
        border.marks[step.kind] = border.size
    return border


def _second_declaration():
    return h.recognised(h.content(), h.SECOND_UCR, 2)


@cache
def two_trips():
    names = {h.MRN: c.make_mrn(2), h.PLATE: "KZ/456DEF02", c.SEAL: "HS00000002"}
    trip = (*h.departure(h.SECOND_UCR), *h.handover(), *h.arrival())
    second = [step._replace(subject=c.make_mrn(2), payload=substituted(step.payload, names)) for step in trip]
    return _played([*_second_declaration(), *second], h.imported_lot())


@cache
def with_huge_import(is_corrected=True, kilograms=UNSIGNED_ONLY):
    figures = substituted(h.IMPORT_FIGURES, {"30000": kilograms})
    mistyped = h.Step("declaration.declare_import", CN_SYSTEM, UCR, {"number": h.IMPORT, "figures": figures})
    corrected = h.Step("declaration.amend_import", CN_SYSTEM, UCR, {"number": h.IMPORT, "figures": h.IMPORT_FIGURES})
    return _played(_second_declaration(), [*h.recognised(h.content()), mistyped, *[corrected] * is_corrected])

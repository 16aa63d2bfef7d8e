"""When an import contradicts its export, and which remark confirms it all the same."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._contracts.declaration.import_conflicts import _is_confirmed, import_conflicts
from tests.support.contracts.notes import stored_note
from tests.support.harnesses.memory_post import MACHINES, MemoryPost, grams
from tests.support.lots.lot import Lot, number


def export_with(*tonnes, hs=MACHINES):
    """Return an export of 30 t of machines, with a released import of each mass."""
    lot = Lot(0, 30, MemoryPost())
    for serial, each in enumerate(tonnes, 1):
        lot.declare(serial, "release", tonnes=each, hs=hs)
    return lot.post.declaration(lot.ucr)


@pytest.mark.parametrize(("tonnes", "kinds"), [((30,), []), ((60, 30), ["mass"]), ((30, 30), ["total"])])
def test_an_excess_is_blamed_on_one_import_if_possible_and_otherwise_on_all(tonnes, kinds):
    assert [kind for kind, *_ in import_conflicts(export_with(*tonnes))] == kinds


@pytest.mark.parametrize(("listed", "conflicts"), [(MACHINES, 1), ("100111", 0), ("980100", 0)])
def test_a_goods_list_covers_its_own_chapters_and_a_national_chapter_covers_all(listed, conflicts):
    content = SimpleNamespace(goods=(), listed=SimpleNamespace(hs=[listed]), gross_mass_g=grams(30))
    assert len(list(import_conflicts(replace(export_with(30, hs="100199"), content=content)))) == conflicts


@pytest.mark.parametrize(
    "change", [{"authority": "kz-kgd"}, {"kind": "laboratory"}, {"recorded_ms": 0}, {"status": "retracted"}]
)
def test_only_a_later_remark_of_the_partner_that_still_stands_confirms_an_import(change):
    record = export_with(60)
    (conflict,) = import_conflicts(record)
    remark = stored_note(authority="cn-gacc", text=number(1), recorded_ms=record.imports[0].since_ms)
    assert _is_confirmed(record.with_additions(notes=(remark,)), conflict.imports)
    assert not _is_confirmed(record.with_additions(notes=(remark._replace(**change),)), conflict.imports)

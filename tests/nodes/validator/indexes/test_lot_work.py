"""A validator decodes no more for a large lot than for a small one."""

import pytest

from comity._contracts.kernel import working_set
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.lots.lot import Lot


def decodings_for_a_release(imports: int, monkeypatch: pytest.MonkeyPatch) -> int:
    lot, decoded = Lot(2, 3_000, IndexedPost()), []
    for serial in range(imports):
        lot.declare(serial, tonnes=serial + 1)

    def release(serial: int) -> None:
        lot.do("release", serial)
        while lot.post.lists.list_waiting():
            pass

    release(0)
    with monkeypatch.context() as patch:
        decode = working_set.decode
        patch.setattr(working_set, "decode", lambda raw: decoded.append(raw) or decode(raw))
        patch.setattr(working_set, "SAFE_VALUE_BYTES", 0)  # as for the record of a lot of a thousand
        release(1)
    assert lot.post.state.get(f"declaration/{lot.ucr}") not in decoded
    return len(decoded)


def test_executing_and_listing_an_import_decodes_neither_the_export_nor_its_other_imports(monkeypatch):
    assert decodings_for_a_release(20, monkeypatch) == decodings_for_a_release(5, monkeypatch)

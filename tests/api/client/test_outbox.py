"""A device's outbox: on disk before it is sent, the same bytes after any power cut, never a statement twice."""

from __future__ import annotations

import itertools
import shutil
from pathlib import Path

import pytest

from comity._api.client import old_outbox as module
from comity._api.client.old_outbox import Outbox, OutboxDamaged, OutboxLocked
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement, sign_statement
from tests.api.client.outbox_support import full_disk

KEY = PrivateKey.generate()
NAME = "kz/truck/t-001"
SIGNED, FINAL = "kz~truck~t-001.signed", "kz~truck~t-001.final"


def _statement(number: int, subject: str = "19GBCKKCQSXV2FGVA8") -> Statement:
    return sign_statement(
        KEY, kind="escort.position", iss=NAME, sub=subject, iat_s=number, cti=number.to_bytes(16, "big"), payload={}
    )


def _waiting(outbox: Outbox) -> list[bytes]:
    found: list[bytes] = []
    while True:
        oldest = [outbox.oldest(subject) for subject in outbox.subjects()]
        if not oldest or oldest[0] is None:
            return found
        found.append(oldest[0].raw)
        outbox.done(oldest[0].id)


def _after_power_cut(directory: Path) -> Outbox:
    """What another process finds on the disk, the first one never having closed anything."""
    for number in itertools.count(1):
        found = directory.with_name(f"{directory.name}-{number}")
        if not found.exists():
            shutil.copytree(directory, found)
            return Outbox(found, NAME)
    raise AssertionError


def test_stored_statements_survive_a_power_cut_unchanged_and_in_order(tmp_path: Path) -> None:
    statements = [_statement(number) for number in range(5)]
    outbox = Outbox(tmp_path, NAME)
    for statement in statements:
        outbox.put(statement)
    outbox.done(statements[0].id)
    again = _after_power_cut(tmp_path)
    assert (again.signed, len(again)) == (5, 4)
    assert _waiting(again) == [statement.raw for statement in statements[1:]]
    again.close()
    assert len(_after_power_cut(tmp_path)) == 4


def test_order_is_kept_for_each_subject_by_itself(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path, NAME)
    first, second, other = _statement(1, "A"), _statement(2, "A"), _statement(3, "B")
    for statement in (first, second, other):
        outbox.put(statement)
    assert outbox.oldest("A") == first
    assert outbox.oldest("B") == other
    outbox.done(first.id)
    assert outbox.oldest("A") == second
    assert outbox.oldest("C") is None


def test_a_tail_torn_at_any_byte_loses_only_what_was_never_sent(tmp_path: Path) -> None:
    whole, torn = _statement(1), _statement(2)
    outbox = Outbox(tmp_path / "full", NAME)
    outbox.put(whole)
    before = (tmp_path / "full" / "kz~truck~t-001.signed").stat().st_size
    outbox.put(torn)
    outbox.close()
    data = (tmp_path / "full" / "kz~truck~t-001.signed").read_bytes()
    for length in range(before, len(data), 7):
        directory = tmp_path / f"cut-{length}"
        directory.mkdir()
        (directory / "kz~truck~t-001.signed").write_bytes(data[:length])
        again = Outbox(directory, NAME)
        assert again.oldest(whole.sub) == whole
        assert len(again) == 1
        again.put(torn)  # what follows the cut tail can be read again
        again.close()
        assert len(Outbox(directory, NAME)) == 2


def test_a_torn_final_marker_only_causes_a_resend(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path, NAME)
    statement = _statement(1)
    outbox.put(statement)
    outbox.done(statement.id)
    path = tmp_path / "kz~truck~t-001.final"
    path.write_bytes(path.read_bytes()[:-1])
    outbox.close()
    assert Outbox(tmp_path, NAME).oldest(statement.sub) == statement


def test_a_flipped_byte_stops_the_device_instead_of_sending_something_else(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path / "good", NAME)
    outbox.put(_statement(1))
    outbox.close()
    path = tmp_path / "good" / "kz~truck~t-001.signed"
    for position in (0, 3, 4, 5, 60):
        directory = tmp_path / f"flip-{position}"
        shutil.copytree(tmp_path / "good", directory)
        data = bytearray(path.read_bytes())
        data[position] ^= 0x80
        (directory / path.name).write_bytes(data)
        try:
            again = Outbox(directory, NAME)
        except OutboxDamaged:
            continue
        assert len(again) == 0 or again.oldest(_statement(1).sub) != _statement(1)


def test_a_final_marker_for_an_unknown_statement_is_corruption(tmp_path: Path) -> None:
    (tmp_path / "kz~truck~t-001.final").write_bytes(b"x" * 32)
    with pytest.raises(OutboxDamaged, match="never signed in this outbox"):
        Outbox(tmp_path, NAME)


def test_duplicates_and_unknown_ids_are_refused(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path, NAME)
    statement = _statement(1)
    outbox.put(statement)
    with pytest.raises(Misuse, match="in the outbox already"):
        outbox.put(statement)
    with pytest.raises(Misuse, match="is not in the outbox"):
        outbox.done(_statement(2).id)


def test_a_second_process_is_refused_and_takes_nothing_from_the_first(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path, NAME)
    statement = _statement(1)
    outbox.put(statement)
    with pytest.raises(OutboxLocked, match="another process"):
        Outbox(tmp_path, NAME)
    outbox.done(statement.id)
    outbox.close()
    assert len(Outbox(tmp_path, NAME)) == 0


@pytest.mark.parametrize("free_bytes", [0, 3, 50])
def test_a_statement_that_did_not_fit_on_disk_is_never_sent_and_later_ones_are_intact(
    tmp_path: Path, free_bytes: int
) -> None:
    outbox = Outbox(tmp_path, NAME)
    first, refused, later = _statement(1), _statement(2), _statement(3)
    outbox.put(first)
    with full_disk(tmp_path / SIGNED, free_bytes), pytest.raises(OSError, match="too large"):
        outbox.put(refused)
    outbox.put(later)
    assert outbox.waiting() == _after_power_cut(tmp_path).waiting() == [first, later]


def test_a_full_disk_does_not_prevent_sending_or_reopening(tmp_path: Path) -> None:
    outbox = Outbox(tmp_path, NAME)
    first, second = _statement(1), _statement(2)
    outbox.put(first)
    outbox.put(second)
    with full_disk(tmp_path / FINAL, 7):
        outbox.done(first.id)
    assert outbox.oldest(first.sub) == second
    outbox.done(second.id)
    assert _after_power_cut(tmp_path).waiting() == [first], "sent once more, which changes nothing"


@pytest.mark.parametrize("came_bytes", [0, 2, 4, 30, 150])
def test_a_zeroed_tail_loses_only_unsent_statements(tmp_path: Path, came_bytes: int) -> None:
    outbox = Outbox(tmp_path, NAME)
    first, cut = _statement(1), _statement(2)
    outbox.put(first)
    before = (tmp_path / SIGNED).stat().st_size
    outbox.put(cut)
    outbox.done(first.id)
    outbox.close()
    signed, final = (tmp_path / SIGNED).read_bytes(), (tmp_path / FINAL).read_bytes()
    (tmp_path / SIGNED).write_bytes(signed[: before + came_bytes].ljust(len(signed), b"\0"))
    (tmp_path / FINAL).write_bytes(final[: min(came_bytes, 20)].ljust(len(final) + 32, b"\0"))
    again = Outbox(tmp_path, NAME)
    assert again.waiting() == [first]
    again.done(first.id)
    again.close()
    assert len(Outbox(tmp_path, NAME)) == 0


def test_compaction_is_skipped_when_the_disk_is_full(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    outbox = Outbox(tmp_path, NAME)
    statements = [_statement(number) for number in range(4)]
    for statement in statements:
        outbox.put(statement)
    outbox.done(statements[0].id)
    outbox.close()
    monkeypatch.setattr(module, "COMPACT_BYTES", 0)
    with full_disk(tmp_path / FINAL, 0):
        again = Outbox(tmp_path, NAME)
    assert again.waiting() == statements[1:]
    again.close()
    smaller = Outbox(tmp_path, NAME)
    assert smaller.waiting() == statements[1:]
    assert (tmp_path / FINAL).stat().st_size == 0

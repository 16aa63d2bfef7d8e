"""Which notes give way in a full list, which give a task, and what a note may refer to."""

from types import SimpleNamespace

import pytest

from comity._contracts.kernel.harmless_notes import make_room
from comity._contracts.kernel.note_roles import RETRACTION
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, note_fault, note_tasks
from tests.support.contracts.notes import stored_note

AWAITED = stored_note(b"awaited", status="settled")


@pytest.mark.parametrize(
    ("oldest", "dropped"),
    [
        ([AWAITED, stored_note(b"result", settles=b"awaited")], [AWAITED]),
        ([AWAITED, stored_note(b"result", settles=b"awaited", result="findings")], []),
        ([stored_note(kind=RETRACTION)], []),
    ],
)
def test_neither_the_newest_note_nor_one_that_a_retraction_needs_gives_way(oldest, dropped):
    adverse = [stored_note(b"adverse", result="findings")] * (MAX_NOTES_KEPT - 1 - len(oldest))
    notes = (*oldest, *adverse, stored_note(b"newest"))
    kept = make_room(notes[:-1], notes)
    assert [each for each in notes if each not in kept] == dropped


@pytest.mark.parametrize(
    ("change", "count"), [({}, 1), ({"status": "settled"}, 0), ({"kind": RETRACTION}, 0), ({"authority": ""}, 0)]
)
def test_only_an_announced_result_is_a_task(change, count):
    assert len(note_tasks([stored_note(status="pending")._replace(**change)])) == count


@pytest.mark.parametrize("key", ["escort", "contract/escort"])
def test_a_note_cannot_refer_to_a_row_that_is_no_record(key):
    working = SimpleNamespace(has={"escort", "contract/escort"}.__contains__)
    assert "expected a record" in note_fault(SimpleNamespace(payload={"record": key}, working=working), ())

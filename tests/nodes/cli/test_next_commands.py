"""A task's English texts follow from its fields."""

import pytest

from comity._contracts.kernel.listing import Task

RECALL = "5c" * 32


@pytest.mark.parametrize(
    ("task", "event", "reason"),
    [
        (Task.of(["recognise", "waive", "refuse"], "cn", ()), "recognise, waive or refuse", ""),
        (Task.of(["answer"], "cn", (), "second_answer"), "answer (as the second officer)", ""),
        (Task.of(["note"], "cn", (), "recall_open", about=RECALL), "note", f"recall {RECALL}: settle its crossings"),
        (
            Task.of(["acknowledge"], "cn", (), "document_alert", about="permit/A_1", detail="recognition_refused"),
            "acknowledge",
            "permit/A_1: recognition refused",
        ),
    ],
)
def test_the_texts_follow_from_the_fields(task, event, reason):
    assert task.event == event
    assert task.reason == reason

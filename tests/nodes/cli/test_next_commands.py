"""A task means the same to the command, whether a gateway gives its fields or only its English texts."""

from dataclasses import asdict

import pytest

from comity._contracts.kernel.listing import TASK_REASONS, Task
from comity._contracts.registry.withdrawn_signers import Withdrawal
from comity._nodes.cli.next_commands import read_task, task_text

RECALL = "5c" * 32
OTHER_CODES = ("signature_withdrawn", "signature_in_doubt", "recall_interrupted", "recall_adverse")
RELEASED_CODES = [code for code in TASK_REASONS if code not in OTHER_CODES]


def as_released(task):
    return {name: getattr(task, name) for name in ("event", "by", "roles", "reason", "urgent")}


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
def test_the_released_texts_follow_from_the_fields(task, event, reason):
    assert task.event == event
    assert task.reason == reason


@pytest.mark.parametrize("code", RELEASED_CODES)
def test_an_earlier_gateways_task_is_worded_the_same(code):
    task = Task.of(["note", "answer"], "kz-kgd", (), code, about=RECALL)
    described = {"contract": "registry"}
    assert task_text(described, as_released(task)) == task_text(described, asdict(task))


@pytest.mark.parametrize("is_enforced", [True, False])
def test_an_earlier_gateways_task_tells_whether_a_signature_is_void(is_enforced):
    task = Withdrawal.REVOKED.task(["rule"], "kz-kgd", is_enforced=is_enforced)
    assert (read_task(as_released(task)).code == "signature_withdrawn") == is_enforced

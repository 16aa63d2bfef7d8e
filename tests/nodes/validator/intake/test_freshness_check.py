"""One confirmation serves all callers that came before it started, and no later one."""

import asyncio

from comity._nodes.validator.intake.freshness_check import FreshnessCheck
from comity._nodes.validator.ordering.read_index import ReadNotConfirmed


async def some_turns() -> None:
    for _ in range(5):
        await asyncio.sleep(0)


async def test_each_caller_is_answered_by_a_confirmation_started_after_its_request() -> None:
    answers: list[tuple[str, str | None]] = []
    questions: list[asyncio.Future[None]] = []

    async def confirm() -> None:
        questions.append(asyncio.get_running_loop().create_future())
        await questions[-1]

    confirming = FreshnessCheck(confirm)
    confirming.ask(lambda why: answers.append(("first", why)))
    await some_turns()
    for name in ("second", "third"):
        confirming.ask(lambda why, name=name: answers.append((name, why)))
    questions[0].set_result(None)
    await some_turns()
    assert answers == [("first", None)]
    questions[1].set_exception(ReadNotConfirmed("no majority"))
    await some_turns()
    assert answers[1:] == [("second", "no majority"), ("third", "no majority")]
    assert len(questions) == 2
    # And whoever comes later finds somebody who asks.
    confirming.ask(lambda why: answers.append(("fourth", why)))
    await some_turns()
    assert len(questions) == 3
    confirming.close()
    await some_turns()
    assert len(answers) == 3

"""The endings that a record shows afterwards are those that somebody who watched every statement has seen."""

import pytest

from comity._contracts.catalogue import newest_versions
from comity._contracts.escort.record import decode_movement
from comity._contracts.execute import BlockExecution
from comity._contracts.queries.endings import endings_of, possibly_ended
from tests.support.border_model.yard_day import YardDay
from tests.support.harnesses.memory_post import MemoryPost


@pytest.mark.parametrize("escort", [6, newest_versions()["escort"]])
def test_random_days(escort, monkeypatch):
    states = {}
    seen = {}
    execute = BlockExecution.execute

    def watched(execution, statement, *more):
        outcome = execute(execution, statement, *more)
        for key, raw in execution.changes.items():
            if key.startswith("escort/"):
                state = decode_movement(raw).state
                if state in ("discharged", "refused") and state != states.get(key):
                    seen.setdefault(key, {})[statement.id] = state
                    assert key.removeprefix("escort/") in possibly_ended(statement, execution.results[-1][2])
                states[key] = state
        return outcome

    monkeypatch.setattr(BlockExecution, "execute", watched)
    count = 0
    for seed in range(12):
        states.clear()
        seen.clear()
        day = YardDay(escort, seed)
        for _ in range(40):
            day.act()
        for key in states:
            assert endings_of(decode_movement(day.post.state.records[key])) == seen.get(key, {}), day.log
        count += len(seen)
    assert count > 3


def test_a_record_without_a_timeline_shows_its_ending():
    post = MemoryPost(3)
    mrn = post.trip(post.declare(), "arrived")
    assert endings_of(post.movement(mrn)) == {}
    assert list(endings_of(post.movement(post.on(mrn, "discharged"))).values()) == ["discharged"]

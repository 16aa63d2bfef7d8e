"""Helpers that `test_recovery` shares with other tests."""

from __future__ import annotations

from comity.consensus import (
    Action,
    ConfigurationChange,
    Step,
)


def recovery(lost: tuple[str, ...], new: tuple[str, ...], authority: str = "kz") -> ConfigurationChange:
    steps = [Step(Action.REMOVE, name) for name in lost] + [Step(Action.ADD_VOTER, name, authority) for name in new]
    return ConfigurationChange(tuple(steps), b"signed by both", recovery=True)

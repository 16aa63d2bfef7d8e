"""Builds the membership change that recovers an authority's lost validators."""

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    ConfigurationChange,
)


def recovery(lost: tuple[str, ...], new: tuple[str, ...], authority: str = "kz") -> ConfigurationChange:
    steps = [ChangeStep(ChangeAction.REMOVE, name) for name in lost] + [
        ChangeStep(ChangeAction.ADD_VOTER, name, authority) for name in new
    ]
    return ConfigurationChange(tuple(steps), b"signed by both", recovery=True)

"""A simple, slow reference implementation of the membership rules, using dictionaries from member to role.

A role is `voter of X`, `witness` or `learner`. A membership is one such dictionary, or two while it is joint.
"""

from collections.abc import Iterable
from dataclasses import replace
from itertools import combinations

from comity._consensus import ChangeAction, Configuration, ConfigurationChange, Membership

Roles = dict[str, str]
Halves = tuple[Roles, Roles | None]


class Unanimous(Roles):
    """The surviving old voters during a joint recovery. A quorum needs all of them."""


def roles_of(configuration: Configuration) -> Roles:
    if configuration.unanimous:
        return Unanimous(roles_of(replace(configuration, unanimous=False)))
    roles = {member: f"voter of {authority}" for member, authority in configuration.voters.items()}
    roles |= dict.fromkeys(configuration.witnesses, "witness")
    return roles | dict.fromkeys(configuration.learners, "learner")


def halves_of(membership: Membership) -> Halves:
    return roles_of(membership.incoming), roles_of(membership.outgoing) if membership.outgoing else None


def authorities(roles: Roles) -> set[str]:
    return {role for role in roles.values() if role.startswith("voter of ")}


def electors(roles: Roles) -> set[str]:
    return {member for member, role in roles.items() if role != "learner"}


def changed(halves: Halves, change: ConfigurationChange) -> Halves | None:
    """What the change leads to; None where it may not be."""
    now, before = halves
    if not change.steps:
        return (now, None) if before is not None else None
    if before is not None and (not change.recovery or isinstance(before, Unanimous)):
        return None
    if ChangeAction.KEEP in {step.action for step in change.steps}:
        return (now, None) if len(change.steps) == 1 and not change.recovery else None
    after = dict(now)
    for step in change.steps:
        old = after.pop(step.member, None)
        if step.action is ChangeAction.REMOVE:
            if old is None:
                return None
            continue
        new = {ChangeAction.ADD_WITNESS: "witness", ChangeAction.ADD_LEARNER: "learner"}.get(
            step.action, f"voter of {step.authority}"
        )
        if old == new or (old and old.startswith("voter of ") and new.startswith("voter of ")):
            return None
        after[step.member] = new
    if authorities(after) != authorities(now):
        return None
    if change.recovery:
        return after, left_of(halves, change)
    return (after, None) if len(change.steps) == 1 else (after, now)


def left_of(halves: Halves, change: ConfigurationChange) -> Unanimous | None:
    """All who had a vote and are not lost. None where an authority lost some of its voters, or nobody lost all."""
    gone = {step.member for step in change.steps if step.action is ChangeAction.REMOVE}
    had = {member: role for roles in reversed(halves) for member, role in (roles or {}).items() if role != "learner"}
    sides = {role for role in authorities(halves[0]) if gone >= {each for each in halves[0] if halves[0][each] == role}}
    if not sides or any(role not in {*sides, "witness"} for member, role in had.items() if member in gone):
        return None
    return Unanimous({member: role for member, role in had.items() if member not in gone and role not in sides})


def elects(halves: Halves, members: set[str]) -> bool:
    """Whether the votes of these elect: a majority, and of both halves."""
    return all(
        electors(roles) <= members
        if isinstance(roles, Unanimous)
        else 2 * len(members & electors(roles)) > len(electors(roles))
        for roles in halves
        if roles is not None
    )


def commits(halves: Halves, members: set[str]) -> bool:
    """Whether what these have on disk is committed: a majority and a voter of each authority, and of both halves."""
    return elects(halves, members) and all(
        authorities({member: role for member, role in roles.items() if member in members}) == authorities(roles)
        for roles in halves
        if roles is not None
    )


def subsets(members: Iterable[str]) -> list[set[str]]:
    ordered = sorted(members)
    return [set(chosen) for size in range(len(ordered) + 1) for chosen in combinations(ordered, size)]


def all_meet(one: Halves, other: Halves) -> bool:
    """Whether each election quorum of one shares a member with each commit quorum of the other, and the other way."""
    everybody = {member for halves in (one, other) for roles in halves if roles is not None for member in roles}
    possible = subsets(everybody)
    for left, right in ((one, other), (other, one)):
        electing = [chosen for chosen in possible if elects(left, chosen)]
        committing = [chosen for chosen in possible if commits(right, chosen)]
        if not all(chosen & others for chosen in electing for others in committing):
            return False
    return True

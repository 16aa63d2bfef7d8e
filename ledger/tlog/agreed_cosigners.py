"""The further cosigners that both authorities have agreed on, and the policy that follows from them.

What they agree on is the part of a policy (`ledger.tlog.policy`) that is about further cosigners alone: their `witness`
lines, groups, and a `quorum` that says which of them a checkpoint needs. Validators come and go, so their own lines are
not in it; `with_agreed` puts both together, the same way for validators, for those who verify, and for an audit.

Promises: a text that was taken can be put together with the policy of any validators, whatever they are called and
whatever keys they have. One key counts once: a validator's own cosignature never stands for a further one.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from comity.ledger.errors import Malformed
from comity.ledger.tlog._policy import NONE, Group, Policy, parse_plain_policy
from comity.ledger.tlog.cosignature import SUBTREE_KEYS
from comity.ledger.tlog.note import COSIGNATURE_V1

EVERYBODY = "everybody"
DEMANDED = "further"
# Every validator verifies a signature of each, now and then.
MAX_AGREED_COSIGNERS = 32


@dataclass(frozen=True, slots=True)
class Agreed:
    """An agreed text, and from where on it counts."""

    text: str
    from_height: int
    time_ms: int
    proposal: str

    def __str__(self) -> str:
        names = ", ".join(each.name for each in parse_agreed(self.text).witnesses)
        return f"{names} from height {self.from_height} on by {self.proposal}"


def parse_agreed(text: str) -> Policy:
    """The further cosigners of a text; Malformed unless they are all that it names, and it demands some of them."""
    policy = parse_plain_policy(text.encode())
    if policy.logs:
        raise _bad("expected no log line: each authority's policy has its own")
    if policy.quorum == NONE or not policy.witnesses:
        raise _bad("expected witness lines, and a quorum that names them")
    if len(policy.witnesses) > MAX_AGREED_COSIGNERS:
        raise _bad(f"too many witnesses: expected at most {MAX_AGREED_COSIGNERS}, got {len(policy.witnesses)}")
    if any(policy.quorum in group.members for group in policy.groups):
        raise _bad(f"quorum {policy.quorum} is a member of a group: name the group, or leave it out")
    for witness in policy.witnesses:
        if witness.url is None and witness.key.algorithm not in SUBTREE_KEYS:
            raise _bad(
                f"witness {witness.name}: expected an ML-DSA-44, SM2 or GOST key, or the url of an outside witness"
            )
        if witness.url is not None and not witness.url.startswith(("https://", "http://")):
            raise _bad(f"witness {witness.name}: expected a url of https or http, got {witness.url[:80]!r}")
    return policy


def agreed_lines(file: bytes) -> str | None:
    """The text to agree on, from a file of people: without comments, and where it demands nobody, all are demanded.

    None for a file without lines. Malformed if it cannot be agreed on.
    """
    rows = [line.strip() for line in file.decode("utf-8-sig", "surrogateescape").splitlines()]
    rows = [row for row in rows if row and not row.startswith("#")]
    if not rows:
        return None
    words = [row.split() for row in rows]
    if not any(each[0] == "quorum" for each in words):
        if any(each[0] == "group" for each in words):
            raise _bad("groups, and no quorum line that names one")
        names = " ".join(each[1] for each in words if each[0] == "witness" and len(each) > 1)
        rows += [f"group {DEMANDED} all {names}", f"quorum {DEMANDED}"]
    text = "".join(f"{row}\n" for row in rows)
    parse_agreed(text)
    return text


def with_agreed(members: Policy, agreed: Policy) -> Policy:
    """The policy of the validators, and what was agreed beside it: both quorums have to be met."""
    agreed = beside(members, agreed)
    if agreed.quorum == NONE:
        return members
    taken = {each.name for each in members.witnesses} | {each.name for each in members.groups}
    names: dict[str, str] = {}
    for name in (*(each.name for each in agreed.witnesses), *(each.name for each in agreed.groups)):
        names[name] = _free(name, taken)
        taken.add(names[name])
    witnesses = [replace(each, name=names[each.name]) for each in agreed.witnesses]
    groups = [
        Group(names[each.name], each.threshold, tuple(names[name] for name in each.members)) for each in agreed.groups
    ]
    both = _free(EVERYBODY, taken)
    return replace(
        members,
        witnesses=(*members.witnesses, *witnesses),
        groups=(*members.groups, *groups, Group(both, 2, (members.quorum, names[agreed.quorum]))),
        quorum=both,
    )


def beside(members: Policy, agreed: Policy) -> Policy:
    """What is left to demand without those that cosign as validators: as many as before, or all that there are."""
    keys = {
        each.key.public_key for each in members.witnesses if each.url is None and each.key.algorithm == COSIGNATURE_V1
    }
    witnesses = tuple(each for each in agreed.witnesses if each.key.public_key not in keys)
    left = {each.name for each in witnesses}
    groups = []
    for group in agreed.groups:  # members precede the groups that they are in
        names = tuple(name for name in group.members if name in left)
        if names:
            groups.append(Group(group.name, min(group.threshold, len(names)), names))
            left.add(group.name)
    return replace(
        agreed, witnesses=witnesses, groups=tuple(groups), quorum=agreed.quorum if agreed.quorum in left else NONE
    )


def _free(name: str, taken: set[str]) -> str:
    """A name that no other line has; what it is called says nothing about who counts."""
    while name in taken:
        name += "-further"
    return name


def _bad(message: str) -> Malformed:
    return Malformed("bad_policy", message)

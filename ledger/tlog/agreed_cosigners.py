"""Parses the extra cosigners that both authorities have agreed on, and merges them into a policy.

The agreed text is the part of a policy (`ledger.tlog.policy`) that concerns extra cosigners only: their `witness`
lines, groups, and a `quorum` that says which of them a checkpoint needs. Validators change over time, so they are not
in it. `with_agreed` merges the two, in the same way for validators, verifiers and audits.

Guarantees: an accepted text can be merged with the policy of any validators, whatever their names and keys. Each key
counts once: a validator's own cosignature never counts as an extra one.
"""

from dataclasses import dataclass, replace

from comity._ledger.errors import Malformed
from comity._ledger.tlog.cosignature import SUBTREE_KEYS
from comity._ledger.tlog.note import COSIGNATURE_V1
from comity._ledger.tlog.policy_rules import NONE, Group, Policy, parse_plain_policy

EVERYBODY = "everybody"
DEMANDED = "further"
# Limited because every validator regularly verifies a signature of each.
MAX_AGREED_COSIGNERS = 32


@dataclass(frozen=True, slots=True)
class AgreedCosigners:
    """The agreed list of extra cosigners, with the block and the proposal that put it in force."""

    text: str
    from_height: int
    time_ms: int
    proposal: str

    def __str__(self) -> str:
        names = ", ".join(each.name for each in parse_agreed(self.text).witnesses)
        return f"{names} from height {self.from_height} on by {self.proposal}"


def parse_agreed(text: str) -> Policy:
    """Parse an agreed text. Raises Malformed unless it lists only extra cosigners and requires some of them."""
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
    """Convert a hand-written file to the text to propose: remove comments, and require all cosigners if it has no
    quorum.

    Returns None for an empty file. Raises Malformed if the result is invalid.
    """
    rows = [line.strip() for line in file.decode("utf-8-sig", "surrogateescape").splitlines()]
    rows = [row for row in rows if row and not row.startswith("#")]
    if not rows:
        return None
    words = [row.split() for row in rows]
    if not any(each[0] == "quorum" for each in words):
        if any(each[0] == "group" for each in words):
            raise _bad("groups are defined, but no quorum line names one")
        names = " ".join(each[1] for each in words if each[0] == "witness" and len(each) > 1)
        rows += [f"group {DEMANDED} all {names}", f"quorum {DEMANDED}"]
    text = "".join(f"{row}\n" for row in rows)
    parse_agreed(text)
    return text


def with_agreed(members: Policy, agreed: Policy) -> Policy:
    """Merge the validators' policy with the agreed extra cosigners. The result requires both quorums."""
    agreed = without_validator_keys(members, agreed)
    if agreed.quorum == NONE:
        return members
    taken = {each.name for each in members.witnesses} | {each.name for each in members.groups}
    names: dict[str, str] = {}
    for name in (*(each.name for each in agreed.witnesses), *(each.name for each in agreed.groups)):
        names[name] = _unused_name(name, taken)
        taken.add(names[name])
    witnesses = [replace(each, name=names[each.name]) for each in agreed.witnesses]
    groups = [
        Group(names[each.name], each.threshold, tuple(names[name] for name in each.members)) for each in agreed.groups
    ]
    both = _unused_name(EVERYBODY, taken)
    return replace(
        members,
        witnesses=(*members.witnesses, *witnesses),
        groups=(*members.groups, *groups, Group(both, 2, (members.quorum, names[agreed.quorum]))),
        quorum=both,
    )


def without_validator_keys(members: Policy, agreed: Policy) -> Policy:
    """Remove the validators' keys from the agreed policy. A threshold is lowered only if too few members remain."""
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


def _unused_name(name: str, taken: set[str]) -> str:
    """Return the name, with suffixes added until it is unused. Names do not affect whose signatures count."""
    while name in taken:
        name += "-further"
    return name


def _bad(message: str) -> Malformed:
    return Malformed("bad_policy", message)

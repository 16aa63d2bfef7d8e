"""Keeps a key history from changing the further cosigners that a verifier requires.

Further cosignatures are for those who do not rely on Ed25519 alone, and a key history has only Ed25519 signatures. The
former cosigners cannot confirm the change either: they sign checkpoints, which do not show it, and their keys may be
lost. So the verifier confirms it, with a fingerprint from its own authority.
"""

from hashlib import sha256
from typing import Protocol

from comity._ledger.errors import Untrue
from comity._ledger.tlog.agreed_cosigners import parse_agreed
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.trust.history import FURTHER_COSIGNERS, KeyHistory

FINGERPRINT_DIGITS = 32


class Steps(Protocol):
    """The verified steps of a trust file."""

    @property
    def history(self) -> KeyHistory: ...

    @property
    def registers(self) -> tuple[MembershipRegister, ...]: ...


def requires_further(history: KeyHistory) -> bool:
    """Return whether an agreement on further cosigners is in force."""
    agreed = history.about(FURTHER_COSIGNERS)
    return bool(agreed and agreed[-1].value)


def further_fingerprint(steps: Steps) -> str:
    """Return a hash of everything that decides which further cosigners are required."""
    agreed = steps.history.about(FURTHER_COSIGNERS)
    keys = {each.key.public_key for one in agreed if one.value for each in parse_agreed(one.value.decode()).witnesses}
    # A cosigner whose key becomes a validator's is no longer required (`without_validator_keys`).
    voters = {member.cosigner_key for register in steps.registers for member in register.of(Role.VOTER)}
    lines = [*(each.line() for each in agreed), *sorted(f"voter {key.hex()}\n" for key in keys & voters)]
    return sha256("".join(lines).encode()).hexdigest()[:FINGERPRINT_DIGITS]


def verify_further_kept(held: Steps, offered: Steps, accepted: str) -> None:
    """Raise Untrue if the offered steps change required cosigners, unless `accepted` is their fingerprint."""
    new = further_fingerprint(offered)
    if not requires_further(held.history) or new in (further_fingerprint(held), accepted):
        return
    # The message omits the new fingerprint: copying it from here would confirm nothing.
    problem = "has other further cosigners than that fingerprint" if accepted else "changes the further cosigners"
    raise Untrue(
        "further_changed",
        f"the source {problem}, and only Ed25519 keys have signed this. Ask your authority for the fingerprint that "
        "`comity trust show` prints there, and run: comity trust update FILE --from URL --accept-further FINGERPRINT",
    )

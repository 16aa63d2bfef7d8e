"""Which registrar keys a key history lists as replaced, and whether a membership change depends on one of them.

The membership has its own list of signing keys, so a key that the ledger has replaced stays on that list until a change
distrusts it. It may have to sign that very change. Its signature therefore neither invalidates a change nor proves it:
a key that is not retired must confirm the change.
"""

from collections.abc import Iterable, Sequence

from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import Untrue
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import VerifierKey
from comity._ledger.tlog.signed_changes import split_change
from comity._ledger.tlog.trust.history import REGISTRAR_KEY, Decision


def registrar_keys(genesis: Genesis, decisions: Iterable[Decision], authority: str) -> list[PublicKey]:
    """Return the keys of an authority's registrar, oldest first. All but the last are replaced. Raises Malformed."""
    first = (each.registrar_key for each in genesis.authorities if each.name == authority)
    later = (each.value for each in decisions if each.topic == f"{REGISTRAR_KEY}/{authority}")
    return [PublicKey.from_cose_key(key) for key in (*first, *later)]


def may_take_over(key: VerifierKey, governed: PublicKey) -> bool:
    """Return whether a retired key may bring `key` into the membership, given the registrar's key that both approved.

    A deputy does not qualify, since a thief may have enrolled it. Only Ed25519 keys sign changes, so an authority whose
    registrar has another kind of key has no choice but a deputy.
    """
    return governed.alg != EDDSA or key.public_key == governed.material


def signer_of(before: MembershipRegister, note: bytes, authority: str) -> VerifierKey:
    """Return the key that signed a verified change for an authority. `before` is the membership that it applies to."""
    line = split_change(note)[1][before.authorities.index(authority)]
    return next(key for key in before.signers[authority] if (key.name, key.key_id) == (line.name, line.key_id))


def verify_confirmed(
    authority: str,
    keys: Sequence[PublicKey],
    registers: Sequence[MembershipRegister],
    notes: Sequence[bytes],
    history_signers: Iterable[str],
    *,
    majority: bool,
) -> None:
    """Raise Untrue if new changes rest on a replaced key of an authority, and no key that is still valid confirms them.

    `keys` are the registrar's keys that the verifier knows. `notes` lead from its membership, the first of `registers`,
    to the last. A later change confirms all earlier ones, since it names the hash of their result. So does the key
    history, if validators signed it that voted before the replaced key was used.
    """
    *replaced, current = (key.material for key in keys)
    trusted, is_confirmed = registers[0], True
    for before, note, after in zip(registers[:-1], notes, registers[1:], strict=True):
        valid = {key.public_key for key in trusted.signers[authority]}.difference(replaced) | {current}
        is_confirmed = signer_of(before, note, authority).public_key in valid
        if is_confirmed:
            trusted = after
    voters = {member.name for member in trusted.of(Role.VOTER, authority)}
    if is_confirmed or len(voters.intersection(history_signers)) > (len(voters) // 2 if majority else 0):
        return
    raise Untrue(
        "signer_replaced",
        f"membership change {trusted.number + 1} is signed with a registrar key of {authority} that has been replaced, "
        f"and no valid key of {authority} confirms it: tell the authorities",
    )

"""Proposes, signs, checks and submits a change of the membership."""

import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from comity._api.client.errors import Overloaded, ProblemError, Unavailable, Unreachable
from comity._api.runtime.failures import RefusedError, UsageError
from comity._api.runtime.input_files import read_small_file
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import parse_genesis_sha256
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.parsing.text import UnparsableInput, decode_text
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import (
    MembershipChange,
    MembershipRegister,
    Step,
    StepAction,
    appoint_step,
    parse_step,
)
from comity._ledger.tlog.policy import is_trust_file
from comity._ledger.tlog.signed_changes import (
    ChangeSignatures,
    check_signatures,
    sign_change,
    signer_key,
    split_change,
    verify_chain,
)
from comity._ledger.tlog.trust import TrustFile, parse_trust_file, signed_changes_of, trust_policy
from comity._nodes.registrar.handover import check_signers, handover_steps

if TYPE_CHECKING:
    from comity._api.client.http import Client

RETRY_PAUSE_S = 1.0
# Temporary refusals, such as no leader or a new validator that is still catching up. The same change may succeed later.
RETRYABLE_REFUSALS = (
    *("no_leader", "not_leader", "leadership_transfer", "halted"),
    *("not_caught_up", "term_not_open", "change_pending", "overloaded"),
)


type Connect = Callable[[str], AbstractContextManager[Client]]


class ChangeSource(NamedTuple):
    """Where the signed changes come from: a gateway, or a file. Neither need be trusted."""

    gateway: str | None
    changes: Path | None
    connect: Connect

    def __str__(self) -> str:
        return str(self.gateway or self.changes)

    def register(self, genesis: Genesis) -> tuple[MembershipRegister, list[bytes]]:
        """Verify the signed changes, and return the current membership register and the changes."""
        if (self.gateway is None) == (self.changes is None):
            raise UsageError("expected one of --gateway and --changes")
        try:
            if self.gateway is not None:
                with self.connect(self.gateway) as client:
                    notes = [note.encode() for note in client.membership()["changes"]]
                    network = parse_genesis_sha256(client.status().get("genesis_sha256"))
            else:
                data = b"" if self.changes is None else read_small_file(self.changes)
                notes = signed_changes_of(data)
                network = parse_trust_file(data).network if is_trust_file(data) else None
            # Before the first change, no signature would show the mistake.
            if network not in (None, MembershipRegister.of_genesis(genesis).network):
                raise RefusedError(f"{self}: is of another network than --genesis")
            return verify_chain(genesis, notes)[-1], notes
        except (Malformed, Untrue) as error:
            raise RefusedError(f"{self}: the membership changes are invalid: {error}") from error


class ChangeRequest(NamedTuple):
    """What a change shall do. A signer is an authority, the id of its registrar or deputy, and that one's .pub file."""

    added: Sequence[Path]
    promote: Sequence[str]
    demote: Sequence[str]
    remove: Sequence[str]
    lost: str | None
    trust: Sequence[tuple[str, str, Path]]
    distrust: Sequence[tuple[str, str, Path]]
    retire_keys: bool


class ChangeCheck(NamedTuple):
    change: MembershipChange
    members_after: list[str]
    signed: tuple[str, ...]
    missing: tuple[str, ...]
    problem: str  # empty if the change can be submitted


class Submission(NamedTuple):
    reply: dict[str, Any]
    refusal: str


def read_held_trust(path: Path) -> TrustFile:
    """Return what a trust file or a genesis record knows, without a verifier's own terms."""
    try:
        data = read_small_file(path)
        if is_trust_file(data):
            return replace(trust_policy(data).trust, majority=False, further=False)
        genesis = Genesis.decode(data)
        return TrustFile(genesis, genesis.authorities[0].name)
    except LedgerError as error:
        raise UsageError(f"{path}: is not a genesis record: {error}") from error


def read_change(path: Path) -> tuple[MembershipChange, Any, bytes]:
    data = read_small_file(path)
    try:
        return *split_change(data), data
    except Malformed as error:
        raise UsageError(f"{path}: {error}") from error


def _member(path: Path) -> str:
    """Read the line of a `member` file. Line endings are dropped: only the resulting change is signed."""
    try:
        return decode_text(read_small_file(path)).strip()
    except UnparsableInput as error:
        raise UsageError(f"{path}: {error}") from error


def _with_handover(
    steps: list[Step], register: MembershipRegister, held: TrustFile, source: ChangeSource
) -> list[Step]:
    """Add the steps that bring the membership's signing keys into line with the ledger."""
    if source.gateway is None:
        raise UsageError("--retire-keys needs --gateway")
    with source.connect(source.gateway) as client:
        found = handover_steps(client, held, register, steps)
    if found == steps:
        raise RefusedError("nothing to retire: the membership trusts no key that the ledger has retired so far")
    return found


def _recovery(register: MembershipRegister, authority: str, added: list[Step]) -> list[Step]:
    """Return the steps that mark all members of the authority as lost and appoint the new validators."""
    if authority not in register.authorities:
        raise UsageError(f"--lost {authority}: expected one of {', '.join(register.authorities)}")
    if not added:
        raise UsageError(f"--lost {authority}: expected --add with the `member` file of each new validator")
    gone = [member.name for member in register.members.values() if member.party == authority]
    return [*(Step(StepAction.LOST, name) for name in gone), *map(appoint_step, added)]


def propose_change(held: TrustFile, source: ChangeSource, asked: ChangeRequest) -> MembershipChange:
    register, _ = source.register(held.genesis)
    try:
        steps = [parse_step(_member(path)) for path in asked.added]
        if asked.lost is not None:
            steps = _recovery(register, asked.lost, steps)
        for verb, names in (
            (StepAction.PROMOTE, asked.promote),
            (StepAction.DEMOTE, asked.demote),
            (StepAction.REMOVE, asked.remove),
        ):
            steps += [Step(verb, name) for name in names]
        for verb, signers in ((StepAction.TRUST, asked.trust), (StepAction.DISTRUST, asked.distrust)):
            steps += [Step(verb, name, signer=signer_key(who, read_small_file(path))) for name, who, path in signers]
        if asked.retire_keys:
            steps = _with_handover(steps, register, held, source)
        if not steps:
            expected = "--add, --promote, --demote, --remove, --trust, --distrust or --retire-keys"
            raise UsageError(f"nothing to change: expected {expected}")
        return register.change(steps)
    except Malformed as error:
        raise UsageError(str(error)) from error
    except Untrue as error:
        raise RefusedError(str(error)) from error


def add_signature(
    file: Path, genesis: Genesis, source: ChangeSource, key: PrivateKey
) -> tuple[MembershipChange, bytes, ChangeSignatures]:
    """Return a file's change, its content with one more signature, and who has then signed."""
    is_first_membership = source.gateway is None and source.changes is None
    register = MembershipRegister.of_genesis(genesis) if is_first_membership else source.register(genesis)[0]
    change, _, data = read_change(file)
    try:
        if change.present == register.digest:
            register.after_new(change)
        signed = sign_change(data, key, register)
        return change, signed, check_signatures(register, *split_change(signed))
    except (Malformed, Untrue) as error:
        needs_changes = error.code == "not_a_registrar" and is_first_membership
        hint = ". If a membership change has trusted this key, add --gateway or --changes" if needs_changes else ""
        raise RefusedError(f"{file}: {error}{hint}") from error


def check_change(file: Path, genesis: Genesis, source: ChangeSource) -> ChangeCheck:
    register, _ = source.register(genesis)
    change, lines, data = read_change(file)
    problem, members = "", list[str]()
    signed: tuple[str, ...] = ()
    missing = tuple(authority.name for authority in genesis.authorities)
    try:
        signatures = check_signatures(register, change, lines)
        signed, missing = signatures.signed, signatures.missing
        members = [member.line().strip() for member in register.after_new(change).members.values()]
        signatures.check()
        if source.gateway is not None:
            with source.connect(source.gateway) as client:
                check_signers(client, genesis, register, data)
    except Untrue as error:
        problem = str(error)
    return ChangeCheck(change, members, signed, missing, problem)


def submit_change(file: Path, gateway: str, connect: Connect, wait_s: float) -> Submission:
    """Submit a signed change until it is committed or refused for good, or the time is up."""
    _, _, data = read_change(file)
    until_s = time.monotonic() + wait_s
    while True:
        refused = ""
        reply: dict[str, Any] = {"state": "unanswered", "number": 0, "detail": ""}
        with connect(gateway) as client:
            try:
                reply = client.change_membership(data)
            except Unreachable, Unavailable, Overloaded:
                # The change may have been accepted anyway. Resubmitting is safe: it is applied only once.
                if time.monotonic() >= until_s:
                    raise
            except ProblemError as error:
                if error.code != "change_refused":
                    raise
                reply["state"], refused = "refused", str(error.detail or error)
        if (refused and not refused.startswith(RETRYABLE_REFUSALS)) or reply["state"] == "committed":
            return Submission(reply, refused)
        if reply["state"] != "unanswered" and time.monotonic() >= until_s:
            return Submission(reply, refused)
        time.sleep(RETRY_PAUSE_S)

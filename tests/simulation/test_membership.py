"""The oracle's decoding of membership changes, compared with the production code."""

import pytest

from comity._consensus import ChangeAction, Configuration, ConfigurationChange, encode_change
from comity._consensus import ChangeStep as RaftStep
from comity._ledger.tlog.membership import MembershipRegister, StepAction
from comity._ledger.tlog.membership import Step as SignedStep
from comity._ledger.tlog.signed_changes import sign_change
from comity._nodes.validator.membership.roster import change_of
from tests.simulation.corridor import SimulatedCorridor, corridor
from tests.simulation.membership import (
    InForce,
    Members,
    at_genesis,
    read_change,
    unsigned_by,
    what_is_done,
    what_is_said,
)

CORRIDOR = corridor("kz-kgd:2 cn-gacc:2")
NAMES = ("k1", "k2", "c1", "c2", "w1")
PARTIES = {"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn", "w1": "neutral"}


def note(network: SimulatedCorridor, *steps: SignedStep, signers: tuple[str, ...] = ("kz-kgd", "cn-gacc")) -> bytes:
    data = MembershipRegister.of_genesis(network.genesis).change(steps).text().encode()
    for name in signers:
        data = sign_change(data, network.registrars[name], network.genesis)
    return data


def test_a_change_is_read_as_it_was_written() -> None:
    steps = (
        RaftStep(ChangeAction.ADD_VOTER, "k3", "kz"),
        RaftStep(ChangeAction.REMOVE, "c1"),
        RaftStep(ChangeAction.ADD_WITNESS, "w1"),
    )
    read = read_change(encode_change(ConfigurationChange(steps, b"signed")))
    assert [(step.action, step.member, step.authority) for step in read.steps] == [
        (int(step.action), step.member, step.authority or "") for step in steps
    ]
    assert read.note == b"signed"
    assert read_change(encode_change(ConfigurationChange(()))).steps == ()


@pytest.mark.parametrize(
    ("signers", "missing"),
    [
        (("kz-kgd", "cn-gacc"), set()),
        (("kz-kgd",), {"cn-gacc"}),
        (("cn-gacc",), {"kz-kgd"}),
    ],
)
def test_missing_signatures_are_found_without_the_production_verifier(
    signers: tuple[str, ...], missing: set[str]
) -> None:
    data = note(CORRIDOR, CORRIDOR.newcomers["kz-kgd-3"], signers=signers)
    assert unsigned_by(CORRIDOR.genesis, data) == missing


def test_a_signature_over_another_text_does_not_count() -> None:
    data = note(CORRIDOR, CORRIDOR.newcomers["kz-kgd-3"]).replace(b"kz-kgd-3", b"kz-kgd-9")
    assert unsigned_by(CORRIDOR.genesis, data) == {"kz-kgd", "cn-gacc"}


def test_a_leaders_proposed_steps_match_the_signed_change() -> None:
    register = MembershipRegister.of_genesis(CORRIDOR.genesis)
    steps = (
        CORRIDOR.newcomers["kz-kgd-3"],
        SignedStep(StepAction.DEMOTE, "cn-gacc-2"),
        SignedStep(StepAction.REMOVE, "kz-kgd-2"),
    )
    change = register.change(steps)
    read = read_change(encode_change(change_of(register, change, note(CORRIDOR, *steps))))
    before = at_genesis(CORRIDOR.genesis, CORRIDOR.parties).incoming
    assert what_is_said(read) == what_is_done(read, before)
    assert what_is_said(read) == {("add", "kz-kgd-3"), ("demote", "cn-gacc-2"), ("remove", "kz-kgd-2")}


@pytest.mark.parametrize("holders", range(1 << len(NAMES)))
def test_the_oracles_commit_rule_matches_the_cores(holders: int) -> None:
    """Two implementations, every set of disks; one authority has a voter, an observer and the other's two beside it."""
    roles = {"k1": "voter", "k2": "observer", "c1": "voter", "c2": "voter", "w1": "witness"}
    members = Members(roles, PARTIES)
    core = Configuration({"k1": "kz", "c1": "cn", "c2": "cn"}, frozenset(["w1"]), frozenset(["k2"]))
    present = {name for bit, name in enumerate(NAMES) if holders >> bit & 1}
    assert members.may_commit(present) == (core.committed_index(dict.fromkeys(present, 1)) == 1)
    other = Members({**roles, "k1": "observer", "k2": "voter"}, PARTIES)
    both = InForce(members, other)
    assert both.may_commit(present) == (members.may_commit(present) and other.may_commit(present))

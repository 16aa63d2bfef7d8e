"""What each role may do, and whom a validator talks to."""

import datetime
import ssl
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._ledger.tlog.membership import Role, Step, StepAction, add_step, ca_credential
from comity._ledger.tlog.note import Note, NoteSigner, format_note
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.config import PeerEntry, parse_address
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.transport import certificates
from tests.nodes.validator.membership.roster_support import Log, append_change

LOG = Log()
NEUTRAL_CA = certificates.create_authority("un", "UN", datetime.datetime.now(datetime.UTC)).certificate_pem
CHECKPOINT = Checkpoint(LOG.genesis.origin, 5, bytes(32))


@pytest.fixture
def roster():
    """The founders without kz-kgd-2, with the observer kz-kgd-3 and the neutral voter un-1."""
    roster = Roster(LOG.genesis, MemoryStore())
    neutral = add_step("un-1", "un", "h:2", ca_credential(ssl.PEM_cert_to_DER_cert(NEUTRAL_CA.decode())))
    append_change(LOG, roster, 5, LOG.add(), neutral)
    append_change(LOG, roster, 9, Step(StepAction.PROMOTE, "un-1"), Step(StepAction.REMOVE, "kz-kgd-2"))
    roster.record(9)
    return roster


def view_of(name, roster=None, periods=(), **identity):
    peers = [PeerEntry(each, each[:-2], parse_address("configured:1")) for each in ("cn-gacc-1", "kz-kgd-1")]
    config = SimpleNamespace(name=name, authority=name[:-2], peers=peers, tuning=Mock(unheard_observer_entries=10))
    keys = Mock(known_to=lambda policy, _: policy, cas=dict)
    keys.keys.log_keys = {"kz-kgd": [KeyPeriod("kz-kgd", key.public_key, 0) for key in periods]}
    usual = {"genesis": LOG.genesis, "policy": LOG.world.policy(), "further_policy": None, "majority": False}
    return MembershipView(config, Mock(**usual | identity), roster or Roster(LOG.genesis, MemoryStore()), keys)


def note_by(*names):
    lines = dict.fromkeys(line for name in names for line in LOG.world.lines(name, CHECKPOINT))
    return format_note(Note(checkpoint_body(CHECKPOINT), tuple(lines)))


@pytest.mark.parametrize(
    ("name", "role"), [("kz-kgd-1", "voter"), ("kz-kgd-3", "observer"), ("un-1", "witness"), ("kz-kgd-9", "newcomer")]
)
def test_only_a_voter_cosigns_and_a_witness_never_proposes(roster, name, role):
    view = view_of(name, roster)
    assert view.in_words().startswith(role)
    assert view.cosigns() == (role == "voter")
    assert view.orders() == (role != "witness")
    assert view.objection() is None
    assert view.removed() is None


@pytest.mark.parametrize("missing", [{"cosigner_key": None}, {"log_keys": ()}])
def test_a_voter_needs_both_keys_and_an_observer_neither(roster, missing):
    assert not view_of("kz-kgd-1", roster, **missing).cosigns()
    assert "a voter without" in view_of("kz-kgd-1", roster, **missing).objection()
    assert view_of("kz-kgd-3", roster, **missing).objection() is None


def test_only_an_observer_that_was_admitted_long_ago_is_given_up(roster):
    view = view_of("kz-kgd-1", roster)
    assert not view.is_given_up("cn-gacc-1", 16)
    assert not view.is_given_up("kz-kgd-3", 15)
    assert view.is_given_up("kz-kgd-3", 16)


def test_a_validator_calls_the_other_members_whose_address_it_knows(roster):
    addresses = {peer.name: str(peer.address) for peer in view_of("kz-kgd-1", roster).peers()}
    assert addresses == {"cn-gacc-1": "configured:1", "kz-kgd-3": "h:1", "un-1": "h:2"}


def test_a_former_member_may_call_but_nobody_under_our_own_name(roster):
    view = view_of("kz-kgd-1", roster)
    assert view.callers()["kz-kgd-2"] == view.party_of("kz-kgd-2") == "kz-kgd"
    assert "kz-kgd-1" not in view.callers()


def test_a_neutral_member_brings_a_ca_but_no_cosigner_key(roster):
    view = view_of("kz-kgd-1", roster)
    assert view.cas() == {"un": NEUTRAL_CA}
    assert "un-1" not in {member.name for member in view.ever()}


def test_voters_are_listed_by_authority_and_never_confirm_their_own_position(roster):
    view = view_of("kz-kgd-1", roster)
    assert view.names("kz-kgd", Role.VOTER) == ["kz-kgd-1"]
    assert view.voices().keys() == {"cn-gacc-1", "cn-gacc-2"}


def test_cosignatures_go_to_all_members_but_to_voting_colleagues_only_on_request(roster):
    assert view_of("kz-kgd-1", roster).hears_cosignatures("kz-kgd-3", colleagues_too=False)
    hears = view_of("cn-gacc-1", roster).hears_cosignatures
    assert hears("kz-kgd-1", colleagues_too=False)
    assert not hears("cn-gacc-2", colleagues_too=False)
    assert hears("cn-gacc-2", colleagues_too=True)
    assert not hears("kz-kgd-2", colleagues_too=True)


def test_the_policy_file_applies_as_it_is_to_the_founders():
    named = [LOG.register.members[name] for name in ("kz-kgd-1", "cn-gacc-1")]
    strict = parse_policy(policy_of_members(LOG.genesis, "kz-kgd", named).encode())
    view = view_of("kz-kgd-1", policy=strict)
    assert view.policy() is strict
    assert view.policy_of_note(note_by("kz-kgd-1", "cn-gacc-1")) is strict


def test_each_authority_requires_its_own_log_key():
    assert view_of("cn-gacc-1").trust_terms() == ("cn-gacc", False)


def test_a_note_is_outdated_once_its_cosigner_has_stopped_voting(roster):
    view = view_of("kz-kgd-1", roster)
    note = note_by("kz-kgd-1", "cn-gacc-2")
    assert view.is_current(note)
    append_change(LOG, roster, 12, Step(StepAction.DEMOTE, "cn-gacc-2"))
    roster.record(12)
    assert not view.is_current(note)


def test_a_note_is_outdated_once_its_log_key_is_replaced():
    view = view_of("kz-kgd-1", periods=[LOG.world.log_keys["kz-kgd"], NoteSigner.generate()])
    assert not view.is_current(note_by("kz-kgd-1", "cn-gacc-1"))


def test_the_policy_of_extra_cosigners_follows_only_committed_changes(roster):
    assert view_of("kz-kgd-1", roster).further_policy() is None
    append_change(LOG, roster, 12, Step(StepAction.DEMOTE, "cn-gacc-2"))
    view = view_of("kz-kgd-1", roster, further_policy=LOG.world.policy())
    policy = view.further_policy()
    assert {each.name for each in policy.witnesses} == {"kz-kgd-1", "cn-gacc-1", "cn-gacc-2"}
    assert view.further_policy() is policy


def test_a_note_from_after_a_change_is_not_judged_by_the_founders_policy(roster):
    policy = view_of("kz-kgd-1", roster).policy_of_note(note_by("kz-kgd-1", "cn-gacc-1"))
    assert "kz-kgd-2" not in {each.name for each in policy.witnesses}

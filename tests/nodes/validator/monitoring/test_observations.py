"""What a validator makes of its peers' messages, and of expiring keys."""

from dataclasses import replace

import pytest

from comity._api.runtime.expiry import DAY_MS, ExpiryTime
from comity._nodes.config import load_validator_config
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.monitoring.observations import impairments, observe
from tests.support.harnesses.validator_processes import make_network, make_older_network

PEERS = ("cn-gacc-1", "cn-gacc-2", "kz-kgd-2")


@pytest.fixture
async def validator(tmp_path, monkeypatch):
    config = load_validator_config(make_older_network(tmp_path / "n").network.validators[0].config)
    validator = Validator(config, load_identity(config))
    monkeypatch.setattr(validator.transport, "reachable", lambda _: True)
    yield validator
    validator.stores.ledger.close()


def hear(validator, peer, **fields):
    validator.messages.deliver(peer, peer_pb2.Envelope(cosignature_query=peer_pb2.CosignatureQuery(**fields)))


def seen(validator, code):
    return {each.subject: each.cause for each in observe(validator.report._sources, 0) if each.code == code}


async def test_a_peers_reason_for_halting_is_shown_as_plain_text_until_it_resumes(validator, monkeypatch):
    sent = []
    monkeypatch.setattr(validator.transport, "broadcast", sent.append)
    validator.halt("install\x1b\n release 9")
    validator.messages.exchange()
    for peer, stopped in (("cn-gacc-1", []), ("cn-gacc-2", ["waiting_for_cosignature"])):
        validator.messages.deliver(peer, sent[-1])
        assert seen(validator, "peer_halted")[peer].endswith(": install release 9")
        assert [each.code for each in impairments(validator.report._sources, 0)] == stopped
    hear(validator, "cn-gacc-1")
    assert list(seen(validator, "peer_halted")) == ["cn-gacc-2"]


@pytest.mark.parametrize(("ahead", "suspects"), [((), []), (PEERS[:1], ["cn-gacc-1"]), (PEERS, ["kz-kgd-1"])])
async def test_the_clock_that_disagrees_with_the_others_is_named(validator, ahead, suspects):
    for peer in ahead:
        hear(validator, peer, time_ms=validator.clock.now_ms() + 600_000)
    assert list(seen(validator, "clock_differs")) == suspects


async def test_an_officers_key_only_warns_and_names_nobody(validator, monkeypatch):
    endings = [
        ExpiryTime(f"key of kz-kgd/{who}", validator.clock.now_ms() + DAY_MS) for who in ("aigerim", "registrar")
    ]
    monkeypatch.setattr(validator.expiry, "endings", endings.copy)
    assert list(seen(validator, "expiry_imminent")) == ["key of kz-kgd/registrar"]
    assert list(seen(validator, "expiry_near")) == ["participants"]
    status = validator.report.status()
    assert "aigerim" not in f"{status.state}{status.conditions}"


def status_of(processes):
    config = load_validator_config(processes.network.validators[0].config)
    validator = Validator(config, load_identity(config))
    status = validator.report.status()
    validator.stores.ledger.close()
    return status


def advice_in(status):
    # A deputy can be added only after the founding.
    return [each.code for each in status.conditions if each.severity == "advice" and "membership" not in each.code]


@pytest.mark.parametrize(("validators", "needed"), [(1, 1), (2, 2), (3, 2)])
async def test_a_new_network_needs_no_advice_on_its_settings(tmp_path, validators, needed):
    status = status_of(make_network(tmp_path, validators_per_authority=validators))

    assert advice_in(status) == []
    assert [each.cosigners_needed for each in status.authorities] == [needed, needed]


async def test_an_older_network_keeps_its_settings_and_is_advised(tmp_path):
    status = status_of(make_older_network(tmp_path))

    assert advice_in(status) == ["single_cosigner", "binding_optional", "decisions_unnamed"]
    assert [each.cosigners_needed for each in status.authorities] == [1, 1]


async def test_an_authority_is_advised_until_a_second_key_may_sign_membership_changes(validator, monkeypatch):
    assert list(seen(validator, "single_membership_key")) == ["kz-kgd"]
    roster = validator.report._sources.roster
    signers = roster.committed.signers
    with_deputy = replace(roster.committed, signers={**signers, "kz-kgd": signers["kz-kgd"] + signers["cn-gacc"]})
    monkeypatch.setattr(type(roster), "committed", with_deputy)
    assert seen(validator, "single_membership_key") == {}

"""What one keeper of the key history asks, adopts, signs and reports, given the answers of its peers."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from comity._ledger.tlog.membership import Step, StepAction, add_step, ca_credential
from comity._ledger.tlog.note import NoteSigner, parse_note
from comity._ledger.tlog.trust.history import Decision
from comity._nodes.validator.finality import history_keeper
from comity._nodes.validator.finality.attestations import AttestationRefused
from comity._nodes.validator.finality.history_keeper import FILE_NAME, STALLED_AFTER_S
from comity._nodes.validator.transport.certificates import certificate_der, create_authority
from tests.nodes.validator.finality.history_support import Files, Validators
from tests.support.ledger.periods import CN, KZ

OURS = "kz-kgd-1"
PEERS = ["cn-gacc-1", "cn-gacc-2"]
OBSERVER = "kz-kgd-2"


class AfterChange(Validators):
    """Validators after a demotion that no history states yet. The peers offer a note, and sign whatever is asked."""

    def __init__(self, folder):
        super().__init__(folder, is_empty=True)
        self.rosters = {OURS: self.rosters[OURS]}
        self.change(Step(StepAction.DEMOTE, OBSERVER), idle=True)
        self.empty_block(after_ms=0)
        self.history = self.ledger.history()
        self.offered = b""
        self.liars = dict.fromkeys([*PEERS, OBSERVER], self._answer)
        # A transport does not connect a validator to itself.
        self.away = {OURS}

    def _answer(self, name, text):
        return self.ledger.cosigners[name].sign(text) if text else self.offered

    @property
    def keeper(self):
        return self.keepers[OURS]

    def note(self, *signers, **end):
        """Sign the true history, or one with these fields in its end."""
        history = replace(self.history, pins=(replace(self.history.pins[0], **end),))
        return self.ledger.signed(history, list(signers))

    def restart_with(self, note, trust=None):
        Files().keep(self.folder / OURS / FILE_NAME, note)
        self.start(OURS, trust=trust)

    def add_neutral(self, name):
        certificate = certificate_der(create_authority("notary", "CH", datetime.now(UTC)).certificate_pem)
        self.change(add_step(name, "notary", "host:9", ca_credential(certificate)), idle=True)

    def asked_to_sign(self):
        return [peer for peer, text in self.queries if text]

    async def ticks(self, count=1):
        for _ in range(count):
            self.keeper.tick()
            await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

    async def signers(self):
        return [line.name for line in parse_note(await self.keeper.answer(b"")).signatures]

    async def refusal(self, text):
        with pytest.raises(AttestationRefused) as raised:
            await self.keeper.answer(text.encode())
        return raised.value.code


@pytest.fixture
def network(tmp_path, monkeypatch):
    monkeypatch.setattr(history_keeper, "_PEER_POLL_S", 0)
    monkeypatch.setattr(history_keeper, "_PROMOTION_POLL_S", 0)
    return AfterChange(tmp_path)


# --- collecting signatures -------------------------------------------------------------------------------------------


async def test_a_change_is_signed_stored_and_served_and_then_nobody_is_asked(network):
    assert network.keeper.trust_file(KZ, False) == network.ledger.first_day.encode()
    await network.ticks(3)
    assert [peer for peer, _ in network.queries] == [*PEERS, *PEERS]
    assert not network.keeper.is_stale
    assert network.served(OURS).history_note == network.note()
    (network.folder / OURS / FILE_NAME).unlink()
    assert network.start(OURS).history == network.history


async def test_only_a_voter_that_was_absent_is_asked_later_and_its_signature_is_added(network):
    network.away.add("cn-gacc-2")
    await network.ticks()
    assert await network.signers() == ["cn-gacc-1", OURS]
    network.away.remove("cn-gacc-2")
    await network.ticks()
    assert network.asked_to_sign() == PEERS
    assert (network.folder / OURS / FILE_NAME).read_bytes() == network.note()


async def test_retries_slow_down_until_another_voter_can_be_asked(network):
    network.away.add("cn-gacc-2")
    network.liars["cn-gacc-1"] = lambda *_: b""
    await network.ticks(3)
    network.queries.clear()
    await network.ticks()
    assert network.queries == []
    network.away.remove("cn-gacc-2")
    await network.ticks()
    assert await network.signers() == ["cn-gacc-2", OURS]


async def test_a_closed_keeper_asks_nobody(network):
    network.keeper.tick()
    network.keeper.close()
    await asyncio.wait(asyncio.all_tasks() - {asyncio.current_task()})
    assert network.queries == []


async def test_no_signature_is_collected_while_a_block_is_being_written(network):
    network.chain.growths += 1
    await network.ticks(2)
    assert network.queries == [(peer, b"") for peer in PEERS]


async def test_a_validator_whose_ledger_is_behind_the_history_proposes_no_older_one(network):
    decision = Decision(f"log_key/{CN}", 9, f"{KZ}/1", NoteSigner.generate().public_key)
    network.restart_with(network.ledger.signed(replace(network.history, decisions=(decision,)), [OURS, "cn-gacc-1"]))
    await network.ticks()
    assert (network.keeper.is_stale, network.asked_to_sign()) == (False, [])


async def test_an_unsigned_change_is_reported_only_after_a_while(network):
    network.away.update(PEERS)
    await network.ticks()
    assert (network.keeper.is_stale, network.keeper.to_do()) == (True, [])
    network.waited_s += STALLED_AFTER_S
    assert len(network.keeper.to_do()) == 1


async def test_a_validator_that_missed_an_end_keeps_asking_for_it(network):
    network.compacted = network.chain.applied
    await network.ticks()
    assert network.keeper.is_stale
    network.offered = network.note()
    await network.ticks()
    assert network.keeper.history == network.history


# --- signing for peers -----------------------------------------------------------------------------------------------


async def test_nothing_is_signed_before_a_peer_has_shown_its_history(network):
    network.away = set(PEERS)
    await network.keeper.renew()
    assert await network.refusal(network.history.text()) == "not_ready"
    assert await network.refusal(network.ledger.first_day.history.text()) == "not_ready"


async def test_a_history_that_omits_a_change_is_not_signed(network):
    await network.keeper.renew()
    assert await network.refusal(network.ledger.first_day.history.text()) == "other_history"


async def test_a_stored_history_that_contradicts_the_operators_trust_file_is_replaced_and_not_signed(network):
    moved = network.note(time_s=1)
    network.restart_with(moved, network.ledger.trust())
    assert await network.refusal(parse_note(moved).text) == "not_ready"
    network.away.add("cn-gacc-2")
    await network.keeper.renew()
    assert network.keeper.history == network.history


# --- adopting --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("end", [{"size": 2}, {"root": bytes(32)}, {"time_s": 1}], ids=["size", "root", "time"])
async def test_more_signatures_do_not_move_a_known_end(network, end):
    network.restart_with(network.note(OURS, "cn-gacc-1"))
    network.offered = network.note(**end)
    await network.keeper.renew()
    assert network.keeper.history == network.history


async def test_a_first_history_must_have_the_ends_of_the_operators_trust_file(network):
    observer = network.start(OBSERVER, trust=network.ledger.trust())
    network.offered = network.note(time_s=1)
    await observer.renew()
    assert observer.history.pins == ()


async def test_a_validator_that_is_no_member_adopts_nothing(network):
    network.offered = network.note()
    stranger = network.start("kz-kgd-9")
    await stranger.renew()
    assert stranger.history.pins == ()


async def test_a_neutral_member_adopts_a_history_from_either_authority(network):
    network.offered = network.note()
    network.add_neutral("notary-1")
    neutral = network.start("notary-1")
    await neutral.renew()
    assert neutral.history == network.history


async def test_a_history_is_adopted_although_its_second_copy_cannot_be_written(network, monkeypatch):
    monkeypatch.setattr(Files, "keep", Mock(side_effect=OSError("the disk is full")))
    network.offered = network.note()
    await network.keeper.renew()
    assert network.keeper.history == network.history


async def test_a_history_that_came_before_its_change_is_adopted_without_any_peer(network):
    network.restart_with(network.note())
    roster = network.rosters.pop(OURS)
    network.change(network.ledger.newcomer(KZ), idle=True)
    network.offered = network.ledger.signed(network.ledger.history())
    await network.keeper.renew()
    assert network.keeper.history.number == 1
    network.away.update(PEERS)
    roster.appended([network.log[network.chain.applied]])
    roster.record(network.chain.applied)
    await network.ticks()
    assert network.keeper.history.number == 2


# --- promotions ------------------------------------------------------------------------------------------------------


async def test_a_promotion_waits_for_a_history_with_every_end(network):
    network.offered = network.ledger.signed(replace(network.history, pins=()))
    assert await network.keeper.is_lacking_at(OBSERVER)
    network.liars[OBSERVER] = Mock(side_effect=[b"", network.note()])
    assert not await network.keeper.is_lacking_at(OBSERVER)


async def test_a_validator_checks_its_own_history_without_a_query(network):
    assert await network.keeper.is_lacking_at(OURS)
    assert network.queries == []


@pytest.mark.parametrize(("code", "is_lacking"), [("unknown", False), ("busy", True)])
async def test_a_promotion_does_not_wait_for_a_release_without_key_histories(network, code, is_lacking):
    network.liars[OBSERVER] = Mock(side_effect=AttestationRefused(code, "refused"))
    assert await network.keeper.is_lacking_at(OBSERVER) == is_lacking


async def test_a_promotion_does_not_wait_for_an_end_that_stays_unsigned(network):
    network.away.update(PEERS)
    await network.ticks()
    assert await network.keeper.is_lacking_at(OBSERVER)
    network.waited_s += STALLED_AFTER_S
    assert not await network.keeper.is_lacking_at(OBSERVER)


async def test_only_a_member_that_cosigns_needs_the_history(network):
    network.add_neutral("notary-1")
    assert not await network.keeper.is_lacking_at("notary-1")
    assert not await network.keeper.is_lacking_at("kz-kgd-9")

"""Validators agree on the key history, sign only what their own data confirms, and pass it on to newcomers."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from comity._consensus import EntryType, encode_change
from comity._contracts.governance.extra_cosigners import fingerprint
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.membership import Step, StepAction, appoint_step
from comity._ledger.tlog.note import NoteSigner, format_vkey
from comity._ledger.tlog.signed_changes import split_change
from comity._ledger.tlog.trust import parse_trust_file
from comity._ledger.tlog.trust.history import Decision
from comity._nodes.validator.finality.attestations import AttestationRefused
from comity._nodes.validator.finality.history_keeper import FILE_NAME
from comity._nodes.validator.membership.roster import change_of
from tests.nodes.validator.finality.history_support import Validators
from tests.support.ledger.periods import CN, DAY_MS, KZ


@pytest.fixture
def validators(tmp_path: Path) -> Validators:
    return Validators(tmp_path)


def test_without_a_change_nothing_is_signed_or_stored(validators, tmp_path):
    assert validators.settle() == validators.ledger.first_day
    assert list(tmp_path.iterdir()) == []


def test_voters_end_at_the_raft_entry_that_completed_the_change(validators):
    size = validators.change(Step(StepAction.REMOVE, "kz-kgd-2"))
    (pin,) = validators.settle().history.pins
    assert (pin.subject, pin.size, pin.root) == ("voters/1", size, validators.chain.root_at(size))
    assert size < validators.chain.size


def test_a_log_key_ends_with_its_overlap_and_other_decisions_are_listed(validators):
    new, old = NoteSigner.generate().public_key, validators.genesis.authorities[0].log_key
    validators.decide({"log_key": {"authority": KZ, "from": old, "to": new, "overlap_s": 100}})
    during = validators.settle()
    assert (during.log_keys(KZ), during.history.pins) == ([old, new], ())
    validators.ledger.grow(99_000)
    last = validators.chain.size
    validators.ledger.grow(1000)
    lines = f"witness pq {format_vkey(MlDsaCosigner.generate().verifier('pq'))}\nquorum pq\n"
    validators.decide({"further_cosigners": {"to": lines}})
    validators.decide({"further_cosigners": {"from": fingerprint(lines)}})
    after = during.updated(validators.settle()).history
    assert [(pin.subject, pin.size) for pin in after.pins] == [(f"log_key/{KZ}/0", last)]
    assert [each.value for each in after.about("further_cosigners")] == [lines.encode(), b""]


def test_newcomers_from_snapshots_keep_the_pins_of_their_predecessors(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    (first,) = validators.settle().history.pins
    added = [validators.ledger.newcomer(side) for side in (KZ, CN)]
    validators.change(*added)
    validators.ledger.grow(365 * DAY_MS)
    for step in added:
        validators.start(step.name)
    validators.settle()
    old = [name for name in validators.keepers if name not in {step.name for step in added}]
    validators.change(
        *(Step(StepAction.PROMOTE, step.name) for step in added), *(Step(StepAction.REMOVE, name) for name in old)
    )
    validators.away.update(old)
    assert validators.settle().history.pins[0] == first


def test_an_end_that_nobody_saw_is_estimated_only_if_both_operators_allow_it(validators):
    size = validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    validators.rosters.clear()
    validators.stores.clear()
    for name in list(validators.keepers):
        validators.start(name, estimate_up_to=name.startswith(KZ))
    assert validators.settle() == validators.ledger.first_day
    assert "did not see the end of voters/1" in validators.keepers["cn-gacc-1"].to_do()[0]
    validators.start("cn-gacc-1", estimate_up_to=1)
    assert validators.settle().history.pins[0].size == validators.chain.size > size
    assert validators.keepers["cn-gacc-2"].to_do() == []


def test_an_end_is_dated_by_the_next_block_whatever_the_clocks_say(validators):
    validators.ledger.book.time_ms += DAY_MS
    size = validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"), idle=True)
    assert validators.settle() == validators.ledger.first_day
    assert validators.ends["kz-kgd-1"].awaits_block()
    validators.empty_block()
    assert not validators.ends["kz-kgd-1"].awaits_block()
    dated_s, validators.skew_ms = validators.ledger.now_s, 400 * DAY_MS
    validators.ledger.grow(DAY_MS)
    validators.restart()
    (pin,) = validators.settle().history.pins
    assert (pin.size, pin.time_s) == (size, dated_s)


def _stored_with_an_end_dated_by_clock(validators, folder):
    """Leave the history that release 0.3.0 stored, whose end cannot be derived from the Raft log again."""
    validators.change(Step(StepAction.REMOVE, "cn-gacc-2"))
    history = validators.settle().history
    dated = replace(history, pins=(replace(history.pins[0], time_s=validators.ledger.now_s + 3600),))
    for name in validators.keepers:
        (folder / name / FILE_NAME).write_bytes(validators.ledger.signed(dated))
        validators.stores[name].write({b"h/note": None}, sync=True)
    validators.ledger.grow(DAY_MS)
    validators.restart()
    return dated.pins[0]


def test_a_stored_end_that_was_dated_by_a_clock_is_kept(validators, tmp_path):
    pin = _stored_with_an_end_dated_by_clock(validators, tmp_path)
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    assert validators.settle().history.pin("voters/1") == pin


def test_no_end_moves_if_every_validator_loses_its_file(validators, tmp_path):
    _stored_with_an_end_dated_by_clock(validators, tmp_path)
    known = validators.settle()
    validators.restart(without_file=True)
    validators.change(Step(StepAction.REMOVE, "kz-kgd-2"))
    assert len(known.updated(validators.settle()).history.pins) == 2


def test_a_change_that_a_recovery_interrupts_ends_with_the_recovery(validators):
    ledger, before = validators.ledger, validators.ledger.register
    ledger.change(Step(StepAction.DEMOTE, "kz-kgd-2"), Step(StepAction.DEMOTE, "cn-gacc-2"))
    joint = change_of(before, split_change(ledger.changes[0])[0], ledger.changes[0])
    validators.append(EntryType.CONFIGURATION, encode_change(joint))
    ledger.grow()
    assert validators.ends["kz-kgd-1"].end(1) is None
    size = validators.change(Step(StepAction.LOST, "cn-gacc-1"), appoint_step(ledger.newcomer(CN)))
    assert [validators.ends["kz-kgd-1"].end(number).size for number in (1, 2)] == [size, size]


def test_a_ledger_that_was_copied_past_a_change_gives_no_end(validators, monkeypatch):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"), idle=True)
    validators.empty_block()
    validators.ledger.grow()
    monkeypatch.setattr(type(validators.chain), "raft_index_of_block", lambda *_: None)
    assert validators.ends["kz-kgd-1"].size(1) is None


def replaced_at_once(validators):
    """CN's only validator is new, and did not fetch the history. Return it, and the file of an earlier verifier."""
    validators.change(Step(StepAction.REMOVE, "cn-gacc-2"))
    known, added = validators.settle(), validators.ledger.newcomer(CN)
    validators.change(added)
    validators.start(added.name)
    validators.change(Step(StepAction.PROMOTE, added.name), Step(StepAction.REMOVE, "cn-gacc-1"))
    return added.name, known


@pytest.mark.parametrize("shown", ["nothing", "forged"])
def test_a_newcomer_takes_no_end_from_the_other_authority_alone(validators, shown):
    name, known = replaced_at_once(validators)
    ledger, keeper = validators.ledger, validators.keepers[name]
    early = replace(known.history.pins[0], size=1, root=validators.chain.root_at(1))
    register, ledger.register = ledger.register, known.registers[-1]
    forged = ledger.signed(replace(known.history, pins=(early,))) if shown == "forged" else b""
    ledger.register = register
    validators.liars = dict.fromkeys(
        ("kz-kgd-1", "kz-kgd-2"), lambda liar, text: ledger.cosigners[liar].sign(text) if text else forged
    )
    validators.tick()
    assert (keeper.history.pins, keeper.is_stale) == ((), True)
    lie = replace(ledger.history(), pins=(early, validators.ends[name].end(3)))
    with pytest.raises(AttestationRefused, match="your authority's updated trust file"):
        asyncio.run(keeper.answer(lie.text().encode()))
    validators.start(name, trust=known)
    validators.tick()
    assert known.updated(validators.served(name)).history.number == 3


def test_the_operators_trust_file_puts_back_an_end_that_an_earlier_release_moved(validators, tmp_path):
    validators.change(Step(StepAction.REMOVE, "cn-gacc-2"))
    known = validators.settle()
    moved = replace(known.history, pins=(replace(known.history.pins[0], time_s=validators.ledger.now_s + 3600),))
    for name in validators.keepers:
        (tmp_path / name / FILE_NAME).write_bytes(validators.ledger.signed(moved))
    validators.restart()
    assert validators.settle() == known
    for name in list(validators.keepers):
        (tmp_path / name / FILE_NAME).write_bytes(validators.ledger.signed(moved))
        validators.stores[name].write({b"h/note": None}, sync=True)
        assert validators.start(name, trust=known).history == moved
    assert validators.settle() == known


def test_a_promotion_waits_until_the_newcomer_has_the_history(validators, monkeypatch):
    monkeypatch.setattr("comity._nodes.validator.finality.history_keeper._PROMOTION_POLL_S", 0)
    validators.change(Step(StepAction.REMOVE, "cn-gacc-2"))
    added = validators.ledger.newcomer(CN)
    validators.change(added)
    validators.settle()
    validators.start(added.name)
    assert asyncio.run(validators.keepers["kz-kgd-1"].is_lacking_at(added.name))
    validators.settle()
    assert not asyncio.run(validators.keepers["kz-kgd-1"].is_lacking_at(added.name))


def test_one_authority_alone_signs_nothing_and_absent_voters_sign_later(validators):
    validators.away = {"cn-gacc-1", "cn-gacc-2"}
    validators.change(validators.ledger.newcomer(KZ))
    assert validators.settle() == validators.ledger.first_day
    validators.away = {"cn-gacc-2"}
    assert validators.settle().history.number == 1
    assert not parse_trust_file(validators.keepers["kz-kgd-1"].trust_file(KZ, True)).majority
    validators.away = set()
    validators.settle()
    assert parse_trust_file(validators.keepers["kz-kgd-1"].trust_file(KZ, True)).majority


def test_a_validator_refuses_to_sign_what_its_own_data_does_not_confirm(validators):
    size = validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    honest, chain = validators.keepers["cn-gacc-1"], validators.chain
    true = validators.ledger.history()
    pin = replace(true.pins[0], size=size, root=chain.root_at(size), time_s=validators.ledger.now_s)
    true = replace(true, pins=(pin,))
    with pytest.raises(AttestationRefused, match="has not compared"):
        asyncio.run(honest.answer(true.text().encode()))
    asyncio.run(honest.renew())
    assert asyncio.run(honest.answer(true.text().encode()))
    stolen = Decision(f"log_key/{CN}", 1, "kz-kgd/x", NoteSigner.generate().public_key)
    for lie in (
        replace(true, decisions=(stolen,)),
        replace(true, pins=()),
        replace(true, pins=(replace(pin, size=size - 2, root=chain.root_at(size - 2)),)),
        replace(true, pins=(replace(pin, size=chain.size, root=chain.root),)),
        replace(true, pins=(replace(pin, root=bytes(32)),)),
        replace(true, pins=(replace(pin, time_s=pin.time_s + 3600),)),
        replace(true, pins=(replace(pin, time_s=pin.time_s - 3600),)),
        replace(true, digest=bytes(32)),
    ):
        with pytest.raises(AttestationRefused, match="another key history"):
            asyncio.run(honest.answer(lie.text().encode()))


def test_the_history_survives_a_restart_and_a_damaged_one_is_fetched_again(validators, tmp_path):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    trust = validators.settle()
    assert validators.start("kz-kgd-1").history == trust.history
    stored = tmp_path / "kz-kgd-1" / FILE_NAME
    stored.write_bytes(stored.read_bytes()[:-40])
    assert validators.start("kz-kgd-1").history == trust.history
    stored.write_bytes(stored.read_bytes()[:-40])
    validators.stores["kz-kgd-1"].write({b"h/note": None}, sync=True)
    assert validators.start("kz-kgd-1").history.version == (0, 0)
    assert validators.settle() == trust


def test_a_signed_pin_cannot_be_moved_even_by_a_second(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    history = validators.settle().history
    moved = replace(history, pins=(replace(history.pins[0], time_s=history.pins[0].time_s + 1),))
    with pytest.raises(AttestationRefused, match="another key history"):
        asyncio.run(validators.keepers["cn-gacc-1"].answer(moved.text().encode()))


def test_the_history_is_stale_until_both_authorities_have_signed_a_change(validators):
    keeper = validators.keepers["kz-kgd-1"]
    validators.change(Step(StepAction.DEMOTE, "cn-gacc-2"))
    validators.away.update(("cn-gacc-1", "cn-gacc-2"))
    validators.settle()
    assert keeper.is_stale
    validators.away.clear()
    validators.settle()
    assert not keeper.is_stale


def test_a_newcomer_fetches_the_pins_even_while_a_change_is_under_way(validators, monkeypatch):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    known = validators.settle().history
    added = validators.ledger.newcomer(KZ)
    validators.change(added)
    newcomer = validators.start(added.name)
    monkeypatch.setattr(validators.rosters[added.name], "is_settled", lambda _: False)

    async def tick() -> None:
        newcomer.tick()
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

    asyncio.run(tick())
    assert newcomer.history.pins == known.pins


def test_a_history_fetched_too_early_is_adopted_after_its_senders_have_left(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    old = list(validators.keepers)
    added = validators.ledger.newcomer(KZ)
    newcomer = validators.start(added.name)
    roster = validators.rosters.pop(added.name)
    validators.away.add(added.name)
    validators.change(added)
    roster.learn(validators.ledger.changes[-1:])
    known = validators.settle().history
    asyncio.run(newcomer.renew())
    assert newcomer.history.pins == ()
    validators.away.update(old)
    roster.anchor(validators.chain.applied, len(validators.ledger.changes))
    asyncio.run(newcomer.renew())
    assert newcomer.history == known

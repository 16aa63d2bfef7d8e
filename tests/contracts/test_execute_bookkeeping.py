"""What execution checks and records besides a statement's own rules."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.execute import BlockExecution, contract_key, execute_block, genesis_state
from comity._contracts.kernel.deadlines import set_deadline
from comity._contracts.kernel.machine import ContractBug
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import participant_key
from comity._ledger.errors import Misuse
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import KZ, Governed, parameter

TRUCK = "kz/truck/t-001"


def genesis_with_registrar(registrar_id):
    genesis = c.genesis()
    first, second = genesis.authorities
    return replace(genesis, authorities=(replace(first, registrar_id=registrar_id), second))


def test_a_founding_registrar_is_in_the_namespace_of_its_own_authority():
    assert participant_key("kz/registrar") in genesis_state(genesis_with_registrar("kz/registrar"))
    with pytest.raises(Misuse, match="not in the namespace of kz-kgd"):
        genesis_state(genesis_with_registrar("cn/registrar"))


@pytest.mark.parametrize(
    "key",
    ["trip/unknown", f"registry/{KZ}", "governance/kz-kgd/absent", "governance/kz-kgd/open", "governance/kz-kgd/ended"],
)
def test_a_deadline_that_its_record_does_not_have_stops_execution(key):
    ledger = Governed.begin()
    for name in ("kz-kgd/open", "kz-kgd/ended"):
        ledger.propose(name, parameter("offer_lapse_s", 3_600))
    ledger.answer("reject", "kz-kgd/ended")
    working = WorkingSet(ledger.state)
    set_deadline(working, ledger.now_ms // 1000 + 5, key)
    ledger.state.write(working.changes())
    with pytest.raises(ContractBug, match=f"of {key}"):
        ledger.pass_time(10)


def test_a_result_names_the_events_own_machine_only_if_that_is_not_the_main_one():
    ledger = c.MemoryLedger.of_corridor()
    execution = BlockExecution(ledger.state, ledger.now_ms, ledger.height)
    for kind, payload in (
        ("registry.rotate", {"key": c.key_of("second").cose_key}),
        ("registry.suspend", {"kid": c.KEYS[TRUCK].kid, "reason": "lost"}),
    ):
        execution.execute(c.fake_statement(kind, KZ, TRUCK, payload, ledger.now_ms // 1000), c.CHECK)
    assert execution.results == [
        (None, "participant", "enrolled"),
        (None, "participant", "enrolled", "key", "suspended"),
    ]


def test_a_genesis_record_that_names_no_contract_has_the_mandatory_ones():
    state = genesis_state(replace(c.genesis(), contracts={}))
    contracts = {key for key in state if key.startswith("contract/")}
    assert contracts == set(map(contract_key, ("registry", "declaration", "escort")))


def test_a_deadline_that_leads_to_another_state_than_its_table_says_stops_execution(monkeypatch):
    rules = CONTRACTS["governance", 1].deadlines.rules
    monkeypatch.setitem(rules, "open", replace(rules["open"], to="rejected"))
    ledger = Governed.begin()
    ledger.propose("kz-kgd/open", parameter("offer_lapse_s", 3_600))
    with pytest.raises(ContractBug, match="ends in 'lapsed': the table has rejected"):
        ledger.pass_time(ledger.in_force("proposal_lapse_s"))


@pytest.mark.parametrize(("each_fits", "error"), [(False, ValueError), (True, MemoryError)])
def test_an_error_is_a_rejection_only_if_it_is_the_contracts_and_can_be_undone(each_fits, error):
    execution = BlockExecution(genesis_state(c.genesis()), 0, 1, each_fits=each_fits)
    with pytest.raises(error):
        execution._reject_or_raise(None, error())


def test_a_block_is_not_executed_again_after_an_error_of_the_machine():
    take = Mock(side_effect=MemoryError)
    with pytest.raises(MemoryError):
        execute_block(genesis_state(c.genesis()), 0, 1, take)
    take.assert_called_once()


def test_a_block_that_only_its_deadlines_have_overfilled_is_still_executed(monkeypatch):
    monkeypatch.setattr(BlockExecution, "fits", lambda *_: False)
    assert execute_block(genesis_state(c.genesis()), 0, 1, lambda _: "result")[1] == "result"


def test_deadlines_fire_only_at_the_start_of_a_block():
    execution = BlockExecution(genesis_state(c.genesis()), 100_000, 1)
    execution.begin()
    set_deadline(execution._working, 100, "escort/A")
    execution.begin()
    assert execution.fired == 0


def test_a_deadline_is_judged_by_its_own_machine_and_needs_a_rule():
    other, own = Mock(), Mock(state_of=lambda *_: "a state without a rule")
    own.name = "own"
    contract = Mock(machines=[other, own], deadlines=Mock(machine="own", rules={}, due_s=lambda _: 100))
    execution = BlockExecution(genesis_state(c.genesis()), 0, 1)
    execution._rules = Mock(contracts={"escort": contract})
    with pytest.raises(ContractBug, match="does not match the record"):
        execution._fire("escort/A", 100)
    other.state_of.assert_not_called()


def test_a_late_statement_about_its_own_signer_is_not_counted_twice():
    execution = BlockExecution(genesis_state(c.genesis()), 0, 1)
    execution._flag_signer("kz-kgd/registrar", participant_key("kz-kgd/registrar"))
    assert execution.changes == {}

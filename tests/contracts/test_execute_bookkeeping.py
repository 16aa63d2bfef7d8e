"""What execution checks and records besides a statement's own rules."""

from dataclasses import replace

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.execute import BlockExecution, contract_key, genesis_state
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

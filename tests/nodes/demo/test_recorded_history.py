"""The traffic that `comity up` begins with, without starting its network."""

from contextlib import aclosing

from comity._contracts.catalogue import read_record
from comity._contracts.escort.special_cases import GENERAL_FORMS
from comity._ledger.statement import parse_statement
from comity._nodes.demo import up
from comity._nodes.demo.authoring.lots import id_of
from comity._nodes.demo.dashboard import Dashboard
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants


async def recorded(folder, scenario, network):
    async with (
        RunningNetwork(network, folder, Dashboard(), lambda: None) as never_started,
        aclosing(Participants(never_started, up._keys(folder, network, scenario), folder)) as people,
    ):
        return await up._record_history(scenario, people)


async def test_two_weeks_of_history_have_disputes_that_are_settled_at_their_own_time(tmp_path):
    scenario = up.load_scenario(up.shipped_scenario())
    network = up._network(tmp_path, scenario, 14)
    history = await recorded(tmp_path, scenario, network)
    rulings = [
        time_ms - statement.payload["happened_ms"]
        for time_ms, raws in history.blocks
        for statement in map(parse_statement, raws)
        if statement.kind == "escort.rule"
    ]
    assert rulings
    assert all(0 <= age_ms < 7_200_000 for age_ms in rulings)
    statements = [parse_statement(raw) for _, raws in history.blocks for raw in raws]
    assert {each.kind for each in statements}.isdisjoint(f"escort.{event}" for event in GENERAL_FORMS)
    for mrn in {each.sub for each in statements if each.kind == "escort.load"}:
        assert (await history.record("", "movements", mrn))["balance"]["basis"] == "weighed"


async def test_the_history_has_a_sealed_lot_with_documents(tmp_path):
    scenario = up.load_scenario(up.shipped_scenario())
    network = up._network(tmp_path, scenario, 1)
    history = await recorded(tmp_path, scenario, network)
    (ucr,) = history.envelopes
    lot = await history.record("", "declarations", ucr)
    assert (lot["status"], [each["state"] for each in lot["imports"]]) == ("cleared", ["released"])
    assert scenario.declarations[ucr].consignee not in str(lot)
    for document in scenario.declarations[ucr].documents:
        record_type, record = read_record("document", history._state[f"document/{id_of(scenario, document)}"])
        assert len(record_type.view(record)["write_offs"]) == 2, document

"""Which contract versions may be activated, and which step the plan advises."""

import itertools
import unicodedata

import pytest

from comity._api.protocol.activation import activation_obstacles, missing_companions
from comity._contracts.catalogue import CONTRACTS, default_versions
from comity._contracts.release_history import PAST_RELEASES, current_release, first_release, release_number
from comity._nodes.setup.upgrade_plan import INDEX_VERSIONS, SettingChange, UpgradePlan
from comity._nodes.validator.indexes import log_index, state_lists
from tests.support.releases.history import CONTRACTS as RECORDED
from tests.support.releases.history import RELEASES

NEW, OLD = current_release(), max(PAST_RELEASES, key=release_number)
UPGRADE = {"contract": {"name": "registry", "from": 4, "to": default_versions()["registry"]}}
UNKNOWN = {"contract": {"name": "trip", "from": 1, "to": 99, "release": "9.0.0"}}


def status_of(releases, needed=1, down=()):
    sides = [
        {
            "name": side,
            "cosigners_needed": needed,
            "validators_reachable": [each for each in releases if each[0] == side and each not in down],
            "validators_missing": [each for each in down if each[0] == side],
        }
        for side in sorted({each[0] for each in releases})
    ]
    protocols = [{"validator": name, "release": release} for name, release in releases.items()]
    return {
        "authority": "a",
        "gateway": "g",
        "release": NEW,
        "height": 5,
        "validators": [],
        "authorities": sides,
        "protocols": protocols,
    }


def plan_for(status, members, governance, parameters=None, settings=(), terminals=None, lane_steps=None):
    more = {"parameters": parameters or {}, "settings": settings, "terminals": terminals, "lane_steps": lane_steps}
    return UpgradePlan(status, {"members": members}, governance, [], **more)


def network_plan(down=(), proposed=(), by="b", contracts=None, status=None, governance=None, more=None, **releases):
    releases = dict.fromkeys(("a1", "a2", "b1"), NEW) | releases
    members = [
        {"name": each, "party": each[0], "role": "voter", "reachable": each not in down, "leader": each == "a1"}
        for each in releases
    ]
    in_force = default_versions() | (contracts or {"registry": 4})
    usual = {
        "authorities": ["a", "b"],
        "contracts": [{"name": name, "version": to} for name, to in in_force.items()],
        "approved": [],
        "open": [{"id": f"{by}/1", "proposal": "ab", "changes": proposed, "approvals": [{"authority": by}]}]
        * bool(proposed),
    }
    status = status_of(releases, down=down) | (status or {})
    return plan_for(status, members, usual | (governance or {}), **more or {})


def next_step(**network):
    return network_plan(**network).next_step()


def step(**network):
    found = next_step(**network)
    return found.node or found.action


def test_the_table_has_every_past_release_with_its_recorded_versions():
    assert RELEASES.keys() - {NEW} <= PAST_RELEASES.keys(), "add the release to contracts/release_history.py"
    for name, version in CONTRACTS:
        assert (RECORDED / f"{name}-{version}.txt").exists() == (first_release(name, version) in RELEASES)


@pytest.mark.parametrize(("reported", "needed"), [(1, 1), (2, 2), (0, 2)])
def test_a_version_waits_for_as_many_validators_as_the_policy_needs(reported, needed):
    has_trip_2 = {"0.4.0": False, "0.5.0": True, "0.5.3": True, NEW: True, "": False, "dev": False, "99.0.0": False}
    for releases, down in itertools.product(itertools.product(has_trip_2, repeat=3), ((), ("a1",))):
        status = status_of(dict(zip(("a1", "a2", "a3"), releases, strict=True)), reported, down)
        able = sum(has_trip_2[each] for each in releases[len(down) :])
        assert any(activation_obstacles(status, "trip", 2)) == (able < needed)
    assert any(activation_obstacles({}, "trip", 2))


@pytest.mark.parametrize(
    ("network", "expected"),
    [
        ({"a1": OLD, "a2": OLD}, "a2"),
        ({"a1": OLD, "down": ["a2"]}, "wait"),
        ({"a1": OLD, "a2": OLD, "down": ["a1"]}, "a1"),
        ({"a1": OLD, "b1": "0.3.0"}, "wait"),
        ({"b1": OLD, "proposed": [UPGRADE]}, "wait"),
        ({"b1": "99.0.0"}, "wait"),
        ({}, "propose"),
        ({"proposed": [UNKNOWN]}, "propose"),
        ({"proposed": [UPGRADE]}, "approve"),
        ({"proposed": [UPGRADE], "by": "a"}, "wait"),
        ({"proposed": [UPGRADE, {"parameter": {"name": "bound_roles"}}]}, "propose"),
    ],
)
def test_the_next_step(network, expected):
    assert step(**network) == expected


OLD_ESCORT = {"escort": 10}
OLD_LANE = {"programs": [{"name": "exit", "reachable": True, "release": OLD}]}


@pytest.mark.parametrize(
    ("network", "expected"),
    [
        ({"a1": OLD, "a2": OLD, "b1": OLD}, "propose"),
        ({"status": OLD_LANE}, "propose"),
        ({"b1": OLD}, "propose"),
        ({"status": OLD_LANE, "proposed": [{"contract": {"name": "escort", "from": 10, "to": 12}}]}, "approve"),
        ({"a1": OLD, "status": {"ready": False}}, "a1"),
        ({"down": ["b1"], "status": OLD_LANE | {"ready": False}}, "wait"),
        ({"a1": OLD, "status": OLD_LANE, "governance": {"authorities": []}}, "a1"),
        ({"status": OLD_LANE, "governance": {"authorities": []}}, "none"),
    ],
)
def test_the_previous_contracts_are_activated_before_anything_but_a_repair_is_installed(network, expected):
    assert step(contracts=OLD_ESCORT, **network) == expected


def test_that_activation_names_only_versions_that_the_previous_release_has(monkeypatch):
    monkeypatch.setattr("comity._nodes.setup.upgrade_plan.newest_versions", lambda: default_versions() | {"escort": 99})

    found = next_step(contracts=OLD_ESCORT, b1=OLD, status=OLD_LANE)

    assert found.command.endswith("--contract escort=12")
    assert f"needs the contract versions of {OLD}" in found.text


@pytest.mark.parametrize(("in_force", "proposed"), [(2, 10), (3, 11), (4, 12)])
def test_a_ledger_that_is_far_behind_is_activated_in_stages(in_force, proposed):
    assert next_step(contracts={"escort": in_force}).command.endswith(f"--contract escort={proposed}")


def test_the_versions_of_the_previous_release_are_activated_in_stages_too():
    assert next_step(contracts={"escort": 2}, a1=OLD).command.endswith("--contract escort=10")


@pytest.mark.parametrize(("version", "is_explained"), [(4, True), (5, False)])
def test_a_ledger_that_makes_no_blocks_by_itself_is_told_how_to_get_them(version, is_explained):
    approved = [{"id": "b/1", "changes": [UPGRADE], "effect_height": 9}]

    found = next_step(contracts={"registry": 4, "governance": version}, governance={"approved": approved})

    assert ("propose something else" in found.text) == is_explained


@pytest.mark.parametrize(
    ("change", "is_ready", "words"),
    [
        ({}, True, "Nothing is left"),
        ({}, False, "comity status"),
        ({"open": [{"id": "b/1", "changes": [UNKNOWN]}]}, True, "b/1 needs trip 99, from release 9.0.0"),
        ({"approved": [{"id": "b/1", "changes": [UNKNOWN], "effect_height": 6}]}, False, "9.0.0. It is approved"),
        ({"contracts": [{"name": "trip", "version": 99}]}, True, "trip 99 is in force"),
    ],
)
def test_the_plan_ends_only_if_the_network_works_with_this_release(change, is_ready, words):
    contracts = [{"name": name, "version": to} for name, to in default_versions().items()]
    governance = {"authorities": ["a", "b"], "contracts": contracts, "approved": [], "open": []} | change
    status = status_of({"a1": NEW, "b1": NEW}) | {"ready": is_ready}
    assert words in plan_for(status, [], governance).next_step().text


def plan_of(release, **status):
    member = {"name": "a1", "party": "a", "role": "voter", "reachable": True, "leader": True}
    governance = {"contracts": [], "approved": []}
    return plan_for(status_of({"a1": release}) | status, [member], governance)


def test_the_plan_estimates_a_rebuild_of_the_indexes():
    present = (state_lists.VERSION, log_index.VERSION, unicodedata.unidata_version)
    assert present == INDEX_VERSIONS, "set INDEXES_RELEASE to this release, and INDEX_VERSIONS"
    assert "a1 will rebuild them in turn, for up to about 7 h" in plan_of("0.13.0", size=76_000_000).describe_rebuild()
    assert "rebuilds none" in plan_of(NEW).describe_rebuild()


def test_a_lane_is_upgraded_before_any_contract_is_proposed():
    programs = [{"name": name, "reachable": True, "release": ""} for name in ("a1", "exit")]
    assert plan_of(NEW, programs=programs).next_step().node == "exit"


@pytest.mark.parametrize(
    ("contracts", "expected"),
    [
        ([], ["banks and other readers"]),
        ([{"name": "standing", "version": 1, "since": {"height": 9}}], ["comity upgrade derive"]),
        ([{"name": "standing", "version": 1, "since": None}], []),
    ],
)
def test_the_plan_says_which_trips_give_firms_no_verdict(contracts, expected):
    notes = plan_for(status_of({}), [], {"contracts": contracts}).notes
    assert len(notes) == len(expected)
    assert all(text in note for text, note in zip(expected, notes, strict=True))


@pytest.mark.parametrize(
    ("in_force", "proposed", "missing"),
    [
        ((5, 9, 2), {"declaration": 6, "escort": 10, "equipment": 3}, {}),
        ((5, 9, 2), {"declaration": 6, "equipment": 3}, {"escort": 10}),
        ((5, 9, 0), {"declaration": 6, "escort": 10}, {}),
        ((6, 9, 3), {"escort": 10}, {}),
        ((4, 8, 2), {"escort": 9}, {}),
    ],
)
def test_versions_that_belong_together_need_one_proposal(in_force, proposed, missing):
    versions = zip(("declaration", "escort", "equipment"), in_force, strict=True)
    governance = {"contracts": [{"name": name, "version": version} for name, version in versions]}
    assert missing_companions(proposed, governance) == missing


LAX = {"parameters": {"bound_roles": "none", "named_decisions": 0}}
BINDING = {"parameter": {"name": "bound_roles", "from": "none", "to": "all"}}
NEWEST = default_versions()
SINGLE_COSIGNER = {"conditions": [{"code": "single_cosigner"}]}


def test_both_proposals_that_an_older_ledger_lacks_are_given():
    plan = network_plan(contracts=NEWEST, more=LAX)

    assert [each.command.split()[-1] for each in plan.missing_rules] == ["bound_roles=all", "named_decisions=1"]
    assert plan.next_step() == plan.missing_rules[0]


@pytest.mark.parametrize(
    ("network", "expected"),
    [
        ({"proposed": [BINDING]}, "approve"),
        ({"proposed": [BINDING], "by": "a"}, "wait"),
        ({"proposed": [BINDING, {"parameter": {"name": "corridor_m"}}]}, "propose"),
        ({"governance": {"approved": [{"id": "b/1", "changes": [BINDING], "effect_height": 9}]}}, "wait"),
    ],
)
def test_a_rule_that_is_under_way_is_not_proposed_again(network, expected):
    assert network_plan(contracts=NEWEST, more=LAX, **network).missing_rules[0].action == expected


def test_a_rule_that_waits_for_the_other_side_does_not_hold_up_the_next():
    assert next_step(contracts=NEWEST, more=LAX, proposed=[BINDING], by="a").command.endswith("named_decisions=1")


def test_a_rule_is_not_proposed_before_the_contract_version_that_applies_it():
    (rule,) = network_plan(contracts={"declaration": 3}, more=LAX).missing_rules

    assert rule.command.endswith("bound_roles=all")


def test_the_policy_is_changed_only_once_each_side_has_three_validators():
    two_and_three = network_plan(contracts=NEWEST, status=SINGLE_COSIGNER, b2=NEW, b3=NEW)
    three_each = network_plan(contracts=NEWEST, status=SINGLE_COSIGNER, a3=NEW, b2=NEW, b3=NEW)

    assert two_and_three.next_step().action == "none"
    assert "Once each side has 3 validators" in two_and_three.notes[-1]
    assert three_each.next_step().action == "configure"


@pytest.mark.parametrize(("comes_first", "expected"), [(True, "configure"), (False, "install")])
def test_nothing_is_installed_while_a_program_would_refuse_its_file(comes_first, expected):
    settings = [SettingChange("connect.toml", "kinds: is missing", comes_first)]

    assert next_step(a2=OLD, more={"settings": settings}).action == expected


def test_each_incomplete_terminal_is_a_step_until_none_is_left():
    def plan(*terminals, require_steps=None):
        gaps = {"terminals": [{"id": name, "lacks": what} for name, what in terminals], "require_steps": require_steps}
        return network_plan(contracts=default_versions(), more={"terminals": gaps})

    incomplete = plan(("kz/gate", "steps"), ("kz/yard", "place"), ("kz/mill", "customs_id"))

    assert "assign-steps kz/gate --step STEP" in incomplete.next_step().command
    assert "assign-post kz/yard --post PLACE" in incomplete.terminal_steps[1].command
    assert "assign-steps kz/mill --step STEP" in incomplete.terminal_steps[2].command
    assert "require-steps a/registrar" in plan(require_steps="a/registrar").next_step().command
    assert plan().next_step().action == "none"


def test_a_lane_gets_the_steps_that_its_file_has():
    gaps = {"terminals": [{"id": "kz/gate", "lacks": "steps"}], "require_steps": None}
    more = {"terminals": gaps, "lane_steps": {"kz/gate": ["reach_border", "offer"]}}

    assert (
        "--step reach_border --step offer" in network_plan(contracts=default_versions(), more=more).next_step().command
    )


def test_the_plan_does_not_end_as_if_it_had_checked_files_that_were_not_named():
    assert "Name your files" in network_plan(contracts=default_versions(), more={"settings": None}).next_step().text


def test_without_a_key_the_plan_still_says_that_terminals_are_incomplete():
    conditions = [{"code": "yards_without_place", "cause": "2 of its yards may load other trucks"}]

    step = network_plan(contracts=default_versions(), status={"conditions": conditions}).next_step()

    assert step.text.startswith("2 of its yards")
    assert "--key" in step.text

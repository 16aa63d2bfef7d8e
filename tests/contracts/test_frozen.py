"""What was released stays as it is: payloads, codes, roles, rows, the order of guards, limits, parameters."""

from dataclasses import replace
from difflib import unified_diff

import pytest

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.escort.history.v1_2.contract import ESCORT_2
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.schema import Field, Schema, boolean
from tests.contracts import frozen

RULE = "a released version never changes: what is new belongs to the next one"


def difference(contract: Contract) -> str:
    """What is other than it was when the version was released, line by line; nothing if all is the same."""
    then, now = frozen.then_and_now(contract)
    return "\n".join(unified_diff(then, now, "as released", "now", lineterm=""))


@pytest.mark.parametrize(("name", "version"), frozen.released())
def test_a_released_version_is_what_it_was(name: str, version: int) -> None:
    changed = difference(CONTRACTS[(name, version)])
    assert not changed, f"{name} version {version}, {RULE}\n{changed}"


def test_only_the_newest_version_of_a_contract_may_still_change() -> None:
    open_versions = set(CONTRACTS) - set(frozen.released())
    assert open_versions <= set(newest_versions().items())


def test_a_released_parameter_keeps_its_default_and_its_limits() -> None:
    then = frozen.recorded("parameters")
    now = frozen.parameter_lines()
    assert [line for line in then if line not in now] == [], RULE
    # One that is new is governed only where a version is in force that no release before this had.
    for line in set(now) - set(then):
        contract, version = line.rpartition(" since ")[2].split()
        assert (contract, int(version)) not in frozen.released()


def test_a_table_that_a_released_version_reads_keeps_its_entries() -> None:
    then, now = frozen.recorded("tables"), frozen.table_lines()
    assert then
    assert [line for line in then if line not in now] == [], f"{RULE}, with a table of its own"


def test_what_differs_is_said_in_words() -> None:
    note = ESCORT_2.schemas["start"]
    more = Schema((*note.fields, Field("hurry", boolean(), required=False)), meaning=note.meaning)
    changed = difference(replace(ESCORT_2, schemas={**ESCORT_2.schemas, "start": more}))
    assert "+  hurry optional boolean" in changed.splitlines()

    rule = replace(ESCORT_2.codes["accident"], consequence="same")
    lines = difference(replace(ESCORT_2, codes={**ESCORT_2.codes, "accident": rule})).splitlines()
    assert [line for line in lines[2:] if line[0] in "+-"] == ["-  consequence held", "+  consequence same"]

    machine = ESCORT_2.machines[0]
    row = machine.transitions[("at_border", "offer")]
    turned = {**machine.transitions, ("at_border", "offer"): replace(row, guards=row.guards[::-1])}
    changed = difference(replace(ESCORT_2, machines=(replace(machine, transitions=turned),)))
    assert "+  guard every_seal_is_intact: seal_not_intact" in changed.splitlines()


def test_the_order_of_rows_is_no_difference() -> None:
    (machine,) = ESCORT_2.machines
    reordered = replace(machine, transitions=dict(reversed(machine.transitions.items())))

    assert difference(replace(ESCORT_2, machines=(reordered,))) == ""


def test_two_rows_that_change_places_under_their_keys_are_a_difference() -> None:
    (machine,) = ESCORT_2.machines
    offer, accept = ("at_border", "offer"), ("offered", "accept")
    swapped = machine.transitions | {offer: machine.transitions[accept], accept: machine.transitions[offer]}

    assert difference(replace(ESCORT_2, machines=(replace(machine, transitions=swapped),))) != ""

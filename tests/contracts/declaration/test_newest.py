"""Readers take their tables from `newest`, which must keep up with the contract."""

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.newest import IMPORT_EVENTS


def test_readers_know_every_event_of_the_import_procedure():
    newest = CONTRACTS[max(key for key in CONTRACTS if key[0] == "declaration")]
    (procedure,) = (machine for machine in newest.machines if machine.name == "import")
    assert set(IMPORT_EVENTS) == {event for _, event in procedure.transitions}

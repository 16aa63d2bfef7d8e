"""A terminal enrolled for one post: version 3 of `registry`."""

from typing import Any

import pytest

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import decode_participant
from comity._contracts.registry.views import participant_view
from tests.support.contracts import corridor as c

REGISTRAR, GATE = "kz-kgd/registrar", "kz/terminal/second"
POST = "KZ/BAKHTY@46660000,82750000"


def enrol(version: int = 3, **more: Any) -> tuple[c.MemoryLedger, Outcome]:
    ledger = c.MemoryLedger.of_corridor().under("registry", version)
    payload = {"key": c.key_of("gate").cose_key, "roles": ["terminal"], **more}
    return ledger, ledger.send("registry.enrol", REGISTRAR, GATE, payload)


def test_the_post_is_encoded_last_and_only_if_set() -> None:
    without, outcome = enrol()
    assert outcome is Outcome.ACCEPTED
    ledger, outcome = enrol(post=POST)
    assert outcome is Outcome.ACCEPTED
    ledger.must("registry.describe", REGISTRAR, GATE, {"description": "lane 2", "reason": "moved"})
    participant = ledger.participant(GATE)
    assert participant_view(participant)["post"] == POST
    assert decode_participant(participant.encode()) == participant

    before = without.participant(GATE)
    released, _ = enrol(version=2)
    assert participant_view(before)["post"] is None
    assert len(before.encode()) == len(released.participant(GATE).encode())


@pytest.mark.parametrize(
    ("more", "outcome"),
    [
        ({"post": "CNBKT"}, Outcome.POST_NOT_OF_TERMINAL),
        ({"post": POST, "roles": ["truck"]}, Outcome.POST_NOT_OF_TERMINAL),
        ({"post": "KZ/BAKHTY"}, Outcome.PAYLOAD_IDENTIFIER_INVALID),
        ({"post": ""}, Outcome.PAYLOAD_IDENTIFIER_INVALID),
        ({"post": POST, "version": 2}, Outcome.PAYLOAD_FIELD_UNKNOWN),
    ],
)
def test_only_a_terminal_has_a_post_and_only_in_its_own_country(more: dict[str, Any], outcome: Outcome) -> None:
    assert enrol(**more)[1] is outcome


def test_a_terminal_is_moved_to_another_post_or_bound_to_none() -> None:
    ledger, _ = enrol(post=POST)
    why = {"reason": "lane 2 is rebuilt"}
    ledger.must("registry.assign_post", REGISTRAR, GATE, {"post": "KZ/DOSTYK@45250000,82480000", **why})
    assert ledger.participant(GATE).post == "KZ/DOSTYK@45250000,82480000"
    assert (
        ledger.send("registry.assign_post", REGISTRAR, GATE, {"post": "CNBKT", **why}) is Outcome.POST_NOT_OF_TERMINAL
    )
    assert ledger.send("registry.assign_post", "cn-gacc/registrar", GATE, why) is Outcome.SIDE_NOT_ALLOWED
    of_a_truck = ledger.send("registry.assign_post", REGISTRAR, "kz/truck/t-001", {"post": POST, **why})
    assert of_a_truck is Outcome.POST_NOT_OF_TERMINAL
    ledger.must("registry.assign_post", REGISTRAR, GATE, why)
    assert ledger.participant(GATE).post == ""

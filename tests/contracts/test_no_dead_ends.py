"""Every reachable state of a declaration has a path to a successful end, and nothing is blocked permanently."""

from collections.abc import Hashable, Iterator

import pytest

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.declaration import record as d
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.phytosanitary.v1_support import CN, KZ, NUMBER, OTHER, REASON, _payload
from tests.contracts.reaching import Move, Reached, search
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts import today
from tests.support.contracts.today import DECLARANT, OFFICER, PARTNER, T, Today

WRONG, RIGHT = c.make_kz_number(1), c.make_kz_number(8)
# Import declarations and notes have state machines of their own, which no other event depends on.
EVENTS = [
    e for e in CONTRACTS["declaration", newest_versions()["declaration"]].schemas if not e.endswith(("_import", "note"))
]


def moves_of_people(ledger: Today) -> Iterator[Move]:
    """Every event of a declaration, by whoever may send it, with a payload that fits what is there."""
    record = ledger.declaration(c.UCR)
    free = RIGHT if record.number == WRONG else WRONG
    decided = c.decision(record.version)
    payloads = {
        "accept": {"number": free},
        "accept_amendment": {} if record.number else {"number": free},
        "refuse_amendment": REASON if record.number else {**REASON, "number": free},
        "recognise": {**decided, "number": c.make_cn_number(1)},
        "name_carrier": REASON if record.carrier else {**REASON, "carrier": "kz/carrier/steppe"},
    }
    for event in EVENTS:
        if event in ("lodge", "correct_number", "free_trucks"):
            continue
        usual = (s.STATUS_EVENTS | s.CORRECTING_EVENTS | s.RECOGNITION_EVENTS | s.VERSION_3_EVENTS)[event]
        payload = payloads.get(event) or (decided if event.endswith("recognition") else usual.payload(ledger))
        yield Move(f"declaration.{event}", usual.senders[0], c.UCR, payload, event)
    yield Move("declaration.clear", OFFICER, c.UCR, {"rest": "does not come"}, "clear, the rest stays")
    if record.number:
        wrong = {"wrong": record.number, **REASON}
        yield Move("declaration.correct_number", OFFICER, c.UCR, {**wrong, "number": free}, "correct the number")
        yield Move("declaration.correct_number", OFFICER, c.UCR, wrong, "free the number")


def seen_as(ledger: Today) -> Hashable:
    """What later decisions depend on: not how often something was corrected, nor why."""
    record = ledger.declaration(c.UCR)
    pending = (record.amendment is not None, bool(record.invalidation_reason))
    carried = (record.recognition_before is not None, record.ended_from)
    return (record.status, record.recognition.state, *pending, bool(record.number), *carried)


@pytest.fixture(scope="module")
def reached() -> Reached[Today]:
    return search(today.to("lodge"), moves_of_people, seen_as)


def test_the_search_exercises_every_declaration_event(reached: Reached[Today]) -> None:
    assert reached.taken == {f"declaration.{event}" for event in EVENTS} - {
        "declaration.lodge",
        "declaration.free_trucks",
    }
    assert len(reached.ledgers) > 100


def test_every_declaration_can_still_be_released_and_recognised(reached: Reached[Today]) -> None:
    def good(ledger: Today) -> bool:
        record = ledger.declaration(c.UCR)
        return record.status == d.RELEASED and record.recognised() and bool(record.number)

    assert reached.dead_ends(good) == []


def test_no_number_is_blocked_for_another_declaration_for_ever(reached: Reached[Today]) -> None:
    for number in (WRONG, RIGHT):
        key = f"number/kz/{number}"
        assert reached.dead_ends(lambda ledger, key=key: key not in ledger.state.records) == []  # type: ignore[misc]


def test_under_version_1_there_were_dead_ends_and_the_search_finds_them() -> None:
    start = today.to("lodge").under("declaration", 1)
    found = search(start, moves_of_people, seen_as)  # type: ignore[arg-type]
    ways = found.dead_ends(lambda ledger: ledger.declaration(c.UCR).status == d.RELEASED)
    assert ways[0] == "reject"


def test_a_certificate_can_be_recognised_again_from_every_reachable_state() -> None:
    ledger = s.movement_at("started").copy().under("phytosanitary", 2)
    for number in (NUMBER, OTHER):
        ledger.must("phytosanitary.issue", KZ, number, _payload(ledger))
    payloads = {
        "recognise": {},
        "use_up": {"mrn": c.MRN, "mass_g": 10 * T},
        "give_back": {"mrn": c.MRN, **REASON},
        "replace": {"replacement": OTHER, **REASON},
    }
    exporting = ("withdraw", "replace", "reopen")

    def moves(ledger: c.MemoryLedger) -> Iterator[Move]:
        for event in CONTRACTS["phytosanitary", 2].schemas:
            if event != "issue":
                who = KZ if event in exporting else CN
                yield Move(f"phytosanitary.{event}", who, NUMBER, payloads.get(event, REASON), event)
        yield Move("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN}, "use all of it up")

    def state(ledger: c.MemoryLedger) -> Hashable:
        record = CONTRACTS["phytosanitary", 2].record.decode(ledger.state.records[f"phytosanitary/{NUMBER}"])
        return (record.state, len(record.uses), record.left_g() > 0)

    found = search(ledger, moves, state)
    assert found.dead_ends(lambda each: state(each) == ("recognised", 0, True)) == []


def test_the_search_uses_authorised_senders() -> None:
    """The senders of the moves are those who may, each on its side."""
    ledger = today.to("recognise")
    assert ledger.says(DECLARANT, "reopen", REASON) is Outcome.ROLE_NOT_ALLOWED
    assert ledger.says(PARTNER, "clear") is Outcome.SIDE_NOT_ALLOWED

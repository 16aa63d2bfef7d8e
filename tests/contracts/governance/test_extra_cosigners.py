"""Extra cosigners are agreed on the ledger by both authorities, and apply from a given height."""

import pytest

from comity._contracts.governance.extra_cosigners import read_agreed_cosigners
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners
from tests.support.contracts.extra_cosigners import further, in_force
from tests.support.contracts.governing import Governed, contract
from tests.support.ledger.agreed_cosigners import DEMANDED, LINES, ed25519

ONE = LINES.splitlines()[0] + "\nquorum kz-kgd-1-gost\n"


@pytest.fixture
def ledger() -> Governed:
    made = Governed.begin()
    made.agree("kz/versions", contract("governance", 1, 3))
    in_force(made, "kz/versions")
    return made


def test_earlier_versions_reject_the_change() -> None:
    old = Governed.begin()
    assert old.propose("kz/further", further(DEMANDED)) is Outcome.PAYLOAD_FIELD_UNKNOWN


def test_cosigners_apply_from_the_height_that_both_approved(ledger: Governed) -> None:
    assert ledger.propose("kz/further", further(DEMANDED)) is Outcome.ACCEPTED
    ledger.until(ledger.height + 10)
    assert read_agreed_cosigners(ledger.state) is None  # one side alone decides nothing
    assert ledger.answer("approve", "kz/further") is Outcome.ACCEPTED
    assert read_agreed_cosigners(ledger.state) is None
    height = in_force(ledger, "kz/further")
    agreed = AgreedCosigners(DEMANDED, height, ledger.proposal("kz/further").since_ms, "kz/further")
    assert read_agreed_cosigners(ledger.state) == agreed


def test_both_sides_can_replace_or_remove_the_cosigners(ledger: Governed) -> None:
    ledger.agree("kz/first", further(DEMANDED))
    in_force(ledger, "kz/first")
    assert ledger.propose("kz/blind", further(ONE)) is Outcome.CHANGE_SUPERSEDED
    assert ledger.propose("kz/same", further(DEMANDED, DEMANDED)) is Outcome.CHANGE_WITHOUT_EFFECT
    ledger.agree("kz/second", further(ONE, DEMANDED))
    height = in_force(ledger, "kz/second")
    agreed = read_agreed_cosigners(ledger.state)
    assert agreed is not None
    assert (agreed.text, agreed.from_height) == (ONE, height)
    assert ledger.proposal("kz/second").previous == (("further_cosigners", "kz/first"),)
    ledger.agree("kz/none", further(None, ONE))
    in_force(ledger, "kz/none")
    assert read_agreed_cosigners(ledger.state) is None


def test_a_policy_without_cosigners_is_rejected(ledger: Governed) -> None:
    for text in ("nonsense", LINES, f"witness v {ed25519('v')}\nquorum v\n"):
        assert ledger.propose("kz/further", further(text)) is Outcome.GOVERNED_KEY_MALFORMED
    assert ledger.propose("kz/further", further(None)) is Outcome.CHANGE_WITHOUT_EFFECT

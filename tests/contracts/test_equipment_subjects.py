"""`equipment` 2 takes every plate that a movement takes, in one spelling."""

import pytest

from comity._contracts.equipment.record import attested_entry
from comity._contracts.equipment.subjects import escape_plate, ledger_subject, plain_subject
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.mentions import search_terms
from comity._ledger.errors import Misuse
from tests.contracts.matrix_scales import ledger_in
from tests.support.contracts import corridor as c

TARE = {"tare_g": 8_000_000}
OFFICER = "kz-kgd/officer"


@pytest.mark.parametrize("plate", ["CN/新G12345", "CN/新G1234挂", "MN/1234YБA", "CN/" + "新" * 12, "KZ/640TAR18"])
def test_a_movement_finds_the_entry_under_its_plain_plate(plate):
    ledger = ledger_in("equipment", "-").under("equipment", 2)
    subject = escape_plate(plate)
    ledger.must("equipment.register", OFFICER, subject, TARE)
    assert ledger.send("equipment.attest", f"{OFFICER}-2", subject, TARE, key=c.key_of(f"{OFFICER}-2")).accepted
    assert attested_entry(WorkingSet(ledger.state), "kz-kgd", plate).tare_g == 8_000_000
    assert attested_entry(WorkingSet(ledger.state), "kz-kgd", "CN/甘G12345") is None
    assert plain_subject("equipment", subject) == plate
    assert ("subject", plate) in search_terms("equipment.register", subject, TARE)


@pytest.mark.parametrize(
    ("kind", "subject"),
    [("equipment", "CN/_65B0G12345"), ("equipment.attest", "CN/_65B0G12345"), ("escort.plan", "CN/新G12345")],
)
def test_a_client_escapes_a_subject_only_for_the_register(kind, subject):
    assert ledger_subject(kind, "CN/新G12345") == subject


@pytest.mark.parametrize(
    ("version", "subject"),
    [(1, "CN/_65B0G12345"), *((2, f"CN/{start}G12345") for start in ("_65b0", "_0041", "_D800", "_0410", "_005F65B0"))],
)
def test_other_spellings_are_rejected(version, subject):
    result = ledger_in("equipment", "-").under("equipment", version).send("equipment.register", OFFICER, subject, TARE)
    assert result is Outcome.SUBJECT_INVALID


@pytest.mark.parametrize(
    ("subject", "payload"),
    [
        ("CN/新G12345", TARE),
        ("A B", TARE),
        ("A", {"note": "x" * 32_768}),
        ("A", {"list": [0] * 4096}),
        ("A", {"g": 0.5}),
    ],
)
def test_a_fake_statement_has_the_limits_of_a_real_one(subject, payload):
    with pytest.raises(Misuse):
        c.fake_statement("equipment.register", OFFICER, subject, payload, 1)

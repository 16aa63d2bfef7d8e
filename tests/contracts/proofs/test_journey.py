"""Journey files: nothing but a whole journey of one unchanged load holds."""

import pytest

from comity.contracts.proofs._journey.comparison import DIFFERENCES
from comity.contracts.proofs._journey.file import MAX_JOURNEY_BYTES, MAX_LEGS, TAG, encode_journey
from comity.contracts.proofs.file_verifier import Context, kind_of, verify_file
from comity.ledger.cbor import encode
from tests.contracts.proofs.journey_support import CorridorLedger, T, chain_of, content, journeys

# The result, the gaps and the differences.
EXPECTED = {
    "whole": ("holds", "", ""),
    "without the first leg": ("incomplete", "missing_leg", ""),
    "without the last leg": ("incomplete", "missing_end", ""),
    "reordered": ("incomplete", "unlinked order", ""),
    "repeated": ("incomplete", "repeated", ""),
    "last leg repeated": ("incomplete", "unlinked repeated", ""),
    "swapped": ("incomplete", "unlinked missing_end missing_leg", ""),
    "forged": ("fails", "missing_leg", ""),
    "no certificate": ("fails", "missing_leg", ""),
    "no trust file": ("not_checked", "", ""),
    "no trust file for the last leg": ("not_checked", "", ""),
    "same name": ("fails", "", ""),
    "same name, both trusted": ("fails", "", ""),
    "uncited": ("incomplete", "unlinked missing_end missing_start", ""),
    "uncited alone": ("incomplete", "missing_start", ""),
    "another movement cited": ("incomplete", "unlinked missing_end missing_leg", ""),
    "under way": ("incomplete", "not_crossed", ""),
    "hidden": ("incomplete", "unlinked missing_end not_crossed hidden", ""),
    "7 t lost": ("differs", "", "mass"),
    "7 t not declared": ("differs", "", "net_mass declared_mass mass"),
    "within tolerance": ("holds", "", ""),
    "beyond tolerance": ("differs", "", "mass"),
    "circuits": ("differs", "", "goods"),
    "proportions": ("differs", "", "net_mass net_mass"),
    "net masses left out": ("not_compared", "", "not_compared"),
    "one net mass left out": ("differs", "", "net_mass not_compared"),
    "arrived without net masses": ("not_compared", "", "not_compared"),
    "part of a declaration": ("not_compared", "", "not_compared"),
    "resealed": ("differs", "", "seals"),
    "seal added": ("holds", "", ""),
    "reloaded": ("differs", "", "vehicle trailer"),
    "unweighed": ("differs", "", "unweighed"),
    "origin changed": ("differs", "", "route"),
    "too early": ("differs", "", "time"),
    "other goods cited": ("incomplete", "missing_end", "not_carried declared_mass mass"),
    "country skipped": ("differs", "", "country"),
    "cited twice": ("incomplete", "unlinked", "cited_twice cited_twice"),
    "split": ("incomplete", "unlinked", "cited_twice net_mass declared_mass mass " * 2),
    "goods added": ("differs", "", "merged"),
    "merged": ("differs", "", "merged"),
    "groupage": ("holds", "", ""),
    "goods exchanged": ("differs", "", "merged"),
    "unloaded": ("differs", "", "unsealed"),
    "not crossed": ("incomplete", "not_crossed", "not_carried declared_mass mass merged"),
    "without net masses": ("differs", "", "goods"),
    "goods list": ("not_compared", "", "not_compared"),
    "goods list with national codes": ("not_compared", "", "not_compared"),
    "another tractor": ("holds", "", "tractor"),
    "another container": ("differs", "", "containers"),
    "open finding": ("differs", "", "irregular"),
}


def verified(raw, policies):
    return verify_file(raw, "", Context(policies[0], 0, other_policies=tuple(policies[1:])))


def test_only_a_whole_journey_of_one_unchanged_load_holds():
    got = {}
    for name, case in journeys().cases.items():
        found = verified(*case)
        assert found.holds == (found.facts["result"] == "holds"), name
        got[name] = (
            found.facts["result"],
            *([each["kind"] for each in found.facts[key]] for key in ("gaps", "differences")),
        )
    assert got == {name: (result, gaps.split(), kinds.split()) for name, (result, gaps, kinds) in EXPECTED.items()}
    # Only a gateway sees several movements of one declaration.
    assert {kind for _, gaps, kinds in got.values() for kind in gaps + kinds} == DIFFERENCES.keys() - {"split"}
    [lost] = verified(*journeys().cases["7 t lost"]).facts["differences"]
    assert (lost["leg"], lost["expected"], lost["seen"]) == (2, 19 * T, 12 * T)
    assert lost["text"] == "gross mass: 19000 kg arrived, and 12000 kg go on"


def test_a_middle_leg_cannot_be_left_out():
    certificates, policies = chain_of(["CN", "KZ", "AZ", "GE"])
    assert verified(encode_journey(certificates), policies).summary.startswith("journey CN-KZ, KZ-AZ, AZ-GE: every")
    found = verified(encode_journey(certificates[::2]), policies)
    assert not found.holds
    assert [each["kind"] for each in found.facts["gaps"]] == ["unlinked", "missing_end", "missing_leg"]


def test_one_certificate_says_that_what_it_cites_is_not_checked():
    (_, second), (_, policy) = chain_of(["CN", "KZ", "AZ"])
    [cited] = verified(second, [policy]).facts["cites"]
    assert (cited["ledger"], cited["ucr"], cited["checked"]) == ("comity.example/cn-kz", "CN26-1", False)
    border = CorridorLedger("KZ", "AZ")
    mrn = border.carry([ucr := border.declare(content())])
    note = {"kind": "certificate", "ledger": "no.example/such", "record": "escort/X", "sha256": bytes(32)}
    border.must("declaration.note", "kz-customs/officer", ucr, note)
    expected = f"the previous leg that {ucr} cites: X on no.example/such, SHA-256 {'00' * 32}"
    assert expected in verified(border.certificate(mrn), [border.policy]).not_checked


@pytest.mark.parametrize("legs", [[], [1], [b""] * (MAX_LEGS + 1), b""])
def test_a_malformed_journey_fails(legs):
    raw = encode((TAG, legs))
    assert kind_of(raw).max_bytes == MAX_JOURNEY_BYTES
    assert [(each.name, each.verdict.value) for each in verified(raw, [b""]).checks] == [("journey", "fails")]

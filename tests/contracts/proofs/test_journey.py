"""Journey files: nothing but a whole journey without a loss holds."""

import pytest

from comity._contracts.proofs.file_verifier import Context, kind_of, verify_file
from comity._contracts.proofs.journey.differences import DIFFERENCES
from comity._contracts.proofs.journey.file import MAX_JOURNEY_BYTES, MAX_LEGS, TAG, encode_journey, parse_journey
from comity._contracts.proofs.journey.legs import by_ledger, check_leg
from comity._contracts.proofs.journey.links import in_order_of_travel
from comity._contracts.verdict.table import TOPICS
from comity._ledger.cbor import encode
from tests.support.proofs.journey import CorridorLedger, T, chain_of, content, journeys

# The result, the gaps and the differences.
EXPECTED = {
    "whole": ("holds", "", ""),
    "without the first leg": ("incomplete", "missing_leg", ""),
    "without the last leg": ("incomplete", "missing_end", ""),
    "reordered": ("incomplete", "order", ""),
    "repeated": ("incomplete", "repeated", ""),
    "last leg repeated": ("incomplete", "repeated", ""),
    "swapped": ("incomplete", "unlinked missing_end missing_leg", ""),
    "forged": ("fails", "", ""),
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
    "coal, 3% lighter": ("holds", "", ""),
    "less coal, 3% lighter": ("differs", "", "mass"),
    "apples, 3% lighter": ("differs", "", "mass"),
    "a ledger with finer scales": ("differs", "", "mass"),
    "scales below the declarations": ("holds", "", ""),
    "circuits": ("differs", "", "goods"),
    "proportions": ("differs", "", "net_mass net_mass"),
    "net masses left out": ("not_compared", "", "not_compared"),
    "one net mass left out": ("differs", "", "net_mass not_compared"),
    "arrived without net masses": ("not_compared", "", "not_compared"),
    "part of a declaration": ("not_compared", "", "part not_compared"),
    "counted": ("holds", "", ""),
    "one piece fewer": ("differs", "", "quantity"),
    "fewer litres": ("differs", "", "quantity"),
    "fewer packages": ("differs", "", "packages"),
    "counts left out": ("holds", "", "quantity_not_compared packages_not_compared"),
    "resealed": ("differs", "", "seals"),
    "seal added": ("holds", "", ""),
    "reloaded": ("holds", "", "vehicle trailer"),
    "transshipped": ("holds", "", "vehicle resealed"),
    "unweighed": ("not_compared", "", "unweighed"),
    "origin changed": ("differs", "", "route"),
    "too early": ("differs", "", "time"),
    "other goods cited": ("incomplete", "missing_end", "not_carried declared_mass mass"),
    "country skipped": ("differs", "", "country"),
    "cited twice": ("differs", "", "net_mass net_mass declared_mass cited_twice mass split"),
    "split": ("holds", "", "split"),
    "goods added": ("holds", "", "merged"),
    "merged": ("holds", "", "merged"),
    "groupage": ("holds", "", ""),
    "goods exchanged": ("holds", "", ""),
    "unloaded": ("holds", "", "unsealed"),
    "not crossed": ("incomplete", "not_crossed", "not_carried declared_mass merged mass"),
    "without net masses": ("differs", "", "goods"),
    "goods list": ("not_compared", "", "not_compared"),
    "goods list with national codes": ("differs", "", "net_mass net_mass"),
    "another tractor": ("holds", "", "tractor"),
    "another container": ("holds", "", "containers"),
    "another seal on the container": ("differs", "", "tractor seals"),
    "open finding": ("differs", "", "irregular"),
    "lost and refilled": ("differs", "", "irregular not_compared declared_mass mass"),
    "lost and truthful": ("differs", "", "irregular not_compared"),
    "convoy": ("holds", "", ""),
    "convoy, 3 t lost": ("differs", "", "mass"),
    "convoy, 3 t moved under seal": ("differs", "", "mass mass"),
    "convoy, one resealed": ("differs", "", "seals"),
    "convoy without a truck": ("incomplete", "missing_unnamed_truck", ""),
    "convoy with a declaration for each truck": ("holds", "", ""),
    "not ended": ("holds", "", ""),
    "earlier than the cited one": ("not_compared", "", "maybe_older"),
    "earlier beside the cited one": ("holds", "", ""),
    "forwarded": ("holds", "", "predates"),
    "later": ("holds", "", ""),
    "later beside the cited one": ("holds", "", ""),
    "withdrawn later": ("differs", "", "irregular"),
    "one truck cited as two": ("differs", "", "net_mass declared_mass mass"),
    "later, of a ledger of that name": ("fails", "", ""),
    "later, of another ledger": ("incomplete", "unlinked missing_end missing_leg", ""),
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
    assert {kind for _, gaps, kinds in got.values() for kind in gaps + kinds} == DIFFERENCES.keys() - {"missing_truck"}
    [lost] = verified(*journeys().cases["7 t lost"]).facts["differences"]
    assert (lost["leg"], lost["expected"], lost["seen"]) == (2, 19 * T, 12 * T)
    assert lost["text"] == "gross mass: 19000 kg arrived, and 12000 kg go on"


def test_every_kind_is_classified():
    assert TOPICS["journey"].values.keys() == DIFFERENCES.keys()
    assert None not in TOPICS["journey"].values.values()


def test_the_assessment_is_that_of_the_legs_that_count():
    def remarks(name):
        found = verified(*journeys().cases[name]).assessment
        news = [(each.leg, each.value) for each in found.remarks if each.value != "unattested"]
        return found.in_order, len(found.crossings), *news

    assert remarks("not ended") == ("not_yet", 2, (1, "arrived"))
    assert remarks("later beside the cited one") == ("yes", 2)
    assert remarks("withdrawn later") == ("no", 2, (1, "withdrawn"))
    assert remarks("convoy") == ("yes", 4)
    assert remarks("transshipped") == ("yes", 2, (2, "vehicle"), (2, "resealed"))
    assert remarks("convoy, one resealed") == ("no", 4, (4, "seals"))
    assert remarks("no trust file") == ("unknown", 0)
    raw, policies = journeys().cases["whole"]
    first = verified(parse_journey(raw)[0], policies[:1])
    assert verified(raw, policies).assessment.as_of_ms == first.assessment.as_of_ms


def test_only_what_was_compared_is_said_to_agree():
    def agreed(name):
        return verified(*journeys().cases[name]).checks[-1].detail.partition("in agreement: ")[2]

    assert agreed("whole") == "tariff codes, gross mass, net masses, vehicles, seals, times"
    assert agreed("transshipped") == "tariff codes, gross mass, net masses, times"
    assert agreed("counted") == "tariff codes, gross mass, quantities, packages, vehicles, seals, times"
    assert agreed("counts left out") == "tariff codes, gross mass, vehicles, seals, times"
    assert agreed("7 t lost") == agreed("lost and truthful") == ""


def test_certificates_in_any_order_make_the_same_journey():
    for name in ("convoy", "later beside the cited one"):
        raw, policies = journeys().cases[name]
        legs = {each: check_leg(each, by_ledger(policies)) for each in parse_journey(raw)}
        ordered = in_order_of_travel(list(legs.values()))
        assert in_order_of_travel(ordered[::-1]) == ordered
        assert verified(encode_journey(sorted(legs, key=lambda each: ordered.index(legs[each]))), policies).holds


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
    assert expected in verified(border.certificate(mrn, records=True), [border.policy]).not_checked


@pytest.mark.parametrize("legs", [[], [1], [b""] * (MAX_LEGS + 1), b""])
def test_a_malformed_journey_fails(legs):
    raw = encode((TAG, legs))
    assert kind_of(raw).max_bytes == MAX_JOURNEY_BYTES
    assert [(each.name, each.verdict.value) for each in verified(raw, [b""]).checks] == [("journey", "fails")]

"""A crossing certificate becomes the onward declaration, with what its holder can open."""

import json
import re
from functools import cache

import pytest

from comity._api.documents.attachments.documents import Document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.sealing import seal_content
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.lodging import seal_prepared
from comity._api.documents.formats.preparing import prepare
from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._contracts.declaration.commitments import encode_openings
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._contracts.proofs.journey.check import check_journey
from tests.support.commands import run_command
from tests.support.formats.r055 import TRANSIT_SAMPLE
from tests.support.proofs.journey import APPLES, BOX, CIRCUITS, CorridorLedger, T, citation, content

KEYS = {name: EnvelopePrivateKey.generate().public for name in ("kz-customs", "az-customs")}
PRICE = {"amount": 1_650_000, "currency": "USD"}


@cache
def trust_file():
    return CorridorLedger("CN", "KZ").policy


def sealed_leg(declared, tonnes=19):
    """Return the certificate of a declaration with sealed fields, its openings and its goods list."""
    sealed = seal_content("CN26-1", declared, default_sealed_fields(declared), KEYS)
    certificate, _ = CorridorLedger("CN", "KZ").cross(sealed.content, tonnes)
    return certificate, encode_openings(sealed.openings), sealed.goods and sealed.goods.encode()


def onward(file, *files, trusted=True, ucr="", cites=(), home="kz-customs"):
    previous = PreviousLeg([trust_file()] if trusted else [], files, ucr)
    sides = {"home": home, "partner": "az-customs"}
    return import_file(InputFile(file), ImportOptions(**sides, read=ReadOptions(previous=previous), cites=cites))


def journey_after(certificate, result):
    """Seal and lodge an import as the command does, take its truck across, and return the journey's result."""
    lodged = seal_prepared(
        prepare(result.draft, None), KEYS, original=Document("a.crossing", "application/octet-stream", certificate)
    )
    border = CorridorLedger("KZ", "AZ", 3)
    second = border.certificate(border.carry([border.declare(lodged.payload["content"], result.subject)]))
    return check_journey([certificate, second], [trust_file(), border.policy]).result


def test_nothing_is_retyped_and_the_citation_survives_sealing():
    national = {"procedure": {"kind": "export", "country": "CN", "code": "0110"}, "value": PRICE}
    certificate, openings, _ = sealed_leg(content(**national, national_fields=[{"name": "CN:X", "text": "1"}]))
    result = onward(certificate, openings)
    declared = result.payload["content"]
    assert (result.ready, result.warnings) == (True, ())
    assert (declared["consignor"], declared["value"], declared["goods"]) == ("Yili Fruit", PRICE, content()["goods"])
    assert (declared["procedure"], "national_fields" in declared) == ({"kind": "transit", "country": "KZ"}, False)
    assert declared["documents"] == [citation(certificate, "CN26-1")]
    assert journey_after(certificate, result) == "holds"


def test_a_transit_declaration_can_cite_the_certificate():
    certificate, _ = CorridorLedger("CN", "KZ").cross(content())
    assert journey_after(certificate, onward(TRANSIT_SAMPLE.read_bytes(), cites=[certificate])) == "holds"


def test_a_large_declaration_needs_its_goods_list():
    certificate, openings, goods = sealed_leg(content(goods={f"{APPLES}{n:04}": 0.1 for n in range(120)}))
    with pytest.raises(FormatError, match="are in a separate list"):
        onward(certificate, openings)
    result = onward(certificate, goods, openings)
    assert (len(result.payload["content"]["goods"]), journey_after(certificate, result)) == (120, "holds")


def test_sealed_fields_are_named_and_only_their_own_files_open_them():
    certificate, _, _ = sealed_leg(content())
    result = onward(certificate)
    assert [each.field for each in result.problems] == ["consignor.name", "consignee.name"]
    assert [each.code for each in result.warnings] == ["import.still_sealed"]
    saved = {"subject": "CN26-1", "version": 1, "content": content()}
    assert onward(certificate, json.dumps(saved).encode()).ready
    others = (saved | {"subject": "CN26-2"}, saved | {"version": 2}, saved | {"content": {"goods": 1}}, [])
    for other in (sealed_leg(content())[1], b"\x00", *(json.dumps(each).encode() for each in others)):
        with pytest.raises(FormatError, match="do not open CN26-1"):
            onward(certificate, other)


def test_a_part_of_a_declaration_has_the_mass_that_crossed_and_no_guessed_figures():
    result = onward(CorridorLedger("CN", "KZ").cross(content(60, value=PRICE), 19)[0])
    declared = result.payload["content"]
    assert (declared["gross_mass_g"], "value" in declared, "mass_g" in declared["goods"][0]) == (19 * T, False, False)
    assert [each.code for each in result.warnings] == ["import.part_crossed", "import.previous_leg"]


def test_a_whole_load_that_weighs_a_little_less_than_declared_keeps_its_figures():
    certificate, _ = CorridorLedger("CN", "KZ").cross(content(value=PRICE), 18.7)
    result = onward(certificate)
    declared = result.payload["content"]
    assert (declared["gross_mass_g"], declared["value"], declared["goods"]) == (19 * T, PRICE, content()["goods"])
    assert result.warnings == ()
    # The same mass is only a part if another truck has the rest.
    china = CorridorLedger("CN", "KZ")
    mrn = china.carry([ucr := china.declare(content())], 18)
    china.carry([ucr], 1, vehicle="KZ/778ABC18", seals=["CN0000002"])
    assert onward(china.certificate(mrn)).payload["content"]["gross_mass_g"] == 18 * T


def test_only_goods_that_provably_crossed_go_on():
    false, _ = CorridorLedger("CN", "KZ", founder="impostor").cross(content())
    assert [each.code for each in onward(false, trusted=False).warnings] == ["import.certificate_not_checked"]
    china = CorridorLedger("CN", "KZ")
    mrn = china.carry([china.declare(content(10)), china.declare(content(9))])
    assert onward(china.certificate(mrn), ucr="CN26-2").payload["content"]["gross_mass_g"] == 9 * T
    refusals = {
        "is invalid": false,
        "have crossed yet": CorridorLedger("CN", "KZ").cross(content(), until="start")[0],
        "to continue: CN26-1, CN26-2": china.certificate(mrn),
        "shows no declaration": china.certificate(mrn, declarations=False),
    }
    for why, certificate in refusals.items():
        with pytest.raises(FormatError, match=why):
            onward(certificate)
    with pytest.raises(FormatError, match="is invalid"):
        onward(false.replace(b"movement.v1", b"movement.v9"), trusted=False)
    coal, _ = CorridorLedger("CN", "KZ", goods_tolerances="2701:30").cross(content(60))
    with pytest.raises(FormatError, match="goods_tolerances"):
        onward(coal.replace(b"2701:30", b"2701:xx"), trusted=False)


def test_a_shortage_that_nobody_has_answered_is_not_hidden():
    china = CorridorLedger("CN", "KZ")
    mrn = china.carry([china.declare(content())], until="accept")
    china.must("escort.read", "kz/terminal", mrn, {"mass_g": 27 * T})
    certificate = china.certificate(mrn)
    for result in (onward(certificate), onward(TRANSIT_SAMPLE.read_bytes(), cites=[certificate])):
        assert result.warnings == (
            f"the load of movement {mrn} last weighed 12000 kg, but 19000 kg are on record",
            f"previous leg: movement {mrn} has adverse facts on record: 2",
        )


def test_a_declaration_is_compared_with_what_it_cites():
    certificate, _ = CorridorLedger("CN", "KZ").cross(content(12, goods={CIRCUITS: 11}, destination="KZ"), 12)
    result = onward(TRANSIT_SAMPLE.read_bytes(), cites=[certificate])
    assert result.warnings == (
        "the goods of CN26-1 have already reached their country of destination, KZ",
        "previous leg: declared as going CN-KZ, and now as going CN-AZ",
        "previous leg: tariff codes: 854231 arrived, and 080810, 200290 are declared",
        "previous leg: gross mass: 12000 kg arrived, and 19000 kg are declared",
    )
    assert any(each.endswith("CN26-1 on comity.example/cn-kz") for each in result.notes)


def test_a_check_that_was_asked_for_is_never_skipped(tmp_path):
    (tmp_path / "a.crossing").write_bytes(CorridorLedger("CN", "KZ").cross(content())[0])
    (tmp_path / "other.trust").write_bytes(CorridorLedger("KZ", "AZ").policy)
    options = ("--home", "kz-kgd", "--partner", "az-dgk", "--other-ledger", tmp_path / "other.trust")
    wrong = run_command("import", tmp_path / "a.crossing", *options, "--out", tmp_path / "a")
    assert wrong.exit_code != 0
    assert "the trust files are of comity.example/kz-az" in wrong.stdout + wrong.stderr
    uncited = run_command("import", TRANSIT_SAMPLE, *options, "--out", tmp_path / "b")
    assert "cites no certificate" in uncited.stdout + uncited.stderr


def test_a_declaration_without_net_masses_is_told_that_they_were_not_compared():
    raw = re.sub(rb"<csdo:UnifiedNetMass.*", b"", TRANSIT_SAMPLE.read_bytes())
    [warning] = onward(raw, cites=[CorridorLedger("CN", "KZ").cross(content())[0]]).warnings
    assert warning.startswith("previous leg: net mass of 080810, 200290: not compared")


def test_the_declared_vehicle_containers_and_seals_are_compared_with_those_that_arrived():
    def warnings(old, new, certificate):
        return onward(
            TRANSIT_SAMPLE.read_text(encoding="utf-8").replace(old, new).encode(), cites=[certificate]
        ).warnings

    truck = CorridorLedger("CN", "KZ").cross(content())[0]
    assert warnings("777ABC18", "777 abc-18", truck) == ()
    assert warnings("777ABC18", "999ZZZ01", truck) == (
        "previous leg: the goods go on in another vehicle: KZ/999ZZZ01 in place of KZ/777ABC18",
    )
    assert warnings("CN0000001", "KZ999", truck) == ("previous leg: seals: CN0000001 arrived, and KZ999 go on",)
    boxed = CorridorLedger("CN", "KZ").cross(content(containers=[BOX]), containers=[BOX])[0]
    assert onward(boxed).warnings == ()
    assert warnings("", "", boxed) == (f"previous leg: the containers were changed: none in place of {BOX}",)


def test_an_authority_that_did_not_receive_the_goods_is_not_assumed_to_be_in_their_country():
    result = onward(CorridorLedger("CN", "KZ").cross(content())[0], home="ge-customs")
    assert [each.code for each in result.warnings] == ["import.other_home"]


@pytest.mark.parametrize("hidden", ["goods/0/description", "documents/0"])
def test_the_next_leg_publishes_no_text_that_the_first_has_sealed(hidden):
    declared = content() | {"documents": [{"kind": "contract", "number": "SECRET-42"}]}
    declared["goods"][0]["description"] = "SECRET recipe"
    sealed = seal_content("CN26-1", declared, [*default_sealed_fields(declared), hidden], KEYS)
    certificate, _ = CorridorLedger("CN", "KZ").cross(sealed.content, 19)
    result = onward(certificate, encode_openings(sealed.openings))
    assert repr(result.payload).count("SECRET") == 2
    assert "SECRET" not in repr(seal_prepared(prepare(result.draft, None), KEYS).payload)
    assert result.as_dict()["seal_all"]
    assert journey_after(certificate, result) == "holds"

"""A list of tares as people save it, its way through the register, and the tare of an exchanged truck."""

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.tare_list import read_tare_list
from comity._api.gateway.access.access import principal_of
from comity._api.gateway.routes.records.tares import next_step
from comity._api.messages import catalogue
from comity._contracts.equipment.record import Equipment
from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.registered_tares import tare_after_exchange_g
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest, colleague
from tests.support.harnesses.memory_post import CN, KZ, MemoryPost


@pytest.mark.parametrize(
    ("text", "encoding", "subject"),
    [
        ("车队清单\n\n车牌号,皮重（吨）\n新G·1234挂,8.200\n", "gb18030", "CN/新G1234挂"),
        ("Госномер;Тара, кг;Тип\r\n640 тас 18;8 200;тягач\r\n", "windows-1251", "KZ/640TAC18"),
        ("PLATE\tTare\tCountry\n01 123 abc\t8,200\tUzbekistan\n", "utf-16", "UZ/01123ABC"),
        ("Truck,Plate,Tare\nVolvo FH 460,640TAC18,8200\n", "utf-8", "KZ/640TAC18"),
        ("\ufeffplate;tare_kg;tag\nBKT-0003;8,2 t;-\n", "utf-8", "fleet/BKT-0003"),
    ],
)
def test_a_list_is_read_as_people_save_it(text, encoding, subject):
    (listed,) = read_tare_list(text.encode(encoding), encoding)
    assert (listed.subject, listed.particulars, listed.problem) == (subject, {"tare_g": 8_200_000}, None)


@pytest.mark.parametrize("headings", catalogue()["tares.headings"])
def test_every_column_of_the_consoles_template_is_read(headings):
    truck, box = read_tare_list(f"{headings}\nA123BC22;8200;RU;e280;;kz/ili\ncsqu 305438-3;3900;;;45g1;\n".encode())
    assert truck.particulars["carrier"] == "kz/ili"
    assert (truck.subject, truck.particulars["tag"]) == ("RU/A123BC22", "E280")
    assert (box.subject, box.particulars["type"]) == ("CSQU3054383", "45G1")


@pytest.mark.parametrize(
    ("rows", "code"),
    [
        ("G12345,8200,", "bad_plate"),
        (",8200,", "bad_plate"),
        ("CSQU3054384,3900,", "bad_plate"),
        ("CSQU3054383,3900,", "bad_type"),
        ("新G1234,8200,", "not_chinese"),
        *((f"新G12345,{tare},", "bad_tare_g") for tare in ("8.2", "", "-8200", "8200 pcs", "(8200)")),
        *((f"新G12345,{tare},", "unusual_tare") for tare in (840, 84000)),
        ("新G12345,8200,E28+0", "bad_tag"),
        ("新G12345,8200,\nCN/新g-12345,9200,", "repeated"),
        ("新G12345,8200,E280\n新G12346,8200,E280", "repeated"),
    ],
)
def test_a_wrong_row_is_named(rows, code):
    assert {tare.problem.code.split(".")[1] for tare in read_tare_list(f"plate,tare,tag\n{rows}\n".encode())} == {code}


@pytest.mark.parametrize(
    ("text", "tare_g"),
    [
        ("plate,tare,unit\n640TAR18,20000,lb", 9_071_847),
        ("Ед. изм.;Госномер;Тара\nт;640TAR18;8,2", 8_200_000),
        ("单位,车牌号,皮重\n塔城运输公司,新G12345,8200", 8_200_000),
        ("class,plate,tare\nT,640TAR18,8200", 8_200_000),
        ("plate,tare (kg),unit\n640TAR18,20000,lb", None),
        ("plate,tare,payload,payload unit\n640TAR18,8200,40000,lb", None),
        ("plate,tare,payload,unit\n640TAR18,8200,20,t", 8_200_000),
        ("plate,tare,unit\n640TAR18,20000,stones", None),
        ("plate,unit,tare\n640TAR18,фунтов,18000", None),
        ("plate,tare (kg),unit\n640TAR18,18000,фнт", None),
        ("plate,tare,unit\n640TAR18,20000,", None),
        ("plate,tare,payload unit,payload\n640TAR18,8200,lb,40000", None),
        ("plate,tare,measure\n640TAR18,18000,lb", None),
        ("plate,unit,tare (kg)\n640TAR18,lb,18000", None),
        ("车牌号,皮重,单位\n新G12345,8200,塔城运输公司", 8_200_000),
        ("车牌号,皮重,单位\n新G12345,8.2,吨", 8_200_000),
        ("plate,tare,class\n640TAR18,8200,T", 8_200_000),
    ],
)
def test_a_unit_may_have_its_own_column(text, tare_g):
    (listed,) = read_tare_list(text.encode())
    assert listed.particulars.get("tare_g") == tare_g


def test_a_tare_in_tonnes_is_not_cut_at_its_comma():
    rows = 'plate,tare (t)\n新G70240,8,4\n新G70241,"8,4",repainted\n新G70242,8400\n'
    split, quoted, in_kilograms = read_tare_list(rows.encode())
    assert split.problem.code == "tare_list.split_number"
    assert quoted.particulars == {"tare_g": 8_400_000}
    assert "tare (t)" in in_kilograms.problem


def test_half_of_a_tare_does_not_pass_for_a_cell_that_was_left_empty():
    split, whole = read_tare_list("plate,tare (t),axles\n新G70240,8,4,\n新G70241,8,4\n".encode())
    assert split.problem.code == "tare_list.split_number"
    assert whole.particulars == {"tare_g": 8_000_000}


def test_a_tractor_and_its_trailer_cannot_share_a_row():
    with pytest.raises(FormatError, match="row of its own"):
        read_tare_list("plate,trailer,tare\n新G12345,新G1234挂,15000\n".encode())


@pytest.mark.parametrize(
    ("text", "column"),
    [
        ("Tractor,Trailer,Tare\n640TAR18,12ABC18,15050", "Tractor"),
        ("Тягач;Прицеп;Тара\n17;12ABC18;15050", "Тягач"),
        ("Тягач;Тара, кг;Прицеп;Тара прицепа, кг\n640TAR18;8200;12ABC18;6850", "Тягач"),
        ("车号,挂车号,皮重\n新G12345,新G1234挂,15920", "车号"),
        ("plate,tare\n640TAR18,15050,KZ/12ABC18", ""),
        ("Номер тягача;Прицеп;Тара\n123ABC;12ABC18;15050", "Номер тягача"),
        ("备注,挂车号,皮重\n牵引车新A12345,新G1234挂,15920", "备注"),
        ("Truck,Trailer,Tare\nMAN-012,12ABC18,15050", "Truck"),
        ("Ticket,Trailer,Tare\n640TAR18,12ABC18,15050", "Ticket"),
        *(
            (f"{heading},Trailer,Tare\n{plate},45ABC02,15050", heading)
            for heading in ("Truck", "Note")
            for plate in ("A123BCD", "AB 1234-7", "1234AB01", "123ABC02/45ABC02", "AB1234AG", "MAZ-5440 640TAR18")
        ),
        *(
            (f"Unit;Trailer;Tare\n{plate};12ABC18;15050", "Unit")
            for plate in ("Volvo 640 TAR 18", "А 123 ВС 22", "01 123 ABC", "新G·12345", "BKT-0003", "CSQU3054383")
        ),
    ],
)
def test_a_second_column_of_plates_is_named_whatever_its_heading(text, column):
    with pytest.raises(FormatError, match=f"the column '{column}'"):
        read_tare_list(text.encode())


def test_the_other_columns_of_a_fleets_list_are_no_plates():
    headings = "No;Plate;Tare;Model;VIN;Owner;Weighed;Checked;Phone"
    row = "1;640TAR18;8200;MAZ-5440;YV2RT40A8FB712345;新疆运输1队;12.05.2026;12-May-26;+7 701 123 45 67"
    (listed,) = read_tare_list(f"{headings}\n{row}".encode())
    assert listed.particulars == {"tare_g": 8_200_000}


@pytest.mark.parametrize(
    ("heading", "text"),
    [
        ("Наименование", "KAMAZ-5490"),
        ("Vehicle", "MAZ-5440"),
        ("Note", "Euro-5"),
        ("Техпаспорт", "AB 123456"),
        ("Ticket", "WB-1042"),
        ("Truck model", "Volvo FH 460"),
        ("Weighed", "12/05/2026 10:30"),
    ],
)
def test_a_model_or_a_document_is_no_second_vehicle(heading, text):
    (listed,) = read_tare_list(f"{heading},Plate,Tare\n{text},640TAR18,8200".encode())
    assert listed.particulars == {"tare_g": 8_200_000}


@pytest.mark.parametrize("heading", ["Инв. номер", "Инвентарный №", "Гаражный номер", "Asset no.", "资产编号"])
def test_a_firms_own_numbers_are_ignored(heading):
    (listed,) = read_tare_list(f"Госномер;{heading};Тара, кг\n640 ABC 18;INV-2207;8200\n".encode())
    assert (listed.subject, listed.particulars, listed.problem) == ("KZ/640ABC18", {"tare_g": 8_200_000}, None)


@pytest.mark.parametrize(
    ("headings", "other"),
    [
        ("Госномер;Инв. номер", "641 ABC 18"),
        ("Госномер;Инв. номер прицепа", "INV-2207"),
        ("Прицеп;Гаражный номер тягача", "BKT-0001"),
    ],
)
def test_a_second_vehicle_is_still_found_among_a_firms_own_numbers(headings, other):
    with pytest.raises(FormatError, match="second vehicle"):
        read_tare_list(f"{headings};Тара, кг\n640 ABC 18;{other};8200\n".encode())


def test_each_officer_gets_the_step_that_the_ledger_takes():
    p = MemoryPost(8)
    second = colleague(p)
    for who, cells, expected in (
        (KZ, "8100,E280", "register"),
        (KZ, "8200,E280", "revise"),
        (KZ, "8200,E280", "waiting"),
        (CN, "8200,E280", "waiting"),
        (second, "9200,E280", "faulty"),
        (second, "8200,", "faulty"),
        (second, "8200,E280", "attest"),
        (CN, "9200,", "faulty"),
        (CN, "8200,", "adopt"),
        (CN, "8200,", "unchanged"),
        (second, "8400,", "revise"),
        (KZ, "8400,", "attest"),
        (KZ, "8400,E280", "unchanged"),
    ):
        (listed,) = read_tare_list(f"plate,tare,tag\n新G12345,{cells}\n".encode())
        officer = principal_of(p.participant(who), b"")
        row = next_step(listed, p.state.get(Equipment.key(listed.subject)), officer)
        assert row["step"] == expected
        if "payload" in row:
            p.do(f"equipment.{expected}", who, escape_plate(listed.subject), row["payload"])


@pytest.mark.parametrize(("containers", "tare", "expected_g"), [([], 15.1, 16_200_000), ([c.BOX], 18.9, 20_100_000)])
def test_an_exchanged_truck_with_the_proposed_tare_passes_every_scale(containers, tare, expected_g):
    p = MemoryPost(8)
    for plate, tare_kg in (("KZ/111ABC18", 8_000), ("KZ/11KLM18", 7_000), ("CN/新G12345", 9_200)):
        attest(p, plate, tare_kg)
    mrn = p.trip(
        p.declare(30, containers), "started", tare + 30, tare, containers, vehicle="KZ/111ABC18", trailer="KZ/11KLM18"
    )
    plates = ("CN/新G12345", "CN/甘G12345", "KZ/111ABC18")
    assert [tare_after_exchange_g(WorkingSet(p.state), p.movement(mrn), plate, "") for plate in plates] == [
        expected_g,
        None,
        None,
    ]
    p.do("amend", KZ, mrn, {"vehicle": plates[0], "tare_g": expected_g, "reason_code": "vehicle_fault"})
    assert p.cross(mrn, 30 + expected_g / 1e6) == "discharged"


@pytest.mark.parametrize(
    ("plate", "country", "is_doubtful"),
    [
        *((each, "KZ", True) for each in ("Итого", "Резерв", "Total 3", "716ABC18 MAN", "MAN 716 ABC 18")),
        ("01123ABC MAN", "UZ", True),
        *((each, "KZ", False) for each in ("716ABC18", "71 ABC 18", "A123BCD", "fleet/SPARE")),
        *(("A123BC777", "RU", False), ("01KG123ABC", "KG", False), ("01A123BC", "UZ", False)),
    ],
)
def test_a_column_of_countries_does_not_make_a_word_a_plate(plate, country, is_doubtful):
    (listed,) = read_tare_list(f"plate,tare,country\n{plate},8000,{country}\n".encode())
    assert (listed.problem and listed.problem.code) == ("tare_list.not_only_plate" if is_doubtful else None)

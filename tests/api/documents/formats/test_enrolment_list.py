"""A registrar's spreadsheet of participants, as people save it."""

import base64
import datetime
import io

import openpyxl
import pytest
from cryptography.hazmat.primitives import serialization

from comity._api.documents.formats.enrolment_list import read_enrolment_list, settle_expiries
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import MAX_LIST_ROWS
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey

KEY, OTHER = PrivateKey.generate(ES256), PrivateKey.generate(EDDSA)
HEX = KEY.public.cose_key.hex()
PAYLOAD = {"key": KEY.public.cose_key, "roles": ["truck"], "valid_until_ms": 1_830_297_599_000}


def pem_of(key):
    public = serialization.load_pem_private_key(key.to_pem(), None).public_key()
    return public.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


def workbook(*rows):
    book, file = openpyxl.Workbook(), io.BytesIO()
    for row in rows:
        book.active.append(row)
    book.save(file)
    return file.getvalue()


@pytest.mark.parametrize(
    "data",
    [
        f"id,key,valid until\nkz/truck/a,{HEX},2027-12-31\n".encode(),
        f"Парк\n\nУчастник;Открытый ключ;Действует до\r\n;;\r\nKZ/Truck/A ;{HEX.upper()};31.12.2027\r\n".encode(),
        f"有效期至\t公钥\t编号\n2027年12月31日\t{base64.b64encode(KEY.public.cose_key).decode()}\tkz/truck/a".encode(),
        f'ID,Public key,Expires,Colour\nkz/truck/a,"{pem_of(KEY)}",2027/12/31,red\n'.encode("utf-8-sig"),
        workbook(
            ["Fleet"], [], [None, "id", "key", "valid_until"], [None, "kz/truck/a", HEX, datetime.date(2027, 12, 31)]
        ),
    ],
    ids=["plain", "russian", "chinese", "pem", "workbook"],
)
def test_every_spelling_gives_the_same_participant(data):
    assert [(each.id, each.payload, each.problems) for each in read_enrolment_list(data)] == [
        ("kz/truck/a", PAYLOAD, {})
    ]


def test_a_list_in_a_code_page_is_read_only_if_that_is_stated():
    data = f"Участник;Открытый ключ;Описание\nkz/truck/a;{HEX};Бидай ұны\n".encode("kz1048")
    with pytest.raises(FormatError, match="not in UTF-8"):
        read_enrolment_list(data)
    (listed,) = read_enrolment_list(data, encoding="kz1048")
    assert listed.payload["description"] == "Бидай ұны"


def test_each_fault_is_named_by_row_and_column():
    other = OTHER.public.cose_key.hex()
    data = workbook(
        ["id", "key", "role", "valid until"],
        ["kz/truck/a", HEX],
        ["kz/truck/a", pem_of(KEY)],
        ["kz/truck b", other, "pilot", "01/02/2027"],
        ["kz/truck/c", OTHER.to_pem().decode()],
        [None, HEX[:-2]],
    )
    listed = read_enrolment_list(data)
    assert {each.row: set(each.problems) for each in listed} == {
        2: set(),
        3: {"id", "key"},
        4: {"id", "roles", "valid_until"},
        5: {"key"},
        6: {"id", "key"},
    }
    assert "private key" in listed[3].problems["key"]


@pytest.mark.parametrize(
    "data", [b"", b"a,b\n1,2\n", b"id,key\n", b"id,key\n" + b"a,b\n" * (MAX_LIST_ROWS + 1)], ids=len
)
def test_a_file_without_a_usable_table_is_refused(data):
    with pytest.raises(FormatError):
        read_enrolment_list(data)


@pytest.mark.parametrize(
    ("written", "roles", "is_privileged"),
    [
        ("", ["truck"], False),
        ("truck eseal", ["truck", "eseal"], False),
        ("Беспилотный грузовик", ["truck"], False),
        ("承运人、申报单位", ["carrier", "declarant"], False),
        ("truck, Администратор доступа", ["truck", "customs.registrar"], True),
        ("CUSTOMS.SYSTEM", ["customs.system"], True),
        ("Auditor", ["auditor"], True),
        ("agency", ["agency"], True),
    ],
)
def test_a_role_is_read_by_its_name_on_the_screen_and_one_of_customs_stands_out(written, roles, is_privileged):
    (row,) = read_enrolment_list(f"id;key;role\nkz/truck/a;{HEX};{written}".encode())
    assert (row.payload["roles"], row.is_privileged, row.problems) == (roles, is_privileged, {})


def test_faults_have_translated_messages():
    (row,) = read_enrolment_list(f"id;key;role;name;post\nkz/т;{HEX};водитель;a;CNBKT".encode())
    assert {column: message.code for column, message in row.problems.items()} == {
        "id": "enrol_list.bad_id",
        "roles": "enrol_list.bad_role",
        "post": "enrol_list.post_not_of_terminal",
    }


@pytest.mark.parametrize(("before_end_ms", "faulty"), [(1, set()), (0, {"valid_until"}), (10**12, {"valid_until"})])
def test_a_key_is_valid_to_the_end_of_the_official_day(before_end_ms, faulty):
    listed = read_enrolment_list(f"id;key;valid until\nkz/truck/a;{HEX};31.12.2027".encode())
    end_ms = int(datetime.datetime.fromisoformat("2027-12-31T23:59:59+05:00").timestamp()) * 1000
    settle_expiries(listed, 300, end_ms - before_end_ms)
    assert (listed[0].payload["valid_until_ms"], set(listed[0].problems)) == (end_ms, faulty)


def test_a_name_that_has_lost_its_kazakh_letters_is_a_problem():
    data = f"id,key,name\nkz/truck/a,{HEX},ТОО Астық\n".encode("windows-1251", "replace")
    (listed,) = read_enrolment_list(data, encoding="windows-1251")
    assert listed.problems["description"].code == "import.lost_letters"

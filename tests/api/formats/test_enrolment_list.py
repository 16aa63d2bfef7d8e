"""A registrar's spreadsheet of participants, as people save it."""

from __future__ import annotations

import base64
import datetime
import io

import openpyxl
import pytest
from cryptography.hazmat.primitives import serialization

from comity.api.formats._enrolment_list import MAX_LISTED_PARTICIPANTS, read_enrolment_list
from comity.api.formats.errors import FormatError
from comity.ledger.algorithms import EDDSA, ES256, PrivateKey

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
        f"Парк\n\nУчастник;Открытый ключ;Действует до\r\n;;\r\nKZ/Truck/A ;{HEX.upper()};31.12.2027\r\n".encode(
            "cp1251"
        ),
        f"有效期至\t公钥\t编号\n2027年12月31日\t{base64.b64encode(KEY.public.cose_key).decode()}\tkz/truck/a".encode(
            "gbk"
        ),
        f'ID,Public key,Expires,Colour\nkz/truck/a,"{pem_of(KEY)}",2027/12/31,red\n'.encode("utf-16"),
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
    "data", [b"", b"a,b\n1,2\n", b"id,key\n", b"id,key\n" + b"a,b\n" * (MAX_LISTED_PARTICIPANTS + 1)], ids=len
)
def test_a_file_without_a_usable_table_is_refused(data):
    with pytest.raises(FormatError):
        read_enrolment_list(data)

"""Every field of every statement that takes a plate, a post or a number reads it in the same way."""

import json
import os
import shutil
from functools import partial
from pathlib import Path

import pytest

from comity._api.client.planning import PostError, place_of_post
from comity._api.client.sdk.signing import payload_of
from comity._api.client.typed_identifiers import (
    canonical_subject,
    has_short_posts,
    with_canonical_identifiers,
    with_posts,
)
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import SCHEMAS
from tests.support.commands import run_command
from tests.support.ledger.periods import Periods
from tests.support.releases import installed_typescript

# By the first words of a type's description: as it is written, and as it is signed.
SPELLINGS = {
    "vehicle": ("888 abc 18", "KZ/888ABC18"),
    "place": ("kz/bakhty", pilot_corridor().post("KZ/BAKHTY").place),
    "container": ("csqu 305438-3", "CSQU3054383"),
    "seal": ("hs 9000501", "HS9000501"),
    "declaration number": ("9405 2026 1 009000501", "940520261009000501"),
}

# These are left for validation to refuse, or are valid as they stand.
UNCHANGED = [
    *(("escort.amend", {"vehicle": text}) for text in ("cn/g12345", "kz/新G12345", "新", "新G1234挂", "CN/G12345")),
    ("escort.amend", {"trailer": "新G12345"}),
    *(
        ("declaration.declare_import", {"number": text})
        for text in ("ab 123", "9405 2026 1 00900050", "9405-2026-1-009000501", "55301 / 310226 / 0000001")
    ),
]
SPECIAL_CALLS = [
    *((kind, payload, payload) for kind, payload in UNCHANGED),
    ("escort.amend", {"trailer": "新G·1234挂"}, {"trailer": "CN/新G1234挂"}),
    ("declaration.declare_import", {"number": "55301 / 280226 / 0000001"}, {"number": "55301/280226/0000001"}),
    ("declaration.declare_import", {"number": "39855301/310226/ 0000001"}, {"number": "39855301/310226/0000001"}),
]


def payloads_with(schema, description, text):
    """Yield a payload for each field of this type, at any depth."""
    for field in schema.fields:
        own = field.type.element or field.type
        if own.schema is not None:
            values = payloads_with(own.schema, description, text)
        else:
            values = [text] if own.description.partition(",")[0] == description else []
        yield from ({field.name: [value] if field.type.element else value} for value in values)


def calls_with(description):
    for kind, schema in SCHEMAS.items():
        spellings = (payloads_with(schema, description, text) for text in SPELLINGS[description])
        yield from ((kind, written, signed) for written, signed in zip(*spellings, strict=True))


@pytest.mark.parametrize("description", SPELLINGS)
def test_every_field_of_a_type_is_read_alike(description):
    place_of = partial(place_of_post, pilot_corridor())
    calls = list(calls_with(description))
    assert len(calls) > 2
    for kind, written, signed in calls:
        assert with_canonical_identifiers(kind, with_posts(kind, written, place_of)) == signed, kind
        assert has_short_posts(kind, written) == (description == "place")
        assert not has_short_posts(kind, signed)


@pytest.mark.parametrize("plate", ["MN/1234ДГЖ", "no plate", 7, None])
def test_a_valid_or_unreadable_plate_stays_as_it_is(plate):
    assert with_canonical_identifiers("escort.load", {"vehicle": plate}) == {"vehicle": plate}


@pytest.mark.parametrize(("kind", "written", "signed"), SPECIAL_CALLS)
def test_only_possible_plates_and_national_numbers_are_converted(kind, written, signed):
    assert with_canonical_identifiers(kind, written) == signed


@pytest.mark.parametrize(
    ("field", "plate", "detail"),
    [
        ("vehicle", "888 ABC", "expected a whole plate with its country, such as KZ/123ABC18, .* got '888 ABC'"),
        ("trailer", "12 AB", "expected a whole plate with its country, .* got '12 AB'"),
        ("vehicle", "cn/g12345", "character 1: .* CN/G12345 would be one"),
    ],
)
def test_the_error_for_a_plate_names_its_field_once_and_says_what_to_write(field, plate, detail):
    with pytest.raises(PayloadError, match=f"^{field}: {detail}$"):
        payload_of("escort.amend", "26KZ000009000900J4", {field: plate})


def test_only_the_register_has_plates_as_subjects():
    assert canonical_subject("equipment.register", "888 abc 18") == "KZ/888ABC18"
    assert canonical_subject("equipment.register", "CN/_65B0G12345") == "CN/_65B0G12345"
    assert canonical_subject("equipment.register", "cn/g12345") == "cn/g12345"
    assert canonical_subject("trip.request", "888ABC18") == "888ABC18"


def test_typescript_reads_every_field_alike(tmp_path):
    installed_typescript.project(tmp_path, tools=False)
    run_command("keys", "new", tmp_path / "key")
    options = {"participant": "kz/a", "key": (tmp_path / "key").read_text(), "trust": Periods().trust_file().decode()}
    posts = [{"code": each.code, "place": each.place} for each in pilot_corridor().posts]
    calls = [call for description in SPELLINGS for call in calls_with(description)]
    given = json.dumps({"options": options, "posts": posts, "calls": calls + SPECIAL_CALLS})
    shutil.copy(Path(__file__).with_name("typed_identifiers.test.mjs"), tmp_path)
    installed_typescript.run(tmp_path, "node", "typed_identifiers.test.mjs", env=os.environ | {"GIVEN": given})


def test_a_yard_without_its_position_is_asked_for_it():
    with pytest.raises(PostError, match="expected CN/MILL-4@LATITUDE,LONGITUDE"):
        place_of_post(pilot_corridor(), "CN/MILL-4", "--post")

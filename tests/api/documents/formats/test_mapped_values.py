"""A value that the report calls mapped is in the payload."""

import pytest

from tests.support.formats.decmessage import example
from tests.support.formats.r055 import imported

LIMIT = (
    "<DecGoodsLimit><GoodsNo>1</GoodsNo><LicTypeCode>325</LicTypeCode><LicenceNo>AB-1</LicenceNo>"
    "<LicWrtofQty>{}</LicWrtofQty></DecGoodsLimit>"
)


def outcome(data):
    result = imported(data)
    return result.subject, result.payload, result.ready


def without_effect(data):
    """Return the mapped values that can be changed in the file without changing what is lodged."""
    lines, before, found = data.decode().split("\n"), outcome(data), []
    for value in imported(data).values:
        if value.fate != "mapped":
            continue
        name = value.path.rpartition("/")[2].partition("[")[0]
        start, end = (f'{name[1:]}="', '"') if name.startswith("@") else (">", "<")
        line, old = lines[value.line - 1], f"{start}{value.text}{end}"
        other = value.text[:-1] + ("2" if value.text.endswith("1") else "1")
        changed = line.replace(old, f"{start}{other}{end}")
        assert changed != line, value.path
        if outcome("\n".join([*lines[: value.line - 1], changed, *lines[value.line :]]).encode()) == before:
            found.append(value.path)
    return found


def fates(result, element):
    return [value.fate for value in result.values if value.path.endswith(f"/{element}")]


@pytest.mark.parametrize("name", ["wheat-r055.xml", "cn-export.xml", "cn-import.xml"])
def test_every_mapped_value_of_an_example_has_an_effect(name):
    assert imported(example(name)).counts["mapped"] > 20
    assert without_effect(example(name)) == []


def test_a_second_line_of_the_same_licence_is_not_reported_as_mapped():
    limits = f"<DecGoodsLimits>{LIMIT.format(700)}{LIMIT.format(900)}</DecGoodsLimits>"
    result = imported(example("cn-export.xml", ("</DecList>", f"{limits}</DecList>")))
    kept = {each["name"]: each["text"] for each in result.payload["content"]["goods"][0]["national_fields"]}
    assert kept["CN:DecGoodsLimit[AB-1]/LicWrtofQty"] == "700"
    assert fates(result, "LicWrtofQty") == ["mapped", "not carried"]
    assert any("only in the original file" in str(warning) for warning in result.warnings)


def test_a_national_field_that_the_user_replaces_is_not_reported_as_mapped():
    result = imported(example("cn-export.xml"), overrides={"national_fields.CN:CutMode": "299"})
    assert fates(result, "CutMode") == ["not carried"]


@pytest.mark.parametrize(
    ("remarks", "ucr", "fate"),
    [("UCR:CN-1", "CN-2", "not carried"), ("UCR:CN-1", "CN-1", "mapped"), ("UCR:CN-1; fragile", "CN-2", "mapped")],
)
def test_a_ucr_that_the_user_replaces_is_not_reported_as_mapped(remarks, ucr, fate):
    result = imported(example("cn-export.xml", ("</DecHead>", f"<NoteS>{remarks}</NoteS></DecHead>")), ucr=ucr)
    assert (result.subject, fates(result, "NoteS")) == (ucr, [fate])
    assert any("ucr: given with the import" in str(note) for note in result.notes) == (ucr != "CN-1")

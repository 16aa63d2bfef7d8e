"""What a declaration's record derives from its fields, and the bytes in which it stores them."""

from dataclasses import replace

import pytest

from comity._contracts.declaration.additions import Additions, ImportDeclaration, additions_of
from comity._contracts.declaration.goods_list import fold
from comity._contracts.declaration.record import Document, content_of, decode_declaration
from comity._contracts.declaration.recorded_citations import recorded_citations
from comity._contracts.kernel.notes import Note
from comity._ledger.cbor import decode
from tests.support.contracts import corridor as c
from tests.support.contracts import large
from tests.support.contracts import stages as s
from tests.support.harnesses.memory_post import CN, KZ, MemoryPost

NOTE = Note("remark", "", "", None, None, "", "", None, "seen", "kz-kgd", KZ, bytes(32), 7)


def cancelled(movements):
    return ImportDeclaration("1", "cancelled", 7, bytes(32), CN, movements=movements)


def recognised():
    return s.recognition_at("recognised").declaration(c.UCR)


@pytest.mark.parametrize(
    ("movements", "state", "later_fields"),
    [(None, "cancelled", []), ((), "cancelled", [[]]), ((c.MRN,), "refused", [[c.MRN]])],
)
def test_a_cancelled_import_is_stored_as_refused_only_if_it_names_trucks(movements, state, later_fields):
    fields = decode(cancelled(movements).encoded)
    assert fields[1] == state
    assert fields[9:] == later_fields


@pytest.mark.parametrize(
    "fields", [{"imports": (cancelled((c.MRN,)),)}, {"notes": (NOTE,)}, {"has_every_import": True}]
)
def test_each_addition_is_stored_without_the_others(fields):
    additions = Additions(**fields)
    assert additions_of(decode(additions.encoded)) == additions


@pytest.mark.parametrize("fields", [{"ended_from": "released"}, {"exit_evidence": Document("exit", "EX-1", bytes(32))}])
def test_an_optional_field_is_stored(fields):
    record = replace(recognised(), **fields)
    assert decode_declaration(record.encode()) == record


def test_a_record_without_a_recognised_mass_has_the_three_later_fields_of_version_2():
    assert decode(replace(recognised(), ended_from="released").encode())[-1] == [None, None, "released"]


def test_an_item_that_is_not_dangerous_has_the_five_fields_of_version_1():
    assert len(content_of(c.content()).goods[0].fields()) == 5


def test_a_content_of_version_3_is_stored_whole():
    post = MemoryPost()
    record = post.declaration(post.declare(net_mass_g=29_000_000))
    assert decode_declaration(record.encode()).content.payload()["net_mass_g"] == 29_000_000


def test_a_content_of_version_2_gives_back_the_summary_of_its_goods_list():
    folded, _ = fold(c.UCR, large.content(count=3), large.salts())
    assert content_of(folded).payload()["goods_list"] == folded["goods_list"]


def test_a_record_gives_the_crossing_certificates_that_its_content_cites():
    post = MemoryPost()
    cited = {"kind": "crossing certificate", "number": f"{c.MRN} EARLIER", "sha256": bytes(32)}
    record = post.declaration(post.declare(documents=[cited]))
    assert [(each.mrn, each.ucr) for each in recorded_citations(record)] == [(c.MRN, "EARLIER")]


def test_a_recognition_is_of_one_version():
    assert recognised().recognised()
    assert not replace(recognised(), version=2).recognised()


@pytest.mark.parametrize(("state", "was_recognised"), [("suspended", True), ("withdrawn", True), ("refused", False)])
def test_goods_that_crossed_before_an_adverse_decision_were_recognised_unless_it_is_a_refusal(state, was_recognised):
    record = s.recognition_at(state).declaration(c.UCR)
    assert record.was_recognised_at(record.recognition.since_ms - 1) is was_recognised

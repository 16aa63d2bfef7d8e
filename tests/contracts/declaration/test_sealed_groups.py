"""Nothing sealed is published without its declarant's express request."""

from unittest.mock import Mock

import pytest

from comity._contracts.declaration.citations import CITATION_KIND
from comity._contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.newest import SEALED_GROUPS
from comity._contracts.declaration.rules import sealed_groups
from tests.contracts.declaration.sealing_support import PARTIES, PRICE, content_with, sealed_export
from tests.support.harnesses.memory_post import AGRO, CN, KZ_SYSTEM, MACHINES, MemoryPost
from tests.support.lots.lot import number

OPENED = "sealed_field_opened"


class Export:
    def __init__(self, sealed=(*PARTIES, "value")):
        self.post = MemoryPost(10)
        self.sealed = sealed
        self.ucr = sealed_export(self.post, sealed)

    def content(self, *opened, sealed=None):
        return content_with(self.post, sealed or self.sealed, opened)

    def say(self, event, who=KZ_SYSTEM, **payload):
        return self.post.say(f"declaration.{event}", who, self.ucr, payload)

    def correct(self, content):
        return self.say("correct", content=content, reason="weighed")

    def amend(self, content, who=AGRO, **more):
        return self.say("request_amendment", who, content=content, reason="weighed", **more)


def test_every_sealable_field_is_in_one_group():
    kinds = [*SEALABLE_FIELDS, *(f"goods/{each}" for each in SEALABLE_ITEM_FIELDS), "documents"]
    assert sorted(kind for group in SEALED_GROUPS.values() for kind in group) == sorted(kinds)


@pytest.mark.parametrize("field", ["value", "valuation", "goods/0/value", "goods/0/valuation", "consignee", "parties"])
def test_only_the_declarant_opens_a_field_and_only_by_naming_its_group(field):
    export = Export()
    content = export.content(field)
    group, other = ("parties", "prices") if field in ("consignee", "parties") else ("prices", "parties")
    assert export.correct(content) == OPENED
    assert export.amend(content) == OPENED
    assert export.amend(content, reveals=[other]) == OPENED
    assert export.amend(content, KZ_SYSTEM, declarant=AGRO, reveals=[group]) == OPENED
    assert export.amend(content, reveals=[group]) == "accepted"


def test_customs_can_move_a_sealed_price_but_not_drop_it():
    export = Export()
    assert export.correct(export.content(sealed=PARTIES)) == OPENED
    assert export.correct(export.content(sealed=(*PARTIES, "valuation"))) == "accepted"


def test_a_price_that_the_declarant_has_left_out_stays_sealed():
    export = Export()
    assert export.amend(export.content(sealed=PARTIES)) == "accepted"
    assert export.say("accept_amendment") == "accepted"
    assert export.correct(export.content("value")) == OPENED
    assert export.amend(export.content("value")) == OPENED


def test_a_price_that_only_an_amendment_has_sealed_stays_sealed():
    export = Export(PARTIES)
    assert export.amend(export.content(sealed=(*PARTIES, "value"))) == "accepted"
    assert export.correct(export.content("value")) == OPENED
    assert export.say("refuse_amendment", reason="late") == "accepted"
    assert export.correct(export.content()) == "accepted"
    assert export.correct(export.content("value")) == OPENED


def test_a_revealed_group_can_be_corrected_openly():
    export = Export()
    assert export.amend(export.content("value"), reveals=["prices"]) == "accepted"
    assert export.say("accept_amendment") == "accepted"
    assert export.correct(export.content("value", "valuation")) == "accepted"


def test_the_declarant_can_add_a_certificate_beside_sealed_documents():
    export = Export((*PARTIES, "documents/0"))
    invoice = export.content() | {"documents": [{"kind": "invoice", "number": "77"}]}
    certificate = export.content() | {"documents": [{"kind": "01207", "number": "77", "certificate": "origin"}]}
    assert export.amend(invoice) == OPENED
    assert export.correct(certificate) == OPENED
    assert export.amend(certificate) == "accepted"


def test_a_new_goods_list_must_seal_what_the_items_did():
    export = Export((*PARTIES, "value", "goods/0/value"))
    content = export.content(sealed=(*PARTIES, "value"))
    del content["goods"]
    summary = {"sha256": bytes(32), "items": 200, "hs": [MACHINES]}
    assert export.amend(content | {"goods_list": summary}) == OPENED
    assert export.amend(content | {"goods_list": summary | {"sealed": ["value"]}}) == "accepted"


def test_an_import_opens_neither_the_exports_price_nor_its_own():
    goods = {"goods": [{"hs": MACHINES}]}
    priced = goods | {"value": PRICE}
    sealed = goods | {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    assert Export((*PARTIES, "valuation")).say("declare_import", CN, number=number(1), figures=priced) == OPENED
    export = Export(PARTIES)
    assert export.say("declare_import", CN, number=number(1), figures=sealed) == "accepted"
    assert export.say("amend_import", CN, number=number(1), figures=priced) == OPENED
    assert export.say("declare_import", CN, number=number(2), figures=priced) == "accepted"


@pytest.mark.parametrize(
    ("dropping", "fields", "stating"),
    [
        ("amend_import", {"figures": {"goods": [{"hs": MACHINES}]}}, "amend_import"),
        ("cancel_import", {"reason": "mistyped"}, "declare_import"),
    ],
)
def test_the_values_that_an_import_has_dropped_stay_sealed(dropping, fields, stating):
    goods = {"goods": [{"hs": MACHINES}]}
    sealed = goods | {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    export = Export(PARTIES)
    assert export.say("declare_import", CN, number=number(1), figures=sealed) == "accepted"
    assert export.say(dropping, CN, number=number(1), **fields) == "accepted"
    assert export.say(stating, CN, number=number(1), figures=goods | {"value": PRICE}) == OPENED
    assert export.say(stating, CN, number=number(1), figures=sealed) == "accepted"


@pytest.mark.parametrize("is_dropped", [False, True])
def test_the_values_of_an_import_stay_sealed_under_both_numbers_of_a_correction(is_dropped):
    goods = {"goods": [{"hs": MACHINES}]}
    priced = goods | {"value": PRICE}
    sealed = goods | {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    export = Export(PARTIES)
    assert export.say("declare_import", CN, number=number(1), figures=sealed) == "accepted"
    if is_dropped:
        assert export.say("amend_import", CN, number=number(1), figures=goods) == "accepted"
    assert export.say("correct_number", CN, wrong=number(1), number=number(2), reason="mistyped") == "accepted"
    assert export.say("amend_import", CN, number=number(2), figures=priced) == OPENED
    assert export.say("declare_import", CN, number=number(1), figures=priced) == OPENED


def test_an_import_that_never_sealed_its_values_may_state_them_under_any_number():
    goods = {"goods": [{"hs": MACHINES}]}
    export = Export(PARTIES)
    assert export.say("declare_import", CN, number=number(1), figures=goods) == "accepted"
    assert export.say("amend_import", CN, number=number(1), figures=goods | {"value": PRICE}) == "accepted"
    assert export.say("correct_number", CN, wrong=number(1), number=number(2), reason="mistyped") == "accepted"
    assert export.say("declare_import", CN, number=number(1), figures=goods | {"value": PRICE}) == "accepted"


def test_an_import_that_still_shows_its_commitments_needs_no_row():
    sealed = {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    export = Export(PARTIES)
    for event, hs in (("declare_import", MACHINES), ("amend_import", "843352")):
        assert export.say(event, CN, number=number(1), figures=sealed | {"goods": [{"hs": hs}]}) == "accepted"
    assert f"sealed/{export.ucr} {number(1)}" not in export.post.state.records


def test_a_control_without_new_content_opens_and_stores_nothing():
    export = Export()
    record = export.post.declaration(export.ucr)
    working = Mock(row=lambda _: ("value",))
    context = Mock(record=record, payload={}, working=working)
    assert sealed_groups.sealed_groups_stay_sealed(context) is None
    sealed_groups.remember_sealed_kinds(context, record)
    working.put.assert_not_called()


def test_a_declarant_may_cite_a_certificate_although_its_documents_are_sealed():
    export = Export((*PARTIES, "documents/0"))
    assert export.amend(export.content() | {"documents": [{"kind": CITATION_KIND, "number": "1"}]}) == "accepted"


@pytest.mark.parametrize(
    ("listed", "opened"), [(None, set()), ("present list", set()), ("new list", {"goods/value", "value"})]
)
def test_only_a_new_goods_list_may_hide_an_opened_field(monkeypatch, listed, opened):
    monkeypatch.setattr(sealed_groups, "open_fields", lambda _: {})
    monkeypatch.setattr(sealed_groups, "sealed_field_kinds", lambda _: set())
    context = Mock(record=Mock(content=Mock(listed="present list")))
    new = Mock(listed=listed, payload=lambda: {"goods_list": {"value": PRICE}})
    assert sealed_groups._newly_open_kinds(context, new, {"goods/value", "value", "consignee"}) == opened


def test_a_corrected_number_of_a_recognition_inherits_no_seal_from_a_cancelled_import():
    goods = {"goods": [{"hs": MACHINES}]}
    sealed = goods | {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    export = Export(PARTIES)
    wrong = export.post.declaration(export.ucr).recognition.number
    assert export.say("declare_import", CN, number=wrong, figures=sealed) == "accepted"
    assert export.say("cancel_import", CN, number=wrong, reason_code="data_error") == "accepted"
    assert export.say("correct_number", CN, wrong=wrong, number=number(2), reason="mistyped") == "accepted"
    assert export.say("declare_import", CN, number=number(2), figures=goods | {"value": PRICE}) == "accepted"


@pytest.mark.parametrize("version", [5, 6])
def test_a_sealed_price_bars_only_the_figures_that_show_a_value(version):
    goods = {"goods": [{"hs": MACHINES}]}
    export = Export()
    export.post.under("declaration", version)
    assert export.say("declare_import", CN, number=number(1), figures=goods | {"value": PRICE}) == OPENED
    assert export.say("declare_import", CN, number=number(1), figures=goods) == "accepted"

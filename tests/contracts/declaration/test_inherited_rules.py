"""Rules on numbers and counts that the newest version has from versions 1 and 2."""

from dataclasses import replace

import pytest

from comity._contracts.declaration import consignment
from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.history import v2
from comity._contracts.declaration.record import number_key
from comity._contracts.declaration.rules import amendments, number_corrections, numbers
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import context_of, customs_post
from tests.contracts.verdict.records_support import UCR
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, KZ, T


def declaration(**changes):
    return customs_post().declaration(UCR).amended(**changes)


def statement(record, who=KZ, **payload):
    ctx = context_of(None, who=who, **payload)
    ctx.record = record
    return ctx


@pytest.mark.parametrize(
    "count", [ExportBalance(under_way=(("A", T),), gone_earlier=(1, T)), ExportBalance(gone=(("B", T),))]
)
def test_the_return_of_a_truck_that_never_left_reverts_no_other_exit(count):
    after = consignment.revert_exit(declaration(exits=1, consignment=count), "A", T)
    assert (after.exits, after.consignment) == (1, replace(count, under_way=()))


def test_a_breach_does_not_begin_the_count_of_a_declaration_that_has_none():
    assert consignment.count_breach(declaration(exits=1), 1, T).consignment is None


def test_goods_have_not_all_left_while_a_truck_is_under_way():
    record = declaration(consignment=ExportBalance(under_way=(("A", 1),), gone=(("B", 30 * T),)))
    assert not consignment.has_fully_exited(record, statement(record).parameters)


@pytest.mark.parametrize(("country", "version", "is_valid"), [("UZ", 4, True), ("UZ", 3, False), ("KZ", 4, False)])
def test_a_number_has_dots_only_since_version_4_and_in_a_country_without_a_format(country, version, is_valid):
    ctx = statement(declaration(), number="26.1")
    ctx.issuer = replace(ctx.issuer, country=country)
    ctx.working.put("contract/declaration", (version,))
    assert numbers.number_can_be_given(ctx) is (None if is_valid else Outcome.DECLARATION_NUMBER_INVALID)


def test_a_decision_gives_a_number_only_to_a_declaration_without_one():
    number = c.make_kz_number(50)
    assert numbers.number_is_given_once(statement(declaration(number=""), number=number)) is None
    assert (
        numbers.number_is_given_once(statement(declaration(), number=number))
        is Outcome.DECLARATION_NUMBER_ALREADY_GIVEN
    )


def test_a_decision_without_a_number_keeps_the_present_one():
    record = declaration(status="registered", amendment=declaration().content)
    assert amendments.refuse_amendment(statement(record, reason="wrong")).number == record.number


def test_a_former_number_is_freed_without_a_replacement_and_the_present_one_stays():
    ctx = statement(declaration(), CN, wrong=c.make_cn_number(50))
    assert number_corrections.replacement_number_is_valid(ctx) is None
    assert number_corrections.correct_number(ctx).recognition == declaration().recognition


def test_a_corrected_number_leads_to_its_declaration():
    ctx = statement(declaration(), wrong=declaration().number, number=c.make_kz_number(50))
    number_corrections.correct_number(ctx)
    assert ctx.working.row(number_key("KZ", c.make_kz_number(50))) == (UCR,)


def test_a_commitment_to_an_unknown_field_is_refused():
    content = c.content(commitments=[{"name": "colour", "sha256": bytes(32)}])
    assert v2.private_fields_are_committed(statement(None, content=c.content())) is None
    assert v2.private_fields_are_committed(statement(None, content=content)) is not None


def test_a_goods_list_weighs_no_more_than_the_gross_mass():
    content = {"gross_mass_g": T, "goods_list": {"mass_g": T + 1}}
    assert v2.goods_fit_gross_mass(statement(None, content=content)) is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


def test_goods_items_weigh_no_more_than_the_gross_mass():
    content = c.content(gross_mass_g=1)
    assert v2.goods_fit_gross_mass(statement(None, content=content)) is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


@pytest.mark.parametrize(
    ("exits", "count", "payload", "refusal"),
    [
        (0, None, {}, Outcome.EXIT_NOT_CONFIRMED),
        (0, None, {"evidence": {"kind": "cmr", "number": "1"}}, None),
        (1, ExportBalance(gone=(("A", 30 * T),)), {}, None),
        (1, ExportBalance(gone=(("A", T),)), {}, Outcome.GOODS_STILL_TO_COME),
        (1, ExportBalance(gone=(("A", T),)), {"rest": "not coming"}, None),
    ],
)
def test_version_2_clears_goods_that_have_all_left_or_whose_rest_stays(exits, count, payload, refusal):
    assert (
        v2.all_has_left_or_the_rest_stays(statement(declaration(exits=exits, consignment=count), **payload)) is refusal
    )

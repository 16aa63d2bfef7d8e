"""What the documents of a truck that has crossed still cover, once its goods or the documents change."""

from dataclasses import replace
from functools import cache

import pytest

from comity._contracts.declaration.record import content_of
from comity._contracts.escort.rules import documents, queries, settlement, wrong_declarations
from comity._contracts.escort.timeline import Part
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.allocation import load_allocation, store_allocation
from comity._contracts.official_documents.overdrafts import mark_overdrawn
from comity._contracts.official_documents.record import load_document
from comity._contracts.official_documents.requirements import put_requirement
from tests.contracts.escort.rules.drafts_support import (
    SECOND_UCR,
    context_of,
    draft_of,
    lot,
    removal,
    store_declaration,
    unanswered,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, BEFORE, HOME, OTHER_UCR, UCR, crossing, finding, note
from tests.support.contracts.documents import WHEAT
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import MemoryPost, T


@cache
def wheat_post():
    """Return a post with a certificate for 60 t, a truck that has taken 30 t across, and a later one at home."""
    post = MemoryPost(NEWEST_ESCORT, phytosanitary="10")
    certificate = post.certificate(60)
    ucr = post.wheat(60)
    crossed = post.movement(post.trip(ucr, "handed_over"))
    post.trip(ucr, "started")
    return post, certificate, crossed


def truck(**changes):
    record = wheat_post()[2]
    return replace(record, timeline=replace(record.timeline, **changes))


def at_home():
    return truck(custody=truck().timeline.custody[:1], phase="departing", milestone="started")


def put_back():
    home, abroad = truck().timeline.custody
    return truck(custody=(home, abroad, home), phase="departing", milestone="started")


def wheat_draft(record, event="read", now=None, **of_certificate):
    post, name, _ = wheat_post()
    draft = draft_of(record, event, now=now)
    draft.working = WorkingSet(post.state)
    certificate = load_document(draft.working, name)
    draft.working.put(certificate.key(name), replace(certificate, **of_certificate))
    return draft


def match_of(draft):
    (match,) = documents.matches(draft, documents.carried_g(draft), draft.time_ms)
    return match


def test_a_gain_abroad_beyond_the_documents_is_a_breach_once_no_finding_awaits_an_answer():
    def breaches(before, now):
        draft = wheat_draft(before, now=now)
        settlement.judge_goods_abroad(draft)
        return [each.kind for each in draft.timeline.breaches]

    heavier = (lot(70),)
    assert breaches(truck(), truck(lots=heavier)) == ["document"]
    doubted = truck(lots=heavier, findings=(unanswered("document", subject=UCR),))
    assert breaches(doubted, truck(lots=heavier, findings=(finding("document", subject=UCR),))) == ["document"]
    assert breaches(at_home(), truck(lots=heavier)) == []  # the handover judges the crossing itself


@pytest.mark.parametrize(
    ("before", "now", "event", "covered"),
    [
        (at_home, truck, "rule", False),
        (at_home, truck, "accept", True),
        (truck, truck, "rule", True),
        (at_home, at_home, "rule", False),
    ],
)
def test_a_ruled_crossing_has_no_right_to_a_document_that_was_overdrawn_before(before, now, event, covered):
    draft = wheat_draft(before(), event, now(), used=200 * T)
    mark_overdrawn(draft.working, [wheat_post()[1]], 1)
    assert all(each.complete for each in match_of(draft).coverage) is covered


@pytest.mark.parametrize(("tonnes", "gives_way"), [(30, False), (40, True)])
def test_a_later_truck_at_home_gives_way_only_if_the_document_is_short(tonnes, gives_way):
    assert bool(match_of(wheat_draft(truck(lots=(lot(tonnes),)))).contested) is gives_way


def test_undeclared_goods_beside_a_named_removal_use_no_document():
    draft = wheat_draft(truck())
    draft.amend_supplement(removed=(removal(5, hs=WHEAT), removal(3, undeclared="2402")))
    assert match_of(draft).net_g == {UCR: 27 * T}


@pytest.mark.parametrize(("record", "covered"), [(truck, True), (put_back, False)])
def test_a_truck_that_must_cross_again_needs_a_document_that_is_valid_now(record, covered):
    draft = wheat_draft(record(), valid_until_ms=BEFORE)
    coverage = queries.required_documents(draft.working, draft.parameters, draft.time_ms, draft.record)
    assert all(each.complete for each in coverage) is covered


def test_goods_whose_document_falls_short_keep_only_their_own_write_off():
    draft = wheat_draft(at_home(), valid_until_ms=BEFORE)
    own = load_allocation(draft.working, draft.plan.mrn)
    taken_off = {share._replace(ucr=SECOND_UCR): T for share in own}
    store_allocation(draft.working, draft.plan.mrn, own | taken_off, under_way=True)
    settlement.write_off(draft)
    assert load_allocation(draft.working, draft.plan.mrn) == own


@pytest.mark.parametrize(("of_ucr", "objects"), [(UCR, True), (SECOND_UCR, False)])
def test_only_its_own_withdrawn_document_keeps_a_declaration_on_a_truck(of_ucr, objects):
    draft = wheat_draft(at_home(), "amend", with_plan(at_home(), declarations=((OTHER_UCR, 1),)), state="withdrawn")
    held = {share._replace(ucr=of_ucr): 30 * T for share in load_allocation(draft.working, draft.plan.mrn)}
    store_allocation(draft.working, draft.plan.mrn, held, under_way=True)
    assert (wrong_declarations.dropped_objection(draft) is not None) is objects


def test_a_ruled_crossing_has_no_right_to_any_line_of_an_overdrawn_document():
    draft = wheat_draft(at_home(), "rule", truck(lots=(lot(10),)), used=200 * T)
    (total,) = load_allocation(draft.working, draft.plan.mrn)
    held = {total: 30 * T, total._replace(part="1001"): 15 * T, total._replace(part="1003"): 15 * T}
    store_allocation(draft.working, draft.plan.mrn, held, under_way=True)
    mark_overdrawn(draft.working, [total.document], 1)
    assert not all(each.complete for each in match_of(draft).coverage)


def written_off_g(draft):
    settlement.write_off(draft)
    return sum(load_allocation(draft.working, draft.plan.mrn).values())


def test_naming_goods_abroad_gives_nothing_back_to_a_document():
    draft = wheat_draft(truck(), "amend")
    draft.amend_supplement(removed=(removal(5, hs=WHEAT), removal(3, undeclared="2402")))
    assert written_off_g(draft) == 30 * T


def test_a_second_crossing_gives_nothing_back_if_goods_of_the_first_stayed_abroad():
    home, abroad = truck().timeline.custody
    supplement = truck().timeline.supplement._replace(removed=(removal(5),))
    before = replace(put_back(), timeline=replace(put_back().timeline, supplement=supplement))
    again = truck(custody=(home, abroad, home, abroad._replace(happened_ms=BEFORE)), supplement=supplement)
    draft = wheat_draft(before, "accept", again)
    goods = [{"hs": WHEAT, "description": "wheat", "mass_g": T}]
    store_declaration(
        draft, draft.declaration(UCR).amended(content=content_of(wheat_post()[0].content(60, goods=goods)))
    )
    assert written_off_g(draft) >= 5 * T


def test_findings_on_its_document_keep_a_declaration_on_a_truck():
    replaced = with_plan(at_home(), declarations=((OTHER_UCR, 1),))
    assert wrong_declarations.dropped_objection(wheat_draft(at_home(), "amend", replaced)) is None
    assert wrong_declarations.dropped_objection(wheat_draft(at_home(), "amend", replaced, notes=(note("findings"),)))


def test_goods_that_are_no_longer_named_give_back_their_write_off_in_proportion():
    named = truck().timeline.supplement._replace(items=(Part(UCR, WHEAT, 15 * T), Part(UCR, "1003", 15 * T)))
    draft = wheat_draft(truck(supplement=named), "amend", truck(lots=(lot(10),)), codes=(WHEAT,))
    assert written_off_g(draft) == 10 * T


@pytest.mark.parametrize(("rule", "can_follow"), [(None, True), ("10", False)])
def test_many_trucks_prevent_a_correction_only_where_documents_matter(monkeypatch, rule, can_follow):
    monkeypatch.setattr(queries, "MAX_LINES_MATCHED", 1)
    post = crossing()[0]
    ctx = context_of(None)
    ctx.working = WorkingSet(post.state)
    put_requirement(ctx.working, HOME, ABROAD, "phytosanitary", rule)
    assert queries.can_follow(ctx, post.declaration(UCR), content_of(post.content(31))) is can_follow

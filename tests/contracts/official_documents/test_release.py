"""What a declarant learns at lodging, and what blocks a release."""

import pytest

from comity._contracts.declaration.goods_list import fold
from comity._contracts.kernel.outcome import Outcome as O
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s


@pytest.fixture
def ledger():
    return s.border().require(phytosanitary="10 12", producer="02")


def test_lodging_succeeds_and_says_what_is_missing(ledger):
    ucr = ledger.lodge(cites=["77"], goods=[s.item(s.WHEAT, 50), s.item(s.BEEF, 10, "P1"), s.item("730890", 5)])
    assert [each["message"] for kind in ledger.needs(ucr)["kinds"] for each in kind["problems"]] == [
        "Phytosanitary certificate for goods 100199 is missing: 77 is not on the ledger for them",
        "Approved producer or plant for goods 020230 is missing: P1 is not on the ledger for them",
    ]
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_MISSING


@pytest.mark.parametrize(
    ("event", "who", "cause"),
    [
        ("suspend", s.PLANTS, "suspended"),
        ("withdraw", s.PLANTS, "withdrawn"),
        ("suspend_recognition", s.PARTNER, "recognition_suspended"),
        ("withdraw_recognition", s.PARTNER, "recognition_withdrawn"),
    ],
)
def test_either_side_can_stop_a_release(ledger, event, who, cause):
    name, ucr = ledger.certificate(), ledger.lodge()
    assert ledger.needs(ucr)["complete"]
    ledger.must(f"document.{event}", who, name, s.WHY)
    assert ledger.causes(ucr) == [("phytosanitary", cause)]
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_NOT_IN_FORCE
    assert name in ledger.detail


def test_expiry_and_quantity_have_their_own_outcomes(ledger):
    ledger.certificate(tonnes=70)
    ucr = ledger.lodge()
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_EXHAUSTED
    assert "5000 kg too little" in ledger.detail
    ledger.pass_time(91 * 86_400)
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_EXPIRED


def test_a_side_releases_on_its_own_document_before_it_is_recognised(ledger):
    ledger.certificate(recognised=False)
    ledger.certificate("2", who=s.CN_PLANTS, recognised=False)
    assert ledger.release(ledger.lodge(1)) is O.ACCEPTED
    assert ledger.release(ledger.lodge(2, cites=["2"])) is O.REQUIRED_DOCUMENT_NOT_IN_FORCE


def test_a_certificate_covers_only_its_holder_its_declaration_and_its_goods(ledger):
    ledger.certificate()
    first = ledger.lodge(1, cites=())
    ledger.certificate("2", ucr=first, holders=None)
    for ucr in (
        ledger.lodge(2, who=s.OTHER_DECLARANT),
        ledger.lodge(3, cites=["2"]),
        ledger.lodge(4, goods=[s.item("120600", 75)]),
    ):
        assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_MISSING
    assert ledger.needs(c.make_ucr(2))["kinds"][0]["documents"] == []  # nor does a stranger learn its status
    assert ledger.release(first) is O.ACCEPTED


def test_a_later_certificate_is_presented_without_an_amendment(ledger):
    own, foreign = ledger.lodge(1, cites=()), ledger.lodge(2, cites=(), who=s.OTHER_DECLARANT)
    name = ledger.certificate()
    for who, target, outcome in (
        (s.OTHER_DECLARANT, {"ucr": foreign}, O.SIDE_NOT_ALLOWED),
        (s.DECLARANT, {"ucr": foreign}, O.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT),
        (s.OFFICER, {"ucr": foreign}, O.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT),
        (s.DECLARANT, {"mrn": c.MRN}, O.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT),
        (s.DECLARANT, {"ucr": own}, O.ACCEPTED),
        (s.DECLARANT, {"ucr": own}, O.DOCUMENT_ALREADY_PRESENTED),
    ):
        assert ledger.send("document.present", who, name, target) is outcome
    assert ledger.release(own) is O.ACCEPTED


def test_a_general_certificate_is_kept_for_the_goods_that_have_no_other(ledger):
    ledger.certificate("any", tonnes=30, goods=None)
    ledger.certificate("wheat", tonnes=45)
    goods = [s.item(s.WHEAT, 45), s.item("120600", 30)]
    assert ledger.release(ledger.lodge(cites=["any", "wheat"], goods=goods)) is O.ACCEPTED


def test_goods_without_a_net_mass_need_the_rest_of_the_whole(ledger):
    ledger.certificate(tonnes=60)
    goods = [s.item(s.WHEAT), s.item("730890", 10)]
    assert ledger.release(ledger.lodge(1, goods=goods)) is O.REQUIRED_DOCUMENT_EXHAUSTED
    assert ledger.release(ledger.lodge(2, goods=goods, net_mass_g=70 * s.T)) is O.ACCEPTED


def test_every_item_needs_its_own_producer_approved_for_those_goods(ledger):
    ledger.issue("producer", "P1", s.VETS, goods=[{"hs": "0202"}])
    ledger.issue("producer", "P2", s.VETS, goods=[{"hs": "0204"}])
    approved = s.item(s.BEEF, 10, "p 1")
    assert ledger.release(ledger.lodge(1, goods=[approved])) is O.ACCEPTED
    for number, second in enumerate((s.item(s.BEEF, 10, "P2"), s.item(s.BEEF, 10, "P3"), s.item(s.BEEF, 10)), 2):
        assert ledger.release(ledger.lodge(number, goods=[approved, second])) is O.REQUIRED_DOCUMENT_MISSING


def test_a_goods_list_is_checked_by_its_summary(ledger):
    ledger.certificate(tonnes=60)
    plants = [ledger.issue("producer", each, s.VETS, goods=[{"hs": "02"}]) for each in ("P1", "P2")]
    goods = [*(s.item(s.WHEAT, 0.5) for _ in range(120)), s.item(s.BEEF, 5, "P1"), s.item(s.BEEF, 5, "P2")]
    listed = fold(c.UCR, c.content(gross_mass_g=75 * s.T, goods=goods, containers=[]), bytes)[0]
    ucr = ledger.lodge(**listed, goods=None)
    assert ledger.needs(ucr)["kinds"][0]["documents"][0]["amount"] == 60 * s.T
    assert ledger.causes(ucr) == []
    ledger.must("document.suspend", s.VETS, plants[1], s.WHY)
    assert ledger.causes(ucr) == [("producer", "suspended")]


def test_an_unapproved_plant_cannot_hide_in_a_goods_list_of_meat(ledger):
    ledger.issue("producer", "P1", s.VETS)
    goods = [s.item(s.BEEF, 5, "P1"), s.item(s.BEEF, 5, "P9")]
    listed = fold(c.UCR, c.content(gross_mass_g=75 * s.T, goods=goods, containers=[]), bytes)[0]
    assert ledger.release(ledger.lodge(**listed, goods=None)) is O.REQUIRED_DOCUMENT_MISSING
    assert "P9" in ledger.detail


def test_a_document_that_is_not_required_blocks_nothing():
    ledger = s.border()
    ledger.must("document.withdraw", s.PLANTS, ledger.certificate(), s.WHY)
    ucr = ledger.released()
    assert ledger.needs(ucr)["kinds"][0]["documents"][0]["status"] == "withdrawn"

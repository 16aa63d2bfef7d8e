"""Goods use only the certificates that cover them."""

import pytest

from comity._contracts.declaration.required_documents import declaration_coverage
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from comity._contracts.official_documents.views import document_view
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.freight import EMPTY, a_moment, on_paper, shares
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    cites,
    gone,
    of_item,
    wheat_and_seed,
)
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    WHY,
    MemoryPost,
    T,
)

pytestmark = pytest.mark.first_version(6)

FOREIGN = "document_not_for_this_consignment"


def three_certificates(p):
    return [p.certificate(30, number=each) for each in "ABC"], p.declare(90, hs=WHEAT, **cites(*"ABC"))


def test_a_truck_does_not_cross_on_the_certificate_of_another(farm):
    (a, b, own), ucr = three_certificates(farm)
    truck = farm.trip(ucr, "at_border")
    farm.do("document.present", KZ, own, {"mrn": truck})
    assert [farm.used(each) for each in (a, b, own)] == [0, 0, 30]
    farm.do("document.withdraw", PLANTS, own, {"reason": "pests in this load"})
    assert (farm.offer_and_accept(truck), farm.open(truck)) == (False, ["document"])
    assert [farm.goes_as_far_as("discharged", ucr) for _ in range(2)] == [True, True]


def test_only_customs_gives_another_certificate_to_a_truck_whose_own_is_withdrawn(farm):
    (a, b, own), ucr = three_certificates(farm)
    truck = farm.trip(ucr, "planned")
    for each in (own, b):
        farm.do("document.present", AGRO, each, {"mrn": truck})
    farm.do("document.withdraw", PLANTS, own, {"reason": "pests in this load"})
    assert [farm.say("document.present", who, a, {"mrn": truck}) for who in (AGRO, KZ)] == [FOREIGN, "accepted"]


def test_no_other_truck_uses_a_certificate_that_names_its_truck(farm):
    (own, b, _), ucr = three_certificates(farm)
    farm.do("document.present", AGRO, own, {"mrn": farm.trip(ucr, "planned")})
    farm.trip(ucr, "discharged")
    assert (farm.used(own), farm.used(b)) == (0, 30)


@pytest.mark.parametrize("for_declaration", [False, True])
def test_a_certificate_can_be_issued_for_a_truck_and_its_replacement_keeps_it(farm, for_declaration):
    (a, *_), ucr = three_certificates(farm)
    truck = farm.trip(ucr, "at_border")
    own = farm.certificate(30, "D", mrn=truck, ucr=ucr if for_declaration else None)
    new = farm.certificate(30, "E", replaces=own)
    record = load_document(WorkingSet(farm.state), new)
    assert (record.mrn, record.holders, farm.cross(truck, 45)) == (truck, (AGRO,), "discharged")
    assert (farm.used(a), farm.used(new)) == (0, 30)


def test_a_certificate_for_other_goods_of_the_truck_does_not_exclude_the_rest(farm):
    wheat, seed, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "at_border")
    farm.do("document.present", KZ, seed, {"mrn": truck})
    assert (farm.cross(truck, 45), farm.used(wheat), farm.used(seed)) == ("discharged", 15, 15)


def test_a_certificate_names_only_a_truck_that_can_use_it(farm):
    (a, b, own), ucr = three_certificates(farm)
    crossed, planned, second = farm.trip(ucr, "handed_over"), farm.trip(ucr, "planned"), farm.trip(ucr, "planned")
    empty = farm.trip([], "planned", **EMPTY)
    farm.do("document.present", KZ, own, {"mrn": planned})
    for document, mrn in ((b, crossed), (a, planned), (own, second), (b, empty), (b, c.make_mrn(99))):
        assert farm.say("document.present", KZ, document, {"mrn": mrn}) == FOREIGN, (document, mrn)
    assert farm.say("document.present", KZ, own, {"mrn": planned}) == "document_already_presented"
    assert farm.say("document.present", KZ, a, {"mrn": crossed}) == "accepted"
    farm.do("refuse_start", KZ, planned, WHY)
    assert farm.say("document.present", KZ, own, {"mrn": second}) == "accepted"


def test_a_truck_of_wheat_uses_no_certificate_for_seed(farm):
    wheat, seed, ucr = wheat_and_seed(farm)
    farm.trip(ucr, "discharged", load={"shares": [of_item(ucr, WHEAT, 30)]})
    assert (farm.used(wheat), farm.used(seed)) == (30, 0)
    farm.do("document.withdraw", PLANTS, wheat, {"reason": "pests"})
    farm.trip(ucr, "discharged", load={"shares": [of_item(ucr, SEED, 30)]})
    assert (farm.used(seed), farm.clear(ucr)) == (30, "accepted")


@pytest.mark.parametrize("names_it", [True, False])
def test_naming_its_goods_lets_no_more_of_them_cross_than_was_declared(names_it):
    p = MemoryPost(6, phytosanitary="10")
    _, _, ucr = wheat_and_seed(p)
    seed = {"shares": [of_item(ucr, SEED, 30)]}
    first, second = p.trip(ucr, "started", load=seed), p.trip(ucr, "sealed", load=seed if names_it else None)
    assert (p.say("start", KZ, second), SEED in p.detail) == ("declared_mass_exceeded", True)
    p.do("turn_back", KZ, first, WHY)
    p.answer(KZ, second)
    assert p.say("start", KZ, second) == "started"


def test_an_amendment_can_name_other_goods(farm):
    wheat, seed, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "at_border", load={"shares": [of_item(ucr, WHEAT, 30)]})
    farm.do("amend", KZ, truck, {"shares": [of_item(ucr, WHEAT, 10), of_item(ucr, SEED, 20)], **WHY})
    assert (farm.used(wheat), farm.used(seed)) == (10, 20)
    assert farm.goes_as_far_as("discharged", ucr, load={"shares": [of_item(ucr, WHEAT, 20), of_item(ucr, SEED, 10)]})


def test_shares_name_goods_of_their_declaration_and_then_all_of_them_do(farm):
    _, _, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "planned")
    for stated in ([of_item(ucr, CLOTHES, 30)], [of_item(ucr, WHEAT, 20), *shares({ucr: 10})]):
        assert farm.say("load", GATE, truck, {"containers": [], "shares": stated}) == "goods_not_aboard"


def refused_abroad(p, ucr, reason_code):
    truck = p.trip(ucr, "arrived")
    p.do("send_back", CN, truck, {"reason_code": reason_code})
    p.do("take_back", GATE, truck, p.weighed(truck, 45))
    return truck


def refused_at_the_gate(p, ucr, reason_code):
    truck = p.trip(ucr, "offered")
    p.do("refuse_handover", CN, truck, {"reason_code": reason_code})
    p.do("turn_back", KZ, truck, WHY)
    return truck


def turned_back(p, ucr, reason_code):
    truck = p.trip(ucr, "at_border")
    p.do("turn_back", KZ, truck, {"reason_code": reason_code})
    return truck


def ruled_back(p, ucr, reason_code):
    truck = p.trip(ucr, "at_border")
    terms = {"result": "returned", "happened_ms": p.now_ms}
    p.do("rule", CN, truck, terms | {"reason_code": reason_code})
    p.do("rule", KZ, truck, terms | WHY)
    return truck


@pytest.mark.parametrize("comes_back", [refused_abroad, refused_at_the_gate, turned_back, ruled_back])
def test_goods_that_came_back_for_health_keep_their_certificate_until_an_officer_frees_it(farm, comes_back):
    certificate, ucr = farm.certificate(30), farm.wheat(30)
    other = comes_back(farm, ucr, "quota")
    assert (farm.used(certificate), farm.say("free_documents", KZ, other, WHY)) == (
        0,
        "movement_transition_not_allowed",
    )
    truck = comes_back(farm, ucr, "health")
    farm.do("discharge", KZ_SYSTEM, truck, WHY)
    assert (farm.used(certificate), farm.goes_as_far_as("started", ucr)) == (30, False)
    assert farm.say("free_documents", KZ_SYSTEM, truck, WHY) == "role_not_allowed"
    farm.do("free_documents", CN, truck, WHY)
    assert (farm.used(certificate), farm.goes_as_far_as("discharged", ucr)) == (0, True)


def test_a_part_that_is_taken_off_for_health_keeps_its_certificate_too(farm):
    certificate, truck = farm.certificate(30), farm.trip(ucr := farm.wheat(30), "at_border")
    farm.do("amend", KZ, truck, {"limit_s": HOUR, "reason_code": "health"})
    assert not farm.view(truck)["keeps_documents"]
    farm.do("amend", KZ, truck, {"removed": [gone(ucr, 5, "returned")], "reason_code": "health"})
    assert (farm.cross(truck, 40), farm.used(certificate)) == ("discharged", 30)


def overdraft_tasks(p, certificate):
    return [each.by for each in p.tasks("document", load_document(WorkingSet(p.state), certificate))]


@pytest.mark.parametrize("limit", [{"mass_g": 30 * T}, {"goods": [{"hs": "1001", "mass_g": 30 * T}]}])
def test_a_late_ruling_marks_the_document_that_it_overdraws_and_blames_no_truck(farm, limit):
    certificate = farm.certificate(90, **limit)
    first, crossed_ms = on_paper(farm, farm.wheat(30)), a_moment(farm)
    second = farm.trip(farm.wheat(30), "discharged")
    before = farm.view(second)
    farm.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=30 * T)
    assert (farm.breaches(first), farm.view(second), farm.used(certificate)) == ([], before, 60)
    assert overdraft_tasks(farm, certificate) == ["kz-kgd", "cn-gacc"]
    assert [farm.say("document.acknowledge", KZ, certificate) for _ in range(2)] == [
        "accepted",
        "nothing_to_acknowledge",
    ]
    assert overdraft_tasks(farm, certificate) == ["cn-gacc"]
    same = farm.certificate(90, "2", replaces=certificate, **limit)
    assert (overdraft_tasks(farm, certificate), overdraft_tasks(farm, same)) == ([], ["cn-gacc"])
    assert overdraft_tasks(farm, farm.certificate(60, "3", replaces=same)) == []


@pytest.mark.parametrize(("crossed", "breaches"), [("before", []), ("after", ["document"])])
def test_a_truck_that_crosses_on_paper_after_the_overdraft_was_marked_has_a_breach(farm, crossed, breaches):
    farm.certificate(30)
    first, first_ms = on_paper(farm, farm.wheat(30)), a_moment(farm)
    second, times = farm.trip(farm.wheat(30), "at_border"), {"before": a_moment(farm)}
    farm.rule(first, "delivered", handed_over_ms=first_ms, goods_g=30 * T)
    times["after"] = a_moment(farm)
    farm.rule(second, "handed_over", happened_ms=times[crossed])
    assert farm.breaches(second) == breaches


def test_an_overdraft_ends_when_the_later_truck_goes_home(farm):
    certificate = farm.certificate(30)
    first, crossed_ms = on_paper(farm, farm.wheat(30)), a_moment(farm)
    second = farm.trip(farm.wheat(30), "at_border")
    farm.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=30 * T)
    assert document_view(load_document(WorkingSet(farm.state), certificate))["overdrawn"] == 30 * T
    assert not farm.offer_and_accept(second)
    farm.do("turn_back", KZ, second, WHY)
    farm.do("discharge", KZ, second, WHY)
    assert overdraft_tasks(farm, certificate) == []


def test_a_crossing_for_which_the_document_had_no_room_at_its_time_is_a_breach(farm):
    certificate, first = farm.certificate(30), on_paper(farm, farm.wheat(30))
    farm.trip(farm.wheat(30), "discharged")
    farm.rule(first, "delivered", handed_over_ms=a_moment(farm), goods_g=30 * T)
    assert (farm.breaches(first), overdraft_tasks(farm, certificate)) == (["document"], [])


def test_a_declaration_is_still_covered_by_a_certificate_that_names_one_of_its_trucks(farm):
    own, ucr = farm.certificate(30, number="A"), farm.declare(30, hs=WHEAT, **cites("A"))
    farm.do("document.present", KZ, own, {"mrn": farm.trip(ucr, "planned")})
    working = WorkingSet(farm.state)
    (coverage,) = declaration_coverage(working, read_parameters(farm.state.get), farm.now_ms, farm.declaration(ucr))
    assert ([each.subject for each in coverage.documents], coverage.shortfalls) == ([own], ())


def test_a_certificate_is_still_presented_for_a_declaration_and_names_only_a_truck_of_that(farm):
    farm.certificate(90)
    own, other = farm.wheat(30), farm.wheat(30)
    assert farm.say("document.present", AGRO, farm.certificate(30, "2"), {"ucr": own}) == "accepted"
    of_own, truck = farm.certificate(30, "3", ucr=own), farm.trip(other, "planned")
    assert farm.say("document.present", KZ, of_own, {"mrn": truck}) == "document_not_for_this_consignment"


def test_a_withdrawn_document_of_another_kind_does_not_keep_a_holder_from_naming_the_truck(farm):
    certificate, truck = farm.certificate(30), farm.trip(farm.wheat(30), "planned")
    farm.do("document.withdraw", KZ, farm.inspect(truck, "A", "scan", "conforms"), {"reason": "wrong truck"})
    assert farm.say("document.present", AGRO, certificate, {"mrn": truck}) == "accepted"

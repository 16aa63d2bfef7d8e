"""The importing side's connector frees only trucks that cannot have the goods of any objection."""

import pytest

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.followers.trip_index import TripIndex
from comity._contracts.declaration.objections import OBJECTIONS_LISTED
from tests.support.connectors.clerk import MemoryMeta, post_with_clerk
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    NEWEST_ESCORT,
    WHY,
    MemoryPost,
    T,
    bolt,
)
from tests.support.lots.checks import verdict
from tests.support.lots.mishaps import BREAKDOWN, HEALTH, MISHAPS, LotWithMishap, free, freeing_tasks
from tests.support.lots.objections import refuse, turn_back
from tests.support.lots.routine_freeing import free_routinely, let_lot_go_on
from tests.support.lots.second_attempts import Story

PAPERS = {"reason_code": "document_missing"}
SAMPLE, FINDINGS = {"kind": "laboratory", "pending": True}, {"kind": "laboratory", "result": "findings"}


@pytest.fixture
def post():
    return MemoryPost()


def next_verdict(post, ucr):
    """Return the verdict of a further truck, once the connector has had its turn."""
    free_routinely(post, ucr)
    mrn = post.trip(ucr, "discharged")
    free_routinely(post, ucr)
    return verdict(post, mrn)


def turned_away(post, ucr, reason=HEALTH, **trip):
    mrn = post.trip(ucr, "offered", **trip)
    post.do("refuse_handover", CN, mrn, reason)
    return mrn


@pytest.mark.parametrize("reason", [PAPERS, HEALTH, {"reason_code": "quota"}, {"reason_code": "seal_damaged"}])
def test_a_doubt_ends_once_the_truck_is_accepted_whole(post, reason):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr, reason)
    meanwhile = post.trip(ucr, "discharged")
    assert free_routinely(post, ucr) is None

    post.cross(mrn, 45)

    assert next_verdict(post, ucr) == verdict(post, meanwhile) == "yes"
    assert not freeing_tasks(post, ucr)


def test_a_lighter_load_at_the_second_offer_is_no_proof(post):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr, PAPERS)
    removed = [{"ucr": ucr, "mass_g": T // 10, "fate": "returned"}]
    post.do("amend", KZ, mrn, {"removed": removed, "mass_g": 45 * T - T // 10, **BREAKDOWN})
    post.cross(mrn, 44.9)

    assert next_verdict(post, ucr) == "not_yet"


@pytest.mark.parametrize(
    ("reason", "expected"), [(HEALTH, "not_yet"), ({"reason": "It smells."}, "not_yet"), (PAPERS, "yes")]
)
def test_an_open_load_may_have_been_exchanged(post, reason, expected):
    ucr = post.declare(300)
    post.cross(turned_away(post, ucr, reason, seals=[]), 45)

    assert next_verdict(post, ucr) == expected


def test_a_resealed_load_may_have_been_exchanged(post):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr)
    seals = {"seals": [bolt("HS999")]}
    post.do("amend", KZ, mrn, {**seals, **WHY})
    post.cross(mrn, 45)

    assert next_verdict(post, ucr) == "not_yet"


def test_a_split_on_paper_ends_when_the_importing_side_has_weighed_the_load(post):
    mrn = post.trip(first := post.declare(30), "at_border")
    second = post.declare(10)
    shares = [{"ucr": first, "mass_g": 20 * T}, {"ucr": second, "mass_g": 10 * T}]
    post.do("amend", KZ, mrn, {"declarations": [first, second], "shares": shares, "reason_code": "trader_request"})
    post.correct(first, 20)
    assert free_routinely(post, first) is None
    post.cross(mrn, 45)
    assert verdict(post, mrn) == "not_yet"

    free_routinely(post, first)

    assert verdict(post, mrn) == "yes"


@pytest.mark.parametrize(
    ("who", "result", "expected"),
    [(CN_SYSTEM, "satisfactory", "yes"), (KZ_SYSTEM, "satisfactory", "not_yet"), (CN_SYSTEM, "findings", "not_yet")],
)
def test_only_the_importing_sides_satisfactory_result_ends_a_sample(who, result, expected):
    post = MemoryPost(phytosanitary="10")
    post.certificate(300, "1")
    ucr = post.wheat(300)
    spare = post.certificate(30, "2", ucr=ucr)
    post.trip(ucr, "discharged")
    post.do("document.note", who, spare, SAMPLE)
    sample = post.last_statement.id
    assert next_verdict(post, ucr) == "not_yet"
    assert freeing_tasks(post, ucr)

    post.do("document.note", who, spare, {"kind": "laboratory", "result": result, "settles": sample})

    assert next_verdict(post, ucr) == expected


def test_a_withdrawn_document_is_the_exporting_sides_word():
    post = MemoryPost(phytosanitary="10")
    post.certificate(300, "1")
    ucr = post.wheat(300)
    post.do("document.withdraw", PLANTS, post.certificate(30, "2", ucr=ucr), {"reason_code": "data_error"})

    assert next_verdict(post, ucr) == "not_yet"
    assert freeing_tasks(post, ucr)


def test_a_weighing_from_before_the_objection_is_no_proof(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "offered", seals=[])
    post.do("read", FAR, mrn, {"mass_g": 45 * T})
    post.do("refuse_handover", CN, mrn, PAPERS)
    post.do("offer", KZ, mrn, post.weighed(mrn, 45, photo_sha256=c.PHOTO))
    post.do("accept", CN, mrn, {"seals": [], "not_weighed": "The scale is down."})

    assert next_verdict(post, ucr) == "not_yet"


def test_a_cleared_sample_does_not_end_a_return(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "offered")
    post.do("note", CN, mrn, SAMPLE)
    post.do("note", CN, mrn, {"kind": "laboratory", "result": "satisfactory", "settles": post.last_statement.id})
    post.do("refuse_handover", CN, mrn, {"reason": "Live beetles"})
    post.do("end", KZ, mrn, {"result": "returned", **BREAKDOWN})

    assert next_verdict(post, ucr) == "not_yet"


def test_findings_that_the_officer_has_seen_are_no_news(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "offered")
    post.do("note", CN, mrn, FINDINGS)
    post.do("refuse_handover", CN, mrn, HEALTH)
    let_lot_go_on(post, ucr)

    go_home(post, mrn)

    assert free_routinely(post, ucr)["close"]


def test_trucks_that_crossed_before_the_goods_were_loaded_keep_their_yes(post):
    ucr = post.declare(3000)
    earlier = [post.trip(ucr, "discharged") for _ in range(3)]
    refused = post.trip(ucr, "handed_over")
    later = [post.trip(ucr, "discharged") for _ in range(66)]
    refuse(post, ucr, refused)
    post.do("send_back", CN, refused, HEALTH)
    assert verdict(post, earlier[0]) == "not_yet"

    assert free_routinely(post, ucr)["handover"] == earlier[-1]

    assert {verdict(post, mrn) for mrn in earlier} == {"yes"}
    assert {verdict(post, mrn) for mrn in later} == {"not_yet"}
    assert free_routinely(post, ucr) is None


def test_the_goods_were_first_loaded_on_a_truck_that_broke_down(post):
    ucr = post.declare(300)
    before = post.trip(ucr, "discharged")
    turn_back(post, ucr, BREAKDOWN)
    between = post.trip(ucr, "discharged")
    refuse(post, ucr, post.trip(ucr, "handed_over"))

    free_routinely(post, ucr)

    assert [verdict(post, mrn) for mrn in (before, between)] == ["yes", "not_yet"]


def test_it_never_names_an_earlier_truck_than_an_officer_did(post):
    ucr = post.declare(300)
    post.trip(ucr, "discharged")
    refused = post.trip(ucr, "handed_over")
    turn_back(post, ucr)
    post.trip(ucr, "discharged")
    free(post, ucr)
    refuse(post, ucr, refused)

    assert free_routinely(post, ucr) is None


def test_an_ended_cause_does_not_close_another(post):
    ucr = post.declare(300)
    turn_back(post, ucr)
    post.cross(turned_away(post, ucr, PAPERS), 45)

    assert next_verdict(post, ucr) == "not_yet"


def test_an_objection_that_the_export_no_longer_lists_has_not_ended(post):
    ucr = post.declare(900)
    turn_back(post, ucr)
    for _ in range(OBJECTIONS_LISTED):
        post.cross(turned_away(post, ucr, PAPERS), 45)

    assert next_verdict(post, ucr) == "not_yet"


def go_home(post, mrn, reason=HEALTH):
    if post.movement(mrn).state == "sent_back":
        post.do("take_back", KZ, mrn, post.weighed(mrn, 45))
    else:
        post.do("end", KZ, mrn, {"result": "returned", **reason})


def decide(post, ucr, decision):
    if decision == "turned away":
        return turned_away(post, ucr)
    mrn = post.trip(ucr, "at_border" if decision == "refused" else "handed_over")
    refuse(post, ucr, mrn) if decision == "refused" else post.do("send_back", CN, mrn, HEALTH)
    return mrn


@pytest.mark.parametrize("decision", ["turned away", "sent back", "refused"])
@pytest.mark.parametrize(("goes_on", "expected"), [(True, "yes"), (False, "not_yet")])
def test_the_officers_answer_is_repeated_for_the_return(post, decision, goes_on, expected):
    ucr = post.declare(300)
    mrn = decide(post, ucr, decision)
    if goes_on:
        let_lot_go_on(post, ucr)

    go_home(post, mrn, HEALTH)

    assert next_verdict(post, ucr) == expected


def test_trucks_that_an_officer_has_freed_stay_freed_after_the_return(post):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr)
    freed = post.trip(ucr, "discharged")
    free(post, ucr)
    go_home(post, mrn)

    assert next_verdict(post, ucr) == "not_yet"
    assert verdict(post, freed) == "yes"


@pytest.mark.parametrize("news", ["findings before", "findings after", "graver reason", "words", "hold"])
def test_new_bad_news_needs_a_new_answer(post, news):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr, PAPERS)
    let_lot_go_on(post, ucr)
    post.wait(60)
    if news == "findings before":
        post.do("note", KZ, mrn, FINDINGS)
    if news == "hold":
        post.do("incident", KZ, mrn, {"code": "customs_hold", **HEALTH})
    go_home(post, mrn, {"graver reason": HEALTH, "words": {"reason": "Live beetles"}}.get(news, PAPERS))
    if news == "findings after":
        free_routinely(post, ucr)
        post.do("note", KZ, mrn, FINDINGS)

    assert next_verdict(post, ucr) == "not_yet"


@pytest.mark.parametrize(("system", "expected"), [(CN_SYSTEM, "yes"), (KZ_SYSTEM, "not_yet")])
def test_only_the_importing_sides_clerk_signs(tmp_path, monkeypatch, system, expected):
    with post_with_clerk(tmp_path, monkeypatch, escort=NEWEST_ESCORT) as post:
        post.system = system
        ucr = post.declare(300)
        for _ in range(2):
            post.cross(turned_away(post, ucr, PAPERS), 45)
            post.connect()

        assert verdict(post, post.trip(ucr, "discharged")) == expected


class ConnectedPost(MemoryPost):
    """China's connector has a turn after every statement."""

    exports = ()

    def do(self, event, who, subject, payload=None, **options):
        result = super().do(event, who, subject, payload, **options)
        last = self.last_statement
        for ucr in self.exports if event != "declaration.free_trucks" else ():
            free_routinely(self, ucr)
        self.last_statement = last
        return result


@pytest.mark.parametrize("rounds", [1, 20], ids=["few", "many"])
def test_it_frees_no_truck_that_has_objected_goods(rounds):
    for seed in range(18_000, 18_000 + rounds * len(MISHAPS)):
        lot = LotWithMishap(ConnectedPost(phytosanitary="10"), seed)
        lot.post.exports = [lot.ucr]

        assert lot.play() <= {"yes under a new export"}, seed


@pytest.mark.parametrize("count", [10, 300], ids=["few", "many"])
def test_it_frees_no_refused_load_on_a_second_attempt(count):
    for seed in range(18_000, 18_000 + count):
        story = Story(MemoryPost(), seed)

        def connect(story=story):
            for ucr in dict.fromkeys(each.ucr for each in story.loads):
                free_routinely(story.post, ucr)

        assert not story.play(connect), seed


def test_an_acceptance_that_is_reversed_as_an_error_has_closed_nothing(post):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr)
    post.do("offer", GATE, mrn, post.weighed(mrn, 45, photo_sha256=c.PHOTO))
    post.do("accept", FAR, mrn, post.weighed(mrn, 45))
    free_routinely(post, ucr)
    post.do("send_back", CN, mrn, {"reason_code": "data_error"})
    go_home(post, mrn)
    free_routinely(post, ucr)

    assert next_verdict(post, ucr) == "not_yet"


def test_a_weighing_from_before_the_objection_proves_nothing_if_it_arrives_late(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "offered", seals=[])
    post.wait(600)
    post.do("refuse_handover", CN, mrn, PAPERS)
    post.wait(3600)
    post.do("offer", KZ, mrn, post.weighed(mrn, 45, photo_sha256=c.PHOTO))
    post.do("accept", CN, mrn, {"seals": [], "not_weighed": "The scale is down."})
    post.do("read", FAR, mrn, {"mass_g": 45 * T}, age_s=3900)
    post.do("arrive", FAR, mrn, {})
    post.do("unload", CN, mrn, {"as_declared": True, "seals": []})
    free_routinely(post, ucr)

    assert (post.movement(mrn).state, next_verdict(post, ucr)) == ("discharged", "not_yet")


def test_a_refused_truck_that_returns_for_health_brings_no_news(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "at_border")
    post.do("amend", KZ, mrn, {"vehicle": "KZ/778ABC18", "reason_code": "data_error"})
    post.wait(60)
    refuse(post, ucr, mrn)
    let_lot_go_on(post, ucr)
    go_home(post, mrn, HEALTH)
    free_routinely(post, ucr)

    assert next_verdict(post, ucr) == "yes"


def test_a_truck_whose_import_was_refused_for_its_papers_brings_news_if_it_returns_for_health(post):
    ucr = post.declare(300)
    mrn = post.trip(ucr, "at_border")
    refuse(post, ucr, mrn, reason=PAPERS)
    let_lot_go_on(post, ucr)

    go_home(post, mrn, HEALTH)

    assert next_verdict(post, ucr) == "not_yet"


def test_a_return_after_an_inspection_needs_a_new_answer(post):
    ucr = post.declare(300)
    mrn = turned_away(post, ucr, PAPERS)
    let_lot_go_on(post, ucr)

    go_home(post, mrn, {"reason_code": "inspection", "reason": "Live beetles"})

    assert next_verdict(post, ucr) == "not_yet"


def test_a_connector_learns_the_reason_of_a_cancellation_from_the_log():
    post = ChainedPost()
    ucr = post.declare(300)
    refuse(post, ucr, post.trip(ucr, "at_border"))
    statement, index = post.last_statement, TripIndex(MemoryMeta())

    index.follow([RecordEvent(statement.kind, ucr, statement.id_hex, 1, post.now_ms, statement=statement.raw)])

    assert index.reason_of(post.declaration(ucr).all_imports[0].since_statement) == "health"

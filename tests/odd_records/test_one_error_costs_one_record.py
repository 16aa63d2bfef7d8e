"""An error costs only its own record, in every list of a gateway and every routine step of a connector."""

import io
import sqlite3
import zipfile
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest import mock

import httpx
import pytest

from comity._api.client.exchange import error_of
from comity._api.connect.config import ROUTINE_STEPS
from comity._api.connect.followers import records
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.routine import clerk
from comity._api.gateway.cache.reports import ReportCache
from comity._api.gateway.records.trips import BoardRows, board_row
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.kernel.recall_notes import opening_note, recalling_note
from comity._ledger.keys.token import KeyUnavailable
from comity._nodes.validator.indexes import log_index
from tests.odd_records.planting import ErrorPlanter
from tests.odd_records.routes import app_of, asked_routes
from tests.support.connectors.clerk import post_with_clerk
from tests.support.harnesses.memory_post import AGRO, CN_SYSTEM, FAR, GATE, KZ, SILK, STEPPE, WHY, grams
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import signing_key
from tests.support.ledger.corridor import ORIGIN
from tests.support.odd_records import histories as h
from tests.support.odd_records.borders import ProvingPost
from tests.support.plugins.contained_errors import PlantedError

CITATION = {"kind": "crossing certificate", "number": f"{h.MRN} EARLIER-1"}
DAYS = "from=2026-12-01&to=2026-12-31"
# By route: who asks, the pair of records of which the first fails, and the query.
LISTS = {
    "/v1/movements": [
        (KZ, "started", ""),
        (STEPPE, "started", ""),
        (KZ, "started", DAYS),
        (AGRO, "started", "due_within_s=2592000"),
    ],
    "/v1/fleet": [(KZ, "started", ""), (AGRO, "started", "")],
    "/v1/fleet/obstacles": [(KZ, "started", "")],
    "/v1/fleet/recalled": [(STEPPE, "handed_over", "")],
    "/v1/reliance": [(KZ, "handed_over", f"signer={GATE}"), (KZ, "handed_over", f"signer={AGRO}")],
    "/v1/recalls/{id}": [(KZ, "handed_over", "")],
    "/v1/trips": [(STEPPE, "started", ""), (AGRO, "started", "ucr={lot}")],
    "/v1/verdicts": [(AGRO, "started", "mrn={bad}&mrn={good}")],
    "/v1/certificates": [(KZ, "started", "index=true")],
    "/v1/lookup": [(AGRO, "started", "ucr={lot}")],
    "/v1/work": [(KZ, "sealed", "needs_me=true"), (GATE, "started", "")],
    "/v1/records/{contract}": [(STEPPE, "started", ""), (AGRO, "declarations", "")],
    "/v1/declarations": [(AGRO, "declarations", ""), (KZ, "declarations", "month=2026-12&amount=declared_g")],
    "/v1/citations": [(KZ, "declarations", "")],
    "/v1/participants": [(KZ, "carriers", "")],
    "/v1/governance": [(KZ, "proposals", "")],
    "/v1/gates": [(KZ, "started", "post={post}")],
    "/v1/counts": [(KZ, "sealed", "post={post}")],
    "/v1/counts/{contract}": [(STEPPE, "started", "")],
    "/v1/statistics/now": [(KZ, "started", "post={post}")],
    "/v1/statistics/traffic/crossings": [(KZ, "handed_over", DAYS)],
    "/v1/statistics/vehicles": [(KZ, "carriers", "")],
    "/v1/lanes/trucks": [(GATE, "started", "")],
}
WITHOUT_SUBJECTS = ("/v1/counts", "/v1/statistics/now", "/v1/statistics/vehicles", "/v1/fleet/obstacles")
OTHER_ROUTES = {
    "it has its own test below": ["/v1/lanes/plates"],
    "it decodes the trips as their list does": ["/v1/underived"],
    "it lists the gateway's own holds, even without their records": ["/v1/lanes/holds", "/v1/lanes/holds/lift"],
    "it counts the rows of the work queue and of other lists here": ["/v1/alerts"],
    "it reads the participants as their list does": ["/v1/terminal-gaps"],
    "they show settings": [
        "/v1/envelope-keys",
        "/v1/document-kinds",
        "/v1/map",
        "/v1/parameters",
        "/v1/corridor",
        "/v1/possible/{contract}",
    ],
    "it shows the log, which must have no gaps": ["/v1/entries"],
    "they show what the validators' indexes have derived": [
        f"/v1/statistics/{name}" for name in ("dwell", "dwell/passages", "wait", "trade", "posts", "traffic", "mirror")
    ],
}
OF_ONE_RECORD = ("{ucr}", "{mrn}", "{id}", "{subject}")


@pytest.fixture(scope="module")
def world():
    border = ProvingPost()
    lot = border.declare(300)
    pairs = {"carriers": [f"registry/{STEPPE}", f"registry/{SILK}"], "declarations": [], "proposals": []}
    for state in ("handed_over", "started", "sealed"):
        pairs[state] = [f"escort/{border.trip(lot, state)}" for _ in range(2)]
    for number in (901, 902):
        ucr = f"CITING-{number}"
        for step in h.recognised(h.content(documents=[CITATION]), ucr, number):
            border.play(step)
        pairs["declarations"].append(f"declaration/{ucr}")
        border.play(
            h.governed(f"kz-kgd/{number}", {"parameter": {"name": "offer_lapse_s", "from": 1800, "to": 1800 + number}})[
                0
            ]
        )
        pairs["proposals"].append(f"governance/kz-kgd/{number}")
    border.do("registry.note", KZ, FAR, opening_note(FAR, "it read low", bytes(32)))
    recall = border.last_statement.id_hex
    for key in pairs["handed_over"]:
        border.do("note", KZ, subject_of(key), recalling_note(recall, subject_of(key)))
    return SimpleNamespace(border=border, lot=lot, pairs=pairs, recall=recall)


def subject_of(key):
    return key.partition("/")[2]


@asynccontextmanager
async def gateway_with_planter(world, pair, monkeypatch, **settings):
    """Yield a function that asks a gateway without its caches, and the planter of errors for a pair's first record."""
    app = app_of(world.border, **settings)
    gateway = app.state.gateway
    now_s = world.border.now_ms // 1000
    for lane, key in enumerate(world.pairs["started"]):
        gateway.attended.tell(GATE, str(lane), {"since_ms": 0, "why": "refused", "movement": subject_of(key)})
    key = world.pairs[pair][0]
    planter = ErrorPlanter(monkeypatch, key, world.border.state.get(key))
    transport = httpx.ASGITransport(app, raise_app_exceptions=False)
    async with httpx.AsyncClient(transport=transport, base_url="http://gateway") as http:

        async def ask(who, url):
            gateway.reports = ReportCache()
            BoardRows.__init__(board_row.__self__)
            token = bearer(signing_key(who), who, aud=ORIGIN, iat=now_s, exp=now_s + 60)
            return await http.get(url, headers={"authorization": f"Bearer {token}"})

        yield ask, planter


async def answers_with_each_error(ask, planter, who, url):
    """Return, for each function that the request calls for the record, the answer if that function fails."""
    await ask(who, url)  # the validator, which shares this process, first brings its lists up to date
    planter.called.clear()
    healthy = await ask(who, url)
    assert healthy.status_code == 200, healthy.text
    assert "comity-set-aside" not in healthy.headers
    assert planter.called, "the request does not meet the record"
    answers = {}
    for function in sorted(planter.called):
        planter.failing = function
        answers[function] = await ask(who, url)
    return answers


def test_no_list_route_and_no_routine_step_is_missing_here():
    routes = {route for route in asked_routes() if not any(each in route for each in OF_ONE_RECORD)}
    assert routes | {"/v1/recalls/{id}"} == set(LISTS).union(*OTHER_ROUTES.values())
    assert set(DUE_FOR) == set(ROUTINE_STEPS)


@pytest.mark.parametrize(
    ("route", "who", "pair", "query"), [(route, *case) for route in LISTS for case in LISTS[route]]
)
async def test_a_list_names_the_record_that_fails_and_shows_the_others(
    world, monkeypatch, tmp_path, route, who, pair, query
):
    key = world.pairs[pair][0]
    bad, good = map(subject_of, world.pairs[pair])
    post = world.border.movement(subject_of(world.pairs["started"][0])).plan.exit_post.partition("@")[0]
    url = f"{route}?{query}".format(
        contract=key.partition("/")[0], lot=world.lot, bad=bad, good=good, post=post, id=world.recall
    )
    async with gateway_with_planter(world, pair, monkeypatch, other_ledgers=(tmp_path / "trust",)) as (ask, planter):
        answers = await answers_with_each_error(ask, planter, who, url)
    for function, answer in answers.items():
        assert answer.status_code == 200, function
        if route == "/v1/certificates":
            bundle = zipfile.ZipFile(io.BytesIO(answer.content))
            assert bad in bundle.read("missing.txt").decode(), function
            assert any(good in name for name in bundle.namelist()), function
            continue
        assert answer.headers.get("comity-set-aside") == "1", function
        # A firm gets only a count if the error also hides whose record it is.
        if who == KZ:
            assert answer.json()["set_aside"] == [key], function
        if not route.startswith(WITHOUT_SUBJECTS):
            assert good in answer.text, function


async def test_a_lane_is_told_to_stop_the_truck_that_fails_and_no_other(world, monkeypatch):
    bad, good = map(subject_of, world.pairs["started"])
    async with gateway_with_planter(world, "started", monkeypatch) as (ask, planter):
        answers = await answers_with_each_error(ask, planter, GATE, "/v1/lanes/trucks")
    for function, answer in answers.items():
        for flag in ("stopped", "suspended"):
            assert {row["mrn"]: row[flag] for row in answer.json()["trucks"]} == {bad: True, good: False}, function


@pytest.mark.parametrize("url", ["/v1/lanes/plates", "/v1/lookup?vehicle={plate}"])
async def test_a_lane_gets_no_answer_that_lacks_the_truck(world, monkeypatch, url):
    plate = world.border.movement(subject_of(world.pairs["started"][0])).vehicle
    async with gateway_with_planter(world, "started", monkeypatch) as (ask, planter):
        answers = await answers_with_each_error(ask, planter, GATE, url.format(plate=plate))
    for function, answer in answers.items():
        if "lookup" in url:
            assert answer.is_server_error or answer.json()["found"], function
        elif function == "decode_movement":
            assert answer.is_server_error
        else:
            assert {"id": plate} in answer.json()["plates"], function


async def test_a_truck_that_no_server_can_read_fails_no_look_up_of_another(monkeypatch):
    border = ProvingPost()
    with monkeypatch.context() as patch:
        patch.setattr(log_index, "search_terms", mock.Mock(side_effect=PlantedError))
        bad, good = (border.trip(border.declare(), "planned") for _ in range(2))
        world = SimpleNamespace(border=border, pairs={"started": [f"escort/{bad}"]})
        async with gateway_with_planter(world, "started", patch) as (ask, planter):
            planter.failing = "decode_movement"
            own = await ask(GATE, f"/v1/lookup?vehicle={border.movement(bad).vehicle}")
            other = await ask(GATE, f"/v1/lookup?vehicle={border.movement(good).vehicle}")
    assert own.is_server_error
    assert [match["subject"] for match in other.json()["found"]] == [good]


async def test_the_only_trip_that_is_asked_for_never_looks_unknown(world, monkeypatch):
    url = f"/v1/verdicts?mrn={subject_of(world.pairs['started'][0])}"
    async with gateway_with_planter(world, "started", monkeypatch) as (ask, planter):
        answers = await answers_with_each_error(ask, planter, KZ, url)
    assert {answer.status_code for answer in answers.values()} == {500}


@pytest.fixture
def post(tmp_path, monkeypatch):
    with post_with_clerk(tmp_path, monkeypatch) as post:
        post.connect()
        yield post


def request_to_plan(post):
    post.govern("corridor", pilot_corridor().text())
    ucr = post.declare()
    post.do(
        "trip.request",
        STEPPE,
        ucr,
        {"departure": "kz-kgd", "manned": True, "vehicle": f"KZ/{post.height:03}ABC18", "declarations": [ucr]},
    )
    return f"trip/{ucr}"


def truck_to_start(post, **changes):
    mrn = post.trip(post.declare(), "planned", **changes)
    post.weigh_in(mrn)
    return f"escort/{post.on(mrn, 'sealed')}"


def truck_to_unload(post):
    post.system = CN_SYSTEM
    post.restart()
    mrn = post.trip(post.declare(), "arrived")
    post.do("read", FAR, mrn, post.weighed(mrn, 45, tare_g=grams(15)))
    return f"escort/{mrn}"


def declaration_to_clear(post):
    ucr = post.declare()
    post.trip(ucr, "discharged")
    Agenda(post.store).put(f"declaration/{ucr}")
    return f"declaration/{ucr}"


DUE_FOR = {"plan": request_to_plan, "start": truck_to_start, "unload": truck_to_unload, "clear": declaration_to_clear}


def plant(patch, owner, name, key, error=PlantedError):
    original = getattr(owner, name)

    def planted(self, first, *others):
        if first == key:
            raise error("a secret")
        return original(self, first, *others)

    patch.setattr(owner, name, planted)


@pytest.mark.parametrize(("owner", "name"), [(records.Records, "get"), (clerk.RoutineJudge, "next_step")])
@pytest.mark.parametrize("step", DUE_FOR)
def test_a_routine_step_that_fails_goes_to_officers_and_the_next_is_taken(post, caplog, step, owner, name):
    bad = DUE_FOR[step](post)
    good = DUE_FOR[step](post)
    before = dict(post.state.records)
    with pytest.MonkeyPatch.context() as patch:
        plant(patch, owner, name, bad)
        for _review in range(2):
            assert "the connector failed on it" in post.connect()[subject_of(bad)]
    assert post.state.get(bad) == before[bad]
    assert post.state.get(good) != before[good]
    assert caplog.text.count(bad) == 1
    assert "a secret" not in caplog.text
    post.connect()
    assert post.state.get(bad) != before[bad]


def test_a_truck_that_was_kept_back_is_not_started_because_its_old_plan_is_unreadable(post, monkeypatch):
    old = truck_to_start(post, vehicle=h.PLATE)
    post.do("end", KZ, subject_of(old), {"result": "cancelled", **WHY})
    plant(monkeypatch, records.Records, "get", old)
    post.connect()
    new = truck_to_start(post, vehicle=h.PLATE)
    assert old in post.connect()[subject_of(new)]


def test_a_truck_whose_holds_are_unknown_is_not_started_and_stops_no_other(post):
    bad = subject_of(truck_to_start(post))
    good = subject_of(truck_to_start(post))

    def obstacles(mrn):
        if mrn == bad:
            raise error_of({"type": "urn:comity:problem:internal", "status": 500})
        return {"obstacles": []}

    post.client._obstacles.side_effect = obstacles
    assert list(post.connect()) == [bad]
    assert post.movement(bad).state == "sealed"
    assert post.movement(good).state == "started"


def test_a_referral_that_fails_stays_due_and_stops_no_other(post, monkeypatch):
    keys = [f"escort/{post.trip(post.declare(), 'started')}" for _ in range(2)]
    agenda = Agenda(post.store)
    started = {"contract": "escort", "kind": "escort.start", "state": "started", "time_ms": post.now_ms}
    agenda.follow(SimpleNamespace(key=key, record=None, **started) for key in keys)
    plant(monkeypatch, records.Records, "get", keys[0])
    post.connect()
    assert agenda.taken_since(0) == keys[:1]


@pytest.mark.parametrize("error", [MemoryError, sqlite3.OperationalError, KeyUnavailable])
def test_a_failure_of_the_connectors_machine_is_blamed_on_no_record(post, monkeypatch, error):
    plant(monkeypatch, clerk.RoutineJudge, "next_step", truck_to_start(post), error)
    with pytest.raises(error):
        post.connect()

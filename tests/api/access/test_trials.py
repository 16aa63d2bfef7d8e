"""A trial says what the ledger then does, changes nothing, and tells nobody about records that they may not see."""

import json
from types import SimpleNamespace

import pytest

from comity._api.gateway.routes.records import predicted_verdicts
from comity._api.gateway.routes.records.trials import MAX_TRIAL_BYTES, MAX_TRIAL_STATEMENTS, TrialResults
from comity._contracts.official_documents.ids import document_id
from comity._contracts.reference.json_schema import as_json
from tests.support.access.wheat import WheatPost, reader_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, KZ, KZ_REGISTRAR, SILK, WHY, bolt, grams

CARRIER, RIVAL, AGENCY = "kz/carrier/steppe", "kz/declarant/rival", "kz/agency/plants"
FREE_UCR = c.make_ucr(900)


@pytest.fixture
def post():
    post = ChainedPost(6)
    post.enrol(RIVAL, "declarant", "carrier", "agency")
    return post


def lodging(post):
    return {"home": "kz-kgd", "partner": "cn-gacc", "content": post.content(30)}


async def ask(post, folder, who, *bodies, path="/v1/trials"):
    folder.mkdir(exist_ok=True)
    async with both_gateways(SimpleNamespace(book=post.book), folder) as gateways:
        gateway = gateways["kz-kgd"]
        token = who and gateway.token(who)
        return [await gateway.ask("POST" if body else "GET", path, token, body, "application/json") for body in bodies]


def body_of(*statements):
    listed = [{"kind": kind, "subject": subject, "payload": as_json(payload)} for kind, subject, payload in statements]
    return json.dumps({"statements": listed}).encode()


async def tried(post, folder, who, *trials):
    answers = await ask(post, folder, who, *(body_of(*each) for each in trials))
    assert [each.status for each in answers] == [200] * len(trials), answers
    for each in answers:
        TrialResults.model_validate_json(each.body)
    return [json.loads(each.body)["results"] for each in answers]


async def test_each_statement_of_a_sequence_sees_those_before_it_and_none_is_recorded(post, tmp_path):
    post.do("declaration.lodge", AGRO, FREE_UCR, lodging(post))
    steps = [
        ("declaration.register", FREE_UCR, {}),
        ("declaration.accept", FREE_UCR, {"number": c.make_kz_number(900)}),
        ("declaration.release", FREE_UCR, {"version": 1}),
    ]
    whole, again, out_of_order = await tried(post, tmp_path, KZ, steps, steps, steps[::-1])
    for results in (whole, again):
        assert [each["after"]["summary"]["state"] for each in results] == ["registered", "accepted", "released"]
    assert [each.get("outcome") for each in out_of_order] == [*["declaration_transition_not_allowed"] * 2, None]


async def test_a_trial_finds_what_the_ledger_finds(post, tmp_path):
    mrn = post.trip(post.declare(), "offered")
    reading = post.weighed(mrn, 59.6)
    ((result,),) = await tried(post, tmp_path, KZ, [("escort.read", mrn, reading)])
    post.do("read", KZ, mrn, reading)

    def facts(record):
        return record["state"], [(each["kind"], each["expected"], each["seen"]) for each in record["finding_details"]]

    assert facts(result["after"]["record"]) == facts(post.view(mrn))
    assert post.open(mrn) == ["mass", "excess"]


async def test_a_hidden_record_and_a_missing_one_give_the_same_answer(post, tmp_path):
    hidden = post.declare()
    mrn, certificate = post.trip(hidden, "started"), document_id("phytosanitary", "KZ", "7")
    post.do("registry.assign_kinds", KZ_REGISTRAR, RIVAL, {"document_kinds": ["phytosanitary"], "reason": "order 7"})

    def probes(ucr, mrn):
        issue = {"number": "7", "partner": "cn-gacc", "mass_g": 1000, "ucr": ucr}
        return (
            [("declaration.request_invalidation", ucr, {"reason": "mine"})],
            [("escort.consent", mrn, {})],
            [("document.issue", certificate, issue), ("document.withdraw", certificate, {"reason": "wrong"})],
            [("declaration.lodge", ucr, lodging(post))],
        )

    *existing, taken = await tried(post, tmp_path / "a", RIVAL, *probes(hidden, mrn))
    *missing, free = await tried(post, tmp_path / "b", RIVAL, *probes(FREE_UCR, c.make_mrn(900)))
    assert existing == missing
    assert {result["result"] for results in existing for result in results} == {"undisclosed"}
    assert taken[0]["after"]["record"]["declarant"] == free[0]["after"]["record"]["declarant"] == RIVAL
    assert taken[0]["after"]["summary"] == free[0]["after"]["summary"]
    assert taken[0]["assumes_free"] is free[0]["assumes_free"] is True
    (own,) = await tried(post, tmp_path / "c", AGRO, probes(hidden, mrn)[-1])
    assert own[0]["outcome"] == "declaration_already_lodged"


async def test_only_a_fault_of_the_payload_is_explained_to_a_party(post, tmp_path):
    wrong_type = [("declaration.lodge", FREE_UCR, {**lodging(post), "home": 1})]
    content = post.content(30, net_mass_g=40_000_000)
    wrong_sum = [("declaration.lodge", FREE_UCR, {**lodging(post), "content": content})]
    item = post.content(30)["goods"][0] | {"containers": ["MSKU9070323"]}
    inconsistent = [("declaration.lodge", FREE_UCR, {**lodging(post), "content": post.content(30, goods=[item])})]
    (of_schema,), (of_mass,), (of_guard,) = await tried(post, tmp_path, AGRO, wrong_type, wrong_sum, inconsistent)
    assert of_schema["detail"].startswith("home")
    assert of_mass["detail"].startswith("content.net_mass_g")
    assert (of_guard["result"], of_guard["detail"]) == ("rejected", None)


async def test_a_trial_is_made_with_the_callers_own_roles(post, tmp_path):
    ucr = post.declare()
    steps = [("declaration.clear", ucr, {}), ("nothing.known", ucr, {})]
    (results,) = await tried(post, tmp_path, AGRO, steps)
    assert [each["outcome"] for each in results] == ["role_not_allowed", "kind_unknown"]


async def test_a_request_that_is_too_large_or_malformed_is_refused(post, tmp_path):
    step = ("declaration.register", FREE_UCR, {})
    bodies = (
        b" " * (MAX_TRIAL_BYTES + 1),
        body_of(*[step] * (MAX_TRIAL_STATEMENTS + 1)),
        body_of(),
        b"[" * 5000,
        body_of(("no kind", FREE_UCR, {})),
        body_of(("declaration.note", "сабж", {})),
        body_of(("declaration.note", FREE_UCR, {"note": "x" * 40_000})),
        *(body_of(step).replace(b"{}", b'{"a": %s}' % each) for each in (b"1.5", b"9" * 30, b'{"hex": "z"}')),
        body_of(step).replace(b"{}", b'{"a":' * 100 + b"1" + b"}" * 100),
    )
    answers = await ask(post, tmp_path / "a", KZ, *bodies)
    assert [each.status for each in answers] == [413, *[400] * (len(bodies) - 1)]
    assert (await ask(post, tmp_path / "b", "", body_of(step)))[0].status == 401


async def test_an_agency_reads_the_name_of_a_firm_and_of_nobody_else(post, tmp_path):
    post.enrol(AGENCY, "agency")
    asked = ((AGENCY, AGRO), (AGENCY, KZ), (AGENCY, "kz/nobody"), (CARRIER, AGRO))
    answers = [
        (await ask(post, tmp_path / str(at), who, b"", path=f"/v1/firms/{firm}"))[0]
        for at, (who, firm) in enumerate(asked)
    ]
    assert [each.status for each in answers] == [200, 404, 404, 404]
    assert json.loads(answers[0].body).keys() == {"id", "name"}


async def test_the_first_signer_of_a_ruling_is_told_what_the_second_signature_does(post, tmp_path):
    mrn = post.trip(post.declare(), "offered")
    post.do("accept", CN, mrn, post.weighed(mrn, 40))
    ruling = {"result": "handed_over", "happened_ms": post.now_ms, **WHY}
    trials = [[("escort.rule", mrn, each)] for each in (ruling, {**ruling, "verdict": "misread"})]
    (confirmed,), (misread,) = await tried(post, tmp_path, KZ, *trials)
    before = post.view(mrn)
    for who in (KZ, CN):
        post.do("rule", who, mrn, ruling)
    assert confirmed["before"]["balance"] == misread["before"]["balance"] == before["balance"]
    assert confirmed["after"]["record"]["state"] == "disputed"
    assert confirmed["once_agreed"]["balance"] == post.view(mrn)["balance"]
    assert [each["once_agreed"]["balance"]["lost_g"] for each in (confirmed, misread)] == [5_000_000, 0]


async def test_a_truck_that_waits_for_the_recognition_of_a_new_version_says_so(post, tmp_path):
    ucr = post.declare()
    mrn = post.trip(ucr, "planned")
    post.do("declaration.request_amendment", AGRO, ucr, {"content": post.content(35), "reason": "weighed"})
    amendment = post.declaration(ucr).additions.amendment_statement
    post.do("declaration.accept_amendment", KZ, ucr, {"version": 1, "amendment": amendment})
    post.do("load", KZ, mrn, {"containers": [], "mass_g": grams(50), "tare_g": grams(15)})
    post.do("seal", KZ, mrn, {"seals": [bolt("HS0000001")], "photo_sha256": c.PHOTO})

    async def obstacles(folder):
        (answer,) = await ask(post, tmp_path / folder, KZ, b"", path=f"/v1/view/escort/{mrn}")
        return [
            (each["event"], each["recognition_by"], each["version"]) for each in json.loads(answer.body)["obstacles"]
        ]

    assert await obstacles("a") == [("start", "cn-gacc", 2)]
    ((start,),) = await tried(post, tmp_path / "c", KZ, [("escort.start", mrn, {})])
    assert start["outcome"] == "declared_mass_exceeded"
    number = c.make_cn_number(1)
    post.do("declaration.recognise", CN, ucr, {"version": 2, "legal_basis": c.BASIS, "number": number, **WHY})
    assert await obstacles("b") == []
    post.do("start", KZ, mrn, {})


async def test_a_suspension_names_the_truck_that_it_stops_and_blocks_each_later_step(post, tmp_path):
    ucr = post.declare()
    mrn = post.trip(ucr, "offered")
    suspension = {"version": 1, "legal_basis": c.BASIS, **WHY}
    ((result,),) = await tried(post, tmp_path / "a", CN, [("declaration.suspend_recognition", ucr, suspension)])
    (truck,) = result["stopped"]
    assert (truck["mrn"], [each["kind"] for each in truck["obstacles"]]) == (mrn, ["unrecognised"])
    post.do("declaration.suspend_recognition", CN, ucr, suspension)
    (offered,) = await ask(post, tmp_path / "b", CN, b"", path=f"/v1/view/escort/{mrn}")
    post.do("refuse_handover", CN, mrn, WHY)
    (refused,) = await ask(post, tmp_path / "c", KZ, b"", path=f"/v1/view/escort/{mrn}")
    events = [[each["event"] for each in json.loads(view.body)["obstacles"]] for view in (offered, refused)]
    assert events == [["accept"], ["offer"]]
    (fleet,) = await ask(post, tmp_path / "d", CARRIER, b"", path="/v1/fleet")
    assert {each["mrn"]: each["trouble"] for each in json.loads(fleet.body)["trips"]}[mrn] == "handover_refused"


@pytest.mark.parametrize("state", ["started", "offered"])
async def test_allowing_less_than_a_truck_carries_names_that_truck(post, tmp_path, state):
    ucr = post.declare()
    mrn = post.trip(ucr, state)
    post.do("declaration.request_amendment", AGRO, ucr, {"content": post.content(20), "reason": "weighed"})
    answer = {"version": 1, "amendment": {"hex": post.declaration(ucr).additions.amendment_statement.hex()}}
    ((result,),) = await tried(post, tmp_path, KZ, [("declaration.accept_amendment", ucr, answer)])
    (truck,) = result["stopped"]
    assert truck["mrn"] == mrn
    assert "excess" in [each["kind"] for each in truck["obstacles"]]


@pytest.mark.parametrize("path", ["/v1/fleet", "/v1/trips"])
async def test_lists_say_what_would_stop_a_truck_at_the_border(post, tmp_path, path):
    free, stopped = post.trip(post.declare(), "started"), post.trip(ucr := post.declare(), "started")
    post.do("declaration.suspend_recognition", CN, ucr, c.decision())
    (answer,) = await ask(post, tmp_path, CARRIER, b"", path=path)
    trips = json.loads(answer.body)["trips"]
    assert [(each["mrn"], each["trouble"]) for each in trips] == [(stopped, "unrecognised"), (free, None)]
    assert [(each["subject"], each["recognition_by"]) for each in trips[0]["obstacles"]] == [(ucr, None)]


async def test_a_declaration_says_what_the_contract_lets_trucks_load(post, tmp_path):
    mrn = post.trip(ucr := post.declare(60), "at_border")
    post.do("amend", KZ, mrn, {"removed": [{"ucr": ucr, "mass_g": grams(10), "fate": "seized"}], **WHY})
    (answer,) = await ask(post, tmp_path, AGRO, b"", path=f"/v1/declarations/{ucr}/summary")
    summary = json.loads(answer.body)
    assert (summary["not_shipped_g"], summary["remaining_g"]) == (grams(30), grams(40))
    assert post.open(post.trip(ucr, "loaded", mass=15 + 40)) == []


async def test_a_decision_on_an_import_predicts_the_certificates_of_its_own_trucks_first(tmp_path, monkeypatch):
    monkeypatch.setattr(predicted_verdicts, "TRUCKS_JUDGED", 2)
    post = WheatPost()
    lot = post.export(tonnes=90)
    post.health_certificate(lot)
    oldest, _, newest = (post.truck(lot) for _ in range(3))
    number = {"number": c.make_cn_number(900)}
    refusal = [
        ("declaration.declare_import", lot, number),
        ("declaration.assign_import", lot, number | {"movements": [oldest]}),
        ("declaration.cancel_import", lot, number | {"reason_code": "health"}),
    ]
    lifting = [("declaration.assign_import", lot, number | {"movements": []})]
    for steps, expected in ((refusal, "no"), (lifting, "yes")):
        (results,) = await tried(post, tmp_path / expected, CN, steps)
        predicted = [(each["mrn"], each["verdict"]["in_order"]) for each in results[-1]["verdicts"]]
        assert (predicted, results[-1]["more_verdicts"]) == ([(oldest, expected), (newest, "yes")], True)
        assert results[-1]["freed_trucks"] == ([oldest] if steps is lifting else [])
        for kind, subject, payload in steps:
            post.do(kind, CN, subject, payload)
        async with reader_of(post, tmp_path) as reader:
            assert [(mrn, (await reader.assessment(CN, mrn)).in_order) for mrn, _ in predicted] == predicted


@pytest.mark.parametrize("imports", [1, 2])
async def test_all_trucks_lose_their_release_only_with_the_last_import_that_names_none(tmp_path, monkeypatch, imports):
    monkeypatch.setattr(predicted_verdicts, "TRUCKS_JUDGED", 2)
    post = WheatPost()
    lot = post.export(tonnes=120)
    post.health_certificate(lot)
    trucks = [post.truck(lot) for _ in range(3)]
    post.truck(lot, "planned")
    numbers = [{"number": c.make_cn_number(900 + each)} for each in range(imports)]
    for number in numbers:
        post.do("declaration.declare_import", CN, lot, number)
        post.do("declaration.release_import", CN, lot, number)
    cancellation = ("declaration.cancel_import", lot, numbers[0] | {"reason_code": "data_error", "refused": False})

    ((result,),) = await tried(post, tmp_path, CN, [cancellation])

    assert result["lost_releases"] == (sorted(trucks) if imports == 1 else [])


async def test_a_trial_names_the_import_that_the_contract_assigns(tmp_path):
    post = WheatPost()
    lot = post.export(tonnes=60)
    post.health_certificate(lot)
    mrn, number = post.truck(lot), {"number": c.make_cn_number(900)}
    post.do("declaration.declare_import", CN, lot, number)
    post.do("declaration.cancel_import", CN, lot, number | {"reason_code": "data_error"})
    post.do("declaration.assign_import", CN, lot, number | {"movements": []})
    post.do("declaration.declare_import", CN, lot, number)
    cases = [
        (number | {"movements": [mrn]}, "accepted", "declared", ["cancelled"]),
        (number | {"movements": []}, "rejected", "cancelled", []),
        ({"number": c.make_cn_number(901), "movements": [mrn]}, "rejected", None, []),
        (number, "rejected", None, []),
    ]
    answers = await tried(post, tmp_path, CN, *([("declaration.assign_import", lot, case[0])] for case in cases))
    for (result,), (_, outcome, state, others) in zip(answers, cases, strict=True):
        assert result["result"] == outcome
        assert (result["assigned_import"] or {}).get("state") == state
        assert [each["state"] for each in result["also_fitting"]] == others
    ((hidden,),) = await tried(post, tmp_path / "stranger", SILK, [("declaration.assign_import", lot, cases[0][0])])
    assert "assigned_import" not in hidden

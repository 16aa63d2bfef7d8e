"""Which statements an auditor is told of. Each is executed on the working set that takes the notices."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._contracts.audit import notices
from comity._contracts.escort.alarms import alarm_state
from comity._contracts.escort.record import movement_key
from comity._contracts.escort.timeline import BY_RULE
from comity._contracts.execute import BlockExecution
from comity._contracts.governance.record import last_change_key
from comity._contracts.kernel.note_roles import lifting_note
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, lane
from tests.support.contracts.notes import NotedTruck
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, WHY, MemoryPost, grams


@pytest.fixture
def seen():
    return []


@pytest.fixture
def post(monkeypatch, seen):
    post = MemoryPost()
    colleague(post)
    execute = BlockExecution.execute

    def execute_and_notice(execution, statement, check):
        seen.extend(execution._working.take_notices(None, post.now_ms))
        outcome = execute(execution, statement, check)
        seen.extend(execution._working.take_notices(statement, post.now_ms))
        return outcome

    monkeypatch.setattr("comity._contracts.execute.WorkingSet", notices.NoticingWorkingSet)
    monkeypatch.setattr(BlockExecution, "execute", execute_and_notice)
    return post


def kinds(seen):
    return [each.what for each in seen]


@pytest.mark.parametrize(
    ("role", "expected"),
    [
        ("customs.officer", ["appointed"]),
        ("customs.system", ["appointed"]),
        ("terminal", ["appointed"]),
        ("auditor", []),
    ],
)
def test_whoever_can_speak_for_customs_is_listed(post, seen, role, expected):
    post.enrol("kz-kgd/new", role)
    assert kinds(seen) == expected


def test_a_yards_scale_is_not_listed(post, seen):
    lane(post, GATE, "load")
    assert seen == []


def test_an_added_key_is_told_from_a_replaced_one(post, seen):
    post.do("registry.rotate", KZ_REGISTRAR, KZ, {"key": c.key_of("first").cose_key})
    post.do(
        "registry.rotate", KZ_REGISTRAR, KZ, {"key": c.key_of("second").cose_key, "replaces": c.key_of("first").kid}
    )
    post.do("registry.revoke_all", KZ_REGISTRAR, KZ, {"reason": "stolen"})
    assert kinds(seen) == ["key_added", "registry.rotate", "registry.revoke_all"]


def test_a_restored_legal_basis_is_no_withdrawal():
    assert list(notices._of_statement(Mock(kind="registry.strike_basis", payload={"restore": True}))) == []


def test_a_lift_is_listed_only_on_a_movement(post, seen):
    post.do("declaration.note", KZ, post.declare(), lifting_note(KZ))
    assert seen == []


@pytest.mark.parametrize("contract", ["escort", "declaration"])
def test_a_retraction_is_listed_once_with_both_officers(post, seen, contract):
    NotedTruck(post, contract, "planned").retract()
    assert [each.signers for each in seen] == [(KZ, colleague(post))]


def test_a_dismissal_and_its_second_answer_are_listed_once_each(post, seen):
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 35))
    post.answer(KZ, mrn, "misread")
    post.do("note", KZ, mrn, {"kind": "remark", "note": "seen"})
    post.do("answer", colleague(post), mrn, {"findings": [1], "verdict": "misread", **WHY})
    assert kinds(seen) == ["dismissed", "misread", "second_answer"]  # the first is among the manual masses
    assert seen[1].about == ""
    assert seen[1].goods_g == grams(-10)


def test_a_confirmed_finding_is_no_correction(post, seen):
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 35))
    post.answer(KZ, mrn)
    assert seen == []


def answered(**fields):
    usual = {
        "number": 1,
        "answer_statement": b"first",
        "subject": "",
        "reason_code": "",
        "reason": "",
        "expected": None,
    }
    timeline = Mock(findings=[Mock(**usual | fields)], rulings=())
    timeline.supplement.additions.weather_gains = ()
    return timeline


def test_the_answers_to_an_alarm_are_listed_by_its_state():
    timeline = answered(kind="reported", seen="alarm of portal", verdict="misread", expected=0)
    second = Mock(kind="escort.answer", payload={"findings": [1], "verdict": "misread"})
    (notice,) = notices._of_corrections("MRN", timeline, second)
    assert notice.reason == f"alarm {alarm_state('misread')}"
    assert notices._of_correction("MRN", timeline.findings[0]).what == f"alarm_{alarm_state('misread')}"


def test_a_restated_mass_is_listed_even_if_no_officer_has_dismissed_it():
    timeline = answered(kind="mass", seen=5, verdict="confirmed", reason_code="data_error", answered_by=BY_RULE)
    (notice,) = notices._of_corrections("MRN", timeline, Mock(id=b"first"))
    assert notice.goods_g is None


def test_a_ruling_is_listed_at_its_second_signature(post, seen):
    post.rule(post.trip(post.declare(), "started"), "handed_over")
    assert kinds(seen) == ["handed_over"]
    assert not seen[0].lifts_breaches


@pytest.fixture
def record(post):
    return post.movement(post.trip(post.declare(), "started"))


def notices_of(post, *records, statement=None):
    """Write the records in turn, as one statement or one deadline would."""
    working = notices.NoticingWorkingSet(post.state)
    for each in records:
        working.put(movement_key(each.plan.mrn), each)
    return working.take_notices(statement, post.now_ms)


def with_timeline(record, **changes):
    return replace(record, timeline=replace(record.timeline, **changes))


def breached(record, flags=("breach",)):
    return with_timeline(record, breaches=(SimpleNamespace(kind="held", subject=""),), flags=flags)


def test_a_breach_is_listed_once_however_often_its_record_is_written(post, record):
    assert kinds(notices_of(post, breached(record), breached(record))) == ["held"]
    assert notices_of(post, breached(record, flags=())) == []


def test_a_breach_is_not_listed_again_for_another_record_that_is_named_like_its_movement(post, record):
    working = notices.NoticingWorkingSet(post.state)
    working.put(movement_key(record.plan.mrn), breached(record))
    assert kinds(working.take_notices(None, post.now_ms)) == ["held"]
    assert working.take_notices(Mock(kind="weather.declare", sub=record.plan.mrn), post.now_ms) == []


@pytest.mark.parametrize("is_lifted", [True, False])
def test_a_ruling_lifts_breaches_only_if_none_of_them_still_stands(post, record, is_lifted):
    earlier = notices._standing_breaches(breached(record))
    post.rule(record.plan.mrn, "handed_over")
    ruled = post.movement(record.plan.mrn)
    ruled = ruled if is_lifted else breached(ruled)
    (ruling,) = notices._of_movement(ruled, earlier, post.last_statement, 0)
    assert ruling.lifts_breaches == is_lifted
    assert list(notices._of_movement(ruled, earlier, None, 0)) == []


def test_a_movement_without_a_timeline_has_nothing_to_list(post, record):
    statement = Mock(kind="escort.resolve", sub=record.plan.mrn)
    assert notices_of(post, replace(record, timeline=None, state="disputed"), statement=statement) == []


def test_a_gain_by_the_weather_is_listed_with_its_statement(post, record):
    supplement = SimpleNamespace(additions=SimpleNamespace(weather_gains=[Mock(statement=post.last_statement.id)]))
    assert kinds(notices_of(post, with_timeline(record, supplement=supplement), statement=post.last_statement)) == [
        "weather"
    ]


def test_what_nobody_has_witnessed_is_listed_at_the_discharge(post, seen, monkeypatch):
    monkeypatch.setattr(notices, "unwitnessed_remarks", lambda _: [Mock(topic="unread", value="plate")])
    post.trip(post.declare(), "discharged")
    assert kinds(seen) == ["unread.plate"]


def test_a_deleted_row_is_no_change_of_a_key(post):
    working = notices.NoticingWorkingSet(post.state)
    working.put(last_change_key("log_key/kz-kgd"), None)
    assert working.take_notices(None, 0) == []


def test_a_recall_is_listed_from_its_opening_to_its_end(post, seen, record):
    mrn = record.plan.mrn
    post.do(
        "registry.note", KZ, GATE, {"kind": "legal", "record": f"registry/{GATE}", "sha256": bytes(32), "pending": True}
    )
    recall = post.last_statement.id
    for signer in (CN, KZ):
        post.do(
            "note", signer, mrn, {"kind": "reference", "record": f"escort/{mrn}", "sha256": recall, "pending": True}
        )
    post.do("note", KZ, mrn, {"kind": "inspection", "result": "findings", "settles": post.last_statement.id})
    post.do("registry.note", KZ, GATE, {"kind": "legal", "note": "done", "settles": recall})
    assert kinds(seen) == [
        "recall_opened",
        "crossing_recalled",
        "crossing_recalled",
        "crossing_adverse",
        "recall_closed",
    ]

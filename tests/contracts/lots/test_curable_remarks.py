"""Every remark that awaits somebody, or that somebody can end, has a task in a work queue."""

import pytest

from comity._contracts.catalogue import read_record
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.table import PENDING, TOPICS
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, DAY, GATE, KZ, WHY, MemoryPost, T
from tests.support.lots.lot import number
from tests.support.lots.mishaps import HEALTH
from tests.support.lots.objections import refuse, turn_back

SAMPLE = {"kind": "laboratory", "pending": True}
IMPORT = {"number": number(1)}
# These wait only in a proof of a journey, a document or a declaration: a trip is planned only after the release.
ELSEWHERE = {"journey", "document", "declaration"}


def declare_import(post, ucr, mrn=None, **fields):
    post.do("declaration.declare_import", CN_SYSTEM, ucr, IMPORT | fields)
    if mrn:
        post.do("declaration.assign_import", CN_SYSTEM, ucr, IMPORT | {"movements": [mrn]})


def dismiss(post, mrn):
    post.do("read", GATE, mrn, {"mass_g": 40 * T})
    post.answer(KZ, mrn, "misread")


def release_again(post, ucr, mrn):
    refuse(post, ucr, mrn, serial=2)
    declare_import(post, ucr, mrn)
    post.do("declaration.release_import", CN_SYSTEM, ucr, IMPORT)


def send(kind, who, payload, about="ucr"):
    return lambda post, **subjects: post.do(kind, who, subjects[about], payload)


def steps(*functions):
    def run(post, **subjects):
        for function in functions:
            function(post, **subjects)

    return run


def imported(post, ucr, mrn, **_):
    declare_import(post, ucr, mrn)


def unassigned(**fields):
    return lambda post, ucr, **_: declare_import(post, ucr, **fields)


# Each has its topic, the truck's stage, what happens, and an event of the task.
CASES = [
    ("movement", "sealed", steps(), "start"),
    ("movement", "started", send("incident", KZ, {"code": "customs_hold"}, "mrn"), "resume"),
    ("movement", "started", lambda post, **_: post.wait(2 * DAY), "resolve_overdue"),
    ("movement", "offered", send("refuse_handover", CN, HEALTH, "mrn"), "offer"),
    ("movement", "arrived", steps(), "unload"),
    ("finding", "started", send("read", GATE, {"vehicle": "KZ/999XYZ18"}, "mrn"), "answer"),
    ("dismissal", "started", lambda post, mrn, **_: dismiss(post, mrn), "answer"),
    (
        "proposal",
        "started",
        lambda post, mrn, **_: post.do("rule", KZ, mrn, {"result": "lost", "happened_ms": post.now_ms, **WHY}),
        "rule",
    ),
    ("note", "discharged", send("note", CN, SAMPLE, "mrn"), "note"),
    ("note", "discharged", send("declaration.note", CN, SAMPLE), "note"),
    ("note", "discharged", send("document.note", CN, SAMPLE, "document"), "note"),
    ("recognition", "sealed", send("declaration.suspend_recognition", CN, c.decision()), "resume_recognition"),
    ("request", "discharged", send("declaration.request_invalidation", AGRO, {"reason": "No sale."}), "invalidate"),
    ("import", "discharged", steps(imported, send("declaration.control_import", CN, IMPORT)), "release_import"),
    ("import", "discharged", lambda post, ucr, mrn, **_: release_again(post, ucr, mrn), "assign_import"),
    (
        "import_procedure",
        "discharged",
        steps(
            unassigned(procedure="refusal", figures={"goods": [{"hs": "100199", "mass_g": 30 * T}]}),
            send("declaration.release_import", CN, IMPORT),
        ),
        "cancel_import",
    ),
    (
        "unassigned_import",
        "discharged",
        steps(unassigned(), send("declaration.control_import", CN, IMPORT)),
        "assign_import",
    ),
    (
        "unassigned_import",
        "discharged",
        steps(unassigned(), send("declaration.cancel_import", CN, IMPORT | HEALTH)),
        "assign_import",
    ),
    (
        "objection",
        "started",
        lambda post, ucr, mrn, **_: (turn_back(post, ucr), post.on(mrn, "discharged")),
        "free_trucks",
    ),
]


def test_every_topic_that_can_wait_or_end_has_a_case():
    curable = {name for name, topic in TOPICS.items() if topic.curable or PENDING in topic.values.values()}

    assert curable - ELSEWHERE == {topic for topic, *_ in CASES}


@pytest.mark.parametrize(("topic", "stage", "happen", "event"), CASES, ids=[f"{each[0]}-{each[3]}" for each in CASES])
def test_it_has_a_task(topic, stage, happen, event):
    post = MemoryPost(phytosanitary="10")
    document, ucr = post.certificate(300), post.wheat(300)
    mrn = post.trip(ucr, stage)

    happen(post, ucr=ucr, mrn=mrn, document=document)

    remarks = summarise_in_state(post.movement(mrn), post.state).remarks
    keys = (("escort", mrn), ("declaration", ucr), ("document", document))
    records = ((name, read_record(name, post.state.get(f"{name}/{subject}"))[1]) for name, subject in keys)
    assert topic in [each.topic for each in remarks if each.stands or each.severity is PENDING]
    assert event in [each for name, record in records for task in post.tasks(name, record) for each in task.events]

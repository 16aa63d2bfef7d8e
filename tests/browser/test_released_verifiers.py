"""On records of `escort` 10 and `declaration` 6, both verifiers agree, and those of 0.11.0 are never more lenient."""

from functools import partial

import pytest

from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.certificates.form import NamedPost
from tests.support.contracts.customs import dismissed_shortage, second_answers
from tests.support.contracts.notes import FINDINGS, NotedTruck
from tests.support.harnesses.chained_post import found_without_rows
from tests.support.harnesses.memory_post import CN, CN_REGISTRAR, CN_SYSTEM, KZ, MACHINES, WHY, T
from tests.support.lots.lot import number
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import sources
from tests.support.releases.readers import released_reader

FIGURES = {"goods": [{"hs": MACHINES, "mass_g": 30 * T}]}


def retracted(contract, post):
    return NotedTruck(post, contract).retract().mrn


def half_retracted(contract, post):
    truck = NotedTruck(post, contract)
    truck.sign(KZ)
    return truck.mrn


def result_awaited_again(post):
    truck = NotedTruck(post, "escort").retract()
    awaited = truck.note({"kind": "laboratory", "pending": True})
    return truck.retract(truck.note(FINDINGS | {"settles": awaited})).mrn


def void_first_answer(post):
    mrn = dismissed_shortage(post)
    post.do("registry.revoke_all", CN_REGISTRAR, CN, {"reason": "bribed"})
    second_answers(post, mrn)
    return mrn


def released_loaded(tonnes, post):
    mrn = post.trip(post.declare(), "handed_over")
    if post.do("release_loaded", CN, mrn, post.weighed(mrn, tonnes)) == "held":
        post.answer(CN, mrn)
        post.do("release_loaded", CN, mrn, post.weighed(mrn, tonnes))
    return mrn


def imported(declared, event, decided, post):
    ucr = post.declare()
    mrn = post.trip(ucr, "discharged")
    post.do("declaration.declare_import", CN_SYSTEM, ucr, {"number": number(1), "figures": FIGURES, **declared})
    post.do(f"declaration.{event}_import", CN_SYSTEM, ucr, {"number": number(1), **decided})
    return mrn


# How a truck's record comes about, its verdict, and the verdict of 0.11.0.
TRUCKS = {
    "retracted on the movement": (partial(retracted, "escort"), "yes", "no"),
    "retracted on the declaration": (partial(retracted, "declaration"), "yes", "no"),
    "half retracted on the movement": (partial(half_retracted, "escort"), "no", "no"),
    "half retracted on the declaration": (partial(half_retracted, "declaration"), "no", "no"),
    "result awaited again": (result_awaited_again, "not_yet", "no"),
    "void first answer": (void_first_answer, "not_yet", "not_yet"),
    "released loaded": (partial(released_loaded, 45), "yes", "yes"),
    "released short": (partial(released_loaded, 40), "no", "no"),
    "destroyed": (partial(imported, {"procedure": "refusal"}, "release", {}), "no", "no"),
    "stored": (partial(imported, {"procedure": "storage"}, "release", {}), "yes", "yes"),
    "unknown procedure": (partial(imported, {"procedure": "unknown"}, "release", {}), "not_yet", "not_yet"),
    "refused": (partial(imported, {}, "cancel", {"refused": True, **WHY}), "no", "no"),
    "shared and refused": (partial(imported, {"shared": True}, "cancel", {"reason_code": "health"}), "no", "no"),
}
EARLIER_VERDICTS = {name: verdict for name, (_, _, verdict) in TRUCKS.items()}


@pytest.fixture(scope="module")
def cases():
    made = {}
    with pytest.MonkeyPatch.context() as monkeypatch:
        found_without_rows(monkeypatch)
        for name, (play, _, _) in TRUCKS.items():
            post = NamedPost()
            made[name] = Case(name, post.certificate(play(post)))
    return made


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return sources(RELEASES["0.11.0"], tmp_path_factory.mktemp("program"), "comity", "tests")


def test_both_verifiers_of_today_agree(cases, node, tmp_path):
    verdicts = {name: case.expected().assessment.in_order for name, case in cases.items()}
    assert verdicts == {name: verdict for name, (_, verdict, _) in TRUCKS.items()}
    assert_same_answers(cases.values(), run(node, cases.values(), tmp_path))


def test_the_earlier_command(cases, program):
    with released_reader(program) as call:
        verdicts = {name: call("verdict", case.file, case.policy, case.now_s) for name, case in cases.items()}
    assert verdicts == EARLIER_VERDICTS


def test_the_earlier_page(cases, program, node, tmp_path):
    reports = run(node, cases.values(), tmp_path, program / "tests/browser/run.mjs")
    assert all(report["holds"] for report in reports)
    assert [report["assessment"]["in_order"] for report in reports] == list(EARLIER_VERDICTS.values())

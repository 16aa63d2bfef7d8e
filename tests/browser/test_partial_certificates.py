"""Both verifiers count the bad news that a file proves of its truck, whichever whole records it lacks."""

from dataclasses import replace
from itertools import combinations

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.official_documents.write_offs import FINISHED_KEPT
from comity._contracts.proofs.certificate import parse_certificate
from tests.support.access.wheat import AGENCY, WheatPost
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.harnesses.chained_post import found_without_rows
from tests.support.harnesses.memory_post import CN
from tests.support.harnesses.signed_chain import POLICY


@pytest.fixture
def post(monkeypatch):
    found_without_rows(monkeypatch)
    return WheatPost()


@pytest.fixture
def assess_subsets(post, node, tmp_path_factory):
    def assess(mrn):
        """Return the assessment of a certificate with each subset of its documents and their lists."""
        folder = tmp_path_factory.mktemp("subsets")
        post.book.export(folder / "archive")
        whole = parse_certificate(certificate_of_archive(folder / "archive", POLICY, mrn))
        optional = [state for state in whole.states if state[0].startswith("document") and "producer" not in state[0]]
        cases = {}
        for count in range(len(optional) + 1):
            for omitted in combinations(optional, count):
                states = tuple(state for state in whole.states if state not in omitted)
                names = frozenset(state[0].partition("/")[2] for state in optional if state not in omitted)
                cases[names] = Case(str(sorted(names)), replace(whole, states=states).encode())
        assert_same_answers(list(cases.values()), run(node, list(cases.values()), folder))
        return {names: case.expected().assessment for names, case in cases.items()}

    return assess


def warnings(assessment):
    return [(each.value, each.subject) for each in assessment.remarks if each.topic == "document_warning"]


def test_a_withdrawn_certificate_counts_in_every_file_that_has_it(post, assess_subsets):
    ucr = post.export()
    health = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    post.withdraw(health)
    for names, assessment in assess_subsets(mrn).items():
        assert assessment.in_order == ("no" if health in names else "not_shown"), names


def test_an_inspection_that_found_pests_counts_in_every_file_that_has_it(post, assess_subsets):
    mrn = post.truck(post.export())
    result = {"method": "physical", "result": "inconclusive", "findings": [{"code": "pests"}]}
    inspection = post.paper("inspection", mrn=mrn, inspection=result)
    for names, assessment in assess_subsets(mrn).items():
        assert assessment.in_order == ("no" if inspection in names else "not_shown"), names


def test_a_suspension_that_a_missing_replacement_may_have_ended_is_only_a_warning(post, assess_subsets):
    ucr = post.export()
    first = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    post.do("document.suspend", AGENCY, first, {"reason": "misprint"})
    second = post.health_certificate(ucr, replaces=first)
    for names, assessment in assess_subsets(mrn).items():
        assert assessment.in_order == ("yes" if len(names) == 4 else "not_shown"), names
        assert warnings(assessment) == ([("stopped", first)] if first in names and second not in names else []), names


def test_findings_on_a_used_document_count_without_its_replacement(post, assess_subsets):
    ucr = post.export()
    first = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    post.do("document.note", CN, first, {"kind": "laboratory", "result": "findings", "note": "smut"})
    post.health_certificate(ucr, replaces=first)
    assessments = assess_subsets(mrn)
    assert assessments[frozenset((first, f"used/{mrn}"))].in_order == "no"
    assert warnings(assessments[frozenset((first,))]) == [("findings", first)]


def test_a_truck_that_the_record_no_longer_lists_gets_a_warning(post, assess_subsets):
    ucr = post.export(tonnes=3000)
    health = post.health_certificate(ucr)
    trucks = [post.truck(ucr) for _ in range(FINISHED_KEPT + 1)]
    post.withdraw(health)
    assessments = assess_subsets(trucks[0])
    alone = assessments[frozenset((health,))]
    assert (alone.in_order, warnings(alone)) == ("not_shown", [("stopped", health)])
    assert assessments[frozenset((health, f"used/{trucks[0]}"))].in_order == "no"

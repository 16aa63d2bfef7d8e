"""Oversized input is refused early and with its true cause, and findings are limited."""

from dataclasses import replace

from comity.api._messages import Message
from comity.api.formats._form_check import MAX_FORM_PROBLEMS, declaration_problems
from comity.api.formats.importing import MAX_REPORTED_FINDINGS
from comity.api.formats.report import Problem
from tests.api.formats.support import imported, wheat


def form_problems(**content):
    payload = imported(wheat()).payload
    return declaration_problems("declaration.lodge", "KZ-1", payload | {"content": payload["content"] | content})


def test_a_report_says_how_many_problems_it_leaves_out():
    problems = (Problem(Message("import.empty_file")),) * (MAX_REPORTED_FINDINGS + 7)
    report = replace(imported(wheat()), problems=problems).as_dict()
    assert (len(report["problems"]), report["omitted"]) == (MAX_REPORTED_FINDINGS, {"problems": 7})
    assert report["warnings"][-1].startswith("7 more problems")


def test_checking_a_form_stops_at_the_limit_of_problems():
    assert len(form_problems(goods=[{"quantities": [{}] * 8}] * 999)) == MAX_FORM_PROBLEMS

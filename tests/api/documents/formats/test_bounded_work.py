"""Oversized input is refused early and with its true cause, and findings are limited."""

from dataclasses import replace

import pytest

from comity._api.documents.formats import xml
from comity._api.documents.formats.draft_problems import MAX_FORM_PROBLEMS, content_problems
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import MAX_REPORTED_FINDINGS
from comity._api.documents.formats.report import Problem, Report
from comity._api.messages import Message
from tests.support.formats.r055 import imported, wheat


def form_problems(**content):
    payload = imported(wheat()).payload
    return content_problems("KZ-1", payload["content"] | content)


def test_a_report_says_how_many_problems_it_leaves_out():
    problems = (Problem(Message("import.empty_file")),) * (MAX_REPORTED_FINDINGS + 7)
    report = replace(imported(wheat()), problems=problems).as_dict()
    assert (len(report["problems"]), report["omitted"]) == (MAX_REPORTED_FINDINGS, {"problems": 7})
    assert report["warnings"][-1].startswith("7 more problems")


def test_checking_a_form_stops_at_the_limit_of_problems():
    assert (
        len(form_problems(goods=[{"hs": "100199", "description": "wheat", "quantities": [{}] * 8}] * 999))
        == MAX_FORM_PROBLEMS
    )


def test_a_form_with_too_many_items_is_told_the_true_limit():
    (problem,) = form_problems(goods=[{"hs": "100199", "description": "wheat"}] * 9990)
    assert "1 to 999" in problem.message


def test_a_deep_document_is_refused_by_our_limit_and_not_by_the_librarys():
    with pytest.raises(FormatError) as refused:
        xml.parse(b"<a>" * 3000 + b"</a>" * 3000, Report())
    assert refused.value.code == "too_deep"


def test_nothing_is_read_beyond_the_last_allowed_item():
    item = "<cacdo:GDGoodsItemDetails>"
    damaged_end = (item, "<cacdo:GDGoodsItemDetails/>" * 3499 + item + "<")
    with pytest.raises(FormatError, match="at most 999 items, got 3500"):
        imported(wheat(damaged_end))

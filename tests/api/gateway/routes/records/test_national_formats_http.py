"""`POST /v1/import` with national formats and goods lists."""

import pytest

from comity._api.gateway.models.records import ImportReport
from comity._api.protocol.problems import code_of
from tests.support.formats.r055 import EXAMPLE_UCR, GOODS_CSV, NUMBER, wheat
from tests.support.gateway.people import declaration, put_declaration

SIDES = {"home": "kz-kgd", "partner": "cn-gacc"}


async def post(running, data, media_type="application/xml", **query):
    headers = running.auth("kz-kgd/officer") | {"content-type": media_type}
    return await running.http.post("/v1/import", params=SIDES | query, content=data, headers=headers)


async def test_the_format_is_detected_and_the_report_has_the_documented_form(running):
    report = ImportReport.model_validate((await post(running, wheat())).json())
    assert (report.ready, report.format) == (True, "eaeu-r055"), report.problems
    assert {"consignee", "goods/0/value"} <= set(report.commercial)


async def test_a_registered_file_is_about_the_draft_that_was_lodged_before(running):
    assert (await post(running, wheat(NUMBER))).json()["subject"] != EXAMPLE_UCR
    put_declaration(running.ledger, declaration(EXAMPLE_UCR).amended(number=""))
    assert (await post(running, wheat(NUMBER))).json()["subject"] == EXAMPLE_UCR


async def test_a_goods_list_is_completed_by_the_query(running):
    given = ["consignor.name=A=B", "consignee.name=Дала", "dispatch_country=CN", "destination_country=KZ"]
    report = (await post(running, GOODS_CSV.encode(), "text/csv", set=given)).json()
    assert (report["ready"], report["payload"]["content"]["consignor"]) == (True, "A=B")


async def test_a_question_about_a_sheet_is_answered_by_the_query(running):
    sheet = b"Goods,HS code,T.G.W.\nKettle,851679,610\n"
    asked = ImportReport.model_validate((await post(running, sheet, "text/csv")).json())
    assert [each.answers for each in asked.questions[0].readings] == [{"mass_unit": "kg"}, {"mass_unit": "t"}]
    assert [each["meaning"] for each in asked.sheets[0]["columns"]] == ["description", "tariff_code", "gross_mass"]
    answered = ImportReport.model_validate((await post(running, sheet, "text/csv", answer="mass_unit=kg")).json())
    assert (answered.questions, answered.totals[3].declared) == ([], "610 kg")
    (layout,) = answered.layouts
    assert (layout.id, layout.answers["mass_unit"]) == (asked.layouts[0].id, "kg")
    saved = [f"saved.{key}={text}" for key, text in layout.answers.items()]
    again = ImportReport.model_validate((await post(running, sheet, "text/csv", answer=saved)).json())
    assert (again.questions, again.totals[3].declared) == ([], "610 kg")


@pytest.mark.parametrize(
    ("data", "query", "problem", "words"),
    [
        (b"%PDF-1.7", {}, "bad_document", "PDF"),
        (wheat(), {"set": "colour=red"}, "bad_request", "cannot set colour"),
        (wheat(), {"set": "colour"}, "bad_request", "FIELD=VALUE"),
        (wheat(), {"mapping": "["}, "bad_request", "is not TOML"),
    ],
    ids=["pdf", "unknown field", "no value", "bad mapping"],
)
async def test_a_wrong_file_or_option_is_named(running, data, query, problem, words):
    answer = (await post(running, data, "application/octet-stream", **query)).json()
    assert code_of(answer["type"]) == problem
    assert words in answer["detail"]


async def test_a_report_is_cut_short_and_keeps_the_fault_at_the_end(running):
    outer = "x" * 99
    unknown = f"<{outer}><{outer}>{'<a>1</a>' * 10_000}</{outer}></{outer}><casdo:DeclarationKindCode>"
    answer = await post(running, wheat(("<casdo:DeclarationKindCode>", unknown), ("8745.00", "dear")))
    report = ImportReport.model_validate(answer.json())
    assert len(answer.content) < 1 << 20
    assert len(report.elements) + report.omitted["elements"] == sum(report.fates.values()) > 10_000
    assert "dear" in [each.value for each in report.elements if each.fate == "fault"]


async def test_each_caller_gets_a_ucr_of_its_own_and_a_rivals_declaration_is_ignored(running):
    async def subject(who):
        headers = running.auth(who) | {"content-type": "application/xml"}
        return (await running.http.post("/v1/import", params=SIDES, content=wheat(), headers=headers)).json()["subject"]

    own = await subject("kz/declarant/astyk")
    put_declaration(running.ledger, declaration(EXAMPLE_UCR, "kz/declarant/other", "kz/declarant/astyk"))
    assert await subject("kz/declarant/astyk") == own
    assert own not in (EXAMPLE_UCR, await subject("kz/carrier/sary"))

"""National drafts at a gateway that has its authority's envelope key."""

import asyncio
import base64

from comity._api.gateway.models.records import ImporterProfile, NationalDraft
from tests.api.gateway.document_support import CARRIER, KZ, KZ_OFFICER, OTHER_DECLARANT, corridor, home, problem
from tests.support.commands import run_command
from tests.support.contracts.samples import wheat
from tests.support.formats.profiles import chinese_import
from tests.support.formats.r055 import content_of
from tests.support.formats.r055 import wheat as exported_wheat
from tests.support.gateway.people import UCR

__all__ = ["corridor", "home"]  # fixtures
DRAFT = f"/v1/declarations/{UCR}/draft?format=eaeu-r055"
CONSIGNEE = wheat()["consignee"]


async def draft(side, who, query=""):
    return NationalDraft.model_validate((await side.get(who, DRAFT + query)).json())


async def test_sealed_values_are_filled_in_for_an_officer_and_missing_for_the_carrier(corridor, home):
    await corridor.lodge(home)
    assert CONSIGNEE in (await draft(home, KZ_OFFICER)).draft
    closed = await draft(home, CARRIER, "&version=1.0.0")
    assert ("v1.0.0" in closed.draft, CONSIGNEE in closed.draft, "7200" in closed.draft) == (True, False, False)
    assert "GDGoodsShipmentDetails/ConsigneeDetails/SubjectName" in [each.element for each in closed.missing]
    log = (await home.get(KZ_OFFICER, "/v1/openings")).json()["openings"]
    assert [(each["by"], each["purpose"]) for each in log] == [(KZ_OFFICER, "export")]


async def test_a_stranger_or_a_wrong_request_opens_nothing(corridor, home):
    await corridor.lodge(home)
    assert problem(await home.get(OTHER_DECLARANT, DRAFT)) == (404, "not_found")
    for path in (f"{DRAFT}&version=9", DRAFT.replace("eaeu-r055", "tabular")):
        assert problem(await home.get(KZ_OFFICER, path)) == (400, "bad_request")
    assert (await home.get(KZ_OFFICER, "/v1/openings")).json()["openings"] == []


async def test_the_operators_code_tables_are_used(corridor, tmp_path):
    (tmp_path / "eaeu-transport-modes.csv").write_text("code,standard\n39,road\n", encoding="utf-8")
    async with corridor.gateway(KZ, code_tables=tmp_path) as side:
        await corridor.lodge(side)
        assert ">39</csdo:UnifiedTransportModeCode>" in (await draft(side, KZ_OFFICER)).draft


async def test_the_command_has_the_gateway_open_if_it_has_no_envelope_key(corridor, home, tmp_path):
    await corridor.lodge(home)
    for who, opened in ((KZ_OFFICER, True), (CARRIER, False)):
        (tmp_path / "caller.pem").write_bytes(corridor.people[who].to_pem())
        caller = ("--gateway", home.url, "--as", who, "--key", tmp_path / "caller.pem")
        result = await asyncio.to_thread(run_command, "export", "--format", "eaeu-r055", "--declaration", UCR, *caller)
        assert (result.exit_code, CONSIGNEE in result.stdout) == (0, opened), result.output
        assert ("give --envelope-key" in result.stderr) != opened


async def test_a_profile_is_made_and_used_only_by_those_who_see_the_parties(corridor, home):
    await corridor.lodge(home, content=content_of(exported_wheat()))

    async def post(who, path, **body):
        return await home.http.post(f"/v1/declarations/{UCR}/{path}", headers=home.auth(who), **body)

    filed = {"name": "filed.xml", "declaration": base64.b64encode(chinese_import()).decode()}
    profile = ImporterProfile.model_validate((await post(KZ_OFFICER, "profile", json=filed)).json()).profile
    path = "draft?format=cn-decmessage"
    completed = NationalDraft.model_validate((await post(KZ_OFFICER, path, content=profile)).json())
    assert (len(completed.missing), completed.filled[0].source) == (3, "importer.toml, line 5, taken from filed.xml")
    assert (await post(CARRIER, path, content=profile)).json()["filled"] == []
    assert problem(await post(CARRIER, "profile", json=filed)) == (400, "bad_document")
    assert problem(await post(KZ_OFFICER, "profile", json={"name": "a"})) == (400, "bad_request")
    assert problem(await post(KZ_OFFICER, path, content="[")) == (400, "bad_document")
    for each in (path, "profile"):
        assert problem(await post(OTHER_DECLARANT, each, json=filed)) == (404, "not_found")


async def test_the_commands_make_a_profile_and_complete_a_draft(corridor, home, tmp_path):
    await corridor.lodge(home, content=content_of(exported_wheat()))
    (tmp_path / "caller.pem").write_bytes(corridor.people[KZ_OFFICER].to_pem())
    (tmp_path / "filed.xml").write_bytes(chinese_import())
    source = ("--declaration", UCR, "--gateway", home.url, "--as", KZ_OFFICER, "--key", tmp_path / "caller.pem")
    profile = tmp_path / "flour.toml"
    made = await asyncio.to_thread(run_command, "profile", tmp_path / "filed.xml", "--out", profile, *source)
    assert (made.exit_code, made.stdout) == (0, f"{profile}: a profile for cn-decmessage; products: 1\n"), made.output
    result = await asyncio.to_thread(run_command, "export", "--format", "cn-decmessage", "--profile", profile, *source)
    assert "with 3 fields still to supply" in result.stderr
    assert "filled DecHead/TradeMode: 0110 (flour.toml, line 5, taken from filed.xml)" in result.stderr
    wrong = await asyncio.to_thread(run_command, "export", "--format", "eaeu-r055", "--profile", profile, *source)
    assert (wrong.exit_code, "expected a profile for eaeu-r055" in wrong.stderr) == (2, True)

"""National drafts at a gateway that has its authority's envelope key."""

import asyncio

from comity.api.gateway._models.records import NationalDraft
from tests.api.gateway.document_support import CARRIER, KZ, KZ_OFFICER, OTHER_DECLARANT, corridor, home, problem
from tests.api.people import UCR
from tests.contracts.declaration.v3.samples import wheat
from tests.nodes.cli_support import run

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
        result = await asyncio.to_thread(run, "export", "--format", "eaeu-r055", "--declaration", UCR, *caller)
        assert (result.exit_code, CONSIGNEE in result.stdout) == (0, opened), result.output
        assert ("give --envelope-key" in result.stderr) != opened

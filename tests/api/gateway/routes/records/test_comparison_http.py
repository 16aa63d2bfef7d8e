"""The gateway compares sealed values for its own customs only, and tells everyone else what was left out."""

import json

from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.documents.attachments.sealing import seal_content
from comity._api.documents.inbound.figures import seal_figures
from comity._api.gateway.routes.records.inbound import Comparison
from comity._contracts.declaration.private_fields import default_sealed_fields
from tests.support.access import story as s
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import import_figures, lodging, usd, wheat
from tests.support.harnesses.both_gateways import both_gateways

UCR, DECLARANT = c.make_ucr(7), s.FELLOW


async def test_both_services_see_a_sealed_difference_and_nobody_else_does(tmp_path):
    export = seal_content(UCR, wheat(), default_sealed_fields(wheat()), s.SEALED_TO)
    figures, envelope = seal_figures(UCR, import_figures(value=usd(650_000)), s.SEALED_TO)
    story = s.in_memory()
    story.say(
        ("declaration.lodge", DECLARANT, UCR, lodging(export.content)),
        ("declaration.register", "kz-kgd/system", UCR, {}),
        ("declaration.accept", "kz-kgd/system", UCR, {"number": c.make_kz_number(7)}),
        ("declaration.declare_import", "cn-gacc/system", UCR, {"number": c.make_cn_number(7), "figures": figures}),
    )
    async with both_gateways(story, tmp_path) as gateways:

        async def compared(side, who):
            answer = await gateways[side].ask("GET", f"/v1/declarations/{UCR}/comparison", gateways[side].token(who))
            assert answer.status == 200, answer
            return Comparison.model_validate(json.loads(answer.body))

        for side, gateway in gateways.items():
            officer = f"{side}/officer"
            before = await compared(side, officer)
            assert (before.result, [each.reason for each in before.not_compared]) == ("incomplete", ["sealed"] * 2)
            for each, event in ((export.envelope, "lodge"), (envelope, "declare_import")):
                path = f"/v1/attachments/{each.sha256.hex()}?statement={story.last(f'declaration.{event}', UCR).id_hex}"
                put = await gateway.ask("PUT", path, gateway.token(officer), each.encode(), ENVELOPE.media_type)
                assert put.status == 201, put
            after = await compared(side, officer)
            assert after.not_compared == []
            assert {(each.exported, each.imported) for each in after.differences} == {("7200.50", "6500.00")}
        for who in (DECLARANT, "kz/auditor", "cn-gacc/officer"):
            found = await compared("kz-kgd", who)
            assert (found.result, "6500" in found.model_dump_json()) == ("incomplete", False), who

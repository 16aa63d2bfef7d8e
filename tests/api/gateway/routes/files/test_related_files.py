"""A gateway names the files that an erasure leaves, because they belong to a related document."""

from comity._api.gateway.routes.files import related_files
from comity._contracts.official_documents.kinds import DEFAULT_KINDS
from tests.api.gateway import document_support
from tests.api.gateway.document_support import DECLARANT, KZ, KZ_OFFICER, problem
from tests.support.contracts.samples import wheat
from tests.support.gateway.people import UCR

corridor = document_support.corridor

CITED, HELD = "phytosanitary/KZ/PH-1", "origin/KZ/ST-1"


async def test_the_originals_of_cited_and_held_documents_are_named_until_they_are_erased(corridor, monkeypatch):
    monkeypatch.setattr(related_files.kinds, "document_kinds", lambda _: {each.name: each for each in DEFAULT_KINDS})
    monkeypatch.setattr(related_files, "load_document", lambda _, name: name if name == CITED else None)
    for number, name in enumerate((CITED, HELD)):
        corridor.record(KZ_OFFICER, "document.issue", name, {"attachments": [bytes([number]) * 32]})
    corridor.ledger.mentioned["participant", DECLARANT] = [f"document/{HELD}", f"declaration/{UCR}"]
    documents = [{"kind": "01207", "number": "ph/1", "certificate": "phytosanitary"}]

    async with corridor.gateway(KZ) as side:

        async def related(subject):
            answer = await side.get(KZ_OFFICER, f"/v1/attachments?about={subject}&related=true")
            return [each["about"] for each in answer.json()["attachments"]]

        await corridor.lodge(side, content=wheat() | {"documents": documents})
        assert (await related(UCR), await related(DECLARANT)) == ([CITED], [HELD])
        assert problem(await side.get(DECLARANT, f"/v1/attachments?about={UCR}&related=true")) == (404, "not_found")
        await side.erase(KZ_OFFICER, CITED)
        assert await related(UCR) == []

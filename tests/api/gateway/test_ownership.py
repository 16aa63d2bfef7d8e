"""Erasing one subject never destroys another's evidence, whatever hashes its statements name."""

import hashlib

import pytest

from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, KINDS, PHOTO, RECALL_LIST, TELEMETRY
from comity._api.documents.attachments.recall_list import RecallList
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from comity._contracts.kernel.recall_notes import opening_note
from tests.api.gateway.document_support import CN, CN_OFFICER, KZ_OFFICER, OTHER_DECLARANT, corridor, home, problem
from tests.support.contracts import large
from tests.support.gateway.people import MRNS, OTHER_UCR, UCR

__all__ = ["corridor", "home"]  # fixtures
GATE, TRUCK, OTHER_TRUCK = "kz/terminal/gate-1", "kz/truck/t-001", "kz/truck/t-002"
PICTURE, TRACK = b"\xff\xd8\xff the broken seal", encode_telemetry([Fix(1_000, 1, 2, 3)])
# For each kind of file, a statement about another subject that names a hash as one.
BORROWERS = {
    PHOTO: lambda digest: (OTHER_TRUCK, "escort.incident", MRNS[1], {"photo_sha256": digest}),
    TELEMETRY: lambda digest: (OTHER_TRUCK, "escort.position", MRNS[1], {"batch": {"sha256": digest}}),
    ENVELOPE: lambda digest: (
        OTHER_DECLARANT,
        "declaration.lodge",
        OTHER_UCR,
        {"content": {"envelope_sha256": digest}},
    ),
    GOODS: lambda digest: (
        OTHER_DECLARANT,
        "declaration.lodge",
        OTHER_UCR,
        {"content": {"goods_list": {"sha256": digest}}},
    ),
    DOCUMENT: lambda digest: (OTHER_DECLARANT, "declaration.attach", OTHER_UCR, {"attachments": [digest]}),
    RECALL_LIST: lambda digest: (
        KZ_OFFICER,
        "registry.note",
        OTHER_TRUCK,
        opening_note(OTHER_DECLARANT, "stolen", digest),
    ),
}


async def evidence(corridor, side):
    """Upload and name one file of every kind: three of a declaration, two of a movement, one of a participant."""
    files = dict((await corridor.lodge(side, content=large.content(count=100, chars=20))).files)
    for kind, who, data in ((PHOTO, GATE, PICTURE), (TELEMETRY, TRUCK, TRACK)):
        await side.put(who, kind, data)
        _, event, _, payload = BORROWERS[kind](hashlib.sha256(data).digest())
        corridor.record(who, event, MRNS[0], payload)
        files[kind] = data
    files[RECALL_LIST] = RecallList(OTHER_DECLARANT, "", 0, 1, [], [], False).encode()
    await side.put(KZ_OFFICER, RECALL_LIST, files[RECALL_LIST])
    recall = opening_note(OTHER_DECLARANT, "stolen", hashlib.sha256(files[RECALL_LIST]).digest())
    corridor.record(KZ_OFFICER, "registry.note", OTHER_DECLARANT, recall)
    assert set(files) == set(KINDS.values()), "add the new kind of attachment to this test"
    return files


@pytest.mark.parametrize("named_as", BORROWERS, ids=lambda kind: kind.name)
async def test_erasing_a_subject_that_borrowed_hashes_leaves_the_files(corridor, home, named_as):
    files = await evidence(corridor, home)
    borrowed = [corridor.record(*BORROWERS[named_as](hashlib.sha256(data).digest())) for data in files.values()]
    assert await home.erase(KZ_OFFICER, borrowed[0].sub) == []
    assert all(home.has(data) for data in files.values())
    # Nor does a borrowed hash keep the files from being erased with their own subject.
    assert await home.erase(KZ_OFFICER, UCR) + await home.erase(KZ_OFFICER, MRNS[0]) == [200] * 5
    assert await home.erase(KZ_OFFICER, OTHER_DECLARANT) == [200]
    assert not any(home.has(data) for data in files.values())


async def test_it_does_not_block_files_that_have_not_been_copied_yet(corridor, home):
    files = await evidence(corridor, home)
    for kind, data in files.items():
        corridor.record(*BORROWERS[kind](hashlib.sha256(data).digest()))
    async with corridor.gateway(CN) as partner:
        assert await partner.erase(CN_OFFICER, OTHER_UCR) + await partner.erase(CN_OFFICER, MRNS[1]) == []
        assert [(await partner.put(CN_OFFICER, kind, data)).status_code for kind, data in files.items()] == [201] * 6


async def test_erasing_a_gate_or_an_officer_leaves_what_they_uploaded_about_others(corridor, home):
    files = await evidence(corridor, home)
    unnamed = b"\xff\xd8\xff never named"
    await home.put(GATE, PHOTO, unnamed)
    assert await home.erase(KZ_OFFICER, GATE) == [200]
    assert (home.has(PICTURE), home.has(unnamed)) == (True, False)
    assert await home.erase(KZ_OFFICER, TRUCK) == [200], "a truck's track is about the truck"
    async with corridor.gateway(CN) as partner:
        for kind, data in files.items():
            await partner.put(CN_OFFICER, kind, data)
        assert await partner.erase(CN_OFFICER, CN_OFFICER) == []


async def test_nothing_is_listed_for_erasure_while_the_validators_cannot_say_whose_it_is(
    corridor, home, validators, clock
):
    await evidence(corridor, home)
    corridor.record(*BORROWERS[PHOTO](hashlib.sha256(PICTURE).digest()))
    validators[0].indexed = 1
    assert problem(await clock.advance_until(home.get(KZ_OFFICER, f"/v1/attachments?about={MRNS[1]}"))) == (
        503,
        "index_incomplete",
    )

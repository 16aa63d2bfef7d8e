"""A gateway plans an erasure, and then deletes and records it as one step, or reports exactly what went."""

import asyncio
import base64
import errno
import time
from unittest.mock import Mock

import pytest

from comity._api.documents.attachments.erasure import sign_done
from comity._api.documents.attachments.kinds import ENVELOPE, TELEMETRY
from comity._api.gateway.files.erasing import MAX_RECORDS
from comity._api.gateway.files.journals import pause
from comity._api.gateway.files.models import ErasurePlan, ErasureResult
from comity._api.protocol.problems import code_of
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from tests.support.gateway.attachments_http import DECLARANT, TRUCK, publish_keys, put, sealed, sha
from tests.support.gateway.erasures_http import OFFICER, OTHER_SIDE, asked, leave, people
from tests.support.gateway.holds_http import MRN, OTHER_MRN, kept, lifted, name, placed, say
from tests.support.gateway.people import UCR, declaration, movement, put_declaration, put_movement

__all__ = ["people"]  # a fixture
TRACKS = [encode_telemetry([Fix(1_000 * number, 1, 2, 3)]) for number in (1, 2, 3)]
LATER = encode_telemetry([Fix(9_000, 1, 2, 3)])


@pytest.fixture
async def trip(people):
    """A gateway with three tracks of one movement."""
    put_movement(people.ledger, movement(MRN))
    people.ledger.mentioned["participant", TRUCK] = [f"escort/{MRN}"]
    for track in TRACKS:
        await upload(people, MRN, track)
    return people


async def upload(running, mrn, track):
    assert (await put(running, TRUCK, track)).status_code == 201
    name(running, mrn, track)


async def plan_of(running, subject=MRN):
    response = await running.http.get("/v1/erasures/plan", params={"about": subject}, headers=running.auth(OFFICER))
    assert response.status_code == 200, response.text
    return ErasurePlan.model_validate(response.json())


def signed(running, hashes, subject=MRN, who=OFFICER):
    scope = {"iss": who, "subject": subject, "authority": "kz-kgd", "now_s": int(time.time())}
    return [each.raw for each in sign_done(running.people[who], erased=[*map(bytes.fromhex, hashes)], **scope)]


async def signed_plan(running, subject=MRN):
    return signed(running, [each.sha256 for each in (await plan_of(running, subject)).files], subject)


async def send(running, statements, who=OFFICER):
    body = {"statements": [base64.b64encode(each).decode() for each in statements]}
    return await running.http.post("/v1/erasures/carry-out", json=body, headers=running.auth(who))


async def carry_out(running, statements):
    response = await send(running, statements)
    assert response.status_code == 200, response.text
    return ErasureResult.model_validate(response.json())


def gone(running):
    return {sha(track) for track, is_kept in zip(TRACKS, kept(running, *TRACKS), strict=True) if not is_kept}


def before_second_deletion(running, monkeypatch, action):
    store, calls = running.gateway.attaching.store, []

    def delete(*arguments, delete=store.delete, **options):
        calls.append(arguments)
        if len(calls) == 2:
            action()
        return delete(*arguments, **options)

    monkeypatch.setattr(store, "delete", delete)


async def test_one_request_deletes_the_files_and_closes_the_open_request(trip):
    await leave(trip, OTHER_SIDE, asked(trip, OTHER_SIDE))

    result = await carry_out(trip, await signed_plan(trip))

    assert result.state == "erased"
    assert set(result.deleted) == gone(trip) == set(map(sha, TRACKS))
    assert trip.gateway.erasing.open_requests() == 0
    assert (await plan_of(trip)).recorded == result.recorded != []


async def test_a_new_request_needs_a_new_record(trip):
    await carry_out(trip, await signed_plan(trip))
    await leave(trip, OTHER_SIDE, asked(trip, OTHER_SIDE))

    assert (await plan_of(trip)).recorded == []


async def test_a_repeated_request_succeeds_and_leaves_later_files(trip):
    statements = await signed_plan(trip)
    first = await carry_out(trip, statements)
    await upload(trip, MRN, LATER)

    second = await carry_out(trip, statements)

    assert (second.state, second.recorded, set(second.deleted)) == ("erased", first.recorded, set(first.deleted))
    assert kept(trip, LATER) == [True]


async def test_the_plan_of_a_participant_has_only_its_own_declarations(people):
    publish_keys(people)
    put_declaration(people.ledger, declaration(UCR, DECLARANT))
    put_declaration(people.ledger, declaration("KZ26-OTHER", "kz/declarant/other"))
    people.ledger.mentioned["participant", DECLARANT] = [f"declaration/{UCR}", "declaration/KZ26-OTHER"]
    await put(people, DECLARANT, envelope := sealed(), ENVELOPE.media_type)

    plan = await plan_of(people, DECLARANT)

    assert plan.subjects == [UCR, DECLARANT]
    assert [(each.sha256, each.about) for each in plan.files] == [(sha(envelope), UCR)]


async def test_a_subject_is_known_by_its_record_or_a_request(trip):
    await leave(trip, OTHER_SIDE, asked(trip, OTHER_SIDE, subject="KZ26-ASKED"))

    known = [(await plan_of(trip, each)).known for each in (MRN, OFFICER, "KZ26-ASKED", MRN.lower())]

    assert known == [True, True, True, False]


async def test_the_plan_has_each_hold_that_covers_a_file_and_no_other(trip):
    put_movement(trip.ledger, movement(OTHER_MRN))
    for subject in (TRUCK, MRN, MRN, OTHER_MRN):
        assert await say(trip, OFFICER, placed(trip, subject)) == (200, "")

    assert [each.subject for each in (await plan_of(trip)).holds] == [TRUCK, MRN, MRN]


async def test_a_hold_on_one_of_a_participants_movements_keeps_all_its_files(trip):
    put_movement(trip.ledger, movement(OTHER_MRN))
    trip.ledger.mentioned["participant", TRUCK].append(f"escort/{OTHER_MRN}")
    await upload(trip, OTHER_MRN, LATER)
    statements = await signed_plan(trip, TRUCK)
    await say(trip, OFFICER, placed(trip, OTHER_MRN))

    result = await carry_out(trip, statements)

    assert (result.state, result.deleted, result.recorded) == ("held", [], [])
    assert [each.subject for each in result.holds] == [OTHER_MRN]
    assert kept(trip, *TRACKS, LATER) == [True] * 4


async def test_a_hold_during_the_deletion_keeps_the_rest_until_it_is_lifted(trip, monkeypatch):
    statements, hold, loop = await signed_plan(trip), placed(trip), asyncio.get_running_loop()
    before_second_deletion(
        trip, monkeypatch, lambda: asyncio.run_coroutine_threadsafe(say(trip, OFFICER, hold), loop).result()
    )

    result = await carry_out(trip, statements)

    assert (result.state, result.in_doubt, result.recorded) == ("held", [], [])
    assert set(result.deleted) == gone(trip)
    assert len(result.deleted) == 1
    await say(trip, OFFICER, lifted(trip, hold))
    assert (await carry_out(trip, statements)).state == "erased"


async def test_a_disk_error_reports_what_went_and_the_same_request_finishes(trip, monkeypatch):
    def fail():
        raise OSError(errno.EIO, "Input/output error")

    statements = await signed_plan(trip)
    before_second_deletion(trip, monkeypatch, fail)

    result = await carry_out(trip, statements)

    assert (result.state, len(result.in_doubt), result.recorded) == ("interrupted", 1, [])
    assert "Input/output error" in result.reason
    assert set(result.deleted) == gone(trip)
    assert len(result.deleted) == 1
    finished = await carry_out(trip, statements)
    assert (finished.state, len(finished.deleted), len(finished.recorded)) == ("erased", 3, 1)


async def test_nothing_is_deleted_if_a_file_has_arrived_since_the_plan(trip):
    statements = await signed_plan(trip)
    await upload(trip, MRN, LATER)

    assert (await carry_out(trip, statements)).state == "changed"
    assert gone(trip) == set()


async def test_a_record_cannot_delete_the_file_of_another_subject(trip):
    await upload(trip, OTHER_MRN, LATER)

    result = await carry_out(trip, signed(trip, map(sha, [*TRACKS, LATER])))

    assert result.state == "changed"
    assert kept(trip, *TRACKS, LATER) == [True] * 4


async def test_a_record_may_have_several_statements(trip):
    result = await carry_out(trip, [raw for track in TRACKS for raw in signed(trip, [sha(track)])])

    assert (result.state, len(result.recorded), len(gone(trip))) == ("erased", 3, 3)


async def test_a_paused_gateway_deletes_nothing(trip):
    statements = await signed_plan(trip)
    pause(trip.gateway.attaching.store._index._database)

    assert (await send(trip, statements)).status_code == 503
    assert gone(trip) == set()


async def test_only_this_authoritys_own_record_of_one_subject_deletes(trip):
    hashes, whole = list(map(sha, TRACKS)), await signed_plan(trip)
    for who, statements, expected in (
        (OTHER_SIDE, signed(trip, hashes, who=OTHER_SIDE), "not_found"),
        (OFFICER, signed(trip, hashes, who=OTHER_SIDE), "bad_erasure"),
        (OFFICER, [asked(trip, OFFICER)], "bad_erasure"),
        (OFFICER, whole + signed(trip, [], OTHER_MRN), "bad_erasure"),
        (OFFICER, [*whole, b"no statement"], "bad_erasure"),
        (OFFICER, [], "bad_request"),
        (OFFICER, whole * (MAX_RECORDS + 1), "bad_request"),
    ):
        assert code_of((await send(trip, statements, who)).json()["type"]) == expected
    assert gone(trip) == set()


async def test_the_next_run_records_the_files_of_an_interrupted_one_that_no_statement_names(people, monkeypatch):
    for track in TRACKS:
        assert (await put(people, TRUCK, track)).status_code == 201
    before_second_deletion(people, monkeypatch, Mock(side_effect=OSError(errno.EIO, "I/O error")))
    assert (await carry_out(people, await signed_plan(people, TRUCK))).state == "interrupted"

    result = await carry_out(people, await signed_plan(people, TRUCK))

    assert (result.state, set(result.deleted)) == ("erased", set(map(sha, TRACKS)))
    assert (await plan_of(people, TRUCK)).recorded == result.recorded


async def upload_part(running):
    headers = {**running.auth(TRUCK), "content-type": TELEMETRY.media_type}
    where = {"offset": 0, "size_bytes": len(LATER)}
    path = f"/v1/attachments/{sha(LATER)}/parts"
    return (await running.http.put(path, params=where, content=LATER[:-1], headers=headers)).status_code


def has_parts(running):
    return any((running.gateway.attaching.store._limits.directory / "uploading").iterdir())


async def test_an_unfinished_upload_is_erased_too(trip):
    name(trip, MRN, LATER)
    await upload_part(trip)
    assert has_parts(trip)

    await carry_out(trip, await signed_plan(trip))

    assert await upload_part(trip) == 410
    assert not has_parts(trip)


async def test_the_next_run_erases_the_unfinished_upload_of_a_file_whose_deletion_was_interrupted(people, monkeypatch):
    name(people, MRN, LATER)
    await upload_part(people)
    with monkeypatch.context() as outage:
        outage.setattr(people.gateway.attaching.store._blobs, "purge", Mock(side_effect=OSError(errno.EIO, "I/O")))
        assert (await carry_out(people, await signed_plan(people))).state == "interrupted"

    assert (await carry_out(people, await signed_plan(people))).state == "erased"
    assert not has_parts(people)


@pytest.mark.parametrize(("subject", "is_kept"), [(TRUCK, False), (DECLARANT, True)])
async def test_an_unfinished_upload_that_no_statement_names_is_erased_with_its_sender(trip, subject, is_kept):
    await upload_part(trip)

    assert (await carry_out(trip, await signed_plan(trip, subject))).state == "erased"
    assert has_parts(trip) == is_kept

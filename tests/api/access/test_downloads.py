"""A long download ends when its caller loses its rights, and says what it lacks."""

import io
import zipfile
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from comity._api.gateway.routes import downloads
from comity._api.gateway.routes.proofs import bundles
from comity._api.protocol.problems import Problem
from tests.support.access import outsiders
from tests.support.access import story as s
from tests.support.access.table import leave
from tests.support.harnesses.both_gateways import both_gateways

OFFICER = "kz-kgd/officer"
CHANGES = {
    "nothing": None,
    "revocation": ("registry.revoke_all", {"reason": "stolen"}),
    "another role": ("registry.change_roles", {"roles": ["declarant"], "reason": "has left"}),
}


async def download(tmp_path, path, change):
    """Return the messages of an answer, during whose first part the officer's record changes."""
    story = s.in_memory()
    outsiders.extend(story)
    async with both_gateways(story, tmp_path) as gateways:
        await leave(gateways, story)
        probe = gateways["kz-kgd"]
        gateway, app = probe.gateway, probe.app
        gateway.shown_recheck_s = 0.0
        if change:
            story.say((change[0], "kz-kgd/registrar", OFFICER, change[1]))
        changed = {f"registry/{OFFICER}": story.book.state.get(f"registry/{OFFICER}")}
        records, messages = gateway.access._records, []

        async def records_after_change(keys):
            found = await records(keys)
            return found | {key: raw for key, raw in changed.items() if key in found}

        async def watching(scope, receive, send):
            async def watch(message):
                messages.append(message)
                if message.get("body"):
                    gateway.access._records = records_after_change
                await send(message)

            await app(scope, receive, watch)

        probe.app = watching
        await probe.ask("GET", path(story), probe.token(OFFICER))
        assert gateway.attaching._downloading.total() == 0
    return messages[1:]


def document(story):
    return (
        f"/v1/declarations/{s.UCR}/documents/{story.last('declaration.attach', s.UCR).payload['attachments'][0].hex()}"
    )


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize(
    "path",
    [lambda _: "/v1/certificates", lambda _: "/v1/archive", document],
    ids=["certificates", "archive", "document"],
)
async def test_a_download_breaks_off_after_a_change_of_its_callers_rights(tmp_path, monkeypatch, path, change):
    monkeypatch.setattr(downloads, "_CHUNK_BYTES", 4)

    parts = await download(tmp_path, path, CHANGES[change])

    is_complete = not parts[-1].get("more_body")
    assert is_complete is (change == "nothing")
    assert (len(parts) == 1) is (change != "nothing")


async def test_a_trip_that_lacks_only_its_pdf_is_not_called_missing(tmp_path, monkeypatch):
    monkeypatch.setattr(bundles, "render_pdf", AsyncMock(side_effect=Problem("not_printed", "no font")))
    async with both_gateways(s.in_memory(), tmp_path) as gateways:
        probe = gateways["kz-kgd"]
        probe.gateway.config = replace(probe.gateway.config, policy=tmp_path / "network.policy")
        answer = await probe.ask("GET", f"/v1/certificates?pdf=true&mrn={s.MRN}", probe.token(OFFICER))

    bundle = zipfile.ZipFile(io.BytesIO(answer.body))
    assert bundle.namelist() == [f"{s.MRN}.crossing", "missing-pdfs.txt"]
    assert bundle.read("missing-pdfs.txt").decode() == f"{s.MRN}: no font\n"


async def test_of_a_backup_only_the_files_of_states_are_served(tmp_path):
    async with both_gateways(s.in_memory(), tmp_path) as gateways:
        probe = gateways["kz-kgd"]
        (tmp_path / "archive.states" / "notes.txt").write_text("private")

        async def ask(name):
            return await probe.ask("GET", f"/v1/states/{name}", probe.token(OFFICER))

        assert (await ask("states?offset=6")).body == b"record"
        assert (await ask("states?offset=12")).body == b""
        assert (await ask("notes.txt")).status == 404
        assert (await ask("000000000001.state")).status == 404

"""Officers work while administrators dump, load, fail over, copy, back up and restore the shared storage.

The model knows only what the gateways have acknowledged. It uses no command or option that release 0.4.0 lacks.
"""

import asyncio
import hashlib
import os
import random
import time
from collections import Counter
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from comity._api.documents.attachments.documents import seal_document
from comity._api.documents.attachments.holds import sign_hold, sign_lift
from comity._api.documents.attachments.kinds import DOCUMENT, PHOTO
from comity._api.gateway.files.storage.s3 import S3BlobStore
from comity._api.gateway.files.transfer import backup, move_in
from comity._nodes.config import load_gateway_config
from comity._nodes.setup.doctor import gateway as doctor
from comity._nodes.setup.doctor import shared_storage as checks
from tests.api.gateway.document_support import DECLARANT, INVOICE, KZ, KZ_OFFICER, PUBLIC_KEYS, corridor, sha
from tests.api.gateway.storage.administration_support import RESET_SEQUENCES, cluster
from tests.api.gateway.storage.seaweed_support import STORAGE
from tests.support.commands import run_command
from tests.support.waiting import PATIENCE_S

__all__ = ["cluster", "corridor"]  # fixtures
GATE = "kz/terminal/gate-1"
SUBJECTS = (GATE, "26KZBKT/000201", "26KZBKT/000202")
# The files' hashes begin with one of these, so that no command lists the bucket 256 times.
FEW_BYTES = (0, 1, 2)
WORK = {"upload": 5, "hold": 3, "lift": 3, "erase": 6, "upload_erased": 1}
# In each round these come in a random order. The first of a pair prepares the second.
ADMINISTRATION = [
    ("dump", "load_dump"),
    ("start_standby", "promote"),
    ("copy_database", "confirm"),
    ("reset_sequences", "confirm"),
    ("back_up", "lose_a_file"),
    ("drill", "restore"),
]
pytestmark = pytest.mark.on_disk


async def eventually_listed(side, subject):
    deadline_s = time.monotonic() + PATIENCE_S
    while (response := await side.get(KZ_OFFICER, f"/v1/attachments?about={subject}")).status_code == 503:
        assert time.monotonic() < deadline_s, response.text
        await asyncio.sleep(0.2)
    return response


class Day:
    def __init__(self, seed, corridor, cluster, seaweed, configs):
        self.rng, self.corridor, self.cluster, self.seaweed, self.configs = (
            random.Random(seed),
            corridor,
            cluster,
            seaweed,
            configs,
        )
        self.bucket = load_gateway_config(configs["live"]).attachments.shared.bucket
        self.sides, self.seen = {}, Counter()
        self.kept, self.erased, self.saved = {}, {}, set()  # the first two map a file to its subject
        self.holds = {subject: [] for subject in SUBJECTS}

    def any_side(self):
        return self.sides[self.rng.choice(sorted(self.sides))]

    async def comity(self, *words, config="live"):
        return await asyncio.to_thread(run_command, "backup", *words, "--config", self.configs[config])

    async def put(self, side, subject, data):
        return await side.put(*((GATE, PHOTO) if subject == GATE else (DECLARANT, DOCUMENT)), data)

    async def say(self, sign, subject, **more):
        said = {"iss": KZ_OFFICER, "subject": subject, "authority": KZ, "now_s": int(time.time())}
        statement = sign(self.corridor.people[KZ_OFFICER], reason=f"order {self.rng.random()}", **said, **more)
        side = self.any_side()
        headers = side.auth(KZ_OFFICER) | {"content-type": "application/cose"}
        response = await side.http.post("/v1/holds", content=statement.raw, headers=headers)
        return statement.id if response.is_success else None

    async def upload(self, subject=None, side=None):
        subject = subject or self.rng.choice(SUBJECTS)
        while True:
            is_photo = subject == GATE
            data = (
                b"\xff\xd8\xff" + self.rng.randbytes(9)
                if is_photo
                else seal_document(subject, INVOICE, PUBLIC_KEYS).raw
            )
            if hashlib.sha256(data).digest()[0] in FEW_BYTES:
                break
        if (await self.put(side or self.any_side(), subject, data)).is_success:
            self.kept[data] = subject
        return data

    @asynccontextmanager
    async def upload_is_found_after(self):
        """An erasure must find a file that is newer than the database."""
        side, subject = self.sides["one"], SUBJECTS[1]
        data = await self.upload(subject, side)
        yield
        response = await eventually_listed(side, subject)
        assert data not in self.kept or sha(data) in response.text, "an erasure would overlook a file"

    async def hold(self):
        subject = self.rng.choice(SUBJECTS)
        if (placed := await self.say(sign_hold, subject)) is not None:
            self.holds[subject].append(placed)
            self.seen["held"] += 1

    async def lift(self):
        if held := [subject for subject in SUBJECTS if self.holds[subject]]:
            subject = self.rng.choice(held)
            if await self.say(sign_lift, subject, lifts=self.holds[subject]) is not None:
                self.holds[subject] = []
                self.seen["lifted"] += 1

    async def erase(self, data=None, side=None):
        if not self.kept:
            return None
        data, side = data or self.rng.choice(list(self.kept)), side or self.any_side()
        response = await side.http.delete(f"/v1/attachments/{sha(data)}?absent=true", headers=side.auth(KZ_OFFICER))
        if self.holds[self.kept[data]]:
            assert not response.is_success, "a held file was erased"
            self.seen["refused"] += 1
        elif response.is_success:
            assert not self.is_in_bucket(data), "an erased file is still stored"
            self.erased[data] = self.kept.pop(data)
            self.seen["erased"] += 1
        return response.status_code

    async def upload_erased(self):
        if self.erased:
            data = self.rng.choice(list(self.erased))
            await self.put(self.any_side(), self.erased[data], data)

    async def dump(self):
        self.last_dump = await asyncio.to_thread(self.cluster.dump)

    async def load_dump(self):
        async with self.upload_is_found_after():
            await asyncio.to_thread(self.cluster.load, self.last_dump)

    async def copy_database(self):
        await asyncio.to_thread(lambda: self.cluster.load(self.cluster.dump(), "copy"))

    async def reset_sequences(self):
        await asyncio.to_thread(self.cluster.execute, RESET_SEQUENCES)

    async def start_standby(self):
        await asyncio.to_thread(self.cluster.start_standby)

    async def promote(self):
        async with self.upload_is_found_after():
            await asyncio.to_thread(self.cluster.fail_over)

    async def confirm(self):
        """The operator confirms without looking, and leaves the copy running."""
        for config in ("live", "copy"):
            await self.comity("confirm", "--keep-missing", config=config)

    async def back_up(self):
        if (await self.comity("attachments", "saved")).exit_code == 2:
            await self.restore()
            await self.comity("attachments", "saved")

    async def restore(self):
        result = await self.comity("restore", "saved", "--accept-loss")
        assert result.exit_code == 0, result.output
        if "backup confirm" in result.output:
            assert await self.erase(side=self.sides["one"]) != 200, "a file was erased before the confirmation"
        await self.confirm()

    async def lose_a_file(self):
        if saved := [data for data in self.kept if data in self.saved]:
            self.seaweed.client.delete_object(Bucket=self.bucket.name, Key=self.key(self.rng.choice(saved)))
        await self.comity("attachments", "saved")
        await self.restore()

    async def drill(self):
        """Somebody restores into another prefix, and forgets to change the database."""
        await self.comity("restore", "saved", config="drill")

    def is_in_backup(self, data):
        return Path("saved", sha(data)[:2], sha(data)).exists()

    def key(self, data):
        return f"{self.bucket.prefix}{sha(data)[:2]}/{sha(data)}"

    def is_in_bucket(self, data):
        return bool(self.seaweed.client.list_objects_v2(Bucket=self.bucket.name, Prefix=self.key(data)).get("Contents"))

    async def check(self):
        listed = self.seaweed.client.list_objects_v2(Bucket=self.bucket.name, Prefix=f"{self.bucket.prefix}0")
        stored = {each["Key"] for each in listed.get("Contents", ())}
        in_backup = {data for data in self.kept if self.is_in_backup(data)}
        held = {data for data, subject in self.kept.items() if self.holds[subject]}
        assert all(self.key(data) in stored for data in held), "a held file has left the bucket"
        assert held & self.saved <= in_backup, "a held file has left the backup"
        self.saved = in_backup
        for data in [each for each in self.erased if self.key(each) in stored]:
            assert await asyncio.to_thread(self.is_reported), "an erasure was undone without a report"
            del self.erased[data]

    def is_reported(self):
        limits = (load_gateway_config(self.configs[name]).attachments for name in ("live", "copy"))
        return any(found.verdict == "failed" for each in limits for found in doctor._check_storage(each, KZ))

    async def step(self, name):
        print(name, end=" ")  # noqa: T201
        await getattr(self, name)()
        await self.check()

    async def work(self, steps):
        for name in self.rng.choices(list(WORK), list(WORK.values()), k=steps):
            await self.step(name)


@pytest.fixture
def configs(tmp_path, monkeypatch, shared, cluster):
    monkeypatch.chdir(tmp_path)
    for module in (move_in, backup, checks):
        monkeypatch.setattr(module, "FIRST_BYTES", FEW_BYTES)
    real = S3BlobStore.hashes
    monkeypatch.setattr(S3BlobStore, "hashes", lambda self, byte: real(self, byte) if byte in FEW_BYTES else iter(()))
    run_command("network", "init", "border", "--validators", "1", status=0)
    first = Path("border/gateways/kz-kgd-gateway-1/gateway.toml")
    first.with_name("bucket.secret").write_text(shared.bucket.secret_key)
    live = first.read_text() + STORAGE.format(shared).replace(shared.database, cluster.address())
    texts = {
        "live": live,
        "copy": live.replace(cluster.address(), cluster.address("copy")),
        "drill": live.replace(shared.bucket.prefix, f"drill-{shared.bucket.prefix}"),
    }
    for name, text in texts.items():
        first.with_name(f"{name}.toml").write_text(text)
    return {name: first.with_name(f"{name}.toml") for name in texts}


@pytest.mark.parametrize("seed", [int(each) for each in os.environ.get("COMITY_SEEDS", "2").split()])
async def test_no_held_file_is_lost_and_no_erasure_is_undone_in_silence(seed, corridor, cluster, seaweed, configs):
    def gateway(name, config):
        return corridor.gateway(
            KZ, name=name, limits={"shared": load_gateway_config(configs[config]).attachments.shared}
        )

    day = Day(seed, corridor, cluster, seaweed, configs)
    async with gateway("one", "live") as one, gateway("two", "live") as two:
        day.sides = {"one": one, "two": two}
        for subject in SUBJECTS * 2:
            await day.upload(subject)
        await day.back_up()
        await day.copy_database()
        async with gateway("stray", "copy") as stray:
            for before, after in day.rng.sample(ADMINISTRATION, len(ADMINISTRATION)):
                if before == "copy_database":
                    day.sides["stray"] = stray
                for name in (before, after):
                    await day.step(name)
                    await day.work(7)
                await day.step("confirm")
                await day.work(4)
        del day.sides["stray"]

        # Afterwards the gateways know exactly the acknowledged holds, serve what these cover, and erase the rest.
        await day.step("restore")
        listed = (await one.get(KZ_OFFICER, "/v1/holds?limit=100")).json()["holds"]
        standing = {each.hex() for ids in day.holds.values() for each in ids}
        assert {each["id"] for each in listed if each["stands"]} == standing
        for data, subject in list(day.kept.items()):
            assert await day.erase(data, two) == (409 if day.holds[subject] else 200)
        for data in day.kept:
            assert (await one.get(KZ_OFFICER, f"/v1/attachments/{sha(data)}")).content == data
        await day.step("back_up")
    assert min(day.seen[each] for each in ("held", "lifted", "erased", "refused")) >= 2, day.seen

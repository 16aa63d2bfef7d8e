"""A faulty scale, a stolen lane key and a corrupt officer, as both customs, a carrier, a bank and an auditor see it."""

import asyncio
import csv
import json
from contextlib import suppress
from types import SimpleNamespace

import pytest

from comity._api.client.errors import NotFound
from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.reader import read_bundle
from comity._ledger.errors import Malformed
from comity._ledger.statement import parse_statement
from tests.support.commands import run_command
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ, KZ_REGISTRAR, STEPPE
from tests.support.nodes.live_border import LiveBorder, production_network
from tests.support.waiting import until

pytestmark = pytest.mark.processes
SCALE = "kz/weighbridge/bakhty"
CORRUPT = "kz-kgd/officer-2"
PLATE = "KZ/778ABC18"


def model(statements, signer, kid):
    """Return the crossings that relied on a signer, from the statements alone. This story amends no plan."""
    signed = {}
    relying = set()
    for statement in statements:
        if statement.iss == signer and statement.kid.hex().startswith(kid):
            signed[statement.sub] = statement.kind
        if statement.kind == "escort.plan" and statement.payload["vehicle"] in signed:
            relying.add(statement.sub)
    plans = (each for each in statements if each.kind == "escort.plan")
    return relying | {plan.sub for plan in plans if signed.keys() & {plan.sub, *plan.payload["declarations"]}}


def mrns(listed):
    return {row["mrn"] for row in listed["crossings"]}


class Story:
    def __init__(self, folder, *network):
        self.folder = folder
        self.border = border = LiveBorder(*network)
        self.trust = ("--policy", border.trust["kz"])
        (folder / "officer.key").touch(0o600)
        (folder / "officer.key").write_bytes(border.keys[KZ].to_pem())
        self.login = ("--gateway", border.urls["kz"], "--as", KZ, "--key", folder / "officer.key")
        border.enrol(SCALE, "terminal")
        border.enrol(CORRUPT, "customs.officer")
        self.innocent = self.cross({}, vehicle=PLATE)
        self.weighed = [self.cross({"load": SCALE}) for _ in range(2)]
        self.released = self.cross({"declaration.release": CORRUPT})
        border.do("equipment.register", KZ, PLATE, {"tare_g": 15_000_000})
        border.do("equipment.attest", CORRUPT, PLATE, {"tare_g": 15_000_000})
        self.attested = self.cross({}, vehicle=PLATE)
        stolen = PrivateKey.generate()
        border.do("registry.rotate", KZ_REGISTRAR, GATE, {"key": stolen.public.cose_key})
        border.keys[GATE] = stolen
        self.forged = self.cross({}, "started")
        self.kid = stolen.public.kid.hex()
        border.do("registry.revoke", KZ_REGISTRAR, GATE, {"kid": stolen.public.kid, "reason": "stolen"})
        border.do("registry.revoke_all", KZ_REGISTRAR, SCALE, {"reason": "faulty"})

    def cross(self, deputies, state="discharged", **plan):
        self.border.deputies = deputies
        return self.border.trip(self.border.declare(), state, **plan)

    def command(self, *words, status=0):
        return run_command(*words, *self.login, status=status)

    def export(self):
        self.command("export", self.folder / "archive", *self.trust)
        return self.folder / "archive"

    def certificate(self, mrn, name):
        path = self.folder / f"{name}.crossing"
        path.write_bytes(self.border.of(AGRO).client.certificate(mrn))
        return path

    def bank(self, path):
        result = run_command("verify", path, *self.trust, "--against", self.export(), "--json")
        return json.loads(result.stdout)["proofs"][0]["assessment"]

    def asked_for_notes(self, who):
        rows = (each.json for each in self.border.of(who).work())
        return sorted(
            row["subject"] for row in rows for task in row["tasks"] if task["mine"] and task["event"] == "note"
        )

    def carriers_trips(self):
        return {row["mrn"] for row in self.border.of(STEPPE).client._query("/v1/fleet/recalled", {})["trips"]}

    def audit(self):
        return json.loads(run_command("audit", self.export(), *self.trust, "--json", status=0).stdout)

    def check_lists(self):
        archive = self.export()
        size = int((archive / "checkpoint").read_text().splitlines()[1])
        statements = []
        for number in range((size + 255) // 256):
            for raw in read_bundle(SimpleNamespace(tile=lambda path: (archive / path).read_bytes()), number, size):
                with suppress(Malformed):
                    statements.append(parse_statement(raw))
        expected = {
            (SCALE, ""): self.weighed,
            (GATE, self.kid): [self.forged],
            (CORRUPT, ""): [self.released, self.attested],
        }
        for (signer, kid), crossings in expected.items():
            listed = self.border.of(KZ).reliance(signer, kid=kid)
            words = ("find", signer, "--relied-on", "--kid", kid, "--archive", archive, "--no-index", "--json")
            assert mrns(listed) == model(statements, signer, kid) == set(crossings)
            assert json.loads(run_command(*words, *self.trust, status=0).stdout) == listed
        assert self.released in self.command("find", CORRUPT, "--relied-on", "--csv").stdout
        run_command("export", archive, *self.trust, "--format", "csv", "--out", self.folder / "tables", status=0)
        with (self.folder / "tables/statements.csv").open(encoding="utf-8-sig") as table:
            rows = [(row["statement"], row["signer"]) for row in csv.DictReader(table)]
        assert rows == [(each.id_hex, each.iss) for each in statements]

    def recall(self):
        officer = self.border.of(KZ)
        old = self.certificate(self.weighed[0], "old")
        untouched = self.certificate(self.innocent, "untouched")
        assert self.bank(old)["in_order"] == "yes"
        assert self.bank(old)["current"] == "yes"
        assert self.asked_for_notes(CN) == []
        start = ("recall", "start", SCALE, "--from", "2020-01-01", "--reason", "it read low", "--all", "--json")
        assert "closes no barrier" in self.command(*start, status=2).stderr
        self.of_scale = json.loads(self.command(*start, "--yes").stdout)
        self.of_key = officer.start_recall(officer.reliance(GATE, kid=self.kid), reason="stolen", hold=True)
        self.of_officer = officer.start_recall(officer.reliance(CORRUPT), reason="bribes", mrns=[self.released])
        self.command("recall", "resume", self.of_officer["id"], self.attested, "--yes")
        recalled = {*self.weighed, self.forged, self.released, self.attested}
        assert self.asked_for_notes(KZ) == [CORRUPT, GATE, SCALE]
        assert self.carriers_trips() == recalled
        assert self.audit()["movements"]["recalled"] == sorted(recalled)
        assert self.forged in self.command("movement", "holds", "--json").stdout
        assert self.of_scale["id"] in self.command("participant", "show", SCALE, "--summary").stdout
        assert self.of_scale["id"] in self.command("queue").stdout
        assert self.bank(old)["current"] == "no"
        assert self.bank(untouched)["current"] == "yes"
        new = self.certificate(self.weighed[0], "new")
        assert self.bank(new)["in_order"] == "not_yet"
        assert "previous leg" not in run_command("verify", new, *self.trust, "--verbose", status=1).stdout
        assert b"it read low" not in new.read_bytes()
        assert self.weighed[1].encode() not in new.read_bytes()
        with pytest.raises(NotFound):
            self.border.of(STEPPE).client.attachment(self.of_scale["list_sha256"], statement_id=self.of_scale["id"])

    def settle(self):
        assert self.asked_for_notes(CN) == [CORRUPT, GATE, SCALE]
        right, wrong = self.weighed
        self.command("recall", "clear", self.of_scale["id"], "--all", "--except", wrong, "--yes")
        assert "1 cleared, 1 open" in self.command("recall", "show", self.of_scale["id"]).stdout
        self.command("recall", "adverse", self.of_scale["id"], wrong, "--reason", "two tonnes more")
        self.border.of(KZ).settle_recall(self.of_officer["id"], [self.released, self.attested])
        self.border.of(CN).acknowledge_recall(self.of_scale["id"])
        assert self.asked_for_notes(KZ) == [GATE]
        assert self.asked_for_notes(CN) == [CORRUPT, GATE]
        assert self.carriers_trips() == {self.forged}
        assert self.bank(self.certificate(right, "right"))["in_order"] == "yes"
        assert self.bank(self.certificate(wrong, "wrong"))["in_order"] == "no"
        notices = self.audit()["attention"]["recalls"]["newest"]
        assert {each["subject"] for each in notices if each.get("settled_by_entry", 0) is None} == {GATE, self.forged}
        assert [each["signers"] for each in notices if each["what"] == "crossing_adverse"] == [[KZ]]
        assert "still open: 1" in run_command("audit", self.export(), *self.trust, status=0).stdout


async def test_three_recalls_are_listed_made_seen_and_settled(tmp_path):
    async with production_network(tmp_path / "net") as network:
        story = await asyncio.to_thread(Story, tmp_path, *network)
        await asyncio.to_thread(story.check_lists)
        await asyncio.to_thread(story.recall)

        async def china_has_the_list():
            return (await asyncio.to_thread(story.border.of(CN).recall, story.of_scale["id"]))["list"]

        await until(china_has_the_list, what="the copy of the reviewed list")
        await asyncio.to_thread(story.settle)

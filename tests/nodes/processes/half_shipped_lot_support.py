"""A lot that is half shipped before an upgrade, with a permit, a refused import and a truck that both sides hold."""

import itertools
import json
from pathlib import Path

from comity._api.client.http import Client
from comity._api.protocol.required_versions import versions_in_force
from comity._contracts.queries.terminal_gaps import REGISTRY_WITH_STEPS
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity.client import connect
from comity.verify import verify
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    KZ,
    MACHINES,
    STEPPE,
    WHY,
    TripScript,
    grams,
    present,
)
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.lots.lot import Lot

AGENCY = "kz/agency/plants"
CERTIFICATE = "phytosanitary/KZ/1"


def fields_of(kind, payload):
    """A network in production takes a release only if it names its version."""
    version = {"version": 1} if kind == "declaration.release" else {}
    return {**version, **present(payload or {}), "in_the_open": True}


class PostOnNetwork(TripScript):
    """Sends the statements of `TripScript` to a gateway, which raises if it rejects one."""

    def __init__(self, network, url, trust=None):
        super().__init__(itertools.count(700_001))
        self.acknowledged = []
        self._url = url
        self._folder = network.directory
        self._trust = trust or network.authorities[0].policy.with_suffix(".trust")
        self.keys = {
            f"{side.name}/{role}": side.key(role) for side in network.authorities for role in ("registrar", "system")
        }
        with Client(url) as client:
            has_steps = versions_in_force(client.governance())["registry"] >= REGISTRY_WITH_STEPS
        for name, (_, roles) in c.CAST.items():
            if name in self.keys:  # the traffic has enrolled the systems
                continue
            enrolment = {"roles": list(roles)}
            self._enrol(name, **(c.with_steps(enrolment) if has_steps else enrolment))
        self._enrol(AGENCY, roles=["agency"], document_kinds=["phytosanitary"])

    def _enrol(self, name, **enrolment):
        self.keys[name] = PrivateKey.generate(EDDSA)
        self.do("registry.enrol", registrar_of(name), name, {"key": self.keys[name].public.cose_key, **enrolment})

    def key_file(self, who):
        key = self.keys[who]
        if isinstance(key, Path):
            return key
        file = self._folder / f"{who.replace('/', '-')}.key"
        file.touch(0o600)
        file.write_bytes(key.to_pem())
        return file

    def options_of(self, who):
        return "--gateway", self._url, "--ledger", str(self._trust), "--as", who, "--key", str(self.key_file(who))

    def _connect(self, who):
        return connect(self._url, participant=who, key=self.keys[who], trust=self._trust)

    def say(self, event, who, subject, payload=None):
        kind = event if "." in event else f"escort.{event}"
        with self._connect(who) as connection:
            self.acknowledged.append(connection.submit(kind, subject, fields_of(kind, payload)).statement.raw)
        if "." in event:
            return "accepted"
        with self._connect(KZ) as connection:
            return connection.client.movement(subject)["record"]["state"]

    do = say

    def declare(self, tonnes):
        covered = {"holders": [AGRO], "goods": [{"hs": MACHINES}], "mass_g": grams(150)}
        self.do("document.issue", AGENCY, CERTIFICATE, {"number": "1", "partner": "cn-gacc", **covered})
        self.do("document.recognise", CN_SYSTEM, CERTIFICATE)
        return super().declare(tonnes, documents=[{"kind": "01207", "number": "1", "certificate": "phytosanitary"}])

    def further_trip(self):
        return self.trip(super().declare(), "started")

    def used_g(self):
        with self._connect(KZ) as connection:
            return connection.document(CERTIFICATE).get().used

    def certificate(self, mrn, who=KZ):
        with self._connect(who) as connection:
            return connection.client.certificate(mrn)

    def verdict(self, mrn, who=KZ):
        return verify(self.certificate(mrn, who), trust=self._trust).in_order


class FinishedLot(Lot):
    """A lot whose second truck was refused before the upgrade, and the certificates that were issued then."""

    VERDICTS = ("yes", "no", "not_yet")

    def __init__(self, post):
        super().__init__(2, post=post, ucr=TripScript.declare(post, 90))
        self.declare(11, "cancel")
        self.assign(11, 1)
        self.trucks.append(post.trip(self.ucr, "discharged"))
        self.issued = [post.certificate(mrn) for mrn in self.trucks]

    def derive(self):
        """The earlier files keep their verdicts, and the firms get the same ones from the derived rows."""
        post = self.post
        derived = json.loads(run_command("upgrade", "derive", *post.options_of(KZ), "--json", status=0).stdout)
        assert (derived["derived"] >= len(self.trucks), derived["failed"]) == (True, {})
        assert tuple(verify(each, trust=post._trust).in_order for each in self.issued) == self.VERDICTS
        for who in (KZ, AGRO, STEPPE):
            assert tuple(post.verdict(mrn, who) for mrn in self.trucks) == self.VERDICTS, who
        assert self.trucks[1].encode() not in post.certificate(self.trucks[2], STEPPE)


def ship_half(network, url):
    lot = Lot(2, 120, PostOnNetwork(network, url))
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "cancel")
    lot.trucks.append(lot.post.trip(lot.ucr, "at_border"))
    for officer in (KZ, CN):
        assert lot.post.say("incident", officer, lot.trucks[-1], {"code": "customs_hold"}) == "held"
    assert lot.post.used_g() == grams(90)
    return lot


def ship_the_rest(lot):
    post = lot.post
    held = lot.trucks[-1]
    assert [post.verdict(mrn) for mrn in lot.trucks] == ["not_yet", "not_yet", "no"]
    assert [post.say("resume", officer, held, WHY) for officer in (KZ, CN)] == ["held", "at_border"]
    post.on(held, "discharged")
    lot.trucks.append(post.trip(lot.ucr, "discharged"))
    lot.assign(2, 1)
    verdicts = [post.verdict(mrn) for mrn in lot.trucks]
    assert verdicts == ["yes", "no", "not_yet", "not_yet"], verdicts
    # The refusal has put the later trucks in doubt.
    reviewed = ("--objections", "1", "--handover", lot.trucks[-1])
    run_command("inbound", "free", lot.ucr, *reviewed, *post.options_of(CN), status=0)
    verdicts = [post.verdict(mrn) for mrn in lot.trucks]
    assert verdicts == ["yes", "no", "yes", "yes"], verdicts
    assert post.used_g() == grams(120)

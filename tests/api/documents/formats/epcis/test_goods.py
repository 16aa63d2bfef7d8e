"""Events and the certificate's last line say what became of the goods."""

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._api.documents.formats.epcis.document import movement_events
from comity._api.documents.history import read_archive
from comity._contracts.proofs.certificate_check import check_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN, KZ
from tests.support.harnesses.signed_chain import POLICY


class Truck:
    """A truck that has crossed with 30 t."""

    def __init__(self, archive):
        self.post, self.archive = ChainedPost(escort=7), archive
        self.ucr = self.post.declare()
        self.mrn = self.post.trip(self.ucr, "handed_over")

    def do(self, event, who, **payload):
        self.post.do(event, who, self.mrn, {"reason_code": "legal_order", **payload})

    def rule(self, result, **payload):
        happened_ms = self.post.movement(self.mrn).since_ms
        for who in (KZ, CN):
            self.do("rule", who, result=result, happened_ms=happened_ms, **payload)

    def events(self):
        self.post.book.export(self.archive)
        return movement_events(self.mrn, read_archive(self.archive, POLICY, self.mrn))


@pytest.fixture
def truck(tmp_path):
    return Truck(tmp_path / "archive")


@pytest.mark.parametrize(("fate", "disposition"), [("seized", "non_conformant"), ("delivered", "in_progress")])
def test_removed_goods_are_named(truck, fate, disposition):
    truck.do("amend", CN, removed=[{"ucr": truck.ucr, "mass_g": 5_000_000, "fate": fate}])
    last = truck.events()[-1]
    assert (last["disposition"], last["comity:removed"]) == (disposition, [f"{truck.ucr} {fate} 5000000 g"])


def test_a_ruled_account_needs_both_signatures(truck):
    account = [{"ucr": truck.ucr, "mass_g": 15_000_000, "status": each} for each in ("crossed", "seized")]
    truck.rule("delivered", account=account)
    proposed, ruled = truck.events()[-2:]
    assert "comity:account" not in proposed
    assert (ruled["disposition"], ruled["comity:account"][1]) == ("non_conformant", f"{truck.ucr} seized 15000000 g")


def test_lost_goods_stay_unavailable_until_they_are_found(truck):
    truck.rule("lost")
    truck.do("discharge", CN)
    truck.rule("delivered")
    assert [each["disposition"] for each in truck.events()[-4:]] == ["unavailable"] * 3 + ["available"]


def test_the_last_line_of_a_certificate_follows_the_summary(truck):
    first = truck.post.movement(truck.mrn).vehicle
    truck.do("send_back", CN, vehicle="CN/G167")
    truck.post.book.export(truck.archive)
    said = check_certificate(POLICY, certificate_of_archive(truck.archive, POLICY, truck.mrn)).summary
    assert f"with CN/G167 (crossed with {first})" in said
    assert said.endswith("goods: 30000 kg sent back")

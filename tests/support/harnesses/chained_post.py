"""A `MemoryPost` with real signatures and blocks, for tests of proofs, certificates and archives.

Its `book` is a `SignedChain`. `eventful_day` has a trip with every kind of step.

    from comity.verify import verify
    from tests.support.contracts.freight import crossing_certificate
    from tests.support.harnesses.signed_chain import POLICY

    def test_an_ordinary_trip_is_in_order():
        post = ChainedPost()
        mrn = post.trip(post.declare(30), until="discharged")

        certificate = crossing_certificate(post, mrn)

        assert verify(certificate, POLICY).in_order == "yes"
"""

from functools import cache
from types import SimpleNamespace

from comity._contracts.catalogue import default_versions
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.ids import document_id
from tests.support.contracts import chained_ledger
from tests.support.contracts.chained_ledger import ChainedLedger, IndexedChain, founding_versions
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, CN_REGISTRAR, FAR, KZ, KZ_REGISTRAR, T1, WHY, MemoryPost, forwarded
from tests.support.harnesses.signed_chain import BLOCK_MS, genesis_with

HOUR_MS = 3_600_000


class ChainedPost(MemoryPost):
    """Each statement must be accepted, and gets a block of its own. Blocks are 61 seconds apart."""

    recogniser = CN
    last = forwarded("ledger.last_statement")

    def __init__(self, escort=NEWEST_ESCORT):
        self.book = IndexedChain(genesis_with(founding_versions(escort)))
        self.book.enrol_cast()
        super().__init__(ledger=ChainedLedger(self.book, delay_ms=BLOCK_MS))

    def send(self, kind, who, subject, payload, *, age_s=0, **options):
        # A statement is signed a second after the last block.
        outcome = super().send(kind, who, subject, payload, age_s=age_s - 1, **options)
        assert outcome is Outcome.ACCEPTED, (kind, outcome.fact, self.detail)
        return outcome

    def upgrade(self):
        """Move to version 4 by governance."""
        change = {"contract": {"name": "escort", "from": 3, "to": 4, "release": "0.3.0"}}
        self.do("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "escort 4", "changes": [change]})
        self.do("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": self.last.id})
        while self.state.get("governed/approved") is not None:
            self.book.block([], step_ms=1)

    def issue(self, kind, number, **fields):
        document = document_id(kind, "KZ", number)
        self.do("document.issue", KZ, document, {"number": number, "partner": "cn-gacc", **fields})
        return document


@cache
def eventful_day(escort=4):
    """Return the post, and its movements by what happened to them. Do not change it."""
    post = ChainedPost(escort)
    plain = post.trip(post.declare(), "discharged", truck=T1, manned=None)

    # Ten tonnes are missing at the far gate. Nobody has answered that yet.
    light = post.trip(post.declare(), "offered")
    post.do("accept", FAR, light, post.weighed(light, 35))

    # A changed trailer, a scan that the other side relies on, and a laboratory result after the discharge.
    waived = post.trip(post.declare(), "at_border")
    post.do("amend", KZ, waived, {"vehicle": "KZ/777ABC02", "reason": "<b>tractor</b> changed"})
    scan = post.issue("inspection", "SCAN-1", mrn=waived, inspection={"method": "scan", "result": "conforms"})
    post.do("document.waive", CN, scan, {"mrn": waived, "method": "scan"})
    post.cross(waived, 45)
    post.do("note", CN, waived, {"kind": "laboratory", "pending": True, "note": "sample 7"})

    # Two trucks crossed on paper. One ruling records both, six hours later.
    paper, listed = post.trip(post.declare(), "started"), post.trip(post.declare(), "started")
    reached_ms = post.now_ms + 60_000
    post.book.block([], step_ms=6 * HOUR_MS)
    times = {"gate_at_border_ms": reached_ms, "happened_ms": reached_ms + 2_400_000}
    post.rule(paper, "handed_over", **times, also=[{"mrn": listed, **times}])

    breached = post.trip(post.declare(), "started")
    post.rule(breached, "handed_over", breach="uncontrolled")

    undone = post.trip(post.declare(), "handed_over")
    post.do("arrive", FAR, undone)
    post.do("undo", CN, undone, {"statement": post.last.id, **WHY})
    names = {"plain": plain, "light": light, "waived": waived, "paper": paper, "listed": listed}
    return post, SimpleNamespace(**names, breached=breached, undone=undone, scan=scan, reached_ms=reached_ms)


def found_without_rows(monkeypatch):
    """Make each new chain begin without the contract `standing`, so that its certificates have whole records."""
    earlier = {name: each for name, each in default_versions().items() if name != "standing"}
    monkeypatch.setattr(chained_ledger, "default_versions", lambda: earlier)


def use_released_contracts(monkeypatch):
    """Make each new chain begin without the contracts that release 0.6.0 and earlier ones cannot read."""
    released = {
        name: each for name, each in default_versions().items() if name not in ("equipment", "weather", "standing")
    }
    monkeypatch.setattr(chained_ledger, "default_versions", lambda: released | {"escort": 7, "registry": 4, "trip": 2})

"""A border post under `escort` 4 on a real chain, with a validator's log index, and a day with every kind of step."""

from __future__ import annotations

import itertools
from functools import cache
from types import SimpleNamespace

from comity._contracts.catalogue import default_versions
from comity._contracts.escort.views import movement_view
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.ids import document_id
from comity._nodes.validator.indexes.log_index import LogIndex
from tests.support.contracts.today import versions_with
from tests.support.harnesses.memory_post import (
    CN,
    CN_REGISTRAR,
    FAR,
    KZ,
    KZ_REGISTRAR,
    T1,
    WHY,
    Post,
)
from tests.support.harnesses.signed_chain import BLOCK_MS, RealLedger, check_signature

HOUR_MS = 3_600_000


class IndexedLedger(RealLedger):
    index = None

    def block(self, statements, *, step_ms=BLOCK_MS):
        if self.index is None:
            self.index = LogIndex(self.chain._store, self.chain)
            while self.index.catch_up():
                pass
        self.time_ms += step_ms
        execution = BlockExecution(self.chain.state, self.time_ms, self.chain.height + 1)
        execution.begin()
        accepted = list(statements)
        for statement in accepted:
            outcome = execution.execute(statement, check_signature)
            assert outcome is Outcome.ACCEPTED, (statement.kind, outcome.fact, execution.detail)
        changes = execution.changes
        extra = self.index.additions(accepted, self.time_ms, changes)
        self.chain.append_block(self.chain.applied + 1, self.time_ms, "kz-kgd-1", accepted, changes, lambda _: extra)
        self.index.added(len(accepted))


class ChainedPost(Post):
    """A `Post` whose statements are signed, and each put in a block of its own, 61 seconds apart."""

    def __init__(self, escort=4):
        versions = versions_with(escort)
        self.book = IndexedLedger(
            contracts={name: min(versions[name], most) for name, most in default_versions().items()}
        )
        self.detail, self.last = None, None
        self._numbers, self._keys, self._steps = itertools.count(1), {}, {}

    state = property(lambda self: self.book.chain.state)
    height = property(lambda self: self.book.chain.height)
    now_ms = property(lambda self: self.book.time_ms)

    def send(self, kind, who, subject, payload, **_):
        self.last = self.book.sign(kind, who, subject, payload)
        self.book.block([self.last])
        return Outcome.ACCEPTED

    def view(self, mrn):
        return movement_view(self.movement(mrn))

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


def use_released_contracts(monkeypatch):
    """Make each new chain begin without the contracts that release 0.6.0 and earlier ones cannot read."""
    released = {name: each for name, each in default_versions().items() if name not in ("equipment", "weather")}
    monkeypatch.setattr(f"{__name__}.default_versions", lambda: released | {"escort": 7, "registry": 4, "trip": 2})

"""A network with the contracts of release 0.2.0 takes up today's by one proposal, as `comity upgrade plan` advises."""

from comity._contracts.catalogue import default_versions
from comity._contracts.execute import contract_key
from comity._ledger.cbor import decode
from tests.support.contracts import chained_ledger
from tests.support.harnesses import chained_post
from tests.support.harnesses.memory_post import CN, CN_REGISTRAR, KZ_REGISTRAR

RELEASED = {"registry": 3, "declaration": 2, "escort": 3, "governance": 3}
PROPOSALS = (tuple(default_versions()),)


def test_a_truck_under_way_finishes_and_documents_work_afterwards(monkeypatch):
    monkeypatch.setattr(chained_ledger, "default_versions", lambda: RELEASED)
    post, newest = chained_post.ChainedPost(escort=3), default_versions()
    mrn = post.trip(post.declare(), "at_border")
    # One proposal may raise a version by at most eight.
    in_force, steps = dict(RELEASED), [{"escort": 4}, *({name: newest[name] for name in names} for names in PROPOSALS)]
    for number, versions in enumerate(steps):
        changes = [
            {"contract": {"name": name, "from": in_force.get(name, 0), "to": version, "release": "0.3.0"}}
            for name, version in versions.items()
        ]
        in_force |= versions
        post.do("governance.propose", KZ_REGISTRAR, f"kz-kgd/{number}", {"title": "upgrade", "changes": changes})
        post.do("governance.approve", CN_REGISTRAR, f"kz-kgd/{number}", {"proposal": post.last.id})
        while post.state.get("governed/approved") is not None:
            post.book.block([], step_ms=1)
    assert {name: decode(post.state.get(contract_key(name)))[0] for name in newest} == newest

    scan = post.issue("inspection", "SCAN-1", mrn=mrn, inspection={"method": "scan", "result": "conforms"})
    post.do("document.waive", CN, scan, {"mrn": mrn, "method": "scan"})
    post.cross(mrn, 45)
    assert post.view(mrn)["custody"]["authority"] == "cn-gacc"

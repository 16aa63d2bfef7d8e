"""Which membership changes were decided on the ledger, and which are valid by their signatures alone."""

from pathlib import Path

import pytest

from comity._contracts.audit.replay import ContractReplay
from comity._contracts.governance.membership_decisions import decided_changes
from comity._contracts.governance.record import proposal_key
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger import cbor
from comity._ledger.archive.export import export_archive
from comity._ledger.audit.run import AuditReport, audit_archive
from comity._ledger.tlog.membership import MembershipChange, MembershipRegister, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_vkey
from comity._ledger.tlog.signed_changes import sign_change
from tests.support.contracts.rotated import CN, KZ, RotatedWorld


def change_of(register: MembershipRegister, name: str) -> MembershipChange:
    vkey = format_vkey(VerifierKey(name, COSIGNATURE_V1, NoteSigner.generate().public_key))
    return register.change([add_step(name, KZ, f"{name}.example:7000", vkey)])


def decide(world: RotatedWorld, name: str, change: MembershipChange) -> None:
    """Approve a change by both sides and advance to its height."""
    text = change.text()
    proposal = world.sign(
        f"{KZ}/registrar",
        "governance.propose",
        name,
        {
            "title": "a validator",
            "changes": [{"membership": {"change": text}}],
            "membership_signature": world.registrars[KZ].sign(text.encode()),
        },
    )
    world.append(proposal)
    signature = world.registrars[CN].sign(text.encode())
    world.append(
        world.sign(
            f"{CN}/registrar", "governance.approve", name, {"proposal": proposal.id, "membership_signature": signature}
        )
    )
    world.idle(3)


def audit(world: RotatedWorld, directory: Path, changes: list[MembershipChange]) -> AuditReport:
    notes = b""
    for change in changes:
        note = change.text().encode()
        for key in world.registrars.values():
            note = sign_change(note, key, world.genesis)
        notes += note
    raw = world.policy()
    export_archive(world.chain, directory, raw, world.note(), changes=notes)
    return audit_archive(directory, raw, ContractReplay())


def test_an_audit_reports_changes_that_no_proposal_decided(tmp_path: Path) -> None:
    world = RotatedWorld()
    changes, register = [], MembershipRegister.of_genesis(world.genesis)
    for number in (3, 4, 5):
        changes.append(change_of(register, f"kz-kgd-{number}"))
        register = register.after(changes[-1])
    decide(world, f"{KZ}/1", changes[0])
    decide(world, f"{KZ}/3", changes[2])
    assert decided_changes(world.chain.state) == [changes[2].text(), changes[0].text()]
    report = audit(world, tmp_path / "a", changes)
    assert report.faults == ()
    assert report.membership_undecided == (2,)
    assert report.as_dict()["membership_undecided"] == [2]


def test_a_change_that_only_one_side_has_proposed_is_not_decided(tmp_path: Path) -> None:
    world = RotatedWorld()
    change = change_of(MembershipRegister.of_genesis(world.genesis), "kz-kgd-3")
    text = change.text()
    payload: dict[str, cbor.Encodable] = {
        "title": "a validator",
        "changes": [{"membership": {"change": text}}],
        "membership_signature": world.registrars[KZ].sign(text.encode()),
    }
    world.append(world.sign(f"{KZ}/registrar", "governance.propose", f"{KZ}/1", payload))
    world.idle(5)
    assert decided_changes(world.chain.state) == []
    assert audit(world, tmp_path / "a", [change]).membership_undecided == (1,)


def test_a_network_without_governance_has_decided_nothing() -> None:
    assert decided_changes({}) == []


def test_an_inconsistent_history_is_refused() -> None:
    world = RotatedWorld()
    decide(world, f"{KZ}/1", change_of(MembershipRegister.of_genesis(world.genesis), "kz-kgd-3"))
    state = world.chain.state

    class Without:
        def get(self, key: str) -> bytes | None:
            return None if key == proposal_key(f"{KZ}/1") else state.get(key)

    with pytest.raises(UnreadableRecord, match=r"attributes a change to proposal .*, which did not make it"):
        decided_changes(Without())

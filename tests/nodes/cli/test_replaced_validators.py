"""Audits, mirrors and old policy files after all validators that they knew have been replaced."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from comity._ledger.archive.export import MEMBERSHIP, POLICY, export_archive
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._ledger.tlog.policy_succession import succeeding_policies
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from tests.nodes.cli.archives.mirror_support import FakeMirrorGateway, answering
from tests.support.commands import run_command
from tests.support.harnesses.toy_chain import ORIGIN, Replay
from tests.support.ledger.exchanged import Exchanged


class Replacement:
    """The archive before and after the replacement, and the first policy file."""

    def __init__(self, directory: Path) -> None:
        self.exchanged = Exchanged()
        world = self.exchanged.world
        self.changes = b"".join(self.exchanged.changes)
        self.policy, self.genesis = directory / "border.policy", directory / "genesis.cbor"
        self.policy.write_bytes(world.policy())
        self.genesis.write_bytes(world.genesis.encode())
        self.notes = directory / "changes.notes"
        self.notes.write_bytes(self.changes)
        world.grow(3)
        self.before = directory / "before"
        export_archive(world.chain, self.before, world.policy(), world.note())
        world.grow(3)
        self.present = succeeding_policies(world.policy(), world.genesis, self.exchanged.changes)[-1]
        self.after = directory / "after"
        export_archive(world.chain, self.after, self.present, self.exchanged.note(), changes=self.changes)
        self.key = directory / "registrar.key"
        self.key.write_bytes(world.registrars["kz-kgd"].to_pem())

    @property
    def options(self) -> tuple[str | Path, ...]:
        return "--policy", self.policy


@pytest.fixture
def replacement(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Replacement:
    monkeypatch.setattr("comity._contracts.audit.replay.ContractReplay", Replay)
    return Replacement(tmp_path)


@pytest.fixture
def gateway(replacement: Replacement) -> FakeMirrorGateway:
    found = FakeMirrorGateway(replacement.before)
    found.changes = [note.decode() for note in replacement.exchanged.changes]
    return found


@pytest.fixture
def asking(replacement: Replacement, gateway: FakeMirrorGateway) -> Iterator[tuple[str | Path, ...]]:
    for url in answering(gateway):
        yield "--gateway", url, *replacement.options, "--as", "kz-kgd/registrar", "--key", replacement.key


# --- auditors --------------------------------------------------------------------------------------------------------


def test_an_audit_with_the_old_policy_follows_the_replacement_from_the_genesis_record(replacement: Replacement) -> None:
    told = run_command("audit", replacement.after, *replacement.options, "--jobs", 1)
    assert told.exit_code == EXIT_FAILED
    assert "comity trust update" in told.output
    followed = run_command(
        "audit", replacement.after, *replacement.options, "--genesis", replacement.genesis, "--jobs", 1
    )
    assert followed.exit_code == EXIT_OK, followed.output
    assert "cosigned by kz-kgd-3" in followed.output


def test_an_audit_resumes_from_one_before_the_replacement(replacement: Replacement, tmp_path: Path) -> None:
    state = tmp_path / "audit.state"
    assert (
        run_command("audit", replacement.before, *replacement.options, "--save", state, "--jobs", 1).exit_code
        == EXIT_OK
    )
    since = ("--since", state, "--save", state, "--genesis", replacement.genesis, "--jobs", 1)
    for _ in range(2):  # the second run resumes from the file saved under the updated policy
        found = run_command("audit", replacement.after, *replacement.options, *since)
        assert found.exit_code == EXIT_OK, found.output
        assert "were audited before" in found.output


def test_an_audit_does_not_follow_changes_that_one_side_did_not_sign(replacement: Replacement) -> None:
    (replacement.after / MEMBERSHIP).write_bytes(b"".join(replacement.changes.splitlines(keepends=True)[:-1]))
    found = run_command("audit", replacement.after, *replacement.options, "--genesis", replacement.genesis, "--jobs", 1)
    assert found.exit_code == EXIT_FAILED
    assert "signature_missing" in found.output


# --- mirrors and exports ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("command", ["mirror", "export"])
def test_an_archive_is_kept_up_to_date_across_the_replacement(
    replacement: Replacement, gateway: FakeMirrorGateway, asking: tuple[str | Path, ...], tmp_path: Path, command: str
) -> None:
    mine = tmp_path / "mine"
    once = ("--once",) if command == "mirror" else ()
    assert run_command(command, mine, *asking, *once).exit_code == EXIT_OK
    gateway.folder = replacement.after
    told = run_command(command, mine, *asking, *once)
    assert told.exit_code == EXIT_FAILED
    assert "comity trust update" in told.output
    assert (mine / "checkpoint").read_bytes() == (replacement.before / "checkpoint").read_bytes()
    for _ in range(2):
        followed = run_command(command, mine, *asking, *once, "--genesis", replacement.genesis)
        assert followed.exit_code == EXIT_OK, followed.output
    assert (mine / "checkpoint").read_bytes() == (replacement.after / "checkpoint").read_bytes()
    assert (mine / POLICY).read_bytes() == replacement.present


def test_a_mirror_reloads_a_new_policy_file(
    replacement: Replacement, gateway: FakeMirrorGateway, asking: tuple[str | Path, ...], tmp_path: Path
) -> None:
    def put_in_place(path: str) -> int | None:
        if path == "/v1/membership":
            replacement.policy.write_bytes(replacement.present)
        return None

    gateway.folder, gateway.before = replacement.after, put_in_place
    found = run_command("mirror", tmp_path / "mine", *asking, "--once")
    assert found.exit_code == EXIT_OK, found.output
    assert "has changed: using the new file" in found.output


# --- everybody else: gates, devices, browsers ------------------------------------------------------------------------


def test_an_old_policy_file_is_updated_to_accept_the_new_validators(replacement: Replacement, tmp_path: Path) -> None:
    out = tmp_path / "new.policy"
    options = ("--genesis", replacement.genesis, "--changes", replacement.notes, "--out", out)
    result = run_command("membership", "policy", *replacement.options, *options)
    assert result.exit_code == EXIT_OK, result.output
    chain = replacement.exchanged.world.chain
    checkpoint = verify_checkpoint(replacement.exchanged.note(), parse_policy(out.read_bytes()))
    assert checkpoint == Checkpoint(ORIGIN, chain.size, chain.root)
    for wrong in (("--authority", "kz-kgd"), ("--majority",), ("--any-validator",)):
        assert run_command("membership", "policy", *replacement.options, *wrong, *options).exit_code == EXIT_USAGE
    assert run_command("membership", "policy", *options).exit_code == EXIT_USAGE


def test_reading_an_archive_with_an_old_policy_file_explains_how_to_update_it(replacement: Replacement) -> None:
    found = run_command("dwell", replacement.after, *replacement.options)
    assert found.exit_code == EXIT_FAILED
    assert found.output.count("comity trust update") == 1

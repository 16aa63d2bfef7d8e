"""`comity mirror` extends a local archive with verified entries, and `comity proof --archive` proves from it."""

import errno
import json
import os
import signal
from collections.abc import Iterator
from contextlib import nullcontext
from hashlib import sha256
from http.server import SimpleHTTPRequestHandler
from pathlib import Path
from unittest import mock

import pytest

from comity._api.gateway.managed_store import ManagedFolder
from comity._api.protocol.problems import type_of
from comity._contracts.audit.replay import ContractReplay
from comity._ledger.archive.export import export_archive
from comity._ledger.audit.run import AuditCheck, audit_archive
from comity._ledger.evidence.bundle import decode_evidence
from comity._ledger.merkle import leaf_hash
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, NoteSigner, format_note, parse_note
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.nodes.cli.archives.mirror_support import FakeMirrorGateway, answering, serve
from tests.nodes.validator.finality.extra_cosignatures_support import PQ, THIRD, further_policy
from tests.support.commands import run_command
from tests.support.contracts.rotated import OVERLAP_S, RotatedWorld
from tests.support.harnesses.toy_chain import ORIGIN, Replay, ToyChain
from tests.support.ledger.archives import entries_of, flip, write_archive
from tests.support.ledger.export import files
from tests.support.nodes.light_install import run_light


@pytest.fixture(scope="module")
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(60, 9)
    return grown


@pytest.fixture
def gateway(world: ToyChain, tmp_path: Path) -> FakeMirrorGateway:
    return FakeMirrorGateway(archive_at(world, tmp_path / "served", world.chain.height))


@pytest.fixture
def url(gateway: FakeMirrorGateway) -> Iterator[str]:
    yield from answering(gateway)


@pytest.fixture
def options(world: ToyChain, tmp_path: Path, url: str) -> list[str]:
    """What every call of the mirror here has in common."""
    (tmp_path / "border.policy").write_bytes(world.policy())
    key = tmp_path / "registrar.key"
    key.write_bytes(world.registrars["kz-kgd"].to_pem())
    return [
        "--gateway",
        url,
        "--policy",
        str(tmp_path / "border.policy"),
        "--as",
        "kz-kgd/registrar",
        "--key",
        str(key),
    ]


def archive_at(world: ToyChain, directory: Path, height: int) -> Path:
    record = world.chain.block(height)
    size = record.first + record.count + 1
    export_archive(
        world.chain, directory, world.policy(), world.note(Checkpoint(ORIGIN, size, world.chain.root_at(size)))
    )
    return directory


def files_of_the_log(mirror: Path) -> dict[str, bytes]:
    """Return a mirror's files without its trust file, which the served folders lack."""
    found = files(mirror)
    del found["trust"]
    return found


def other_history(world: ToyChain, directory: Path, height: int) -> Path:
    """The same log but for its second entry, cosigned by everybody."""
    record = world.chain.block(height)
    entries = entries_of(world)[: record.first + record.count + 1]
    write_archive(directory, [entries[0], b"another", *entries[2:]], world)
    return directory


@pytest.mark.parametrize("command", ["mirror", "export"])
def test_a_policy_that_requires_extra_cosignatures_gets_the_checkpoint_that_has_them(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path, command: str
) -> None:
    policy = tmp_path / "border.policy"
    policy.write_bytes(further_policy(world))
    arguments: list[str | Path] = [command, tmp_path / "mine", *options, *(["--once"] if command == "mirror" else [])]
    lacking = run_command(*arguments)
    assert lacking.exit_code == EXIT_FAILED
    assert "quorum everybody is not met" in lacking.output
    assert not (tmp_path / "mine").exists()
    # The newest checkpoint with all cosignatures, which is older than the newest final one.
    record = world.chain.block(30)
    size = record.first + record.count + 1
    checkpoint = Checkpoint(ORIGIN, size, world.chain.root_at(size))
    parsed = parse_note(world.note(checkpoint))
    lines = [key.cosign(name, checkpoint, 0) for name, key in PQ.items()]
    lines.append(cosign(THIRD, "witness.example/w1", checkpoint, 5))
    note = format_note(Note(parsed.text, (*parsed.signatures, *lines)))
    (gateway.folder / "further").mkdir()
    (gateway.folder / "further" / "checkpoint").write_bytes(note)
    archive_at(world, tmp_path / "older", 30)
    for path in (tmp_path / "older" / "tile").rglob("*"):  # the widths that this size has, beside those of the newest
        if path.is_file() and not (there := gateway.folder / path.relative_to(tmp_path / "older")).exists():
            there.parent.mkdir(parents=True, exist_ok=True)
            there.write_bytes(path.read_bytes())
    taken = run_command(*arguments)
    assert taken.exit_code == EXIT_OK, taken.output
    assert (tmp_path / "mine" / "checkpoint").read_bytes() == note
    assert verify_checkpoint(note, parse_policy(policy.read_bytes())).size == size
    # A policy without extra cosigners gets the newest checkpoint.
    policy.write_bytes(world.policy())
    newest = run_command(*arguments)
    assert newest.exit_code == EXIT_OK, newest.output
    assert f"{world.chain.size} entries" in newest.output


def test_a_mirror_is_brought_up_to_date_and_fetches_only_what_is_new(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    whole = gateway.folder
    gateway.folder = archive_at(world, tmp_path / "before", 40)
    first = run_command("mirror", tmp_path / "mine", *options, "--once", "--json")
    assert first.exit_code == EXIT_OK, first.output
    assert json.loads(first.stdout)["size"] == 395
    assert files_of_the_log(tmp_path / "mine") == files(gateway.folder)
    gateway.folder = whole
    gateway.asked.clear()
    second = run_command("mirror", tmp_path / "mine", *options, "--once")
    assert second.exit_code == EXIT_OK, second.output
    assert f"{world.chain.size} entries" in second.output
    assert files_of_the_log(tmp_path / "mine") == files(whole)
    assert not any(path.endswith("/000") for path in gateway.asked)


class Replaced:
    """A gateway of a log whose Kazakh log key is replaced, before and after."""

    def __init__(self, directory: Path) -> None:
        self.world = RotatedWorld()
        self.world.idle(2)
        self.cn = self.world.log_signers["cn-gacc"]
        self.policies = {name: self.world.policy_of([key]) for name, key in self.keys().items()}
        self.before = self.archive(directory / "before", "old")
        self.world.rotate()
        self.world.time_ms += OVERLAP_S * 1000
        self.world.idle()
        self.after = self.archive(directory / "after", "new")

    def keys(self) -> dict[str, NoteSigner]:
        return {"old": self.world.old, "new": self.world.new}

    def archive(self, directory: Path, key: str) -> Path:
        note = self.world.signed_by(self.keys()[key], self.cn)
        export_archive(self.world.chain, directory, self.policies[key], note)
        return directory


def test_a_mirror_continues_after_a_log_key_rotation_once_it_has_the_new_policy_file(
    gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    replaced, mine, policy = Replaced(tmp_path / "replaced"), tmp_path / "mine", tmp_path / "border.policy"
    policy.write_bytes(replaced.policies["old"])
    gateway.take_genesis_from(replaced.before)
    gateway.folder = replaced.before
    assert run_command("mirror", mine, *options, "--once").exit_code == EXIT_OK
    before = files(mine)
    gateway.folder = replaced.after
    told = run_command("mirror", mine, *options, "--once")
    assert told.exit_code == EXIT_FAILED
    assert "comity governance policy" in told.output
    assert files(mine) == before
    # The file is replaced while the mirror runs, after its first poll has seen the old state.
    gateway.folder = replaced.before
    looks = 0

    def before_answering(path: str) -> int | None:
        nonlocal looks
        if path == "/log/checkpoint":
            looks += 1
            if looks == 2:
                gateway.folder = replaced.after
                policy.write_bytes(replaced.policies["new"])
            if looks == 4:  # the third poll used the new file, and succeeded
                os.kill(os.getpid(), signal.SIGTERM)
        return None

    gateway.before = before_answering
    going = run_command("mirror", mine, *options, "--every", "0.1")
    assert going.exit_code == EXIT_OK, going.output
    assert "border.policy has changed: using the new file" in going.output
    assert files_of_the_log(mine) == files(replaced.after)
    assert audit_archive(mine, replaced.policies["new"], ContractReplay()).faults == ()
    found = audit_archive(mine, replaced.policies["old"], ContractReplay()).faults
    assert [fault.check for fault in found] == [AuditCheck.LOG_SIGNATURE]


def test_a_mirror_runs_until_stopped_and_survives_an_outage(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    stages = [archive_at(world, tmp_path / f"at{height}", height) for height in (10, 20, 30)]
    looks = 0

    def before(path: str) -> int | None:
        nonlocal looks
        if path == "/log/checkpoint":
            looks += 1
            if looks in (2, 3, 4):
                return 500 + looks  # the response of a proxy in front of a stopped gateway
            if looks > 6:
                os.kill(os.getpid(), signal.SIGTERM)
            gateway.folder = stages[min(looks // 4, 2)]
        return None

    gateway.before = before
    result = run_command("mirror", tmp_path / "mine", *options, "--every", "0.1")
    assert result.exit_code == EXIT_OK, result.output
    assert files_of_the_log(tmp_path / "mine") in (files(stages[1]), files(stages[2]))
    assert "entries" in result.output


NOTHING_YET = b'{"type": "%s", "status": 404}' % type_of("not_found").encode()


@pytest.mark.parametrize(("status", "body"), [(403, b"<p>maintenance</p>"), (404, NOTHING_YET)])
def test_a_mirror_waits_for_a_proxy_and_for_the_first_checkpoint(
    gateway: FakeMirrorGateway,
    options: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    status: int,
    body: bytes,
) -> None:
    answer, looks = gateway.answer, 0

    def not_at_first(path: str) -> tuple[int, bytes]:
        nonlocal looks
        if path == "/log/checkpoint":
            looks += 1
            if looks == 4:
                os.kill(os.getpid(), signal.SIGTERM)
            if looks <= 2:
                return status, body
        return answer(path)

    monkeypatch.setattr(gateway, "answer", not_at_first)
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_UNAVAILABLE
    assert run_command("mirror", tmp_path / "mine", *options, "--every", "0.1").exit_code == EXIT_OK
    assert files_of_the_log(tmp_path / "mine") == files(gateway.folder)


def test_an_unreachable_gateway_with_once_exits_with_3(tmp_path: Path, options: list[str]) -> None:
    options[1] = "http://127.0.0.1:1"
    result = run_command("mirror", tmp_path / "mine", *options, "--once")
    assert result.exit_code == EXIT_UNAVAILABLE
    assert not (tmp_path / "mine").exists()


@pytest.mark.parametrize(("present", "offered"), [(40, 60), (60, 60), (60, 40)])
def test_a_conflicting_history_stops_the_mirror_and_both_checkpoints_are_saved(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path, present: int, offered: int
) -> None:
    gateway.folder = archive_at(world, tmp_path / "honest", present)
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_OK
    before = files(tmp_path / "mine")
    gateway.folder = other_history(world, tmp_path / "other", offered)
    result = run_command("mirror", tmp_path / "mine", *options)
    assert result.exit_code == EXIT_FAILED, result.output
    assert "two histories" in result.output
    assert before.items() <= files(tmp_path / "mine").items()
    folder = tmp_path / "mine.contradiction"
    kept = files(folder)
    notes = {before["checkpoint"], (gateway.folder / "checkpoint").read_bytes()}
    assert notes < set(kept.values())
    assert len(kept) == 3
    (bundle,) = folder.glob("*.evidence")
    # By itself: without this archive, the gateway, or a checkpoint beside it.
    (tmp_path / "court").mkdir()
    shown = bundle.rename(tmp_path / "court" / bundle.name)
    verified = run_light("verify", shown, "--policy", tmp_path / "border.policy")
    assert verified.returncode == EXIT_OK, verified.stdout + verified.stderr
    claim = "two_roots" if present == offered else "inconsistent_trees"
    assert decode_evidence(shown.read_bytes()).claim.value == claim


def test_new_evidence_does_not_overwrite_earlier_evidence(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    gateway.folder = archive_at(world, tmp_path / "honest", 40)
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_OK
    found: list[dict[str, bytes]] = []
    for offered in (60, 40, 60):
        gateway.folder = other_history(world, tmp_path / f"other{offered}-{len(found)}", offered)
        assert run_command("mirror", tmp_path / "mine", *options).exit_code == EXIT_FAILED
        found.append(files(tmp_path / "mine.contradiction"))
    first, second, third = found
    assert first.items() < second.items()
    assert third == second
    assert len(list((tmp_path / "mine.contradiction").glob("*.evidence"))) == 2


def test_evidence_that_did_not_fit_on_the_disk_is_saved_completely_on_the_next_run(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    gateway.folder = archive_at(world, tmp_path / "honest", 40)
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_OK
    gateway.folder = other_history(world, tmp_path / "other", 60)
    with monkeypatch.context() as full:

        def fail(_: int) -> None:
            if (tmp_path / "mine.contradiction").exists():
                raise OSError(errno.ENOSPC, "no space left on device")

        full.setattr("os.fsync", fail)
        result = run_command("mirror", tmp_path / "mine", *options)
    assert result.exit_code == EXIT_FAILED
    assert "could not be saved" in result.output
    assert not list((tmp_path / "mine.contradiction").glob("*.checkpoint"))
    assert run_command("mirror", tmp_path / "mine", *options).exit_code == EXIT_FAILED
    kept = files(tmp_path / "mine.contradiction")
    assert len(kept) == 3
    assert all(sha256(data).hexdigest().startswith(Path(name).stem) for name, data in kept.items())


def test_both_checkpoints_are_saved_even_if_the_gateway_serves_no_proof_of_the_conflict(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    gateway.folder = archive_at(world, tmp_path / "honest", 40)
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_OK
    honest = (tmp_path / "mine/checkpoint").read_bytes()
    gateway.folder = other_history(world, tmp_path / "other", 60)
    shown = 0

    def before(path: str) -> int | None:
        nonlocal shown
        shown += path == "/log/tile/0/000"
        # Once for the mirror itself, and never again.
        return 404 if path == "/log/tile/0/000" and shown > 1 else None

    gateway.before = before
    result = run_command("mirror", tmp_path / "mine", *options)
    assert result.exit_code == EXIT_FAILED, result.output
    kept = files(tmp_path / "mine.contradiction")
    assert {honest, (gateway.folder / "checkpoint").read_bytes()} <= set(kept.values())


def test_a_gateway_that_is_behind_is_waited_for(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    assert run_command("mirror", tmp_path / "mine", *options, "--once").exit_code == EXIT_OK
    before = files(tmp_path / "mine")
    gateway.folder = archive_at(world, tmp_path / "behind", 30)
    result = run_command("mirror", tmp_path / "mine", *options, "--once")
    assert result.exit_code == EXIT_OK, result.output
    assert files(tmp_path / "mine") == before


@pytest.mark.parametrize("path", ["tile/0/000", "tile/entries/000", "tile/1/000.p/2", "checkpoint"])
def test_one_altered_byte_stops_the_mirror(
    gateway: FakeMirrorGateway, options: list[str], tmp_path: Path, path: str
) -> None:
    altered = gateway.folder / path
    altered.write_bytes(flip(40)(altered.read_bytes()))
    result = run_command("mirror", tmp_path / "mine", *options)
    assert result.exit_code == EXIT_FAILED, result.output
    assert not (tmp_path / "mine/checkpoint").exists()
    assert not (tmp_path / "mine.contradiction").exists()


@pytest.mark.parametrize("where", ["folder", "site"])
def test_an_archive_on_any_web_server_serves_proofs_by_itself(
    world: ToyChain, gateway: FakeMirrorGateway, tmp_path: Path, where: str
) -> None:
    raw = world.chain.entry(300)
    (tmp_path / "border.policy").write_bytes(world.policy())

    class Handler(SimpleHTTPRequestHandler):
        def __init__(self, *arguments: object) -> None:
            super().__init__(*arguments, directory=str(gateway.folder))  # type: ignore[arg-type]

        def log_message(self, *_: object) -> None:
            pass

    servers = serve(Handler)
    archive = next(servers) if where == "site" else str(gateway.folder)
    try:
        made = run_light(
            "proof", leaf_hash(raw).hex(), "--archive", archive,
            "--policy", tmp_path / "border.policy", "--out", tmp_path / "a.tlog-proof",
        )  # fmt: skip
        missing = run_command(
            "proof", "00" * 32, "--archive", archive,
            "--policy", tmp_path / "border.policy", "--out", tmp_path / "b.tlog-proof",
        )  # fmt: skip
        (gateway.folder / "tile/entries/001").unlink()
        gone = run_command(
            "proof", leaf_hash(raw).hex(), "--archive", archive,
            "--policy", tmp_path / "border.policy", "--out", tmp_path / "c.tlog-proof",
        )  # fmt: skip
    finally:
        next(servers, None)
    assert made.returncode == EXIT_OK, made.stderr
    assert (tmp_path / "a.cose").read_bytes() == raw
    verified = run_command("verify", tmp_path / "a.tlog-proof", "--policy", tmp_path / "border.policy")
    assert verified.exit_code == EXIT_OK, verified.output
    assert missing.exit_code == EXIT_FAILED
    assert "is not among" in missing.output
    assert gone.exit_code == (EXIT_UNAVAILABLE if where == "site" else EXIT_FAILED), gone.output
    assert {each.name for each in tmp_path.iterdir() if each.suffix == ".tlog-proof"} == {"a.tlog-proof"}


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["proof", "00", "--out", "x"], "one of --gateway and --archive"),
        (["proof", "00", "--archive", "a", "--out", "x"], "--archive and --policy must be given together"),
        (["proof", "00", "--gateway", "http://127.0.0.1:1", "--policy", "{policy}", "--out", "x"], "together"),
        (["proof", "00", "--archive", "a", "--policy", "{policy}", "--wait", "1", "--out", "x"], "omit --as"),
        (["proof", "00", "--archive", "a", "--policy", "{policy}", "--out", "x"], "64 hexadecimal digits"),
        (["mirror", "x", "--gateway", "http://127.0.0.1:1", "--policy", "{policy}"], "--as"),
    ],
)  # fmt: skip
def test_usage_errors_name_what_is_expected(world: ToyChain, tmp_path: Path, arguments: list[str], says: str) -> None:
    (tmp_path / "p").write_bytes(world.policy())
    result = run_command(*(each.replace("{policy}", str(tmp_path / "p")) for each in arguments))
    assert (result.exit_code, says in result.output) == (EXIT_USAGE, True), result.output


def test_a_checkpoint_emptied_by_a_power_cut_is_fetched_again(
    world: ToyChain, gateway: FakeMirrorGateway, options: list[str], tmp_path: Path
) -> None:
    mine = tmp_path / "mine"
    assert run_command("mirror", mine, "--once", *options).exit_code == EXIT_OK
    whole = (mine / "checkpoint").read_bytes()
    for left in (b"", bytes(len(whole))):
        (mine / "checkpoint").write_bytes(left)
        gateway.asked.clear()
        again = run_command("mirror", mine, "--once", *options)
        assert again.exit_code == EXIT_OK, again.output
        assert (mine / "checkpoint").read_bytes() == whole
        assert not [each for each in gateway.asked if "/tile/" in each]


def test_a_corrupt_local_checkpoint_is_reported_without_blaming_the_gateway(
    options: list[str], tmp_path: Path, url: str
) -> None:
    mine = tmp_path / "mine"
    assert run_command("mirror", mine, "--once", *options).exit_code == EXIT_OK
    (mine / "checkpoint").write_bytes(b"a shopping list\n")
    for command in (["mirror", mine, "--once"], ["export", mine]):
        refused = run_command(*command, *options)
        assert refused.exit_code in (EXIT_USAGE, EXIT_FAILED)
        assert f"{mine / 'checkpoint'} cannot be read" in refused.output
        assert url not in refused.output
    assert (mine / "checkpoint").read_bytes() == b"a shopping list\n"


def test_each_run_repairs_one_slice_and_adds_a_finished_month(
    gateway: FakeMirrorGateway, options: list[str], world: ToyChain, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("comity._contracts.audit.replay.ContractReplay", Replay)
    later = ToyChain()
    later.grow(60, 9)
    month_end, later.time_ms = later.chain.size, later.time_ms + 40 * 86_400_000
    later.grow(1)
    gateway.folder, mine = archive_at(later, tmp_path / "later", later.chain.height), tmp_path / "mine"
    gateway.take_genesis_from(gateway.folder)
    assert run_command("mirror", mine, *options, "--once").exit_code == EXIT_OK
    assert {path.name for path in (tmp_path / "mine.states").iterdir()} == {f"{month_end:012}.increment", "states"}
    for name in ("000", "001"):
        (mine / "tile/entries" / name).write_bytes(b"")
    for _ in range(2):
        result = run_command("mirror", mine, *options, "--once", "--recheck", 1, "--json")
        assert json.loads(result.stdout)["files_written"] == 1
    assert files_of_the_log(mine) == files(gateway.folder)


@pytest.mark.parametrize("command", [("mirror", "--once"), ("export",)])
def test_the_states_of_the_gateways_backup_come_with_the_archive(gateway, options, tmp_path, command):
    later = ToyChain()
    for _ in range(3):
        later.grow(5, 9)
        later.time_ms += 40 * 86_400_000
    gateway.folder = archive_at(later, tmp_path / "later", later.chain.height)
    gateway.take_genesis_from(gateway.folder)
    with mock.patch("comity._contracts.audit.replay.ContractReplay", Replay):
        run_command("state", "export", gateway.folder, "--policy", tmp_path / "border.policy", status=0)
    result = run_command(*command, tmp_path / "mine", *options, status=0)
    assert files(tmp_path / "mine.states") == files(tmp_path / "later.states")
    assert len(files(tmp_path / "mine.states")) == 4
    assert "warning: " + str(tmp_path / "mine") not in result.stderr


def test_a_backup_from_a_gateway_that_is_behind_records_no_success(world, gateway, options, tmp_path, monkeypatch):
    successes = []
    monkeypatch.setattr(
        "comity._nodes.cli.servers.backup._opened", lambda _: nullcontext((None, ManagedFolder(tmp_path)))
    )
    monkeypatch.setattr(ManagedFolder, "record_success", lambda *each: successes.append(each))
    (tmp_path / "gateway.toml").touch()
    backup = "backup", "archive", tmp_path / "mine", "--config", tmp_path / "gateway.toml", *options
    run_command(*backup, status=0)
    gateway.folder = archive_at(world, tmp_path / "behind", 30)
    assert "nothing was copied or checked" in run_command(*backup, status=3).stderr
    assert len(successes) == 1

"""Commands that read an archive while a mirror extends it and removes the old partial tiles."""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from comity._api.client.static_archive import ArchiveSite
from comity._ledger.archive import proofs
from comity._ledger.archive.export import export_archive
from comity._ledger.merkle import leaf_hash
from comity._nodes.exit_status import EXIT_OK
from tests.support.commands import run_command
from tests.support.harnesses.toy_chain import ToyChain


@pytest.fixture
def world(tmp_path: Path) -> ToyChain:
    world = ToyChain()
    world.grow(3)
    (tmp_path / "a.policy").write_bytes(world.policy())
    export_archive(world.chain, tmp_path / "archive", world.policy(), world.note())
    return world


@contextmanager
def served(folder: Path) -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def growing_before(read: Callable[..., Any], world: ToyChain, archive: Path) -> Callable[..., Any]:
    """Wrap a function so that the archive grows before its first call."""
    left = [True]

    def grown(*given: Any) -> Any:
        if left:
            left.clear()
            world.grow(2)
            export_archive(world.chain, archive, world.policy(), world.note())
        return read(*given)

    return grown


def test_a_proof_is_built_while_the_archive_grows(
    world: ToyChain, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tile = growing_before(proofs.ArchiveFolder.tile, world, tmp_path / "archive")
    monkeypatch.setattr(proofs.ArchiveFolder, "tile", tile)
    statement, policy = leaf_hash(world.chain.entry(6)).hex(), ("--policy", tmp_path / "a.policy")
    made = run_command(
        "proof", statement, "--archive", tmp_path / "archive", *policy, "--out", tmp_path / "a.tlog-proof"
    )
    assert made.exit_code == EXIT_OK, made.output
    assert run_command("verify", tmp_path / "a.tlog-proof", *policy).exit_code == EXIT_OK


@pytest.mark.parametrize("is_served", [False, True], ids=["folder", "web server"])
def test_a_proof_is_compared_while_the_archive_grows(
    world: ToyChain, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_served: bool
) -> None:
    archive, proof, policy = tmp_path / "archive", tmp_path / "a.tlog-proof", ("--policy", tmp_path / "a.policy")
    run_command("proof", leaf_hash(world.chain.entry(6)).hex(), "--archive", archive, *policy, "--out", proof, status=0)
    world.grow(1)
    export_archive(world.chain, archive, world.policy(), world.note())
    opened_size, reader = world.chain.size, ArchiveSite if is_served else proofs.ArchiveFolder
    monkeypatch.setattr(reader, "tile", growing_before(reader.tile, world, archive))

    with served(archive) as url:
        compared = run_command("verify", proof, *policy, "--against", url if is_served else archive)

    assert compared.exit_code == EXIT_OK, compared.output
    assert world.chain.size > opened_size

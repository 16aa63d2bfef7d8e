"""Commands that read an archive while a mirror extends it and removes the old partial tiles."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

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


def test_a_proof_is_built_from_the_extended_archive(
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

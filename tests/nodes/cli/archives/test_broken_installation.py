"""An auditor's broken installation is never blamed on the archive."""

import sys

import pytest

from comity._contracts.execute import BlockExecution
from comity._ledger.algorithms.eddsa import IncompatibleLibsodium
from comity._nodes.cli import main
from tests.support.paths import ROOT

EXAMPLES = ROOT / "docs/examples"


@pytest.mark.parametrize(
    ("error", "status", "message"),
    [
        (ImportError("cannot import name 'rules'"), 3, "could not check"),
        (RecursionError(), 3, "says nothing about what was checked"),
        (IncompatibleLibsodium("another libsodium"), 3, "another libsodium"),
        (KeyError("what an archive might cause"), 1, "execution failed"),
    ],
    ids=["import", "recursion", "libsodium", "archive"],
)
def test_only_an_error_that_every_machine_would_get_fails_the_audit(monkeypatch, capsys, error, status, message):
    def fail(*_):
        raise error

    monkeypatch.setattr(BlockExecution, "execute", fail)
    monkeypatch.setattr(
        sys, "argv", ["comity", "audit", f"{EXAMPLES}/archive", "--policy", f"{EXAMPLES}/archive.trust"]
    )
    with pytest.raises(SystemExit) as ended:
        main()
    assert message in "".join(capsys.readouterr())
    assert ended.value.code == status

"""Whoever verifies a file loads no contract's rules, and still checks statements by the contracts' own tables."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from comity._contracts.payloads import SCHEMAS
from comity._contracts.proofs.crossing_history import is_certificate_kind, newest_schema
from tests.support.paths import ROOT
from tests.tools.docgen.verify_tables import replay_tables_json
from tests.tools.trusted_code import VERIFYING, is_within

MAX_LINES = 33_000
CERTIFICATE = ("docs/examples/vector.crossing", "docs/examples/vector.trust")
COMMAND = """
from comity._nodes.cli import main
sys.argv = ["comity", "verify", sys.argv[1], "--policy", sys.argv[2]]
try:
    main()
except SystemExit as ended:
    assert not ended.code
"""
LIBRARY = """
from comity.verify import verify
assert verify(sys.argv[1], sys.argv[2]).authentic
"""
LIST_MODULES = """
print(json.dumps({name: each.__file__ for name, each in sys.modules.items() if name.startswith("comity")}))
"""


def files_loaded_by(program):
    """Return the file of each of our modules that a program has loaded after it has verified the certificate."""
    command = [sys.executable, "-c", f"import json, sys{program}{LIST_MODULES}", *CERTIFICATE]
    return json.loads(subprocess.check_output(command, cwd=ROOT, text=True).splitlines()[-1])


def test_the_command_loads_a_bounded_number_of_lines_and_no_rules():
    files = files_loaded_by(COMMAND)

    assert "comity._contracts.verdict.movement" in files
    assert [module for module in files if is_within(module, VERIFYING["forbidden_modules"])] == []
    assert sum(len(Path(path).read_bytes().splitlines()) for path in files.values()) <= MAX_LINES


def test_the_library_loads_the_executor_of_its_audit_but_no_rules():
    files = files_loaded_by(LIBRARY)

    loaded = {module for module in files if is_within(module, VERIFYING["forbidden_modules"])}
    assert loaded == {"comity._contracts.catalogue", "comity._contracts.execute"}


def test_the_tables_of_the_replay_are_those_of_the_contracts():
    stored = (ROOT / "contracts/proofs/replay_tables.json").read_text(encoding="utf-8")

    assert stored == replay_tables_json(), "run: make generate"


@pytest.mark.parametrize("contract", ["declaration", "escort"])
def test_a_payload_is_checked_by_the_schema_that_signers_use(contract):
    kinds = [kind for kind in SCHEMAS if kind.startswith(f"{contract}.") and is_certificate_kind(kind)]

    assert kinds
    assert [kind for kind in kinds if newest_schema(kind) is not SCHEMAS[kind]] == []

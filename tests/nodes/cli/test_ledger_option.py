"""`--ledger` names the ledger that a command signs for."""

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of, is_bound, is_bound_elsewhere
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.cli.registrar.require_binding import extended_roles
from tests.support.commands import run_command
from tests.support.contracts.governing import parameter
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.ledger.policies import policy_text
from tests.support.nodes.two_ledgers import signed

GENESIS = MemoryValidators().genesis
LEDGER = genesis_sha256_of(GENESIS.encode())


def _ids(value):
    """The hashes differ from process to process, so they cannot be part of a test's id."""
    return type(value).__name__


@pytest.fixture
def sign(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_command("keys", "new", "own.key")
    (tmp_path / "genesis.cbor").write_bytes(GENESIS.encode())
    (tmp_path / "cut.cbor").write_bytes(GENESIS.encode()[:-9])
    (tmp_path / "plain.policy").write_text(policy_text(GENESIS, "kz-kgd"))
    trust = TrustFile(GENESIS, "kz-kgd").encode()
    (tmp_path / "kz.trust").write_bytes(trust)
    (tmp_path / "cut.trust").write_bytes(trust[:-40])
    (tmp_path / "empty").touch()
    (tmp_path / "p.json").write_text('{"proposal": {"hex": "%s"}}' % ("00" * 32))
    words = ("--key", "own.key", "--as", "kz-kgd/registrar", "--kind", "governance.approve", "--about", "kz-kgd/1")
    return lambda *more: run_command("sign", *words, "--payload", "p.json", "--out", "out.cose", *more)


@pytest.mark.parametrize("value", ["kz.trust", "genesis.cbor", LEDGER.hex(), LEDGER.hex().upper()], ids=_ids)
@pytest.mark.parametrize("by_variable", [False, True])
def test_signing_offline_binds_to_the_named_ledger(sign, tmp_path, monkeypatch, value, by_variable):
    if by_variable:
        monkeypatch.setenv("COMITY_LEDGER", value)
    result = sign() if by_variable else sign("--ledger", value)
    statement = parse_statement((tmp_path / "out.cose").read_bytes())
    assert (result.exit_code, "warning" in result.stderr, LEDGER.hex()[:8] in result.stderr) == (0, False, True)
    assert is_bound(statement.cti)
    assert not is_bound_elsewhere(statement.cti, statement.sub, LEDGER)


def test_without_a_ledger_it_signs_as_before_and_warns(sign, tmp_path):
    result = sign()
    statement = parse_statement((tmp_path / "out.cose").read_bytes())
    assert (result.exit_code, result.stdout, is_bound(statement.cti)) == (0, f"{statement.id_hex}\n", False)
    assert "--ledger" in result.stderr


@pytest.mark.parametrize(
    "value", ["cut.trust", "cut.cbor", "plain.policy", "empty", "own.key", "missing", ".", LEDGER.hex()[:-1]], ids=_ids
)
def test_what_names_no_ledger_is_refused_and_nothing_is_signed(sign, tmp_path, value):
    result = sign("--ledger", value)
    assert (result.exit_code, f"--ledger {value}: " in result.stderr) == (2, True)
    assert not (tmp_path / "out.cose").exists()


@pytest.mark.parametrize(("ledger", "status"), [(LEDGER, 0), (bytes(32), 1)], ids=_ids)
def test_a_proposal_for_another_ledger_is_not_approved_ahead(sign, tmp_path, ledger, status):
    key = PrivateKey.from_pem((tmp_path / "own.key").read_bytes())
    payload = {"title": "t", "changes": [parameter("corridor_m", 3000)]}
    (tmp_path / "proposal.cose").write_bytes(signed(key, ledger, "governance.propose", "kz-kgd/1", payload).raw)
    who = ("--key", "own.key", "--as", "cn-gacc/registrar", "--signed-by", "own.key.pub")
    result = run_command(
        "governance", "approve-ahead", "proposal.cose", *who, "--ledger", "genesis.cbor", "--out", "out.cose"
    )
    assert (result.exit_code, (tmp_path / "out.cose").exists()) == (status, not status), result.output


@pytest.mark.parametrize(
    ("present", "added", "expected"),
    [
        ("none", ("customs",), "customs.registrar customs.officer customs.system"),
        ("none", ("truck", "truck"), "customs.registrar truck"),
        ("truck customs.registrar", ("declarant",), "customs.registrar declarant truck"),
        ("truck", ("all",), "all"),
        ("all", ("truck",), "all"),
    ],
)
def test_require_binding_only_adds_roles(present, added, expected):
    assert extended_roles(present, added) == expected

"""The command line: exit statuses that scripts can rely on, errors that say what to do, and a light install."""

import json
from pathlib import Path

import pytest

from comity._ledger.installation import install_command
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.ledger import corridor
from tests.support.ledger.proof_check import POLICY, STATEMENT, proof_of
from tests.support.nodes.light_install import run_light
from tests.support.proofs.proving import started


@pytest.fixture
def proof(tmp_path: Path) -> Path:
    (tmp_path / "a.policy").write_bytes(POLICY)
    (tmp_path / "a.cose").write_bytes(STATEMENT)
    (tmp_path / "a.tlog-proof").write_bytes(proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-1")))
    (tmp_path / "lonely.tlog-proof").write_bytes(proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-1")))
    return tmp_path / "a.tlog-proof"


def test_a_valid_proof_exits_with_0_and_says_what_was_not_checked(proof: Path) -> None:
    result = run_command("verify", proof, "--policy", proof.with_suffix(".policy"), "--verbose")
    assert result.exit_code == EXIT_OK
    assert "holds" in result.output
    assert "not checked:" in result.output


def test_an_invalid_proof_exits_with_1_and_names_the_check(proof: Path) -> None:
    proof.write_bytes(proof_of(STATEMENT, ("kz-kgd-1", "kz-kgd-2")))
    result = run_command("verify", proof, "--policy", proof.with_suffix(".policy"), "--json")
    assert result.exit_code == EXIT_FAILED
    checks = json.loads(result.stdout)["proofs"][0]["checks"]
    assert [check["name"] for check in checks if check["verdict"] == "fails"] == ["quorum"]
    assert "missing cn" in next(check["detail"] for check in checks if check["name"] == "quorum")


def test_one_bad_proof_among_good_ones_exits_with_1(proof: Path, tmp_path: Path) -> None:
    bad = tmp_path / "b.tlog-proof"
    bad.write_bytes(proof.read_bytes()[:-10])
    bad.with_suffix(".cose").write_bytes(STATEMENT)
    assert run_command("verify", proof, bad, "--policy", proof.with_suffix(".policy")).exit_code == EXIT_FAILED


def test_a_single_receipt_is_verified_with_the_statement_beside_it(tmp_path: Path) -> None:
    (tmp_path / "a.receipt").write_bytes(started().receipt("kz-kgd-1").encode())
    (tmp_path / "a.cose").write_bytes(corridor.STATEMENT.raw)
    (tmp_path / "a.policy").write_bytes(corridor.policy_text("kz").replace(b"quorum both", b"quorum kz"))
    result = run_command("verify", tmp_path / "a.receipt", "--policy", tmp_path / "a.policy")
    assert result.exit_code == EXIT_OK, result.output
    # One that has the name of a statement is not its own statement.
    (tmp_path / "a.receipt").rename(tmp_path / "b.cose")
    result = run_command("verify", tmp_path / "b.cose", "--policy", tmp_path / "a.policy")
    assert (result.exit_code, "no statement beside it" in result.output) == (EXIT_USAGE, True), result.output
    named = run_command(
        "verify", tmp_path / "b.cose", "--statement", tmp_path / "a.cose", "--policy", tmp_path / "a.policy"
    )
    assert named.exit_code == EXIT_OK, named.output


@pytest.mark.parametrize(
    ("arguments", "status", "says"),
    [
        (["verify"], EXIT_USAGE, "Missing argument"),
        (["verify", "{dir}/a.tlog-proof"], EXIT_USAGE, "Missing option '--policy'"),
        (["verify", "{dir}/none", "--policy", "{dir}/a.policy", "--statement", "{dir}/a.cose"], EXIT_UNAVAILABLE, "No"),
        (["verify", "{dir}/a", "{dir}/b", "--policy", "{dir}/a.policy", "--statement", "x"], EXIT_USAGE, "one FILE"),
        (["verify", "{dir}/lonely.tlog-proof", "--policy", "{dir}/a.policy"], EXIT_USAGE, "with --statement"),
        (["verify", "{dir}/a.cose", "--policy", "{dir}/a.policy", "--statement", "x"], EXIT_USAGE, "only to a"),
        (["verify", "{dir}/a.cose", "--policy", "{dir}/a.policy"], EXIT_FAILED, "by itself proves nothing"),
        (["audit", "{dir}/none", "--policy", "{dir}/a.policy"], EXIT_UNAVAILABLE, "no such directory"),
        (["audit", "{dir}", "--policy", "{dir}/a.cose"], EXIT_USAGE, "a.cose"),
        (["verify", "{dir}/a.tlog-proof", "--policy", "{dir}/a.cose"], EXIT_USAGE, "a.cose"),
        (["export", "{dir}/x", "--gateway", "http://127.0.0.1:1", "--policy", "{dir}/a.policy"], EXIT_USAGE, "--as"),
        (["audit", "{dir}", "--policy", "{dir}/none"], EXIT_UNAVAILABLE, "No such file"),
        (["nonsense"], EXIT_USAGE, "No such command"),
        (["keys", "show", "{dir}/a.cose"], EXIT_USAGE, "pem"),
        (["keys", "new", "{dir}/a.cose"], EXIT_USAGE, "nothing is overwritten"),
        (["status", "--gateway", "nonsense"], EXIT_USAGE, "expected a URL"),
        (["network", "init", "{dir}"], EXIT_USAGE, "never overwritten"),
        (["network", "init", "{dir}/n", "--authority", "kz"], EXIT_USAGE, "expected NAME:COUNTRY"),
        (
            ["network", "init", "{dir}/n", "--parameter", "iat_skew_hard_s=60"],
            EXIT_USAGE,
            "iat_skew_soft_s: expected at most iat_skew_hard_s, 60, got 300",
        ),
        (["validator", "run", "--config", "{dir}/none.toml"], EXIT_USAGE, "cannot be read"),
        (["gateway", "run", "--config", "{dir}/none.toml"], EXIT_USAGE, "cannot be read"),
    ],
)  # fmt: skip
def test_each_wrong_call_has_its_status_and_says_what_is_wrong(
    proof: Path, arguments: list[str], status: int, says: str
) -> None:
    result = run_command(*(argument.replace("{dir}", str(proof.parent)) for argument in arguments))
    assert (result.exit_code, says in result.output) == (status, True), result.output


def test_an_unreachable_gateway_exits_with_3() -> None:
    result = run_command("status", "--gateway", "http://127.0.0.1:1")
    assert result.exit_code == EXIT_UNAVAILABLE
    assert "http://127.0.0.1:1" in result.output


def test_a_new_key_is_private_and_its_public_part_can_be_shown(tmp_path: Path) -> None:
    for alg in ("eddsa", "es256"):
        path = tmp_path / f"{alg}.key"
        made = run_command("keys", "new", path, "--alg", alg, "--json")
        assert made.exit_code == EXIT_OK
        assert path.stat().st_mode & 0o777 == 0o600
        for shown in (
            run_command("keys", "show", path, "--json"),
            run_command("keys", "show", f"{path}.pub", "--json"),
        ):
            assert json.loads(shown.stdout) == json.loads(made.stdout)


def test_a_payload_that_the_contract_would_refuse_is_refused_before_it_is_signed(tmp_path: Path) -> None:
    run_command("keys", "new", tmp_path / "k")
    (tmp_path / "p.json").write_text('{"kid": {"hex": "00"}, "reason": "r"}')
    out = tmp_path / "s.cose"
    sign = ("sign", "--key", tmp_path / "k", "--as", "kz-kgd/registrar", "--payload", tmp_path / "p.json", "--out", out)
    for kind, about, says in (
        ("registry.suspend", "kz/truck/t-1", "expected 32 bytes"),
        ("registry.suspend", "KZ TRUCK", "subject_invalid"),
        ("registry.nonsense", "kz/truck/t-1", "kind_unknown"),
        ("registry.suspnd", "kz/truck/t-1", "did you mean registry.suspend?"),
    ):
        result = run_command(*sign, "--kind", kind, "--about", about)
        assert (result.exit_code, says in result.output) == (EXIT_USAGE, True), result.output
    (tmp_path / "p.json").write_text("[" * 100_000)
    assert run_command(*sign, "--kind", "escort.load", "--about", "19GBCKKCQSXV2FGVA8").exit_code == EXIT_USAGE
    (tmp_path / "p.json").write_text('{"mass_g": 1.5}')
    said = run_command(*sign, "--kind", "escort.load", "--about", "19GBCKKCQSXV2FGVA8").output
    assert "p.json: line 1: mass_g: expected a whole number, got 1.5" in said
    assert not out.exists()


def test_verify_and_audit_run_without_any_of_the_extras(proof: Path, tmp_path: Path) -> None:
    assert run_light("verify", proof, "--policy", proof.with_suffix(".policy")).returncode == EXIT_OK
    (tmp_path / "archive" / "tile").mkdir(parents=True)
    options = ("--policy", proof.with_suffix(".policy"), "--states", tmp_path / "states", "--json")
    audited = run_light("audit", tmp_path / "archive", *options)
    assert audited.returncode == EXIT_FAILED, audited.stderr
    assert json.loads(audited.stdout)["holds"] is False


@pytest.mark.parametrize(
    ("arguments", "extras"),
    [
        (["status", "--gateway", "http://127.0.0.1:1"], "client"),
        (["gateway", "run", "--config", "{dir}/gateway.toml"], "gateway"),
        (["demo", "--out", "{dir}/out"], "node,gateway"),
        (["up", "--keep", "{dir}/out"], "node,gateway"),
        (
            [
                "pass",
                "fetch",
                "19GBCKKCQSXV2FGVA8",
                "--gateway",
                "http://127.0.0.1:1",
                "--out",
                "{dir}/a.pass",
                "--qr",
                "{dir}/a.svg",
            ],
            "certificate",
        ),
    ],
)
def test_a_command_that_needs_extras_names_them_all_before_it_makes_anything(
    tmp_path: Path, arguments: list[str], extras: str
) -> None:
    (tmp_path / "gateway.toml").touch()
    result = run_light(*(argument.format(dir=tmp_path) for argument in arguments))
    assert result.returncode == EXIT_UNAVAILABLE, result.stderr
    assert install_command(extras) in result.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["gateway.toml"]


@pytest.mark.parametrize(
    ("arguments", "status", "says"),
    [
        (["CSQU3054383"], EXIT_OK, "is a container, ISO 6346: owner CSQ  category U  serial 305438  check_digit 3"),
        (["CSQU3054384"], EXIT_OK, "character 11: expected check digit 3, got '4'"),
        (["CSQU3054384", "--kind", "container"], EXIT_FAILED, "character 11: expected check digit 3"),
        (["csqu 305438-3"], EXIT_OK, "is a container, ISO 6346, written CSQU3054383"),
        (["CSQU3054383", "???"], EXIT_FAILED, "is not a valid movement reference number"),
        (["x" * 129], EXIT_USAGE, "expected at most 128 characters, got 129"),
        (["CSQU3054383", "--kind", "nonsense"], EXIT_USAGE, "Invalid value for '--kind'"),
    ],
)
def test_identify_says_what_a_text_is_and_which_character_is_wrong(
    arguments: list[str], status: int, says: str
) -> None:
    result = run_command("identify", *arguments)
    assert (result.exit_code, says in result.output) == (status, True), result.output


def test_identify_takes_lines_of_standard_input_and_gives_json() -> None:
    result = run_command("identify", "--json", "--kind", "mrn", "-", input="19GBCKKCQSXV2FGVA8\nx\n")
    good, bad = json.loads(result.output)
    assert result.exit_code == EXIT_FAILED
    assert good["readings"][0]["parts"]["country"] == "GB"
    assert bad["errors"] == [{"kind": "mrn", "character": 1, "expected": "a digit of the year", "got": "'x'"}]

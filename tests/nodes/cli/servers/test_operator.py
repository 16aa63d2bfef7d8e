"""`comity validator further-key --lines` writes the file that both authorities use to agree on the key."""

from pathlib import Path

from comity._ledger.algorithms import gost3410, sm2
from comity._ledger.tlog.agreed_cosigners import agreed_lines, parse_agreed
from comity._nodes.exit_status import EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.ledger.kazakh_keys import PASSWORD, kazakh_pkcs12


def test_the_witness_line_is_appended_on_a_line_of_its_own(tmp_path: Path) -> None:
    assert run_command("network", "init", tmp_path / "border", "--validators", "1").exit_code == EXIT_OK
    config = tmp_path / "border/validators/kz-kgd-1/validator.toml"
    make = ("validator", "further-key", config, "--alg")
    nowhere = run_command(*make, "sm2", "--lines", tmp_path / "none" / "by-law.lines")
    assert (nowhere.exit_code, "none: there is no such folder" in nowhere.output) == (EXIT_USAGE, True), nowhere.output
    assert not config.with_name("sm2.key").exists()
    lines = tmp_path / "by-law.lines"
    lines.write_text("# agreed in Baketu")  # as some editors save it: without a final line ending
    assert run_command(*make, "sm2", "--lines", lines).exit_code == EXIT_OK
    assert run_command(*make, "gost", "--lines", lines).exit_code == EXIT_OK
    assert [each.name for each in parse_agreed(agreed_lines(lines.read_bytes()) or "").witnesses] == [
        "kz-kgd-1-sm2",
        "kz-kgd-1-gost",
    ]


def test_the_witness_line_is_printed_if_it_cannot_be_written(tmp_path: Path) -> None:
    assert run_command("network", "init", tmp_path / "border", "--validators", "1").exit_code == EXIT_OK
    config = tmp_path / "border/validators/kz-kgd-1/validator.toml"
    full = run_command("validator", "further-key", config, "--alg", "sm2", "--lines", "/dev/full")
    assert full.exit_code == EXIT_UNAVAILABLE
    assert "/dev/full: No space left on device; add this line to it: witness kz-kgd-1-sm2 kz-kgd-1+" in full.output
    assert config.with_name("sm2.key").exists()


def test_an_extra_key_is_imported_from_pkcs12_and_a_missing_library_is_named(tmp_path: Path, monkeypatch) -> None:
    assert run_command("network", "init", tmp_path / "border", "--validators", "1").exit_code == EXIT_OK
    folder, secret = tmp_path / "border/validators/kz-kgd-1", bytes(range(1, 65))
    (tmp_path / "a.p12").write_bytes(kazakh_pkcs12(secret))
    make = ["validator", "further-key", str(folder / "validator.toml"), "--alg"]
    take = [*make, "gost", "--pkcs12", str(tmp_path / "a.p12")]
    wrong = run_command(*take, input="wrong\n")
    assert (wrong.exit_code, "password is wrong" in wrong.stderr) == (EXIT_USAGE, True)
    assert run_command(*take, input=f"{PASSWORD}\n").exit_code == EXIT_OK
    assert (folder / "gost.key").read_bytes() == gost3410.Signer(secret).to_pem()
    monkeypatch.setattr(sm2, "_load_gmssl", lambda: None)
    assert "warning: SM2 secret keys are used in plain Python" in run_command(*make, "sm2").stderr

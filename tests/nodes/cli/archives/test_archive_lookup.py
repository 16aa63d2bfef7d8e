"""`comity find --archive` returns the same results as a gateway's lookup in a validator's index."""

import json
from pathlib import Path

import pytest

from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.nodes.cli.archives.lookup_support import LookupPool
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.signed_chain import POLICY, crossed
from tests.support.nodes.light_install import run_light


@pytest.fixture(scope="module")
def validators() -> LookupPool:
    return LookupPool(crossed())


@pytest.fixture(scope="module")
def options(validators: LookupPool, tmp_path_factory: pytest.TempPathFactory) -> tuple[str | Path, ...]:
    from comity._ledger.archive.export import export_archive

    folder = tmp_path_factory.mktemp("find")
    ledger = crossed()
    assert ledger.chain.root == validators.chain.root
    export_archive(ledger.chain, folder / "archive", POLICY, ledger.note())
    (folder / "a.policy").write_bytes(POLICY)
    return "--archive", folder / "archive", "--policy", folder / "a.policy"


def test_every_identifier_finds_what_it_finds_over_a_gateway(
    validators: LookupPool, options: tuple[str | Path, ...]
) -> None:
    own = next(each for each in validators.answer(c.MRN) if each["contract"] == "escort")["identifiers"]
    numbers = [text for each in own["declarations"] for text in each["numbers"].values() if text]
    asked = [c.MRN, c.UCR, own["vehicle"], own["truck"], *own["containers"], *own["seals"], *numbers]
    assert len(asked) >= 7
    for text in [*asked, own["vehicle"].lower()]:
        expected = validators.answer(text)
        found = run_command("find", text, *options, "--json")
        assert expected, text
        assert (found.exit_code, json.loads(found.stdout)) == (EXIT_OK, {"found": expected, "more": False}), text
    of_declarant = json.loads(run_command("find", "kz/declarant/agro", *options, "--json").stdout)["found"]
    declaration, registration = validators.answer("kz/declarant/agro")
    assert of_declarant == [declaration, validators.answer(c.UCR)[0], registration]
    by_kind = run_command("find", numbers[0], *options, "--kind", "number", "--json")
    assert json.loads(by_kind.stdout)["found"] == validators.answer(numbers[0], "number")
    assert len(validators.answer(c.UCR)) == 2, "the declaration and its movement"
    one = run_command("find", c.UCR, *options, "--limit", 1, "--json")
    assert json.loads(one.stdout) == {"found": validators.answer(c.UCR)[:1], "more": True}


def test_the_light_install_finds_by_days_and_writes_certificates(
    options: tuple[str | Path, ...], tmp_path: Path
) -> None:
    found = run_light("find", c.MRN, *options, "--out", tmp_path / "court", "--from", "2020-01-01")
    assert found.returncode == EXIT_OK, found.stderr
    assert f"escort/{c.MRN}: " in found.stdout
    assert " since 20" in found.stdout
    certificate = tmp_path / "court" / f"{c.MRN}.crossing"
    assert run_command("verify", certificate, *options[2:], "--require", "authentic").exit_code == EXIT_OK
    assert run_command("find", c.MRN, *options, "--to", "2020-01-01").exit_code == EXIT_FAILED


def test_invalid_queries_and_invalid_archives_give_errors(options: tuple[str | Path, ...], tmp_path: Path) -> None:
    archive, policy = options[:2], options[2:]
    for arguments in ((), archive, (*options, "--gateway", "http://x.invalid"), (*options, "--as", "kz/auditor")):
        assert run_command("find", c.MRN, *arguments).exit_code == EXIT_USAGE, arguments
    assert run_command("find", "???", *options).exit_code == EXIT_USAGE
    assert run_command("find", c.UCR, "--kind", "container", *options).exit_code == EXIT_USAGE
    nothing = run_command("find", "kz/carrier/nobody", *options)
    assert (nothing.exit_code, nothing.stdout) == (EXIT_FAILED, "")
    assert "mentions kz/carrier/nobody" in nothing.stderr
    assert run_command("find", c.MRN, "--archive", tmp_path / "none", *policy).exit_code == EXIT_UNAVAILABLE
    (tmp_path / "empty").mkdir()
    assert run_command("find", c.MRN, "--archive", tmp_path / "empty", *policy).exit_code == EXIT_FAILED


def test_fetching_again_keeps_an_earlier_certificate_and_adds_one_only_if_the_records_changed(tmp_path: Path) -> None:
    post = ChainedPost(5)
    mrn, folder = post.trip(post.declare(), "started"), tmp_path / "trips"
    (tmp_path / "border.policy").write_bytes(POLICY)

    def fetch(name: str) -> list[str]:
        post.book.export(tmp_path / name)
        source = ("--archive", tmp_path / name, "--policy", tmp_path / "border.policy")
        return json.loads(run_command("find", mrn, *source, "--out", folder, "--json").stdout)["written"]

    (first,) = fetch("on the road")
    kept = Path(first).read_bytes()
    post.declare()
    assert fetch("another declaration") == [first]
    post.on(mrn, "discharged")
    assert fetch("discharged") == fetch("again") == [str(folder / f"{mrn}-2.crossing")]
    assert Path(first).read_bytes() == kept

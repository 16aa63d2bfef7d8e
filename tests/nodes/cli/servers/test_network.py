"""`comity network part`, `terms` and `agree`: exit statuses, what is shown, and that only public files travel."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import Result

from comity._nodes.config import load_gateway_config
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.nodes.setup.provisioning.node_folders_support import tree
from tests.support.commands import assert_refused, run_command
from tests.support.nodes.parts import side

ORIGIN = "comity.example/bakhty-baketu"


@pytest.fixture
def exchanged(tmp_path: Path) -> Path:
    """Both sides' folders, and the three files that both have."""
    for name, country, host in (("kz-kgd", "KZ", "203.0.113.11"), ("cn-gacc", "CN", "198.51.100.11")):
        folder = tmp_path / name
        nodes = ("--validator", f"{host}:7000", "--gateway", f"{host}:7010")
        made = run_command("network", "part", folder, "--authority", f"{name}:{country}", *nodes, "--json")
        assert made.exit_code == EXIT_OK, made.output
        Path(json.loads(made.output)["part"]).rename(tmp_path / f"{name}.part")
        (folder / f"{name}.part").write_bytes((tmp_path / f"{name}.part").read_bytes())
    assert run_command("network", "terms", tmp_path / "border.terms", "--origin", ORIGIN).exit_code == EXIT_OK
    return tmp_path


def agree(root: Path, name: str, *more: str | Path) -> Result:
    (other,) = {"kz-kgd", "cn-gacc"} - {name}
    return run_command("network", "agree", root / name, root / "border.terms", root / f"{other}.part", *more)


def read_out(root: Path, name: str) -> str:
    return str(json.loads(agree(root, name, "--json").stdout)["read_out"])


def test_both_sides_see_the_same_network_and_compare_fingerprints_before_anything_is_written(exchanged: Path) -> None:
    before = tree(exchanged)
    shown = {name: agree(exchanged, name).output for name in ("kz-kgd", "cn-gacc")}
    summaries = {text.replace(" (this side)", "").partition("\nread to the other side:")[0] for text in shown.values()}
    assert len(summaries) == 1
    (summary,) = summaries
    for expected in (ORIGIN, "more than half", "kz-kgd, KZ", "cn-gacc, CN", "203.0.113.11:7000", "gate_wait_s = "):
        assert expected in summary
    assert tree(exchanged) == before
    for name, other in (("kz-kgd", "cn-gacc"), ("cn-gacc", "kz-kgd")):
        assert read_out(exchanged, name) in shown[name]
        assert read_out(exchanged, other) not in shown[name]
        made = agree(exchanged, name, "--fingerprint", read_out(exchanged, other))
        assert made.exit_code == EXIT_OK, made.output
        assert f"comity validator run --config {exchanged / name / 'validators' / f'{name}-1'}" in made.output


def test_agree_prints_the_created_network_as_json(exchanged: Path) -> None:
    found = json.loads(agree(exchanged, "kz-kgd", "--json").stdout)
    assert (found["origin"], found["majority"], found["made"]) == (ORIGIN, True, None)
    assert [each["name"] for each in found["authorities"]] == ["cn-gacc", "kz-kgd"]
    heard = read_out(exchanged, "cn-gacc")
    made = json.loads(agree(exchanged, "kz-kgd", "--fingerprint", heard, "--json").stdout)
    assert Path(made["made"]["validators"][0]["config"]).exists()


def test_the_gateways_are_set_up_to_copy_from_the_other_side(exchanged: Path) -> None:
    heard = ("--fingerprint", read_out(exchanged, "cn-gacc"))
    unknown = agree(exchanged, "kz-kgd", *heard, "--copy-from", "uz-sct=https://gateway.example")
    assert_refused(unknown, "not an authority of this network", status=2)
    made = agree(exchanged, "kz-kgd", *heard, "--copy-from", "cn-gacc=https://gateway.example")
    config = load_gateway_config(exchanged / "kz-kgd/gateways/kz-kgd-gateway-1/gateway.toml")
    assert [source.url for source in config.copying.sources] == ["https://gateway.example"]
    assert config.envelope_keys == ()
    assert config.copying.key.public.kid.hex() in made.output


def test_a_gateway_serves_https_and_copies_from_the_one_in_the_other_sides_part(exchanged: Path) -> None:
    agree(exchanged, "kz-kgd", "--fingerprint", read_out(exchanged, "cn-gacc"))
    config = load_gateway_config(exchanged / "kz-kgd/gateways/kz-kgd-gateway-1/gateway.toml")
    (source,) = config.copying.sources
    assert config.public_tls is not None
    assert source.url == "https://198.51.100.11:7010"
    assert source.authority_ca.read_bytes() == (exchanged / "cn-gacc/authorities/cn-gacc/ca.pem").read_bytes()


def test_a_gateway_copies_nothing_only_on_request(exchanged: Path) -> None:
    shutil.rmtree(exchanged / "cn-gacc")
    # The other side could not reach this gateway, so the part does not name it.
    nodes = ("--validator", "198.51.100.11:7000", "--gateway", "127.0.0.1:7010")
    run_command("network", "part", exchanged / "cn-gacc", "--authority", "cn-gacc:CN", *nodes, status=0)
    shutil.copy(exchanged / "cn-gacc/cn-gacc.part", exchanged)
    heard = ("--fingerprint", read_out(exchanged, "cn-gacc"))
    assert_refused(agree(exchanged, "kz-kgd", *heard), "or add --no-copy", status=2)
    agree(exchanged, "kz-kgd", *heard, "--no-copy")
    assert load_gateway_config(exchanged / "kz-kgd/gateways/kz-kgd-gateway-1/gateway.toml").copying is None


def test_a_wrong_fingerprint_exits_with_1_and_a_malformed_one_with_2(exchanged: Path) -> None:
    before = tree(exchanged)
    for heard, status in ((read_out(exchanged, "kz-kgd"), 1), ("0" * 30, 1), ("12345", 2), ("\x1b[2J", 2)):
        result = agree(exchanged, "kz-kgd", "--fingerprint", heard)
        assert result.exit_code == status, result.output
        assert "\x1b" not in result.output
    assert tree(exchanged) == before


def test_an_invalid_file_is_named(exchanged: Path) -> None:
    part = exchanged / "cn-gacc.part"
    kept = part.read_bytes()
    for data, status, says in (
        (kept.replace(b"198.51.100.11", b"198.51.100.12"), EXIT_FAILED, "the file was altered"),
        (kept[:-20], EXIT_USAGE, "cn-gacc.part: "),
        (b"\x1b]0;owned\x07", EXIT_USAGE, "is not a network part"),
        (side("kz-kgd").file, EXIT_FAILED, "two different parts of kz-kgd"),
    ):
        part.write_bytes(data)
        result = agree(exchanged, "kz-kgd")
        assert (result.exit_code, says in result.output) == (status, True), result.output
        assert "\x1b" not in result.output
    part.unlink()
    assert agree(exchanged, "kz-kgd").exit_code == EXIT_UNAVAILABLE


@pytest.mark.parametrize("name", ["border.terms", "cn-gacc.part"])
@pytest.mark.parametrize(
    ("codec", "line_end", "says"),
    [("utf-8", "\r\n", "Windows"), ("utf-8-sig", "\n", "byte order mark"), ("utf-16", "\n", "UTF-16")],
)
def test_a_file_changed_by_a_mail_program_is_diagnosed(
    exchanged: Path, name: str, codec: str, line_end: str, says: str
) -> None:
    path = exchanged / name
    path.write_bytes(path.read_text().replace("\n", line_end).encode(codec))
    result = agree(exchanged, "kz-kgd")
    assert result.exit_code == EXIT_USAGE
    assert f"{path}: an editor or a mail program has changed the file" in " ".join(result.output.split()).replace(
        "bad_terms: ", ""
    ).replace("bad_part: ", "")
    assert says in result.output


@pytest.mark.parametrize("name", ["border.terms", "cn-gacc.part"])
def test_whitespace_changed_by_a_mail_program_is_diagnosed(exchanged: Path, name: str) -> None:
    path = exchanged / name
    data = path.read_bytes()
    added, missing = "blanks or empty lines that were not there", "the end of its last line is missing"
    for changed, says in (
        (data + b"\n", added),
        (b"\n" + data, added),
        (data.replace(b"\n", b"\n\n"), added),
        (data.replace(b"\n", b"  \n", 1), added),
        (data[:-1], missing),
    ):
        path.write_bytes(changed)
        result = agree(exchanged, "kz-kgd")
        assert (result.exit_code, says in result.output) == (EXIT_USAGE, True), result.output


def test_terms_are_needed_once(exchanged: Path) -> None:
    part, terms = exchanged / "cn-gacc.part", exchanged / "border.terms"
    without = run_command("network", "agree", exchanged / "kz-kgd", part)
    assert without.exit_code == EXIT_USAGE
    assert "expected the terms" in without.output
    # Giving one's own part, or a file twice, changes nothing.
    twice = run_command("network", "agree", exchanged / "kz-kgd", part, terms, exchanged / "kz-kgd.part", terms)
    assert twice.output.partition("\nand with")[0] == agree(exchanged, "kz-kgd").output.partition("\nand with")[0]
    (exchanged / "other.terms").write_text(terms.read_text().replace(ORIGIN, f"{ORIGIN}-2"))
    other = run_command("network", "agree", exchanged / "kz-kgd", part, terms, exchanged / "other.terms")
    assert other.exit_code == EXIT_FAILED
    assert "two different terms" in other.output


def test_text_direction_marks_in_a_logs_name_are_escaped(exchanged: Path) -> None:
    terms = exchanged / "border.terms"
    terms.write_text(terms.read_text().replace("bakhty", "b\u202ekhty"))
    shown = agree(exchanged, "kz-kgd")
    assert shown.exit_code == EXIT_OK
    assert r"comity.example/b\u202ekhty-baketu" in shown.output
    assert "\u202e" not in shown.output


@pytest.mark.parametrize(
    "arguments",
    [
        ("part", "new", "--authority", "kz-kgd", "--validator", "a:7000"),
        ("part", "new", "--authority", "kz-kgd:KZ", "--validator", "a"),
        ("part", "new", "--authority", "kz-kgd:KZ"),
        ("terms", "new", "--origin", "two words"),
        ("terms", "new", "--origin", "a", "--parameter", "lapse=1"),
        ("terms", "new", "--origin", "a", "--parameter", "offer_lapse_s=30 min"),
        ("terms", "new", "--origin", "a", "--contract", "none"),
        ("terms", "new", "--origin", "a", "--parameter=mass_tolerance_g=1", "--parameter=mass_tolerance_g=2"),
    ],
)
def test_mistyped_options_create_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: tuple[str, ...]
) -> None:
    monkeypatch.chdir(tmp_path)
    assert run_command("network", *arguments).exit_code == EXIT_USAGE
    assert tree(tmp_path) == {}


def test_terms_are_never_overwritten(exchanged: Path) -> None:
    kept = (exchanged / "border.terms").read_bytes()
    assert run_command("network", "terms", exchanged / "border.terms", "--origin", "another").exit_code == EXIT_USAGE
    assert (exchanged / "border.terms").read_bytes() == kept


def test_a_new_volume_counts_as_empty(tmp_path: Path) -> None:
    for name in ("network", "part"):
        (tmp_path / name / "lost+found").mkdir(parents=True)
    nodes = ("--validator", "203.0.113.11:7000", "--gateway", "203.0.113.11:7010")
    assert run_command("network", "part", tmp_path / "part", "--authority", "kz-kgd:KZ", *nodes).exit_code == EXIT_OK
    init = ("network", "init", tmp_path / "network", "--origin", ORIGIN, "--authority", "kz-kgd:KZ")
    assert run_command(*init, "--authority", "cn-gacc:CN").exit_code == EXIT_OK
    assert run_command(*init, "--authority", "cn-gacc:CN").exit_code == EXIT_USAGE

"""Large declarations on the command line: a document of 999 items becomes a statement and a list, and is read again."""

import json
import secrets
from pathlib import Path

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._contracts.declaration.private_fields import conceal, default_sealed_fields
from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import MAX_STATEMENT_BYTES, parse_statement
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts import large
from tests.support.formats.large_wco import many

SIDES = ("--home", "kz-kgd", "--partner", "cn-gacc")
WHO = "kz/declarant/astyk"


@pytest.fixture
def key(tmp_path: Path) -> Path:
    path = tmp_path / "declarant.pem"
    path.write_bytes(PrivateKey.generate(EDDSA).to_pem())
    return path


@pytest.fixture
def payload(tmp_path: Path) -> Path:
    path = tmp_path / "large.cbor"
    path.write_bytes(cbor.encode({"home": "kz-kgd", "partner": "cn-gacc", "content": large.content(count=300)}))
    return path


def signed(payload: Path, key: Path, out: Path) -> Path:
    arguments = ("--as", WHO, "--key", key, "--kind", "declaration.lodge", "--about", large.UCR, "--payload", payload)
    assert run_command("sign", *arguments, "--open", "--out", out).exit_code == EXIT_OK
    return out


def test_a_document_of_999_items_is_imported_into_a_statement_and_its_goods_list(key: Path, tmp_path: Path) -> None:
    document, out = tmp_path / "parcels.xml", tmp_path / "out"
    document.write_bytes(many(999, "男式涤纶填充夹克，带拉链和可拆卸风帽，适用于冬季户外作业。" * 10))
    done = run_command("import", document, *SIDES, "--out", out, "--key", key, "--as", WHO, "--open")
    assert done.exit_code == EXIT_OK, done.output
    assert "999 items do not fit a statement" in done.output
    statement = out / "parcels.cose"
    assert statement.stat().st_size < MAX_STATEMENT_BYTES // 16
    shown = run_command("goods", "show", out / "parcels.goods", "--statement", statement)
    assert shown.exit_code == EXIT_OK, shown.output
    assert "999 items" in shown.output
    assert "男式涤纶" in shown.output


def test_a_payload_is_split_and_its_list_read_beside_the_statement(payload: Path, key: Path, tmp_path: Path) -> None:
    out, goods = tmp_path / "split.cbor", tmp_path / "split.goods"
    done = run_command(
        "goods", "split", "--payload", payload, "--about", large.UCR, "--out", out, "--list", goods, "--json"
    )
    assert json.loads(done.stdout)["items"] == 300
    statement = signed(out, key, tmp_path / "lodge.cose")
    shown = run_command("goods", "show", goods, "--statement", statement, "--json")
    assert json.loads(shown.stdout)["goods"] == large.items(300)
    other = tmp_path / "other.goods"
    other.write_bytes(goods.read_bytes()[:-1] + b"\x01")
    assert run_command("goods", "show", other, "--statement", statement).exit_code == EXIT_FAILED


@pytest.mark.parametrize("count", [60, 300])
def test_signing_a_large_declaration_unsplit_suggests_goods_split(count: int, key: Path, tmp_path: Path) -> None:
    path = tmp_path / "whole.cbor"
    path.write_bytes(cbor.encode({"home": "kz-kgd", "partner": "cn-gacc", "content": large.content(count=count)}))
    arguments = ("--as", WHO, "--key", key, "--kind", "declaration.lodge", "--about", large.UCR, "--payload", path)
    done = run_command("sign", *arguments, "--out", tmp_path / "no.cose")
    assert done.exit_code == EXIT_USAGE
    assert "`comity goods split` moves its goods to a separate list" in done.output


def test_a_list_gets_the_only_readable_prices_only_on_request(tmp_path: Path) -> None:
    content = large.content(count=60)
    content["goods"][0]["value"] = {"amount": 100, "currency": "USD"}
    names = [each for each in default_sealed_fields(content) if not each.startswith("goods/")]
    (tmp_path / "p.cbor").write_bytes(cbor.encode({"content": conceal(content, names, secrets.token_bytes)[0]}))
    files = ("--payload", tmp_path / "p.cbor", "--out", tmp_path / "a", "--list", tmp_path / "b")

    refused = run_command("goods", "split", *files, "--about", large.UCR, status=EXIT_USAGE)

    assert "prices unsealed" in refused.output
    assert not (tmp_path / "b").exists()
    run_command("goods", "split", *files, "--about", large.UCR, "--open", status=EXIT_OK)


def test_a_payload_without_goods_is_a_usage_error(tmp_path: Path) -> None:
    path = tmp_path / "empty.json"
    path.write_text('{"content": {}}')
    split = ("goods", "split", "--payload", path, "--out", tmp_path / "a", "--list", tmp_path / "b", "--about")
    assert run_command(*split, large.UCR).exit_code == EXIT_USAGE
    path.write_text('{"content": {"goods": null}}')
    done = run_command(*split, large.UCR)
    assert (done.exit_code, "content.goods: expected an array" in done.output) == (EXIT_USAGE, True), done.output
    path.write_bytes(cbor.encode({"content": large.content(count=60)}))
    done = run_command(*split, "no such ucr")
    assert (done.exit_code, "error: --about: " in done.output) == (EXIT_USAGE, True), done.output


def test_private_fields_of_a_large_declaration_are_sealed_and_opened_with_its_list(
    payload: Path, key: Path, tmp_path: Path
) -> None:
    keys = {name: EnvelopePrivateKey.generate() for name in ("kz-kgd", "cn-gacc")}
    for name, each in keys.items():
        (tmp_path / f"{name}.pub").write_bytes(each.public_pem())
        (tmp_path / f"{name}.key").write_bytes(each.to_pem())
    seal_to = [word for name in keys for word in ("--seal-to", f"{name}={tmp_path / name}.pub")]
    out, envelope = tmp_path / "sealed.cbor", tmp_path / "lodge.envelope"
    files = ("--out", out, "--envelope", envelope, "--openings", tmp_path / "openings")
    done = run_command(
        "envelope", "seal", "--payload", payload, "--about", large.UCR, "--hide", "all", *seal_to, *files
    )
    assert done.exit_code == EXIT_OK, done.output
    goods = tmp_path / "lodge.goods"
    assert f"300 goods items are in {goods}" in done.output
    statement = signed(out, key, tmp_path / "lodge.cose")
    assert parse_statement(statement.read_bytes()).payload["content"]["goods_list"]["items"] == 300  # type: ignore[index,call-overload]
    opened = ("envelope", "open", envelope, "--key", tmp_path / "cn-gacc.key", "--statement", statement, "--json")
    shown = run_command(*opened, "--goods-list", goods)
    assert json.loads(shown.stdout)["content"]["goods"] == large.items(300)
    without = run_command(*opened)
    assert without.exit_code == EXIT_FAILED
    assert "the goods are in a separate list" in without.output


def test_invalid_content_is_not_sealed(tmp_path: Path) -> None:
    path = tmp_path / "wrong.cbor"
    path.write_bytes(cbor.encode({"content": {**large.content(count=2), "consignee": 7}}))
    (tmp_path / "a.pub").write_bytes(EnvelopePrivateKey.generate().public_pem())
    files = ("--out", tmp_path / "o", "--envelope", tmp_path / "e", "--openings", tmp_path / "p")
    done = run_command(
        "envelope",
        "seal",
        "--payload",
        path,
        "--about",
        "X",
        "--hide",
        "all",
        "--seal-to",
        f"a={tmp_path}/a.pub",
        *files,
    )
    assert done.exit_code == EXIT_USAGE
    assert "content.consignee: expected text" in done.output

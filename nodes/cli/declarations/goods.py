"""The commands `comity goods`: write and read the goods list of a declaration too large for one statement, offline."""

import json
import secrets
from pathlib import Path
from typing import Any

import click

from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.output_files import write_all_or_none
from comity._api.runtime.payload_files import payload_of_file
from comity._contracts.kernel.plain_view import plain_json_view
from comity._ledger import cbor
from comity._ledger.atomic_files import PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.statement import parse_statement
from comity._nodes.cli.files.envelope import printable
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

FILE = click.Path(path_type=Path, dir_okay=False)


@click.group(cls=OrderedGroup)
def goods() -> None:
    """Move the items of a large declaration to a goods list, and read such a list."""


@goods.command("split")
@click.option("--payload", "payload_path", required=True, type=FILE, help="A payload with a `content` and its `goods`.")
@click.option("--about", "subject", required=True, metavar="UCR", help="UCR of the declaration.")
@click.option("--out", required=True, type=FILE, help="File to write the payload to (CBOR), which you then sign.")
@click.option(
    "--list",
    "list_path",
    required=True,
    type=FILE,
    help="File to write the goods list to. Upload it before the statement.",
)
@click.option("--open", "is_open", is_flag=True, help="Let carriers read the items' prices, though all else is sealed.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def goods_split(payload_path: Path, subject: str, out: Path, list_path: Path, is_open: bool, as_json: bool) -> None:
    """Move the goods items of a payload, up to 999, to a separate list. The payload keeps only the list's hash.

    Then run `comity sign --payload OUT`, `comity attachment put LIST --kind goods` and `comity submit`. For a
    declaration with private fields, `comity envelope seal` does the split automatically. Otherwise `sign` and `submit`
    need --open.
    """
    from comity._contracts.declaration.goods_list import fold
    from comity._contracts.declaration.private_fields import unsealed_fields
    from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr

    payload = payload_of_file(payload_path)
    content: Any = payload.get("content")
    if not isinstance(content, dict):
        stop(f"{payload_path}: expected a payload with a map `content`", EXIT_USAGE)
    if not isinstance(content.get("goods", []), list):
        stop(f"{payload_path}: content.goods: expected an array of items", EXIT_USAGE)
    try:
        parse_ucr(subject)
        folded, listed = fold(subject, content, secrets.token_bytes)
    except IdentifierError as error:
        stop(f"--about: {error}", EXIT_USAGE)
    except LedgerError as error:
        stop(f"{payload_path}: {error}", EXIT_USAGE)
    # `sign` and `submit` see only the payload, so they could no longer refuse prices that have moved to the list.
    readable_before, readable_after = (
        unsealed_fields("declaration.lodge", {"content": it}) for it in (content, folded)
    )
    if readable_before and not readable_after and not is_open:
        advice = "seal them with `comity envelope seal`, or say --open"
        stop(f"{payload_path}: the list would have the items' prices unsealed: {advice}", EXIT_USAGE)
    write_all_or_none(
        (list_path, listed.encode(), PUBLIC_FILE_MODE),
        (out, cbor.encode({**payload, "content": folded}), PUBLIC_FILE_MODE),
    )
    shown = {"sha256": listed.sha256.hex(), "items": len(listed.items), "mass_g": folded["goods_list"].get("mass_g")}
    if as_json:
        click.echo(json.dumps(shown, indent=2))
    else:
        net = f", {shown['mass_g']} g net" if shown["mass_g"] else ""
        click.echo(f"{shown['items']} items{net}: list {shown['sha256']}; send it before the statement")


@goods.command("show")
@click.argument("file", type=FILE)
@click.option("--statement", "statement_path", required=True, type=FILE, help="The statement that names the list.")
@click.option("--json", "as_json", is_flag=True, help="Print the complete content as JSON.")
def goods_show(file: Path, statement_path: Path, as_json: bool) -> None:
    """Check that the goods list FILE belongs to the statement and matches it, and show its items.

    Exit status: 0 it matches, 1 it belongs to another statement or differs from this one.
    """
    from comity._contracts.declaration.goods_list import unfold

    try:
        statement = parse_statement(read_small_file(statement_path))
    except LedgerError as error:
        stop(f"{statement_path}: {error}", EXIT_USAGE)
    payload: Any = statement.payload
    content = payload.get("content")
    try:
        if not isinstance(content, dict) or not isinstance(content.get("goods_list"), dict):
            raise Untrue("goods_list_not_expected", f"{statement.kind} about {statement.sub} refers to no goods list")
        whole = unfold(statement.sub, content, read_small_file(file))
    except (LedgerError, KeyError) as error:
        stop(f"{file}: {error}", EXIT_FAILED)
    if as_json:
        click.echo(json.dumps(plain_json_view(whole), indent=2, ensure_ascii=False))
        return
    click.echo(f"{statement.kind} about {statement.sub}: {len(whole['goods'])} items")
    committed = {entry["name"] for entry in whole.get("commitments", ())}
    for position, item in enumerate(whole["goods"]):
        hidden = f"goods/{position}/description" in committed
        words = "(sealed)" if hidden else printable(item["description"])
        quantities = [f"{each['amount']} {each['unit']}" for each in item.get("quantities", ())]
        amount = f"{item['mass_g']} g" if "mass_g" in item else ", ".join(quantities) or "-"
        click.echo(f"{position + 1:>4}  HS {item['hs']}  {amount:>14}  {words}")

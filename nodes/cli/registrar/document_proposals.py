"""The commands `comity governance define-document` and `require-documents`."""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.private_keys import private_key
from comity._contracts.official_documents import kinds
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, open_client, show_receipt, signed_statement, signing_as
from comity._nodes.cli.dry_run import dry_run_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client

_TO_DEFINE = {"governance": 4, "document": 1}
# Earlier versions would let goods through without asking for the documents.
_TO_REQUIRE = {**_TO_DEFINE, "registry": 4, "declaration": 3, "escort": 4}
_NEW_KIND = {"unit": kinds.NO_UNIT, "issued_by": kinds.BY_AGENCY, "valid_days": 366}
_TITLE_CHARS = 200


def _registrar_options(command: Callable[..., None]) -> Callable[..., None]:
    for option in (
        click.option("--json", "as_json", is_flag=True, help="Print the receipt as JSON."),
        signing_as("registrar"),
        dry_run_option,
        gateway_option(),
    ):
        command = option(command)
    return command


def _check_versions(client: Client, needed: Mapping[str, int]) -> None:
    versions = {each["name"]: each["version"] for each in client.governance()["contracts"]}
    lacking = [f"--contract {name}={version}" for name, version in needed.items() if versions.get(name, 0) < version]
    if lacking:
        advice = f"Upgrade all nodes, and then: comity governance propose {' '.join(lacking)}"
        stop(f"this needs newer contracts. {advice}", EXIT_FAILED)


def _propose(client: Client, proposal_id: str, payload: Any, key: KeyLocation, registrar: str, as_json: bool) -> None:
    statement = signed_statement(private_key(key), "governance.propose", registrar, proposal_id, payload, client=client)
    show_receipt(send_one(client, statement.raw), as_json)
    if not as_json:
        click.echo(f"the other side reads it with: comity governance show {proposal_id}")


@click.command("define-document")
@click.argument("proposal_id", metavar="PROPOSAL")
@click.argument("name", metavar="KIND")
@click.option("--title", help="Such as 'Halal certificate'.")
@click.option("--applies-to", type=click.Choice(kinds.SCOPES), help="What it is about. It cannot be changed later.")
@click.option("--unit", type=click.Choice(kinds.UNITS), help="What each truck writes off. Default: none.")
@click.option("--issued-by", type=click.Choice(kinds.ISSUERS), help="Default: agency. `nobody` retires the kind.")
@click.option("--valid-days", type=Duration(click.INT, "d"), help="The longest validity. Default: 366.")
@click.option("--cited-as", help="The certificate mark or document code by which declarations cite it, besides KIND.")
@click.option("--priority/--no-priority", default=None, help="Whether its holders are served first.")
@click.option("--title-ru", help="The title in Russian.")
@click.option("--title-kk", help="The title in Kazakh.")
@click.option("--title-zh", help="The title in Chinese.")
@_registrar_options
def define_document(
    proposal_id: str, name: str, gateway: str, key: KeyLocation, registrar: str, as_json: bool, **fields: Any
) -> None:
    """Propose a new kind of official document, or a change to one. What you leave out stays as it is."""
    with open_client(gateway) as client:
        _check_versions(client, _TO_DEFINE)
        present = next((each for each in client.document_kinds()["kinds"] if each["name"] == name), None)
        given = {field: value for field, value in fields.items() if value is not None}
        if present is None and not {"title", "applies_to"} <= given.keys():
            stop(f"{name} is a new kind: give --title and --applies-to", EXIT_USAGE)
        definition = {**(present or _NEW_KIND), **given, "name": name}
        change = {field: value for field, value in definition.items() if value != "" and field != "revision"}
        change["from"] = definition.get("revision", 0)
        title = f"{'Change' if present else 'Add'} the kind of document {name}"
        _propose(client, proposal_id, {"title": title, "changes": [{"document_kind": change}]}, key, registrar, as_json)


@click.command("require-documents")
@click.argument("proposal_id", metavar="PROPOSAL")
@click.argument("rules", nargs=-1, required=True, metavar="KIND=CODES...")
@click.option("--exporting", required=True, metavar="NAME", help="The authority that the goods leave, such as kz-kgd.")
@click.option("--importing", required=True, metavar="NAME", help="The authority that they enter.")
@_registrar_options
def require_documents(
    proposal_id: str,
    rules: tuple[str, ...],
    exporting: str,
    importing: str,
    gateway: str,
    key: KeyLocation,
    registrar: str,
    as_json: bool,
) -> None:
    """Propose which goods need which official documents, in one direction.

    CODES are tariff chapters, headings or codes, with a minus sign for an exception: phytosanitary=10,12,-1006. `all`
    means every consignment or trip, and `none` ends the requirement. It applies at once to trucks on the road too.
    """
    with open_client(gateway) as client:
        _check_versions(client, _TO_REQUIRE)
        present = {
            each["kind"]: each["rule"]
            for each in client.document_kinds()["requirements"]
            if (each["exporting"], each["importing"]) == (exporting, importing)
        }
        changes = []
        for text in rules:
            kind, _, codes = text.partition("=")
            rule = " ".join(codes.replace(",", " ").split())
            if not rule:
                stop(f"expected KIND=CODES, such as phytosanitary=10,12, got {text!r}", EXIT_USAGE)
            values = {"from": present.get(kind), "to": None if rule == "none" else rule}
            if values["from"] != values["to"]:
                known = {field: value for field, value in values.items() if value is not None}
                changes.append({"kind": kind, "exporting": exporting, "importing": importing, **known})
        if not changes:
            stop("nothing to change: these rules are in force", EXIT_FAILED)
        title = f"Documents from {exporting} to {importing}: {', '.join(each['kind'] for each in changes)}"
        payload = {"title": title[:_TITLE_CHARS], "changes": [{"document_requirement": each} for each in changes]}
        _propose(client, proposal_id, payload, key, registrar, as_json)

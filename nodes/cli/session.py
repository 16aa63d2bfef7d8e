"""What the commands about records share: the caller's options, its connection, signing, and output."""

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_policy
from comity._api.runtime.private_keys import private_key
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    require_contract_versions,
    signed_statement,
    signer_options,
)
from comity._nodes.cli.dry_run import dry_run_option, is_dry_run
from comity._nodes.cli.lot_question import decide_with_lot
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.client.receipt import Receipt
    from comity._api.documents.attachments.documents import Document

FILE = click.Path(path_type=Path, dir_okay=False)
policy_option = click.option(
    "--policy", "--trust", "policy_path", type=FILE, help="Policy file, to verify the keys that files are sealed to."
)


@dataclass(frozen=True, slots=True)
class Session:
    """A participant's connection to a gateway."""

    client: Client
    participant: str
    key: KeyLocation
    as_json: bool

    def authority(self) -> tuple[str, str]:
        """Return the name and the country of the caller's authority."""
        record = self.client.participant(self.participant)["record"]
        return record["authority"], record["country"]

    def countries(self) -> dict[str, str]:
        return {each["name"]: each["country"] for each in self.client.status()["authorities"]}

    def record(self, contract: str, subject: str) -> dict[str, Any]:
        return dict(self.client.record(contract, subject)["record"])

    def document(self, document: str) -> dict[str, Any]:
        from comity._api.client.http import NotFound

        try:
            return dict(self.client.record("document", document)["record"])
        except NotFound:
            stop(f"there is no document {document} that you may see: `comity document records` lists them", EXIT_FAILED)

    def seal(self, document: str, files: Sequence[Document], policy_path: Path | None) -> list[bytes]:
        """Seal files to both authorities, upload them, and return their hashes."""
        from comity._api.documents.attachments.documents import seal_document
        from comity._api.documents.attachments.kinds import DOCUMENT
        from comity._api.documents.attachments.sealing import proven_envelope_keys

        if not files:
            return []
        require_contract_versions(self.client, "document.issue")
        if policy_path is None:
            stop("--policy is needed to seal the files to both authorities", EXIT_USAGE)
        try:
            keys = proven_envelope_keys(self.client, read_policy(policy_path))
            sealed = [seal_document(document, file, keys) for file in files]
        except LedgerError as error:
            stop(str(error), EXIT_USAGE if isinstance(error, Misuse) else EXIT_FAILED)
        for each in () if is_dry_run() else sealed:
            self.client.put_attachment(DOCUMENT.media_type, each.raw)
        return [each.sha256 for each in sealed]

    def sign(self, kind: str, subject: str, payload: Mapping[str, Any]) -> Receipt:
        """Sign a statement without the fields that are None, and wait until it is final."""
        given: Any = {name: value for name, value in payload.items() if value is not None}
        return decide_with_lot(self.client, kind, subject, given, self._sign)

    def _sign(self, kind: str, subject: str, payload: Any) -> Receipt:
        key = private_key(self.key)
        return send_one(
            self.client, signed_statement(key, kind, self.participant, subject, payload, client=self.client).raw
        )

    def send(self, kind: str, subject: str, payload: Mapping[str, Any], done: str) -> None:
        """Sign a statement, and report it."""
        receipt = self.sign(kind, subject, payload)
        result = {"subject": subject, "kind": kind, "statement": receipt.id, "index": receipt.index}
        self.show(result, [f"{subject}: {done} (entry {receipt.index})"])

    def show(self, value: Mapping[str, Any], lines: Sequence[str] | Iterator[str]) -> None:
        if self.as_json:
            click.echo(json.dumps(value, indent=2))
            return
        for line in lines:
            click.echo(printable_line(line))


def with_session(function: Callable[..., None]) -> Callable[..., None]:
    """Add the connection options to a command, and pass it an open `Session` as its first argument."""

    @gateway_option()
    @signer_options
    @click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
    @wraps(function)
    def command(gateway: str, participant_id: str | None, key: KeyLocation | None, as_json: bool, **rest: Any) -> None:
        with open_session(gateway, participant_id, key, as_json) as session:
            function(session, **rest)

    return command


def with_decision(function: Callable[..., None]) -> Callable[..., None]:
    """Like `with_session`, for a command that signs one statement, and so can have a dry run."""
    return dry_run_option(with_session(function))


@contextmanager
def open_session(gateway: str, participant: str | None, key: KeyLocation | None, as_json: bool) -> Iterator[Session]:
    if participant is None or key is None:
        stop("identify yourself with --as and --key, or save them with `comity context add`", EXIT_USAGE)
    with open_client(gateway, participant, key) as client:
        yield Session(client, participant, key, as_json)

"""The sender of `api.client`, imported on first use so that commands start quickly."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli.connection import command_ledger, rejection_advice, require_contract_versions, sign_for
from comity._nodes.cli.dry_run import is_dry_run

if TYPE_CHECKING:
    from comity._api.client.http import Client, ProblemError, Receipt

_BATCH = 100


def send_all(client: Client, raws: Sequence[bytes], **options: Any) -> list[Receipt | ProblemError]:
    from comity._api.client.sender.commands import send_in_order

    return send_in_order(client, raws, **options)


def send_one(client: Client, raw: bytes) -> Receipt:
    """Send one statement, and wait until it is final. Raises ClientError. A dry run ends the command here."""
    if is_dry_run():
        from comity._nodes.cli.trial import try_and_exit

        try_and_exit(raw)
    (result,) = send_all(client, [raw])
    if isinstance(result, Exception):
        raise result
    return result


def sign_and_send(
    client: Client, key: PrivateKey, signer: str, statements: Sequence[tuple[str, str, Any]]
) -> Iterator[dict[str, Any]]:
    """Send each kind, subject and payload. Yield its `index`, or else its `state` and the reason."""
    from comity._api.client.http import Overloaded, ProblemError, Unavailable

    for kind in {kind for kind, _, _ in statements}:
        require_contract_versions(client, kind)
    for start in range(0, len(statements), _BATCH):
        ledger = command_ledger(client)
        raws = [sign_for(ledger, key, signer, *each).raw for each in statements[start : start + _BATCH]]
        for answer in send_all(client, raws):
            if isinstance(answer, ProblemError):
                state = "unavailable" if isinstance(answer, Unavailable | Overloaded) else "failed"
                yield {"state": state, "detail": str(answer), **rejection_advice(answer)}
            else:
                yield {"index": answer.index}

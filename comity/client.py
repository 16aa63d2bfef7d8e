"""Public API for programs that sign statements and talk to a gateway: trucks, gates, carriers and brokers.

Begin with `connect` or `connect_async`. The modules `records` and `payloads` have the types of what they read and sign.
`Client` is the HTTP client below them, whose results you must check with `comity.verify`.

Needs the extra `client`. `DeviceClient` needs the extra `device`.
"""

import importlib.util
from typing import TYPE_CHECKING

from comity._api.client.async_http import AsyncClient
from comity._api.client.errors import (
    ClientError,
    GatewayDown,
    MalformedStatement,
    NotAuthenticated,
    NotCopied,
    NotFinal,
    NotFound,
    Overloaded,
    ProblemError,
    RejectedStatement,
    Unavailable,
    UnexpectedAnswer,
    Unreachable,
    UntrueAnswer,
    UntrueStatement,
)
from comity._api.client.exchange import Retry
from comity._api.client.http import Client
from comity._api.client.onboard import OnboardDevice
from comity._api.client.receipt import Receipt
from comity._api.client.request_driver import TokenSigner
from comity._api.client.responses import Event, StatementRecord
from comity._api.client.sdk import payloads, records
from comity._api.client.sdk.blocking_connection import Connection, connect
from comity._api.client.sdk.blocking_handles import MovementHandle
from comity._api.client.sdk.connection import AsyncConnection, connect_async
from comity._api.client.sdk.handles import AsyncMovementHandle
from comity._api.client.sdk.results import Certificate, Result
from comity._api.client.sdk.signing import broken, intact
from comity._api.client.sender.database import OutboxDamaged, OutboxLocked
from comity._api.client.sender.queue import Refusal
from comity._api.documents.attachments.documents import Document, open_document, seal_document
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._contracts.escort.telemetry import Fix
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.keys.loader import private_key
from comity._ledger.statement import Statement, parse_statement, sign_statement

if TYPE_CHECKING:
    from comity._api.client.grpc import DeviceClient as DeviceClient

__all__ = [
    "AsyncClient",
    "AsyncConnection",
    "AsyncMovementHandle",
    "Certificate",
    "Client",
    "ClientError",
    "Connection",
    "Document",
    "Event",
    "Fix",
    "GatewayDown",
    "Malformed",
    "MalformedStatement",
    "Misuse",
    "MovementHandle",
    "NotAuthenticated",
    "NotCopied",
    "NotFinal",
    "NotFound",
    "OnboardDevice",
    "OutboxDamaged",
    "OutboxLocked",
    "Overloaded",
    "PayloadError",
    "PrivateKey",
    "ProblemError",
    "PublicKey",
    "Receipt",
    "Refusal",
    "RejectedStatement",
    "Result",
    "Retry",
    "Statement",
    "StatementRecord",
    "TokenSigner",
    "Unavailable",
    "UnexpectedAnswer",
    "Unreachable",
    "UntrueAnswer",
    "UntrueStatement",
    "broken",
    "connect",
    "connect_async",
    "intact",
    "open_document",
    "parse_statement",
    "payloads",
    "private_key",
    "proven_envelope_keys",
    "records",
    "seal_document",
    "sign_statement",
]
if importlib.util.find_spec("grpc") is not None:
    __all__ += ["DeviceClient"]


def __getattr__(name: str) -> object:
    # Imported on first use: gRPC is slow to load, and only the extra `device` installs it.
    if name == "DeviceClient":
        from comity._api.client.grpc import DeviceClient

        return DeviceClient
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

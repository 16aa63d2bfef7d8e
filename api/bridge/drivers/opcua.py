"""Connects to OPC UA servers, with encryption and a password if configured; resolves node ids and reads values."""

import re
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final
from urllib.parse import unquote

from comity._api.runtime.name_lookup import connect_by_name
from comity._api.runtime.redaction import redact

# The security policies of OPC 10000-7 that are not deprecated, and asyncua's classes for them.
POLICIES: Final = {
    "Basic256Sha256": "SecurityPolicyBasic256Sha256",
    "Aes128_Sha256_RsaOaep": "SecurityPolicyAes128Sha256RsaOaep",
    "Aes256_Sha256_RsaPss": "SecurityPolicyAes256Sha256RsaPss",
}
MODES: Final = ("SignAndEncrypt", "Sign")
# Controllers allow few sessions, so one that a power cut has orphaned must expire soon.
_SESSION_TIMEOUT_MS: Final = 30_000

# OPC 10000-6, 5.3.1.10 and 5.3.1.11. A namespace's index may change when the controller is reprogrammed; its URI not.
_match_node_id = re.compile(
    r"(?:ns=\d{1,5};|nsu=(?P<uri>[^;]+);)?(?P<id>i=\d{1,10}|s=.+|g=[0-9a-fA-F-]{36}|b=.+)", re.DOTALL
).fullmatch
# These say that a write was not carried out. After any other status, such as a timeout, it may have been.
_REFUSALS: Final = (
    "BadAttributeIdInvalid",
    "BadNodeIdInvalid",
    "BadNodeIdUnknown",
    "BadNotWritable",
    "BadOutOfRange",
    "BadSecurityModeInsufficient",
    "BadServiceUnsupported",
    "BadSessionIdInvalid",
    "BadSessionNotActivated",
    "BadTooManyOperations",
    "BadTypeMismatch",
    "BadUserAccessDenied",
    "BadWriteNotSupported",
)
# OPC 10000-4, StatusCode: the bits that name the status, and those that say at which limit a value is stuck.
_STATUS_NAME_BITS: Final = 0xFFFF0000
_LIMIT_BITS: Final = 0x0F00
_AT_UPPER_LIMIT: Final = 0x0600
_CONSTANT: Final = 0x0700
_HINTS: Final = {
    "No matching endpoints": "set `security` and `security_mode` to what the server offers",
    "BadSecurityPolicyRejected": "set `security` and `security_mode` to what the server offers",
    "BadUserAccessDenied": "check `username` and `password_file`",
    "BadIdentityToken": "check `username` and `password_file`",
    "BadSecurityChecksFailed": "the server must trust `certificate`, and `server_certificate` must be its own",
    "BadCertificate": "the server must trust `certificate`",
}


@dataclass(frozen=True, slots=True)
class OpcUaAccess:
    """How to authenticate to an OPC UA server. Certificates and the key are DER, and needed only with a `policy`."""

    policy: str = ""
    mode: str = MODES[0]
    certificate: bytes = b""
    private_key: bytes = field(default=b"", repr=False)
    server_certificate: bytes = b""
    # The URI in `certificate`. Servers refuse a client that announces another.
    application_uri: str = ""
    username: str = ""
    password: str = field(default="", repr=False)


def is_node_id(text: str) -> bool:
    return _match_node_id(text) is not None


@asynccontextmanager
async def session(url: str, access: OpcUaAccess | None, timeout_s: float) -> AsyncIterator[Any]:
    """Yield a connected asyncua client. asyncua raises errors of many kinds: show them with `explain`."""
    from asyncua import ua  # slow to import, and fleets do not need it
    from asyncua.client.client import Client
    from asyncua.crypto import security_policies

    client = Client(url, timeout=timeout_s)
    # The library's own time limit for connecting would include the look-up.
    connect = partial(client.uaclient.connect_socket, port=client.server_url.port or 0)
    client.connect_socket = partial(connect_by_name, client.server_url.hostname or "", connect, timeout_s)  # type: ignore[method-assign]
    client.session_timeout = _SESSION_TIMEOUT_MS
    if access is not None and access.username:
        client.set_user(access.username)
        client.set_password(access.password)
    if access is not None and access.policy:
        client.application_uri = access.application_uri
        await client.set_security(
            getattr(security_policies, POLICIES[access.policy]),
            access.certificate,
            access.private_key,
            server_certificate=access.server_certificate,
            mode=ua.MessageSecurityMode[access.mode],
        )
    async with client:
        yield client


async def find_node(client: Any, node_id: str) -> Any:
    """Return a node of a connected client. Raises ValueError if the server lacks the namespace."""
    from asyncua.ua import NodeId

    found = _match_node_id(node_id)
    if found is None or found["uri"] is None:
        return client.get_node(NodeId.from_string(node_id))
    namespaces = await client.get_namespace_array()
    for uri in (found["uri"], unquote(found["uri"])):
        if uri in namespaces:
            return client.get_node(NodeId.from_string(f"ns={namespaces.index(uri)};{found['id']}"))
    raise ValueError(f"has no namespace {found['uri']}, only {', '.join(namespaces)}")


async def read_measured(client: Any, nodes: Sequence[Any], may_be_constant: Sequence[Any] = ()) -> list[Any]:
    """Read variables in one request. Raises UaStatusCodeError unless the status of each is plainly Good.

    The other good statuses, such as GoodLocalOverride, mark a value that was not measured. So does the limit
    Constant, which is normal only for the nodes that `may_be_constant`.
    """
    from asyncua.ua.status_codes import StatusCodes
    from asyncua.ua.uaerrors import UaStatusCodeError

    answers = await client.read_attributes(nodes)
    for node, answer in zip(nodes, answers, strict=True):
        status = answer.StatusCode.value
        limit = status & _LIMIT_BITS
        is_at_limit = limit == _AT_UPPER_LIMIT or (limit == _CONSTANT and node not in may_be_constant)
        if fault := status & _STATUS_NAME_BITS or (StatusCodes.BadOutOfRange if is_at_limit else 0):
            raise UaStatusCodeError(fault)
    return [None if each.Value is None else each.Value.Value for each in answers]


def is_refusal(error: Exception) -> bool:
    """Return whether the error of a write shows that nothing was written."""
    from asyncua.ua.status_codes import StatusCodes
    from asyncua.ua.uaerrors import UaStatusCodeError

    return isinstance(error, UaStatusCodeError) and any(error.code == getattr(StatusCodes, name) for name in _REFUSALS)


def explain(error: Exception) -> str:
    """Describe an error without secrets, with the setting to check if there is one."""
    text = redact(str(error) or ("no answer" if isinstance(error, TimeoutError) else type(error).__name__))
    return next((f"{text}: {hint}" for sign, hint in _HINTS.items() if sign in text), text)

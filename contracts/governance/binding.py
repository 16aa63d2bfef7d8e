"""The rules that bind statements and read tokens to this ledger, since version 4 of `governance`.

A statement that is bound to another ledger (`ledger.binding`) is rejected. An unbound one is rejected if its issuer has
any role that the parameter `bound_roles` lists. Under earlier versions execution ignores the binding, so old entries
replay as they were executed.
"""

from collections.abc import Callable, Iterable

from comity._contracts.governance.record import ROOT
from comity._contracts.kernel.parameters import ALL_ROLES, NO_ROLES, decode_parameter, parameter_key
from comity._contracts.kernel.working_set import UnreadableRecord, row_of

SINCE_VERSION = 4
_VERSION_KEY = "contract/governance"
_ROLES_KEY = parameter_key("bound_roles")
# The records that `required_roles` reads.
REQUIRED_ROLES_KEYS = (_ROLES_KEY, _VERSION_KEY)

_Get = Callable[[str], bytes | None]


def genesis_sha256_in(get: _Get) -> bytes:
    """Return the hash of the genesis record, which the state of every network with `governance` has."""
    raw = get(ROOT)
    if raw is None:
        raise UnreadableRecord(f"state has no hash of the genesis record: expected {ROOT}")
    return bytes.fromhex(str(row_of(ROOT, raw)[0]))


def required_roles(get: _Get) -> str:
    """Return the value of `bound_roles` that applies in a state: `none` before version 4."""
    roles = get(_ROLES_KEY)
    version = None if roles is None else get(_VERSION_KEY)
    if roles is None or version is None or int(row_of(_VERSION_KEY, version)[0]) < SINCE_VERSION:
        return NO_ROLES
    return str(decode_parameter(roles))


def must_bind(bound_roles: str, roles: Iterable[str]) -> bool:
    """Return whether a participant with these roles must bind, under this value of `bound_roles`."""
    if bound_roles == NO_ROLES:
        return False
    return bound_roles == ALL_ROLES or not set(bound_roles.split(" ")).isdisjoint(roles)


def other_ledger_detail(genesis_sha256: bytes) -> str:
    """Return the detail of the outcome `bound_to_other_ledger`."""
    return f"cti is bound to another ledger: the genesis record of this one has the SHA-256 {genesis_sha256.hex()}"

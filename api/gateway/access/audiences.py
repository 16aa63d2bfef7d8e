"""Says who may call an operation, and admits or refuses the caller, for HTTP and gRPC alike.

Every operation declares its *audience*, or stands in the list of public operations. A gateway does not start with one
that does neither. A caller without a valid token gets 401, and one outside the audience gets 404.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.viewers import Principal
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.machine import AGENCY, OFFICER, REGISTRAR, SYSTEM, TERMINAL, TRUCK
from comity._ledger.errors import Misuse

# These need no token. Each GET is also served as HEAD.
PUBLIC: Final = frozenset(
    {
        # The body is signed, or is itself a proof.
        *("POST /v1/statements", "gRPC Submit", "POST /v1/membership", "POST /v1/enrolments"),
        "POST /v1/freshness-proofs",
        # What both authorities have agreed on, and the reference data.
        *("GET /v1/parameters", "GET /v1/corridor", "GET /v1/map", "GET /v1/membership", "GET /v1/envelope-keys"),
        *("GET /v1/governance", "GET /v1/governance/{id}", "GET /v1/document-kinds", "GET /v1/formats"),
        *("GET /v1/outcomes", "GET /v1/outcomes/{number}", "GET /v1/schemas/{kind}"),
        *("GET /v1/reference/unlocode/{code}", "GET /v1/reference/hs/{code}"),
        # The log's hashes. Bundles of entries share the path of tiles, and are for `CUSTOMS_AND_AUDITORS`.
        *("GET /v1/checkpoint", "GET /log/checkpoint", "GET /log/trust", "GET /log/tile/{path}", "gRPC GetLedger"),
        *("GET /v1/further", "GET /log/further/checkpoint", "GET /log/further/tile/{path}"),
        # Health, and static pages.
        *("GET /v1/status", "GET /healthz", "GET /readyz", "GET /openapi.json", "GET /docs", "GET /docs/{name}"),
        *("GET /", "GET /console", "GET /console/{name}", "GET /verify", "GET /verify/{name}"),
    }
)


@dataclass(frozen=True, slots=True)
class Audience:
    """The participants who may call an operation. With `is_own_side`, only those of the gateway's authority.

    With `accepts_alert_tokens`, a token that is valid only for alerts will do.
    """

    includes: Callable[[Principal], bool]
    is_own_side: bool = False
    accepts_alert_tokens: bool = False

    def require(self, caller: Principal, authority: str) -> None:
        """Hide the operation from a caller outside the audience. `authority` owns the gateway."""
        if not self.includes(caller) or (self.is_own_side and caller.authority != authority):
            raise Problem("not_found")

    async def admit(self, access: AccessControl, authorization: str | None) -> Principal:
        """Return the caller that an `Authorization` header authenticates. Raises a Problem if it may not call."""
        caller = await access.authenticate(authorization, accepts_alert_tokens=self.accepts_alert_tokens)
        self.require(caller, access.authority or "")
        return caller


def _with_role(*roles: str) -> Callable[[Principal], bool]:
    return lambda caller: not caller.roles.isdisjoint(roles)


# An operation for all participants must itself limit its answer to what the caller may see.
PARTICIPANTS: Final = Audience(lambda caller: True)
CUSTOMS_AND_AUDITORS: Final = Audience(lambda caller: caller.sees_all)
CUSTOMS_AUDITORS_AND_AGENCIES: Final = Audience(lambda caller: caller.sees_all or AGENCY in caller.roles)
OFFICERS: Final = Audience(_with_role(OFFICER))
REGISTRARS: Final = Audience(_with_role(REGISTRAR))
OFFICERS_AND_REGISTRARS: Final = Audience(_with_role(OFFICER, REGISTRAR))
TERMINALS: Final = Audience(_with_role(TERMINAL))
CUSTOMS_LANES: Final = Audience(lambda caller: caller.is_customs_lane)
OWN_CUSTOMS_AND_AUDITORS: Final = Audience(lambda caller: caller.sees_all, is_own_side=True)
OWN_OFFICERS: Final = Audience(_with_role(OFFICER), is_own_side=True)
ALERTED_OFFICERS: Final = Audience(_with_role(OFFICER), is_own_side=True, accepts_alert_tokens=True)
OWN_SYSTEMS: Final = Audience(_with_role(SYSTEM), is_own_side=True)
OWN_REGISTRARS: Final = Audience(_with_role(REGISTRAR), is_own_side=True)
OWN_OFFICERS_AND_SYSTEMS: Final = Audience(_with_role(OFFICER, SYSTEM), is_own_side=True)
OWN_OFFICERS_AND_REGISTRARS: Final = Audience(_with_role(OFFICER, REGISTRAR), is_own_side=True)
OWN_TERMINALS: Final = Audience(_with_role(TERMINAL), is_own_side=True)
OWN_TERMINALS_AND_TRUCKS: Final = Audience(_with_role(TERMINAL, TRUCK), is_own_side=True)


def require_declarations(is_declared: Mapping[str, bool]) -> None:
    """Raise Misuse unless each of these operations either declares an audience or is public."""
    wrong = sorted(name for name, has_audience in is_declared.items() if has_audience == (name in PUBLIC))
    if wrong:
        raise Misuse(f"{', '.join(wrong)}: expected either an audience, or an entry in the list of public operations")

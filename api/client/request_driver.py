"""The state that both HTTP clients share: tokens and retry settings. Nothing here waits or opens a connection."""

import random
import time
from collections.abc import Callable

from comity._api.client import exchange
from comity._api.client.exchange import (
    ClientError,
    ProblemError,
    Request,
    Retry,
)
from comity._api.client.ledger_discovery import LedgerDiscovery
from comity._api.protocol.tokens import sign_token
from comity._api.runtime.backoff import FULL_JITTER, Backoff
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import check_genesis_sha256

TOKEN_LIFETIME_S = 240
TOKEN_RENEWAL_MARGIN_S = 60


class TokenSigner:
    """Signs one participant's bearer tokens, and caches each until shortly before it expires."""

    def __init__(
        self,
        key: PrivateKey,
        *,
        participant: str,
        origin: str,
        authority: str | None = None,
        wall_clock: Callable[[], float] = time.time,
        genesis_sha256: bytes | None = None,
    ) -> None:
        """Create a signer for `participant`, with its `key`, for the log named `origin`.

        `authority` restricts the tokens to that authority's gateways; without it, they work at any gateway that accepts
        unrestricted tokens. `genesis_sha256` binds them to a ledger; without it, the client queries its gateway for
        that. `wall_clock` returns Unix time in seconds.
        """
        if genesis_sha256 is not None:
            check_genesis_sha256(genesis_sha256)
        self.genesis_sha256 = genesis_sha256
        self._bound_to: bytes | None = None
        self._key = key
        self._present_key: Callable[[], PrivateKey] | None = None  # for a key that may be replaced
        self._participant = participant
        self._origin = origin
        self._authority = authority
        self._clock = wall_clock
        self._gateway_ahead_s = 0.0
        self._token = ""
        self._expires_s = 0.0

    def token(self, genesis_sha256: bytes | None = None) -> str:
        """Return a valid token. It is bound to the signer's own ledger or, if it has none, to `genesis_sha256`."""
        now_s = self._clock() + self._gateway_ahead_s
        ledger = self.genesis_sha256 or genesis_sha256
        # If the clock was set back, the cached token may not be valid yet.
        is_fresh = self._expires_s - TOKEN_LIFETIME_S <= now_s < self._expires_s - TOKEN_RENEWAL_MARGIN_S
        key = self._key if self._present_key is None else self._present_key()
        if not is_fresh or ledger != self._bound_to or key is not self._key:
            self._token = sign_token(
                key,
                issuer=self._participant,
                origin=self._origin,
                now_s=int(now_s),
                lifetime_s=TOKEN_LIFETIME_S,
                authority=self._authority,
                genesis_sha256=ledger,
            )
            self._key, self._bound_to = key, ledger
            self._expires_s = int(now_s) + TOKEN_LIFETIME_S
        return self._token


def token_for(signer: TokenSigner, genesis_sha256: bytes | None) -> str:
    """Return a signer's token for a gateway's ledger. A caller's own signer may have a `token` without arguments."""
    return signer.token(genesis_sha256) if type(signer).token is TokenSigner.token else signer.token()


def corrects_clock(signer: TokenSigner | None, error: ClientError) -> bool:
    """Date tokens by the gateway's clock if it has refused one for its date. Return whether to try again."""
    if not isinstance(error, ProblemError) or error.code != "token_expired":
        return False
    if error._gateway_time_s is None or type(signer) is not TokenSigner:
        return False
    signer._gateway_ahead_s, signer._expires_s = error._gateway_time_s - signer._clock(), 0.0
    return True


class RequestDriver:
    """Holds an HTTP client's retry settings, and builds its request headers. It performs no I/O."""

    def __init__(
        self,
        signer: TokenSigner | None,
        retry: Retry,
        rng: random.Random | None,
        discovery: LedgerDiscovery | None = None,
    ) -> None:
        self.retry = retry
        self.discovery = discovery or LedgerDiscovery()
        self._signer = signer
        self._rng = rng or random.Random()

    def trying_once(self) -> RequestDriver:
        """Return a copy that never retries."""
        return RequestDriver(self._signer, Retry(attempts=1), self._rng, self.discovery)

    def speaking_for(self, signer: TokenSigner) -> RequestDriver:
        """Return a copy that authenticates as another participant."""
        return RequestDriver(signer, self.retry, self._rng, self.discovery)

    def needs_ledger(self, request: Request) -> bool:
        """Return whether to ask the gateway for its ledger first, so that the request's token can be bound to it."""
        is_unbound = isinstance(self._signer, TokenSigner) and self._signer.genesis_sha256 is None
        return request.authenticated and is_unbound and self.discovery.is_due()

    def headers(self, request: Request) -> dict[str, str]:
        headers = dict(request.headers)
        if request.authenticated and self._signer is not None:
            headers["authorization"] = f"Bearer {token_for(self._signer, self.discovery.genesis_sha256)}"
        return headers

    def _corrects_clock(self, error: ProblemError) -> bool:
        return corrects_clock(self._signer, error)

    def pause_s(self, error: ClientError, failures: int) -> float:
        """Return the delay before reconnecting an event stream. Raise `error` if it is permanent or retries are used
        up.
        """
        if not exchange.is_temporary_error(error) or failures >= self.retry.attempts:
            raise error
        asked_s = error.retry_after_s if isinstance(error, ProblemError) and error.retry_after_s else 0.0
        return asked_s + Backoff(exchange.RETRY_FIRST_S, exchange.RETRY_MAX_S, self._rng, FULL_JITTER).delay_s(failures)

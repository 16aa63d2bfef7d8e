"""Provides the signer for tests of the HTTP client."""

import time
from collections.abc import Callable

from comity._api.client.http import TokenSigner
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.harnesses.served_gateway import ServedGateway


def signer(running: ServedGateway, who: str, clock: Callable[[], float] | None = None) -> TokenSigner:
    return TokenSigner(running.people[who], participant=who, origin=ORIGIN, wall_clock=clock or time.time)

"""Keeps a trust file up to date while a program runs, for connections, devices, lanes and the connector.

Nothing that a gateway says is believed: `update_trust` takes only signed steps that continue the file.
"""

import math
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from comity._api.client.errors import ClientError, NotFound, Unavailable, UntrueAnswer
from comity._api.client.sender.runtime import resolved
from comity._contracts.proofs.proof_verifiers import check_status_proof
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._ledger.archive.trust import update_trust
from comity._ledger.atomic_files import replace_file
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.tlog.policy import Policy, is_trust_file, parse_policy
from comity._ledger.tlog.trust import trust_policy

# Retired keys verify until the change is known, so a failure cannot be the only reason to look for one.
REFRESH_S = 600.0
FILE_NAME = "followed.trust"


class _NotFetchedError(Exception):
    pass


class _Answers(dict[tuple[str, ...], bytes]):
    """A source for `update_trust`, which cannot await. It names each answer that must be fetched first."""

    def __missing__(self, call: tuple[str, ...]) -> bytes:
        raise _NotFetchedError(*call)

    def checkpoint(self) -> bytes:
        return self["checkpoint",]

    def trust_file(self) -> bytes:
        return self["trust_file",]

    def tile(self, path: str) -> bytes:
        return self["tile", path]


class FollowedTrust:
    """`data` is the present trust file. With `folder`, its changes survive a restart. A plain policy never changes."""

    def __init__(self, data: bytes, folder: Path | None = None) -> None:
        self.data = data
        self._saved = folder and folder / FILE_NAME
        self._refreshed_s = -math.inf
        if self._saved is not None and is_trust_file(data):
            with suppress(FileNotFoundError, LedgerError):  # the given file wins unless the saved one continues it
                self.data = trust_policy(data).trust.updated(trust_policy(self._saved.read_bytes()).trust).encode()

    @property
    def policy(self) -> Policy:
        return parse_policy(self.data).present()

    @property
    def needs_further(self) -> bool:
        return is_trust_file(self.data) and trust_policy(self.data).trust.further

    async def refresh_if_due(self, link: Any) -> None:
        """Look for changes, unless that was done lately. Raises UntrueAnswer if the gateway contradicts the file."""
        if time.monotonic() - self._refreshed_s >= REFRESH_S:
            try:
                await self._refresh(link)
            except UntrueAnswer:
                raise
            except ClientError:
                pass  # the known keys stay in force, and the next check asks again

    async def verified[T](self, link: Any, check: Callable[[], T], holds: Callable[[T], bool] = lambda _: True) -> T:
        """Run a check that reads `data` or `policy`. If it fails, look for changes, and run it once more."""
        await self.refresh_if_due(link)
        with suppress(Untrue, UntrueAnswer):
            if holds(result := check()):
                return result
        await self._refresh(link)
        return check()

    async def status(self, link: Any, proof: bytes, at_s: int) -> Verification:
        """Check a status proof that was fetched just now."""
        return await self.verified(
            link, lambda: check_status_proof(proof, Context(self.data, at_s, present=True)), lambda found: found.holds
        )

    async def _refresh(self, link: Any) -> None:
        if not is_trust_file(self.data) or not hasattr(link, "trust_file"):
            return
        try:
            await self._update(link)
        except NotFound:
            pass  # the gateway has no checkpoint yet, or lacks a tile: the present trust file decides
        except LedgerError as error:
            code = getattr(error, "code", "")
            if code == "steps_withheld":  # validators sign the key history a moment after a change
                raise Unavailable(code, {"status": 503, "detail": error.args[0]}) from error
            if code != "trust_rollback":
                raise UntrueAnswer(f"the gateway's key history does not verify: {error}") from error
        self._refreshed_s = time.monotonic()

    async def _update(self, link: Any) -> None:
        answers = _Answers()
        while True:
            before = self.data
            try:
                after = update_trust(trust_policy(before).trust, answers).trust.encode()
                break
            except _NotFetchedError as needed:
                call = needed.args
            answers[call] = await resolved(getattr(link, call[0])(*call[1:]))
        if after != before and self.data is before:
            self.data = after
            if self._saved is not None:
                with suppress(OSError):  # it is fetched again after a restart
                    replace_file(self._saved, after)

"""Asks the other validators and outside witnesses regularly for further cosignatures of final checkpoints.

`nodes.finality.extra_cosignatures` says what these are. Validators are asked over the usual connections, witnesses in a
thread. A validator passes the cosignatures that it got on to the others.

Promises: an error is shown in the status, and delays nobody.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from typing import Protocol

import structlog

from comity.ledger.chain.chain import Chain
from comity.ledger.store.interface import Store, StoreUnavailable
from comity.ledger.tlog.note import NoteSignature
from comity.ledger.tlog.policy import Policy, Witness
from comity.nodes.clock import Clock
from comity.nodes.config import ValidatorConfig
from comity.nodes.finality.agreed_policy import AgreedPolicy
from comity.nodes.finality.extra_cosignatures import Draft, Further
from comity.nodes.finality.witness_client import Answer, Feed, NoAnswer
from comity.nodes.membership.identity import Identity
from comity.nodes.transport import codec as wire
from comity.nodes.transport._interface import Transport


class _Machine(Protocol):
    """The part of `nodes.environment.Environment` that is needed to contact witnesses."""

    @property
    def clock(self) -> Clock: ...

    def executor(self, threads: int, name: str) -> Executor: ...

    def post(self, url: str, body: bytes) -> Answer: ...


# So often it is looked whether a witness is due again, or a draft lacks a signature.
LOOK_S = 1.0
# How many outside witnesses can be asked side by side, where it is for the ledger to say how many there are.
AGREED_WITNESSES_AT_ONCE = 4


class FurtherExchange:
    """Belongs to the event loop."""

    def __init__(
        self,
        further: Further,
        feeds: dict[str, Feed],
        interval_s: int,
        clock: Clock,
        transport: Transport,
        thread: Executor,
        policy: Callable[[], Policy | None] = lambda: None,
        on_refused: Callable[[str, str], None] = lambda _peer, _what: None,
        *,
        from_size: Callable[[], int] = lambda: 0,
        new_feed: Callable[[str], Feed] | None = None,
    ) -> None:
        """`feeds`: by the name that the policy gives each witness with a URL. `policy`: the one of now, as validators
        are exchanged; None where it stays that of the beginning. `from_size`: where it began to count. `new_feed` makes
        one for a URL that the policy names later.
        """
        self._policy = policy
        self._from_size = from_size
        self._new_feed = new_feed
        self._on_refused = on_refused
        self.further = further
        self._feeds = feeds
        self._interval_s = interval_s
        self._clock = clock
        self._transport = transport
        self._thread = thread
        # The witnesses that are being asked, each by name; one that takes its time holds up no other.
        self._asking: dict[str, asyncio.Task[None]] = {}
        self._log = structlog.get_logger().bind(part="further")

    async def run(self) -> None:
        """For ever."""
        try:
            while True:
                await asyncio.sleep(min(LOOK_S, self._interval_s))
                try:
                    await self._round()
                except StoreUnavailable as error:
                    self._log.warning("further_not_kept", reason=str(error))
        finally:
            for task in self._asking.values():
                task.cancel()
            await asyncio.gather(*self._asking.values(), return_exceptions=True)

    async def _round(self) -> None:
        self._end_asked()
        policy = self._policy()
        if policy is not None:
            self._follow(policy)
        draft = self.further.begin(self._clock.monotonic_s(), self._clock.now_ms() // 1000, self._interval_s)
        if draft is None:
            return
        now_s = self._clock.monotonic_s()
        if draft.told_s is None or (not self.further.is_complete(draft) and now_s - draft.told_s >= self._interval_s):
            draft.told_s = now_s
            self._tell(draft)
        due = [
            each for each in self.further.unsigned(draft) if self._feeds[each.name].is_due(self._clock.monotonic_s())
        ]
        for each in due:
            if each.name not in self._asking:
                self._asking[each.name] = asyncio.create_task(self._ask(each, draft))
        if self._asking:
            await asyncio.wait(list(self._asking.values()), timeout=LOOK_S)
            self._end_asked()

    def _follow(self, policy: Policy) -> None:
        self.further.follow(policy, self._from_size())
        if self._new_feed is None:
            return
        urls = {each.name: each.url for each in policy.witnesses if each.url is not None}
        self._feeds = {
            name: self._feeds[name] if name in self._feeds and self._feeds[name].url == url else self._new_feed(url)
            for name, url in urls.items()
        }

    def _end_asked(self) -> None:
        """Forget who has been asked; what went wrong here, not at the witness, is raised."""
        for name, task in list(self._asking.items()):
            if task.done():
                del self._asking[name]
                task.result()

    async def _ask(self, witness: Witness, draft: Draft) -> None:
        feed, cosigner = self._feeds[witness.name], self.further.cosigners[witness.name]
        try:
            lines = await asyncio.get_running_loop().run_in_executor(self._thread, feed.ask, draft)
        except NoAnswer as error:
            feed.failed(self._clock.monotonic_s())
            if cosigner.trouble != str(error):
                self._log.warning("witness_refused", witness=witness.name, reason=str(error))
            cosigner.trouble = str(error)
            return
        grown = self.further.add(draft, lines)
        if witness not in self.further.unsigned(draft):
            feed.succeeded()
            if grown:  # if not, another validator asked as well, and was quicker to tell us
                self._tell(draft)
            return
        feed.failed(self._clock.monotonic_s())
        cosigner.trouble = cosigner.trouble or "answers with no line of the key that the policy names"
        self._log.warning("witness_line_bad", witness=witness.name, reason=cosigner.trouble)

    def receive(self, peer: str, size: int, root: bytes, lines: Sequence[NoteSignature]) -> None:
        """What a peer sent. A validator verifies what it passes on: bad lines are the peer's own doing."""
        refused = self.further.refused
        try:
            answer = self.further.receive(size, root, lines, self._clock.monotonic_s(), self._clock.now_ms() // 1000)
        except StoreUnavailable as error:
            self._log.warning("further_not_kept", reason=str(error))
            return
        for _ in range(self.further.refused - refused):
            self._on_refused(peer, "further cosignatures that do not hold")
        if answer is not None:
            self._tell(answer)

    def _tell(self, draft: Draft) -> None:
        if draft.further:
            checkpoint = draft.checkpoint
            self._transport.broadcast(wire.to_cosignatures(checkpoint.size, checkpoint.root, draft.all_lines()))


def further_exchange(
    config: ValidatorConfig,
    identity: Identity,
    chain: Chain,
    store: Store,
    environment: _Machine,
    transport: Transport,
    present: Callable[[], Policy | None],
    members: Callable[[], Policy],
    on_refused: Callable[[str, str], None] = lambda _peer, _what: None,
) -> FurtherExchange | None:
    """As the configuration asks for: by a file, led on to the validators of now (`present`), or as both authorities
    have agreed, beside the policy of these validators (`members`). None if it asks for no further cosignatures.
    """
    entry = config.further
    if entry is None:
        return None

    def new_feed(url: str) -> Feed:
        return Feed(url, chain, environment.post)

    policy = identity.further_policy
    agreed = AgreedPolicy(chain, members) if policy is None else None
    # What is agreed on the ledger is read once the ledger is there.
    further = Further(config.name, chain, store, policy or identity.policy, identity.further_keys)
    feeds = (
        {} if policy is None else {each.name: new_feed(each.url) for each in policy.witnesses if each.url is not None}
    )
    thread = environment.executor(max(1, len(feeds)) if agreed is None else AGREED_WITNESSES_AT_ONCE, "witnesses")
    return FurtherExchange(
        further,
        feeds,
        entry.interval_s,
        environment.clock,
        transport,
        thread,
        present if agreed is None else agreed,
        on_refused,
        from_size=(lambda: 0) if agreed is None else (lambda: agreed.from_size),
        new_feed=None if agreed is None else new_feed,
    )

"""Periodically requests extra cosignatures of final checkpoints from other validators and external witnesses.

`nodes.validator.finality.extra_cosignatures` explains what they are. Validators are contacted over the peer
connections, and witnesses in a thread. A validator forwards the cosignatures that it receives. Errors appear in the
status and delay nothing.
"""

import asyncio
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from typing import Protocol

import structlog

from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._ledger.tlog.note import NoteSignature
from comity._ledger.tlog.policy import Policy, Witness
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.finality.agreed_policy import AgreedPolicyReader
from comity._nodes.validator.finality.extra_cosignatures import CosignatureDraft, ExtraCosignatureCollector
from comity._nodes.validator.finality.witness_client import WitnessClient, WitnessRequestFailed, WitnessResponse
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.transport import codec as wire
from comity._nodes.validator.transport.interface import Transport


class _WitnessEnvironment(Protocol):
    """The part of `nodes.validator.environment.Environment` that is needed to contact witnesses."""

    @property
    def clock(self) -> Clock: ...

    def executor(self, threads: int, name: str) -> Executor: ...

    def post(self, url: str, body: bytes) -> WitnessResponse: ...


# Interval between checks for witnesses that are due and drafts that lack a signature.
POLL_S = 1.0
# How many witnesses are contacted in parallel when the ledger, not a file, defines them.
AGREED_WITNESSES_AT_ONCE = 4


class ExtraCosignatureExchange:
    """Requests extra cosignatures from witnesses and exchanges them with peers. Use on the event loop."""

    def __init__(
        self,
        further: ExtraCosignatureCollector,
        feeds: dict[str, WitnessClient],
        interval_s: int,
        clock: Clock,
        transport: Transport,
        thread: Executor,
        policy: Callable[[], Policy | None] = lambda: None,
        on_refused: Callable[[str, str], None] = lambda _peer, _what: None,
        *,
        from_size: Callable[[], int] = lambda: 0,
        new_feed: Callable[[str], WitnessClient] | None = None,
    ) -> None:
        """Create the exchange.

        `feeds` has a client for each witness with a URL, by its name in the policy. `policy` returns the current
        policy, or None to keep the initial one, and `from_size` the size from which it applies. `new_feed` creates a
        client for a URL that the policy adds later.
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
        # Requests in progress, by witness name, so that a slow witness delays no other.
        self._requests: dict[str, asyncio.Task[None]] = {}
        self._log = structlog.get_logger().bind(part="further")

    async def run(self) -> None:
        """Collect extra cosignatures until cancelled."""
        try:
            while True:
                await asyncio.sleep(min(POLL_S, self._interval_s))
                try:
                    await self._round()
                except StoreUnavailable as error:
                    self._log.warning("further_not_kept", reason=str(error))
        finally:
            for task in self._requests.values():
                task.cancel()
            await asyncio.gather(*self._requests.values(), return_exceptions=True)

    async def _round(self) -> None:
        self._reap_requests()
        policy = self._policy()
        if policy is not None:
            self._follow(policy)
        draft = self.further.begin(self._clock.monotonic_s(), self._clock.now_ms() // 1000, self._interval_s)
        if draft is None:
            return
        now_s = self._clock.monotonic_s()
        if draft.broadcast_s is None or (
            not self.further.is_complete(draft) and now_s - draft.broadcast_s >= self._interval_s
        ):
            draft.broadcast_s = now_s
            self._broadcast(draft)
        due = [
            each for each in self.further.unsigned(draft) if self._feeds[each.name].is_due(self._clock.monotonic_s())
        ]
        for each in due:
            if each.name not in self._requests:
                self._requests[each.name] = asyncio.create_task(self._ask(each, draft))
        if self._requests:
            await asyncio.wait(list(self._requests.values()), timeout=POLL_S)
            self._reap_requests()

    def _follow(self, policy: Policy) -> None:
        self.further.follow(policy, self._from_size())
        if self._new_feed is None:
            return
        urls = {each.name: each.url for each in policy.witnesses if each.url is not None}
        self._feeds = {
            name: self._feeds[name] if name in self._feeds and self._feeds[name].url == url else self._new_feed(url)
            for name, url in urls.items()
        }

    def _reap_requests(self) -> None:
        """Remove finished requests, and raise any local error. A witness's errors are handled in `_ask`."""
        for name, task in list(self._requests.items()):
            if task.done():
                del self._requests[name]
                task.result()

    async def _ask(self, witness: Witness, draft: CosignatureDraft) -> None:
        feed, cosigner = self._feeds[witness.name], self.further.cosigners[witness.name]
        try:
            lines = await asyncio.get_running_loop().run_in_executor(self._thread, feed.ask, draft)
        except WitnessRequestFailed as error:
            feed.failed(self._clock.monotonic_s())
            if cosigner.trouble != str(error):
                self._log.warning("witness_refused", witness=witness.name, reason=str(error))
            cosigner.trouble = str(error)
            return
        grown = self.further.add(draft, lines)
        if witness not in self.further.unsigned(draft):
            feed.succeeded()
            if grown:  # otherwise another validator has already broadcast it
                self._broadcast(draft)
            return
        feed.failed(self._clock.monotonic_s())
        cosigner.trouble = cosigner.trouble or "answers with no line of the key that the policy names"
        self._log.warning("witness_line_bad", witness=witness.name, reason=cosigner.trouble)

    def receive(self, peer: str, size: int, root: bytes, lines: Sequence[NoteSignature]) -> None:
        """Process a peer's extra cosignatures. An invalid one is the peer's offence: it must verify what it
        forwards.
        """
        refused = self.further.refused
        try:
            answer = self.further.receive(size, root, lines, self._clock.monotonic_s(), self._clock.now_ms() // 1000)
        except StoreUnavailable as error:
            self._log.warning("further_not_kept", reason=str(error))
            return
        for _ in range(self.further.refused - refused):
            self._on_refused(peer, "invalid extra cosignatures")
        if answer is not None:
            self._broadcast(answer)

    def _broadcast(self, draft: CosignatureDraft) -> None:
        if draft.further:
            checkpoint = draft.checkpoint
            self._transport.broadcast(wire.to_cosignatures(checkpoint.size, checkpoint.root, draft.all_lines()))


def make_extra_cosignature_exchange(
    config: ValidatorConfig,
    identity: ValidatorIdentity,
    chain: Chain,
    store: Store,
    environment: _WitnessEnvironment,
    transport: Transport,
    present: Callable[[], Policy | None],
    members: Callable[[], Policy],
    on_refused: Callable[[str, str], None] = lambda _peer, _what: None,
) -> ExtraCosignatureExchange | None:
    """Create the exchange that the configuration asks for, or return None if it asks for no extra cosignatures.

    With a policy file, `present` returns that policy adapted to the current validators. Without one, the policy agreed
    on the ledger is combined with the finality policy, which `members` returns.
    """
    entry = config.further
    if entry is None:
        return None

    def new_feed(url: str) -> WitnessClient:
        return WitnessClient(url, chain, environment.post)

    policy = identity.further_policy
    agreed = AgreedPolicyReader(chain, members) if policy is None else None
    # A policy agreed on the ledger is read later, in the first round.
    further = ExtraCosignatureCollector(config.name, chain, store, policy or identity.policy, identity.further_keys)
    feeds = (
        {} if policy is None else {each.name: new_feed(each.url) for each in policy.witnesses if each.url is not None}
    )
    thread = environment.executor(max(1, len(feeds)) if agreed is None else AGREED_WITNESSES_AT_ONCE, "witnesses")
    return ExtraCosignatureExchange(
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

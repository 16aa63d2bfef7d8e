"""Signs receipts and crossing passes at a gateway's request.

A gateway calls a validator of its own authority. That validator signs, and requests signatures from as many validators
of each authority as the current policy requires. If one does not return a valid signature of exactly the same content,
it tries the next.

Guarantees:
- A root is signed only if it matches this ledger and its tree is a prefix of a final one.
- A pass is signed only if our newest final state yields the same bytes, its time is current, and neither that state nor
  a later block forbids the crossing.
- A restart cannot lead to a contradicting signature, because both kinds follow from stored, final data.
- A peer may send `PEER_MAX_PER_S` queries a second, and each gets one response.

Both are signed with the cosigner key, which every policy lists; a dedicated key would have no place in the policy
format. Each kind of signed message has a distinct prefix. Access control is the gateways' job.
"""

import asyncio
import collections
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import count

import structlog

from comity._contracts.proofs.crossing_pass import (
    MAX_PASS_BYTES,
    CrossingPass,
    PassFacts,
    objections,
    parse_facts,
    pass_message,
    sign_pass,
)
from comity._contracts.proofs.pass_facts import pass_facts
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.keys.token import KeyUnavailable, TokenSigner
from comity._ledger.tlog.attestation import kid_of
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._ledger.tlog.membership import Member
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSignature, NoteSigner, VerifierKey
from comity._ledger.tlog.policy import Policy
from comity._ledger.tlog.receipt import Receipt, receipt_message, sign_receipt
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.finality.final_state import FinalStateUnavailable, FinalStateViews
from comity._nodes.validator.machine.clock import Clock

# The largest difference between a pass's time and our clock at which we still sign it.
MAX_APART_S = 5
ANSWER_TIMEOUT_S = 2.0
ROUNDS_MAX = 3
PEER_MAX_PER_S = 300
MAX_ANSWERING = 256
SIGNATURE_CACHE_SIZE = 16_384
MAX_DETAIL_CHARS = 500
# A peer that refuses with these codes may have newer information, so no other peer is tried.
DECISIVE = ("other_facts", "may_not_pass")


class AttestationRefused(Exception):
    """A validator refuses to sign, and an immediate retry will not help. `code` classifies the reason."""

    def __init__(self, code: str, why: str) -> None:
        super().__init__(why)
        self.code = code


class NotEnoughSigners(Exception):
    """Too few validators could be reached to sign. `missing` names their authorities. The caller may retry."""

    def __init__(self, missing: Sequence[str], why: str) -> None:
        super().__init__(why)
        self.missing = tuple(missing)


@dataclass(frozen=True, slots=True)
class AttesterContext:
    """What the attester needs from the validator: the voters, the policy and access to peers."""

    voters: Callable[[], dict[str, Member]]
    policy: Callable[[], Policy]
    reachable: Callable[[str], bool]
    send: Callable[[str, peer_pb2.Envelope], bool]
    # Returns why nothing may be signed now, or None.
    objection: Callable[[], str | None]


class AttestationService:
    """Signs receipts and crossing passes, and collects the peers' signatures for them. Use on the event loop."""

    def __init__(
        self,
        name: str,
        origin: str,
        key: NoteSigner | None,
        chain: Chain,
        final_state: FinalStateViews,
        clock: Clock,
        around: AttesterContext,
        *,
        answer_history: Callable[[bytes], Awaitable[bytes]] | None = None,
    ) -> None:
        self._name = name
        self._origin = origin
        self._key = key
        self._chain = chain
        self._final_state = final_state
        self._clock = clock
        self._context = around
        self._numbers = count(1)
        self._waiting: dict[int, tuple[str, asyncio.Future[peer_pb2.AttestationAnswer]]] = {}
        self._answering: set[asyncio.Task[None]] = set()
        self._query_counts: dict[str, tuple[int, int]] = {}
        # Cache of (validator, root) -> signature, which is the same for every statement of a tree and never changes.
        self._signatures: collections.OrderedDict[tuple[str, bytes], bytes] = collections.OrderedDict()
        self._log = structlog.get_logger().bind(part="attesting")
        self.made = 0
        # Responds to a peer's query about the key history.
        self.answer_history = answer_history

    # --- key history -------------------------------------------------------------------------------------------------

    async def sign_history(self, text: bytes) -> bytes:
        """Sign the text of a key history that the caller has checked. Raises AttestationRefused, KeyUnavailable."""
        return await self._run_signer(partial(self._signing_key().sign, text))

    async def ask_history(self, name: str, text: bytes) -> bytes:
        """Ask a peer to sign a key history, or with no text for the one it has. Raises AttestationRefused,
        TimeoutError.
        """
        return await self._ask(name, peer_pb2.AttestationQuery(key_history=text))

    async def _cosign_summaries(self, checkpoint: Checkpoint) -> NoteSignature | None:
        """Cosign the digest of our summaries (`ledger.chain.summary`). Return None if we cannot sign now."""
        try:
            return await self._run_signer(partial(cosign, self._signing_key(), self._name, checkpoint, 0))
        except AttestationRefused, KeyUnavailable:
            return None

    # --- receipts ----------------------------------------------------------------------------------------------------

    async def _sign_root(self, size: int, root: bytes) -> bytes:
        """Sign the Merkle root that the log had at a given size. Raises AttestationRefused."""
        known = self._signatures.get((self._name, root))
        if known is not None:
            return known
        key = self._signing_key()
        final = self._chain.latest_final
        if final is None or size > final[0]:
            raise AttestationRefused("not_final", f"size {size} is not final at this validator yet")
        if size < 1 or self._chain.root_at(size) != root:
            raise AttestationRefused("other_root", f"our tree of {size} entries has another root")
        if not isinstance(parse_entry(self._chain.entry(size - 1)), BlockRecord):
            raise AttestationRefused("no_block", f"no block ends at {size}")
        self.made += 1
        signature = await self._run_signer(partial(sign_receipt, key, self._name, self._origin, root))
        return self._cache_signature(self._name, root, signature)

    async def _run_signer[Signed](self, sign: Callable[[], Signed]) -> Signed:
        """Call `sign`, in a thread if the key is in a hardware token, so that the event loop does not wait."""
        if self._key is not None and isinstance(self._key.signer, TokenSigner):
            return await asyncio.to_thread(sign)
        return sign()

    def _signing_key(self) -> NoteSigner:
        why = self._context.objection()
        if why is not None or self._key is None or self._name not in self._context.voters():
            raise AttestationRefused(
                "signs_nothing", why or f"{self._name} is not a validator whose signature is valid in this network"
            )
        return self._key

    def _cache_signature(self, name: str, root: bytes, signature: bytes) -> bytes:
        self._signatures[name, root] = signature
        while len(self._signatures) > SIGNATURE_CACHE_SIZE:
            self._signatures.popitem(last=False)
        return signature

    async def receipts(self, index: int, final: Checkpoint, party: str = "") -> list[Receipt]:
        """Return receipts for an entry under a final checkpoint. Raises AttestationRefused, NotEnoughSigners.

        There are as many as the policy requires or, if `party` is given, one from that authority.
        """
        if party and party not in {member.party for member in self._context.voters().values()}:
            raise AttestationRefused(
                "unknown_authority", f"no authority in this network is called {party[:MAX_DETAIL_CHARS]}"
            )
        size, root = final.size, final.root
        query = peer_pb2.AttestationQuery(receipt=peer_pb2.ReceiptQuery(size=size, root=root))

        def check(member: Member, signature: bytes) -> None:
            key = VerifierKey(member.name, COSIGNATURE_V1, member.cosigner_key)
            key.verify(receipt_message(member.name, self._origin, kid_of(member.cosigner_key), root), signature)
            self._cache_signature(member.name, root, signature)

        known = {
            name: self._signatures[name, root] for name in self._context.voters() if (name, root) in self._signatures
        }
        voters = self._context.voters()
        signed = await self._gather(query, partial(self._sign_root, size, root), check, known, party)
        path = tuple(self._chain.inclusion_proof(index, size))
        return [
            Receipt(name, self._origin, kid_of(voters[name].cosigner_key), size, index, path, signature)
            for name, signature in signed.items()
        ]

    # --- passes ------------------------------------------------------------------------------------------------------

    async def crossing_pass(self, mrn: str, form: int = 1) -> CrossingPass:
        """Return a crossing pass for a movement, signed by enough validators. Raises AttestationRefused,
        NotEnoughSigners, FinalStateUnavailable.
        """
        for round_ in range(ROUNDS_MAX):
            facts = await self._facts(mrn, form)
            query = peer_pb2.AttestationQuery(pass_facts=facts.encode())
            voters = self._context.voters()
            try:
                signed = await self._gather(
                    query, partial(self._sign_pass, facts), partial(_check_pass, facts.encode()), {}
                )
            except AttestationRefused as error:
                if error.code == "bad_pass" and form > 1:  # the peers run a release that knows only form 1
                    return await self.crossing_pass(mrn)
                # The peers' state or ours has advanced: retry with the current facts.
                if error.code not in ("other_facts", "not_final") or round_ == ROUNDS_MAX - 1:
                    raise
                continue
            self.made += 1
            return CrossingPass(
                facts, tuple((kid_of(voters[name].cosigner_key), signature) for name, signature in signed.items())
            )
        raise AttestationRefused("other_facts", "the movement changes faster than a pass can be signed")

    async def _facts(self, mrn: str, form: int) -> PassFacts:
        final = await self._final_state.latest()
        facts = pass_facts(
            final.state.get,
            mrn,
            origin=self._origin,
            size=final.size,
            root=final.root,
            as_of_s=self._clock.now_ms() // 1000,
            form=form,
        )
        if facts is None:
            raise AttestationRefused("not_found", f"there is no movement {mrn}")
        refused = objections(facts)
        if refused:
            raise AttestationRefused("may_not_pass", "; ".join(refused))
        if len(facts.encode()) > MAX_PASS_BYTES // 2:
            raise AttestationRefused("too_large", f"a pass of movement {mrn} would be too large")
        return facts

    async def _sign_pass(self, facts: PassFacts) -> bytes:
        """Sign facts that are final here, unless a block executed since then forbids the crossing. Raises
        AttestationRefused.

        Otherwise a side could withhold its cosignatures and keep getting passes for goods that were suspended since.
        """
        now = pass_facts(
            self._chain.state.get,
            facts.mrn,
            origin=facts.origin,
            size=facts.size,
            root=facts.root,
            as_of_s=facts.as_of_s,
        )
        refused = ["the movement is gone"] if now is None else objections(now)
        if refused:
            raise AttestationRefused(
                "may_not_pass", f"as executed by this validator, not final yet: {'; '.join(refused)}"
            )
        return (await self._run_signer(partial(sign_pass, self._signing_key(), facts)))[1]

    async def _sign_peer_facts(self, payload: bytes) -> bytes:
        """Sign a peer's facts about a movement, if our state yields exactly the same. Raises AttestationRefused,
        FinalStateUnavailable.
        """
        facts = parse_facts(payload)
        apart_s = abs(self._clock.now_ms() // 1000 - facts.as_of_s)
        if apart_s > MAX_APART_S:
            raise AttestationRefused(
                "clocks_apart", f"the time of the pass is {apart_s} s from our clock: at most {MAX_APART_S} s"
            )
        self._signing_key()
        final = await self._final_state.latest(facts.size)
        if facts.origin != self._origin or self._chain.root_at(facts.size) != facts.root:
            raise AttestationRefused("other_root", f"our tree of {facts.size} entries has another root")
        ours = pass_facts(
            final.state.get,
            facts.mrn,
            origin=facts.origin,
            size=facts.size,
            root=facts.root,
            as_of_s=facts.as_of_s,
            form=facts.form,
        )
        if ours != facts:
            raise AttestationRefused(
                "other_facts", f"as of size {final.size}, movement {facts.mrn} is not as the pass says"
            )
        refused = objections(facts)
        if refused:
            raise AttestationRefused("may_not_pass", "; ".join(refused))
        return await self._sign_pass(facts)

    # --- requests to peers --------------------------------------------------------------------------------------------

    async def _gather(
        self,
        query: peer_pb2.AttestationQuery,
        own: Callable[[], Awaitable[bytes]],
        check: Callable[[Member, bytes], None],
        known: dict[str, bytes],
        party: str = "",
    ) -> dict[str, bytes]:
        """Collect signatures by validator name: ours first, if it counts, then those of peers until there are
        enough.
        """
        voters = self._context.voters()
        wanted = {name: member for name, member in voters.items() if party in ("", member.party)}
        signed = {name: signature for name, signature in known.items() if name in wanted}
        failed: dict[str, str] = {}
        if self._name in wanted and self._name not in signed and not self._enough(signed, party):
            try:
                signed = {self._name: await own(), **signed}
            except KeyUnavailable as error:
                failed[self._name] = str(error)  # another validator of our authority may be able to sign
        refusal: AttestationRefused | None = None
        while not self._enough(signed, party):
            ask = self._choose_peers(wanted, signed, failed, party)
            if not ask:
                break
            answers = await asyncio.gather(*(self._ask(name, query) for name in ask), return_exceptions=True)
            for name, answer in zip(ask, answers, strict=True):
                try:
                    if isinstance(answer, BaseException):
                        raise answer
                    check(wanted[name], answer)
                    signed[name] = answer
                except AttestationRefused as error:
                    if error.code in DECISIVE:
                        raise
                    refusal = error
                    failed[name] = str(error)
                except (TimeoutError, Untrue) as error:
                    failed[name] = str(error) or "no answer in time"
        if self._enough(signed, party):
            return self._fewest(signed, party)
        if refusal is not None:
            raise refusal
        missing = sorted({m.party for m in wanted.values()} - {voters[name].party for name in signed})
        reasons = "; ".join(f"{name}: {why}" for name, why in failed.items())
        raise NotEnoughSigners(
            missing, reasons or f"no validator of {', '.join(missing) or 'an authority'} can be asked"
        )

    def _enough(self, names: Iterable[str], party: str) -> bool:
        names = list(names)
        return bool(names) and (bool(party) or self._context.policy().quorum_met_by(names))

    def _fewest(self, signed: dict[str, bytes], party: str) -> dict[str, bytes]:
        """Drop the signatures that the policy does not need, starting with the latest."""
        kept = dict(signed)
        for name in reversed(list(signed)):
            without = {other: each for other, each in kept.items() if other != name}
            if self._enough(without, party):
                kept = without
        return kept

    def _choose_peers(
        self, wanted: dict[str, Member], signed: Iterable[str], failed: Iterable[str], party: str
    ) -> list[str]:
        """Choose a minimal set of peers that would complete the quorum, or all remaining peers if none would."""
        having = list(signed)
        left = [
            name
            for name in wanted
            if name not in having and name not in failed and name != self._name and self._context.reachable(name)
        ]
        if not self._enough([*having, *left], party):
            return left
        for name in reversed(list(left)):
            without = [other for other in left if other != name]
            if self._enough([*having, *without], party):
                left = without
        return left

    async def _ask(self, name: str, query: peer_pb2.AttestationQuery) -> bytes:
        number = next(self._numbers)
        asked = peer_pb2.AttestationQuery()
        asked.CopyFrom(query)
        asked.number = number
        future: asyncio.Future[peer_pb2.AttestationAnswer] = asyncio.get_running_loop().create_future()
        self._waiting[number] = name, future
        try:
            if not self._context.send(name, peer_pb2.Envelope(attestation_query=asked)):
                raise TimeoutError(f"{name} cannot be sent anything now")
            async with asyncio.timeout(ANSWER_TIMEOUT_S):
                answer = await future
        finally:
            del self._waiting[number]
        if answer.refused:
            raise AttestationRefused(answer.refused, f"{name}: {answer.detail[:MAX_DETAIL_CHARS]}")
        return answer.signature

    # --- requests from peers ------------------------------------------------------------------------------------------

    def take(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        """Handle a peer's attestation query, or its response to ours."""
        if envelope.WhichOneof("body") == "attestation_answer":
            answer = envelope.attestation_answer
            expected = self._waiting.get(answer.number)
            if expected is not None and expected[0] == peer and not expected[1].done():
                expected[1].set_result(answer)
            return
        query = envelope.attestation_query
        if len(self._answering) >= MAX_ANSWERING or self._is_rate_limited(peer):
            self._answer(peer, query.number, refused="busy", detail="asked too often: ask again later")
            return
        task = asyncio.create_task(self._respond(peer, query), name=f"attesting for {peer}")
        self._answering.add(task)
        task.add_done_callback(self._answering.discard)

    def _is_rate_limited(self, peer: str) -> bool:
        second = int(self._clock.monotonic_s())
        began, asked = self._query_counts.get(peer, (second, 0))
        asked = asked + 1 if began == second else 1
        self._query_counts[peer] = second, asked
        return asked > PEER_MAX_PER_S

    async def _respond(self, peer: str, query: peer_pb2.AttestationQuery) -> None:
        try:
            what = query.WhichOneof("what")
            if what == "receipt":
                signature = await self._sign_root(query.receipt.size, query.receipt.root)
            elif what == "pass_facts":
                signature = await self._sign_peer_facts(query.pass_facts)
            elif what == "key_history" and self.answer_history is not None:
                signature = await self.answer_history(query.key_history)
            else:
                raise AttestationRefused("unknown", "this release does not support the requested kind of attestation")
            self._answer(peer, query.number, signature=signature)
        except (KeyUnavailable, OldEntriesMissing) as error:
            self._answer(peer, query.number, refused="signs_nothing", detail=str(error)[:MAX_DETAIL_CHARS])
        except (AttestationRefused, FinalStateUnavailable, Malformed) as error:
            code = "not_final" if isinstance(error, FinalStateUnavailable) else error.code
            self._answer(peer, query.number, refused=code, detail=str(error)[:MAX_DETAIL_CHARS])
        except Exception:
            # A local fault: the peer tries another validator.
            self._log.error("attesting_failed", peer=peer, exc_info=True)
            self._answer(peer, query.number, refused="failed", detail="this validator could not answer")

    def _answer(self, peer: str, number: int, *, signature: bytes = b"", refused: str = "", detail: str = "") -> None:
        answer = peer_pb2.AttestationAnswer(number=number, signature=signature, refused=refused, detail=detail)
        self._context.send(peer, peer_pb2.Envelope(attestation_answer=answer))

    def close(self) -> None:
        """Cancel all responses in progress."""
        for task in self._answering:
            task.cancel()


def _check_pass(payload: bytes, member: Member, signature: bytes) -> None:
    """Raise Untrue unless a member has signed the facts of a pass."""
    key = VerifierKey(member.name, COSIGNATURE_V1, member.cosigner_key)
    key.verify(pass_message(payload, kid_of(member.cosigner_key)), signature)

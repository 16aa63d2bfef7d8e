"""Authenticates callers of the gateway and decides what they may see.

Guarantees: the gateway responds to hidden data as if it did not exist. Keys and rights are cached for at most
`CACHE_TTL_S` seconds, so a revoked key is refused within that time. Access to a log entry is decided on a state that
includes the entry, because a stream never returns to an entry that it has skipped.

## Who sees a record

Customs and auditors of either authority see everything. Everybody else sees only their own data:

- A declaration is seen by its declarant, the declarant's successors, and the carrier that it names.
  `comity declaration name-carrier` replaces a wrongly named carrier, and ends its access.
- A movement is seen by its carrier, receiver, trucks and electronic customs seals, and by the declarants of its present
  and former goods. A replaced carrier or truck keeps its access, unless it was replaced before the loading.
- A *customs lane* sees the movements that wait for its side. The departure side's lanes see a movement until the
  border, where both sides' lanes see it. The destination side's lanes see it until the arrival, or until the unloading
  if a barrier has opened for the truck. While a finding about its mass, a plate or something unread stops a movement,
  the lanes of that side see it for a second reading. A lane keeps access to the movements whose records name it as an
  author.
- A *yard* is [any other terminal](docs/reference/terminals.md#terminals-and-their-steps). It sees a movement on whose
  route it is while one of its steps is due, or while its barrier has yet to open for a step that an officer has signed.
  It keeps access to the movements on which it has taken a step, or made a weighing while a step was due. Other reports
  give it no access. So a terminal that only weighs out must do so before the unloading is recorded.
- A terminal sees a movement once an officer has named it, or the contract has allowed it to open its barrier.
- To tell similar trucks apart, the terminals on an open movement's route get its plates. To prepare for an outage, the
  customs lanes there also get its crossing pass. A terminal that is bound to no post is on every route.
- A participant's record is seen by that participant. That of a terminal is also proven to the other side's customs
  lanes.
- An official document is seen by its holders, and by the agencies of both sides that are enrolled for its kind.
- A record of another contract is seen by the participants that the contract's `visible_to` names.
- A statement is seen by its issuer, and by those who may see its subject's record. Everybody may see a statement that
  publishes an envelope key.

Several firms may share a truck, so seeing a movement gives no access to its declarations. For the same reason, a
finding about a missing document names only its declaration and its kind.

Only customs and auditors can read a joint ruling that covers several movements. Each firm sees its own part in its
movement's record, with the officers' reasons.

A firm's statement about a record that it may not see is rejected as if the record did not exist. As exceptions, a
declarant learns that a UCR is taken or a carrier is not enrolled, and a carrier that requests a trip learns whether the
vehicle is on another movement.

Streams of events and downloads end within seconds after their caller's key is revoked or suspended.

An officer signs for the authority, so a former officer cannot read the statements that they signed, or the movements
that they decided on.
"""

import asyncio
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from comity._api.gateway.access.trip_parts import replaced_before_loading, yard_viewers
from comity._api.gateway.access.viewers import (
    RECORDS_PER_QUERY,
    RESALABLE_ROLES,
    Principal,
    Viewers,
    former_devices,
)
from comity._api.protocol.problems import Problem
from comity._api.protocol.tokens import ALERTS_SUFFIX, UnverifiedToken, audience_of, parse_token, verify_token
from comity._contracts.catalogue import CONTRACTS, contract_of, read_record
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.base.guards import place_of
from comity._contracts.escort.finding_kinds import FINDING_ROWS
from comity._contracts.escort.record import (
    ARRIVED,
    DISPUTED,
    HELD,
    SEALED,
    Movement,
    active_terminal_authorities,
    movement_authors,
    movement_members,
)
from comity._contracts.governance.binding import REQUIRED_ROLES_KEYS, must_bind, required_roles
from comity._contracts.governance.record import decode_proposal, pending_key, proposal_key
from comity._contracts.governance.replaced_keys import registrar_topic, replacement_in
from comity._contracts.kernel.machine import AGENCY, REGISTRAR, TERMINAL, kind_parts
from comity._contracts.kernel.working_set import WorkingSet, row_of
from comity._contracts.official_documents.record import agency_group
from comity._contracts.proofs.expected_trucks import expects
from comity._contracts.registry.record import Participant, key_refusal, participant_key
from comity._contracts.registry.succession import MAX_SUCCESSIONS, successor_in_row, successor_key
from comity._contracts.registry.terminal_steps import is_customs_lane, steps_required_key
from comity._ledger.algorithms import PublicKey
from comity._ledger.binding import is_bound
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.statement import Statement, is_participant_id, verify_statement

CACHE_TTL_S = 2.0
CACHE_SIZE = 4_096
# Everybody who seals an envelope must be able to verify the recipient's key.
PUBLIC_KINDS = frozenset({"registry.publish_envelope_key"})
SEES_ALL_PREFIX = "customs."
SEES_ALL_ROLES = frozenset({"auditor"})


def _signers() -> dict[str, frozenset[str]]:
    """Return the roles that may sign each kind of statement, in any version of its contract."""
    roles: dict[str, set[str]] = {}
    for (name, _), contract in CONTRACTS.items():
        for machine in contract.machines:
            for (_, event), transition in machine.transitions.items():
                roles.setdefault(f"{name}.{event}", set()).update(who.role for who in transition.who)
    return {kind: frozenset(names) for kind, names in roles.items()}


SIGNERS = _signers()

Records = Callable[[Iterable[str]], Awaitable[dict[str, bytes]]]


class TtlCache[V]:
    """A size-limited cache whose entries expire after a fixed time."""

    def __init__(self, seconds: float, maximum: int, clock: Callable[[], float]) -> None:
        self._seconds = seconds
        self._maximum = maximum
        self._clock = clock
        self._values: OrderedDict[str, tuple[float, V]] = OrderedDict()

    def get(self, key: str) -> V | None:
        found = self._values.get(key)
        if found is None:
            return None
        # Also expire if the clock was set back, which would otherwise extend the entry's lifetime.
        if not found[0] - self._seconds <= self._clock() < found[0]:
            del self._values[key]
            return None
        return found[1]

    def put(self, key: str, value: V, until: float | None = None) -> None:
        ends = self._clock() + self._seconds
        self._values[key] = (ends if until is None else min(ends, until), value)
        self._values.move_to_end(key)
        if len(self._values) > self._maximum:
            self._values.popitem(last=False)


class _SharedQuery[V]:
    """A query that runs on first use and shares its result between callers. A failed query is retried."""

    def __init__(self, ask: Callable[[], Awaitable[V]]) -> None:
        self._ask = ask
        self._future: asyncio.Future[V] | None = None

    async def get(self) -> V:
        query = self._future
        if query is None or (query.done() and (query.cancelled() or query.exception() is not None)):
            query = self._future = asyncio.ensure_future(self._ask())
        # A cancelled caller must not cancel the query for the others.
        return await asyncio.shield(query)


class _RecordViewers(NamedTuple):
    """Who may see a record: participants that it names, and `others` that must be looked up in other records."""

    named: Viewers
    others: _SharedQuery[frozenset[str]] | None = None

    async def include(self, principal: Principal) -> bool:
        """Return whether the caller is a viewer. Most callers are named directly and need no extra query."""
        if self.named.include(principal):
            return True
        return self.others is not None and _with_ids(self.named, await self.others.get()).include(principal)


class _CachedViewers(NamedTuple):
    """A cached query for the viewers of a record. `size` is the final log size when it was created."""

    size: int
    whose: _SharedQuery[_RecordViewers]


class AccessControl:
    """Authenticates callers and checks what they may see, using ledger records read through `records`."""

    def __init__(
        self,
        origin: str,
        records: Records,
        wall_clock: Callable[[], float] = time.time,
        *,
        authority: str | None = None,
        unbound_tokens: bool = True,
        final_size: Callable[[], int] = lambda: 0,
        genesis_sha256: Callable[[], bytes | None] | None = None,
        count_without_ledger: Callable[[str], None] = lambda _role: None,
    ) -> None:
        """Create the access control of one gateway.

        - `wall_clock` returns seconds since the epoch.
        - `authority` owns this gateway. Tokens for another authority are refused.
        - `unbound_tokens` allows tokens whose audience names only the log.
        - `final_size` returns the final log size. `records` must return a state at least that new.
        - `genesis_sha256` returns the ledger's identity once it is known. Without it, no token's ledger is checked.
        - `count_without_ledger` is called with each role of a caller whose token is bound to no ledger.
        """
        if authority is None and not unbound_tokens:
            raise Misuse("expected the authority to which tokens are bound")
        bound = audience_of(origin, authority)
        self.authority = authority
        self._audiences = tuple(dict.fromkeys((bound, origin))) if unbound_tokens else (bound,)
        self._alert_audience = bound + ALERTS_SUFFIX
        # Accepted tokens that name only the log. If this stays at zero, such tokens can be disabled.
        self.unbound_taken = 0
        self._records = records
        self._genesis_sha256 = genesis_sha256
        self._count_without_ledger = count_without_ledger
        self._clock = wall_clock
        self._principals: TtlCache[Principal] = TtlCache(CACHE_TTL_S, CACHE_SIZE, wall_clock)
        self._alert_principals: TtlCache[Principal] = TtlCache(CACHE_TTL_S, CACHE_SIZE, wall_clock)
        self._final_size = final_size
        self._viewers: TtlCache[_CachedViewers] = TtlCache(CACHE_TTL_S, CACHE_SIZE, wall_clock)

    @property
    def now_s(self) -> float:
        """Seconds since the epoch, by the clock that is used to check key validity."""
        return self._clock()

    # ---- authentication

    async def authenticate(self, authorization: str | None, *, accepts_alert_tokens: bool = False) -> Principal:
        """Return the participant that an `Authorization` header authenticates. Raises a `token_*` Problem."""
        if not authorization:
            raise Problem("token_missing", "send Authorization: Bearer with a token signed by an enrolled key")
        scheme, _, text = authorization.partition(" ")
        text = text.strip()
        if scheme.lower() != "bearer" or not text:
            raise Problem("token_malformed", "expected the Bearer scheme")
        # A token for alerts has a cache of its own, so that no other operation finds it accepted.
        cached = self._principals.get(text) or (self._alert_principals.get(text) if accepts_alert_tokens else None)
        if cached is not None:
            return cached
        token = parse_token(text)
        participant, records = await self._participant_with(token.issuer, REQUIRED_ROLES_KEYS)
        key = None if participant is None else participant.key(token.kid)
        now_s = self._clock()
        if participant is None or key is None:
            # The same error for both cases, so that strangers cannot find out who is enrolled.
            raise Problem("token_untrusted", "no such key of such a participant")
        public = PublicKey.from_cose_key(key.cose_key)
        audiences = (*self._audiences, self._alert_audience) if accepts_alert_tokens else self._audiences
        ends_s, audience = verify_token(token, public, audiences=audiences, now_s=now_s)
        refusal = await self._key_refusal(participant, token.kid)
        if refusal is not None:
            raise Problem("token_untrusted", refusal)
        self._check_ledger(token, participant.roles, required_roles(records.get))
        principal = await self._principal_of(participant, token.kid)
        self.unbound_taken += audience in self._audiences[1:]
        cache = self._alert_principals if audience == self._alert_audience else self._principals
        cache.put(text, principal, until=float(ends_s))
        return principal

    async def _key_refusal(self, participant: Participant, kid: bytes) -> str | None:
        """Return why a key opens nothing now, or None."""
        if REGISTRAR in participant.roles:
            pending = pending_key(registrar_topic(participant.authority))
            # Both come from one state: the replacement may have taken effect since the participant was read.
            newer, records = await self._participant_with(participant.id, [pending])
            participant = newer or participant
            if pending in records:
                name = proposal_key(str(row_of(pending, records[pending])[0]))
                raw = (await self._records([name])).get(name)
                if raw is None:
                    raise Problem("validators_unreachable", "a validator is behind the others", retry_after_ms=200)
                replacement = replacement_in(decode_proposal(raw), participant.authority)
                if replacement is not None and replacement.kid == kid:
                    return f"the key {replacement.reason}; the new key is valid from then on"
        refusal = key_refusal(participant.key(kid), int(self._clock() * 1000))
        return None if refusal is None else refusal.fact.replace("_", " ")

    def _check_ledger(self, token: UnverifiedToken, roles: Sequence[str], bound_roles: str) -> None:
        """Raise if a verified token is bound to another ledger, or is unbound although it must be bound."""
        if token.genesis_sha256 is None:
            if must_bind(bound_roles, roles):
                raise Problem("token_binding_required", f"tokens of {token.issuer} need the claim genesis_sha256")
            for role in roles:
                self._count_without_ledger(role)
        elif self._genesis_sha256 is not None:
            own = self._genesis_sha256()
            if own is None:
                raise Problem("validators_unreachable", "no validator has named the ledger yet", retry_after_ms=200)
            if own != token.genesis_sha256:
                detail = f"genesis_sha256: expected {own.hex()}, got {token.genesis_sha256.hex()}"
                raise Problem("token_wrong_audience", detail)

    async def refresh_principal(self, principal: Principal) -> Principal:
        """Return the caller with its current rights, for long-lived streams. Raises a Problem if its key is invalid."""
        participant = await self._participant(principal.id)
        if participant is None or await self._key_refusal(participant, principal.kid) is not None:
            raise Problem("token_untrusted", "the key that opened this stream is not valid any more")
        return await self._principal_of(participant, principal.kid)

    async def principal(self, participant_id: str, kid: bytes) -> Principal | None:
        """Return the principal for a participant id and key id, or None if the participant is not enrolled."""
        participant = await self._participant(participant_id)
        return None if participant is None else await self._principal_of(participant, kid)

    async def _principal_of(self, participant: Participant, kid: bytes) -> Principal:
        is_terminal = TERMINAL in participant.roles
        rows = await self._records([steps_required_key(participant.authority)]) if is_terminal else {}
        principal = principal_of(participant, kid, rows)
        return replace(principal, asked_ms=int(self.now_s * 1000)) if is_terminal else principal

    async def key_of(self, participant_id: str, kid: bytes) -> PublicKey | None:
        """Return a participant's key, whether or not it is currently valid, or None if it is unknown."""
        participant = await self._participant(participant_id)
        key = None if participant is None else participant.key(kid)
        return None if key is None else PublicKey.from_cose_key(key.cose_key)

    async def has_valid_signature(self, statement: Statement) -> bool:
        """Return whether a key of its issuer has signed a statement, whether or not that key is valid now."""
        key = await self.key_of(statement.iss, statement.kid)
        if key is None:
            return False
        try:
            verify_statement(statement, key)
        except LedgerError:
            return False
        return True

    async def authorised_signer(self, statement: Statement) -> Principal | None:
        """Return the signer of a statement if it may send it now, by its key and its roles. Otherwise return None.

        A statement must pass this before it has any effect at the gateway, unless the ledger has only just accepted it.
        """
        participant, records = await self._participant_with(statement.iss, REQUIRED_ROLES_KEYS)
        if participant is None or SIGNERS.get(statement.kind, frozenset()).isdisjoint(participant.roles):
            return None
        if must_bind(required_roles(records.get), participant.roles) and not is_bound(statement.cti):
            return None
        is_key_valid = await self._key_refusal(participant, statement.kid) is None
        if not (is_key_valid and await self.has_valid_signature(statement)):
            return None
        return await self._principal_of(participant, statement.kid)

    async def roles_of(self, participant_id: str) -> frozenset[str]:
        participant = await self._participant(participant_id)
        return frozenset() if participant is None else frozenset(participant.roles)

    async def _participant(self, participant_id: str) -> Participant | None:
        return (await self._participant_with(participant_id, ()))[0]

    async def _participant_with(
        self, participant_id: str, more_keys: Sequence[str]
    ) -> tuple[Participant | None, dict[str, bytes]]:
        """Read a participant and further records in one request."""
        if not is_participant_id(participant_id):
            return None, {}
        key = f"registry/{participant_id}"
        records = await self._records([key, *more_keys])
        raw = records.get(key)
        participant: Participant | None = None if raw is None else read_record("registry", raw)[1]
        return participant, records

    # ---- authorisation

    async def may_read(self, principal: Principal, statement: Statement, index: int = -1) -> bool:
        """Return whether `principal` may be given a statement. `index` is its log index, if it is final."""
        if statement.kind == "escort.rule" and "also" in statement.payload:
            return principal.sees_all
        return await self.may_see_statement(principal, statement.kind, statement.iss, statement.sub, index)

    async def may_see_statement(
        self, principal: Principal, kind: str, issuer: str, subject: str, index: int = -1
    ) -> bool:
        """The part of `may_read` that does not depend on the payload. Routes and streams call `may_read`."""
        if principal.sees_all or kind in PUBLIC_KINDS:
            return True
        contract = kind_parts(kind)[0]
        if issuer == principal.id and principal.roles & SIGNERS.get(kind, principal.roles):
            is_sold = bool(principal.roles & RESALABLE_ROLES) and contract == "escort"
            return not is_sold or not (await self._record_viewers(contract, subject, index)).named.ended_before_key_of(
                principal
            )
        return contract_of(contract) is not None and await self.may_see_record(principal, contract, subject, index)

    async def may_see_record(self, principal: Principal, contract: str, subject: str, index: int = -1) -> bool:
        """Return whether `principal` may see a record of a known contract, in a state that includes entry `index`."""
        if principal.sees_all:
            return True
        if contract == "registry":  # no look-up: a participant is visible to itself alone
            return subject == principal.id
        if await (await self._record_viewers(contract, subject, index)).include(principal):
            return True
        # A cached refusal may predate the caller's own final statement. Hidden and absent records are treated alike.
        last = self._final_size() - 1
        return index < 0 <= last and await (await self._record_viewers(contract, subject, last)).include(principal)

    async def may_see_declaration(self, principal: Principal, ucr: str) -> bool:
        return await self.may_see_record(principal, "declaration", ucr)

    async def acts_for(self, principal: Principal, participant: str) -> bool:
        """Return whether the caller is this participant or one of its successors."""
        return principal.id == participant or principal.id in await self._successors_of_one(participant)

    async def may_see_movement(self, principal: Principal, mrn: str) -> bool:
        return await self.may_see_record(principal, "escort", mrn)

    async def expects_to_accept(self, principal: Principal, mrn: str) -> bool:
        """Return whether the caller is a customs lane at which this started truck may enter."""
        if not principal.is_customs_lane:
            return False
        terminal, records = await self._participant_with(principal.id, [key := f"escort/{mrn}"])
        if terminal is None or key not in records:
            return False
        return expects(terminal, "accept", read_record("escort", records[key])[1])

    async def _record_viewers(self, contract: str, subject: str, index: int) -> _RecordViewers:
        """Return the viewers of a record, in a state that includes entry `index`."""
        key = f"{contract}/{subject}"
        query = self._viewers.get(key)
        if query is None or query.size <= index:
            query = _CachedViewers(self._final_size(), _SharedQuery(partial(self._fetch_viewers, contract, subject)))
            self._viewers.put(key, query)
        return await query.whose.get()

    async def _fetch_viewers(self, contract: str, subject: str) -> _RecordViewers:
        key = f"{contract}/{subject}"
        raw = (await self._records([key])).get(key)
        if raw is None:
            return _RecordViewers(Viewers())
        record_type, record = read_record(contract, raw)
        # Cache only ids: the cache has thousands of entries, and a record may be large.
        if contract == "escort":
            return _RecordViewers(
                named_by_movement(record), _SharedQuery(partial(self._declarants_of_one, record.came_with()))
            )
        if contract == "declaration":
            return _RecordViewers(
                _named_by_declaration(record), _SharedQuery(partial(self._successors_of_one, record.declarant))
            )
        return _RecordViewers(Viewers(record_type.visible_to(record)))

    async def _declarants_of_one(self, ucrs: Sequence[str]) -> frozenset[str]:
        return (await self._declarants([ucrs]))[0]

    async def _successors_of_one(self, participant: str) -> frozenset[str]:
        return (await self._successors([participant]))[participant]

    async def _successors(self, participants: Iterable[str]) -> dict[str, frozenset[str]]:
        """Return the direct and indirect successors of each participant, using batched queries."""
        last = {each: each for each in participants}
        found: dict[str, frozenset[str]] = {each: frozenset() for each in last}
        for _ in range(MAX_SUCCESSIONS):
            rows = await self._records(sorted({successor_key(each) for each in last.values()})) if last else {}
            last = {
                each: successor_in_row(rows[successor_key(at)])
                for each, at in last.items()
                if successor_key(at) in rows
            }
            if not last:
                break
            for each, successor in last.items():
                found[each] |= {successor}
        return found

    async def declarations_viewers(self, declarations: Sequence[Declaration]) -> list[Viewers]:
        """Return the viewers of each declaration: its declarant, the declarant's successors and its carrier."""
        successors = await self._successors({each.declarant for each in declarations})
        return [_with_ids(_named_by_declaration(each), successors[each.declarant]) for each in declarations]

    async def movements_viewers(self, movements: Sequence[Movement]) -> list[Viewers]:
        """Return the viewers of each movement, using batched queries."""
        declarants = await self._declarants([each.came_with() for each in movements])
        return [_with_ids(named_by_movement(each), ids) for each, ids in zip(movements, declarants, strict=True)]

    async def _declarants(self, loads: Sequence[Sequence[str]]) -> list[frozenset[str]]:
        """Return, for each list of UCRs, the declarants and their successors."""
        keys = sorted({f"declaration/{ucr}" for ucrs in loads for ucr in ucrs})
        declarants: dict[str, str] = {}
        for start in range(0, len(keys), RECORDS_PER_QUERY):
            found = await self._records(keys[start : start + RECORDS_PER_QUERY])
            declarants |= {key: read_record("declaration", raw)[1].declarant for key, raw in found.items()}
        successors = await self._successors(set(declarants.values()))
        owners = (frozenset(filter(None, (declarants.get(f"declaration/{ucr}") for ucr in ucrs))) for ucrs in loads)
        return [own.union(*(successors[each] for each in own)) for own in owners]


def _with_ids(viewers: Viewers, ids: frozenset[str]) -> Viewers:
    return replace(viewers, ids=viewers.ids | ids)


def named_by_movement(movement: Movement) -> Viewers:
    """Return the viewers that the record itself names. Its declarants, who see it too, are in other records."""
    members = movement_members(movement) - replaced_before_loading(movement)
    speakers = movement_authors(movement)
    terminals_of = active_terminal_authorities(movement) | _sides_that_may_weigh_again(movement)
    if movement.state == HELD:  # the lanes that await it must be able to say why it is stopped
        terminals_of |= active_terminal_authorities(replace(movement, state=movement.came_from))
    if movement.state == SEALED:  # a lane must be able to record an alarm before the start lets the truck cross
        terminals_of |= {movement.plan.departure}
    if movement.timeline is not None and (clearances := movement.timeline.supplement.additions.clearances):
        speakers |= {each.lane for each in clearances}
        if movement.timeline.milestone == ARRIVED:  # any lane may weigh it out
            terminals_of |= {movement.plan.destination}
    return Viewers(members, terminals_of, speakers, former_devices(movement), yard_viewers(movement))


_SETTLED_BY_A_LANE = frozenset(kind for kind, row in FINDING_ROWS.items() if row.is_settled_by_lane)


def _sides_that_may_weigh_again(movement: Movement) -> frozenset[str]:
    if movement.timeline is None or movement.state not in (HELD, DISPUTED):
        return frozenset()
    found = movement.timeline.open_findings()
    return frozenset(each.authority for each in found if each.kind in _SETTLED_BY_A_LANE)


def _named_by_declaration(declaration: Declaration) -> Viewers:
    return Viewers(frozenset(filter(None, (declaration.declarant, declaration.carrier))))


def principal_of(participant: Participant, kid: bytes, rows: Mapping[str, bytes] | None = None) -> Principal:
    """Build the `Principal` for a participant that uses the key `kid`.

    For a terminal, `rows` has the row by which its authority requires steps, if that exists.
    """
    roles = frozenset(participant.roles)
    sees_all = bool(roles & SEES_ALL_ROLES) or any(role.startswith(SEES_ALL_PREFIX) for role in roles)
    key = participant.key(kid)
    since_ms = 0 if key is None else key.valid_from_ms
    kinds = participant.document_kinds if AGENCY in roles else ()
    groups = frozenset(agency_group(participant.authority, kind) for kind in kinds)
    is_yard = False
    if TERMINAL in roles:
        state = {**(rows or {}), participant_key(participant.id): participant.encode()}
        is_yard = not is_customs_lane(WorkingSet(state), participant.id)
    place = place_of(participant.post).code if participant.post else ""
    steps = tuple(participant.steps)
    return Principal(
        participant.id, participant.authority, roles, sees_all, kid, since_ms, groups, steps, place, is_yard
    )

"""Prevents rejections from revealing records that the signer may not see.

Validators return `side_not_allowed` for an existing record and `declaration_unknown` for a missing one, so anybody with
an enrolled key could probe for a UCR or MRN by signing a statement about it. This module gives the same response in
both cases, after the same look-ups. A signer who may see the record gets the real reason. It cannot hide from a
declarant that the UCR of a new declaration is taken.

Up to version 10, `escort` accepts any terminal's report about any trip. So the gateway itself rejects a yard's
statement about a trip that the yard may not see, and any kind of statement that version 11 reserves for customs.

A signer who may see the record is also told its state, and what it could send, if a transition is not allowed. Any
signer whom the contract lets send the statement is told whether it is only too early.
"""

import asyncio
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from comity._api.gateway.access.access import CACHE_SIZE, CACHE_TTL_S, SIGNERS, AccessControl, TtlCache
from comity._api.gateway.queries import fetch_skew_hard_s
from comity._api.gateway.upstream.channel import Callback
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS, Answer, Rejected, Unavailable
from comity._api.protocol.early import is_early
from comity._api.protocol.problems import Problem, problem_from_rejection
from comity._contracts.catalogue import CONTRACT_NAMES, CONTRACTS, contract_of, read_record
from comity._contracts.escort.rules.terminals import YARD_EVENTS
from comity._contracts.execute import contract_key
from comity._contracts.kernel.machine import ABSENT, TERMINAL, kind_parts
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.allowed_actions import allowed_actions
from comity._contracts.queries.work import LISTINGS
from comity._ledger.cbor import decode
from comity._ledger.statement import Statement, parse_statement, parse_statement_header

_UNKNOWN = {name: contract.unknown for name in CONTRACT_NAMES if (contract := contract_of(name)) is not None}
_REVEALING_OUTCOMES = frozenset((int(Outcome.SIDE_NOT_ALLOWED), *map(int, _UNKNOWN.values())))
_NOT_ALLOWED = frozenset(int(each.not_allowed) for contract in CONTRACTS.values() for each in contract.machines)
_OUT_OF_TURN = _NOT_ALLOWED | {Outcome.DECLARATION_NOT_ACCEPTED, Outcome.DECLARATION_VERSION_DIFFERS}
_CREATING = frozenset(
    f"{contract.name}.{event}"
    for contract in CONTRACTS.values()
    for machine in contract.machines
    for state, event in machine.transitions
    if state == ABSENT
)
_TERMINAL_KINDS = frozenset(kind for kind, roles in SIGNERS.items() if TERMINAL in roles and kind.startswith("escort."))
_YARD_KINDS = frozenset(f"escort.{event}" for event in (*YARD_EVENTS, "consent"))
# "Unknown" alone makes no sense to somebody who creates a record. This is said whether or not the record exists.
_CHOOSE_ANOTHER = "sub: the signer cannot use this reference; choose another, and check the authority that is named"


class RejectionFilter:
    """Forwards statements to the validators and masks rejections that would reveal a hidden record."""

    def __init__(self, pool: ValidatorPool, access: AccessControl) -> None:
        self._pool = pool
        self._access = access
        self._tasks: set[asyncio.Task[None]] = set()
        self._is_yard: TtlCache[bool] = TtlCache(CACHE_TTL_S, CACHE_SIZE, lambda: access.now_s)

    def submit(self, statement_id: bytes, raw: bytes, callback: Callback) -> None:
        """Submit a statement. As with `SubmitStreams.submit`, `callback` is called exactly once, from the event
        loop.
        """
        self._pool.streams.submit(statement_id, raw, partial(self._answered, raw, callback))

    async def require_part_in_trip(self, statement_id: bytes, raw: bytes) -> None:
        """Reject a yard's statement of a kind that is not for yards, or about a movement that it may not see."""
        _, kind, kid, issuer, *_ = parse_statement_header(raw)
        if kind not in _TERMINAL_KINDS or self._is_yard.get(issuer) is False:
            return
        signer = await self._access.principal(issuer, kid)
        if signer is None:
            return
        self._is_yard.put(issuer, signer.is_yard)
        if not signer.is_yard:
            return
        statement = parse_statement(raw)
        # The validators reject a forgery, whose sender must not learn what the yard sees.
        if not await self._access.has_valid_signature(statement):
            return
        may_see = await self._access.may_see_movement(signer, statement.sub)
        if may_see and kind in _YARD_KINDS:
            return
        if not (await self._pool.statement(statement_id)).found:  # a repetition still gets its receipt
            outcome = Outcome.SIDE_NOT_ALLOWED if may_see else await self._as_if_absent(statement)
            raise replace(problem_from_rejection(int(outcome), outcome.fact), statement_id=statement_id.hex())

    def _answered(self, raw: bytes, callback: Callback, answer: Answer) -> None:
        if not isinstance(answer, Rejected) or not (answer.code in _REVEALING_OUTCOMES or answer.code in _OUT_OF_TURN):
            callback(answer)
            return
        revise = self._explain if answer.code in _OUT_OF_TURN else self._mask
        task = asyncio.create_task(revise(parse_statement(raw), callback, answer))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _mask(self, statement: Statement, callback: Callback, answer: Rejected) -> None:
        exists = answer.code == Outcome.SIDE_NOT_ALLOWED
        # If access cannot be checked, the sender must retry: `unknown` would be final, and might be wrong.
        response: Answer = Unavailable("validators_unreachable", "the result could not be read", DEFAULT_RETRY_AFTER_MS)
        try:
            # Always do both look-ups, so that the response time reveals nothing.
            absent, seen = await self._as_if_absent(statement), await self._may_see(statement)
            response = _refused(absent, statement) if exists and not seen else answer
        except Problem:
            pass
        finally:
            callback(response)

    async def _explain(self, statement: Statement, callback: Callback, answer: Rejected) -> None:
        try:
            answer = replace(answer, too_early=await self._is_early(statement, Outcome(answer.code)))
            with suppress(Problem):  # the rejection stands without its explanation
                may_see = answer.code in _NOT_ALLOWED and await self._may_see(statement)
                if may_see and (advice := await self._next_steps(statement)):
                    answer = replace(answer, detail=f"{answer.detail or answer.name.replace('_', ' ')}: {advice}")
        finally:
            callback(answer)

    async def _is_early(self, statement: Statement, outcome: Outcome) -> bool:
        name, event = kind_parts(statement.kind)
        key = f"{name}/{statement.sub}"
        try:
            raw = (await self._pool.records([key])).get(key)
        except Problem:
            return True  # the sender then asks again, instead of giving up a statement that may be good
        record, contract = None if raw is None else read_record(name, raw)[1], contract_of(name)
        payload: Any = statement.payload
        if is_early(statement.kind, payload, record, outcome):
            return True
        # The awaited step may have come since the rejection. For a movement, `is_early` has allowed for that.
        machines = contract.machines if contract and record and name != "escort" else ()
        return any(
            outcome is each.not_allowed and (each.state_of(record, payload), event) in each.transitions
            for each in machines
        )

    async def _next_steps(self, statement: Statement) -> str:
        """Say in which state the record is, and what the signer could send about it. Empty if that is not known."""
        name = kind_parts(statement.kind)[0]
        keys = (f"{name}/{statement.sub}", f"registry/{statement.iss}", contract_key(name))
        raws = await self._pool.records(list(dict.fromkeys(keys)))
        if any(key not in raws for key in keys):
            return ""
        in_force: Any = decode(raws[keys[2]])
        contract = contract_of(name, in_force[0])
        if contract is None:
            return ""
        record, signer = read_record(name, raws[keys[0]])[1], read_record("registry", raws[keys[1]])[1]
        state = LISTINGS[name].summary(record).state
        if name == "declaration":
            state += f" (recognition: {record.recognition.state})"
        actions = allowed_actions(contract, record, signer, int(self._access.now_s * 1000))
        offered = (each.kind for each in actions if each.refused is None and not each.superseded_by)
        kinds = ", ".join(kind for kind in offered if kind != statement.kind)
        return f"{statement.sub} is {state}; {statement.iss} can now send {kinds or 'nothing'}"

    async def _may_see(self, statement: Statement) -> bool:
        """Return whether the signer may see the record. Validators have already verified the signature."""
        access = self._access
        principal = await access.principal(statement.iss, statement.kid)
        return principal is not None and await access.may_see_record(
            principal, kind_parts(statement.kind)[0], statement.sub
        )

    async def _as_if_absent(self, statement: Statement) -> Outcome:
        """Return the outcome that validators would give if the record did not exist. They check the age first."""
        age_s = self._access.now_s - statement.iat_s
        skew_s = await fetch_skew_hard_s(self._pool)
        if abs(age_s) > skew_s:
            return Outcome.IAT_TOO_OLD if age_s > 0 else Outcome.IAT_IN_FUTURE
        return _UNKNOWN[kind_parts(statement.kind)[0]]


def _refused(outcome: Outcome, statement: Statement) -> Rejected:
    refusal = Rejected(int(outcome), outcome.fact)
    is_new = statement.kind in _CREATING and outcome in _UNKNOWN.values()
    return replace(refusal, detail=_CHOOSE_ANOTHER) if is_new else refusal

"""Replays an archive to get each key's value at every log size: the checker's oracle for reads.

Signatures are not checked here, because the audit of the same archive has done that.
"""

from bisect import bisect_right
from collections.abc import Sequence

from comity._contracts.audit.replay import ContractReplay
from comity._contracts.declaration.record import decode_declaration
from comity._contracts.escort.record import decode_movement
from comity._contracts.registry.record import decode_participant
from comity._contracts.views import declaration_view, movement_view, participant_view
from comity._ledger.algorithms import PublicKey
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from tests.chaos.load import fingerprint


def _believed(statement: Statement, key: PublicKey) -> None:
    """Accept any signature, because the audit has already checked it."""


class _State(dict[str, bytes]):
    """An in-memory state for the replay."""


class StateHistory:
    """Every value of every key, with the log size at which it was set."""

    def __init__(self, entries: Sequence[bytes]) -> None:
        replay, state = ContractReplay(), _State()
        self._values: dict[str, list[tuple[int, bytes | None]]] = {}
        statements: list[Statement] = []
        for index, raw in enumerate(entries):
            entry = parse_entry(raw)
            if isinstance(entry, Genesis):
                self._apply(state, replay.genesis_state(entry), index + 1)
            elif isinstance(entry, BlockRecord):
                block = replay.begin_block(state, entry.time_ms, entry.height)
                for statement in statements:
                    block.execute(statement, _believed)
                self._apply(state, block.changes, index + 1)
                statements = []
            else:
                statements.append(entry)

    def _apply(self, state: _State, changes: object, size: int) -> None:
        for key, value in dict(changes).items():  # type: ignore[call-overload]
            self._values.setdefault(key, []).append((size, value))
            if value is None:
                state.pop(key, None)
            else:
                state[key] = value

    def record_at(self, about: str, size: int) -> str | None:
        """The fingerprint of what a gateway shows of `collection name` at that size; None if there is nothing."""
        collection, _, name = about.partition(" ")
        prefix, decode, view = _COLLECTIONS[collection]
        values = self._values.get(f"{prefix}/{name}", [])
        position = bisect_right(values, size, key=lambda item: item[0])
        raw = values[position - 1][1] if position else None
        return None if raw is None else fingerprint(view(decode(raw)))  # type: ignore[operator]


_COLLECTIONS = {
    "movements": ("escort", decode_movement, movement_view),
    "declarations": ("declaration", decode_declaration, declaration_view),
    "participants": ("registry", decode_participant, participant_view),
}

"""Plants an error in each place of the code, for the records that are named after it, such as `kz/truck/guard-1`."""

from contextlib import ExitStack, contextmanager
from dataclasses import replace
from unittest.mock import patch

from comity._contracts.execute import BlockExecution
from comity._nodes.validator.indexes import log_index, state_lists
from tests.support.plugins.contained_errors import PlantedError

IN_CONTRACTS = ("guard", "effect", "encoding")
IN_INDEXES = ("search", "dwell", "lists", "totals")
PLACES = (*IN_CONTRACTS, *IN_INDEXES)


def _raise_for(place, subject, error):
    if subject.rpartition("/")[2].startswith(f"{place}-"):
        raise error(f"planted for {subject}")


class _Unencodable:
    def __init__(self, error):
        self._error = error

    def encode(self):
        raise self._error("planted")


@contextmanager
def planted_errors(error=PlantedError):
    transact, apply = BlockExecution._transact, BlockExecution._apply

    def transact_with_guard(self, event, statement, issuer):
        if "/guard-" in statement.sub:
            guards = (lambda ctx: _raise_for("guard", statement.sub, error),)
            transitions = {key: replace(row, guards=guards) for key, row in event.machine.transitions.items()}
            event = replace(event, machine=replace(event.machine, transitions=transitions))
        return transact(self, event, statement, issuer)

    def apply_and_fail(self, event, row, ctx, age_ms):
        # An enrolment has written its key's index and its record by then.
        apply(self, event, row, ctx, age_ms)
        _raise_for("effect", ctx.statement.sub, error)
        if "/encoding-" in ctx.statement.sub:
            ctx.working.put("planted", _Unencodable(error))

    def before(owner, name, place, subject_of):
        original = getattr(owner, name)

        def planted(*arguments):
            _raise_for(place, subject_of(*arguments), error)
            return original(*arguments)

        return patch.object(owner, name, planted)

    with ExitStack() as stack:
        for each in (
            patch.object(BlockExecution, "_transact", transact_with_guard),
            patch.object(BlockExecution, "_apply", apply_and_fail),
            before(log_index, "search_terms", "search", lambda _, subject, *rest: subject),
            before(log_index, "timeline_dwell_writes", "dwell", lambda *arguments: arguments[3][0].sub),
            before(state_lists, "rows_of", "lists", lambda record, *rest: getattr(record, "id", "")),
            before(state_lists.totals, "totals_of", "totals", lambda record, *rest: getattr(record, "id", "")),
        ):
            stack.enter_context(each)
        yield

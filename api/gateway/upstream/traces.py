"""The gateway's tracing spans for a statement: the root span, and the time that the validators took to respond."""

import time
from functools import partial
from typing import TYPE_CHECKING

from comity._api.gateway.upstream.finality import FinalityTracker
from comity._api.gateway.upstream.submit_results import Accepted, Answer, Refused, Rejected

if TYPE_CHECKING:  # OpenTelemetry is loaded only when tracing is configured
    from comity._api.runtime.spans import SpanAttributes, Tracer


class StatementTraces:
    """Records tracing spans for submitted statements until they are final. Use it only from the event loop."""

    def __init__(self, tracer: Tracer, finality: FinalityTracker) -> None:
        self._tracer = tracer
        self._finality = finality
        self._began_ns: dict[bytes, int] = {}

    def taken(self, statement_id: bytes) -> None:
        """Start the trace of a statement that is being sent to the validators."""
        if self._tracer.traces(statement_id):
            self._began_ns[statement_id] = time.time_ns()

    def answered(self, statement_id: bytes, answer: Answer) -> None:
        began_ns = self._began_ns.pop(statement_id, None)
        if began_ns is None:
            return
        facts = _facts(answer)
        self._tracer.part(statement_id, "answered by a validator", began_ns, time.time_ns(), facts)
        if isinstance(answer, Accepted):
            self._finality.when_final(answer.index, partial(self._end, statement_id, began_ns, facts))
        else:
            self._end(statement_id, began_ns, facts)

    def _end(self, statement_id: bytes, began_ns: int, facts: SpanAttributes) -> None:
        self._tracer.whole(statement_id, "statement", began_ns, time.time_ns(), facts)


def _facts(answer: Answer) -> SpanAttributes:
    if isinstance(answer, Accepted):
        return {"comity.outcome": "accepted", "comity.index": answer.index, "comity.height": answer.height}
    if isinstance(answer, Rejected):
        return {"comity.outcome": answer.name}
    return {"comity.outcome": "refused" if isinstance(answer, Refused) else "unavailable", "comity.code": answer.code}

"""Adds a validator's spans to the trace of a statement: ordering, execution and finality.

For a statement submitted to another validator, the spans begin with its execution.

## Tracing

Install the extra `tracing`, and name an OpenTelemetry collector (OTLP over HTTP) in each node's configuration.
`python docker/watch/spans.py` is a minimal collector.

```toml
[tracing]
endpoint = "http://127.0.0.1:4318/v1/traces"
```

A trace's id is the first 32 digits of the statement's id. The gateway's span lasts until the statement is final, and
validators add the spans `ordered`, `executed` and `cosigned`. Spans contain nothing of a statement's content, and are
dropped while the collector is down.
"""

import time
from collections import deque
from typing import TYPE_CHECKING

from comity._ledger.merkle import leaf_hash
from comity._nodes.validator.execution.executor import Accepted, ExecutedBlock

if TYPE_CHECKING:
    from comity._api.runtime.spans import Tracer

# The most statements tracked while they wait to be committed or final. The oldest are dropped.
MAX_OPEN = 10_000


class StatementTraces:
    """Records the spans of sampled statements. Use on the event loop."""

    def __init__(self, tracer: Tracer) -> None:
        self._tracer = tracer
        self._taken_ns: dict[bytes, int] = {}
        # Log index, statement id and execution time of each statement that is not final yet, in log order.
        self._not_final: deque[tuple[int, bytes, int]] = deque(maxlen=MAX_OPEN)

    def taken(self, raw: bytes) -> None:
        """Record when a gateway submitted a statement."""
        statement_id = leaf_hash(raw)
        if self._tracer.traces(statement_id):
            if len(self._taken_ns) >= MAX_OPEN:
                del self._taken_ns[next(iter(self._taken_ns))]
            self._taken_ns.setdefault(statement_id, time.time_ns())

    def executed(self, block: ExecutedBlock) -> None:
        ended_ns = time.time_ns()
        began_ns = ended_ns - int(block.took_s * 1e9)
        for raw, result in block.results:
            statement_id = leaf_hash(raw)
            if not self._tracer.traces(statement_id):
                continue
            facts = {"comity.height": block.height, "comity.block_statements": len(block.results)}
            taken_ns = self._taken_ns.pop(statement_id, None)
            if taken_ns is not None:
                self._tracer.part(statement_id, "ordered", taken_ns, began_ns, facts)
            self._tracer.part(statement_id, "executed", began_ns, ended_ns, facts)
            if isinstance(result, Accepted) and not result.duplicate:
                self._not_final.append((result.index, statement_id, ended_ns))

    def final(self, size: int) -> None:
        """End the spans of the statements among the first `size` entries, which are now final."""
        now_ns = time.time_ns()
        while self._not_final and self._not_final[0][0] < size:
            index, statement_id, executed_ns = self._not_final.popleft()
            self._tracer.part(statement_id, "cosigned", executed_ns, now_ns, {"comity.index": index})

    def close(self) -> None:
        self._tracer.close()

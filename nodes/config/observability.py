"""Reads the table `[tracing]`, which validators and gateways share."""

from comity._api.runtime.tracing import TracingTarget, tracing_is_installed
from comity._ledger.installation import install_command
from comity._nodes.config.declared import read_table
from comity._nodes.config.table import ConfigTable


def read_tracing(parent: ConfigTable, key: str) -> TracingTarget:
    table = parent.subtable(key)
    if not tracing_is_installed():
        raise table.fault("endpoint", f"traces need OpenTelemetry: {install_command('tracing')}")
    return read_table(TracingTarget, table)

"""Reads and writes the tables `[[baselines]]` of a gateway's configuration."""

from collections.abc import Mapping

from comity._nodes.config.table import ConfigTable

_LONGEST_MIN = 30 * 24 * 60


def read_baselines(tables: list[ConfigTable]) -> dict[str, tuple[int, str]]:
    """Return each post's earlier median time at the border in ms, with its source. Raises ConfigError."""
    from comity._contracts.kernel.identifiers import IdentifierError
    from comity._contracts.queries.dwell import MINUTE_MS, parse_post

    baselines: dict[str, tuple[int, str]] = {}
    #: `baselines.post` (required): The post's code.
    #: `baselines.median_min` (required): Its earlier median time at the border, in minutes.
    #: `baselines.source` (required): Who measured that time, and when.
    for table in tables:
        try:
            post = parse_post(table.text("post"))
        except IdentifierError as error:
            raise table.fault("post", str(error)) from error
        if post in baselines:
            raise table.fault("post", f"expected one baseline for {post}, got a second")
        median_ms, source = table.number("median_min", 1, _LONGEST_MIN) * MINUTE_MS, table.text("source").strip()
        if not source:
            raise table.fault("source", "expected who measured it and when, got nothing")
        baselines[post] = median_ms, source
        table.end()
    return baselines


def baseline_tables(baselines: Mapping[str, tuple[int, str]]) -> list[dict[str, str | int]]:
    """Return the tables that `read_baselines` reads as `baselines`."""
    from comity._contracts.queries.dwell import MINUTE_MS

    return [
        {"post": post, "median_min": median_ms // MINUTE_MS, "source": source}
        for post, (median_ms, source) in baselines.items()
    ]

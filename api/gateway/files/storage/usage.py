"""Running totals of the stored files, by sender and kind. Triggers keep them, so they are never counted at a start."""

from comity._api.gateway.files.storage.file_format import taken_bytes_sql

ALL_SENDERS = ""


def usage_change_sql(row: str, sign: int) -> str:
    """Return the statements with which a trigger adds or subtracts a row of `files`."""
    amounts = f"{sign}, {sign} * {row}.size_bytes, {sign} * ({taken_bytes_sql(f'{row}.size_bytes')})"
    # The total comes first, so that concurrent transactions take the two rows in one order.
    return "".join(
        f"INSERT INTO usage VALUES ({sender}, {row}.kind, {amounts}) ON CONFLICT (sender, kind) DO UPDATE SET "
        "files = usage.files + excluded.files, size_bytes = usage.size_bytes + excluded.size_bytes, "
        "taken_bytes = usage.taken_bytes + excluded.taken_bytes;"
        for sender in (f"'{ALL_SENDERS}'", f"{row}.sender")
    )


def recount_usage_sql() -> tuple[str, ...]:
    """Return the statements that count the totals anew."""
    sums = f"count(*), sum(size_bytes), sum({taken_bytes_sql('size_bytes')}) FROM files GROUP BY"
    return (
        "DELETE FROM usage",
        f"INSERT INTO usage SELECT sender, kind, {sums} sender, kind",
        f"INSERT INTO usage SELECT '{ALL_SENDERS}', kind, sum(files), sum(size_bytes), sum(taken_bytes) FROM usage "
        "GROUP BY kind",
    )

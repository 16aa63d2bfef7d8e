"""The register of legal bases that a recognition may cite: agreement, article, and the dates from which it applies.

Both authorities add and remove entries (`contracts.governance.contract`).

Guarantees: until the register gets its first entry, any basis may be cited. After that, a recognition must cite an
entry with its date, and not before that date. Removing an entry leaves earlier recognitions valid.

Up to version 2 of `governance`, an article has one date, and a new one replaces it immediately; version 1 of
`declaration` counts days in UTC. In later versions an article may have several dates, each applying until the next
begins, so there is no gap. If a future date is cancelled or moved, the period that would have ended on it continues. A
day begins at midnight in the recognising authority's country. An article with a single date keeps the original storage
format.
"""

from hashlib import sha256

from comity._contracts.kernel.canonical import canonical_text
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.official_time import local_date
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import Row, WorkingSet
from comity._ledger.cbor import encode

# This key exists once the register has had an entry.
REGISTER = "legal_basis"
# Per article: open-ended dates, and all stored dates.
MAX_DATES = 16
MAX_DATES_KEPT = 64

# The first day of validity, and the first day after it (empty if open-ended).
ValidityPeriod = tuple[str, str]


def legal_basis_key(agreement: str, article: str) -> str:
    return f"{REGISTER}/{sha256(encode((agreement, article))).hexdigest()}"


def legal_basis_date(working: WorkingSet, agreement: str, article: str) -> str:
    """Return an article's effective date, or an empty string if it is not registered."""
    row = working.row(legal_basis_key(agreement, article))
    return "" if row is None else str(row[2])


def put_legal_basis(working: WorkingSet, agreement: str, article: str, effective: str) -> None:
    """Register a legal basis, or remove it if the date is empty."""
    working.put(legal_basis_key(agreement, article), (agreement, article, effective))
    working.put(REGISTER, (1,))


def legal_basis_periods(working: WorkingSet, agreement: str, article: str) -> tuple[ValidityPeriod, ...]:
    """Return all validity periods of an article, earliest first."""
    row = working.row(legal_basis_key(agreement, article))
    return () if row is None else periods_from_row(row)


def periods_from_row(row: Row) -> tuple[ValidityPeriod, ...]:
    """Decode the validity periods of a register row. After agreement and article comes one date, or pairs of dates."""
    dates = tuple(str(value) for value in row[2:])
    if len(dates) == 1:
        return ((dates[0], ""),) if dates[0] else ()
    return tuple(zip(dates[::2], dates[1::2], strict=True))


def put_legal_basis_periods(
    working: WorkingSet, agreement: str, article: str, tenures: tuple[ValidityPeriod, ...]
) -> None:
    """Store an article's validity periods. Beyond `MAX_DATES_KEPT`, drop those that ended first."""
    kept = sorted(tenures)
    while len(kept) > MAX_DATES_KEPT and (ended := [tenure for tenure in kept if tenure[1]]):
        kept.remove(min(ended, key=lambda tenure: tenure[1]))
    alone = not kept or (len(kept) == 1 and not kept[0][1])
    dates = (kept[0][0] if kept else "",) if alone else tuple(date for tenure in kept for date in tenure)
    working.put(legal_basis_key(agreement, article), (agreement, article, *dates))
    working.put(REGISTER, (1,))


def periods_after_change(
    tenures: tuple[ValidityPeriod, ...], before: str | None, after: str | None, has_begun: bool
) -> tuple[ValidityPeriod, ...]:
    """Return an article's validity periods after the date `before` is replaced by `after`. Either may be None.

    A date that `has_begun` stays valid until its replacement begins. A date that has not begun, or that is corrected to
    an earlier one, is removed, and a period that ended on it is extended to the new date, or indefinitely. The new date
    is always open-ended, even if it had an end before.
    """
    if before is None and after is None:
        return tenures
    left = [(date, until) for date, until in tenures if date != after and (date, until) != (before, "")]
    if before is not None and has_begun and (after is None or before < after):
        left += [] if after is None else [(before, after)]
    elif before is not None:
        left = [(date, (after or "") if until == before else until) for date, until in left]
        left = [(date, until) for date, until in left if not until or date < until]
    return tuple(sorted(left if after is None else [*left, (after, "")]))


@refuses(Outcome.LEGAL_BASIS_UNKNOWN, Outcome.LEGAL_BASIS_NOT_EFFECTIVE)
def legal_basis_is_valid_today(ctx: Context) -> Outcome | None:
    """The legal basis is registered with this date and is valid today in the authority's country; or the register has
    never had an entry.
    """
    return basis_refusal_on(ctx, local_date(ctx.issuer.country, ctx.time_ms, ctx.parameters.zones))


def basis_refusal_on(ctx: Context, today: str) -> Outcome | None:
    if ctx.working.row(REGISTER) is None:
        return None
    basis = ctx.payload["legal_basis"]
    agreement, article, effective = basis["agreement"], basis["article"], basis["effective"]
    tenures = legal_basis_periods(ctx.working, agreement, article)
    for date, until in tenures:
        if date == effective and (not until or today < until):
            return Outcome.LEGAL_BASIS_NOT_EFFECTIVE if today < date else None
    ctx.detail = _what_to_cite(ctx.working, agreement, article, tenures, today)
    return Outcome.LEGAL_BASIS_UNKNOWN


def _what_to_cite(
    working: WorkingSet, agreement: str, article: str, tenures: tuple[ValidityPeriod, ...], today: str
) -> str:
    """Return a hint about which legal basis the signer should have cited."""
    valid_dates = [date for date, until in tenures if date <= today and (not until or today < until)]
    if valid_dates:
        return f"legal_basis.effective: expected {' or '.join(valid_dates)}"
    canonical = canonical_text(agreement), canonical_text(article)
    if canonical != (agreement, article) and legal_basis_periods(working, *canonical):
        return (
            f"legal_basis: expected agreement {canonical[0]!r}, article {canonical[1]!r}, as the register spells them"
        )
    return "legal_basis: expected an article that is valid today in the authorities' register"

"""The register of legal bases that a recognition may cite: agreement, article, and the dates from which it applies.

Both authorities add and remove entries (`contracts.governance.v1_3.contract`).

Promises: as long as the register has never had an entry, any basis may be cited. After that, a recognition must cite an
entry with its date, and not before that date. If an entry is removed, earlier recognitions stay valid.

Up to version 2 of `governance`, an article has one date, and a new one replaces it at once; version 1 of `declaration`
counts days in UTC. Since then, an article may have several dates. Each applies until the day of the next, so there is a
basis on every day. A date that is called off or moved before it has come ends nothing: what was to end with it goes on.
A day begins at midnight of the authority that recognises. An article with a single date is stored as before.
"""

from __future__ import annotations

from hashlib import sha256

from comity.contracts.kernel.canonical import one_spelling
from comity.contracts.kernel.machine import Context, refuses
from comity.contracts.kernel.official_time import date_of, day_in
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.working_set import Row, Working
from comity.ledger.cbor import encode

# There once the register has ever had an entry.
REGISTER = "legal_basis"
# Of one article: those that nothing follows yet, and all that are kept.
MAX_DATES = 16
MAX_DATES_KEPT = 64

# The date from which a basis holds, and the first day on which it no longer does; empty where nothing follows it.
Tenure = tuple[str, str]


def legal_basis_key(agreement: str, article: str) -> str:
    return f"{REGISTER}/{sha256(encode((agreement, article))).hexdigest()}"


def legal_basis_date(working: Working, agreement: str, article: str) -> str:
    """The effective date in the register; empty if it is not there."""
    row = working.row(legal_basis_key(agreement, article))
    return "" if row is None else str(row[2])


def put_legal_basis(working: Working, agreement: str, article: str, effective: str) -> None:
    """Enter a basis, or with an empty date take it off."""
    working.put(legal_basis_key(agreement, article), (agreement, article, effective))
    working.put(REGISTER, (1,))


def legal_basis_tenures(working: Working, agreement: str, article: str) -> tuple[Tenure, ...]:
    """All dates of an article in the register, the earliest first."""
    row = working.row(legal_basis_key(agreement, article))
    return () if row is None else tenures_of(row)


def tenures_of(row: Row) -> tuple[Tenure, ...]:
    """The dates in a row of the register: behind agreement and article one date, or pairs of dates."""
    dates = tuple(str(value) for value in row[2:])
    if len(dates) == 1:
        return ((dates[0], ""),) if dates[0] else ()
    return tuple(zip(dates[::2], dates[1::2], strict=True))


def put_legal_basis_tenures(working: Working, agreement: str, article: str, tenures: tuple[Tenure, ...]) -> None:
    """Enter all dates of an article. Those that are over give way, the one that ended first before the others."""
    kept = sorted(tenures)
    while len(kept) > MAX_DATES_KEPT and (ended := [tenure for tenure in kept if tenure[1]]):
        kept.remove(min(ended, key=lambda tenure: tenure[1]))
    alone = not kept or (len(kept) == 1 and not kept[0][1])
    dates = (kept[0][0] if kept else "",) if alone else tuple(date for tenure in kept for date in tenure)
    working.put(legal_basis_key(agreement, article), (agreement, article, *dates))
    working.put(REGISTER, (1,))


def tenures_after(
    tenures: tuple[Tenure, ...], before: str | None, after: str | None, has_begun: bool
) -> tuple[Tenure, ...]:
    """The dates of an article when `after` takes the place of `before`; either may be None, for none.

    A date that `has_begun` holds until the day of what follows it. One that has not gives way as if it had never been
    there: what was to end with it goes on, until the new date if there is one. So does what ended with a date that was
    wrong, and has an earlier one in its place. What is entered holds from its day on, also if it had an end before.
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
def legal_basis_is_registered(ctx: Context) -> Outcome | None:
    """The legal basis is in the register with this date, which has come; or nothing ever was in it."""
    return _refusal_on(ctx, date_of(ctx.time_ms))


@refuses(Outcome.LEGAL_BASIS_UNKNOWN, Outcome.LEGAL_BASIS_NOT_EFFECTIVE)
def legal_basis_holds_today(ctx: Context) -> Outcome | None:
    """The legal basis is in the register with this date, and holds on this day of the authority; or none ever was."""
    return _refusal_on(ctx, day_in(ctx.issuer.country, ctx.time_ms, ctx.parameters.zones))


def _refusal_on(ctx: Context, today: str) -> Outcome | None:
    if ctx.working.row(REGISTER) is None:
        return None
    basis = ctx.payload["legal_basis"]
    agreement, article, effective = basis["agreement"], basis["article"], basis["effective"]
    tenures = legal_basis_tenures(ctx.working, agreement, article)
    for date, until in tenures:
        if date == effective and (not until or today < until):
            return Outcome.LEGAL_BASIS_NOT_EFFECTIVE if today < date else None
    ctx.detail = _what_to_cite(ctx.working, agreement, article, tenures, today)
    return Outcome.LEGAL_BASIS_UNKNOWN


def _what_to_cite(working: Working, agreement: str, article: str, tenures: tuple[Tenure, ...], today: str) -> str:
    """What whoever cited something else may have meant."""
    holding = [date for date, until in tenures if date <= today and (not until or today < until)]
    if holding:
        return f"legal_basis.effective: expected {' or '.join(holding)}"
    usual = one_spelling(agreement), one_spelling(article)
    if usual != (agreement, article) and legal_basis_tenures(working, *usual):
        return f"legal_basis: expected agreement {usual[0]!r}, article {usual[1]!r}, as the register spells them"
    return "legal_basis: expected an article that holds today, by the register of both authorities"

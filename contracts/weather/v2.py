"""Version 2 of the `weather` contract: everything of version 1, and a withdrawn signer is not one of two.

The next officer's signature takes the place of one that does not count, and a further officer completes the pair.
"""

from dataclasses import replace

from comity._contracts.kernel.machine import Context, Transition, refusals, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.weather import v1
from comity._contracts.weather.record import Weather, withdrawn_signer


def _without_withdrawn(ctx: Context) -> Context:
    """Return the statement's context without a first signature of this side that no longer counts."""
    record: Weather = ctx.record
    side = ctx.issuer.authority
    if withdrawn_signer(ctx.working, record, side) is None:
        return ctx
    signatures = tuple(each for each in record.signatures if each[0] != side)
    return replace(ctx, record=replace(record, signatures=signatures))


@refuses(*refusals(v1.signature_is_needed))
def signature_is_needed(ctx: Context) -> Outcome | None:
    """This side has fewer than two signatures, and none by this officer that still counts."""
    return v1.signature_is_needed(_without_withdrawn(ctx))


def confirm(ctx: Context) -> Weather:
    return v1.confirm(_without_withdrawn(ctx))


def _upgraded(event: str, row: Transition) -> Transition:
    if event != "confirm":
        return row
    return replace(row, effect=confirm, guards=(v1.side_has_not_ended_it, signature_is_needed))


_MAIN, *_OTHERS = v1.WEATHER.machines
WEATHER_2 = replace(
    v1.WEATHER,
    version=2,
    machines=(
        replace(_MAIN, transitions={key: _upgraded(key[1], row) for key, row in _MAIN.transitions.items()}),
        *_OTHERS,
    ),
)

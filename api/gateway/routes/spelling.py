"""Refuses a misspelt parameter or value, which would otherwise select everything or nothing.

A parameter that resembles none of its route is ignored, because proxies and callers add their own.
"""

from collections.abc import Collection, Iterator

from fastapi import Request
from fastapi.dependencies.models import Dependant

from comity._api.protocol.problems import Problem
from comity._contracts.queries.names import nearest, suggestion

# Comparing names takes time, and the caller is not authenticated yet.
_COMPARED_NAMES = 16


def parameter_names(dependant: Dependant) -> Iterator[str]:
    yield from (each.alias for each in dependant.query_params)
    for each in dependant.dependencies:
        yield from parameter_names(each)


def refuse_misspelt_parameters(request: Request) -> None:
    if not request.scope["query_string"]:
        return
    known = set(parameter_names(request.scope["route"].dependant))
    for name in [each for each in request.query_params if each not in known][:_COMPARED_NAMES]:
        if (meant := nearest(name, known)) is not None:
            raise Problem("bad_request", f"query: there is no parameter {name[:40]!r}; did you mean {meant}?")


def require_one_of(parameter: str, value: str, known: Collection[str]) -> None:
    """Raise a Problem unless the value is empty or known. If none is known, as without the contract, all pass."""
    if value and known and value not in known:
        advice = suggestion(value, known)
        raise Problem("bad_request", f"{parameter}: expected one of {', '.join(known)}, got {value[:64]!r}{advice}")

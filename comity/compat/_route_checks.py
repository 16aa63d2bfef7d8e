"""Keeps the access checks of route functions that a program calls itself, as it could up to release 0.3.0.

A route now only declares who may call it, and FastAPI checks that before the call.
The routers keep the plain functions.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Awaitable, Callable
from types import ModuleType
from typing import Any

from comity._api.gateway.access.audiences import PARTICIPANTS
from comity._api.gateway.routes.callers import Admission

_Route = Callable[..., Awaitable[Any]]


def add_checks(module: ModuleType) -> None:
    for route in getattr(vars(module).get("router"), "routes", ()):
        for dependency in route.dependant.dependencies:
            admission = dependency.call
            if isinstance(admission, Admission) and (admission.audience is not PARTICIPANTS or admission.check_subject):
                setattr(module, route.endpoint.__name__, _checked(route.endpoint, admission))


def _checked(route: _Route, admission: Admission) -> _Route:
    @functools.wraps(route)
    async def checked(*args: Any, **kwargs: Any) -> Any:
        given = inspect.signature(route).bind(*args, **kwargs).arguments
        gateway, caller = given["gateway"], given["caller"]
        admission.audience.require(caller, gateway.config.authority if admission.audience.is_own_side else "")
        if admission.check_subject is not None:
            await admission.check_subject(gateway, caller, given[admission.parameter])
        return await route(*args, **kwargs)

    return checked

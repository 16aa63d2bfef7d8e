"""Rewrites a planned payload with the fields of `declaration` 6, where earlier versions need a convention."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from comity._api.documents.inbound.procedure import Step
from comity._contracts.declaration.procedure_marks import RELEASE, procedure_in, with_procedure

EXPLICIT_FIELDS_VERSION = 6  # of `declaration`


def payload_for_version(step: Step, version: int | None) -> Mapping[str, Any]:
    """Return the payload to sign. If the contract's version is not known, it is one that every version takes."""
    if version is None or version < EXPLICIT_FIELDS_VERSION:
        return step.payload
    payload = {**step.payload, **step.stated}
    if "figures" in payload:
        payload["procedure"] = procedure_in(payload["figures"])
        payload["figures"] = with_procedure(payload["figures"], RELEASE)
    return payload

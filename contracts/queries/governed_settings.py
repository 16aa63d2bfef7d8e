"""JSON views of the parameters and contracts in force: their values, since when, and by which proposal.

The state cannot be listed, so the caller first reads the records that the `*_keys` functions name.
"""

from collections.abc import Mapping
from typing import Any, cast

from comity._contracts.catalogue import CONTRACT_NAMES, CONTRACTS
from comity._contracts.governance.authority_keys import CA, LOG_KEY, AuthorityKeys
from comity._contracts.governance.extra_cosigners import agreed_keys, read_agreed_cosigners
from comity._contracts.governance.legal_basis import periods_from_row
from comity._contracts.governance.record import (
    CONTRACT_LIST,
    OPEN_LIST,
    ROOT,
    SCHEDULE,
    contract_version,
    last_change_key,
    pending_key,
)
from comity._contracts.kernel.corridor import parse_corridor
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter, parameter_key, parameter_value
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.cbor import decode
from comity._ledger.tlog.agreed_cosigners import parse_agreed

View = dict[str, Any]


def parameter_keys() -> list[str]:
    """Return the state keys that `parameters_view` reads."""
    topics = [f"parameter/{name}" for name in PARAMETERS]
    return [
        *(parameter_key(name) for name in PARAMETERS),
        *map(last_change_key, topics),
        *map(pending_key, topics),
    ]


def parameters_view(records: Mapping[str, bytes]) -> list[View]:
    """Return each parameter with its value, limits, last change and pending change."""
    working = WorkingSet(records)
    corridor = parse_corridor(str(parameter_value(records.get, "corridor")))
    derived = corridor.derived_parameters() if corridor else {}
    return [
        {
            "name": name,
            "value": parameter_value(records.get, name),
            "default": rule.default,
            "lowest": rule.lowest if isinstance(rule, IntegerParameter) else None,
            "highest": rule.highest if isinstance(rule, IntegerParameter) else None,
            "meaning": rule.meaning,
            **topic_view(working, f"parameter/{'corridor' if name in derived else name}"),
        }
        for name, rule in PARAMETERS.items()
    ]


def contract_keys() -> list[str]:
    """Return the state keys that `contracts_view` and `extra_cosigners_view` read."""
    topics = [f"contract/{name}" for name in CONTRACT_NAMES]
    lists = [ROOT, OPEN_LIST, SCHEDULE, CONTRACT_LIST, *agreed_keys()]
    return [*lists, *topics, *map(last_change_key, topics), *map(pending_key, topics)]


def contracts_view(records: Mapping[str, bytes]) -> list[View]:
    """Return each contract of the network with its version, last change, pending change and supported versions."""
    working = WorkingSet(records)
    return [
        {
            "name": name,
            "version": contract_version(working, name),
            "versions_here": sorted(version for other, version in CONTRACTS if other == name),
            **topic_view(working, f"contract/{name}"),
        }
        for name in CONTRACT_NAMES
        if contract_version(working, name)
    ]


def authority_keys_view(keys: AuthorityKeys) -> list[View]:
    """Return all past and current log keys and CAs, oldest first for each authority, followed by the pending ones."""
    kinds = ((LOG_KEY, keys.log_keys, keys.log_keys_waiting), (CA, keys.cas, keys.cas_waiting))
    found: list[View] = []
    for kind, tenures, waiting in kinds:
        found += [
            {
                "authority": each.authority,
                "kind": kind,
                "value": each.value.hex(),
                "from_height": each.from_height,
                "until_height": each.until_height,
                "until_ms": each.until_ms,
                "proposal": each.proposal,
                "waiting": False,
            }
            for held in tenures.values()
            for each in held
        ]
        found += [
            {
                "authority": each.authority,
                "kind": kind,
                "value": each.value.hex(),
                "from_height": each.height,
                "until_height": None,
                "until_ms": None,
                "proposal": each.proposal,
                "waiting": True,
            }
            for each in waiting
        ]
    return found


def extra_cosigners_view(records: Mapping[str, bytes]) -> View | None:
    """Return the extra cosigners that both authorities have agreed on, or None."""
    agreed = read_agreed_cosigners(records)
    if agreed is None:
        return None
    return {
        "cosigners": [each.name for each in parse_agreed(agreed.text).witnesses],
        "text": agreed.text,
        "from_height": agreed.from_height,
        "proposal": agreed.proposal,
    }


def topic_view(working: WorkingSet, topic: str) -> View:
    """Return the proposal that last changed a topic and the pending one. Each is None if there is none."""
    now, pending = working.row(last_change_key(topic)), working.row(pending_key(topic))
    since = None if now is None else dict(zip(("proposal", "height", "time_ms", "statement"), now, strict=True))
    return {"since": since, "pending": None if pending is None else str(pending[0])}


def legal_basis_view(raw: bytes) -> View:
    """Return the view of an entry in the register of legal bases. A removed entry has no date.

    `effective` is the latest open-ended date, which the next change of the article replaces.
    """
    row = tuple(str(value) for value in cast(Any, decode(raw)))
    tenures = periods_from_row(row)
    return {
        "agreement": row[0],
        "article": row[1],
        "effective": max((date for date, until in tenures if not until), default=None),
        "dates": [{"effective": date, "until": until or None} for date, until in tenures],
    }

"""The contract versions that no earlier release had, which are the subject of the corpus that is being recorded."""

import os

from block_runner import cbor

NEW_VERSIONS = sorted(
    (name, int(version)) for name, version in (each.split("-") for each in os.environ["COMITY_NEW_VERSIONS"].split())
)
# The records that put them in force.
IN_FORCE = {f"contract/{name}": cbor.encode([version]) for name, version in NEW_VERSIONS}


def has_new_version(state) -> bool:
    return any(state.get(key) == record for key, record in IN_FORCE.items())

"""A validator makes national signatures only with a native library.

Without one, SM2 and GOST fall back on plain Python, whose timing can reveal the key. A command uses a key once. A
validator signs at the request of other machines, which can time it as often as they like.
"""

from collections.abc import Iterator

from comity._ledger.algorithms import gost3410, sm2
from comity._ledger.errors import Misuse
from comity._nodes.config import ValidatorConfig


def missing_libraries(config: ValidatorConfig) -> Iterator[str]:
    """Say what to install for each configured key that would be used in plain Python. No key is read."""
    for setting, file, algorithm in (("sm2", config.sm2_key, sm2), ("gost", config.gost_key, gost3410)):
        if file is None:
            continue
        try:
            remedy = algorithm.missing_library()
        except Misuse as error:  # the operator has named a library that cannot be loaded
            remedy = str(error)
        if remedy is not None:
            yield (
                f"keys.{setting}: a validator does not sign with {algorithm.NAME} in plain Python, whose timing can "
                f"reveal the key: {remedy}"
            )

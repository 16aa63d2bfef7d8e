"""Which release has which contract versions. No version is ever removed, and a patch release adds none."""

import re
from functools import cache
from importlib import metadata

from comity._contracts.catalogue import CONTRACTS

# The highest versions that each past release brought. The rest of the catalogue belongs to the current release.
PAST_RELEASES = {
    "0.1.0": {"registry": 2, "declaration": 1, "escort": 2, "governance": 2, "phytosanitary": 1},
    "0.2.0": {"registry": 3, "declaration": 2, "escort": 3, "governance": 3, "phytosanitary": 2},
    "0.3.0": {"registry": 4, "declaration": 3, "escort": 4, "governance": 4, "document": 1, "trip": 1},
    "0.4.0": {"declaration": 4, "escort": 5, "governance": 5, "document": 2},
    "0.5.0": {"escort": 6, "document": 3, "trip": 2},
    "0.6.0": {"escort": 7},
    "0.7.0": {"registry": 5, "escort": 8, "trip": 3, "equipment": 1, "weather": 1},
    "0.8.0": {"equipment": 2},
    "0.9.0": {"declaration": 5, "escort": 9},
    "0.10.0": {},
    "0.11.0": {},
    "0.12.0": {"declaration": 6, "escort": 10, "equipment": 3},
    "0.13.0": {"escort": 11, "document": 4, "weather": 2},
    "0.14.0": {"declaration": 7, "escort": 12},
}


@cache
def current_release() -> str:
    """Return the installed release. It is cached, because an upgrade on disk does not change a running process."""
    return metadata.version("comity")


def release_number(release: str) -> tuple[int, ...]:
    """Return a key that orders releases. A text that is no release number comes first."""
    return tuple(map(int, release.split("."))) if re.fullmatch(r"[0-9]{1,4}(\.[0-9]{1,4}){2}", release) else ()


def previous_release() -> str:
    """Return the release from which the installed one is reached. No release may be skipped."""
    current = release_number(current_release())[:2]
    return max((each for each in PAST_RELEASES if release_number(each)[:2] < current), key=release_number)


def versions_of(release: str) -> dict[str, int]:
    """Return the highest version of each contract in a past release."""
    number = release_number(release)
    brought = (versions for each, versions in PAST_RELEASES.items() if release_number(each) <= number)
    return {name: version for versions in brought for name, version in versions.items()}


def first_release(name: str, version: int) -> str | None:
    """Return the first release that has a contract version, or None if this program does not know the version."""
    if (name, version) not in CONTRACTS:
        return None
    return next((each for each, brought in PAST_RELEASES.items() if version <= brought.get(name, 0)), current_release())


def has_version(release: str, name: str, version: int) -> bool:
    """Return whether a release is known to have a contract version. Nothing is known of a later release."""
    first, current = first_release(name, version), current_release()
    if first is None or release == current:
        return first is not None
    return () < release_number(first)[:2] <= release_number(release)[:2] <= release_number(current)[:2]

"""Turns a carrier's own reference into the id of its request, and back. `trip` 4 decides by this.

### A request's reference

A carrier requests a trip under a reference of its own, such as the order number `1001`. The request's id on the ledger
puts the carrier's prefix before it, as in `CN55BGY--1001`. So every carrier can use `1001`, and the ledger rejects a
request with another carrier's prefix.

Commands, SDKs and the console add the prefix, and show the reference. Customs need the id only if several carriers'
requests fit a reference, and the error then lists the ids. A request whose id has no prefix is found first.

A program that signs without an SDK can compute the prefix. It is the first seven characters of the Base32 form of the
SHA-256 of `comity.trip.v1 ` and the carrier's id, followed by `--`. An id without a prefix is shared by all carriers,
and so is a reference of more than 26 characters, which leaves no room for one.
"""

import re
from base64 import b32encode
from hashlib import sha256

from comity._contracts.kernel.identifiers import MAX_UCR_CHARS

_PREFIX = re.compile("[A-Z2-7]{7}--(?=.)")


def _prefix_of(carrier: str) -> str:
    return f"{b32encode(sha256(f'comity.trip.v1 {carrier}'.encode()).digest()).decode()[:7]}--"


def request_id(carrier: str, reference: str) -> str:
    """Return the id of a carrier's request. An id is returned unchanged."""
    prefixed = _prefix_of(carrier) + reference
    return reference if _PREFIX.match(reference) or len(prefixed) > MAX_UCR_CHARS else prefixed


def reference_of(request: str) -> str:
    """Return the carrier's own reference in a request's id."""
    found = _PREFIX.match(request)
    return request[found.end() :] if found else request


def is_of_other_carrier(request: str, carrier: str) -> bool:
    return bool(_PREFIX.match(request)) and not request.startswith(_prefix_of(carrier))

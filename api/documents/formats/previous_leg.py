"""What an import is given about the previous leg of a journey, besides its certificate."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class PreviousLeg:
    policies: Sequence[bytes] = ()  # trust files of other ledgers
    # Of the earlier declaration: its openings, disclosures, opened content or goods list.
    files: Sequence[bytes] = ()
    ucr: str = ""  # the declaration to continue, if the certificate has several
    must_verify: bool = False  # the user gave `policies` for this import, so an unchecked certificate is refused

"""The trust file: one file with which a verifier checks proofs of every period of a ledger.

It holds the genesis record, the membership changes that the registrars signed, and the key history that the newest
validators signed. docs/reference/formats.md#trust-file has the format, docs/explanations/threat-model.md what it
promises.
"""

from comity.ledger.tlog.trust._file import MAX_TRUST_BYTES, TrustFile, parse_trust_file, signed_changes_of
from comity.ledger.tlog.trust._periods import TrustPolicy, trust_policy

__all__ = ["MAX_TRUST_BYTES", "TrustFile", "TrustPolicy", "parse_trust_file", "signed_changes_of", "trust_policy"]

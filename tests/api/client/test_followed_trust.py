"""Which trust file a sender starts with."""

from dataclasses import replace

from comity._api.client.sender.trust import FILE_NAME, FollowedTrust
from comity._ledger.tlog.trust import TrustFile
from tests.support.ledger.periods import KZ, Periods


def test_a_saved_file_of_another_ledger_does_not_replace_the_given_one(tmp_path):
    rehearsal = Periods()
    given = TrustFile(replace(rehearsal.book.genesis, time_ms=1), KZ).encode()
    (tmp_path / FILE_NAME).write_bytes(rehearsal.trust_file())
    assert FollowedTrust(given, tmp_path).data == given

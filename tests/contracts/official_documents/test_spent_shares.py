"""What goods that have left have spent of a document stays spent. Only an overdraft may move."""

from comity._contracts.official_documents.allocation import OVERDRAWN, TOTAL, Share, at_least
from comity._contracts.official_documents.ids import document_id

FIRST, SECOND = (document_id("phytosanitary", "KZ", number) for number in "12")


def shares(document, total, overdrawn=0, line=0):
    parts = {TOTAL: total, OVERDRAWN: overdrawn, "1001": line}
    return {Share(document, "UCR", part): amount for part, amount in parts.items() if amount}


def test_an_overdraft_that_no_other_document_bears_stays():
    spent = shares(FIRST, 30, overdrawn=10)
    assert at_least(shares(FIRST, 20), spent) == spent


def test_an_overdraft_moves_as_far_as_another_document_bears_it():
    found = at_least(shares(FIRST, 20) | shares(SECOND, 4, line=4), shares(FIRST, 30, overdrawn=10))
    assert found == shares(FIRST, 26, overdrawn=6) | shares(SECOND, 4, line=4)

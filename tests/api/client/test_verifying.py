"""One call verifies a file or audits an archive, and nothing but a yes is true."""

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity.verify import Answer, Current, InOrder, Malformed, Misuse, audit, verify
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.signed_chain import POLICY


@pytest.fixture
def archived(tmp_path):
    post = ChainedPost(8)
    mrn = post.trip(post.declare(), "started")
    post.book.export_for_audit(tmp_path / "archive")
    return tmp_path / "archive", mrn


def test_only_yes_is_true():
    assert {Answer(each) for each in (*InOrder, *Current) if Answer(each)} == {InOrder.YES}


def test_a_file_has_three_answers_and_no_truth_value(archived, tmp_path):
    archive, mrn = archived
    raw = certificate_of_archive(archive, POLICY, mrn)
    (tmp_path / "trip").write_bytes(raw)
    found = verify(str(tmp_path / "trip"), POLICY)
    assert (found.authentic, found.in_order, found.current) == ("yes", "not_yet", "not_asked")
    with pytest.raises(TypeError, match=r"authentic.*in_order.*current"):
        bool(found)
    forged = verify(raw.replace(b"fleet/V-", b"fleet/W-"), POLICY)
    assert (forged.authentic, forged.in_order, bool(forged.failures)) == ("no", "unknown", True)
    assert verify(b"a letter", POLICY).authentic == "unknown"
    with pytest.raises(Malformed, match="expected a trust file"):
        verify(POLICY, raw)
    with pytest.raises(Misuse, match="statement"):
        verify(raw, POLICY, statement=b"another")


def test_an_audit_executes_the_contracts_and_finds_a_changed_entry(archived):
    archive, _ = archived
    result = audit(archive, POLICY)
    assert result.valid
    assert result.report.height_compared == result.report.blocks > 0
    with pytest.raises(TypeError, match="valid"):
        bool(result)
    bundle = next(each for each in (archive / "tile/entries").rglob("*") if each.is_file())
    bundle.write_bytes(bundle.read_bytes().replace(b"fleet/V-", b"fleet/W-"))
    assert not audit(archive, POLICY).valid

"""Codes decide between "invalid" and "needs a newer release", so no wording can turn one into the other."""

import json
import pickle
import shutil
from dataclasses import astuple, replace

import pytest

from comity._api.runtime.failures import UnavailableError
from comity._contracts.releases import ReleaseNeeded
from comity._ledger import cbor
from comity._ledger.audit.chunks import CheckedBundle, pack_chunk, unpack_chunk
from comity._ledger.audit.replay import ReplayCheck
from comity._ledger.audit.report import AuditCheck, Fault, FaultCode, FaultList
from comity._ledger.errors import Malformed
from comity._ledger.merkle import leaf_hash
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import parse_entry
from comity._nodes.archives.later_release import later_format_errors
from tests.support.commands import run_command
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.signed_chain import COSIGNERS, POLICY
from tests.support.ledger import corridor
from tests.support.ledger.archives import naive_root, write_tiles

LATER = "comity.block.v2"
UNKNOWN_KIND = f"entry has an unknown kind: got type '{LATER}'"
WORDINGS = {
    "new": "other words",
    "of a later contract": "execution failed: ReleaseNeeded: install release 9.0.0",
    "of a later block": f"entry cannot be read: unknown_entry: {UNKNOWN_KIND}",
}


@pytest.fixture(scope="module")
def book():
    return ChainedPost(6).book


@pytest.fixture(params=WORDINGS)
def reworded(request, monkeypatch):
    append = FaultList.append
    message = WORDINGS[request.param]
    monkeypatch.setattr(FaultList, "append", lambda self, fault: append(self, replace(fault, message=message)))


def audit(folder, book, entries, status):
    """Audit these entries under a checkpoint that both authorities have cosigned."""
    archive = folder / "archive"
    book.export_for_audit(archive)
    shutil.rmtree(archive / "tile")
    write_tiles(archive, entries)
    checkpoint = Checkpoint(corridor.ORIGIN, len(entries), naive_root([leaf_hash(each) for each in entries]))
    (archive / "checkpoint").write_bytes(corridor.cosigned(checkpoint, *COSIGNERS, time_s=book.time_ms // 1000))
    (folder / "trust").write_bytes(POLICY)
    return run_command("audit", archive, "--policy", folder / "trust", "--jobs", 1, "--json", status=status)


def ending_in(book, *kinds):
    """Return the log with entries of these kinds in place of its last block record."""
    return [*book.chain.entries(0, book.size - 1), *(cbor.encode({"type": kind}) for kind in kinds)]


def test_a_later_block_record_needs_a_newer_release_in_any_wording(tmp_path, book, reworded):
    assert LATER in audit(tmp_path, book, ending_in(book, LATER), status=3).stderr


@pytest.mark.parametrize(
    ("kinds", "codes"),
    [
        ([], []),
        (["comity.other.v2"], ["unknown_entry"]),
        ([LATER.encode()], ["unknown_entry"]),
        ([LATER, "comity.block.v02"], ["later_block_record", "unknown_entry"]),
    ],
)
def test_any_other_ending_is_invalid_in_any_wording(tmp_path, book, reworded, kinds, codes):
    report = json.loads(audit(tmp_path, book, ending_in(book, *kinds), status=1).stdout)
    assert [fault["code"] for fault in report["faults"]] == [*codes, "block_record_missing"]


@pytest.mark.parametrize(("error", "status"), [(ReleaseNeeded, 3), (ValueError, 1)])
def test_the_type_of_a_failed_execution_decides_in_any_wording(tmp_path, book, reworded, monkeypatch, error, status):
    def fail(*_):
        raise error("install release 9.0.0")

    monkeypatch.setattr(ReplayCheck, "_note", fail)
    audit(tmp_path, book, list(book.chain.entries(0, book.size)), status)


def test_other_readers_decide_by_the_type_of_the_error():
    with pytest.raises(Malformed) as caught:
        parse_entry(cbor.encode({"type": LATER}))
    caught.value.args = ("other words",)
    with pytest.raises(UnavailableError, match="Not verified"), later_format_errors():
        raise pickle.loads(pickle.dumps(caught.value))
    with pytest.raises(Malformed), later_format_errors():
        raise Malformed("unknown_entry", UNKNOWN_KIND)


def test_a_fault_keeps_its_code_on_the_way_from_a_worker():
    fault = Fault(AuditCheck.ENTRIES, "words", 7, code=FaultCode.LATER_BLOCK_RECORD, unsupported=LATER)
    (received,) = unpack_chunk(pack_chunk(CheckedBundle(0, 8, faults=[fault]))).faults
    assert astuple(received) == astuple(fault)

"""Which files an archive has."""

from pathlib import Path

from comity._ledger.audit.files import FileCheck
from comity._ledger.audit.report import FaultList


def test_files_left_by_a_file_manager_are_distinguished_from_other_unexpected_files(tmp_path: Path) -> None:
    (tmp_path / "tile").mkdir()
    for name in (".DS_Store", "tile/._0", "Thumbs.db", "notes.txt"):
        (tmp_path / name).write_bytes(b"")
    faults = FaultList()
    FileCheck(str(tmp_path), faults).check(0)
    told = {fault.file: fault.message for fault in faults.faults}
    left = "does not belong to an archive: a file manager has left it in the archive; delete it"
    assert told == {
        ".DS_Store": left,
        "tile/._0": left,
        "Thumbs.db": left,
        "notes.txt": "does not belong to an archive",
    }

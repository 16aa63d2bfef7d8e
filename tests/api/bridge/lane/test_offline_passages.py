"""The offline passage log reads back correctly, whatever the machine's default encoding."""

import io
from pathlib import Path

import pytest

from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.bridge.lane.core.visit import Identity, Visit
from comity._api.bridge.lane.shell.offline_passages import OfflinePassageLog

MRN = "26KZ000000000001J9"


def test_the_list_is_read_as_it_was_written_on_every_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(io, "text_encoding", lambda encoding, stacklevel=2: encoding or "latin-1")
    file = tmp_path / "let-through.jsonl"
    let_through = OfflinePassageLog(file, 0)
    # In Latin-1 one of its bytes ends a line.
    let_through.add(Visit(1, identity=Identity(movement=MRN), seen=LaneReadings(vehicle="CN/内A12345")), 1_000)
    let_through.refuse(MRN, "seal_not_intact", 2_000)
    assert OfflinePassageLog(file, 3_000).refused[MRN].there == ("vehicle CN/内A12345",)

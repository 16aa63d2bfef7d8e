"""`comity bridge`: output and recordings when the disk is full."""

from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from comity._api.bridge.fleet_recordings import write_synthetic_recording
from comity._api.runtime.failures import UnavailableError
from comity._nodes.cli.bridges.bridge import _BridgeOutput
from comity._nodes.terminal import escaping_streams


def test_a_log_on_a_full_disk_does_not_stop_the_bridge(monkeypatch: pytest.MonkeyPatch) -> None:
    with open("/dev/full", "w") as full:
        monkeypatch.setattr("sys.stdout", full)
        with escaping_streams():
            for number in range(2):
                _BridgeOutput(as_json=False).result(f"{number} final")


FULL = OSError(28, "No space left on device")


@pytest.mark.parametrize(("cause", "ends"), [(FULL, UnavailableError), (KeyboardInterrupt(), KeyboardInterrupt)])
def test_a_partial_recording_is_removed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, cause: BaseException, ends: type[BaseException]
) -> None:
    def drive(*_: object, **__: object) -> Iterator[Any]:
        yield SimpleNamespace(line=lambda: "a message\n")
        raise cause

    monkeypatch.setattr("comity._api.bridge.fleet_recordings.drive", drive)
    rules = SimpleNamespace(route=[(1, 2)], border_nodes=())
    config: Any = SimpleNamespace(
        maps={"a": SimpleNamespace(metres=lambda _: (0, 0))}, rules=rules, trucks=(), interface="", path=Path("a.toml")
    )
    with pytest.raises(ends):
        write_synthetic_recording(config, tmp_path / "a.jsonl", (), 1, 1)
    assert not list(tmp_path.iterdir())

"""The trucks that an officer has stopped at a lane. Each is a file, which needs no network and survives a restart."""

from pathlib import Path
from urllib.parse import quote, unquote

from comity._ledger.atomic_files import replace_file
from comity._ledger.paths import matching

_LIFTED = ".lifted"
_SUFFIX = ".stop"


def _one_line(path: Path) -> str:
    """Return a reason with its control characters escaped, so that it cannot forge a line of a log."""
    return "".join(each if each.isprintable() else repr(each)[1:-1] for each in path.read_text("utf-8", "replace"))


class Stops:
    """The folder `stops` in a lane's data. Its methods raise OSError."""

    def __init__(self, data: Path) -> None:
        self.folder = data / "stops"

    def _path(self, identifier: str) -> Path:
        return self.folder / f"{quote(identifier, safe='')}{_SUFFIX}"

    def add(self, identifier: str, reason: str) -> None:
        self.folder.mkdir(exist_ok=True)
        replace_file(self._path(identifier), reason.encode(errors="replace"), 0o644)

    def lift(self, identifier: str) -> None:
        self._path(identifier).unlink(missing_ok=True)

    def reasons(self) -> dict[str, str]:
        """Return the reason of each stop. If the folder cannot be read, the error keeps the barrier shut."""
        return {unquote(each.stem): _one_line(each) for each in matching(self.folder, f"*{_SUFFIX}")}

    def placed_ms(self, identifier: str) -> int:
        return max(0, self._path(identifier).stat().st_mtime_ns // 1_000_000)

    def lift_hold(self, hold_id: str, reason: str = "") -> None:
        """Free this lane from one of its side's holds, for when the gateway cannot do so."""
        self.folder.mkdir(exist_ok=True)
        replace_file(self._path(hold_id).with_suffix(_LIFTED), reason.encode(errors="replace"), 0o644)

    def lifted_holds(self) -> list[str]:
        return [unquote(path.stem) for path in matching(self.folder, f"*{_LIFTED}")]

    def lift_reasons(self, since_s: float) -> dict[str, str]:
        """Return the reason of each hold that was lifted here since then, the newest first."""
        dated = sorted(((path.stat().st_mtime, path) for path in matching(self.folder, f"*{_LIFTED}")), reverse=True)
        return {unquote(path.stem): _one_line(path) for lifted_s, path in dated if lifted_s >= since_s}

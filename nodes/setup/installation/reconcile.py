"""Decides between a machine's copy of a file or a setting, and the one in the folder that is being installed."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from comity._nodes.config import ConfigError
from comity._nodes.setup.installation.settings import FlatSettings, flatten, unflatten


@dataclass(slots=True)
class Reconciler:
    """`replace` and `keep` are the files or folders for which the operator has chosen a side."""

    replace: Sequence[Path] = ()
    keep: Sequence[Path] = ()
    warnings: list[str] = field(default_factory=list)
    conflicts: list[str] = field(default_factory=list)

    def takes_source(self, path: Path, base: object, source: object, local: object, setting: str = "") -> bool:
        """Return whether to install `source`. `base` is the source of the last installation, and None is absence."""
        if local == source:
            return False
        is_kept = any(map(path.is_relative_to, self.keep))
        if local == base or (any(map(path.is_relative_to, self.replace)) and not is_kept):
            return True
        what = f"{path}: {setting}" if setting else str(path)
        if source == base or is_kept:
            state = "was deleted here, and stays so" if local is None else "was changed here, and is kept"
            self.warnings.append(f"{what} {state}. Make the same change at the source, or pass --replace {path}")
        else:
            self.conflicts.append(what)
        return False

    def settings(
        self, path: Path, values: dict[str, Any], program: dict[str, Any], earlier: dict[str, Any], *, is_edited: bool
    ) -> dict[str, Any]:
        """Return the settings for a machine that has `values`. `program` and `earlier` are entries of manifests."""
        local = flatten(values)
        source = flatten(program.get("settings", program["managed"]))
        base = _base_settings(local, program, earlier, is_edited=is_edited)
        defaults = flatten(earlier.get("initial", program["initial"]))
        result = dict(local)
        for key in local | base | source:
            is_default = key not in base and local.get(key) == defaults.get(key)
            # Only the machine has the whole file of an adopted program.
            if key not in source and key not in base and (is_default or "settings" not in program):
                continue
            before = local.get(key) if is_default else base.get(key)
            if self.takes_source(path, before, source.get(key), local.get(key), ".".join(key)):
                result[key] = source.get(key)
        return unflatten(result)

    def check(self) -> None:
        """Raise ConfigError if the operator must still choose."""
        if self.conflicts:
            listed = "".join(f"\n  {conflict}" for conflict in self.conflicts)
            raise ConfigError(
                f"nothing was changed, because these have changed both here and in the folder:{listed}\n"
                "Run the command again with --replace FILE to take the folder's, or --keep FILE to keep this machine's"
            )


def _base_settings(
    local: FlatSettings, program: dict[str, Any], earlier: dict[str, Any], *, is_edited: bool
) -> FlatSettings:
    if "settings" in earlier and "settings" in program:
        return flatten(earlier["settings"])
    # Release 0.7.0 recorded only what the installation's file decides, and before an adoption nothing is recorded.
    base = flatten(earlier.get("managed", {}))
    managed = flatten(program["managed"])
    for key, value in flatten(program.get("settings", program["managed"])).items():
        if not is_edited or (not earlier and key in managed):
            base.setdefault(key, local.get(key))
        elif key not in managed:
            base.setdefault(key, value)
    return base

"""Finds the examples, systemd units, alert rules and pinned dependencies, in a wheel or in a checkout."""

from pathlib import Path

from comity._ledger.paths import descendants, is_dir, is_file

# By folder in the wheel: its place in a checkout, and which of its files are packaged. pyproject.toml has the same.
_FOLDERS = {
    "": ("docs/examples", "*"),
    "systemd": ("docker/systemd", "*"),
    "watch": ("docker/watch", "alerts.yaml"),
    "requirements": ("requirements", "*.txt"),
}


def packaged_files() -> dict[str, Path]:
    """Return each file by its name in the package, such as `watch/alerts.yaml`."""
    root = Path(__file__).resolve().parents[2]
    folders = {"": ("_examples", "*")} if is_dir(root / "_examples") else _FOLDERS
    return {
        (name / path.relative_to(root / folder)).as_posix(): path
        for name, (folder, pattern) in folders.items()
        for path in descendants(root / folder, pattern)
        if is_file(path)
    }

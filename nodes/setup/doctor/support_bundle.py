"""Writes a support archive: findings, versions, configuration, metrics and the log.

It contains no key, because no key file is read, and no personal data: from the configuration and the log, only numbers
and the texts of listed fields are copied. A field that is added later is therefore withheld until it is listed here.
"""

import io
import json
import platform
import re
import subprocess
import zipfile
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from importlib.metadata import distributions
from pathlib import Path
from typing import Any

from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._nodes.setup.doctor.conditions import CONDITION, READINESS

LOG_LINES = 20_000
WITHHELD = "(withheld)"
JOURNAL_TIMEOUT_S = 60

# A message may shorten the value that it quotes. Shorter words, such as "node.key", are no secrets.
_QUOTED_CHARS = 16
_SETTINGS = frozenset(
    {"name", "authority", "country", "origin", "leader", "log_level", "data", "directory", "unlisted", "ca_sha256"}
    | {"address", "peers", "gateways", "http", "grpc", "metrics", "trusted_proxies", "cors_origins"}
)
_LOG_FIELDS = frozenset(
    {"event", "level", "timestamp", "part", "task", "code", "kind", "role"}
    | {"peer", "node", "validator", "gateway", "leader", "proposer", "authority"}
)
# The reasons of these events are about machines and disks. Others may quote a statement or name a participant.
_EVENTS_WITH_REASONS = frozenset(("unreachable", "unavailable"))
_FRAME = re.compile(r'File "(?:[^"]*/)?([^"/]+/[^"/]+\.py)", line (\d+), in (\w+)')
_TOKEN_URI = re.compile(r"pkcs11:[^\s\"']*")
_CREDENTIALS = re.compile(r"(?<=://)[^/@\s]*@")


def _filtered(value: Any, key: str, allowed: frozenset[str]) -> Any:
    if isinstance(value, dict):
        return {name: _filtered(each, name, allowed) for name, each in value.items()}
    if isinstance(value, list):
        return [_filtered(each, key, allowed) for each in value]
    is_number = value is None or isinstance(value, int | float)
    return value if is_number or (key in allowed and isinstance(value, str)) else WITHHELD


def _settings(path: Path) -> Any:
    try:
        return TomlText(path.read_bytes()).values
    except OSError, UnparsableInput:
        return None


def _texts(value: Any, key: str = "") -> Iterator[str]:
    """Yield the texts of a configuration that are withheld."""
    if isinstance(value, dict):
        for name, each in value.items():
            yield from _texts(each, name)
    elif isinstance(value, list):
        for each in value:
            yield from _texts(each, key)
    elif isinstance(value, str) and key not in _SETTINGS:
        yield value


def _filtered_report(report: Mapping[str, Any], settings: Any) -> dict[str, Any]:
    """Withhold the details that quote a withheld setting, such as a key that was pasted in place of its file's name."""
    beginnings = {word[:_QUOTED_CHARS] for text in _texts(settings) for word in text.split()}
    secret = {each for each in beginnings if len(each) == _QUOTED_CHARS}
    findings = []
    for finding in report["findings"]:
        is_unreadable = settings is None and finding["check"] == "configuration"
        may_quote = finding["verdict"] == "failed" and any(each in finding["detail"] for each in secret)
        may_quote |= finding["check"] in (CONDITION, READINESS)  # a reason for halting may quote a statement
        findings.append({**finding, "detail": WITHHELD} if is_unreadable or may_quote else finding)
    return {**report, "findings": findings}


def filtered_log(lines: Iterable[str]) -> str:
    """Return the last JSON lines of a log without their free texts. Of a traceback, only the frames are kept."""
    kept: deque[str] = deque(maxlen=LOG_LINES)
    for line in lines:
        try:
            event = json.loads(line[max(line.find("{"), 0) :])
        except ValueError, RecursionError:
            continue
        if not isinstance(event, dict):
            continue
        name = str(event.get("event"))
        allowed = _LOG_FIELDS | {"reason", "detail", "address"} if name in _EVENTS_WITH_REASONS else _LOG_FIELDS
        # The keys of a nested object may be participants, so it is withheld whole.
        safe = {key: WITHHELD if isinstance(v, dict | list) else _filtered(v, key, allowed) for key, v in event.items()}
        if not re.fullmatch(r"[a-z0-9_]+", name):  # a library's own sentence
            safe["event"] = WITHHELD
        if "exception" in event:
            safe["exception"] = [":".join(frame) for frame in _FRAME.findall(str(event["exception"]))]
        kept.append(json.dumps(safe, ensure_ascii=False) + "\n")
    return "".join(kept)


def journal(unit: str) -> list[str]:
    """Return the last lines of a systemd unit's journal, or none if it cannot be read."""
    command = ["journalctl", f"--unit={unit}", f"--lines={LOG_LINES}", "--output=cat", "--no-pager", "--quiet"]
    try:
        done = subprocess.run(command, capture_output=True, timeout=JOURNAL_TIMEOUT_S, check=False)
    except OSError, subprocess.TimeoutExpired:
        return []
    return done.stdout.decode(errors="replace").splitlines()


def _versions() -> dict[str, Any]:
    return {
        "python": platform.python_version(),
        "system": platform.platform(),
        "packages": dict(sorted((each.name, each.version) for each in distributions() if each.name)),
    }


def support_archive(config_path: Path, report: Mapping[str, Any], pages: Mapping[str, str], log: str) -> bytes:
    """Return a ZIP archive. `log` comes from `filtered_log`."""
    settings = _settings(config_path)
    documents = {
        "report": _filtered_report(report, settings),
        "versions": _versions(),
        "configuration": _filtered(settings, "", _SETTINGS),
    }
    files = {f"{name}.json": json.dumps(value, indent=2, ensure_ascii=False) for name, value in documents.items()}
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in {**files, **pages, "log.jsonl": log}.items():
            archive.writestr(name, _CREDENTIALS.sub("", _TOKEN_URI.sub(f"pkcs11:{WITHHELD}", text)))
    return buffer.getvalue()

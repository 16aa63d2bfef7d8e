"""Words the advice on installing an extra, for every message that gives it.

Comity is in no public index, and the `pip` on the PATH may belong to another environment. So the command names this
interpreter, and the checkout or wheel that the installer recorded in `direct_url.json` (PEP 610).
"""

import json
import os
import shlex
import sys
from pathlib import Path
from urllib.parse import unquote, urlsplit


def install_command(extras: str) -> str:
    """Return the shell command that adds these comma-separated extras to the running installation."""
    return shlex.join([sys.executable, "-m", "pip", "install", *_requirement(extras)])


def _requirement(extras: str) -> list[str]:
    from importlib import metadata  # slow to import, and needed only after a failure

    try:
        installed = metadata.distribution("comity")
    except metadata.PackageNotFoundError:  # run from a checkout, through PYTHONPATH
        return ["-e", f"{Path(__file__).resolve().parent.parent}[{extras}]"]
    origin = json.loads(installed.read_text("direct_url.json") or "{}")
    url = urlsplit(origin.get("url", ""))
    if vcs := origin.get("vcs_info"):
        return [f"comity[{extras}] @ {vcs['vcs']}+{origin['url']}@{vcs['commit_id']}"]
    if url.scheme not in ("", "file"):
        return [f"comity[{extras}] @ {origin['url']}"]
    path = unquote(url.path)
    if sys.platform == "win32":
        path = path.lstrip("/")  # the slash before the drive letter
    if not os.access(path, os.R_OK):  # it has been removed, is another user's, or came from the offline bundle
        return [f"/path/to/comity-{installed.version}-py3-none-any.whl[{extras}]"]
    return [*(["-e"] if origin.get("dir_info", {}).get("editable") else []), f"{path}[{extras}]"]

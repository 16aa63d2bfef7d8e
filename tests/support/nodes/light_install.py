"""Runs the command line in a subprocess where the optional extras cannot be imported."""

import subprocess
import sys
from pathlib import Path

from tests.support.waiting import PATIENCE_S

# What the auditor's install does not have.
ABSENT = (
    "grpc",
    "google.protobuf",
    "plyvel",
    "fastapi",
    "uvicorn",
    "starlette",
    "httpx",
    "jwt",
    "structlog",
    "prometheus_client",
    "lxml",
    "openpyxl",
    "reportlab",
    "segno",
    "fontTools",
    "ttf_opensans",
    "pylopdf_fonts_zh_cn",
)


def run_light(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    """Run the command line in a process in which nothing of the extras can be imported."""
    program = (
        "import sys\n"
        "class Absent:\n"
        "    def find_spec(self, name, path=None, target=None):\n"
        f"        if name.split('.')[0] in {{n.split('.')[0] for n in {ABSENT!r}}}:\n"
        "            raise ModuleNotFoundError(f'No module named {name!r}', name=name)\n"
        "sys.meta_path.insert(0, Absent())\n"
        "from comity._nodes.cli import main\n"
        "main()\n"
    )
    command = [sys.executable, "-c", program, *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)

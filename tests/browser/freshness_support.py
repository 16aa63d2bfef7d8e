"""Asks the browser's verifier whether files are current."""

import json
import subprocess
from pathlib import Path


def asked(node, tmp_path, files=(), trees=()):
    (tmp_path / "cases.json").write_text(json.dumps({"files": dict(files), "trees": list(trees)}, default=bytes.hex))
    script = Path(__file__).with_name("freshness.mjs")
    return json.loads(subprocess.run([node, script, tmp_path / "cases.json"], capture_output=True, check=True).stdout)

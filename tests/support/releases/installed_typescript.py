"""Sets up a Node.js project outside the checkout, as a user would."""

import shutil
import subprocess

import pytest

from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S


def run(folder, *command, **options):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S, **options)
    assert done.returncode == 0, (command, done.stdout[-3000:], done.stderr[-3000:])
    return done.stdout


def project(folder, *, tools=True, checkout=ROOT):
    """Install a checkout's packed package and, with `tools`, the pinned compiler and generator."""
    if shutil.which("npm") is None or not (ROOT / "node_modules/.bin/tsc").exists():
        pytest.skip("Node.js or the TypeScript compiler is not installed: run `make web-tools`")
    if tools:
        for name in ("package.json", "package-lock.json", ".npmrc"):
            shutil.copy(ROOT / "tests/interop/openapi" / name, folder)
        run(folder, "npm", "ci", "--prefer-offline")
    else:
        (folder / "package.json").write_text("{}")
    packed = run(folder, "node", checkout / "api/client/typescript/pack.mjs", ".").strip()
    run(folder, "npm", "install", "--prefer-offline", "--no-audit", packed)
    if tools:  # the checkout's compiler is much faster than the one that the generator needs
        (folder / "node_modules/.bin/tsc").unlink()
        (folder / "node_modules/.bin/tsc").symlink_to(ROOT / "node_modules/.bin/tsc")

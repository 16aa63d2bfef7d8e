"""The console's outbox keeps what Python's keeps."""

import json
import os
import subprocess
from pathlib import Path

from comity._api.protocol.early import always_early
from tests.support.waiting import PATIENCE_S


def test_the_outbox_passes_the_shared_vectors_and_keeps_its_photos(node, tmp_path):
    given = {"FOLDER": str(tmp_path), "ALWAYS_EARLY": json.dumps(sorted(map(int, always_early())))}
    script = Path(__file__).with_name("outbox.mjs")
    subprocess.run([node, script], env=os.environ | given, check=True, timeout=PATIENCE_S)

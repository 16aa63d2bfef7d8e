"""A gateway logs a shortage of file descriptors once."""

import subprocess
import sys

from tests.support.waiting import PATIENCE_S

PROGRAM = """
import asyncio, os, resource
from comity._api.gateway.server import preflight
from comity._api.runtime.logs import configure_logs

async def main():
    configure_logs("info")
    preflight.log.info("started")
    preflight.DESCRIPTOR_CHECK_INTERVAL_S = 0
    resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))
    while preflight._has_free_descriptor():
        os.open(os.devnull, os.O_RDONLY)
    watching = asyncio.create_task(preflight.watch_file_descriptors())
    for _ in range(200):
        await asyncio.sleep(0)
    watching.cancel()

asyncio.run(main())
"""


def test_a_shortage_of_file_descriptors_is_logged_once() -> None:
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM], capture_output=True, text=True, timeout=PATIENCE_S, check=True
    )
    assert done.stderr.count("file_descriptors_exhausted") == 1

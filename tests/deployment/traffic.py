"""Records a statement and stores a photo again and again, and prints each pair once both are acknowledged.

usage: traffic.py URL AUTHORITY FOLDER [ACKNOWLEDGED]

FOLDER is the network's, with the authority's keys and trust file. With a file of printed lines, it checks instead that
the gateway has all of them. It runs where Comity is installed, without the tests' other modules.
"""

import hashlib
import os
import sys
import time
from pathlib import Path

from comity._ledger.algorithms import PrivateKey
from comity.client import ClientError, connect


def connect_as(role, url, authority, folder):
    key = Path(folder, "authorities", authority, f"{role}.key")
    trust = Path(folder, "policy", f"{authority}.trust")
    return connect(url, participant=f"{authority}/{role}", key=key, trust=trust, timeout_s=120)


def check(officer, line):
    _, participant, sha256 = line.split()
    assert officer.client.participant(participant)["record"]["roles"] == ["auditor"]
    officer.client.attachment(sha256)


def write(registrar, officer, authority):
    participant = f"{authority}/auditor-{os.urandom(6).hex()}"
    photo = b"\xff\xd8\xff" + os.urandom(2000)
    officer.client.put_attachment("image/jpeg", photo)
    payload = {"key": PrivateKey.generate().public.cose_key, "roles": ["auditor"]}
    registrar.submit("registry.enrol", participant, payload)
    return f"acknowledged {participant} {hashlib.sha256(photo).hexdigest()}"


def main(url, authority, folder, acknowledged=None):
    officer = connect_as("officer", url, authority, folder)
    if acknowledged:
        for line in Path(acknowledged).read_text().splitlines():
            check(officer, line)
        return
    registrar = connect_as("registrar", url, authority, folder)
    deadline_s = time.monotonic() + 3600
    while time.monotonic() < deadline_s:
        try:
            line = write(registrar, officer, authority)
        except ClientError as error:
            line = f"failed: {error}"
        print(line, flush=True)  # noqa: T201
        time.sleep(float(os.environ.get("PAUSE_S", "0")))


if __name__ == "__main__":
    main(*sys.argv[1:])

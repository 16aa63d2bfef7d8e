"""docs/guides/hardware-keys.md, followed by a shell from its first command to its last."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from comity.ledger.keys.loader import private_key
from comity.ledger.statement import parse_statement
from comity.nodes.config import load_validator_config
from comity.nodes.membership.identity import load_identity
from tests.nodes.network import make_network
from tests.tokens import MODULE, forget_tokens
from tests.waiting import PATIENCE_S, scaled

PAGE = Path(__file__).resolve().parents[2] / "docs" / "guides/hardware-keys.md"


def test_the_page_can_be_followed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    if not MODULE.exists() or shutil.which("softhsm2-util") is None:
        pytest.skip("SoftHSM is not installed (Debian: softhsm2): the page is not followed")
    text = PAGE.read_text()
    make_network(tmp_path / "border")
    commands = "\n".join(re.findall(r"```sh\n(.*?)```", text, re.DOTALL))
    program = f'comity() {{ "{sys.executable}" -m comity.nodes.cli "$@"; }}\n'
    done = subprocess.run(
        ["bash", "-euxc", program + commands],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=scaled(200),
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.count("good_for: log, cosigner") == 3
    assert "exit status 3" in done.stdout  # while the token is away
    # As root it gives the PIN to the user of the service, who sees neither this folder nor the variable.
    (as_root,) = re.findall(r"```text\n(install .*?)```", text, re.DOTALL)
    for there, here in (
        ("-o comity", f"-o {os.getuid()}"),
        ("/etc/comity", f"{tmp_path}/etc/comity"),
        ("/var/lib/comity", f"{tmp_path}/border"),
    ):
        assert there in as_root
        as_root = as_root.replace(there, here)
    subprocess.run(["bash", "-euc", as_root], cwd=tmp_path, check=True, timeout=PATIENCE_S)
    assert (tmp_path / "etc/comity/pin").stat().st_mode & 0o777 == 0o400
    monkeypatch.setenv("SOFTHSM2_CONF", str(tmp_path / "hsm" / "softhsm2.conf"))
    monkeypatch.delenv("COMITY_PKCS11_MODULE", raising=False)
    forget_tokens()
    (tmp_path / "hsm/pin").rename(tmp_path / "hsm/elsewhere")
    in_token = private_key(tmp_path / "border/validators/kz-kgd-3/cosigner.key")
    in_token.public.verify(b"1", in_token.sign(b"1"))
    (tmp_path / "hsm/elsewhere").rename(tmp_path / "hsm/pin")
    # What it puts into validator.toml, and its Python.
    monkeypatch.setenv("COMITY_PKCS11_MODULE", str(MODULE))
    forget_tokens()
    pin = str(tmp_path / "hsm" / "pin")
    config = tmp_path / "border" / "validators" / "kz-kgd-1" / "validator.toml"
    before = load_identity(load_validator_config(config))
    (keys,) = re.findall(r"```toml\n\[keys\]\n(.*?)```", text, re.DOTALL)
    lines = {line.partition(" ")[0]: line for line in keys.replace("/etc/comity/pin", pin).splitlines()}
    config.write_text(re.sub(r"^(cosigner|log) = .*$", lambda old: lines[old[1]], config.read_text(), flags=re.M))
    after = load_identity(load_validator_config(config))
    for one, other in ((before.cosigner_key, after.cosigner_key), (before.log_key, after.log_key)):
        assert one is not None
        assert other is not None
        assert (one.public_key, one.sign(b"1")) == (other.public_key, other.sign(b"1"))
    (uri,) = re.findall(r'private_key\("(.*?)"\)', text)
    key = private_key(uri.replace("/run/pin", pin))
    assert parse_statement((tmp_path / "clear.cose").read_bytes()).kid == key.public.kid
    forget_tokens()

"""A shell follows what the manual says about keys in hardware, in its guide and then in its reference."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from comity._ledger.keys.loader import private_key
from comity._ledger.statement import parse_statement
from comity._nodes.config import load_validator_config
from comity._nodes.validator.membership.identity import load_identity
from tests.support.harnesses.validator_processes import make_network
from tests.support.manual.operator_guides import section
from tests.support.manual.tutorial import is_shown
from tests.support.tokens import MODULE, forget_tokens
from tests.support.waiting import PATIENCE_S, scaled

PAGE = Path(__file__).resolve().parents[2] / "docs" / "reference/keys.md"
# What the manual describes without commands.
FURTHER = """\
TOKEN="pkcs11:token=kz?pin-source=file:$PWD/hsm/pin"
comity sign --as kz-kgd/officer --key "$KEY" --kind declaration.clear --about 6KZ123456789012-A1 \
  --ledger border/genesis.cbor --out clear.cose
comity network part kz-kgd --authority kz-kgd:KZ --validator 203.0.113.11:7000 --token "$TOKEN"
comity validator init border/validators/kz-kgd-4 --name kz-kgd-4 --like border/validators/kz-kgd-1/validator.toml \
  --ca border/authorities/kz-kgd --token "$TOKEN"
for name in cosigner log; do comity keys check "${KEY/officer/$name}"; done
mv hsm/tokens hsm/away
comity keys check "pkcs11:token=kz" || echo "exit status $?"
mv hsm/away hsm/tokens
comity keys check "pkcs11:token=kz"
"""


def test_the_page_can_be_followed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    if not MODULE.exists() or shutil.which("softhsm2-util") is None:
        pytest.skip("SoftHSM is not installed (Debian: softhsm2): the page is not followed")
    text = PAGE.read_text().partition("\n## Hardware keys\n")[2].partition("\n## ")[0]
    make_network(tmp_path / "border")
    token, key = section("guides/change.md", "Keys in hardware")
    (importing,) = section("reference/keys.md", "Hardware keys")
    commands = f"{token.commands}{{ {key.commands}}} > key.out\n{importing.commands}{FURTHER}"
    program = f'comity() {{ "{sys.executable}" -m comity._nodes.cli "$@"; }}\n'
    done = subprocess.run(
        ["bash", "-euxc", program + commands],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=scaled(200),
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    printed = (tmp_path / "key.out").read_text()
    assert is_shown(printed, key.shown), printed
    assert done.stdout.count("good_for: log, cosigner") == 2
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
    in_token = private_key(tmp_path / "border/validators/kz-kgd-4/cosigner.key")
    in_token.public.verify(b"1", in_token.sign(b"1"))
    (tmp_path / "hsm/elsewhere").rename(tmp_path / "hsm/pin")
    # What it puts into validator.toml.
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
    officer = private_key(f"pkcs11:token=kz;object=officer?pin-source=file:{pin}")
    assert parse_statement((tmp_path / "clear.cose").read_bytes()).kid == officer.public.kid
    forget_tokens()

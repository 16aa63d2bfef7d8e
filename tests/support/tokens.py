"""A PKCS #11 token for tests: SoftHSM (Debian: softhsm2) in its own folder, which can be removed and restored."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from comity._ledger.keys import token
from comity._ledger.keys.token_uri import MODULE_VARIABLE, PIN_VARIABLE

MODULE = Path("/usr/lib/softhsm/libsofthsm2.so")
PIN = "1234-пин"


class SoftToken:
    """One token, labelled `kz`, in `folder`. A process needs `environment` to access it."""

    def __init__(self, folder: Path) -> None:
        self._here, self._away = folder / "tokens", folder / "away"
        self._here.mkdir(parents=True)
        settings = folder / "softhsm2.conf"
        settings.write_text(f"directories.tokendir = {self._here}\nobjectstore.backend = file\nlog.level = ERROR\n")
        self.pin_file = folder / "pin"
        self.pin_file.write_text(f"{PIN}\n")
        self.environment = {"SOFTHSM2_CONF": str(settings), MODULE_VARIABLE: str(MODULE)}
        self.add("kz")

    def add(self, label: str) -> None:
        """Another token in the same library."""
        subprocess.run(
            ["softhsm2-util", "--init-token", "--free", "--label", label, "--pin", PIN, "--so-pin", "87654321"],
            env=os.environ | self.environment,
            check=True,
            capture_output=True,
        )

    def uri(self, key: str = "", extra: str = "") -> str:
        """The URI of the token, or of a key in it."""
        return f"pkcs11:token=kz{f';object={key}' if key else ''}?pin-source=file:{self.pin_file}{extra}"

    def take_away(self) -> None:
        self._here.rename(self._away)

    def put_back(self) -> None:
        self._away.rename(self._here)


@pytest.fixture
def soft_token(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[SoftToken]:
    """A token that this process reaches."""
    if not MODULE.exists() or shutil.which("softhsm2-util") is None:
        pytest.skip("SoftHSM is not installed (Debian: softhsm2): keys in hardware are not tried")
    pytest.importorskip("pkcs11")
    made = SoftToken(tmp_path / "hsm")
    for name, value in made.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv(PIN_VARIABLE, raising=False)
    forget_tokens()
    yield made
    forget_tokens()


def forget_tokens() -> None:
    """As a new process: no login, and the library reads its settings again."""
    import pkcs11

    token._library.cache_clear()

    library = pkcs11._loaded.get(str(MODULE))
    if library is not None and library.initialized:
        library.finalize()

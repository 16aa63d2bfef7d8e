"""Looks at what earlier runs have put into `machines`, which may be a key's last copy, or may already be running."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.paths import exists, is_dir, matching, read_if_present
from comity._nodes.config import ConfigError
from comity._nodes.config.installation import Installation, Program
from comity._nodes.setup.installation.changes import Changes, backup_path, files_in
from comity._nodes.setup.installation.machine_folders import FIRST_START, HOME


def _copies(site: Installation, program: Program) -> dict[str, Path]:
    """Return the program's folder under each machine that has got one."""
    folders = {each.name: each / HOME / program.folder for each in matching(site.folder / "machines")}
    return {machine: folder for machine, folder in folders.items() if is_dir(folder)}


def keep_replaced_keys(site: Installation, program: Program, files: Mapping[str, bytes], changes: Changes) -> None:
    """Save each delivered key that `files`, from the program's own folder, replace. A lost one is a ConfigError."""
    replaced = {}
    for folder in _copies(site, program).values():
        for copy in matching(folder, "*.key"):
            if copy.name not in files:
                raise ConfigError(
                    f"{site.folder / program.folder / copy.name} is missing: "
                    f"copy {copy} back, or delete that too if the key is no longer to be kept here"
                )
            if (key := copy.read_bytes()) != files[copy.name]:
                replaced[backup_path(site.folder / "replaced" / program.folder / copy.name, key)] = key
    for path, key in replaced.items():
        changes.write(path, key)


def public_keys(site: Installation, program: Program, name: str) -> set[bytes]:
    """Return the public key of everything that a program has ever got as its key file of this name."""
    paths = [folder / name for folder in _copies(site, program).values()]
    paths += matching(site.folder / "replaced" / program.folder, f"{name}.previous-*")
    keys = set()
    for path in paths:
        with suppress(FileNotFoundError, LedgerError):
            keys.add(PrivateKey.from_pem(path.read_bytes()).public.cose_key)
    return keys


def first_starts(site: Installation, program: Program) -> dict[str, bool]:
    """Return for each machine that has got the program whether it may still start it without data."""
    return {machine: exists(folder / FIRST_START) for machine, folder in _copies(site, program).items()}


def is_last_copy(site: Installation, name: str, path: Path) -> bool:
    """Return whether a file, which has this name in a machine's folder, is a key that is kept nowhere else."""
    if path.suffix != ".key":
        return False
    key = path.read_bytes()
    relative = name.removeprefix(f"{HOME}/")
    places = (site.folder / relative, backup_path(site.folder / "replaced" / relative, key))
    return not any(read_if_present(place) == key for place in places)


def absent_key_marker(site: Installation, public: bytes) -> Path:
    """Return the file by which an operator says that an envelope key is meant to be absent."""
    return site.keys / f"envelope-{public.hex()[:8]}.absent"


def envelope_key_in(content: bytes) -> bytes | None:
    """Return the public key, if this is a private envelope key."""
    with suppress(LedgerError):
        return EnvelopePrivateKey.from_pem(content).public
    return None


def keeps_envelope_key(site: Installation, public: bytes) -> bool:
    return any(envelope_key_in(path.read_bytes()) == public for path in files_in(site.keys).values())


def has_envelope_key(site: Installation, public: bytes) -> bool:
    return keeps_envelope_key(site, public) or exists(absent_key_marker(site, public))


def has_used_first_start(site: Installation, validator: Program) -> bool:
    """Raises ConfigError if another machine has got the permission, because both could then vote with one key."""
    copies = {name: each for name, each in _copies(site, validator).items() if exists(each / "validator.toml")}
    if any(not exists(each / FIRST_START) for each in copies.values()):
        return True
    for machine in sorted(copies.keys() - {validator.machine}):
        raise ConfigError(
            f"{validator.name} may have started on {machine}. If it never has, delete {copies[machine]} and every "
            f"copy of it. Otherwise delete only {FIRST_START} in there, and move the validator with its data"
        )
    return False


def leftovers(site: Installation) -> Iterator[str]:
    """Yield a warning for each signer that has left the file, and for each program that changes its machine."""
    known = {site.folder / each.folder for each in site.programs}
    for kind in ("lanes", "connectors"):
        for folder in sorted({*matching(site.folder / kind)} - known):
            yield f"{folder} is not in the file, and its key may still be enrolled: revoke it, and remove the folder"
    for folder in sorted({*matching(site.folder / "gateways")} - known):
        yield (
            f"{folder} is not in the file. Without shared storage, no other gateway has its files and legal holds: "
            "restore its backup at its successor (docs/guides/repair.md) or move it in (docs/guides/gateways.md), "
            "and then remove the folder"
        )
    for program in site.programs:
        for machine, folder in _copies(site, program).items():
            if machine != program.machine and files_in(folder):
                yield f"{program.name} leaves {machine}: stop it there, and move its folder with its data"

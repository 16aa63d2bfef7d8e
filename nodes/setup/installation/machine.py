"""Brings one machine in line with its folder.

## On a machine

`install.sh` checks the folder against its hashes, and installs the bundle as `/opt/comity-HASH`. It creates the user
`comity`, adds missing files, and has each program check its settings. Only then does it stop the services that change,
point `/opt/comity` at the new program, and start them. Earlier programs stay in `/opt` until you remove them.

- Settings from the installation's file replace those on the machine. Others stay, so you may still edit a program's
  file there. The file as it was is kept with the ending `.previous`.
- No other file of a program is replaced, and none that you have deleted comes back. Renew a certificate on its machine.
- A program that has left the file keeps running, with a warning.
- `/etc/comity/installed.toml` records what was installed. The script refuses the folder of another machine or ledger,
  and a program whose folder has vanished, as when its disk is not mounted.
"""

from __future__ import annotations

import hashlib
import os
import pwd
import subprocess
from copy import deepcopy
from functools import partial
from pathlib import Path
from typing import Any

import tomlkit

from comity._api.connect.config import ROUTINE_STEPS
from comity._api.runtime.store_record import RECORDS
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE, PUBLIC_FILE_MODE
from comity._nodes.config import ConfigError
from comity._nodes.setup.installation.changes import Changes, write_file
from comity._nodes.setup.installation.machine_folders import FIRST_START, HOME, MANIFEST
from comity._nodes.setup.installation.settings import check_file, merge, merged_file, values_of, with_defaults

_USER = "comity"
_RECORD = "etc/comity/installed.toml"


class Host:
    """The machine's file system, users and service manager."""

    root = Path("/")

    def run(self, *command: str) -> None:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise OSError(f"{' '.join(command)} failed: {done.stderr.strip()}")

    def unit_is(self, state: str, unit: str) -> bool:
        return subprocess.run(["systemctl", f"is-{state}", unit], capture_output=True, check=False).returncode == 0

    def has_user(self) -> bool:
        try:
            return bool(pwd.getpwnam(_USER))
        except KeyError:
            return False

    def belongs_to_root(self, path: Path) -> bool:
        return path.stat().st_uid == 0

    def hand_over(self, path: Path) -> None:
        user = pwd.getpwnam(_USER)
        os.lchown(path, user.pw_uid, user.pw_gid)


class MachinePlanner:
    """`program` is the installation at which /opt/comity is to point. Raises ConfigError and OSError."""

    def __init__(self, folder: Path, program: Path | None, host: Host) -> None:
        self._folder, self._program, self._host = folder, program, host
        self._manifest = values_of((folder / MANIFEST).read_bytes(), folder / MANIFEST)
        record = host.root / _RECORD
        self._installed = values_of(record.read_bytes(), record) if record.exists() else {}
        if "sha256" not in self._manifest:
            raise ConfigError(f"{folder / MANIFEST}: is incomplete: copy the folder again")
        for key in ("machine", "origin"):
            if (found := self._installed.get(key, self._manifest[key])) != self._manifest[key]:
                raise ConfigError(f"this folder is for the {key} {self._manifest[key]}, but {record} says {found}")
        self._files = {name: (folder / name).read_bytes() for name in self._manifest["sha256"]}
        for name, content in self._files.items():
            if hashlib.sha256(content).hexdigest() != self._manifest["sha256"][name]:
                raise ConfigError(f"{folder / name}: has changed since comity install apply: copy the folder again")
        # The first disturb no running program. The others wait until it has stopped.
        self._additions, self._updates = Changes(host.root), Changes(host.root)

    def plan(self) -> Changes:
        host, changes, programs = self._host, self._additions, self._manifest["programs"]
        if programs and not host.has_user():
            options = "--system", "--user-group", "--home-dir", f"/{HOME}", "--shell", "/usr/sbin/nologin"
            changes.add("create", f"user {_USER}", partial(host.run, "useradd", *options, _USER))
        system = {name: content for name, content in self._files.items() if name.startswith("etc/")}
        updated = {name for name in system if self._updates.write(host.root / name, system[name], PUBLIC_FILE_MODE)}
        is_switched = self._plan_switch()
        restarted = [
            program["units"][0]
            for name, program in programs.items()
            if self._plan_program(name, program) or is_switched or updated.intersection(program["system_files"])
        ]
        units = [unit for program in programs.values() for unit in program["units"]]
        if any(each.endswith(".timer") for each in units):
            self._plan_folder(host.root / "var/backups/comity")
        for unit in reversed(restarted):
            if host.unit_is("active", unit):
                changes.add("stop", unit, partial(host.run, "systemctl", "stop", unit))
        changes.steps += self._updates.steps
        known = sorted({*self._installed.get("units", ()), *units})
        record = self._manifest | {"units": known, "programs": self._installed.get("programs", {}) | programs}
        changes.write(host.root / _RECORD, tomlkit.dumps(record, sort_keys=True).encode())
        self._plan_starts(units, restarted)
        for unit in known:
            if unit not in units and host.unit_is("enabled", unit):
                changes.warnings.append(f"{unit} is not in the file. To end it: systemctl disable --now {unit}")
        return changes

    def _plan_starts(self, units: list[str], restarted: list[str]) -> None:
        host, changes, due = self._host, self._additions, []
        for unit in units:
            if unit.startswith("comity-validator@") and unit not in restarted and host.unit_is("failed", unit):
                changes.warnings.append(f"{unit} has failed, and is not started: read journalctl -u {unit}")
            elif unit in restarted or not (host.unit_is("enabled", unit) and host.unit_is("active", unit)):
                due.append(unit)
        if due:
            changes.add("reload", "systemd", partial(host.run, "systemctl", "daemon-reload"))
            changes.next = "Check with comity status. Once the network runs, let it be ready before the next machine."
        for unit in due:
            changes.add("start", unit, partial(host.run, "systemctl", "enable", "--now", unit))

    def _plan_switch(self) -> bool:
        link = self._host.root / "opt/comity"
        if self._program is None or link.resolve() == self._program.resolve():
            return False
        if link.is_dir() and not link.is_symlink():
            aside = link.with_name("comity.previous")
            if aside.exists():
                raise ConfigError(f"{aside} is in the way of the present {link}: move it away")
            self._updates.add("move", f"{link} to {aside}", partial(link.rename, aside))
        self._updates.add("link", f"{link} to {self._program}", partial(_link, link, self._program))
        return True

    def _plan_program(self, name: str, program: dict[str, Any]) -> bool:
        """Return whether its settings change."""
        prefix, home = f"{HOME}/{name}/", self._host.root / HOME / name
        files = {path.removeprefix(prefix): content for path, content in self._files.items() if path.startswith(prefix)}
        config, earlier = home / program["config"], self._installed.get("programs", {}).get(name)
        delivered, is_new = files.pop(config.name, None), not config.exists()
        if is_new and (earlier is not None or delivered is None):
            raise ConfigError(f"{config} is missing: mount its disk, or put the program's folder there")
        self._plan_folder(home)
        for path, content in files.items():
            if not (home / path).exists():
                if prefix + path not in self._installed.get("sha256", ()):
                    self._additions.add("create", home / path, partial(self._write, home / path, content))
            elif (home / path).read_bytes() != content:
                if path == "genesis.cbor":
                    raise ConfigError(f"{home} belongs to another ledger, such as a rehearsal: move it away")
                self._additions.warnings.append(f"{home / path} differs from the folder's, and is kept")
        if is_new:
            self._plan_first_start(name, home)
        before = (delivered or b"") if is_new else config.read_bytes()
        values = values_of(before, config)
        wanted = self._wanted(config, values, program, earlier or {})
        after = merged_file(before, wanted, values, config)
        if after == before and not is_new:
            return False
        self._additions.add("check", config, partial(check_file, config, after, config))
        if not is_new:
            previous = config.with_name(f"{config.name}.previous")
            self._updates.add("save", previous, partial(self._write, previous, before, replace=True))
        self._updates.add("create" if is_new else "update", config, partial(self._write, config, after, replace=True))
        return True

    def _wanted(
        self, config: Path, values: dict[str, Any], program: dict[str, Any], earlier: dict[str, Any]
    ) -> dict[str, Any]:
        wanted = deepcopy(values)
        merge(wanted, program["managed"], earlier.get("managed", {}))
        if "routine" in earlier.get("managed", {}) and wanted.get("routine", {}).keys().isdisjoint(ROUTINE_STEPS):
            wanted.pop("routine", None)
        initial = deepcopy(program["initial"])
        if "routine" in values:  # a connector that takes routine steps already has to opt in
            initial.get("routine", {}).pop("cancels_unused_plans", None)
        wanted = with_defaults(wanted, initial)
        expected = (program["initial"] | program["managed"]).get("participant")
        if values.get("participant", expected) != expected:
            raise ConfigError(f"{config} signs as {values['participant']}: give it that `participant` in the file")
        if (origin := values.get("origin") or values.get("log")) not in (None, self._manifest["origin"]):
            raise ConfigError(f"{config} belongs to the ledger {origin}: move its folder away")
        return wanted

    def _plan_first_start(self, name: str, home: Path) -> None:
        marker = self._folder / HOME / name / FIRST_START
        if name.startswith("gateways/"):  # its unit lets it write only there
            self._plan_folder(home / "attachments")
            self._plan_folder(home / RECORDS)
        elif marker.exists():
            if not (home / FIRST_START).exists():
                self._additions.add(
                    "create", home / FIRST_START, partial(self._write, home / FIRST_START, marker.read_bytes())
                )
            self._additions.add("remove", str(marker), marker.unlink)
        elif name.startswith("validators/") and not any((home / "data").glob("*")):
            raise ConfigError(f"{home} has no data, but this validator has run before: see docs/guides/repair.md")

    def _plan_folder(self, folder: Path) -> None:
        if not folder.exists():
            self._additions.add("create", folder, partial(self._make_folder, folder))
        elif self._host.belongs_to_root(folder):  # a disk that was mounted for it
            self._additions.add("chown", folder, partial(self._host.hand_over, folder))

    def _make_folder(self, folder: Path) -> None:
        folder.mkdir(PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
        self._host.hand_over(folder)

    def _write(self, path: Path, content: bytes, *, replace: bool = False) -> None:
        write_file(path, content, replace=replace)
        self._host.hand_over(path)
        if self._host.belongs_to_root(path.parent):
            self._host.hand_over(path.parent)


def _link(link: Path, target: Path) -> None:
    draft = link.with_name(f"{link.name}.new")
    draft.unlink(missing_ok=True)
    draft.symlink_to(target)
    draft.replace(link)

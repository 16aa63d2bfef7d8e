"""Brings one machine in line with its folder.

## On a machine

A machine's `install.sh` first verifies its folder, installs the bundle as `/opt/comity-HASH`, creates the user
`comity`, and has each program check its settings. Only then does it stop the services that change, point `/opt/comity`
at the new program, and start them. It fails unless they stay up for ten seconds. Earlier programs stay in `/opt` until
you remove them.

A file on the machine can differ from the one in the folder that you bring. `install.sh` decides by this table for each
setting, and for each other file that is not data:

| changed since the last installation | what happens |
| --- | --- |
| only in the folder | It is installed, and its program restarts. |
| only on the machine | It stays, with a warning. `--replace FILE` takes the folder's. |
| in both | The script stops, and changes nothing. Choose with `--replace FILE` or `--keep FILE`. |

- Both options also take a directory. A replaced file stays beside the new one, with `.previous` in its name.
- A machine's folder that was made from an outdated copy of the authority's folder is refused, unless you pass
  `--go-back`.
- A file that is no longer in the folder stays on the machine, because it might be a key's only copy.
- `/etc/comity/installed.toml` records what was installed. The script refuses the folder of another machine or ledger,
  and a program whose folder has vanished, as when its disk is not mounted.
- The script makes the user `comity` the owner of any backups that it cannot write.
- A lane that is installed beside [a replaced gateway](docs/guides/repair.md#when-a-gateway-is-lost) starts with a stop
  for all trucks.
"""

import hashlib
import os
import pwd
import re
import shlex
import subprocess
import time
from collections.abc import Iterable
from copy import deepcopy
from functools import partial
from itertools import product
from pathlib import Path
from typing import Any

import tomlkit

from comity._api.bridge.lane.core.holds import EVERY_TRUCK
from comity._api.bridge.lane.shell.stops import Stops
from comity._api.connect.config import ROUTINE_STEPS
from comity._api.runtime.store_record import RECORDS, StoreRecord, is_store
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE, PUBLIC_FILE_MODE
from comity._ledger.paths import exists, is_dir, is_symlink, matching, read_if_present
from comity._nodes.config import ConfigError
from comity._nodes.setup.installation.changes import Changes, backup_path, write_file
from comity._nodes.setup.installation.machine_folders import FIRST_START, HOME, MANIFEST
from comity._nodes.setup.installation.programs import ROUTINE_SECRET
from comity._nodes.setup.installation.reconcile import Reconciler
from comity._nodes.setup.installation.settings import (
    changed_settings,
    check_file,
    merged_file,
    values_of,
    with_defaults,
)

_USER = "comity"
_WATCH_S = 10
_RECORD = "etc/comity/installed.toml"
_STOP_REASON = "The site is being restored, and the latest holds have not been repeated yet"


class Host:
    """The machine's file system, users and service manager."""

    root = Path("/")

    def run(self, *command: str) -> None:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise OSError(f"{' '.join(command)} failed: {done.stderr.strip()}")

    def unit_is(self, state: str, unit: str) -> bool:
        return subprocess.run(["systemctl", f"is-{state}", unit], capture_output=True, check=False).returncode == 0

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def has_user(self) -> bool:
        try:
            return bool(pwd.getpwnam(_USER))
        except KeyError:
            return False

    def belongs_to_root(self, path: Path) -> bool:
        return path.stat().st_uid == 0

    def user_can_write(self, path: Path) -> bool:
        """Ask as the user itself, because a network disk may show another owner and still let it write."""
        if not self.has_user():
            return False
        user = pwd.getpwnam(_USER)
        if os.geteuid() != 0:  # only root can act as another user
            return path.stat().st_uid == user.pw_uid
        done = subprocess.run(
            ["test", "-w", path],
            user=user.pw_uid,
            group=user.pw_gid,
            extra_groups=os.getgrouplist(_USER, user.pw_gid),
            check=False,
        )
        return done.returncode == 0

    def hand_over(self, path: Path) -> None:
        user = pwd.getpwnam(_USER)
        os.lchown(path, user.pw_uid, user.pw_gid)


class MachinePlanner:
    """`program` is the installation at which /opt/comity is to point. Raises ConfigError and OSError."""

    def __init__(
        self, folder: Path, program: Path | None, host: Host, reconciler: Reconciler, *, go_back: bool
    ) -> None:
        self._reconciler = reconciler
        self._folder, self._program, self._host = folder, program, host
        self._manifest = values_of((folder / MANIFEST).read_bytes(), folder / MANIFEST)
        record = host.root / _RECORD
        self._installed = values_of(read_if_present(record) or b"", record)
        if "sha256" not in self._manifest:
            raise ConfigError(f"{folder / MANIFEST}: is incomplete: copy the folder again")
        for key in ("machine", "origin"):
            if (found := self._installed.get(key, self._manifest[key])) != self._manifest[key]:
                raise ConfigError(f"this folder is for the {key} {self._manifest[key]}, but {record} says {found}")
        revisions = self._installed.get("revisions", [])
        if self._manifest.get("revisions", [])[: len(revisions)] != revisions and not go_back:
            raise ConfigError(
                "this folder does not follow the one that is installed, so it may undo somebody's changes. "
                "Apply in the newest copy of the authority's folder, or pass --go-back"
            )
        self._files = {name: (folder / name).read_bytes() for name in self._manifest["sha256"]}
        for name, content in self._files.items():
            if hashlib.sha256(content).hexdigest() != self._manifest["sha256"][name]:
                raise ConfigError(f"{folder / name}: has changed since comity install apply: copy the folder again")
        for path in (*reconciler.replace, *reconciler.keep):
            if path.resolve().is_relative_to(folder.resolve()):  # install.sh runs in there
                raise ConfigError(f"{path}: is in the carried folder: give the full path of the installed file")
            if not exists(path) and path not in [host.root / name for name in self._files]:
                raise ConfigError(f"{path}: is neither on this machine nor in the folder")
        self._awaiting_restore: list[str] = []
        self._replaces_gateway = False
        self._new_lanes: dict[Path, Path] = {}  # the data folder for each file of settings
        # The first disturb no running program. The others wait until it has stopped.
        self._additions, self._updates = Changes(host.root), Changes(host.root)

    def plan(self) -> Changes:
        host, changes, programs = self._host, self._additions, self._manifest["programs"]
        if programs and not host.has_user():
            options = "--system", "--user-group", "--home-dir", f"/{HOME}", "--shell", "/usr/sbin/nologin"
            changes.add("create", f"user {_USER}", partial(host.run, "useradd", *options, _USER))
        updated = {name for name in self._files if name.startswith("etc/") and self._plan_file(name)}
        is_switched = self._plan_switch()
        restarted = [
            program["units"][0]
            for name, program in programs.items()
            if self._plan_program(name, program) or is_switched or updated.intersection(program["system_files"])
        ]
        self._reconciler.check()
        changes.warnings += self._reconciler.warnings
        units = [unit for program in programs.values() for unit in program["units"]]
        if any(each.endswith(".timer") for each in units):
            self._plan_backups(programs)
        if self._awaiting_restore or self._replaces_gateway:
            self._plan_lane_stops()
        for unit in reversed(restarted):
            if host.unit_is("active", unit):
                changes.add("stop", unit, partial(host.run, "systemctl", "stop", unit))
        changes.steps += self._updates.steps
        known = sorted({*self._installed.get("units", ()), *units})
        record = self._manifest | {"units": known, "programs": self._installed.get("programs", {}) | programs}
        record["sha256"] = self._installed.get("sha256", {}) | self._manifest["sha256"]
        changes.write(host.root / _RECORD, tomlkit.dumps(record, sort_keys=True).encode())
        self._plan_starts([unit for unit in units if unit not in self._awaiting_restore], restarted)
        for unit in known:
            if unit not in units and host.unit_is("enabled", unit):
                changes.warnings.append(f"{unit} is not in the file. To end it: systemctl disable --now {unit}")
        return changes

    def _plan_starts(self, units: list[str], restarted: list[str]) -> None:
        host, changes, due = self._host, self._additions, []
        for unit in units:
            if unit.startswith("comity-validator@") and unit not in restarted and host.unit_is("failed", unit):
                changes.failures.append(f"{unit} has failed, and is not started: read journalctl -u {unit}")
            elif unit in restarted or not (host.unit_is("enabled", unit) and host.unit_is("active", unit)):
                due.append(unit)
        if due:
            changes.add("reload", "systemd", partial(host.run, "systemctl", "daemon-reload"))
            changes.next = "Check with comity status. Once the network runs, let it be ready before the next machine."
        for unit in due:
            changes.add("start", unit, partial(host.run, "systemctl", "enable", "--now", unit))
        if due:
            changes.add("watch", f"the started services for {_WATCH_S} s", partial(self._watch, due))

    def _watch(self, units: list[str]) -> None:
        for _ in range(_WATCH_S):
            self._host.sleep(1)
            if stopped := [unit for unit in units if not self._host.unit_is("active", unit)]:
                self._additions.failures += [f"{unit} did not stay up: read journalctl -u {unit}" for unit in stopped]
                return

    def _plan_switch(self) -> bool:
        link = self._host.root / "opt/comity"
        if self._program is None or link.resolve() == self._program.resolve():
            return False
        if is_dir(link) and not is_symlink(link):
            aside = link.with_name("comity.previous")
            if exists(aside):
                raise ConfigError(f"{aside} is in the way of the present {link}: move it away")
            self._updates.add("move", f"{link} to {aside}", partial(link.rename, aside))
        self._updates.add("link", f"{link} to {self._program}", partial(_link, link, self._program))
        return True

    def _plan_file(self, name: str) -> bool:
        """Return whether the file is written."""
        path = self._host.root / name
        before = read_if_present(path)
        local = None if before is None else hashlib.sha256(before).hexdigest()
        source = self._manifest["sha256"][name]
        base = self._installed.get("sha256", {}).get(name)
        if path.name == "genesis.cbor" and local not in (None, source):
            raise ConfigError(f"{path.parent} belongs to another ledger, such as a rehearsal: move it away")
        # A unit is needed in any case, also after an adoption or on new hardware.
        is_needed_unit = name.startswith("etc/systemd/") and None in (base, local)
        if is_needed_unit or (local is None and base != source):
            base = local
        if not self._reconciler.takes_source(path, base, source, local):
            return False
        write = partial(write_file, mode=PUBLIC_FILE_MODE) if name.startswith("etc/") else self._write
        if before is None:
            self._additions.add("create", path, partial(write, path, self._files[name]))
        else:
            saved = backup_path(path, before)
            self._updates.add("save", saved, partial(write, saved, before, replace=True))
            self._updates.add("update", path, partial(write, path, self._files[name], replace=True))
        return True

    def _plan_program(self, name: str, program: dict[str, Any]) -> bool:
        """Return whether any of its files changes."""
        prefix = f"{HOME}/{name}/"
        config_name = prefix + program["config"]
        config = self._host.root / config_name
        earlier = self._installed.get("programs", {}).get(name, {})
        is_new = not exists(config)
        if is_new and (earlier or config_name not in self._files):
            raise ConfigError(f"{config} is missing: mount its disk, or put the program's folder there")
        self._plan_folder(config.parent)
        names = [path for path in self._files if path.startswith(prefix) and path != config_name]
        written = [self._plan_file(path) for path in names if not self._is_adopted_secret(path, program)]
        before = self._files[config_name] if is_new else config.read_bytes()
        values = values_of(before, config)
        is_edited = hashlib.sha256(before).hexdigest() != self._installed.get("sha256", {}).get(config_name)
        wanted = self._wanted(config, values, program, earlier, is_edited=is_edited)
        if name.startswith("gateways/"):
            self._plan_store(name, config, wanted["attachments"], program["units"])
        elif name.startswith("validators/") and is_new:
            self._plan_first_start(name, config.parent)
        elif name.startswith("lanes/") and is_new:
            self._new_lanes[config] = config.parent / wanted["data"]
        if "data" in wanted and (is_new or wanted["data"] != values.get("data")):
            self._check_writable(name, program["units"][0], str(wanted["data"]))
        after = merged_file(before, wanted, values, config)
        if after == before and not is_new:
            return any(written)
        self._additions.add("check", config, partial(check_file, config, after, config))
        if not is_new:
            previous = config.with_name(f"{config.name}.previous")
            self._updates.add("save", previous, partial(self._write, previous, before, replace=True))
            self._updates.note("set", f"{name}: {changed_settings(values, wanted)}")
        self._updates.add("create" if is_new else "update", config, partial(self._write, config, after, replace=True))
        return True

    def _check_writable(self, name: str, unit: str, data: str) -> None:
        """Refuse a new data folder to which the program's unit does not let it write."""
        home = Path("/", HOME, name)
        folder = Path(os.path.normpath(home / data))
        units = self._host.root / "etc/systemd/system"
        template = unit.replace(f"@{home.name}.", "@.")
        allowed = [str(home)]
        for pattern in (unit, template, f"{unit}.d/*.conf", f"{template}.d/*.conf"):
            for path in matching(units, pattern):
                for line in re.findall(r"^\s*(?:ReadWrite|Bind)Paths\s*=(.*)", path.read_text(), re.MULTILINE):
                    allowed += (word.lstrip("-+") for word in shlex.split(line.replace("%i", home.name)))
        if not any(map(folder.is_relative_to, allowed)):
            raise ConfigError(
                f"{name}: {unit} may not write to {folder}: mount that disk at {home}/data instead, or add the folder "
                f"as BindPaths= and ReadWritePaths= under [Service] in {units}/{unit}.d/data.conf"
            )

    def _is_adopted_secret(self, name: str, program: dict[str, Any]) -> bool:
        """An adopted connector keeps its own secret. `apply` makes one only in case it has none."""
        path = self._host.root / name
        is_unchanged = self._installed.get("sha256", {}).get(name) in (None, self._manifest["sha256"][name])
        return path.name == ROUTINE_SECRET and "settings" not in program and is_unchanged and exists(path)

    def _wanted(
        self, config: Path, values: dict[str, Any], program: dict[str, Any], earlier: dict[str, Any], *, is_edited: bool
    ) -> dict[str, Any]:
        wanted = self._reconciler.settings(config, values, program, earlier, is_edited=is_edited)
        if "routine" in earlier.get("managed", {}) and wanted.get("routine", {}).keys().isdisjoint(ROUTINE_STEPS):
            wanted.pop("routine", None)
        initial = deepcopy(program["initial"])
        if "routine" in values:  # a connector that takes routine steps already has to opt in
            initial.get("routine", {}).pop("cancels_unused_plans", None)
        wanted = with_defaults(wanted, initial)
        expected = (program["initial"] | program.get("settings", program["managed"])).get("participant")
        if (wanted if earlier else values).get("participant", expected) != expected:
            raise ConfigError(f"{config} signs as {values['participant']}: give it that `participant` in the file")
        if (origin := values.get("origin") or values.get("log")) not in (None, self._manifest["origin"]):
            raise ConfigError(f"{config} belongs to the ledger {origin}: move its folder away")
        return wanted

    def _plan_store(self, name: str, config: Path, attachments: dict[str, Any], units: list[str]) -> None:
        """Keep a gateway that has run from starting without its files and legal holds."""
        home = config.parent
        marker = self._folder / HOME / name / FIRST_START
        record = StoreRecord.beside(config)
        has_run_elsewhere = not (exists(config) or exists(marker) or exists(record.path))
        if not exists(config):  # its unit lets it write only there
            self._plan_folder(home / "attachments")
            self._plan_folder(home / RECORDS)
            if exists(marker):
                self._updates.add("remove", str(marker), marker.unlink)
        if has_run_elsewhere:  # an empty record says that there was a store, so the gateway itself refuses too
            self._replaces_gateway = True
            self._additions.add("create", record.path, partial(self._write, record.path, b""))
        store = home / attachments.get("directory", "attachments")
        if "database" not in attachments and (has_run_elsewhere or record.is_emptied()) and not is_store(store):
            self._awaiting_restore += units
            self._additions.failures.append(
                f"{home.name} has run before, and is not started without its files and legal holds. "
                f"Run comity backup restore BACKUP --config {config}, or without a backup "
                f"comity backup confirm --accept-store --config {config}. Then run install.sh again"
            )

    def _plan_lane_stops(self) -> None:
        """Keep new lanes shut: their alarms and stops were lost with the old machine, and perhaps the latest holds."""
        for config, data in self._new_lanes.items():
            self._additions.add("shut", f"lane {config.parent.name}", partial(self._stop_all_trucks, data))
            self._additions.warnings.append(
                f"lane {config.parent.name} stops all trucks. Once officers have repeated the holds since the backup: "
                f"comity bridge lift all {config}"
            )

    def _stop_all_trucks(self, data: Path) -> None:
        self._make_folder(data)
        stops = Stops(data)
        self._make_folder(stops.folder)
        stops.add(EVERY_TRUCK, _STOP_REASON)

    def _plan_backups(self, programs: Iterable[str]) -> None:
        host = self._host
        folder = host.root / "var/backups/comity"
        if not exists(folder):
            self._plan_folder(folder)
        elif not host.user_can_write(folder):
            self._additions.add("chown", folder, partial(host.hand_over, folder))
        # The disk may hold other things too, which keep their owners.
        for name, kind in product(programs, ("archive", "archive.states", "attachments")):
            backup = folder / f"{Path(name).name}-{kind}"
            if exists(backup) and not host.user_can_write(backup):
                self._additions.add("chown", backup, partial(host.run, "chown", "-hR", f"{_USER}:", str(backup)))

    def _plan_first_start(self, name: str, home: Path) -> None:
        marker = self._folder / HOME / name / FIRST_START
        if exists(marker):
            if not exists(home / FIRST_START):
                self._additions.add(
                    "create", home / FIRST_START, partial(self._write, home / FIRST_START, marker.read_bytes())
                )
            self._additions.add("remove", str(marker), marker.unlink)
        elif not any(matching(home / "data")):
            raise ConfigError(
                f"{home} has no data, but this validator has run before: mount its disk. If that is lost, delete the "
                "validator from the installation's file, and apply again (docs/guides/repair.md#when-a-site-is-lost)"
            )

    def _plan_folder(self, folder: Path) -> None:
        if not exists(folder):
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

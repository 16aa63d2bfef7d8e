"""Compares an authority's folder and the ledger with the installation's file.

## Plan and apply

`comity install plan` shows what `comity install apply` would do. That depends on how far the installation is:

| when | it |
| --- | --- |
| no folder exists, and no gateway answers | creates the authority's keys and its part, as `comity network part` does |
| both sides have agreed | creates missing keys, and writes `machines/NAME` for each machine, and `contexts` |
| a gateway answers | also signs missing enrolments and each lane's steps, and publishes a first envelope key |

`apply` never deletes data, and never changes anybody's roles or keys on the ledger. It warns if your file gives other
roles or keys than the ledger, or omits a participant or a validator that is still on the ledger.

Neither command connects to your machines. `apply` only rewrites their folders under `machines`. It keeps a replaced key
in `replaced`, and the file's earlier content in `applied.toml`.

A machine with a lane or a connector gets this release only once the ledger has
[the contract versions that they need](docs/guides/upgrade.md#contract-versions). Until then its folder is left as it
is, and both commands exit with 3. If no gateway can report those versions, only machines with a validator or a gateway
get the new release, because it might repair them.

Every node gets your CA from `authorities/AUTHORITY/ca.pem`, and `apply` refuses a TLS certificate that no CA in that
file has issued. It checks a gateway's certificate for HTTPS against `gateway_ca`, unless that gateway has a `url`, or
keeps the certificate outside its folder.

A node that has lost its data must not start as if it were new: a validator could vote twice, and a gateway would forget
its legal holds. So a node starts without data only if it has the file `data/first-start`, which works once. `apply`
removes that file from your authority's folder when it sees the node run. Delete any older copy of that folder, because
it still has the file.
"""

import hashlib
import os
import shutil
import tarfile
from functools import partial
from pathlib import Path
from typing import Any

import tomlkit

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.protocol.required_versions import missing_versions, refusal_text
from comity._api.runtime.shell_commands import command
from comity._api.runtime.store_record import RECORDS
from comity._contracts.catalogue import MANDATORY_CONTRACTS
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.release_history import current_release
from comity._ledger.paths import exists, is_dir, is_vacant, matching, read_if_present
from comity._ledger.tlog.entry import Genesis, parse_entry
from comity._nodes.config import ConfigError
from comity._nodes.config.installation import LANE_LISTENERS, Installation, Program
from comity._nodes.contexts import Context, ContextFolder
from comity._nodes.setup.installation import certificate_trust, delivered, gateways, machine_folders, programs
from comity._nodes.setup.installation.changes import Changes, files_in
from comity._nodes.setup.installation.enrolments import REASON, Draft, Enrolment, LedgerView
from comity._nodes.setup.installation.history import ADOPTED, HISTORY, NEW_INSTALLATION, OPENS_BY_DEFAULT, History
from comity._nodes.setup.installation.machine_folders import BUNDLE, FIRST_START, HOME, MANIFEST
from comity._nodes.setup.installation.settings import (
    changed_settings,
    check_files,
    merge,
    merged_file,
    values_of,
    with_defaults,
)
from comity._nodes.setup.provisioning.document_exchange import ENVELOPE_KEY, envelope_key_files, parse_sources
from comity._nodes.setup.provisioning.founding import has_other_gateways, make_part
from comity._nodes.setup.provisioning.rehearsal_network import check_authority, load_network

_ROLES = {"gateways": "auditor", "lanes": "terminal", "connectors": "customs.system"}
_NOT_CARRIED = ("data", "attachments", RECORDS)


def _check_gateways(site: Installation) -> None:
    if faults := [f"{site.path}: {fault}" for fault in gateways.unsafe_settings(site)]:
        raise ConfigError("\n".join(faults))


def _new_envelope_key(site: Installation, changes: Changes) -> EnvelopePrivateKey:
    key = EnvelopePrivateKey.generate()
    for path, content in envelope_key_files(site.keys, key).items():
        changes.write(path, content)
    return key


def plan_founding(site: Installation) -> Changes:
    check_authority(site.authority, site.country)
    _check_gateways(site)
    changes, part = Changes(site.folder.parent), site.folder / f"{site.authority}.part"
    validators = sorted(site.of_kind("validators"), key=lambda each: each.name)
    names = [f"{site.authority}-{number + 1}" for number in range(len(validators))]
    if [each.name for each in validators] != names:
        raise ConfigError(f"{site.path}: validators: at the founding, expected the names {', '.join(names)}")
    addresses = [each.address for each in validators]
    if is_vacant(site.folder):
        create = partial(
            make_part,
            site.folder,
            name=site.authority,
            country=site.country,
            validators=addresses,
            gateways=(),
            gateway_urls=site.urls,
        )
        changes.add("create", part, create)
        _new_envelope_key(site, changes)
        changes.write(site.folder / OPENS_BY_DEFAULT, b"")
    elif [each.peer_address for each in load_network(site.folder).validators] != addresses:
        raise ConfigError(f"{part} has other validators than the file: move its folder away, and send the new part")
    elif site.country not in [each.country for each in load_network(site.folder).authorities]:
        raise ConfigError(f"{part} has another country than the file: move its folder away, and send the new part")
    elif has_other_gateways(site.folder, site.urls):
        raise ConfigError(f"{part} has other gateways than the file: move its folder away, and send the new part")
    changes.write(site.folder / NEW_INSTALLATION, b"")
    agree = command("network", "agree", os.path.relpath(site.folder), "TERMS", "PART")
    changes.next = (
        f"Send {os.path.relpath(part)} to the other side. "
        f"With the terms and their part, telephone them, and run {agree}. Then apply again."
    )
    return changes


class Planner:
    """Plans for a network that is founded. Without `ledger`, it plans only files. It writes nothing itself."""

    def __init__(self, site: Installation, ledger: LedgerView | None) -> None:
        self._site, self._ledger = site, ledger
        self._network = load_network(site.folder)
        if (site.authority, site.country) not in [(each.name, each.country) for each in self._network.authorities]:
            raise ConfigError(f"{site.folder}: is not the folder of {site.authority} in {site.country}")
        self._changes = Changes(site.folder.parent)
        self._enrolments: dict[str, Enrolment] = {}
        self._history = History.load(site.folder)
        self._unstarted: list[str] = []
        self._peers: set[str] = set()

    def plan(self) -> Changes:
        site, changes = self._site, self._changes
        _check_gateways(site)
        bundle_sha256 = _checked_bundle(site.bundle) if site.bundle else ""
        changed = [name for name in site.machines if self._plan_machine(name, bundle_sha256)]
        for folder in matching(site.folder / "machines"):
            if folder.name not in site.machines:
                changes.warnings.append(f"{folder} is of no machine in the file: stop its services, and remove it")
        changes.warnings += delivered.leftovers(site)
        for name, other in site.participants.items():
            self._want(Enrolment(name, other.roles, other.public_key.read_bytes(), other.post, list(other.steps)))
        self._check_new_terminals()
        for name in sorted(site.peers.keys() - self._peers):
            raise ConfigError(f"{site.path}: peers.{name}: no validator.toml in {site.folder} has such a peer")
        _check_sources(site)
        self._plan_history()
        self._plan_contexts()
        if self._ledger is not None:
            self._plan_statements(self._ledger)
        if changed:
            where = os.path.relpath(site.folder / "machines")
            changes.next = (
                f"Carry these folders of {where} to their machines, "
                f"and run install.sh there, one at a time: {', '.join(changed)}."
            )
        if self._ledger is None:
            changes.next = f"{changes.next} Apply again when the nodes of both sides run.".lstrip()
        elif self._unstarted:
            changes.next = f"{changes.next} Apply again once these run: {', '.join(self._unstarted)}.".lstrip()
        return changes

    def concerns(self) -> list[str]:
        """Return the plan's warnings, and what the file has yet to say about its terminals."""
        warnings = self.plan().warnings
        corridor = corridor_of(_read_genesis(self._site).parameters)
        questions = (each.open_question(self._site.authority, corridor) for each in self._enrolments.values())
        return [*warnings, *filter(None, questions)]

    def _plan_history(self) -> None:
        history = self._history
        changes = self._changes
        for program in self._site.programs:
            address = str(program.address)
            if (before := history.addresses.get(program.name, address)) != address:
                _refuse_old_listeners(program, before)
                changes.note("move", f"{program.name} from {before} to {address}")
                if key := {"validators": "peers", "gateways": "copy_from"}.get(program.kind):
                    changes.warnings.append(f"tell the other side the new address of {program.name}, for their `{key}`")
            history.addresses[program.name] = address
        history.participants = sorted({*history.participants, *self._enrolments})
        changes.write(self._site.folder / HISTORY, history.encode())
        if self._ledger is not None:
            departed = [name for name in history.participants if name not in self._enrolments]
            changes.warnings += self._ledger.leftovers(self._site, departed)
            # This run enrols them, so their conditions are about to end.
            new = {name for name in self._enrolments if self._ledger.record(name) is None}
            changes.warnings += [
                f"{condition.subject} cannot sign: {condition.cause}"
                for condition in self._ledger.conditions
                if condition.code in ("cannot_sign", "lane_offline") and condition.subject not in new
            ]

    def _plan_machine(self, name: str, bundle_sha256: str) -> bool:
        """Return whether the folder must be carried over again."""
        site, changes = self._site, self._changes
        files = machine_folders.monitoring_files(site) if name == site.monitoring else {}
        folder = site.folder / "machines" / name
        earlier = _last_manifest(folder)
        manifest: dict[str, Any] = {
            "machine": f"{site.authority}/{name}",
            "origin": self._network.origin,
            "programs": {},
        }
        for program in (each for each in site.programs if each.machine == name):
            initial, managed = programs.settings_of(site, program, self._network.origin)
            own, settings = self._program_files(program, initial, managed)
            system = machine_folders.system_files(site, program)
            files |= system | {f"{HOME}/{program.folder}/{path}": content for path, content in own.items()}
            manifest["programs"][program.folder] = {
                "config": f"{program.stem}.toml",
                "units": machine_folders.units_of(site, program),
                "system_files": list(system),
                "initial": initial,
                "managed": managed,
            }
            if f"{program.stem}.toml" in own:
                manifest["programs"][program.folder]["settings"] = settings
            before = earlier.get("programs", {}).get(program.folder, {}).get("settings", settings)
            if names := changed_settings(before, settings):
                changes.note("set", f"{program.folder}: {names}")
        if obstacle := self._senders_obstacle(name, bundle_sha256):
            changes.failures.append(f"{folder} is left as it is, because it has a lane or a connector, and {obstacle}")
            return False
        manifest["sha256"] = {
            path: hashlib.sha256(files[path]).hexdigest() for path in sorted(files) if not path.endswith(FIRST_START)
        }
        manifest["revisions"] = self._history.add_revision(name, [manifest, bundle_sha256])
        files |= {
            MANIFEST: tomlkit.dumps(manifest).encode(),
            "install.sh": machine_folders.install_script(bundle_sha256),
        }
        written = [changes.write(folder / path, files[path]) for path in sorted(files)]
        present = files_in(folder)
        if site.bundle and (present.pop(BUNDLE, None) is None or _sha256(folder / BUNDLE) != bundle_sha256):
            changes.add("copy", folder / BUNDLE, partial(shutil.copyfile, site.bundle, folder / BUNDLE))
        for path in sorted(present.keys() - files.keys()):
            if delivered.is_last_copy(site, path, present[path]):
                changes.warnings.append(f"{present[path]} is a key that this machine does not need: move it away")
            elif path.endswith((FIRST_START, ".key")) or path in earlier.get("sha256", ()) or path == BUNDLE:
                changes.add("remove", present[path], present[path].unlink)
        return any(written)

    def _senders_obstacle(self, machine: str, bundle_sha256: str) -> str:
        """Return why this release would stop a machine's lanes or connectors, or an empty string."""
        site = self._site
        kinds = {each.kind for each in site.programs if each.machine == machine}
        if kinds.isdisjoint(("lanes", "connectors")):
            return ""
        if self._ledger is not None:
            return refusal_text(self._ledger.contracts)
        # No version is ever deactivated, so the genesis record may show that the ledger has them.
        founded_with = dict.fromkeys(MANDATORY_CONTRACTS, 1) | _read_genesis(site).contracts
        bundle = site.folder / "machines" / machine / BUNDLE
        is_upgrade = bool(bundle_sha256) and not (exists(bundle) and _sha256(bundle) == bundle_sha256)
        # If the machine has a node, this release may be the repair without which no gateway becomes ready.
        has_node = not kinds.isdisjoint(("validators", "gateways"))
        if is_upgrade and missing_versions(founded_with) and not has_node:
            return "only a gateway can tell whether the ledger has the contract versions for this release"
        return ""

    def _program_files(
        self, program: Program, initial: dict[str, Any], managed: dict[str, Any]
    ) -> tuple[dict[str, bytes], dict[str, Any]]:
        """Return a program's files, and its settings without the initial ones."""
        site, config = self._site, f"{program.stem}.toml"
        home = site.folder / program.folder
        files = _carried_files(home)
        self._changes.warnings += programs.check_identity(program, home, site.authority)
        delivered.keep_replaced_keys(site, program, files, self._changes)
        new = programs.new_secrets(program)
        if program.kind == "gateways":
            self._plan_envelope_key(program, files)
        is_new_gateway = program.kind == "gateways" and all(
            each.name != program.name for each in self._network.gateways
        )
        settings = with_defaults(values_of(files.get(config, b""), home / config), initial)
        merge(settings, managed, {})
        is_adopted = False
        if signer := programs.signer_of(program, settings):
            participant, key, is_used = signer
            if key not in files and f"{key}.pub" not in files:
                is_adopted = self._is_adopted(participant, home)
                new |= programs.new_key_files(key) if is_used and not is_adopted else {}
            elif is_used and key not in files:
                self._changes.warnings.append(
                    f"{home / key} is missing: {program.name} starts only where it has that key"
                )
            elif is_used and exists(home / ADOPTED):
                # The machine's own file may name another key, which would leave the new one unused.
                is_adopted = True
                merge(managed, programs.key_setting(program), {})
        if is_new_gateway and config not in files and not is_adopted:
            new |= programs.new_gateway_files(site, program, self._network.origin)
        written = {name: content for name, content in new.items() if name not in files}
        if config in files or config in new:
            written |= certificate_trust.ca_copy(site, program, self._changes)
        for name in sorted(written):
            self._changes.write(home / name, written[name])
        files |= written
        self._changes.warnings += certificate_trust.check_certificates(site, program, settings)
        if program.kind == "validators":
            files |= self._first_start(program, home)
        else:
            files[programs.TRUST_FILE] = site.trust.read_bytes()
            if site.gateway_ca:
                files[programs.GATEWAY_CA] = site.gateway_ca.read_bytes()
        if program.kind == "gateways":
            files |= gateways.partner_ca_files(site, settings)
        if program.kind == "gateways" and config in files:
            files |= self._first_gateway_start(program)
            programs.check_certificate(program, files)
        source = programs.source_settings(site, values_of(files.get(config, b""), home / config), managed)
        # Of an adopted program, only its machine has the whole file. That machine checks the settings.
        if config in files or not (is_adopted or program.kind in ("validators", "gateways")):
            files[config] = merged_file(files.get(config, b""), with_defaults(source, initial), {}, home / config)
            check_files(config, files, f"{site.path}: {program.kind}.{program.name}")
            self._changes.warnings += certificate_trust.check_named_cas(site, program, source, files)
            self._peers.update(peer["name"] for peer in source.get("peers", ()))
        if signer:
            steps = list(settings.get("signs", ())) if program.kind == "lanes" else []
            steps += ["control"] if program.is_customs_lane else []
            public = programs.public_key(files, key) if is_used else files.get(f"{key}.pub")
            earlier_keys = delivered.public_keys(site, program, key)
            self._want(Enrolment(participant, (_ROLES[program.kind],), public, program.post, steps, earlier_keys))
        return files, source

    def _plan_envelope_key(self, gateway: Program, files: dict[str, bytes]) -> None:
        """Put the authority's envelope key among a gateway's files, or take it away."""
        site, changes = self._site, self._changes
        original, copy = site.keys / ENVELOPE_KEY, site.folder / gateway.folder / ENVELOPE_KEY
        if site.gateways_open_sealed_data is False:
            for name, content in [*files.items()]:
                if (public := delivered.envelope_key_in(content)) is None:
                    continue
                path = copy.parent / name
                if not delivered.keeps_envelope_key(site, public):
                    advice = f"copy it to {site.keys}, under a new name"
                    raise ConfigError(f"{path} may be the last copy of that key: {advice}")
                del files[name]
                changes.add("remove", path, path.unlink)
                changes.warnings.append(f"delete {name} on the machine of {gateway.name} and in its backups too")
        elif ENVELOPE_KEY not in files and gateways.opens_sealed_data(site):
            if gateways.names_envelope_keys(site, gateway):
                return
            if (key := read_if_present(original)) is None:
                raise ConfigError(
                    f"{original} is missing: put your envelope key there, or set gateways_open_sealed_data = false"
                )
            files[ENVELOPE_KEY] = key
            changes.write(copy, key)

    def _is_adopted(self, participant: str, home: Path) -> bool:
        """Whether a program has its key elsewhere. The answer is kept, for plans during an outage."""
        marker = home / ADOPTED
        if self._ledger is None:
            return exists(marker)
        if is_enrolled := self._ledger.record(participant) is not None:
            self._changes.write(marker, b"")
        return is_enrolled

    def _first_start(self, validator: Program, home: Path) -> dict[str, bytes]:
        marker = home / FIRST_START
        if self._ledger is not None:
            member = self._ledger.members.get(validator.name)
            if member is None:
                self._changes.warnings.append(f"{validator.name} is no member: see comity membership")
            elif member["reachable"] and exists(marker):
                self._changes.add("remove", marker, partial(marker.unlink, missing_ok=True))
                return {}
        if exists(marker) and delivered.has_used_first_start(self._site, validator):
            self._changes.add("remove", marker, partial(marker.unlink, missing_ok=True))
            return {}
        agreed = [each.peer_address for each in self._network.validators if each.name == validator.name]
        if not exists(marker):
            return {}
        if agreed and agreed != [validator.address]:
            self._changes.warnings.append(
                f"if {validator.name} has ever started at {agreed[0]}, delete {marker}, and apply again"
            )
        self._unstarted.append(validator.name)
        return {FIRST_START: marker.read_bytes()}

    def _first_gateway_start(self, gateway: Program) -> dict[str, bytes]:
        """Let a gateway start with an empty store only at its first place, and only until it is seen to run."""
        given = delivered.first_starts(self._site, gateway)
        address = self._history.addresses.get(gateway.name)
        is_new = not given and address is None
        is_unused = given == {gateway.machine: True} and address in (None, str(gateway.address))
        is_running = self._ledger is not None and gateway.name in self._ledger.running
        if is_running or not (is_new or is_unused):
            return {}
        self._unstarted.append(gateway.name)
        return {FIRST_START: b"This gateway has never run, so it may start with an empty store.\n"}

    def _want(self, enrolment: Enrolment) -> None:
        enrolment.check()
        first = self._enrolments.setdefault(enrolment.id, enrolment)
        if (first.key, first.roles, first.post) != (enrolment.key, enrolment.roles, enrolment.post):
            raise ConfigError(f"{self._site.path}: {enrolment.id} is named twice, with different keys, roles or posts")
        first.delivered_keys |= enrolment.delivered_keys
        first.steps = list(dict.fromkeys([*first.steps, *enrolment.steps]))

    def _check_new_terminals(self) -> None:
        """Refuse what validators would. Without a gateway, only a new installation's terminals are known to be new."""
        ledger = self._ledger
        if ledger is None and not exists(self._site.folder / NEW_INSTALLATION):
            return
        corridor = corridor_of(_read_genesis(self._site).parameters) if ledger is None else ledger.corridor
        for each in self._enrolments.values():
            question = each.open_question(self._site.authority, corridor)
            if question and (ledger is None or ledger.record(each.id) is None):
                raise ConfigError(f"{self._site.path}: {question}")

    def _plan_contexts(self) -> None:
        site, folder = self._site, ContextFolder(self._site.folder / "contexts")
        signers = {"registrar": (site.registrar, site.registrar_key)}
        if (officer := f"{site.authority}/officer") in site.participants:
            signers["officer"] = officer, site.participants[officer].public_key.with_suffix("")
        for role, (participant, key) in signers.items():
            places = str(key), str(site.trust), str(site.gateway_ca or "")
            context = Context(site.context(role), tuple(site.urls), participant, *places)
            if context.name not in folder.names() or folder.load(context.name) != context:
                self._changes.add("save", f"context {context.name}", partial(folder.save, context))
            if role == "registrar" and not folder.current():
                self._changes.add("use", f"context {context.name}", partial(folder.use, context.name))

    def _plan_statements(self, ledger: LedgerView) -> None:
        site, changes = self._site, self._changes
        found = [each for wanted in self._enrolments.values() for each in ledger.compare(wanted)]
        founder, marker = f"{site.authority}/registrar", site.folder / NEW_INSTALLATION
        published = ledger.envelope_keys(site.authority)
        if not published:
            saved = read_if_present(site.keys / ENVELOPE_KEY)
            key = _new_envelope_key(site, changes) if saved is None else EnvelopePrivateKey.from_pem(saved)
            payload = {"authority": site.authority, "key": key.public}
            found.append(Draft("registry.publish_envelope_key", site.registrar, payload))
        for number, public in enumerate(published, start=1):
            if not delivered.has_envelope_key(site, public):
                changes.warnings.append(
                    f"{site.keys} lacks your envelope key {number} of {len(published)}: restore it. If it is destroyed "
                    f"or kept elsewhere, create the empty file {delivered.absent_key_marker(site, public)}. "
                    "Declarants encrypt to your newest key, so publish another if that one is destroyed"
                )
        if exists(marker) and ledger.has_steps:
            found.insert(0, Draft("registry.require_steps", founder, {"reason": REASON}))
        for each in found:
            if isinstance(each, str):
                changes.warnings.append(each)
            else:
                details = ", ".join([*each.payload.get("roles", ()), *each.payload.get("steps", ())])
                details += f"; at {each.payload['post']}" if "post" in each.payload else ""
                what = f"{each.kind} {each.subject}" + (f" ({details})" if details else "")
                changes.add("sign", what, partial(ledger.registrar.submit, *each))
        if exists(marker):
            changes.add("remove", marker, marker.unlink)


def _read_genesis(site: Installation) -> Genesis:
    path = site.folder / "genesis.cbor"
    genesis = parse_entry(path.read_bytes())
    if not isinstance(genesis, Genesis):
        raise ConfigError(f"{path}: is not a genesis record: restore it from the backup")
    return genesis


def _check_sources(site: Installation) -> None:
    genesis = _read_genesis(site)
    for source in parse_sources(site.copy_from or ()):
        if source["authority"] not in [authority.name for authority in genesis.authorities]:
            raise ConfigError(f"{site.path}: copy_from: {source['authority']} is no authority of this network")


def _carried_files(home: Path) -> dict[str, bytes]:
    files = {}
    for entry in matching(home, "[!.]*"):
        if entry.name not in _NOT_CARRIED:
            for path in files_in(entry).values() if is_dir(entry) else [entry]:
                files[path.relative_to(home).as_posix()] = path.read_bytes()
    return files


def _refuse_old_listeners(program: Program, old_address: str) -> None:
    """A lane that has moved could not listen at its old machine's address, and would exit at its start."""
    old_host = old_address.rpartition(":")[0]
    new_host = str(program.address).rpartition(":")[0]
    if program.kind != "lanes" or old_host == new_host:
        return
    for key in LANE_LISTENERS:
        host, _, port = str(program.settings.get(key, "")).rpartition(":")
        if host == old_host:
            raise ConfigError(
                f"lanes.{program.name}.{key}: is the lane's old address: change it to {new_host}:{port}, "
                f"also in whatever sends to it, or to 0.0.0.0:{port} if the machine has both addresses"
            )


def _last_manifest(folder: Path) -> dict[str, Any]:
    """Return what the last run has written. Anything else may be somebody's data."""
    path = folder / MANIFEST
    return values_of(read_if_present(path) or b"", path)


def _sha256(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _checked_bundle(path: Path) -> str:
    """Return its SHA-256. Settings and units are this release's, so the program must be too."""
    try:
        with tarfile.open(path) as bundle:
            is_ours = any(f"/wheels/comity-{current_release()}-" in each for each in bundle.getnames())
    except (tarfile.TarError, EOFError) as error:
        raise ConfigError(f"{path}: is not a whole bundle: `make bundle` writes one") from error
    if not is_ours:
        raise ConfigError(f"{path}: is not a bundle of {current_release()}: run this command from the bundle's release")
    return _sha256(path)

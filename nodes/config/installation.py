"""Reads the file that describes one authority's installation.

## The file

Paths are relative to the file.

| key | meaning |
| --- | --- |
| `authority`, `country` | the authority's name, and its ISO 3166 code |
| `folder` | its [folder](docs/reference/nodes.md#folders) with the keys; by default named like the authority |
| `bundle` | the file from `make bundle`; without it, machines keep the program that is in `/opt/comity` |
| `copy_from` | the other side's gateways, if changed since the founding: `["cn-gacc=https://gw.example"]`, or `[]` |
| `peers` | the other side's validators that have moved, as `{ cn-gacc-1 = "198.51.100.7:7000" }` |
| `gateway_ca` | your gateways' private CA for HTTPS; by default your own, if one serves `certificate.pem` directly |
| `gateways_open_sealed_data` | `false` keeps [the envelope key](docs/reference/sealed-data.md) from your gateways |
| `backup` | the gateway whose machine makes hourly backups in `/var/backups/comity`, if not the first; or `false` |
| `monitoring` | the machine that gets `/etc/comity/prometheus.yaml`, with all targets and the alerts |
| `listen_host` | where programs listen, if not at their machine's address |
| `registrar`, `registrar_key` | who signs, with a file or a PKCS #11 URI; by default the founder |
| `machines` | each machine's name, and the address at which others reach it |
| `participants.ID` | somebody else to enrol: `roles`, the file `public_key`, and a terminal's `steps` and `post` |

Each program is a table such as `[lanes.exit]`, with its `machine` and optionally its first `port`:

| table | ports | other keys of its own |
| --- | --- | --- |
| `validators.NAME` | 7000 for peers, 7001 for gateways, 7002 for metrics | |
| `gateways.NAME` | 8080 for HTTP, 8081 for gRPC, 8082 for metrics | `url`, if clients use another address |
| `lanes.NAME` | 9470 for metrics | `post`, as for `comity enrol --post`; `customs_lane` |
| `fleets.NAME` | 9480 for metrics | |
| `connectors.NAME` | 9464 for metrics | |

A lane that signs neither `offer` nor `accept` is [a yard](docs/reference/terminals.md#what-a-terminal-needs), and needs
a place of its own as `post`. If such a lane belongs to customs, set `customs_lane = true` instead. If that customs lane
is inland, also give it a `participant` that begins with your authority's name.

A gateway that listens beyond loopback serves HTTPS with its `certificate.pem`, unless it has `public_tls` or
`plaintext = true`. If it has served plain HTTP so far, you must choose one of those settings, so that its clients are
not cut off.

**Any other setting is copied into the program's own file**, as for a [node](docs/reference/configuration.md), a
[bridge](docs/reference/bridges.md) or a [connector](docs/reference/connect.md). Addresses, trust files, data folders,
participant ids and signing keys are filled in, unless you set them. Put any other file that a program needs into its
folder, such as `FOLDER/lanes/exit`, and name it without a path. If you set `key` yourself, put its public key there
too, as `participant.key.pub`.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from typing import Any, NamedTuple

from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import exists
from comity._nodes.config.gateway_rules import default_tls
from comity._nodes.config.table import MAX_PORT, Address, ConfigTable, parse_address, read_config
from comity._nodes.config.url import read_url


class ProgramKind(NamedTuple):
    """`stem` names its unit, its file and its job in Prometheus. The last of its ports serves metrics."""

    stem: str
    first_port: int
    ports: int


LANE_LISTENERS = ("listen", "offers_listen")
KINDS = {
    "validators": ProgramKind("validator", 7000, 3),
    "gateways": ProgramKind("gateway", 8080, 3),
    "lanes": ProgramKind("lane", 9470, 1),
    "fleets": ProgramKind("fleet", 9480, 1),
    "connectors": ProgramKind("connect", 9464, 1),
}
_OPEN_SEALED_DATA = "gateways_open_sealed_data"
_is_name = re.compile(r"[a-z0-9][a-z0-9-]{0,47}").fullmatch
_is_host = re.compile(r"[\w.-]+|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]+", re.ASCII).fullmatch


@dataclass(frozen=True, slots=True)
class OtherParticipant:
    roles: tuple[str, ...]
    public_key: Path
    steps: tuple[str, ...]
    post: str


@dataclass(frozen=True, slots=True)
class Program:
    kind: str
    name: str
    machine: str
    address: Address
    url: str
    post: str
    settings: dict[str, Any]
    is_customs_lane: bool = False
    # Whether `public_tls` is among a gateway's settings although the file does not name it.
    has_default_tls: bool = False

    @property
    def folder(self) -> str:
        return f"{self.kind}/{self.name}"

    @property
    def stem(self) -> str:
        return KINDS[self.kind].stem

    @property
    def metrics(self) -> Address:
        return self.port(KINDS[self.kind].ports - 1)

    @property
    def serves_own_certificate(self) -> bool:
        """Whether clients see the certificate that the authority's CA has issued, and not that of a proxy."""
        is_direct = self.url == f"https://{self.address}"
        tls = self.settings.get("public_tls")
        return isinstance(tls, dict) and tls.get("certificate") == "certificate.pem" and is_direct

    def port(self, offset: int) -> Address:
        return Address(self.address.host, self.address.port + offset)


@dataclass(frozen=True, slots=True)
class Installation:
    path: Path
    authority: str
    country: str
    folder: Path
    bundle: Path | None
    # None stands for the gateways that the other side's part names.
    copy_from: tuple[str, ...] | None
    peers: dict[str, Address]
    gateway_ca: Path | None
    # None if the file does not say.
    gateways_open_sealed_data: bool | None
    backup: str
    monitoring: str
    listen_host: str
    registrar: str
    registrar_key: KeyLocation
    machines: dict[str, str]
    programs: tuple[Program, ...]
    # By id: its roles, and the file of its public key.
    participants: dict[str, OtherParticipant]

    def of_kind(self, kind: str) -> list[Program]:
        return [each for each in self.programs if each.kind == kind]

    @property
    def is_founded(self) -> bool:
        return exists(self.folder / "genesis.cbor")

    @property
    def keys(self) -> Path:
        return self.folder / "authorities" / self.authority

    @property
    def trust(self) -> Path:
        return self.folder / "policy" / f"{self.authority}.trust"

    @property
    def urls(self) -> list[str]:
        return list(dict.fromkeys(each.url for each in self.of_kind("gateways")))

    def context(self, role: str) -> str:
        return f"{self.country.lower()}-{role}"

    def listening(self, address: Address) -> Address:
        return Address(self.listen_host or address.host, address.port)


def load_installation(path: Path) -> Installation:
    """Raises ConfigError."""
    path = path.resolve()
    table = read_config(path)
    authority = table.text("authority")
    folder = table.file("folder") if "folder" in table else path.parent / authority
    machines = _machines(table.subtable("machines"))
    listen_host = _host(table, "listen_host") if "listen_host" in table else ""
    programs = _programs(table, machines, listen_host)
    gateways = tuple(each.name for each in programs if each.kind == "gateways")
    founder_key = folder / "authorities" / authority / "registrar.key"
    own_ca = founder_key.with_name("ca.pem") if any(program.serves_own_certificate for program in programs) else None
    installation = Installation(
        path=path,
        authority=authority,
        country=table.text("country"),
        folder=folder,
        bundle=table.file("bundle") if "bundle" in table else None,
        copy_from=table.texts("copy_from") if "copy_from" in table else None,
        peers=_peers(table.subtable("peers")) if "peers" in table else {},
        gateway_ca=table.file("gateway_ca") if "gateway_ca" in table else own_ca,
        gateways_open_sealed_data=table.flag(_OPEN_SEALED_DATA) if _OPEN_SEALED_DATA in table else None,
        backup=_backup(table, gateways),
        monitoring=table.choice("monitoring", tuple(machines)) if "monitoring" in table else "",
        listen_host=listen_host,
        registrar=table.text("registrar", f"{authority}/registrar"),
        registrar_key=table.signing_key("registrar_key") if "registrar_key" in table else founder_key,
        machines=machines,
        programs=programs,
        participants=_participants(table.subtable("participants")) if "participants" in table else {},
    )
    table.end()
    return installation


def _backup(table: ConfigTable, gateways: tuple[str, ...]) -> str:
    """Return the gateway that makes the backups, or an empty string."""
    if not table.is_flag("backup"):
        return table.choice("backup", gateways, gateways[0])
    return gateways[0] if table.flag("backup") else ""


def _names(table: ConfigTable) -> tuple[str, ...]:
    for name in table.left():
        if not _is_name(name):
            raise table.fault(name, "expected a name of lower-case letters, digits and hyphens")
    return table.left()


def _host(table: ConfigTable, key: str) -> str:
    if not _is_host(host := table.text(key)):
        raise table.fault(key, f"expected a host name or an IP address, without a port, got {host!r}")
    if ":" in host or host.replace(".", "").isdigit():
        try:
            ip_address(host)
        except ValueError:
            raise table.fault(key, f"{host} is not a valid IP address") from None
    return host


def _machines(table: ConfigTable) -> dict[str, str]:
    return {name: _host(table, name) for name in _names(table)}


def _peers(table: ConfigTable) -> dict[str, Address]:
    return {name: table.address(name) for name in _names(table)}


def _programs(table: ConfigTable, machines: dict[str, str], listen_host: str) -> tuple[Program, ...]:
    programs: dict[str, Program] = {}
    ports: dict[Address, str] = {}
    for kind in KINDS:
        is_required = kind in ("validators", "gateways")
        if kind not in table and not is_required:
            continue
        group = table.subtable(kind)
        if is_required and not group.left():
            raise table.fault(kind, "expected at least one")
        for name in _names(group):
            if name in programs:
                raise group.fault(name, f"is also the name of one of the {programs[name].kind}")
            program = programs[name] = _program(kind, name, group.subtable(name), machines, listen_host)
            for address in (*map(program.port, range(KINDS[kind].ports)), *_listeners(program, group, machines)):
                if ports.setdefault(address, name) != name:
                    raise group.fault(name, f"{ports[address]} uses {address} too: give one of them another `port`")
    return tuple(programs.values())


def _listeners(program: Program, group: ConfigTable, machines: dict[str, str]) -> Iterator[Address]:
    """Yield the addresses at which a lane hears its devices and the other side."""
    for key in LANE_LISTENERS if program.kind == "lanes" else ():
        if key in program.settings:
            fault, own_host = partial(group.fault, f"{program.name}.{key}"), program.address.host
            address = parse_address(str(program.settings[key]), fault)
            if address.host != own_host and address.host in machines.values():
                raise fault(f"is the address of another machine than {program.machine}")
            if address.host in (own_host, "0.0.0.0", "::"):
                yield Address(own_host, address.port)


def _program(kind: str, name: str, table: ConfigTable, machines: dict[str, str], listen_host: str) -> Program:
    machine = table.choice("machine", tuple(machines))
    address = Address(machines[machine], table.number("port", 1024, MAX_PORT - 2, KINDS[kind].first_port))
    url = read_url(table, "url", "http://", "https://") if kind == "gateways" and "url" in table else ""
    post = table.text("post") if kind == "lanes" and "post" in table else ""
    is_customs_lane = kind == "lanes" and table.flag("customs_lane", False)
    settings = table.rest()
    tls = _default_tls(settings, Address(listen_host or address.host, address.port)) if kind == "gateways" else {}
    settings |= tls
    url = url or f"{'https' if 'public_tls' in settings else 'http'}://{address}"
    return Program(kind, name, machine, address, url, post, settings, is_customs_lane, has_default_tls=bool(tls))


def _default_tls(gateway: dict[str, Any], listening: Address) -> dict[str, Any]:
    if "public_tls" in gateway:
        return {}
    listen = gateway["listen"] if isinstance(gateway.get("listen"), dict) else {}
    addresses = (listen.get(key, listening) for key in ("http", "grpc"))
    return default_tls(*addresses, plaintext=gateway.get("plaintext") is True)


def _participants(table: ConfigTable) -> dict[str, OtherParticipant]:
    found = {}
    for name in table.left():
        each = table.subtable(name)
        steps, post = each.texts("steps") if "steps" in each else (), each.text("post") if "post" in each else ""
        found[name] = OtherParticipant(each.texts("roles"), each.file("public_key"), steps, post)
        each.end()
    return found

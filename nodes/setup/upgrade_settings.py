"""Finds the settings in an installation's or a program's file that this release refuses, or reads in a new way.

Each program's own reader loads its file, so no rule is repeated here. A function for each kind of file then compares
what the reader has made of it with what the file states.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import chain
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any, NamedTuple

from comity._api.runtime.name_lookup import is_ip_address
from comity._ledger.paths import exists, matching
from comity._nodes.config import ConfigError, ValidatorConfig
from comity._nodes.config.installation import LANE_LISTENERS, Installation, Program, load_installation
from comity._nodes.config.table import parse_address, read_config
from comity._nodes.setup.installation import programs
from comity._nodes.setup.installation.gateways import unsafe_settings
from comity._nodes.setup.installation.history import ADOPTED
from comity._nodes.setup.installation.plan import Planner
from comity._nodes.setup.installation.settings import fault_in, merged_file, reader_of, with_defaults
from comity._nodes.setup.outdated_settings import outdated_gateway_settings
from comity._nodes.setup.upgrade_plan import SettingChange
from comity._nodes.validator.membership.signing_libraries import missing_libraries

if TYPE_CHECKING:
    from comity._api.bridge.config import LaneConfig
    from comity._api.connect.config import ConnectorConfig
    from comity._api.gateway.config import GatewayConfig

# What a file states, as TOML.
Stated = Mapping[str, Any]


class _Advice(NamedTuple):
    """Advice may come first only if following it makes it disappear, and the previous release accepts the result."""

    text: str
    comes_first: bool = True


def changes_in_files(paths: Sequence[Path], origin: str) -> list[SettingChange]:
    """Also compare the gateways with each other. Raises ConfigError or OSError."""
    changes = {path: changes_in(path, origin) for path in paths}
    gateways = [path for path in paths if _kind_of(read_config(path).rest()) is _GATEWAY]
    readable = (path for path in gateways if not any(each.comes_first for each in changes[path]))
    of_gateways = (SettingChange("gateways", text) for text in outdated_gateway_settings(*readable))
    return [*chain.from_iterable(changes.values()), *of_gateways]


def steps_of_lanes(paths: Sequence[Path]) -> dict[str, list[str]]:
    """Return the steps in lanes' files, by participant. `comity install apply` assigns an installation's itself."""
    steps: dict[str, list[str]] = {}
    for stated in (read_config(path).rest() for path in paths):
        if isinstance(participant := stated.get("participant"), str) and isinstance(stated.get("signs"), list):
            steps[participant] = [*dict.fromkeys([*steps.get(participant, ()), *map(str, stated["signs"])])]
    return steps


def _kind_of(stated: Stated) -> _FileKind | None:
    """Return None for an installation's file."""
    return None if "machines" in stated else next((kind for kind in _KINDS if kind.keys & stated.keys()), _FLEET)


def changes_in(path: Path, origin: str) -> list[SettingChange]:
    """Return what to change in the file of an installation or a program. Raises ConfigError if it is not TOML."""
    kind = _kind_of(read_config(path).rest())
    return [*(_installation(path, origin) if kind is None else _program(kind, path.resolve(), str(path)))]


def _installation(path: Path, origin: str) -> Iterator[SettingChange]:
    try:
        site = load_installation(path)
    except ConfigError as error:
        yield SettingChange(str(path), fault_in(path.resolve(), error), comes_first=True)
        return
    yield from (SettingChange(str(path), f"{text}.", comes_first=True) for text in unsafe_settings(site))
    if "backup" not in read_config(path).rest():
        yield SettingChange(
            str(path),
            f"backup: the machine {site.of_kind('gateways')[0].machine} will make hourly backups: mount another disk "
            f'at /var/backups/comity there, and set backup = "{site.backup}", or set backup = false if you make them '
            "in another way.",
        )
    for program in site.programs:
        for kind in (each for each in _KINDS if each.stem == program.stem and each.advise):
            yield from _installed_program(site, program, kind, origin, f"{path}: {program.kind}.{program.name}")
    if site.is_founded:  # the file may still name the previous release's bundle
        with suppress(ConfigError):  # what this release refuses has been named above
            yield from (
                SettingChange(str(path), f"{text}.") for text in Planner(replace(site, bundle=None), None).concerns()
            )


def _read_lane(file: Path) -> LaneConfig:
    """Read even a lane that may not start, because the remedy for that cannot come first."""
    from comity._nodes.config.lane import load_lane_config

    return load_lane_config(file)


def _lane(config: LaneConfig, stated: Stated) -> Iterator[_Advice]:
    from comity._api.bridge.lane.devices.needs import unaccepted_risks

    if risks := unaccepted_risks(config.rules, config.readings):
        yield _Advice(
            f"{risks}. Otherwise it no longer starts. Add that line while the lane is stopped for the upgrade, because "
            "the previous release refuses it.",
            comes_first=False,
        )
    for reader in stated["readings"]:
        name = reader["name"]
        if name in config.rules.required and "required" not in reader:
            yield _Advice(
                f"the barrier now stays shut until the reader {name} says yes. If it answers for every truck, give it "
                "required = true. If it speaks only when it objects, give it required = false."
            )
        if name in config.rules.yes_needs_plate and "yes_needs_plate" not in reader:
            yield _Advice(
                f"a yes of the reader {name} now counts only with its plate. If it always sends one, give it "
                "yes_needs_plate = true, and otherwise yes_needs_plate = false."
            )
    # Only the lane's own machine knows what a name resolves to there.
    for key in (each for each in LANE_LISTENERS if each in stated):
        host = parse_address(stated[key]).host
        if not is_ip_address(host) and host != "localhost":
            yield _Advice(f"the lane no longer starts if {host} is its machine's own name. Give {key} an IP address.")


def _connector(config: ConnectorConfig, stated: Stated) -> Iterator[_Advice]:
    from comity._nodes.config.connect import IMPORT_KINDS, kinds_line

    for source in config.inputs:
        if source.has_implied_kinds:
            yield _Advice(
                f"in.{source.name} now signs only what it is set up for, and other messages become dead letters. Add "
                f"{kinds_line(source.kinds)}, with any other kinds that it gets. Import declarations and their "
                f"receipts need {', '.join(sorted(IMPORT_KINDS))}."
            )
        if "declaration.lodge" in source.kinds and not source.encoding:
            yield _Advice(
                f"in.{source.name} now takes CSV files only in UTF-8. If it gets others, give it their encoding while "
                "the connector is stopped for the upgrade, because the previous release refuses that setting.",
                comes_first=False,
            )
    if config.routine and "start" in config.routine.rules and "needs_attested_tare" not in stated["routine"]["start"]:
        yield _Advice(
            "an officer must now start each vehicle whose tare is not attested. First attest the fleet with comity "
            "equipment import, and then give routine.start needs_attested_tare = true."
        )


def _validator(config: ValidatorConfig, _stated: Stated) -> Iterator[_Advice]:
    for fault in missing_libraries(config):
        yield _Advice(f"it no longer starts with what is installed here. {fault}")


def _gateway(config: GatewayConfig, stated: Stated) -> Iterator[_Advice]:
    if "certificate_evidence" in stated:
        yield _Advice("certificate_evidence has no effect any more. Delete it after the upgrade.", comes_first=False)
    if config.unbound_tokens:
        yield _Advice(
            "it accepts read tokens that the other side's gateway could reuse. Once comity_gateway_unbound_tokens has "
            "stopped growing, set unbound_tokens = false.",
            comes_first=False,
        )


@dataclass(frozen=True, slots=True)
class _FileKind:
    """A file is of the first kind of whose `keys` it has any. `advise` gets it as loaded, and as stated."""

    stem: str
    keys: frozenset[str]
    advise: Callable[[Any, Stated], Iterator[_Advice]] | None = None


_GATEWAY = _FileKind("gateway", frozenset({"validators"}), _gateway)
_KINDS = (
    _FileKind("lane", frozenset({"lane"}), _lane),
    _FileKind("connect", frozenset({"in", "out", "routine", "tables"}), _connector),
    _FileKind("validator", frozenset({"genesis"}), _validator),
    _GATEWAY,
)
_FLEET = _FileKind("fleet", frozenset())


def _program(kind: _FileKind, file: Path, source: str) -> Iterator[SettingChange]:
    try:
        config = _read_lane(file) if kind.stem == "lane" else reader_of(f"{kind.stem}.toml")(file)
    except ConfigError as error:
        yield SettingChange(source, fault_in(file, error), comes_first=True)
        return
    if kind.advise:
        yield from (SettingChange(source, *advice) for advice in kind.advise(config, read_config(file).rest()))


def _installed_program(
    site: Installation, program: Program, kind: _FileKind, origin: str, source: str
) -> Iterator[SettingChange]:
    """Check a draft of the file that `comity install apply` would write for a program."""
    home, name = site.folder / program.folder, f"{program.stem}.toml"
    has_file = exists(home / name)
    if not has_file and (exists(home / ADOPTED) or program.kind == "gateways"):
        advice = f"only the machine {program.machine} has its whole file, so ask for the plan there too, with {name}."
        yield SettingChange(source, advice)
        return
    initial, managed = programs.settings_of(site, program, origin)
    own = read_config(home / name).rest() if has_file else {}
    settings = with_defaults(programs.source_settings(site, own, managed), initial)
    # Links, so that no private key is copied.
    links = {each.name: each for each in matching(home) if each.name != name} | {programs.TRUST_FILE: site.trust}
    links |= {programs.GATEWAY_CA: site.gateway_ca} if site.gateway_ca else {}
    with TemporaryDirectory() as folder:
        draft = Path(folder).resolve()
        for link, target in links.items():
            (draft / link).symlink_to(target)
        for file, content in programs.new_secrets(program).items():
            if file not in links:
                (draft / file).write_bytes(content)
        (draft / name).write_bytes(merged_file(b"", settings, {}, source))
        yield from _program(kind, draft / name, source)
    if kind.stem == "validator" and settings.get("keys", {}).keys() & {"sm2", "gost"}:
        advice = f"its national keys need libraries on the machine {program.machine}, so ask for the plan there too"
        yield SettingChange(source, f"{advice}, with {name}.")

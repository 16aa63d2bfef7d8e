"""All checks of a validator."""

from collections.abc import Callable
from pathlib import Path

from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.paths import exists
from comity._nodes.config import ConfigError, PeerEntry, ValidatorConfig, load_validator_config, parse_address
from comity._nodes.setup.doctor import certificates, conditions, machine, node_http
from comity._nodes.setup.doctor.findings import Finding, failed, ok
from comity._nodes.setup.doctor.peers import PeerChecker
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.storage.open_stores import FIRST_START

Report = Callable[[Finding], None]


async def check_validator(path: Path, wait_s: float, report: Report) -> dict[str, str]:
    """Report each finding as it is made. Return the node's monitoring pages by name, for a support bundle."""
    config = load_validator_config(path)
    report(ok("configuration", config.name, f"a validator of {config.authority}"))
    peers = _check_keys(config, report)
    running = peers is not None and await peers.is_running()
    readiness = node_http.fetch(config.http_address, "/readyz") if running or peers is None else None
    running = running or readiness is not None
    metrics = node_http.fetch_metrics(config.http_address) if running else ""

    ports = {"peers": config.peer_address, "gateways": config.service_address, "http": config.http_address}
    for setting, address in ports.items():
        if address is not None:
            report(machine.check_port(f"listen.{setting}", address, running=running))
    report(machine.check_open_files(node_http.open_files_limit(metrics)))
    for finding in machine.check_disk(config.data):
        report(finding)
    listed = node_http.fetch_list(config.http_address, "/conditions") if running else None
    if readiness is not None:
        for finding in conditions.reported(readiness[0] == 200, readiness[1].partition("\n")[0], listed or ()):
            report(finding)
    elif not running and not exists(config.data / FIRST_START):
        report(conditions.not_running(config.name))
        if not exists(config.data / "order"):
            advice = "Mount its disk. Never start an old copy. If the data is lost, see docs/guides/repair.md."
            report(failed("files", "", f"{config.data} lacks the validator's data, so it cannot start", advice))
    if peers is not None:
        if listed is not None:
            peers.choose(_members(config))
        for finding in peers.findings(await _probe(config, peers, wait_s, running=running)):
            report(finding if listed is None else conditions.beside_conditions(finding))
    return {"metrics.txt": metrics} if metrics else {}


def _check_keys(config: ValidatorConfig, report: Report) -> PeerChecker | None:
    """Check certificates and keys. Return a checker of the peers, unless a fault makes that pointless."""
    cas = {each.name: each.ca_certificate for each in config.authorities}
    own = certificates.check_node_certificate(
        config.name, config.authority, config.certificate, config.certificate_key, cas[config.authority]
    )
    for finding in (own, *certificates.check_cas(cas)):
        report(finding)
    try:
        identity = load_identity(config)
    except ConfigError as error:
        report(failed("keys", "", str(error), "Correct the file that is named: docs/reference/configuration.md."))
        return None
    except KeyUnavailable as error:
        report(failed("keys", "", str(error), "Connect the token and check its PIN: docs/reference/keys.md."))
        return None
    report(ok("keys", "", "they match the genesis record and the policy"))
    return None if own.verdict == "failed" else PeerChecker(config, identity)


async def _probe(config: ValidatorConfig, peers: PeerChecker, wait_s: float, *, running: bool) -> set[str] | None:
    """Probe the peers, and return those that have dialled this validator, or None if that cannot be known."""
    if not running and machine.bind_error(config.peer_address) is None:
        async with peers.listening():
            await peers.probe(wait_s, await_callers=True)
        return peers.callers
    await peers.probe(wait_s, await_callers=False)
    listed = node_http.fetch_list(config.http_address, "/peers") if running else None
    return (
        None if listed is None else {each["validator"] for each in listed if each["direction"] in ("both", "incoming")}
    )


def _members(config: ValidatorConfig) -> list[PeerEntry]:
    """Return a running validator's peers. Its configuration has only those of the day on which it was written."""
    listed = node_http.fetch_list(config.http_address, "/peers") or ()
    return [
        PeerEntry(each["validator"], each["authority"], parse_address(each["address"]))
        for each in listed
        if each["address"]
    ]

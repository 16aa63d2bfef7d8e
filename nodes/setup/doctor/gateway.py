"""All checks of a gateway."""

import asyncio
import json
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from email.utils import parsedate_to_datetime
from pathlib import Path
from typing import Any

import grpc
import httpx

from comity._api.gateway.backup_times import BACKUPS
from comity._api.gateway.config import AttachmentLimits, CopySource, GatewayConfig, TlsPaths, ValidatorEndpoint
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.gateway.upstream.channel import channel_to
from comity._api.proto import validator_pb2, validator_pb2_grpc
from comity._api.protocol.conditions import Condition, Observation
from comity._api.runtime.connection_errors import detail_of, explain_connection_error
from comity._api.runtime.http_clients import remote_client
from comity._api.runtime.store_record import StoreRecord
from comity._contracts.corridors.in_force import corridor_gaps, corridor_of
from comity._nodes.config import Address, load_gateway_config
from comity._nodes.setup.doctor import attachments, certificates, conditions, link, machine, node_http
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning

_RENEW_PUBLIC = "Get a new certificate for the public name. The file has it first, then its issuers."


async def check_gateway(path: Path, report: Callable[[Finding], None]) -> dict[str, str]:
    """Report each finding as it is made. Return the node's monitoring pages by name, for a support bundle."""
    config = load_gateway_config(path)
    report(ok("configuration", config.name, f"a gateway of {config.authority}"))
    usable_tls = _check_certificates(config, report)

    http = Address(config.http_host, config.http_port)
    metrics_address = None if config.metrics_port is None else Address(config.metrics_host, config.metrics_port)
    status = _own_status(config, http)
    running = status is not None
    metrics = node_http.fetch_metrics(metrics_address) if running else ""
    ports = {"http": http, "grpc": Address(config.grpc_host, config.grpc_port), "metrics": metrics_address}
    for setting, address in ports.items():
        if address is not None:
            report(machine.check_port(f"listen.{setting}", address, running=running))
    report(machine.check_open_files(node_http.open_files_limit(metrics)))
    if all(each["code"] != "store_missing" for each in (status or {}).get("conditions", ())):
        for finding in _check_record(config, StoreRecord.beside(path), running=running):
            report(finding)
    if config.attachments is not None:
        for finding in _check_storage(config.attachments, config.authority):
            report(finding)
    if status is not None:
        listed = conditions.reported(
            status.get("ready") is True, str(status.get("state")), status.get("conditions", ())
        )
        for finding in (*listed, *_check_corridor(config, http, status)):
            report(finding)
    probed: list[Finding] = []
    if usable_tls is not None:
        probed += await asyncio.gather(*(_check_validator(each, usable_tls) for each in config.validators))
    for source in config.copying.sources if config.copying is not None else ():
        probed += await _check_source(source)
    for finding in probed:
        report(conditions.beside_conditions(finding) if "conditions" in (status or ()) else finding)
    return {"metrics.txt": metrics} if metrics else {}


def _check_certificates(config: GatewayConfig, report: Callable[[Finding], None]) -> TlsPaths | None:
    """Check the TLS files, and return those for dialling validators if they are usable."""
    if (public := config.public_tls) is not None:
        report(certificates.check_pair("public_tls", public.certificate, public.private_key, _RENEW_PUBLIC))
    if (tls := config.tls) is None:
        return None
    own = certificates.check_node_certificate(
        config.name, config.authority, tls.certificate, tls.private_key, tls.authority_ca
    )
    for finding in (own, *certificates.check_cas({config.authority: tls.authority_ca})):
        report(finding)
    return None if own.verdict == "failed" else tls


def _own_status(config: GatewayConfig, http: Address) -> dict[str, Any] | None:
    page = node_http.fetch(http, "/v1/status", tls=config.public_tls is not None)
    try:
        status = json.loads(page[1]) if page is not None else None
    except ValueError:
        return None
    return status if isinstance(status, dict) and status.get("gateway") == config.name else None


def _check_corridor(config: GatewayConfig, http: Address, status: dict[str, Any]) -> list[Finding]:
    """Check the corridor in force, which only a gateway that reaches a validator knows."""
    page = node_http.fetch(http, "/v1/parameters", tls=config.public_tls is not None)
    if page is None or page[0] != 200 or not status.get("authorities"):
        return []
    corridor = corridor_of({each["name"]: each["value"] for each in json.loads(page[1])["parameters"]})
    advice = "Agree on a corridor file: comity governance propose --corridor FILE (docs/reference/corridors.md)."
    gaps = corridor_gaps(corridor, (each["country"] for each in status["authorities"]))
    detail = "; ".join(f"{name} {value}" for name, value in corridor.derived_parameters().items())
    return [warning("corridor", "", gap, advice) for gap in gaps] or [ok("corridor", "", detail)]


def _check_record(config: GatewayConfig, record: StoreRecord, *, running: bool) -> Iterator[Finding]:
    """Report what a gateway cannot report itself, because it does not run."""
    limits = config.attachments
    try:
        if limits is not None and limits.shared is None and (why := record.mismatch(limits.directory)):
            yield conditions.finding_of(Condition.of(Observation("store_missing", config.name, why)))
        elif record.read() and not running:
            yield conditions.not_running(config.name)
    except OSError as error:
        yield failed("files", "", f"{error.filename}: {error.strerror}", "Run this as the gateway's user.")


def _check_storage(limits: AttachmentLimits, authority: str) -> Iterator[Finding]:
    if limits.shared is None:
        yield from machine.check_disk(limits.directory)
        with closing(SourceFolder(limits.directory, authority)) as folder:
            yield from attachments.check_pause(folder)
            yield from attachments.check_files(folder)
            yield from attachments.check_damaged(folder, folder.quarantined)
        yield from (attachments.check_backup(limits.directory, what) for what in BACKUPS)
        return
    from comity._nodes.setup.doctor.shared_storage import check_shared_storage  # needs the extra `storage`

    yield from check_shared_storage(limits, limits.shared, authority)


async def _check_validator(endpoint: ValidatorEndpoint, tls: TlsPaths) -> Finding:
    credentials = grpc.ssl_channel_credentials(
        tls.authority_ca.read_bytes(), tls.private_key.read_bytes(), tls.certificate.read_bytes()
    )
    address = Address(endpoint.host, endpoint.port)
    async with channel_to(endpoint, credentials) as channel:
        stub = validator_pb2_grpc.ValidatorStub(channel)
        try:
            await stub.GetStatus(validator_pb2.StatusQuery(), timeout=link.CALL_TIMEOUT_S)
            began_s = time.perf_counter()
            await stub.GetStatus(validator_pb2.StatusQuery(), timeout=link.CALL_TIMEOUT_S)
        except grpc.aio.AioRpcError as error:
            advice = "Start it. Check [[validators]] here, `gateways` in its validator.toml, and the firewall."
            return failed("dial out", endpoint.name, f"{address}: {explain_connection_error(detail_of(error))}", advice)
        round_trip_ms = (time.perf_counter() - began_s) * 1000
    return ok("dial out", endpoint.name, f"connected to {address}, round trip {round_trip_ms:.0f} ms")


async def _check_source(source: CopySource) -> list[Finding]:
    """Check a gateway from which attachments are copied, and compare clocks, to the second, by its `Date` header."""
    subject = f"gateway of {source.authority}"
    try:
        trust = source.tls_context()
        async with remote_client(httpx.AsyncClient, source.url, verify=trust, timeout=link.CALL_TIMEOUT_S) as client:
            response = (await client.get(f"{source.url.rstrip('/')}/healthz")).raise_for_status()
    except (httpx.HTTPError, OSError) as error:
        advice = "Its documents cannot be copied. Check [[attachments.copy.sources]] and both firewalls."
        return [failed("dial out", subject, f"{source.url}: {str(error) or type(error).__name__}", advice)]
    findings = [ok("dial out", subject, f"connected to {source.url}")]
    with suppress(KeyError, ValueError):
        # The header is truncated to whole seconds, and servers refresh it once a second.
        ahead_s = parsedate_to_datetime(response.headers["date"]).timestamp() + 1 - time.time()
        if abs(ahead_s) >= link.CLOCK_LIMIT_S:
            findings.append(link.judge_clock(subject, ahead_s))
    return findings

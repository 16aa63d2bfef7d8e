"""Decides where an installation's gateways copy from, what they may open, and which settings would be unsafe."""

from collections.abc import Iterator
from typing import Any

from comity._api.runtime.proxies import is_loopback
from comity._ledger.paths import descendants, exists, read_if_present
from comity._nodes.config.gateway_rules import OWN_CERTIFICATE, storage_fault
from comity._nodes.config.installation import Installation, Program
from comity._nodes.setup.installation.history import ADOPTED, OPENS_BY_DEFAULT
from comity._nodes.setup.installation.settings import flatten, merge, values_of
from comity._nodes.setup.provisioning.document_exchange import parse_sources, partner_ca_file, with_partner_cas
from comity._nodes.setup.provisioning.founding import partner_sources
from comity._nodes.setup.provisioning.rehearsal_network import load_network

_SOURCES = ("attachments", "copy", "sources")
_ENVELOPE_KEYS = ("attachments", "envelope_keys")


def copy_sources(site: Installation, gateway: Program) -> list[dict[str, str]]:
    """Return the sources that the installation gives a gateway. Only `copy_from` replaces those of its own file."""
    if site.copy_from is not None:
        sources = parse_sources(site.copy_from)
    else:
        sources = [] if _SOURCES in flatten(_own_settings(site, gateway)) else partner_sources(site.folder)
    return with_partner_cas(sources, [each["authority"] for each in sources if _partner_ca(site, each["authority"])])


def opens_sealed_data(site: Installation) -> bool:
    choice = site.gateways_open_sealed_data
    return exists(site.folder / OPENS_BY_DEFAULT) if choice is None else choice


def names_envelope_keys(site: Installation, gateway: Program) -> bool:
    """Return whether the operator lists a gateway's envelope keys, here or in its gateway.toml."""
    return _ENVELOPE_KEYS in flatten(_own_settings(site, gateway)) | flatten(gateway.settings)


def partner_ca_files(site: Installation, settings: dict[str, Any]) -> dict[str, bytes]:
    """Return the other authorities' CAs that a gateway's sources name, by their names in its folder."""
    sources = flatten(settings).get(_SOURCES)
    return {
        partner_ca_file(authority): ca
        for source in (sources if isinstance(sources, list) else ())
        if isinstance(source, dict)
        and source.get("authority_ca") == partner_ca_file(authority := str(source.get("authority")))
        and (ca := _partner_ca(site, authority))
    }


def _partner_ca(site: Installation, authority: str) -> bytes:
    """Take it from the validators' folders, where the operator replaces it when that authority gets a new CA."""
    copies = (site.folder / each.folder / partner_ca_file(authority) for each in site.of_kind("validators"))
    return b"".join(dict.fromkeys(read_if_present(copy) or b"" for copy in copies))


def unsafe_settings(site: Installation) -> Iterator[str]:
    """Yield what must change in the installation's file before its gateways are set up. Raises ConfigError."""
    gateways = site.of_kind("gateways")
    settings = {gateway.name: _own_settings(site, gateway) for gateway in gateways}
    for gateway in gateways:
        merge(settings[gateway.name], gateway.settings, {})
    if fault := storage_fault(settings):
        yield fault
    for gateway in gateways:
        if site.gateways_open_sealed_data is False and flatten(settings[gateway.name]).get(_ENVELOPE_KEYS):
            yield f"gateways.{gateway.name}: has envelope_keys, but gateways_open_sealed_data is false: remove one"
        if fault := _tls_fault(site, gateway, settings[gateway.name]):
            yield f"gateways.{gateway.name}: {fault}"
    has_sources = all(_SOURCES in flatten(each) for each in settings.values())
    if site.is_founded and site.copy_from is None and not has_sources and not partner_sources(site.folder):
        yield (
            "copy_from: the other side's part names no gateway with HTTPS, so your officers could not open its "
            'documents: name one as copy_from = ["AUTHORITY=URL"], or set copy_from = [] to copy nothing'
        )


def _tls_fault(site: Installation, gateway: Program, settings: dict[str, Any]) -> str | None:
    if gateway.has_default_tls and _has_served_otherwise(site, gateway):
        own = ", ".join(f'{key} = "{name}"' for key, name in OWN_CERTIFICATE.items())
        return (
            "it listens beyond loopback, and a change to HTTPS would cut off its clients: tell them and the other "
            f"side, and set public_tls = {{ {own} }}, or set plaintext = true on a protected network"
        )
    if gateway.has_default_tls and gateway.url.startswith("https://") and not gateway.serves_own_certificate:
        return (
            f"its certificate.pem does not name {gateway.url}: set public_tls to a certificate that its clients or "
            "its proxy accept, or set plaintext = true behind a proxy on a protected network"
        )
    is_plaintext = settings.get("plaintext") is True
    if is_plaintext and "public_tls" in settings:
        return "has both plaintext and public_tls, here or in its gateway.toml: remove one of them"
    if gateway.url.startswith("http://") and not (is_plaintext or is_loopback(gateway.url)):
        return f"tokens would travel readably to {gateway.url}: use https://, or set plaintext = true"
    return None


def _has_served_otherwise(site: Installation, gateway: Program) -> bool:
    """Return whether a gateway exists already, and is not known to serve the certificate in its folder."""
    if not site.is_founded:
        return False
    for path in descendants(site.folder / "machines", "gateway.toml"):
        if path.parent.match(gateway.folder):
            return values_of(path.read_bytes(), path).get("public_tls") != OWN_CERTIFICATE
    if own := _own_settings(site, gateway):
        return own.get("public_tls") != OWN_CERTIFICATE
    founding = [each.name for each in load_network(site.folder).gateways]
    return gateway.name in founding or exists(site.folder / gateway.folder / ADOPTED)


def _own_settings(site: Installation, gateway: Program) -> dict[str, Any]:
    path = site.folder / gateway.folder / "gateway.toml"
    return values_of(read_if_present(path) or b"", path)

"""Reads the monitoring pages of a node on this machine."""

import http.client
import json
import ssl
from typing import Any

from prometheus_client.parser import text_string_to_metric_families

from comity._api.runtime.tls import context_without_cas
from comity._nodes.config import Address
from comity._nodes.setup.doctor.machine import local_address

TIMEOUT_S = 10.0
PAGE_BYTES = 4 * 1024 * 1024


def fetch(address: Address | None, path: str, *, tls: bool = False) -> tuple[int, str] | None:
    """Return the status and the text of a page, or None if nothing answers."""
    if address is None:
        return None
    local = local_address(address)
    connection = http.client.HTTPConnection(local.host, local.port, timeout=TIMEOUT_S)
    if tls:
        # The certificate names the public host, not this address. Nothing is sent, and the files are checked apart.
        context = context_without_cas()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection = http.client.HTTPSConnection(local.host, local.port, timeout=TIMEOUT_S, context=context)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read(PAGE_BYTES).decode(errors="replace")
    except OSError, http.client.HTTPException:
        return None
    finally:
        connection.close()


def fetch_metrics(address: Address | None) -> str:
    page = fetch(address, "/metrics")
    return page[1] if page is not None and page[0] == http.client.OK else ""


def open_files_limit(metrics: str) -> int | None:
    samples = (sample for family in text_string_to_metric_families(metrics) for sample in family.samples)
    return next((int(sample.value) for sample in samples if sample.name == "process_max_fds"), None)


def fetch_list(address: Address | None, path: str) -> list[dict[str, Any]] | None:
    """Return a page that is a JSON array, or None if the node or its release does not serve it."""
    page = fetch(address, path)
    return json.loads(page[1]) if page is not None and page[0] == http.client.OK else None

"""Checks what a gateway needs from its machine, where a failure would otherwise be silent or misleading."""

import asyncio
import errno
import os
import resource

import structlog

from comity._api.gateway.config import GatewayConfig
from comity._api.runtime.credentials import read_certificates, read_key_pair

DESCRIPTOR_CHECK_INTERVAL_S = 1.0
# A shortage has ended after this many good checks in a row. Descriptors come and go during one.
RECOVERY_CHECKS = 60

log = structlog.get_logger("comity.api.gateway._server.serve")


def check_credentials(config: GatewayConfig) -> None:
    """Check every certificate and key that the configuration names. Raises CredentialError."""
    if config.tls is not None:
        read_key_pair(config.tls.certificate, config.tls.private_key)
        read_certificates(config.tls.authority_ca)
    if config.public_tls is not None:
        read_key_pair(config.public_tls.certificate, config.public_tls.private_key)
    for source in config.copying.sources if config.copying else ():
        if source.ca_certificate is not None and source.url.startswith("https://"):
            read_certificates(source.ca_certificate)


async def watch_file_descriptors() -> None:
    """Log each shortage of file descriptors once, until cancelled. The event loop drops new connections silently."""
    good_checks = RECOVERY_CHECKS
    while True:
        if _has_free_descriptor():
            good_checks += 1
        else:
            if good_checks >= RECOVERY_CHECKS:
                limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
                advice = "new connections are dropped: raise LimitNOFILE or `ulimit -n`"
                log.error("file_descriptors_exhausted", limit=limit, advice=advice)
            good_checks = 0
        await asyncio.sleep(DESCRIPTOR_CHECK_INTERVAL_S)


def _has_free_descriptor() -> bool:
    try:
        os.close(os.open(os.devnull, os.O_RDONLY))
    except OSError as error:
        return error.errno not in (errno.EMFILE, errno.ENFILE)
    return True

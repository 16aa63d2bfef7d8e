"""Connects `comity import --submit` to its gateway."""

from typing import TYPE_CHECKING

from comity._api.client.error_kinds import is_retryable
from comity._api.client.imports.gateway import Gateway
from comity._api.client.lodged import authority_countries
from comity._api.documents.formats.preparing import LODGE
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import connect, open_client, require_contract_versions

if TYPE_CHECKING:
    pass


def gateway_at(url: str, participant: str | None, key: KeyLocation | None) -> Gateway:
    return Gateway(url, participant, lambda: open_client(url, participant, key), is_retryable)


def countries_at(url: str) -> dict[str, str]:
    """Return each authority's country. If the gateway is down, files can still be signed, to be sent later."""
    from comity._api.client.http import ClientError

    try:
        with connect(url) as client:
            require_contract_versions(client, LODGE)
            return authority_countries(client)
    except ClientError:
        return {}

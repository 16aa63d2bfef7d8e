"""Asks a gateway which declarations have the fingerprint of an imported file."""

from comity._api.client.http import Client


def find_by_fingerprint(client: Client, fingerprint: str) -> list[str]:
    """Return their UCRs. A failure is raised, because taking it for "none" would lodge a file twice."""
    return [found["subject"] for found in client.find(fingerprint, kind="fingerprint")]

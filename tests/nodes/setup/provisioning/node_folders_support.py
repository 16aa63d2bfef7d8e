"""Collects the files under a node's folder for comparison."""

from pathlib import Path


def tree(root: Path) -> dict[str, bytes | None]:
    return {str(each.relative_to(root)): each.read_bytes() if each.is_file() else None for each in root.rglob("*")}


def storage_tables(prefix: str = "", bucket: str = "files") -> str:
    """Return settings for shared storage whose servers need not run. Any text serves as the secret."""
    return (
        f'[{prefix}attachments.database]\naddress = "postgresql://comity@127.0.0.1/comity"\n'
        f'[{prefix}attachments.bucket]\nendpoint = "http://127.0.0.1:1"\nname = "{bucket}"\n'
        'access_key = "gateways"\nsecret_key_file = "network.policy"\n'
    )


def share_storage(config: Path) -> Path:
    config.write_text(config.read_text() + storage_tables())
    return config

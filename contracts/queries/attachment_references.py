"""Finds the files that a statement names by their SHA-256. They are kept beside the ledger, by gateways.

The result depends on the statement alone, which may be one that no contract has checked yet.
"""

from comity._contracts.kernel.note_roles import note_role

_HASH_BYTES = 32


def document_references(kind: str, payload: object) -> tuple[bytes, ...]:
    """Return the hashes of the sealed documents in a statement's content, or among its own `attachments`."""
    if not isinstance(payload, dict) or not kind.startswith(("declaration.", "document.")):
        return ()
    holder = payload.get("content", payload)
    named = holder.get("attachments") if isinstance(holder, dict) else None
    if not isinstance(named, list | tuple):
        return ()
    return tuple(dict.fromkeys(each for each in named if isinstance(each, bytes) and len(each) == _HASH_BYTES))


def attachment_references(kind: str, payload: object) -> dict[bytes, str]:
    """Map each hash that a statement names to the name of its kind of file, such as `photo`."""
    if not isinstance(payload, dict):
        return {}
    found: dict[bytes, str] = {}
    places: tuple[tuple[object, str, str], ...] = ()
    if kind == "escort.position":
        places = ((payload.get("batch"), "sha256", "telemetry"),)
    elif kind.startswith("escort."):
        places = ((payload, "sha256" if kind == "escort.control" else "photo_sha256", "photo"),)
    elif kind == "registry.note" and note_role(payload, str(payload.get("record"))) == "recall":
        # The subject is not known here. Keeping the file of a note that names another participant does no harm.
        places = ((payload, "sha256", "recall"),)
    elif kind.startswith(("declaration.", "document.")):
        found = dict.fromkeys(document_references(kind, payload), "document")
        # The figures of an import declaration are sealed in the same way as a content.
        content = payload.get("content", payload.get("figures"))
        if isinstance(content, dict):
            places = ((content.get("goods_list"), "sha256", "goods"), (content, "envelope_sha256", "envelope"))
    for holder, member, file_kind in places:
        digest = holder.get(member) if isinstance(holder, dict) else None
        if isinstance(digest, bytes) and len(digest) == _HASH_BYTES:
            found[digest] = file_kind
    return found

"""The references by which a national system's files name a version of an export declaration."""

import uuid

from comity._api.documents.formats.interface import short_reference
from comity._api.documents.inbound.inputs import Group


def version_reference(ucr: str, version: int) -> uuid.UUID:
    """Return the id under which a version is sent, so that an answer can name it."""
    return uuid.uuid5(uuid.NAMESPACE_URL, f"urn:comity:declaration:{ucr}:{version}")


def named_versions(group: Group, ucr: str, newest: int) -> set[int]:
    """Return the versions of the export whose drafts the files refer to."""
    given = [each.receipt.references for each in group.receipts]
    given += [group.declaration.references] if group.declaration else []
    references = {each.lower() for names in given for each in names}
    drafts = {version: version_reference(ucr, version) for version in range(1, newest + 1)}
    return {version for version, id in drafts.items() if references & {str(id), short_reference(id).lower()}}

"""Writes a country's draft declaration from the content that is on the ledger.

## Export

`comity export --format FORMAT` writes a national draft, and lists the fields that the importer must still supply. It
never invents a value. For example, one country's ten-digit tariff code does not follow from the other's.
`GET /v1/declarations/{ucr}/draft` gives the same.

Sealed fields are opened with `--envelope-key`, or by a gateway that [has the
key](docs/reference/sealed-data.md#letting-the-gateway-open). Otherwise they are listed as missing. To work offline,
name an archive in place of the gateway, and give the envelope and the goods list with `--attachment`.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Any

from comity._api.documents.formats import registry
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.from_content import from_content
from comity._api.documents.formats.interface import DeclarationDraft, WriteOptions
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.profiles.profile import Profile
from comity._api.documents.history import History
from comity._api.messages import Message


def format_names() -> list[str]:
    """Return the names of the formats that can be written."""
    return list(_writers())


def _writers() -> dict[str, Callable[[Declaration, WriteOptions], DeclarationDraft]]:
    return {name: each.write for name, each in registry.formats().items() if each.write is not None}


def check_choice(name: str, version: str = "") -> None:
    """Raise FormatError unless this format can be written in this version."""
    if name not in format_names():
        raise FormatError(
            "bad_option", Message("import.format_choice", choices=", ".join(format_names()), got=f"{name!r:.40}")
        )
    found = registry.formats()[name]
    if version and version not in found.versions:
        expected = (
            Message("import.version", versions=" or ".join(found.versions))
            if found.versions
            else Message("import.no_version")
        )
        raise FormatError(
            "bad_option", Message("import.expected", expected=expected, got=f"{version!r:.40}"), found=found.title
        )


def check_profiles(name: str, profiles: Iterable[Profile]) -> None:
    """Raise FormatError if a profile is for another format."""
    for profile in profiles:
        if profile.format != name:
            message = Message("profile.other_format", expected=f"{name:.40}", got=profile.format)
            raise FormatError("bad_option", message, found=profile.name)


def export_draft(name: str, ucr: str, content: Mapping[str, Any], options: WriteOptions) -> DeclarationDraft:
    """Write a draft from a content whose goods items are in place. Values that are still sealed count as missing."""
    check_choice(name, options.version)
    check_profiles(name, options.profiles)
    draft = _writers()[name](from_content(ucr, content, options.tables), options)
    # `goods/7/value` and `goods/8/value` are one kind of field.
    sealed = dict.fromkeys(
        " ".join(part for part in each["name"].split("/") if not part.isdigit())
        for each in content.get("commitments", ())
    )
    if not sealed:
        return draft
    note = Message("export.sealed", names=", ".join(sealed))
    return replace(draft, notes=(note, *draft.notes))


def present_content(history: History) -> Mapping[str, Any] | None:
    """Return the content of a declaration's present version, as it was signed; None if it was never lodged."""
    present: Any = None
    requested: Any = None
    for entry in history.entries:
        kind, payload = entry.statement.kind, entry.statement.payload
        if kind == "declaration.request_amendment":
            requested = payload["content"]
        elif kind == "declaration.accept_amendment":
            present = requested
        elif kind.startswith("declaration.") and "content" in payload:
            present = payload["content"]
    return None if present is None else dict(present)

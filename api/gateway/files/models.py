"""Response models for the files that a gateway stores: attachments, erasures, legal holds and envelope keys."""

from typing import Any, Literal

from pydantic import Field

from comity._api.gateway.models.records import Hex32, Model


class AttachmentResult(Model):
    """The result of an upload: the attachment is on the gateway's disk."""

    sha256: Hex32
    kind: Literal["telemetry", "envelope", "photo", "goods", "document", "recall"]
    size_bytes: int
    new: bool = Field(description="The gateway did not have it before.")


class AttachmentAbout(Model):
    """The metadata and state of a present or deleted attachment."""

    sha256: Hex32
    kind: Literal["telemetry", "envelope", "photo", "goods", "document", "recall"] | None = Field(
        description="null if this gateway does not have the complete file, and no statement names its kind."
    )
    state: Literal["kept", "damaged", "deleted", "absent"]
    on_ledger: bool = Field(description="A final statement about the subject names it.")
    about: str | None = Field(None, description="With `related`, and in a plan: the subject that the file belongs to.")


class AttachmentsAbout(Model):
    """All attachments about one subject."""

    about: str
    attachments: list[AttachmentAbout]


class Deletion(Model):
    """A file that was erased or has expired. Deletions are numbered from 1 at each gateway."""

    number: int
    sha256: Hex32


class Deletions(Model):
    """A page of deletions, oldest first."""

    deletions: list[Deletion]


class WantedAttachments(Model):
    """A page of the hashes of files that a gateway lacks."""

    wanted: list[Hex32]


class ReceivedPart(Model):
    """How much of a file has arrived. The file is stored once this is its size."""

    received_bytes: int


class DeletedAttachment(Model):
    """Confirmation that an attachment was deleted."""

    sha256: Hex32
    deleted: bool


class DeclarationFile(Model):
    """A file of a declaration. The last four members describe the plain file, and are null unless it was opened."""

    sha256: Hex32
    kind: Literal["envelope", "goods", "document"]
    state: Literal["available", "not_copied", "deleted", "unreadable"]
    current: bool = Field(description="False if only another version, or a requested amendment, names it.")
    statement: Hex32 = Field(description="The statement that names it.")
    by: str
    name: str | None
    media_type: str | None
    size_bytes: int | None
    plain_sha256: Hex32 | None


class DeclarationFiles(Model):
    """The files of one declaration."""

    subject: str
    version: int
    files: list[DeclarationFile]


class OpenedContent(Model):
    """A declaration's content, with its sealed fields opened."""

    subject: str
    version: int = Field(description="The declaration's present version, also if another content was asked for.")
    statement: Hex32 = Field(description="The statement with this content.")
    content: dict[str, Any]
    seal_all: bool = Field(False, description="Pass this on when you have the gateway seal a copy of the content.")


class OpeningDocument(Model):
    """One entry in a gateway's log of openings."""

    time_ms: int
    by: str
    kid: Hex32 = Field(description="The key with which the reader authenticated.")
    subject: str
    kind: Literal["envelope", "document", "names"]
    sha256: Hex32 | None = Field(description="null where only the names of documents were listed.")
    purpose: str


class OpeningPage(Model):
    """A page of the log of openings, oldest first."""

    openings: list[OpeningDocument]
    next: str | None


class ErasureTaken(Model):
    """Confirmation that an erasure request or response is on the gateway's disk."""

    id: Hex32
    new: bool


class ErasureDocument(Model):
    """An erasure request, or the response to one."""

    id: Hex32
    subject: str
    by: str
    time_ms: int = Field(description="When the gateway received it.")
    erased: list[Hex32] | None = Field(description="Hashes of the deleted files; null for a request or a refusal.")
    refused: str | None = Field(None, description="Why a request was refused; otherwise null.")
    open: bool = Field(description="A request that nobody has answered yet.")
    statement: str = Field(description="The signed statement, base64.")


class ErasurePage(Model):
    """A page of erasure requests and responses, oldest first."""

    erasures: list[ErasureDocument]
    next: str | None


class HoldTaken(Model):
    """Confirmation that a statement that places or lifts a legal hold is on the gateway's disk."""

    id: Hex32
    new: bool


class HoldDocument(Model):
    """A statement that places a legal hold or lifts earlier ones."""

    id: Hex32
    subject: str
    by: str
    time_ms: int = Field(description="When the gateway received it.")
    reason: str
    lifts: list[Hex32] | None = Field(None, description="Ids of the holds that it lifts; null for a hold.")
    stands: bool = Field(description="A hold that nobody has lifted.")
    statement: str = Field(description="The signed statement, base64.")


class HoldPage(Model):
    """A page of placed and lifted legal holds, oldest first."""

    holds: list[HoldDocument]
    next: str | None


class ErasurePlan(Model):
    """What an erasure would delete at this gateway, and what stands against it."""

    subject: str
    known: bool = Field(description="False if the subject has no record, file or request, as after a typing mistake.")
    subjects: list[str] = Field(description="A participant's declarations and movements, and then the subject itself.")
    files: list[AttachmentAbout] = Field(description="Sign the hashes of all these, also of those that are deleted.")
    related: list[AttachmentAbout] = Field(description="Files of official documents and movements, which remain.")
    holds: list[HoldDocument] = Field(description="The legal holds that cover any of the subjects or files.")
    recorded: list[Hex32] = Field(description="If nothing is left to delete, record or answer: the ids of the records.")


class ErasureRecords(Model):
    """The signed record of an erasure."""

    statements: list[str] = Field(min_length=1, description="Statements of the kind `erasure.done`, base64.")


class ErasureResult(Model):
    """How far an erasure has got."""

    state: Literal["erased", "held", "changed", "interrupted"]
    deleted: list[Hex32] = Field(description="The signed files that are deleted, now or earlier.")
    in_doubt: list[Hex32] = Field(description="A file whose deletion was interrupted. It may be gone.")
    recorded: list[Hex32] = Field(description="The ids of the statements that the gateway has stored.")
    holds: list[HoldDocument] = Field(description="For `held`: the legal holds that keep the other files.")
    reason: str | None = Field(default=None, description="For `interrupted`: what has failed.")


class EnvelopeKeyDocument(Model):
    """An X25519 key that an authority published."""

    kid: Hex32
    public: Hex32
    since_ms: int
    until_ms: int | None = Field(description="When the next key replaced it; null for the present key.")
    by: str
    statement: Hex32


class AuthorityEnvelopeKeys(Model):
    """The envelope keys of one authority, the current one last."""

    authority: str
    keys: list[EnvelopeKeyDocument]
    status_proof: str | None = Field(
        None, description="Of the record `envelope_keys/AUTHORITY`, in base64. Null if it has no key."
    )


class EnvelopeKeysDocument(Model):
    """The envelope keys of all authorities."""

    authorities: list[AuthorityEnvelopeKeys]

"""Tells a repeat from a new message, by the identity that its sender gave it.

The `cti` of a message's statements follows from its identity, so the ledger takes each once.

### Repeats

A repeated message changes nothing, even if it is reformatted or comes through another input. The connector recognises a
repeat by the first of these identities that the message has:

| identity | the same identity with other content |
| --- | --- |
| a receipt's number, code and `NOTICE_DATE` | is a conflict if its note or reference differs |
| a declaration's `EDocId`, `ClientSeqNo` or `SeqNo` | asks for an amendment, with `amend = true` |
| a decision's `id` | is a conflict |
| a CloudEvent's `source` and `id` | is a conflict |
| `webhook-id`, or AMQP's `message_id` | is a conflict |
| its content | is a new message |

A *conflict* becomes a dead letter. To make a decision a second time on purpose, give the message a new id.

- A declaration's file is a conflict if its id belongs to a version that has been replaced, or to a declaration with
  another customs number, UCR or declarant.
- To compare two messages with one id, the connector looks only at the values that `paths` reads. Other values, such as
  a count of attempts, are ignored.
- If a message became a dead letter before anything was signed, you may correct it and send it under the same id.
- If the folder `data` is lost, the connector no longer knows the content of earlier messages. It then takes a statement
  with the same id, kind and subject for a repeat, and notices no conflict.
- When you change a file's parties, transport, documents or goods, keep its id. If the file has no customs number or
  UCR, a new id would make it a second declaration. After a rejection, a corrected file can have the old id or a new
  one.
- An unchanged file under a new id is taken for a repeat. If it was really a second consignment, that shows only when a
  decision gives the new id another customs number. Every decision with that id then becomes a dead letter, so that none
  is applied to the first declaration.
- Send a declaration's files in order. If the original arrives after a changed file, it requests an amendment back to
  the old content, which customs can refuse. Decisions on the original wait meanwhile.

Some systems reuse their message ids, for example by counting from 1 each day. For those, set `unique_ids = false`. The
connector then ignores `webhook-id`, `message_id` and the id of a declaration's file. Two messages with one `id` are the
same only if their kind and subject are equal too.
"""

import codecs
import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Any

from comity._api.connect.config import Input
from comity._api.connect.errors import BadMessageError
from comity._api.connect.followers.records import Intent
from comity._api.connect.inputs.documents import Decision, Document, Export, canonical_form, references_in
from comity._api.connect.inputs.inbox import DONE, Inbox, InboxMessage, SenderIds
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.inbound.inputs import DeclarationFile, ReceiptFile


def _hash(*parts: Any) -> bytes:
    return sha256(json.dumps(parts, sort_keys=True, default=repr).encode()).digest()


@dataclass(frozen=True, slots=True)
class Identity:
    """Of one document. It signs with the first of `seeds`, and a statement with any of them counts as its own.

    `content` is a hash of what the document says, and `label` names its id in a reason.
    """

    seeds: tuple[bytes, ...]
    content: bytes = b""
    label: str = ""

    def intent(self, kind: str, subject: str, step: str = "", payload: Mapping[str, Any] | None = None) -> Intent:
        """`step` tells the statements of one document apart."""
        first, *others = (seed + step.encode() for seed in self.seeds)
        return Intent(kind, subject, first, payload or {}, other_seeds=tuple(others))


class Identifier:
    """Raises BadMessageError for a conflict. `input_names` are those of all inputs."""

    def __init__(self, inbox: Inbox, input_names: Collection[str]) -> None:
        self._inbox = inbox
        self._input_names = input_names

    def identify(
        self, source: Input, message: InboxMessage, body: bytes, documents: Sequence[Document]
    ) -> list[Identity] | None:
        """Return the identity of each document, or None for the repeat of a message that is done."""
        ids = message.ids if source.has_unique_ids else message.ids._replace(transport="")
        found = [_identity(each, ids, body) for each in documents]
        whole = _hash([(each.seeds, each.content) for each in found])
        contents, labels = {whole: whole}, {}
        if source.has_unique_ids:
            for key, content, label in _claimed_ids(source, ids, documents, found, whole):
                contents[key], labels[key] = content, label
        claims = self._inbox.claim(message, contents)
        for key, label in labels.items():
            if claims[key].content != contents[key]:
                raise _conflict(label, claims[key].name)
        # Also one that signed nothing: its steps might apply to the record as it is now.
        if claims[whole].status == DONE:
            return None
        digests = self._earlier_digests(message, ids, body)
        return [
            self._with_earlier_seeds(identity, document, place, message, digests)
            for place, (identity, document) in enumerate(zip(found, documents, strict=True))
        ]

    def claim_statements(self, message: InboxMessage, identity: Identity, ctis: Collection[bytes]) -> None:
        """Inputs have ids of their own, but two contents under one id must not share a statement."""
        if identity.label:
            for claim in self._inbox.claim(message, dict.fromkeys(ctis, identity.content)).values():
                if claim.content != identity.content:
                    raise _conflict(identity.label, claim.name)

    def _earlier_digests(self, message: InboxMessage, ids: SenderIds, body: bytes) -> list[bytes]:
        """Return the hashes under which release 0.3.0, which went by the bytes, may have decided this message."""
        bare = body.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")
        forms = (mark + text for text in (bare, bare.replace(b"\n", b"\r\n")) for mark in (b"", codecs.BOM_UTF8))
        digests = [sha256(each).digest() for each in dict.fromkeys((body, *forms))]
        if not ids.transport:
            return digests
        # It kept the transport's id as the message's name.
        digests = [each for each in digests if not self._inbox.had_other_id(message.input, each, ids.transport)]
        return [*digests, *self._inbox.digests_named(message.input, ids.transport)]

    def _with_earlier_seeds(
        self, identity: Identity, document: Document, place: int, message: InboxMessage, digests: Sequence[bytes]
    ) -> Identity:
        texts = [digest + str(place).encode() for digest in digests]
        if isinstance(document, Decision) and document.id:
            names = dict.fromkeys((message.input, *self._input_names))
            texts = [f"{name}\n{document.id}".encode(errors="replace") for name in names] + texts
        earlier = tuple(sha256(each).digest() for each in texts)
        # The statement of a message that waited through the upgrade may still be on its way to the log.
        return replace(
            identity, seeds=earlier + identity.seeds if message.is_from_format_1 else identity.seeds + earlier
        )


def _claimed_ids(
    source: Input, ids: SenderIds, documents: Sequence[Document], found: Sequence[Identity], whole: bytes
) -> Iterator[tuple[bytes, bytes, str]]:
    """Yield the key of each id in a message, the hash of the content that it stands for, and its label."""
    labels = [each.label for each in found if each.label]
    labels += [f"the {name} id {value!r}" for name, value in ids._asdict().items() if value]
    yield from ((_hash("id", source.name, label), whole, label) for label in labels)
    for document, identity in zip(documents, found, strict=True):
        # A response has no time, so its numbers are no id. A receipt may come again in a file with other receipts.
        if isinstance(document, ReceiptFile) and (receipt := document.receipt).time_ms:
            content = _hash(sorted(receipt.references), receipt.message.split())
            yield identity.seeds[0], content, f"the receipt {receipt.code} with this number and time"


def _conflict(label: str, earlier_name: str) -> BadMessageError:
    return BadMessageError(
        f"conflict: {label:.200} came before with other content, in {earlier_name}: give a new message a new id"
    )


def _identity(document: Document, ids: SenderIds, body: bytes) -> Identity:
    if isinstance(document, ReceiptFile):
        receipt = document.receipt
        about = receipt.number or sorted(receipt.references)
        return Identity((_hash("receipt", about, receipt.code, receipt.time_ms),))
    own_id = document.id if isinstance(document, Decision) else ""
    given = own_id or ids.event or ids.transport
    # A system may keep a declaration's reference through its amendments. The file's content has the reference.
    if not given or (not isinstance(document, Decision) and _has_reference(document)):
        return Identity((_hash("content", sha256(canonical_form(body)).hexdigest()),))
    if isinstance(document, Decision):
        # XML has a number as text.
        values = {name: str(value) if type(value) is int else value for name, value in document.values.items()}
        content = _hash(document.kind, document.code, document.subject, document.reference, values)
    else:
        content = sha256(canonical_form(body)).digest()
    origin = "message" if own_id else "event" if ids.event else "transport"
    return Identity((_hash("id", given),), content, f"the {origin} id {given!r}")


def _has_reference(document: Export | DeclarationFile) -> bool:
    if isinstance(document, DeclarationFile):
        return bool(document.references or document.number)
    with suppress(FormatError):  # planning reports it
        return bool(references_in(document.file))
    return False

"""Stand-ins for the two national systems. They read and write their own XML in folders, and know nothing of Comity.

China's speaks `DecMessage` and the single window's receipts. No sample of a Kazakh decision is public, so that message
is model-written.
"""

import datetime
import json
import random
import uuid
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from xml.etree import ElementTree

from comity._ledger.paths import matching
from comity._nodes.demo.customs_numbers import declaration_number

_SAMPLES = Path(__file__).parent / "scenarios" / "national"
_BEIJING = datetime.timezone(datetime.timedelta(hours=8))
_FIRST_SERIAL = 8_000

_KAZAKH_TABLES = """
[in.customs.declarants]
"010140000127" = "{trader}"

[in.customs.paths]
code = "Code"
reference = "DocumentId"
number = "RegistrationNumber"

[in.customs.codes]
ACCEPTED = ["declaration.register", "declaration.accept"]
RELEASED = "declaration.release"
IMPORT_REGISTERED = ["declaration.recognise", "declaration.declare_import"]
IMPORT_RELEASED = "declaration.release_import"
"""
_CHINESE_TABLES = """
[in.customs.declarants]
"91654200MA7700009X" = "{trader}"

[in.customs.codes]
L = [
    {{ kind = "declaration.register", side = "home" }},
    {{ kind = "declaration.accept", side = "home" }},
    {{ kind = "declaration.recognise", side = "partner" }},
]
P = [{{ kind = "declaration.release", side = "home" }}]
"""
_CONFIG = """
gateway = "{gateway}"
policy = {policy}
participant = "{participant}"
key = {key}
envelope_keys = [{envelope_key}]
data = "data"
poll_ms = 200

[out.drafts]
folder = "to-customs"
format = "{format}"
side = "partner"
from = {first}

[in.customs]
folder = "from-customs"
settle_s = 0.2
kinds = ["declaration.*"]

[in.customs.defaults]
reason = "accepted by the national system"
legal_basis = {{ {legal_basis} }}
"""


def _xml(root: str, **children: str) -> str:
    element = ElementTree.Element(root)
    for name, text in children.items():
        ElementTree.SubElement(element, name).text = text
    return ElementTree.tostring(element, encoding="unicode", xml_declaration=True)


class NationalSystem(ABC):
    """Writes its messages in a random order, each in two halves. `received` counts the drafts by their reference."""

    format: str
    _tables: str
    _reference_element: str

    def __init__(self, folder: Path, rng: random.Random) -> None:
        self.folder = folder
        self.config = folder / "connect.toml"
        self.received: Counter[str] = Counter()
        self.written = 0
        self._rng = rng
        self._serial = _FIRST_SERIAL
        self._to_write: list[str] = []
        self._half_written: tuple[Path, bytes] | None = None
        self._inbound, self._outbound = folder / "to-customs", folder / "from-customs"
        for each in (self._inbound, self._outbound):
            each.mkdir(parents=True)

    def configure(self, files: Mapping[str, Path], legal_basis: Mapping[str, object], **settings: object) -> None:
        """Write the connector's file. `files` has policy, key and envelope_key."""
        basis = ", ".join(f"{name} = {json.dumps(str(text))}" for name, text in legal_basis.items())
        paths = {name: json.dumps(str(path)) for name, path in files.items()}
        text = (_CONFIG + self._tables).format(format=self.format, legal_basis=basis, **paths, **settings)
        self.config.write_text(text.lstrip(), encoding="utf-8")

    @property
    def is_busy(self) -> bool:
        """Whether a message is still to be written, or to be taken by the connector."""
        return bool(self._to_write or self._half_written or any(self._outbound.iterdir()))

    def declare_export(self) -> None:
        self._serial += 1
        self._to_write += self._export(self._serial)

    def work(self) -> None:
        """Consume the drafts that have arrived, and write half a message."""
        for path in matching(self._inbound, "[!.]*.xml"):
            reference = ElementTree.parse(path).findtext(f".//{{*}}{self._reference_element}") or ""
            path.rename(self.folder / path.name)
            self.received[reference] += 1
            self._serial += 1
            self._to_write += self._answers(reference, self._serial)
        if self._half_written is not None:
            path, rest = self._half_written
            with path.open("ab") as file:
                file.write(rest)
            self._half_written = None
        if self._to_write:
            data = self._to_write.pop(self._rng.randrange(min(4, len(self._to_write)))).encode()
            self.written += 1
            path = self._outbound / f"{self.written:05}.xml"
            path.write_bytes(data[: len(data) // 2])
            self._half_written = path, data[len(data) // 2 :]

    @abstractmethod
    def _export(self, serial: int) -> list[str]:
        """Return an export declaration and the decisions on it."""

    @abstractmethod
    def _answers(self, reference: str, serial: int) -> list[str]:
        """Return the decisions on the other country's declaration."""


class KazakhSystem(NationalSystem):
    format = "eaeu-r055"
    _tables = _KAZAKH_TABLES
    _reference_element = "EDocId"

    def _export(self, serial: int) -> list[str]:
        document = str(uuid.UUID(int=serial, version=4))
        sample = (_SAMPLES / "wheat-r055.xml").read_text(encoding="utf-8")
        sample = sample.replace("0d7e52a4-91c6-4f0b-8a35-6b1f4c2e7d90", document).replace("CMR-731001", f"CMR-{serial}")
        return [sample, *self._decisions(document, serial, "ACCEPTED", "RELEASED")]

    def _answers(self, reference: str, serial: int) -> list[str]:
        return self._decisions(reference, serial, "IMPORT_REGISTERED", "IMPORT_RELEASED")

    def _decisions(self, document: str, serial: int, *codes: str) -> list[str]:
        number = f"57301/{datetime.datetime.now(datetime.UTC):%d%m%y}/{serial:07}"
        return [_xml("Decision", DocumentId=document, Code=code, RegistrationNumber=number) for code in codes]


class ChineseSystem(NationalSystem):
    format = "cn-decmessage"
    _tables = _CHINESE_TABLES
    _reference_element = "ClientSeqNo"

    def _export(self, serial: int) -> list[str]:
        reference = f"{serial:018}"
        sample = (_SAMPLES / "loaders-decmessage.xml").read_text(encoding="utf-8").replace("CN-731009", f"CN-{serial}")
        signed = f"<DecSign><ClientSeqNo>{reference}</ClientSeqNo></DecSign></DecMessage>"
        return [sample.replace("</DecMessage>", signed), *self._receipts(reference, serial, is_import=False)]

    def _answers(self, reference: str, serial: int) -> list[str]:
        return self._receipts(reference, serial, is_import=True)

    def _receipts(self, reference: str, serial: int, *, is_import: bool) -> list[str]:
        now = datetime.datetime.now(_BEIJING)
        own = f"{'I' if is_import else 'E'}{now.year}{serial:013}"
        number = declaration_number("CN", serial, now, is_import=is_import)
        receipts = [_xml("DecImportResponse", ResponseCode="0", ClientSeqNo=reference, SeqNo=own)]
        for seconds, code in enumerate("LP"):
            notice = f"{now + datetime.timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%S}"
            receipts.append(_xml("DEC_RESULT", CUS_CIQ_NO=own, ENTRY_ID=number, NOTICE_DATE=notice, CHANNEL=code))
        return receipts

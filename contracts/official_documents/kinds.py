"""The kinds of document. They are data: both authorities add or change one by a proposal, without a new release.

The state stores only the kinds that proposals have set. Like the default of a parameter, `DEFAULT_KINDS` is part of
version 1 of the contract `document` and never changes. Its Russian, Kazakh and Chinese titles are model-written.

## Official documents

Goods may need official documents, such as a plant health certificate or a quota. One side issues the document, and the
other side, its *partner*, recognises or refuses it. It is *in force* while it is valid and recognised. Each truck's
goods are *written off*, that is, deducted from the quantity that it covers. A new network knows these kinds:

| kind | issued by | applies to | effect |
| --- | --- | --- | --- |
| `phytosanitary`, `veterinary` | an agency | a declaration that cites its number | net mass is written off |
| `origin`, `quota` | an agency or customs | the same | the same |
| `producer` | an agency or customs | a goods item that names its registration | must be in force until the handover |
| `aeo` | customs | its holder's declarations | first in the work queue; shown in the pass |
| `road_permit` | an agency | its holder's trucks | each uses one trip |
| `inspection` | an agency or customs | one movement | the partner can waive its own |

A declaration cites a document by its number, in which spaces, case and the kind of punctuation do not matter.

The issuer can extend a document with `renew`, or replace it with `issue --replaces`, which carries over what trucks
have used. In both cases, the partner must recognise the document again.
"""

from dataclasses import astuple, dataclass, fields
from typing import Any, cast

from comity._contracts.kernel.plain_view import View
from comity._contracts.kernel.working_set import WorkingSet, encode_record, record_fields

KINDS_KEY = "documents/kinds"
_TAG = "document_kinds.v1"
MAX_KINDS = 64
MAX_VALID_DAYS = 3_660

# What a document is about, which decides how a consignment comes to use it.
GOODS = "goods"  # a declaration cites its number, or it is issued or presented for the declaration
PRODUCER = "producer"  # a goods item names its number as the producer's registration
DECLARANT = "declarant"  # it applies to every declaration of its holders
CARRIER = "carrier"  # it applies to every movement of its holders
MOVEMENT = "movement"  # it reports on one movement
SCOPES = (GOODS, PRODUCER, DECLARANT, CARRIER, MOVEMENT)

# What each truck writes off.
NO_UNIT, MASS, TRIPS = "none", "mass", "trips"
UNITS = (NO_UNIT, MASS, TRIPS)

# Who issues it. `nobody` retires a kind: its documents stay valid, and no new ones are issued.
BY_AGENCY, BY_CUSTOMS, BY_EITHER, BY_NOBODY = "agency", "customs", "either", "nobody"
ISSUERS = (BY_AGENCY, BY_CUSTOMS, BY_EITHER, BY_NOBODY)


@dataclass(frozen=True, slots=True)
class DocumentKind:
    """The definition of one kind of document."""

    name: str
    title: str
    applies_to: str
    unit: str
    issued_by: str
    valid_days: int  # the longest validity, and that of a document without a last day
    cited_as: str = ""  # the `certificate` mark of a declaration's document; its `kind` may also be `name`
    priority: bool = False  # its holder is a trusted trader
    title_ru: str = ""
    title_kk: str = ""
    title_zh: str = ""
    revision: int = 1

    def view(self) -> View:
        return {each.name: getattr(self, each.name) for each in fields(self)}


def _titles(russian: str, kazakh: str, chinese: str) -> dict[str, Any]:
    return {"title_ru": russian, "title_kk": kazakh, "title_zh": chinese}


DEFAULT_KINDS = (
    DocumentKind(
        "phytosanitary",
        "Phytosanitary certificate",
        GOODS,
        MASS,
        BY_AGENCY,
        90,
        "phytosanitary",
        **_titles("Фитосанитарный сертификат", "Фитосанитариялық сертификат", "植物检疫证书"),
    ),
    DocumentKind(
        "veterinary",
        "Veterinary certificate",
        GOODS,
        MASS,
        BY_AGENCY,
        90,
        "veterinary",
        **_titles("Ветеринарный сертификат", "Ветеринариялық сертификат", "兽医卫生证书"),
    ),
    DocumentKind(
        "origin",
        "Certificate of origin",
        GOODS,
        MASS,
        BY_EITHER,
        366,
        "origin",
        **_titles("Сертификат о происхождении", "Шығу тегі туралы сертификат", "原产地证书"),
    ),
    DocumentKind(
        "aeo",
        "Authorised economic operator",
        DECLARANT,
        NO_UNIT,
        BY_CUSTOMS,
        1_830,
        priority=True,
        **_titles("Уполномоченный экономический оператор", "Уәкілетті экономикалық оператор", "经认证的经营者"),
    ),
    DocumentKind(
        "producer",
        "Approved producer or plant",
        PRODUCER,
        NO_UNIT,
        BY_EITHER,
        1_830,
        **_titles("Аттестованное предприятие", "Аттестатталған кәсіпорын", "注册生产企业"),
    ),
    DocumentKind(
        "inspection",
        "Inspection result",
        MOVEMENT,
        NO_UNIT,
        BY_EITHER,
        30,
        **_titles("Результат досмотра", "Тексеру нәтижесі", "查验结果"),
    ),
    DocumentKind(
        "road_permit",
        "Road permit",
        CARRIER,
        TRIPS,
        BY_AGENCY,
        400,
        **_titles("Разрешение на перевозку", "Тасымалдауға рұқсат", "国际道路运输行车许可证"),
    ),
    DocumentKind(
        "quota",
        "Quota",
        GOODS,
        MASS,
        BY_EITHER,
        400,
        "permit",
        **_titles("Квота", "Квота", "配额"),
    ),
)
_DEFAULTS = {kind.name: kind for kind in DEFAULT_KINDS}


@dataclass(frozen=True, slots=True)
class _AgreedKinds:
    """The kinds that proposals have added or changed, in the order of their names."""

    kinds: tuple[DocumentKind, ...]

    def encode(self) -> bytes:
        return encode_record(_TAG, (tuple(astuple(kind) for kind in self.kinds),))


def _decode(raw: bytes) -> _AgreedKinds:
    (kinds,) = cast(Any, record_fields(_TAG, raw, 1))
    return _AgreedKinds(tuple(DocumentKind(*each) for each in kinds))


def _agreed(working: WorkingSet) -> dict[str, DocumentKind]:
    record = working.record(KINDS_KEY, _AgreedKinds, _decode)
    return {} if record is None else {kind.name: kind for kind in record.kinds}


def document_kinds(working: WorkingSet) -> dict[str, DocumentKind]:
    """Return the kinds in force by name: the default ones first. There are none without the contract `document`."""
    return {} if working.row("contract/document") is None else _DEFAULTS | _agreed(working)


def put_kind(working: WorkingSet, kind: DocumentKind) -> None:
    agreed = _agreed(working) | {kind.name: kind}
    working.put(KINDS_KEY, _AgreedKinds(tuple(agreed[name] for name in sorted(agreed))))

"""The view of a declaration. Its content also has the optional fields of the payload that was signed."""

from typing import NotRequired, TypedDict

from comity._contracts.view_types.common import NoteView, PendingView, RecordedView, SinceView


class MoneyView(TypedDict):
    """An amount in the currency's smallest unit."""

    amount: int
    currency: str


DangerView = TypedDict("DangerView", {"un": str, "class": str | None, "packing_group": str | None})


class GoodsItemView(TypedDict):
    hs: str
    description: str | None
    mass_g: int | None
    packages: int | None
    value: MoneyView | None
    dangerous: DangerView | None


class GoodsListView(TypedDict):
    """The hash and the summary of a goods list that is kept beside the ledger."""

    sha256: str
    items: int
    mass_g: int | None
    hs: list[str]
    dangerous: list[DangerView]
    sealed: list[str]


class CitedDocumentView(TypedDict):
    kind: str
    number: str
    sha256: str | None


class ContentView(TypedDict):
    """What is declared. A sealed field is null, and its hash is in `commitments`."""

    consignor: str | None
    consignee: str | None
    origin: str
    destination: str
    gross_mass_g: int
    goods: list[GoodsItemView]
    goods_list: GoodsListView | None
    containers: list[str]
    documents: list[CitedDocumentView]
    value: MoneyView | None
    commitments: dict[str, str]
    envelope_sha256: str | None


class RequestedAmendmentView(TypedDict):
    reason: str
    content: ContentView
    statement: str | None


class LegalBasisView(TypedDict):
    agreement: str
    article: str
    effective: str


class DecidedView(TypedDict):
    """When, by which statement and by whom it was decided; null until then."""

    time_ms: int | None
    statement: str | None
    by: str | None


class RecognitionView(TypedDict):
    """The partner authority's decision on a declaration."""

    state: str
    version: int | None
    in_force: bool
    in_force_under_way: bool
    number: str | None
    reason: str | None
    reason_code: str | None
    legal_basis: LegalBasisView | None
    since: DecidedView


class ImportReceiptView(TypedDict):
    code: str | None
    time_ms: int | None


class ImportFiguresView(TypedDict, total=False):
    """The figures of an import declaration, as they were signed."""

    envelope_sha256: str


class ImportQuestionView(TypedDict):
    """What the partner is asked about an import declaration. It answers with `assign_import`."""

    kind: str  # `which_trucks`, or `still_refused` if a release may have the goods of the trucks that it names
    only_truck: str | None  # the export's truck, unless the export is a lot
    needs_repeat: bool  # if they stay refused, assign the same trucks to this cancellation again
    releases: list[str]  # if they stay refused, name the trucks of one of these imports; the latest is first


class ImportProcedureView(TypedDict):
    """What an import declaration asks for, if that is not a first release. Its `state` says whether it is approved."""

    kind: str  # `storage`, `from_storage`, `back_to_storage`, `refusal`, `late_refusal`, `other` or `unknown`
    awaits_answer: bool  # it may refuse goods: the partner cancels it, and names the trucks that stay refused
    refused_truck: str | None  # the export's only truck, if the approval refuses its whole load


class ImportView(TypedDict):
    """A declaration of these goods in the partner's country."""

    number: str
    state: str
    since: SinceView
    control: str | None
    receipt: ImportReceiptView | None
    figures: ImportFiguresView | None
    figures_statement: str | None
    movements: NotRequired[list[str]]  # the trucks that it concerns, once the partner has said
    procedure: NotRequired[ImportProcedureView]
    question: NotRequired[ImportQuestionView]
    may_have_refused_goods: NotRequired[bool]  # of an entry into a warehouse, which then does not count as imported


class ImportDifferenceView(TypedDict):
    """A figure on which the export and its imports differ."""

    field: str
    kind: str
    hs: str
    unit: str | None
    exported: str | None
    imported: str | None


class TruckloadView(TypedDict):
    mrn: str
    mass_g: int


class ConsignmentView(TypedDict):
    """How much of the goods has left, is under way, and remains."""

    gone_g: int
    under_way_g: int
    to_come_g: int
    breached_g: NotRequired[int]
    under_way: list[TruckloadView]


class DeclarationView(TypedDict):
    """A customs declaration, and its recognition by the other authority."""

    ucr: str
    status: str
    version: int
    home: str
    partner: str
    declarant: str
    carrier: str | None
    numbers: dict[str, str | None]
    content: ContentView
    content_statement: str | None
    attachments: list[str]
    lodged: RecordedView
    since: SinceView
    amendment: RequestedAmendmentView | None
    invalidation_requested: str | None
    control: str | None
    control_result: str | None
    reasons: list[str]
    reason_code: str | None
    notes: list[NoteView]
    recognition: RecognitionView
    imports: list[ImportView]
    earlier_imports: NotRequired[list[ImportView]]  # cancelled ones whose numbers were used again
    differences: list[ImportDifferenceView]
    movements_open: int
    exits: int
    consignment: ConsignmentView | None
    exit_evidence: CitedDocumentView | None
    flagged: int
    pending: list[PendingView]
    share_g: NotRequired[int]  # only in a list that is filtered by `amount`

"""A method for each statement of the newest contract versions.

`make generate` writes this file; do not edit it.
"""

import datetime
from typing import Literal

from comity._api.client.sdk.payloads import (
    Batch,
    Change,
    ContainerTare,
    Content,
    CountedQuantity,
    CoveredGoods,
    CrossedGoods,
    Detail,
    Evidence,
    Finding,
    Fix,
    Guarantee,
    ImportFigures,
    Inspection,
    LegalBasis,
    LineFinding,
    Manifest,
    NewSeal,
    OnwardTransit,
    Passage,
    Receipt,
    Referral,
    RemovedGoods,
    RuledGoods,
    RuledMovement,
    RuledRemoval,
    SealReading,
    Share,
)
from comity._api.client.sdk.signing import Statements
from comity._contracts.escort import telemetry


class MovementStatements[R](Statements[R]):
    """The statements of the contract `escort`."""

    def plan(
        self,
        *,
        declarations: list[str] | None = None,
        truck: str | None = None,
        vehicle: str | None = None,
        carrier: str | None = None,
        receiver: str | None = None,
        containers: list[str] | None = None,
        exit_post: str | None = None,
        entry_post: str | None = None,
        route: list[str] | None = None,
        corridor_m: int | None = None,
        limit_to_border_s: int | None = None,
        limit_to_destination_s: int | None = None,
        empty: bool | None = None,
        partner: str | None = None,
        tare_g: int | None = None,
        manned: bool | None = None,
        priority: Literal["live_animals", "perishable", "aid"] | None = None,
        guarantee: Guarantee | None = None,
        trailer: str | None = None,
        manifest: Manifest | None = None,
        request: str | None = None,
        on_paper: bool | None = None,
        seal_count: int | None = None,
        burns_fuel: bool | None = None,
        container_tares: list[ContainerTare] | None = None,
        by_crane: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of departure plans a movement: its goods, or that it is empty; vehicle, posts, route and time
        limits.

        - `declarations`: none for an empty vehicle
        - `truck`: participant id of the vehicle's computer
        - `carrier`: liable up to the handover
        - `receiver`: liable after the handover; for an empty vehicle, the carrier by default
        - `limit_to_destination_s`: omit if an empty vehicle's journey ends at the border
        - `empty`: true: a vehicle or containers without goods
        - `partner`: the destination authority of an empty vehicle
        - `tare_g`: mass of the vehicle without goods; it includes the containers, unless it is `empty`
        - `manned`: whether somebody is on board; required without `truck`
        - `priority`: the kind of urgent goods
        - `guarantee`: released when the movement is discharged
        - `trailer`: the trailer's plate
        - `manifest`: the list of parcels, one to a line, which is stored off the ledger
        - `request`: the reference of the carrier's `trip.request` that it answers
        - `on_paper`: true: it has already happened, and a joint ruling will say how
        - `seal_count`: how many seals a terminal must apply
        - `burns_fuel`: whether the vehicle's mass changes on the road; by default, if manned
        - `container_tares`: for containers that have not started from this side before
        - `by_crane`: true: the chassis weighs in without its containers
        """
        return self._statement("escort.plan", locals())

    def load(
        self,
        *,
        containers: list[str],
        mass_g: int | None = None,
        not_weighed: str | None = None,
        tare_g: int | None = None,
        container_types: list[str] | None = None,
        estimate_g: int | None = None,
        mass_reason: str | None = None,
        quantities: list[CountedQuantity] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        shares: list[Share] | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The departure side has loaded, and has weighed or says why not. Before the start, a second report
        replaces the first.

        - `not_weighed`: why there is no mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `container_types`: as marked on each container, in the same order; their tare does not count as goods
        - `estimate_g`: from documents or volume, if not weighed; by default the whole remaining mass counts
        - `mass_reason`: why the loading is reported again after the start
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `shares`: how the load divides between its declarations and containers, by the documents
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        """
        return self._statement("escort.load", locals())

    def seal(
        self,
        *,
        seals: list[NewSeal] | None = None,
        unsealed: str | None = None,
        photo_sha256: bytes | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs or the terminal of departure has closed the load with these seals, or says why there are none. A
        second report before the start replaces the seals.

        - `seals`: new seals
        - `unsealed`: why no seal is applied
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.seal", locals())

    def start(self, *, note: str | None = None, idempotency_key: str | None = None) -> R:
        """Customs of departure starts the movement; the time limit to the border begins."""
        return self._statement("escort.start", locals())

    def refuse_start(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of departure cancels the plan; its containers are free again. Under the newest contract version,
        use `escort.end` with `result` `cancelled`.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.refuse_start", locals())

    def position(
        self,
        *,
        fix: Fix | telemetry.Fix | None = None,
        batch: Batch | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The truck reports where it is, or the hash of a batch of fixes.

        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.position", locals())

    def reach_border(
        self,
        *,
        fix: Fix | telemetry.Fix | None = None,
        photo_sha256: bytes | None = None,
        in_place_of: Literal["truck", "gate"] | None = None,
        reason: str | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        photo: bytes | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The truck or the departure gate reports arrival at the border. The state changes when both have
        reported.

        - `in_place_of`: the device for which an officer reports
        - `reason`: why the device cannot report
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.reach_border", locals())

    def offer(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        photo_sha256: bytes | None = None,
        not_weighed: str | None = None,
        mass_reason: str | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The departure side reads the seals, weighs, and offers the goods. A difference holds them.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `mass_reason`: why the mass differs from the loaded mass, such as rain on coal
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.offer", locals())

    def accept(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        photo_sha256: bytes | None = None,
        not_weighed: str | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        note: str | None = None,
        found: list[str] | None = None,
        by_line: list[LineFinding] | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The destination side reads the seals, weighs, and reports any other difference. If nothing differs and
        nothing is open, custody and liability pass.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `found`: other differences, such as goods on an empty truck
        - `by_line`: differences in single lines of the manifest
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.accept", locals())

    def accept_with_differences(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        not_weighed: str | None = None,
        found: list[str] | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        by_line: list[LineFinding] | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The destination terminal finds differences from the offer; the authorities decide. Under the newest
        contract version, use `escort.accept`.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `found`: other differences, such as goods on an empty truck
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `by_line`: differences in single lines of the manifest
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.accept_with_differences", locals())

    def refuse_handover(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The destination side does not accept the goods; the departure side may offer them again.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.refuse_handover", locals())

    def resolve(
        self,
        *,
        decision: Literal["handed_over", "returned"],
        reason: str | None = None,
        seals: list[NewSeal] | None = None,
        unsealed: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer of each authority says how the dispute should end. It ends when both say the same. If seals
        were not intact, the goods need new ones before the handover. Under the newest contract version, use
        `escort.rule`.

        - `reason`: in words; required without `reason_code`
        - `seals`: new seals
        - `unsealed`: why no seal is applied
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.resolve", locals())

    def turn_back(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer of the departure side takes a truck back from the border, with its goods. Under the newest
        contract version, use `escort.end` with `result` `returned`.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.turn_back", locals())

    def arrive(
        self,
        *,
        fix: Fix | telemetry.Fix | None = None,
        photo_sha256: bytes | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        photo: bytes | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The destination terminal reports the arrival.

        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.arrive", locals())

    def unload(
        self,
        *,
        as_declared: bool,
        seals: list[SealReading] | None = None,
        mass_g: int | None = None,
        note: str | None = None,
        not_weighed: str | None = None,
        declarations: list[str] | None = None,
        new_seals: list[NewSeal] | None = None,
        unsealed: str | None = None,
        findings: list[str] | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        by_line: list[LineFinding] | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of destination records the unloading. If the goods are as declared, this discharges the
        movement.

        - `seals`: every seal in force; required if there are any
        - `not_weighed`: why there is no mass
        - `declarations`: the declarations unloaded here, if the others continue to another place
        - `new_seals`: for the goods that continue
        - `unsealed`: why no seal is applied
        - `findings`: differences in the goods unloaded here
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `by_line`: differences in single lines of the manifest
        """
        return self._statement("escort.unload", locals())

    def discrepancy(
        self,
        *,
        findings: list[str],
        by_declaration: list[Finding] | None = None,
        by_line: list[LineFinding] | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of destination records the differences from the declarations. Under the newest contract version,
        use `escort.read`.

        - `by_declaration`: the differences for each declaration
        - `by_line`: differences in single lines of the manifest
        """
        return self._statement("escort.discrepancy", locals())

    def recover(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of the side that has custody begins to recover what is owed. Under the newest contract version,
        use `escort.note` with `kind` `recovery`.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.recover", locals())

    def discharge(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of the side that has custody discharges the movement and releases the guarantee.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.discharge", locals())

    def incident(
        self,
        *,
        code: Literal[
            "01",
            "02",
            "03",
            "04",
            "05",
            "06",
            "07",
            "deviation",
            "seal_broken",
            "goods_transferred",
            "imminent_danger",
            "accident",
            "vehicle_changed",
            "goods_destroyed",
            "customs_opened",
            "customs_hold",
        ],
        seal: str | None = None,
        vehicle: str | None = None,
        fix: Fix | telemetry.Fix | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        photo: bytes | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A participant at the movement's location reports an incident. Its code determines the consequence.

        - `seal`: the seal that the incident is about
        - `vehicle`: the vehicle that the goods are on now
        - `reason_code`: the reason, which each side reads in its language
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.incident", locals())

    def resume(
        self,
        *,
        seals: list[NewSeal] | None = None,
        vehicle: str | None = None,
        truck: str | None = None,
        mass_g: int | None = None,
        containers: list[str] | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        unsealed: str | None = None,
        tare_g: int | None = None,
        taken_off: list[str] | None = None,
        limit_s: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        trailer: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        manned: bool | None = None,
        removed: list[RemovedGoods] | None = None,
        removals_before: int | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer lifts their side's stop, and confirms all its open findings. A missing mass is then booked as
        lost, which cannot be undone, so `answer` a wrong reading first.

        - `seals`: new seals
        - `vehicle`: still accepted, but use `escort.amend`
        - `truck`: still accepted, but use `escort.amend`
        - `mass_g`: still accepted, but use `escort.amend`
        - `containers`: still accepted, but use `escort.amend`
        - `unsealed`: why no seal is applied
        - `tare_g`: still accepted, but use `escort.amend`
        - `taken_off`: still accepted, but use `escort.amend`
        - `limit_s`: still accepted, but use `escort.amend`
        - `quantities`: still accepted, but use `escort.amend`
        - `trailer`: still accepted, but use `escort.amend`
        - `reason_code`: the reason, which each side reads in its language
        - `manned`: still accepted, but use `escort.amend`
        - `removed`: still accepted, but use `escort.amend`
        - `removals_before`: still accepted, but use `escort.amend`
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.resume", locals())

    def abort(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer of the side that has custody ends a held movement. Under the newest contract version, use
        `escort.end` with `result` `aborted`.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.abort", locals())

    def resolve_overdue(
        self,
        *,
        decision: Literal["continue", "abort", "recover"],
        limit_s: int | None = None,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer of the side that has custody gives a late movement a new limit, or ends it. Under the newest
        contract version, use `escort.amend` or `escort.end` with `result` `aborted`.

        - `limit_s`: the new limit from now, if it continues
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.resolve_overdue", locals())

    def forward(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        not_weighed: str | None = None,
        onward: OnwardTransit,
        note: str | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of destination sends the closed goods on to a third country. This ends the movement.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        """
        return self._statement("escort.forward", locals())

    def send_back(
        self,
        *,
        reason: str | None = None,
        seals: list[NewSeal] | None = None,
        unsealed: str | None = None,
        vehicle: str | None = None,
        truck: str | None = None,
        note: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        containers: list[str] | None = None,
        mass_g: int | None = None,
        tare_g: int | None = None,
        manned: bool | None = None,
        removed: list[RemovedGoods] | None = None,
        removals_before: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of destination sends the goods back. It has custody until the departure side takes them back.

        - `reason`: in words; required without `reason_code`
        - `seals`: new seals
        - `unsealed`: why no seal is applied
        - `vehicle`: still accepted, but use `escort.amend`
        - `truck`: still accepted, but use `escort.amend`
        - `reason_code`: the reason, which each side reads in its language
        - `containers`: still accepted, but use `escort.amend`
        - `mass_g`: still accepted, but use `escort.amend`
        - `tare_g`: still accepted, but use `escort.amend`
        - `manned`: still accepted, but use `escort.amend`
        - `removed`: still accepted, but use `escort.amend`
        - `removals_before`: still accepted, but use `escort.amend`
        """
        return self._statement("escort.send_back", locals())

    def take_back(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        not_weighed: str | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        photo: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The departure side has the goods back, and custody with them. They do not count as an exit.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        """
        return self._statement("escort.take_back", locals())

    def reroute(
        self,
        *,
        exit_post: str,
        entry_post: str,
        route: list[str] | None = None,
        limit_s: int | None = None,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of departure reroutes a movement through other posts, for example if one is closed. Under the
        newest contract version, use `escort.amend`.

        - `limit_s`: time limit from now to the new post; required after the start
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.reroute", locals())

    def control(
        self,
        *,
        control: Literal["documentary", "physical", "scan"],
        result: Literal["satisfactory", "findings"] | None = None,
        not_done: str | None = None,
        sha256: bytes | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs or a scanner reports a control. One that found something opens a finding. Under the newest
        contract version, use `escort.read` or `document.issue` with `kind` `inspection`.

        - `not_done`: why it could not be done
        - `sha256`: hash of the picture or report, which is stored off the ledger
        """
        return self._statement("escort.control", locals())

    def seen(
        self,
        *,
        containers: list[str] | None = None,
        fix: Fix | telemetry.Fix | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        vehicle_left: bool | None = None,
        here: bool | None = None,
        photo: bytes | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A gate or an officer of either side reports what it saw, in any phase. What the side with custody sees
        leaving after the handover is free for the next movement. Under the newest contract version, use
        `escort.read`.

        - `containers`: containers seen leaving on another journey
        - `vehicle_left`: true: the vehicle has left on another journey
        - `here`: true: it is on the sender's side of the line, as an officer implies
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.seen", locals())

    def undo(
        self,
        *,
        statement: bytes,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The side that made the last decision undoes it, if nothing has followed from it.

        - `statement`: the decision to undo
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.undo", locals())

    def give_up(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer of either side ends a movement about which nothing was decided for a long time. Under the
        newest contract version, use `escort.end` with `result` `abandoned`.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.give_up", locals())

    def read(
        self,
        *,
        seals: list[SealReading] | None = None,
        mass_g: int | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        found: list[str] | None = None,
        by_line: list[LineFinding] | None = None,
        photo_sha256: bytes | None = None,
        note: str | None = None,
        fix: Fix | telemetry.Fix | None = None,
        vehicle_left: bool | None = None,
        here: bool | None = None,
        containers_left: list[str] | None = None,
        by_declaration: list[Finding] | None = None,
        passage: Passage | None = None,
        lane: str | None = None,
        some_seals: bool | None = None,
        stands_in_for: list[str] | None = None,
        left_to_officer: Referral | None = None,
        photo: bytes | None = None,
        latitude: float | None = None,
        longitude: float | None = None,
        at: datetime.datetime | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Either side records what it saw, in any phase. Differences become findings. What the side with custody
        sees leaving after the handover is free for the next movement.

        - `seals`: all seals that were seen
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        - `found`: other differences
        - `by_line`: differences in single lines of the manifest
        - `vehicle_left`: true: the vehicle has left on another journey
        - `here`: true: it is on the sender's side of the line, as an officer implies
        - `containers_left`: containers seen leaving on another journey
        - `by_declaration`: the differences for each declaration
        - `passage`: from a lane that asks to open its barrier
        - `lane`: from an officer: the terminal at whose barrier the truck stands
        - `some_seals`: true: seals that it does not name were not looked for
        - `stands_in_for`: from an officer, with `lane`: the silent systems for which to say yes
        - `left_to_officer`: a routine step that an officer has taken
        - `photo`: a JPEG file to upload, instead of `photo_sha256`
        - `latitude`: in degrees; with `longitude` and `at`, instead of `fix`
        - `at`: when the vehicle was there, with its time zone
        """
        return self._statement("escort.read", locals())

    def answer(
        self,
        *,
        findings: list[int],
        verdict: Literal["confirmed", "misread", "vehicle"],
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        reason: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer answers open findings, or gives the second answer to those that await one.

        - `findings`: their numbers
        - `verdict`: `confirmed`: the record follows what was seen; `misread`: it stays; `vehicle`: the
          vehicle's mass differs
        - `reason_code`: the reason, which each side reads in its language
        - `reason`: in words; required without `reason_code`
        """
        return self._statement("escort.answer", locals())

    def amend(
        self,
        *,
        vehicle: str | None = None,
        truck: str | None = None,
        trailer: str | None = None,
        containers: list[str] | None = None,
        seals: list[NewSeal] | None = None,
        unsealed: str | None = None,
        declarations: list[str] | None = None,
        shares: list[Share] | None = None,
        manifest: Manifest | None = None,
        exit_post: str | None = None,
        entry_post: str | None = None,
        route: list[str] | None = None,
        limit_s: int | None = None,
        carrier: str | None = None,
        receiver: str | None = None,
        mass_g: int | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        reason: str | None = None,
        manned: bool | None = None,
        add_seals: list[NewSeal] | None = None,
        removed: list[RemovedGoods] | None = None,
        removals_before: int | None = None,
        burns_fuel: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of the side with custody restates parts of the movement. What is left out stays.

        - `truck`: participant id of that vehicle's computer, if it has changed
        - `trailer`: the trailer's plate
        - `containers`: all containers
        - `seals`: all seals in force
        - `unsealed`: why no seal is applied
        - `declarations`: all declarations
        - `shares`: how the load divides between its declarations and containers, by the documents
        - `manifest`: the list of parcels, one to a line, which is stored off the ledger
        - `limit_s`: the new limit from now
        - `carrier`: takes effect when it consents
        - `receiver`: takes effect when it consents
        - `mass_g`: the current mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `reason_code`: the reason, which each side reads in its language
        - `reason`: in words; required without `reason_code`
        - `manned`: whether somebody is on board; by default, if another vehicle has no `truck`
        - `add_seals`: beside those in force
        - `removed`: goods that have left the vehicle while the rest goes on
        - `removals_before`: the movement's `removals`, against a repetition
        - `burns_fuel`: whether the vehicle's mass changes on the road; by default, if manned
        """
        return self._statement("escort.amend", locals())

    def consent(self, *, note: str | None = None, idempotency_key: str | None = None) -> R:
        """The party that an amendment names as carrier or receiver accepts the liability."""
        return self._statement("escort.consent", locals())

    def rule(
        self,
        *,
        result: Literal["departing", "handed_over", "delivered", "returned", "lost"],
        happened_ms: int,
        goods_g: int | None = None,
        started_ms: int | None = None,
        truck_at_border_ms: int | None = None,
        gate_at_border_ms: int | None = None,
        offered_ms: int | None = None,
        handed_over_ms: int | None = None,
        arrived_ms: int | None = None,
        verdict: Literal["confirmed", "misread"] | None = None,
        breach: Literal["uncontrolled", "unrecognised"] | None = None,
        paper_sha256: bytes | None = None,
        also: list[RuledMovement] | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        reason: str | None = None,
        denies: list[bytes] | None = None,
        shares: list[CrossedGoods] | None = None,
        removed: list[RuledRemoval] | None = None,
        lift_breaches: bool | None = None,
        account: list[RuledGoods] | None = None,
        loaded_g: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer signs what really happened. It takes effect, in any phase, when an officer of the other side
        signs the same.

        - `result`: where the goods really are
        - `happened_ms`: when the result really came about
        - `goods_g`: still accepted, but use `account`
        - `verdict`: on the open findings; `confirmed` by default
        - `breach`: a breach that the record cannot show
        - `paper_sha256`: hash of the paper record
        - `also`: further movements with the same result
        - `reason_code`: the reason, which each side reads in its language
        - `reason`: in words; required without `reason_code`
        - `denies`: statements on record that contradict the time of the crossing, and that both sides hold to
          be wrong
        - `shares`: still accepted, but use `account`
        - `removed`: still accepted, but use `account`
        - `lift_breaches`: true: drop the breaches on record, and judge the crossing again
        - `account`: where all the goods are; a declaration that is left out was not on the vehicle
        - `loaded_g`: the sum of `account`, if that is not what the record has as loaded and gained
        """
        return self._statement("escort.rule", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark", "recovery"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference, in any phase. Only the kind `recovery` changes the
        state: it says that customs has begun to recover what is owed.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("escort.note", locals())

    def free_documents(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer frees the documents of goods that came back for reasons of health.

        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.free_documents", locals())

    def retract_note(
        self,
        *,
        retracts: bytes,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second
        officer of that side signs too.

        - `retracts`: the statement of the note with findings
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.retract_note", locals())

    def release_loaded(
        self,
        *,
        seals: list[SealReading],
        mass_g: int | None = None,
        not_weighed: str | None = None,
        note: str | None = None,
        tare_g: int | None = None,
        quantities: list[CountedQuantity] | None = None,
        containers: list[str] | None = None,
        vehicle: str | None = None,
        trailer: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of destination releases the goods on the truck, which drives on loaded. If nothing differs and
        nothing is open, this discharges the movement.

        - `seals`: every seal in force
        - `not_weighed`: why there is no mass
        - `tare_g`: mass of the vehicle without goods, if `mass_g` includes the vehicle
        - `quantities`: other than mass, such as `LTR` litres, `HEA` head or `XPK` packages
        - `containers`: all containers that were seen
        - `vehicle`: the vehicle that was seen
        - `trailer`: the trailer's plate
        """
        return self._statement("escort.release_loaded", locals())

    def end(
        self,
        *,
        result: Literal["cancelled", "returned", "aborted", "abandoned"],
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """One side ends the movement early.

        - `result`: `cancelled` before the start; `returned` from the border, with the goods; `aborted` after a
          stop or a delay; `abandoned` after a long silence
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("escort.end", locals())


class DeclarationStatements[R](Statements[R]):
    """The statements of the contract `declaration`."""

    def lodge(
        self,
        *,
        home: str,
        partner: str,
        carrier: str | None = None,
        content: Content,
        declarant: str | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A declarant lodges a declaration with its authority, and names the partner that is asked to recognise
        it.

        - `home`: name of the authority that receives the declaration
        - `partner`: name of the authority asked to recognise it
        - `carrier`: participant id of the carrier, who may then read it
        - `declarant`: the trader on whose behalf the home authority's system signs
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.lodge", locals())

    def register(self, *, note: str | None = None, idempotency_key: str | None = None) -> R:
        """The home authority enters the declaration in its register."""
        return self._statement("declaration.register", locals())

    def reject(
        self,
        *,
        reasons: list[str] | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority does not register the declaration, for the reasons given.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.reject", locals())

    def accept(self, *, number: str, note: str | None = None, idempotency_key: str | None = None) -> R:
        """The home authority accepts the declaration under its own number."""
        return self._statement("declaration.accept", locals())

    def control(
        self,
        *,
        control: Literal["documentary", "physical", "scan"],
        note: str | None = None,
        version: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority orders a control of the documents or the goods.

        - `version`: the version that the decision is about
        """
        return self._statement("declaration.control", locals())

    def control_result(
        self,
        *,
        result: Literal["satisfactory", "corrected"],
        content: Content | None = None,
        note: str | None = None,
        version: int | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority records what the control found; a corrected content is a new version.

        - `content`: the whole corrected content, if corrected
        - `version`: the version that the decision is about
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.control_result", locals())

    def refuse(
        self,
        *,
        reasons: list[str] | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        version: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority refuses release, for the reasons given.

        - `reason_code`: the reason, which each side reads in its language
        - `version`: the version that the decision is about
        """
        return self._statement("declaration.refuse", locals())

    def request_amendment(
        self,
        *,
        content: Content,
        reason: str,
        declarant: str | None = None,
        reveals: list[
            Literal["prices", "parties", "vehicles", "national_fields", "documents", "description", "specification"]
        ]
        | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The declarant asks to change the content.

        - `declarant`: the trader on whose behalf the home authority's system signs
        - `reveals`: the sealed groups that this content may publish for ever; only if the declarant itself
          signs
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.request_amendment", locals())

    def accept_amendment(
        self,
        *,
        number: str | None = None,
        note: str | None = None,
        version: int | None = None,
        amendment: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority accepts the amendment. The partner must recognise this new version again.

        - `number`: if none was given yet
        - `version`: the version that the decision is about
        - `amendment`: the id of the statement that requested the amendment
        """
        return self._statement("declaration.accept_amendment", locals())

    def refuse_amendment(
        self,
        *,
        reason: str | None = None,
        number: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        version: int | None = None,
        amendment: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority leaves the content as it is.

        - `number`: if none was given yet
        - `reason_code`: the reason, which each side reads in its language
        - `version`: the version that the decision is about
        - `amendment`: the id of the statement that requested the amendment
        """
        return self._statement("declaration.refuse_amendment", locals())

    def release(self, *, note: str | None = None, version: int | None = None, idempotency_key: str | None = None) -> R:
        """The home authority releases the goods for the procedure.

        - `version`: the version that the decision is about
        """
        return self._statement("declaration.release", locals())

    def clear(
        self,
        *,
        evidence: Evidence | None = None,
        note: str | None = None,
        rest: str | None = None,
        version: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority confirms the exit and ends the procedure.

        - `evidence`: proof of exit, if no movement provides it
        - `rest`: why the remaining goods will not leave; required unless all have left
        - `version`: the version that the decision is about
        """
        return self._statement("declaration.clear", locals())

    def request_invalidation(
        self, *, reason: str, declarant: str | None = None, idempotency_key: str | None = None
    ) -> R:
        """The declarant asks for the declaration to be invalidated.

        - `declarant`: the trader on whose behalf the home authority's system signs
        """
        return self._statement("declaration.request_invalidation", locals())

    def refuse_invalidation(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority refuses the request: the declaration stays valid.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.refuse_invalidation", locals())

    def invalidate(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority makes the declaration invalid: at the declarant's request, or after release by its
        own decision.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.invalidate", locals())

    def recognise(
        self,
        *,
        version: int,
        reason: str | None = None,
        legal_basis: LegalBasis,
        number: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner recognises the present version under a legal basis, with or without a number of its own.

        - `version`: the version of the declaration that was reviewed
        - `number`: the partner's own number
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.recognise", locals())

    def refuse_recognition(
        self,
        *,
        version: int,
        reason: str | None = None,
        legal_basis: LegalBasis,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner does not recognise the present version.

        - `version`: the version of the declaration that was reviewed
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.refuse_recognition", locals())

    def suspend_recognition(
        self,
        *,
        version: int,
        reason: str | None = None,
        legal_basis: LegalBasis,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner stops relying on a declaration that it recognised.

        - `version`: the version of the declaration that was reviewed
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.suspend_recognition", locals())

    def resume_recognition(
        self,
        *,
        version: int,
        reason: str | None = None,
        legal_basis: LegalBasis,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner relies again on a declaration whose recognition it had suspended.

        - `version`: the version of the declaration that was reviewed
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.resume_recognition", locals())

    def withdraw_recognition(
        self,
        *,
        version: int,
        reason: str | None = None,
        legal_basis: LegalBasis,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner withdraws its recognition of this version.

        - `version`: the version of the declaration that was reviewed
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.withdraw_recognition", locals())

    def correct(
        self,
        *,
        content: Content,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        version: int | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The home authority corrects a declaration after release. This creates a new version and keeps the
        status.

        - `reason_code`: the reason, which each side reads in its language
        - `version`: the version that the decision is about
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.correct", locals())

    def correct_number(
        self,
        *,
        wrong: str,
        number: str | None = None,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        shared: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An authority corrects a number that it gave.

        - `wrong`: the number that was given wrongly, which becomes free
        - `number`: the right one; left out where the declaration needs none any more
        - `reason_code`: the reason, which each side reads in its language
        - `shared`: true if the import also covers other exports, which may have its number
        """
        return self._statement("declaration.correct_number", locals())

    def name_carrier(
        self,
        *,
        carrier: str | None = None,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The declaration gets another carrier, or none. The earlier carrier can no longer read it.

        - `carrier`: participant id of the carrier, who may then read it; none if left out
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.name_carrier", locals())

    def reopen(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer reopens a closed declaration or reverts its release, if nothing has happened since.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.reopen", locals())

    def attach(self, *, attachments: list[bytes], idempotency_key: str | None = None) -> R:
        """The declarant or either authority adds sealed files. The version and its recognition stay.

        - `attachments`: the hashes of sealed files
        """
        return self._statement("declaration.attach", locals())

    def declare_import(
        self,
        *,
        number: str,
        version: int | None = None,
        figures: ImportFigures | None = None,
        receipt: Receipt | None = None,
        note: str | None = None,
        procedure: Literal[
            "release", "storage", "from_storage", "back_to_storage", "refusal", "late_refusal", "other", "unknown"
        ]
        | None = None,
        shared: bool | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner records one of its own import declarations for these goods. Without a `procedure` it asks
        for a release. If it covers several exports, send it for each with `shared` and only that export's
        figures, and send every later decision for each too.

        - `number`: the partner's number of the import declaration
        - `version`: of the export declaration; refused if it has another
        - `figures`: as the importer declared them
        - `receipt`: the national system's message that is recorded
        - `procedure`: what is asked for the goods: `release`; `storage` in a customs warehouse or free zone;
          release `from_storage`; `back_to_storage` after a release; `refusal` (destruction, abandonment or
          return); `late_refusal` (the same, of released goods); `other`; or `unknown`, which an officer then
          settles. All but `release` need `figures`
        - `shared`: true if the import also covers other exports, which may have its number
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.declare_import", locals())

    def amend_import(
        self,
        *,
        number: str,
        figures: ImportFigures,
        note: str | None = None,
        procedure: Literal[
            "release", "storage", "from_storage", "back_to_storage", "refusal", "late_refusal", "other", "unknown"
        ]
        | None = None,
        in_the_open: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner adds or replaces all figures of an import declaration. Unless the import asks for a release,
        state its `procedure` again.

        - `number`: the partner's number of the import declaration
        - `figures`: as the importer declared them
        - `procedure`: what is asked for the goods: `release`; `storage` in a customs warehouse or free zone;
          release `from_storage`; `back_to_storage` after a release; `refusal` (destruction, abandonment or
          return); `late_refusal` (the same, of released goods); `other`; or `unknown`, which an officer then
          settles. All but `release` need `figures`
        - `in_the_open`: true: publish readable parties and prices for ever; this argument is not signed
        """
        return self._statement("declaration.amend_import", locals())

    def control_import(
        self,
        *,
        number: str,
        control: Literal["documentary", "physical", "scan"] | None = None,
        receipt: Receipt | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner orders a control of the documents or goods of an import declaration.

        - `number`: the partner's number of the import declaration
        - `receipt`: the national system's message that is recorded
        """
        return self._statement("declaration.control_import", locals())

    def release_import(
        self,
        *,
        number: str,
        guarantee: bool | None = None,
        receipt: Receipt | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner approves the `procedure` of an import declaration, whether that is a release, storage or a
        destruction. If an approved refusal concerns a whole load, end it with `cancel_import` and `refused`
        true.

        - `number`: the partner's number of the import declaration
        - `guarantee`: true if released against a guarantee
        - `receipt`: the national system's message that is recorded
        """
        return self._statement("declaration.release_import", locals())

    def clear_import(
        self,
        *,
        number: str,
        receipt: Receipt | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner closes an import declaration.

        - `number`: the partner's number of the import declaration
        - `receipt`: the national system's message that is recorded
        """
        return self._statement("declaration.clear_import", locals())

    def cancel_import(
        self,
        *,
        number: str,
        reason: str | None = None,
        receipt: Receipt | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        refused: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner cancels an import declaration, and says with `refused` whether it refuses the goods. If the
        export has several trucks, name the refused ones with `assign_import`.

        - `number`: the partner's number of the import declaration
        - `receipt`: the national system's message that is recorded
        - `reason_code`: the reason, which each side reads in its language
        - `refused`: true if the goods are refused, false if only the declaration is withdrawn. If it is left
          out, the reason codes `health` and `goods_differ` mean true, and otherwise an officer may be asked. A
          system cannot say false of an approved refusal
        """
        return self._statement("declaration.cancel_import", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference to the record, in any state. The state does not change.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("declaration.note", locals())

    def assign_import(
        self,
        *,
        number: str,
        movements: list[str],
        cancellation: bytes | None = None,
        note: str | None = None,
        frees: list[str] | None = None,
        latest: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner says which trucks an import declaration concerns. This replaces any earlier list.

        - `number`: the partner's number of the import declaration
        - `movements`: all the trucks with its goods; empty if it is cancelled and no goods stay refused
        - `cancellation`: the statement that cancelled it, if its number was used again
        - `frees`: the refused trucks that `movements` leaves out on purpose; a system frees no truck without it
        - `latest`: true: you mean the latest import with this number, if there are several; this is not signed
        """
        return self._statement("declaration.assign_import", locals())

    def retract_note(
        self,
        *,
        retracts: bytes,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second
        officer of that side signs too.

        - `retracts`: the statement of the note with findings
        - `reason`: in words; required without `reason_code`
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("declaration.retract_note", locals())

    def free_trucks(
        self,
        *,
        objections: int,
        handover: str | None = None,
        close: bool | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner frees the trucks that were handed over after an objection to the goods, up to this one.
        Refused trucks stay refused.

        - `objections`: how many objections to the goods the signer saw
        - `handover`: the last truck whose handover the signer saw
        - `close`: true if later trucks cannot have those goods either
        """
        return self._statement("declaration.free_trucks", locals())


class DocumentStatements[R](Statements[R]):
    """The statements of the contract `document`."""

    def issue(
        self,
        *,
        number: str,
        partner: str,
        name: str | None = None,
        valid_from: str | None = None,
        valid_until: str | None = None,
        holders: list[str] | None = None,
        ucr: str | None = None,
        mrn: str | None = None,
        goods: list[CoveredGoods] | None = None,
        mass_g: int | None = None,
        trips: int | None = None,
        inspection: Inspection | None = None,
        details: list[Detail] | None = None,
        attachments: list[bytes] | None = None,
        replaces: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A competent body issues a document, or replaces one.

        - `number`: as printed; the subject has its normalised form
        - `partner`: the authority that is to recognise it
        - `name`: of the company or plant
        - `valid_from`: the first day, in the issuing country; today if left out
        - `valid_until`: the last day; as late as the kind allows if left out
        - `holders`: the declarants or carriers who may use it
        - `ucr`: the only declaration that may use it
        - `mrn`: the movement that was inspected, or the only one that may use it
        - `goods`: any if left out
        - `mass_g`: the net mass to write off, for a kind with the unit `mass`
        - `trips`: the trips to write off, for a kind with the unit `trips`
        - `inspection`: for a kind that applies to a movement
        - `details`: anything else that it states
        - `attachments`: hashes of sealed files: the original first, images
        - `replaces`: its write-offs count against the new one
        """
        return self._statement("document.issue", locals())

    def renew(
        self, *, valid_until: str, attachments: list[bytes] | None = None, idempotency_key: str | None = None
    ) -> R:
        """The issuing side extends a document. The earlier recognition lasts until the earlier last day.

        - `valid_until`: the new last day
        - `attachments`: hashes of sealed files: the original first, images
        """
        return self._statement("document.renew", locals())

    def suspend(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The issuing side suspends a document.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.suspend", locals())

    def resume(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The issuing side makes a suspended document valid again.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.resume", locals())

    def withdraw(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The issuing side withdraws a document permanently.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.withdraw", locals())

    def present(self, *, ucr: str | None = None, mrn: str | None = None, idempotency_key: str | None = None) -> R:
        """Its holder or customs adds a document to a declaration or movement, without an amendment."""
        return self._statement("document.present", locals())

    def acknowledge(self, *, note: str | None = None, idempotency_key: str | None = None) -> R:
        """An officer has seen that trucks have used a document that is overdrawn or no longer in force."""
        return self._statement("document.acknowledge", locals())

    def recognise(
        self, *, version: int | None = None, note: str | None = None, idempotency_key: str | None = None
    ) -> R:
        """The partner recognises a document.

        - `version`: of the document that was examined; 1 if left out
        """
        return self._statement("document.recognise", locals())

    def waive(
        self,
        *,
        mrn: str,
        method: Literal["scan", "weighing", "physical"],
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner relies on an inspection result, and waives its own inspection of that movement.

        - `method`: of the inspection that is not repeated
        """
        return self._statement("document.waive", locals())

    def refuse(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner does not recognise a document.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.refuse", locals())

    def suspend_recognition(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner stops relying on a document for a time.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.suspend_recognition", locals())

    def resume_recognition(
        self,
        *,
        version: int | None = None,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner relies on the document again.

        - `version`: of the document that was examined; 1 if left out
        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.resume_recognition", locals())

    def withdraw_recognition(
        self,
        *,
        reason: str | None = None,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """The partner withdraws its recognition.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("document.withdraw_recognition", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference to the record, in any state. The state does not change.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("document.note", locals())


class ParticipantStatements[R](Statements[R]):
    """The statements of the contract `registry`."""

    def enrol(
        self,
        *,
        key: bytes,
        roles: list[
            Literal[
                "customs.registrar",
                "customs.officer",
                "customs.system",
                "declarant",
                "carrier",
                "terminal",
                "truck",
                "eseal",
                "auditor",
                "agency",
            ]
        ],
        valid_from_ms: int | None = None,
        valid_until_ms: int | None = None,
        description: str | None = None,
        post: str | None = None,
        document_kinds: list[str] | None = None,
        steps: list[
            Literal["weigh_in", "load", "seal", "reach_border", "offer", "accept", "arrive", "weigh_out", "control"]
        ]
        | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A registrar enrols a participant of its own authority, with a first key.

        - `key`: the public key, a canonical COSE_Key
        - `valid_from_ms`: block time from which the key is valid; at once if left out
        - `valid_until_ms`: block time at which the key expires; never if left out
        - `description`: description of the participant
        - `post`: for a terminal: it may report only on movements through this post
        - `document_kinds`: for an agency: the kinds that it issues and recognises; none if left out
        - `steps`: the steps that a terminal may sign
        """
        return self._statement("registry.enrol", locals())

    def rotate(
        self,
        *,
        key: bytes,
        valid_from_ms: int | None = None,
        valid_until_ms: int | None = None,
        replaces: bytes | None = None,
        overlap_s: int | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A registrar adds a key to a participant, optionally replacing an old one.

        - `key`: the public key, a canonical COSE_Key
        - `valid_from_ms`: block time from which the key is valid; at once if left out
        - `valid_until_ms`: block time at which the key expires; never if left out
        - `replaces`: thumbprint of the key that it replaces
        - `overlap_s`: for how long the replaced key stays valid; 0 if left out
        """
        return self._statement("registry.rotate", locals())

    def change_roles(
        self,
        *,
        roles: list[
            Literal[
                "customs.registrar",
                "customs.officer",
                "customs.system",
                "declarant",
                "carrier",
                "terminal",
                "truck",
                "eseal",
                "auditor",
                "agency",
            ]
        ],
        reason: str,
        idempotency_key: str | None = None,
    ) -> R:
        """A registrar replaces the roles of a participant."""
        return self._statement("registry.change_roles", locals())

    def suspend_all(self, *, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar suspends every key of a participant."""
        return self._statement("registry.suspend_all", locals())

    def revoke_all(self, *, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar permanently revokes every key of a participant."""
        return self._statement("registry.revoke_all", locals())

    def suspend(self, *, kid: bytes, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar suspends a key.

        - `kid`: thumbprint of the key
        """
        return self._statement("registry.suspend", locals())

    def resume(self, *, kid: bytes, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar makes a suspended key valid again.

        - `kid`: thumbprint of the key
        """
        return self._statement("registry.resume", locals())

    def revoke(self, *, kid: bytes, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar permanently revokes a key.

        - `kid`: thumbprint of the key
        """
        return self._statement("registry.revoke", locals())

    def publish_envelope_key(self, *, authority: str, key: bytes, idempotency_key: str | None = None) -> R:
        """A registrar publishes a new envelope key of its authority.

        - `authority`: name of the authority that owns the key
        - `key`: the public key, X25519
        """
        return self._statement("registry.publish_envelope_key", locals())

    def describe(self, *, description: str, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar changes the description of a participant, for example when a company is renamed.

        - `description`: description of the participant
        """
        return self._statement("registry.describe", locals())

    def succeed(self, *, successor: str | None = None, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar names a successor, who acts for a participant on its declarations from now on.

        - `successor`: id of the declarant who acts for the participant; leave out to end a succession
        """
        return self._statement("registry.succeed", locals())

    def assign_post(self, *, post: str | None = None, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar moves a terminal to another post.

        - `post`: its new post; if left out, it may report for every post of its side
        """
        return self._statement("registry.assign_post", locals())

    def register(
        self, *, roles: list[Literal["declarant", "carrier"]], description: str, idempotency_key: str | None = None
    ) -> R:
        """A registrar or an officer registers a declarant or carrier that has no key. `rotate` can add one."""
        return self._statement("registry.register", locals())

    def strike_basis(
        self,
        *,
        agreement: str,
        article: str,
        restore: bool | None = None,
        reason: str,
        idempotency_key: str | None = None,
    ) -> R:
        """An authority declares that a legal basis is void for it. No recognition can cite it, and no new movement
        can rest on one that did. The subject is the authority's registrar.

        - `restore`: true: this authority relies on the article again
        """
        return self._statement("registry.strike_basis", locals())

    def assign_kinds(
        self, *, document_kinds: list[str] | None = None, reason: str, idempotency_key: str | None = None
    ) -> R:
        """A registrar sets the kinds of document that an agency handles.

        - `document_kinds`: for an agency: the kinds that it issues and recognises; none if left out
        """
        return self._statement("registry.assign_kinds", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference to the record, in any state. The state does not change.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("registry.note", locals())

    def assign_steps(
        self,
        *,
        steps: list[
            Literal["weigh_in", "load", "seal", "reach_border", "offer", "accept", "arrive", "weigh_out", "control"]
        ],
        reason: str,
        idempotency_key: str | None = None,
    ) -> R:
        """A registrar sets the steps that a terminal may sign.

        - `steps`: the steps that a terminal may sign
        """
        return self._statement("registry.assign_steps", locals())

    def require_steps(self, *, lift: bool | None = None, reason: str, idempotency_key: str | None = None) -> R:
        """An authority forbids every step to its terminals that are enrolled for none. The subject is the
        authority's registrar.

        - `lift`: true: such terminals may sign every step again
        """
        return self._statement("registry.require_steps", locals())


class TripStatements[R](Statements[R]):
    """The statements of the contract `trip`."""

    def request(
        self,
        *,
        departure: str,
        vehicle: str,
        declarations: list[str] | None = None,
        empty: bool | None = None,
        truck: str | None = None,
        manned: bool | None = None,
        trailer: str | None = None,
        containers: list[str] | None = None,
        receiver: str | None = None,
        exit_post: str | None = None,
        entry_post: str | None = None,
        priority: Literal["live_animals", "perishable", "aid"] | None = None,
        wanted_ms: int | None = None,
        note: str | None = None,
        container_tares: list[ContainerTare] | None = None,
        by_crane: bool | None = None,
        yards: list[str] | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A carrier asks customs of departure to plan a movement.

        - `departure`: the authority that is to plan it
        - `declarations`: none for an empty vehicle
        - `empty`: true: a vehicle or containers without goods
        - `truck`: participant id of the vehicle's computer
        - `manned`: true: somebody is on board; the vehicle may then have no computer
        - `trailer`: the trailer's plate
        - `receiver`: liable after the handover; for an empty vehicle, the carrier by default
        - `priority`: the kind of urgent goods
        - `wanted_ms`: when the vehicle is ready
        - `container_tares`: for containers that have not started from this side before
        - `by_crane`: true: the chassis weighs in without its containers
        - `yards`: where it loads and unloads, such as KZ/ELEVATOR-7; needed if its firms have several yards in
          one country
        """
        return self._statement("trip.request", locals())

    def withdraw(self, *, reason: str | None = None, idempotency_key: str | None = None) -> R:
        """The carrier withdraws its request."""
        return self._statement("trip.withdraw", locals())

    def decline(
        self,
        *,
        reason_code: Literal[
            "checked",
            "inspection",
            "seal_damaged",
            "quantity_differs",
            "goods_differ",
            "natural_change",
            "document_missing",
            "data_error",
            "equipment_fault",
            "vehicle_fault",
            "outage",
            "quota",
            "health",
            "trader_request",
            "legal_order",
            "other",
        ],
        reason: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Customs of departure will not plan the trip.

        - `reason_code`: the reason, which each side reads in its language
        """
        return self._statement("trip.decline", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference to the record, in any state. The state does not change.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("trip.note", locals())


class ProposalStatements[R](Statements[R]):
    """The statements of the contract `governance`."""

    def propose(
        self,
        *,
        title: str,
        changes: list[Change],
        height: int | None = None,
        membership_signature: bytes | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """A registrar proposes changes, and so approves them for its authority.

        - `title`: the purpose, in one line
        - `changes`: applied together or not at all
        - `height`: earliest height at which it takes effect; as soon as allowed if left out
        - `membership_signature`: signature of the membership change's text by this statement's key; only if
          there is such a change
        """
        return self._statement("governance.propose", locals())

    def approve(
        self, *, proposal: bytes, membership_signature: bytes | None = None, idempotency_key: str | None = None
    ) -> R:
        """A registrar approves a proposal for its authority.

        - `proposal`: id of the proposing statement, so that the decision refers to exactly that text
        - `membership_signature`: signature of the membership change's text by this statement's key; only if
          there is such a change
        """
        return self._statement("governance.approve", locals())

    def reject(self, *, proposal: bytes, reason: str, idempotency_key: str | None = None) -> R:
        """A registrar rejects a proposal for its authority, which closes it.

        - `proposal`: id of the proposing statement, so that the decision refers to exactly that text
        """
        return self._statement("governance.reject", locals())

    def withdraw(self, *, proposal: bytes, reason: str, idempotency_key: str | None = None) -> R:
        """The proposing side withdraws an open proposal. An approved one can be withdrawn before its height, if
        every authority does so.

        - `proposal`: id of the proposing statement, so that the decision refers to exactly that text
        """
        return self._statement("governance.withdraw", locals())

    def note(
        self,
        *,
        kind: Literal["laboratory", "inspection", "reference", "certificate", "legal", "remark"],
        result: Literal["satisfactory", "findings"] | None = None,
        pending: bool | None = None,
        settles: bytes | None = None,
        sha256: bytes | None = None,
        record: str | None = None,
        ledger: str | None = None,
        line: int | None = None,
        note: str | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Adds a result, a pending result or a reference to the record, in any state. The state does not change.

        - `pending`: true: a result is still to come
        - `settles`: the statement of the pending note that this one answers
        - `sha256`: hash of the report or certificate, which is stored off the ledger
        - `record`: the record referred to, as `<contract>/<subject>`
        - `ledger`: the origin of the ledger that has that record, if it is another one
        - `line`: the line of the manifest or goods list that it is about
        """
        return self._statement("governance.note", locals())


class NewMovement[R](Statements[R]):
    """The statement for which a connection makes the subject."""

    def plan(
        self,
        *,
        declarations: list[str] | None = None,
        truck: str | None = None,
        vehicle: str | None = None,
        carrier: str | None = None,
        receiver: str | None = None,
        containers: list[str] | None = None,
        exit_post: str | None = None,
        entry_post: str | None = None,
        route: list[str] | None = None,
        corridor_m: int | None = None,
        limit_to_border_s: int | None = None,
        limit_to_destination_s: int | None = None,
        empty: bool | None = None,
        partner: str | None = None,
        tare_g: int | None = None,
        manned: bool | None = None,
        priority: Literal["live_animals", "perishable", "aid"] | None = None,
        guarantee: Guarantee | None = None,
        trailer: str | None = None,
        manifest: Manifest | None = None,
        request: str | None = None,
        on_paper: bool | None = None,
        seal_count: int | None = None,
        burns_fuel: bool | None = None,
        container_tares: list[ContainerTare] | None = None,
        by_crane: bool | None = None,
        idempotency_key: str | None = None,
    ) -> R:
        """Plan a movement under a new MRN, with the defaults of `comity movement plan`. The same `idempotency_key`
        gives the same MRN, so that a retry cannot plan twice.

        - `declarations`: none for an empty vehicle
        - `truck`: participant id of the vehicle's computer
        - `carrier`: liable up to the handover
        - `receiver`: liable after the handover; for an empty vehicle, the carrier by default
        - `limit_to_destination_s`: omit if an empty vehicle's journey ends at the border
        - `empty`: true: a vehicle or containers without goods
        - `partner`: the destination authority of an empty vehicle
        - `tare_g`: mass of the vehicle without goods; it includes the containers, unless it is `empty`
        - `manned`: whether somebody is on board; required without `truck`
        - `priority`: the kind of urgent goods
        - `guarantee`: released when the movement is discharged
        - `trailer`: the trailer's plate
        - `manifest`: the list of parcels, one to a line, which is stored off the ledger
        - `request`: the reference of the carrier's `trip.request` that it answers
        - `on_paper`: true: it has already happened, and a joint ruling will say how
        - `seal_count`: how many seals a terminal must apply
        - `burns_fuel`: whether the vehicle's mass changes on the road; by default, if manned
        - `container_tares`: for containers that have not started from this side before
        - `by_crane`: true: the chassis weighs in without its containers
        """
        return self._statement("escort.plan", locals())

"""Every field of a record is classified, so that a new one cannot go unjudged.

An adverse field can change the answer to "in order?", and the summary must read it. An informative one describes the
trip or a remark, or repeats what an adverse one says. An irrelevant one is a contract's own bookkeeping.
"""

import dataclasses
import re
import typing
from pathlib import Path

import pytest

from comity._contracts import standing
from comity._contracts import verdict as summary
from comity._contracts.declaration import import_coverage, procedure_marks
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort import account, proposals
from comity._contracts.escort.record import Movement
from comity._contracts.official_documents import record as documents

# In any record, these say who signed what, when and why.
PROVENANCE = {"authority", "by", "statement", "since_statement", "reason"}
PROVENANCE |= {"since_ms", "happened_ms", "recorded_ms", "time_ms"}
# The adverse, informative and irrelevant fields of each part of a record, separated by bars.
FIELDS = {
    "escort.record.Movement": """state seals differences incidents incident_count findings stored_extension timeline
        | plan custody truck vehicle loaded_mass_g truck_at_border_ms gate_at_border_ms offer acceptance
        departure_decision destination_decision vehicle_changed position guarantee_free_ms late_reports deadline_s
        journey_ended_ms vehicle_since_ms former_trucks flagged
        | came_from remaining_s position_count batch_count before""",
    "Plan": """| mrn departure destination carrier receiver declarations containers exit_post entry_post route
        corridor_m limit_to_border_s limit_to_destination_s planned_ms planned_statement |""",
    "Custody": "| liable |",
    "Seal": "state | id seal_class container device |",
    "GateReading": "| seals mass_g |",
    "IncidentReport": "code | consequence seal vehicle |",
    "MovementExtension": """controls control_count
        | empty manned priority guarantee unsealed not_weighed tare_g shares mass_reason late_s stood_in odd_fixes
        sightings sighting_count containers_left onward handed_over former_posts found corrections correction_count
        containers_g taken_back not_back | parted counted_ms gates""",
    "Guarantee": "| reference amount currency |",
    "SubstituteReport": "| party |",
    "Control": "result | control |",
    "Sighting": "| |",
    "OnwardTransit": "| country number |",
    "PartedGoods": "| | ucr version how mass_g",
    "UnloadingDifference": "| ucr hs mass_g missing |",
    "UndoneDecision": "| |",
    "Timeline": """phase flags finding_count lots steps readings findings amendments proposals rulings breaches notes
        supplement | milestone moved_ms reason_code late_since_ms trailer vehicle_left manifest nominees assumed_tare_g
        weighed_by custody measures | count_is_final has_its_keys undo encoded_lists frame claims""",
    "Undo": "| | milestone flags seal_states deadline_s",
    "CustodyPeriod": "| liable |",
    "Lot": "mass_g place | ucr breached | booked booked_g",
    "Measure": "| unit reference latest | findings_before",
    "Step": "event what state void | |",
    "Reading": "goods_g | event mass_g tare_g quantities seals containers vehicle trailer remark |",
    "Finding": """kind subject expected seen verdict reason_code answered_by answered_ms
        | number line answer_statement |""",
    "Amendment": "changes reason_code | |",
    "FieldChange": "field new | old |",
    "RulingSignature": "reason_code | |",
    "OpenObjection": "ucr number | |",
    "Proposal": "event | terms reason_code |",
    "Ruling": "result goods_g signatures | paper_sha256 signed_on |",
    "Breach": "kind | subject |",
    "Note": "result status | kind settles sha256 record ledger line text |",
    "Supplement": """removed gained_g undeclared | request stowage items additions
        | load_number load_changed_ms list_rulings keeps_documents""",
    "Removal": "fate | ucr container mass_g abroad undeclared hs |",
    "Part": "| ucr hs mass_g |",
    "escort.additions.Additions": """awaiting_second predecessors objections
        | burns_fuel seal_count tare_unknown poor_readings assistance vehicle_changes witnesses tare_basis
        container_tares weather_gains calls blockages referrals stand_ins
        | clearances tare_has_containers by_crane tags""",
    "PoorReading": "| part expected seen step forgiven |",
    "Clearance": "| | step lane ticket",
    "Assistance": "| event lane |",
    "Witness": "| finding |",
    "Blockage": "| lane blocked_s | ticket",
    "Call": "| lane why |",
    "Referral": "| step cause |",
    "StandIn": "| lane system |",
    "ContainerTare": "| container type tare_g source |",
    "WeatherGain": "| mass_g |",
    "VehicleChange": "| mass_g |",
    "Declaration": """status content amendment invalidation_reason recognition additions
        | ucr version home home_country partner partner_country declarant carrier lodged_ms lodged_statement number
        amendment_reason control control_result reasons exits exit_evidence flagged consignment recognised_g
        | movements_open recognition_before ended_from""",
    "Content": """gross_mass_g goods | listed consignor consignee origin destination containers documents value
        extended | commitments envelope""",
    "Goods": "hs | description mass_g packages value dangerous |",
    "Document": "| kind number sha256 |",
    "ListedGoods": "hs | items mass_g dangerous | sha256 sealed",
    "Recognition": "state | version number legal_basis |",
    "ExportBalance": "| under_way gone gone_earlier breached |",
    "Additions": "imports notes | attachments unrecognised has_every_import | revision_statement amendment_statement",
    "ImportDeclaration": "state figures movements receipt | follows_refusal number control figures_statement |",
    "OfficialDocument": """state unit quantity used content replaced_by recognition history notes
        | subject flagged number partner issuer issued_ms issued_statement applies_to valid_from valid_until
        valid_from_ms valid_until_ms holders ucr mrn codes attachments version replaces recognition_by recognition_ms
        recognition_statement recognition_reason recognised_until_ms waived
        | TAG CONTRACT due_s replacements under_way finished acknowledged""",
}
# The summary reads these through properties.
PROPERTIES = {"stored_extension": "extension", "additions": "imports"}


def parts_of(hint, found):
    if (dataclasses.is_dataclass(hint) or hasattr(hint, "_fields")) and hint not in found:
        found[hint] = typing.get_type_hints(hint)
        for each in found[hint].values():
            parts_of(each, found)
    for each in typing.get_args(hint):
        parts_of(each, found)
    return found


PARTS = parts_of(Movement | Declaration | documents.OfficialDocument, {})


@pytest.mark.parametrize("part", PARTS, ids=lambda each: f"{each.__module__}.{each.__name__}")
def test_every_field_is_classified_once(part):
    classes = next(
        (text for name, text in FIELDS.items() if f"{part.__module__}.{part.__name__}".endswith(f".{name}")), ""
    )
    assert sorted(classes.replace("|", " ").split()) == sorted(PARTS[part].keys() - PROVENANCE - {"encoded"})


def test_the_summary_reads_every_adverse_field():
    files = [
        *Path(summary.__file__).parent.glob("*.py"),
        *Path(standing.__file__).parent.glob("*.py"),
        *(Path(each.__file__) for each in (account, import_coverage, procedure_marks, proposals)),
    ]
    read = {name for each in files for name in re.findall(r'[."](\w+)', each.read_text())}
    assert {PROPERTIES.get(name, name) for text in FIELDS.values() for name in text.split("|")[0].split()} <= read

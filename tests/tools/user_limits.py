"""Generates docs/reference/limits.md: the limits that users meet, in their words, with the values from the source."""

import importlib
import re

from tests.tools.limits import amount_of

# `{module:NAME}` stands for a constant, and `{module:Class.field}` for a setting's default.
PAGE = """# Limits

Each figure is the most that is allowed. A statement or a request beyond it is refused, and changes nothing.
`make generate` writes this page with the values from the source. [The contracts](contracts.md#payloads) give the range
of each field, and [bounds in the source](../contribute/bounds.md) lists the limits that only protect a parser.

## Declarations

| what | at most |
| --- | --- |
| goods items in a declaration | {contracts.declaration.content_schemas:MAX_LISTED_ITEMS} |
| containers in a declaration | {contracts.declaration.content_schemas:MAX_DECLARED_CONTAINERS} |
| length of a UCR | {contracts.kernel.identifiers:MAX_UCR_CHARS} |
| length of a party's name | {contracts.declaration.content_payloads:MAX_NAME_CHARS} |
| length of a description of goods | {contracts.declaration.content_payloads:MAX_DESCRIPTION_CHARS} |
| trucks under way with one declaration | {contracts.declaration.consignment:MAX_UNDER_WAY} |
| import declarations recorded against one export | {contracts.declaration.additions:MAX_IMPORTS_KEPT} |
| size of a file to import | {api.documents.formats.interface:MAX_FILE_BYTES} |
| rows of a CSV file | {api.documents.formats.tabular.csv:MAX_ROWS} |
| cells of a spreadsheet | {api.documents.formats.tabular.grid:MAX_CELLS} |
| sheets in a workbook | {api.documents.formats.tabular.workbook:MAX_SHEETS} |
| rows that are searched for a table's headings | {api.documents.formats.tabular.headings:MAX_ROWS_TO_HEADING} |
| items in a draft for China | {api.documents.formats.decmessage.writer:_MAX_ITEMS} |

## Movements

| what | at most |
| --- | --- |
| declarations on one truck | {contracts.escort.payloads.fields:MAX_DECLARATIONS} |
| containers on one truck | {contracts.escort.payloads.fields:MAX_CONTAINERS} |
| seals in force on one truck | {contracts.escort.payloads.fields:MAX_SEALS} |
| the same, with those that have been replaced | {contracts.escort.rules.room:MAX_SHARED_SEALS} |
| length of a seal's number | {contracts.kernel.identifiers:MAX_SEAL_CHARS} |
| length of a number plate | {contracts.kernel.identifiers:MAX_PLATE_CHARS} |
| places on a route | {contracts.escort.payloads.fields:MAX_ROUTE_PLACES} |
| time allowed to reach the border or the destination | {contracts.kernel.parameters:PARAMETERS.leg_limit_s} |
| the same, once both sides raise `leg_limit_s` | {contracts.escort.payloads.fields:MAX_LEG_LIMIT_S} |
| positions in one track | {contracts.escort.payloads.fields:MAX_BATCH_FIXES} |
| removals of goods from one movement | {contracts.escort.payloads.events:MAX_REMOVALS} |
| declarations taken off one movement | {contracts.escort.rules.guards:MAX_PARTED} |
| given-up trips that an export remembers | {contracts.escort.rules.second_attempts:MAX_GIVEN_UP_TRIPS} |
| movements in one joint ruling | {contracts.escort.payloads.events:MAX_RULED_MOVEMENTS} |
| statements that one ruling declares wrong | {contracts.escort.payloads.events:MAX_DENIED} |
| how long before its plan a ruling may date a movement | {contracts.escort.rules.ruling_guards:MAX_BACKDATING_MS} |
| length of a reason or a note | {contracts.kernel.schema:MAX_TEXT_CHARS} |

A record shows at most {contracts.escort.timeline:MAX_STEPS_KEPT} steps,
{contracts.escort.timeline:MAX_READINGS_KEPT} readings and {contracts.kernel.notes:MAX_NOTES_KEPT} notes.
Further ones are accepted, and the log keeps all of them. A firm gets only
[its share](terminals.md#room-in-a-record) of a movement's lists and of the presented documents.

## Permits and other official documents

| what | at most |
| --- | --- |
| holders of one document | {contracts.document.payloads:MAX_HOLDERS} |
| goods lines on one truck | {contracts.escort.rules.goods_lines:MAX_TRUCK_LINES} |
| lines of goods in one document | {contracts.document.payloads:MAX_GOODS_LINES} |
| documents presented for one declaration or movement | {contracts.document.rules.presenting:MAX_SHARED_PRESENTED} |
| times that a document is replaced | {contracts.official_documents.record:MAX_REPLACEMENTS} |
| trucks under way with one document | {contracts.official_documents.write_offs:MAX_TRUCKS_UNDER_WAY} |

## Files

| what | at most |
| --- | --- |
| size of a photo | {api.documents.attachments.kinds:MAX_PHOTO_BYTES} |
| size of an attached document | {api.documents.attachments.documents:MAX_DOCUMENT_BYTES} |
| files in one erasure | {api.documents.attachments.erasure:MAX_ERASED} |
| legal holds on one subject | {api.documents.attachments.holds:MAX_HOLDS} |
| size of a crossing certificate; a larger one is abridged | {contracts.proofs.certificate:MAX_CERTIFICATE_BYTES} |
| crossing certificates in a journey file | {contracts.proofs.journey.file:MAX_LEGS} |
| trips in one request for verdicts | {api.gateway.routes.records.verdicts:MAX_VERDICTS} |
| reasons that a list gives for one verdict | {api.gateway.records.verdicts:MAX_REASONS} |
| crossing certificates in one download | {api.gateway.routes.proofs.bundles:MAX_BUNDLED_CERTIFICATES} |
| the same, as PDF | {api.gateway.routes.proofs.bundles:MAX_BUNDLED_PDFS} |
| the same, if a filter of the console or `mrn` chooses them | {api.gateway.routes.proofs.bundles:MAX_CHOSEN_TRIPS} |

## Reports

| what | at most |
| --- | --- |
| days in one report of dwell times | {contracts.queries.dwell:MAX_DAYS} |
| days in one report of traffic | {api.gateway.routes.reports.filters:MAX_TRAFFIC_DAYS} |
| months in one report of trade | {contracts.queries.trade:MAX_MONTHS} |
| trucks on the fleet board | {api.gateway.routes.records.fleet:MAX_FLEET_TRIPS} |

## Participants and the network

| what | at most |
| --- | --- |
| valid keys of one participant | {contracts.registry.record:MAX_KEYS} |
| time until a new key becomes valid | {contracts.registry.rules.keys:MAX_KEY_WAIT_MS} |
| rows in one list of participants or tares | {api.documents.formats.row_lists:MAX_LIST_ROWS} |
| open proposals of one authority | {contracts.governance.rules.proposals:MAX_OPEN_PROPOSALS} |
| changes in one proposal | {contracts.governance.payloads:MAX_CHANGES} |
| posts in a corridor | {contracts.kernel.corridor:MAX_CORRIDOR_POSTS} |
| validators of one authority at founding | {nodes.setup.provisioning.rehearsal_network:MAX_NODES_PER_AUTHORITY} |
| trucks on one bridge | {nodes.config.bridge:MAX_TRUCKS} |

## Programs

| what | at most |
| --- | --- |
| size of a statement | {ledger.statement:MAX_STATEMENT_BYTES} |
| lifetime of a token | {api.protocol.tokens:TOKEN_LIFETIME_MAX_S} |
| time that a request may ask to wait | {api.gateway.routes.log.statements:TIMEOUT_MAX_MS} |
| statements in one gRPC request | {api.gateway.server.grpc_service:REQUEST_MAX_STATEMENTS} |
| uploads of one participant at a time | {api.gateway.files.service:UPLOADS_PER_PARTICIPANT_MAX} |

## Limits that an operator can change

[Configuration](configuration.md) has these settings.

| what | default |
| --- | --- |
| statements a day from a company | {nodes.config:Tuning.budget_statements} |
| statements a day from a device | {nodes.config:Tuning.device_budget_statements} |
| statements a day from an officer or a customs system | {nodes.config:Tuning.customs_budget_statements} |
| statements in one HTTP request | {api.gateway.config:RequestLimits.sequence_max_statements} |
| rows on one page of a list | {api.gateway.config:RequestLimits.page_max_items} |
| space for one participant's files | {api.gateway.config:AttachmentLimits.participant_quota_bytes} |
| space for all files at a gateway | {api.gateway.config:AttachmentLimits.quota_bytes} |
"""


def _value(match):
    module = importlib.import_module(f"comity._{match[1]}")
    name, _, setting = match[2].partition(".")
    found = getattr(module, name)
    if not setting:
        return amount_of(name, found)
    fields = getattr(found, "__dataclass_fields__", found)
    return amount_of(setting.upper(), fields[setting].default)


def render():
    return re.sub(r"\{([\w.]+):([\w.]+)\}", _value, PAGE)

"""The generated pages, diagrams and schemas of the contracts, by their paths in `docs`.

Those of superseded versions are most of the text and rarely read, so they are built with the site and not committed.
"""

import json
import re
from functools import partial

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.reference.json_schema import payload_schemas
from tests.tools.docgen.diagram import diagram
from tests.tools.docgen.pages import contract_text, diagram_name, earlier_text, outcomes_text, page_name, text

# "Writing a contract" builds the first version of the example, and shows its diagram.
_CURRENT = {*newest_versions().items(), ("phytosanitary", 1)}


def _diagrams(versions):
    return {
        f"diagrams/{diagram_name(CONTRACTS[version], machine)}.svg": partial(diagram, CONTRACTS[version], machine)
        for version in sorted(versions)
        for machine in CONTRACTS[version].machines
    }


def _contract_pages():
    contracts = [CONTRACTS[version] for version in newest_versions().items()]
    return {f"reference/{page_name(each)}": partial(contract_text, each) for each in contracts}


def _json_text(document):
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


_SCHEMAS = {f"schemas/{name}.json": partial(_json_text, each) for name, each in payload_schemas().items()}
_EARLIER_SCHEMAS = {path: render for path, render in _SCHEMAS.items() if re.search(r"\.v\d+\.json$", path)}

# Each value is the function that returns the file's text.
COMMITTED = {
    "reference/contracts.md": text,
    "reference/outcomes.md": outcomes_text,
    **_contract_pages(),
    **_diagrams(_CURRENT),
    **{path: render for path, render in _SCHEMAS.items() if path not in _EARLIER_SCHEMAS},
}
SITE_ONLY = {
    "reference/earlier-contracts.md": earlier_text,
    **_diagrams(CONTRACTS.keys() - _CURRENT),
    **_EARLIER_SCHEMAS,
}

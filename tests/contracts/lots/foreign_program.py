"""A program that somebody has written from the published JSON Schemas. It knows nothing else of Comity."""

import json
from functools import cache

from tests.tools.contract_pages import COMMITTED, SITE_ONLY


@cache
def published_fields(event, version):
    """An earlier version has a file of its own only if its schema differs."""
    name = f"schemas/declaration.{event}"
    render = SITE_ONLY.get(f"{name}.v{version}.json") or COMMITTED[f"{name}.json"]
    return json.loads(render())["properties"]


class ForeignProgram:
    """States every fact that the schemas have a field for, and drops the others. It ignores rejections."""

    def __init__(self, submit, signer, version):
        self.submit = submit
        self.signer = signer
        self.version = version

    def send(self, event, ucr, **facts):
        fields = published_fields(event, self.version)
        payload = {name: value for name, value in facts.items() if name in fields and value is not None}
        return self.submit(f"declaration.{event}", self.signer, ucr, payload)

    def declare(self, number, items_by_ucr, procedure):
        can_divide = "shared" in published_fields("declare_import", self.version)
        all_items = [item for items in items_by_ucr.values() for item in items]
        is_shared = len(items_by_ucr) > 1
        for ucr, items in items_by_ucr.items():
            figures = {"goods": items if can_divide else all_items}
            self.send("declare_import", ucr, number=number, figures=figures, procedure=procedure, shared=is_shared)

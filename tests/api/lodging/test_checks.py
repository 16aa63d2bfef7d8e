"""Every way of lodging finds the same mistakes, and no format, caller or check is missing from the table."""

import ast
import re
from pathlib import Path

import pytest

from comity._api.documents.formats.importing import format_names
from comity._contracts.payloads import SCHEMAS
from tests.api.lodging.checks import CHECKS, OTHER_CODES, SIGNED
from tests.api.lodging.ways import CALLERS, EVENTS, LODGE, WAYS, send
from tests.support.formats.lodged_files import FORMATS, JSON, Goods

ROOT = Path(__file__).parents[3]
FOLDER = "api/documents/formats"


@pytest.mark.processes
@pytest.mark.parametrize(("caller", "form"), WAYS)
def test_each_way_finds_each_mistake(world, tmp_path, caller, form):
    cases = {"no mistake": ({}, (SIGNED, None))}
    cases |= {name: (check.mistake, check.expected(form)) for name, check in CHECKS.items() if check.expected(form)}
    batch = [Goods(world.numbers()[0], **mistake) for mistake, _ in cases.values()]
    warnings = [check.text for check in CHECKS.values() if check.is_signed]
    wrong = {}
    for name, told in zip(cases, send(world, tmp_path, caller, LODGE, form, batch), strict=True):
        is_signed, text = cases[name][1]
        is_told = not any(each in told.text for each in warnings) if text is None else text in told.text
        if told.is_signed != is_signed or not is_told:
            wrong[name] = told
    assert not wrong, "\n".join(f"{name}: {told}" for name, told in wrong.items())


def test_the_table_has_every_format_and_every_statement_with_a_content():
    assert FORMATS.keys() == {JSON, *format_names()}
    kinds = {kind for kind, schema in SCHEMAS.items() if any(each.name == "content" for each in schema.fields)}
    assert {each.kind for each in EVENTS} == kinds


def modules_that_call(*names):
    """Return the product's modules that call any of these functions. The demo seals only its own stories."""
    call = re.compile(rf"(?<![\w.])(?<!def )({'|'.join(names)})\(|run\(caller, ({'|'.join(names)}),")
    paths = (path for top in ("api", "nodes") for path in (ROOT / top).rglob("*.py") if "demo" not in path.parts)
    texts = {str(path.relative_to(ROOT)): path.read_text(encoding="utf-8") for path in paths}
    return {name for name, text in texts.items() if any(each in text for each in names) and call.search(text)}


def test_the_table_has_every_caller_and_each_goes_through_prepare():
    callers = {module for module, _ in CALLERS.values()}
    assert modules_that_call("seal_content") == {f"{FOLDER}/lodging.py"}
    assert modules_that_call("seal_prepared") == callers
    readers = {f"{FOLDER}/importing.py", "api/client/sdk/declaration_sources.py"}
    assert modules_that_call("prepare") >= callers | readers


def test_the_table_has_every_check():
    preparing = (ROOT / FOLDER / "preparing.py").read_text(encoding="utf-8")
    imported = [each.module for each in ast.parse(preparing).body if isinstance(each, ast.ImportFrom)]
    names = [each.rpartition(".")[2] for each in imported if ".documents." in each]
    texts = [preparing, *((ROOT / FOLDER / f"{name}.py").read_text(encoding="utf-8") for name in names)]
    codes = {code for text in texts for code in re.findall(r'"import\.(\w+)"', text)}
    assert codes == OTHER_CODES | {code for check in CHECKS.values() for code in check.codes.split()}

"""The review hides no field of any statement, and a comparison of two contents misses no change."""

import copy
import json
import random
import re

import pytest

from comity._api.documents.attachments import erasure
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.reference.json_schema import payload_schema

# Renders each payload as its screen does, and returns the text that a person can see without unfolding anything.
VISIBLE_TEXTS = """async ([statements, screen]) => {
  const modules = ["vendor/preact", "ui/index", "core/i18n", "screens/lodging/review", "core/bytes",
    "screens/registrar/enrol", "screens/erasures/index"];
  const [{ render }, { html, StatementSummary }, { untranslated }, { contentAids }, { withBytes }, { Rows },
    { Confirmation }] = await Promise.all(modules.map((name) => import(`./${name}.js`)));
  const screens = {
    form: (statement, { content }) =>
      html`<${StatementSummary} statement=${{ ...statement, ...(content && contentAids({ content })) }} />`,
    list: ({ subject }, payload) =>
      html`<${Rows} rows=${[{ row: 1, id: subject, kid: payload.key.hex, payload, status: "new", problems: {} }]} />`,
    erasure: (statement) => html`<${Confirmation} statement=${statement} files=${[]} />`,
  };
  const box = document.body.appendChild(document.createElement("div"));
  untranslated.clear();
  const texts = JSON.parse(statements).map(([kind, json]) => {
    render(screens[screen]({ kind, subject: "S", payload: withBytes(json) }, json), box);
    return box.innerText;
  });
  box.remove();
  return { texts, untranslated: [...untranslated] };
}"""
# Erasures are signed outside the ledger, so no contract has their schemas.
ERASURE_FIELDS = {
    "authority": {"type": "string"},
    "reason": {"type": "string"},
    "sha256": {"type": "array", "items": {"contentEncoding": "base16", "maxLength": 64}},
}


def two_values(name, schema):
    """Return two different values of a field."""
    if "enum" in schema:
        return schema["enum"][0], schema["enum"][-1]
    if schema.get("contentEncoding"):
        size = min(schema.get("maxLength", 128), 128)
        return {"hex": "1" * size}, {"hex": "2" * size}
    if schema.get("type") == "boolean":
        return True, False
    if schema.get("type") == "integer":
        # A moment is shown to the minute, as it is typed. Any other number is shown to its last digit.
        return (1_800_000_000_000, 1_800_000_060_000) if name.endswith("_ms") else (90_060, 90_061)
    if name == "currency":
        return "USD", "CNY"
    return ("KZ", "RU") if re.search("countr|origin", name) else ("17", "18")


def sample(schema, name=""):
    """Return a value with every field, and for each field its path and another value."""
    if schema.get("type") == "object":
        parts = {name: sample(each, name) for name, each in schema["properties"].items()}
        others = [((name, *path), other) for name, (_, found) in parts.items() for path, other in found]
        return {name: value for name, (value, _) in parts.items()}, others
    if schema.get("type") == "array":
        value, found = sample(schema["items"], name)
        return [value], [((0, *path), other) for path, other in found]
    value, other = two_values(name, schema)
    return value, [((), other)] if other != value else []


def changed(value, path, other):
    if not path:
        return other
    result = copy.copy(value)
    result[path[0]] = changed(value[path[0]], path[1:], other)
    return result


def newest(contract):
    return CONTRACTS[max(key for key in CONTRACTS if key[0] == contract)]


def check_that_no_field_is_hidden(page, screen, schemas):
    """Change each field of each kind's schema, and return how many there are."""
    statements, cases, seen = [], [], set()
    for kind, schema in schemas:
        payload, others = sample(schema)
        # Four kinds have a declaration's content, and all show it with one component.
        keys = {path: (kind.partition(".")[0] if path[0] == "content" else kind, path) for path, _ in others}
        others = [(path, other) for path, other in others if keys[path] not in seen]
        seen |= set(keys.values())
        base = len(statements)
        statements += [(kind, payload)] if others else []
        for path, other in others:
            cases.append((f"{kind}: {'.'.join(map(str, path))}", base, len(statements)))
            statements.append((kind, changed(payload, path, other)))
    shown = page.evaluate(VISIBLE_TEXTS, [json.dumps(statements), screen])
    assert [field for field, one, other in cases if shown["texts"][one] == shown["texts"][other]] == []
    assert [key for key in shown["untranslated"] if key.startswith(("field.", "erasure."))] == []
    return len(cases)


def test_changing_any_field_of_any_payload_changes_what_the_review_shows(offline):
    schemas = [
        (f"{name}.{event}", payload_schema(contract, event))
        for (name, _), contract in sorted(CONTRACTS.items(), reverse=True)
        for event in contract.schemas
    ]
    assert check_that_no_field_is_hidden(offline, "form", schemas) > 600

    enrolment = [("registry.enrol", payload_schema(newest("registry"), "enrol"))]
    assert check_that_no_field_is_hidden(offline, "list", enrolment) > 5
    for kind, screen in ((erasure.DONE, "erasure"), (erasure.REFUSE, "form")):
        schema = {"type": "object", "properties": {name: ERASURE_FIELDS[name] for name in erasure._MEMBERS[kind]}}
        assert check_that_no_field_is_hidden(offline, screen, [(kind, schema)]) == 2


def item(name, kg=1000, usd=500, **more):
    value = {"amount": usd * 100, "currency": "USD"}
    return {"hs": "100199", "description": name, "mass_g": kg * 1000, "value": value, **more}


def content(*goods, **more):
    return {"gross_mass_g": 10_000_000, "goods": list(goods), **more}


def changes(call, before, after):
    return call([["en", "screens/clearance/differences", "changesOf", before, after]])[0]


def test_a_removed_item_is_one_change_and_a_new_order_is_noticed(call):
    a, b, c = (item(name) for name in "abc")
    assert changes(call, content(a, b, c), content(b, {**c, "origin": "RU"})) == [
        {"path": ["goods", 2, "origin"], "before": None, "after": "RU"},
        {"path": ["goods", 1], "before": a},
    ]
    assert changes(call, content(a, b), content(b, a)) == [
        {"path": ["goods", "order"], "before": "1, 2", "after": "2, 1"}
    ]


def test_every_changed_field_of_a_content_is_reported_with_its_new_value(call):
    before, others = sample(payload_schema(newest("declaration"), "lodge")["properties"]["content"])
    compare = ["en", "screens/clearance/differences", "changesOf", before]
    found = call([[*compare, changed(before, path, other)] for path, other in others])
    afters = [json.dumps([change.get("after") for change in each]) for each in found]
    assert [path for (path, other), after in zip(others, afters, strict=True) if json.dumps(other) not in after] == []


def test_contents_have_no_changes_only_if_they_are_equal(call):
    rng = random.Random(53)
    pairs = [[content(*(item(rng.choice("ab")) for _ in range(rng.randint(1, 3)))) for _ in "12"] for _ in range(100)]
    found = call([["en", "screens/clearance/differences", "changesOf", *pair] for pair in pairs])
    assert [not each for each in found] == [before == after for before, after in pairs]


INVOICE = {"amount": 100_000, "currency": "USD"}


@pytest.mark.parametrize(
    ("after", "before", "expected"),
    [
        (content(item("a"), item("b"), value=INVOICE), None, []),
        (content(item("a"), value=INVOICE), None, ["add up to 500.00 USD, but the invoice total is 1,000.00 USD"]),
        (content(item("a", usd=1000), value={**INVOICE, "currency": "CNY"}), None, ["total is 1,000.00 CNY"]),
        (content({"hs": "100199"}, value=INVOICE), None, []),
        (content(item("a", gross_mass_g=999_000)), None, ["999 kg gross", "Item 1: The net mass of 1,000 kg is above"]),
        (content(item("a"), net_mass_g=900_000), None, ["total net mass is 900 kg"]),
        (content(item("a", usd=599)), content(item("a")), []),
        (content(item("a", usd=400)), content(item("a")), ["from 0.50 USD to 0.40 USD (\u221220%)"]),
        (content(item("a", kg=2000, usd=1000)), content(item("a")), []),
        (content(item("b", kg=500)), content(item("a", usd=9), item("b")), ["Item 1: The value per kilogram"]),
    ],
)
def test_what_deserves_a_look_is_flagged(call, after, before, expected):
    (found,) = call([["en", "screens/clearance/figures", "concernsOf", after, before]])
    assert len(found) == len(expected)
    assert all(part in text.replace("\u00a0", " ") for part, text in zip(expected, found, strict=True))

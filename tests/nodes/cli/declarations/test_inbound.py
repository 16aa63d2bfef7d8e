"""`comity inbound`, against the real contracts in memory. test_inbound_processes.py uses a running network."""

from contextlib import nullcontext

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.sealing import seal_content
from comity._api.messages.formatting import word
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._ledger.statement import parse_statement
from tests.nodes.cli.declarations.inbound_support import LedgerClient, results, run
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import tales, today
from tests.support.contracts.samples import lodging, wheat
from tests.support.formats.decmessage import EXAMPLES, NUMBER, example, receipt

KEYS = {name: EnvelopePrivateKey.generate() for name in ("kz-kgd", "cn-gacc")}
PUBLIC = {name: key.public for name, key in KEYS.items()}
IMPORT, RECEIPTS = str(EXAMPLES / "cn-import.xml"), str(EXAMPLES / "cn-receipts")
UCR = ("--ucr", c.UCR)


@pytest.fixture
def client(tmp_path, monkeypatch):
    """A client of a ledger with an accepted export of 24.5 t of wheat, whose prices are sealed."""
    found = LedgerClient()
    content = seal_content(c.UCR, wheat(), default_sealed_fields(wheat()), PUBLIC)
    found.put_attachment("", content.envelope.encode())
    for event, who, payload in c.DECLARATION_STEPS[:3]:
        payload = lodging(content.content) if event == "lodge" else payload
        found.submit(tales.signed(1, (f"declaration.{event}", who, payload), c.UCR).raw, "final")
    for module in ("inbound", "inbound_comparison"):
        monkeypatch.setattr(f"comity._nodes.cli.declarations.{module}.open_client", lambda *_: nullcontext(found))
    monkeypatch.setattr("comity._api.client.inbound.recorder.proven_envelope_keys", lambda *_: PUBLIC)
    monkeypatch.setattr("comity._nodes.cli.declarations.inbound.read_policy", lambda _: b"policy")
    monkeypatch.chdir(tmp_path)
    run_command("keys", "new", "key")
    return found


def test_a_declaration_and_its_receipts_are_recorded_once_with_sealed_values(client):
    arguments = ("record", IMPORT, RECEIPTS, "--policy", "p")
    assert results(*arguments, *UCR, "--dry-run") == (0, ["no_decision"] * 2 + ["to_record"] * 5)
    assert client.states() == []
    assert results(*arguments, *UCR) == (0, ["no_decision"] * 2 + ["recorded"] * 5)
    (recorded,) = client.declaration(c.UCR)["record"]["imports"]
    assert (recorded["state"], "value" in recorded["figures"]["goods"][0]) == ("cleared", False)
    count = len(client.statements)
    again = run(*arguments)
    assert (again.exit_code, len(client.statements)) == (0, count)
    assert "sealed values were not compared" in again.output


def test_whoever_has_an_envelope_key_sees_the_difference_in_value(client, tmp_path):
    run("record", IMPORT, "--number", "9405 2026 1 000000017", "--policy", "p", *UCR)
    (tmp_path / "kz").write_bytes(KEYS["kz-kgd"].to_pem())
    (tmp_path / "other").write_bytes(EnvelopePrivateKey.generate().to_pem())
    opened = run("compare", c.UCR, "--envelope-key", "other", "--envelope-key", "kz")
    assert opened.exit_code == 1
    assert "DIFFERENCE in quantity of 100199: export 24500 KGM, import 33000 KGM (more imported" in opened.output
    assert "DIFFERENCE in value of 100199: export 7200.50 USD, import 8745.00 USD" in opened.output
    closed = run("compare", c.UCR, "--envelope-key", "other").output
    assert "not compared: value of the whole: the values of the export are sealed" in closed
    assert "USD" not in closed


@pytest.mark.parametrize(("mass_kg", "relation"), [(24_540, "within"), (24_133, "within"), (24_868, "beyond")])
def test_a_difference_in_mass_is_shown_with_its_tolerance(client, tmp_path, mass_kg, relation):
    sample = (EXAMPLES / "cn-import.xml").read_bytes()
    weighed = sample.replace(b">33000<", b">%d<" % mass_kg).replace(b">33<", b">%.3f<" % (mass_kg / 1000))
    (tmp_path / "import.xml").write_bytes(weighed)
    (tmp_path / "kz").write_bytes(KEYS["kz-kgd"].to_pem())
    run("record", "import.xml", "--number", "940520261000000017", "--without-values", *UCR)
    compared = run("compare", c.UCR, "--envelope-key", "kz")
    assert compared.exit_code == 1
    assert f"this is {relation} the tolerance of 367.5 kg" in compared.output
    assert ("differ in mass, but within the tolerance" in compared.output) == (relation == "within")


def test_a_receipt_of_an_unknown_declaration_says_what_to_do(client):
    unknown = run("record", f"{RECEIPTS}/5-released.xml")
    assert (unknown.exit_code, f"no import declaration {NUMBER}: name its export with --ucr" in unknown.output) == (
        1,
        True,
    )
    assert results("record", f"{RECEIPTS}/5-released.xml", "--ucr", "NONE") == (1, ["unknown_declaration"])
    assert results("record", f"{RECEIPTS}/6-closed.xml", *UCR) == (3, ["waiting"])


def test_the_ucr_comes_from_the_draft_and_must_agree_with_the_option(client, tmp_path):
    (tmp_path / "draft.xml").write_bytes(example("cn-import.xml", ("<PackNo>", f"<NoteS>UCR:{c.UCR}</NoteS><PackNo>")))
    arguments = ("record", "draft.xml", "--number", NUMBER, "--without-values")
    assert results(*arguments, "--ucr", today.OTHER) == (1, ["unknown_declaration"])
    assert results(*arguments) == (0, ["recorded"])
    assert results(*arguments) == (0, ["already_recorded"])


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (b"<DEC_RESULT>", "bad.xml: receipt of China's single window: line 1, column 13: expected well-formed XML"),
        (receipt("P", number="940520261000000018"), "--ucr: expected the files of one import declaration"),
        (example("cn-import.xml"), "bad.xml: give --policy to seal its values"),
    ],
)
def test_bad_input_signs_nothing(client, tmp_path, data, message):
    (tmp_path / "bad.xml").write_bytes(data)
    refused = run("record", RECEIPTS, "bad.xml", *UCR)
    assert (refused.exit_code, message in refused.output, client.states()) == (2, True, []), refused.output


def test_the_exporting_side_cannot_record_an_import(client):
    assert results("record", RECEIPTS, *UCR, signer="kz-kgd/system") == (1, ["no_decision"] * 2 + ["rejected"] * 4)


def test_a_second_process_that_records_the_same_receipt_is_no_failure(client):
    client.before_submit = lambda each: client.ledger.send(each.kind, each.iss, each.sub, each.payload)
    assert results("record", RECEIPTS, *UCR) == (0, ["no_decision"] * 2 + ["already_recorded"] * 4)


def test_an_officer_records_each_step_by_hand(client):
    assert results("control", NUMBER, "--kind", "scan", *UCR) == (0, ["recorded", "recorded"])
    assert results("control", NUMBER, "--kind", "scan") == (0, ["already_recorded"])
    assert results("clear", NUMBER) == (1, ["rejected"])
    for arguments, state in (
        (("release", NUMBER, "--guarantee"), "released_on_guarantee"),
        (("release", NUMBER), "released"),
        (("clear", NUMBER), "cleared"),
        (("cancel", NUMBER, "--reason", "wrong export"), "cancelled"),
        (("declare", NUMBER), "declared"),
    ):
        assert (results(*arguments), client.states()) == ((0, ["recorded"]), [state])
        assert results(*arguments) == (0, ["already_recorded"])


@pytest.mark.parametrize("command", [("declare", NUMBER), ("record", IMPORT, "--number", NUMBER, "--without-values")])
def test_an_import_is_recorded_only_for_the_export_version_that_it_names(client, command):
    refused = run(*command, *UCR, "--export-version", "2")
    assert (refused.exit_code, "declaration_version_differs" in refused.output, client.states()) == (1, True, [])
    assert (run(*command, *UCR, "--export-version", "1").exit_code, client.states()) == (0, ["declared"])


def test_an_assignment_is_recorded_once_and_points_to_an_earlier_import_of_its_number(client):
    run("declare", NUMBER, *UCR)
    run("cancel", NUMBER, "--reason", "mistake")
    assert [run("assign", NUMBER, *more).exit_code for more in ((), (c.MRN, "--none"), ("no MRN",))] == [2, 2, 2]
    run("declare", NUMBER, *UCR)
    cancellation = client.declaration(c.UCR)["record"]["earlier_imports"][0]["since"]["statement"]
    signed = len(client.statements)
    unclear = run("assign", NUMBER, c.MRN)
    assert (unclear.exit_code, len(client.statements)) == (2, signed)
    assert f"--cancellation {cancellation}" in unclear.output
    assert unclear.output.count("unassigned") == 2
    assert run("assign", NUMBER, c.MRN, "--latest", "--cancellation", cancellation).exit_code == 2
    assert run("assign", NUMBER, "--none", "--latest").exit_code == 2
    assert results("assign", NUMBER, c.MRN, "--latest") == (1, ["rejected"])  # the export has no such truck
    assert results("assign", NUMBER, "--none", "--cancellation", cancellation) == (0, ["recorded"])
    assert results("assign", NUMBER, "--none") == (0, ["already_recorded"])
    run("cancel", NUMBER, "--reason", "mistake")
    assert run("assign", NUMBER, "--none").exit_code == 2
    assert results("assign", NUMBER, "--none", "--latest") == (0, ["recorded"])


@pytest.mark.parametrize("batches", [[(IMPORT, RECEIPTS)], [(RECEIPTS,), (IMPORT, "--number", NUMBER)]])
def test_the_first_figures_of_an_import_are_not_called_a_change(client, batches):
    for arguments in batches:
        assert run("record", *arguments, "--without-values", *UCR).exit_code == 0
    statements = map(parse_statement, client.statements.values())
    titles = [word("en", "event", each.kind) for each in statements if "figures" in each.payload]
    assert titles == ["Import figures recorded"]

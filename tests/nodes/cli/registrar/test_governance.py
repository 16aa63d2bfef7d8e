"""`comity governance`: usage errors, refusals before signing, and unavailable gateways."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from click.testing import Result

from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.statement import parse_statement, sign_statement
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import COSIGNATURE_V1, VerifierKey, format_vkey
from comity._nodes.cli.registrar import governance as commands
from comity._nodes.cli.registrar.governance import _summary_line
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts.governing import genesis
from tests.support.ledger.loose_keys import spelled_loosely

NOBODY = "http://127.0.0.1:1"  # a port that nobody may listen on without being root
PROPOSAL = "kz-kgd/2026-014"


@pytest.fixture
def signer(tmp_path: Path) -> list[str]:
    """A registrar's options."""
    key = PrivateKey.generate()
    (tmp_path / "registrar.key").write_bytes(key.to_pem())
    (tmp_path / "new.pub").write_bytes(PrivateKey.generate().public.cose_key)
    return ["--gateway", NOBODY, "--key", str(tmp_path / "registrar.key"), "--as", "kz-kgd/registrar"]


def run(*arguments: str) -> Result:
    return run_command("governance", *arguments)


def test_invalid_options_are_a_usage_error_that_names_what_is_expected(signer: list[str], tmp_path: Path) -> None:
    propose = ["propose", PROPOSAL, *signer, "--title", "t"]
    changes = tmp_path / "changes.json"
    changes.write_text('{"parameter": 1}')
    for extra, said in (
        ([], "nothing to change"),
        (["--registrar-key", "kz-kgd"], "expected NAME=VALUE"),
        (["--registrar-key", f"kz-kgd={tmp_path / 'new.pub'}"], "--replaces: expected the thumbprint"),
        (["--contract", "escort=99"], "expected --release"),
        (["--changes", str(changes)], "expected an array of changes"),
        (["--membership", str(changes)], "change"),
    ):
        result = run(*propose, *extra)
        assert (result.exit_code, said in result.output) == (EXIT_USAGE, True), (extra, result.output)


def test_a_payload_that_its_schema_refuses_is_not_sent(signer: list[str], tmp_path: Path) -> None:
    changes = tmp_path / "changes.json"
    changes.write_text('[{"parameter": {"name": "corridor_m", "from": 2000}}]')
    result = run("propose", PROPOSAL, *signer, "--title", "t", "--changes", str(changes))
    assert result.exit_code == EXIT_USAGE
    assert "payload_field_missing" in result.output
    assert run("propose", "no-slash", *signer, "--title", "t", "--changes", str(changes)).exit_code == EXIT_USAGE


@pytest.mark.parametrize(
    "changes", ["[1]", '["membership"]', '[{"membership": "voters.change"}]', '[{"membership": {}}]']
)
def test_malformed_changes_are_refused_by_their_schema(signer: list[str], tmp_path: Path, changes: str) -> None:
    (tmp_path / "changes.json").write_text(changes)
    result = run("propose", PROPOSAL, *signer, "--title", "t", "--changes", str(tmp_path / "changes.json"))
    assert (result.exit_code, "changes[0]" in result.output) == (EXIT_USAGE, True), result.output


def test_an_unreachable_gateway_exits_as_unavailable(signer: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.client.exchange.RETRY_MAX_S", 0.0)
    assert run("approve", PROPOSAL, *signer).exit_code == EXIT_UNAVAILABLE


PROPOSER, STRANGER = PrivateKey.generate(), PrivateKey.generate()


def proposing(
    changes: list[dict[str, Any]],
    sub: str = PROPOSAL,
    kind: str = "governance.propose",
    key: PrivateKey = PROPOSER,
) -> bytes:
    payload: dict[str | int, Any] = {"title": "for the test", "changes": changes}
    return sign_statement(key, kind=kind, iss="kz-kgd/registrar", sub=sub, iat_s=1, cti=bytes(16), payload=payload).raw


LACKING = [{"contract": {"name": "escort", "from": 1, "to": 9, "release": "9.0.0"}}]
REMOVAL = [{"membership": {"change": "remove cn-gacc-1"}}]


class Shown:
    """A mock gateway with one proposal, whose release lacks the proposed contract."""

    def __init__(self, raw: bytes, changes: list[dict[str, Any]], **shown: Any) -> None:
        self._raw = raw
        self._record = {
            "id": PROPOSAL,
            "proposal": parse_statement(raw).id.hex(),
            "title": "for the test",
            "not_before_height": None,
            "changes": changes,
            "state": "open",
            "lapses_ms": 1,
            "effect_height": None,
            "reason": None,
            "approvals": [{"by": "kz-kgd/registrar", "height": 1}],
            "previous": [],
        } | shown

    def __enter__(self) -> Shown:
        return self

    def __exit__(self, *_: object) -> None:
        return None

    def proposal(self, proposal_id: str) -> dict[str, Any]:
        return {"record": self._record}

    def statement(self, statement_id: str) -> SimpleNamespace:
        return SimpleNamespace(raw=self._raw)

    def participant(self, participant_id: str) -> dict[str, Any]:
        key = PROPOSER.public
        return {"record": {"keys": [{"kid": key.kid.hex(), "cose_key": key.cose_key.hex()}]}}

    def governance(self) -> dict[str, Any]:
        return {
            "contracts": [],
            "missing": [f"contract escort version 9 is proposed ({PROPOSAL}): this program does not have it"],
        }

    def status(self) -> dict[str, Any]:
        return {"genesis_sha256": "ab" * 32}

    def membership(self) -> dict[str, Any]:
        return {"changes": []}

    def submit(self, raw: bytes, *, wait: str) -> None:
        raise AssertionError("nothing may be sent")


def show(monkeypatch: pytest.MonkeyPatch, shown: Shown) -> None:
    monkeypatch.setattr(commands, "open_client", lambda *_: shown)


def test_approve_refuses_an_unreviewed_proposal_or_a_contract_that_the_release_lacks(
    signer: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    show(monkeypatch, Shown(proposing(LACKING), LACKING))
    lacking = run("approve", PROPOSAL, *signer)
    assert (lacking.exit_code, "--without-release" in lacking.output) == (EXIT_FAILED, True)
    other = run("approve", PROPOSAL, *signer, "--without-release", "--proposal", "cd" * 32)
    assert (other.exit_code, "is not the proposal that you reviewed" in other.output) == (
        EXIT_FAILED,
        True,
    )


def test_a_validator_is_not_proposed_as_an_extra_cosigner(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Its one signature would count twice, so the policy would silently omit it."""
    register = MembershipRegister.of_genesis(genesis())
    member = register.of(Role.VOTER)[0]
    shown = Shown(proposing(LACKING), LACKING)
    monkeypatch.setattr(shown, "membership", lambda: {"text": register.text()}, raising=False)
    monkeypatch.setattr(shown, "governance", lambda: {"further_cosigners": None}, raising=False)
    show(monkeypatch, shown)
    lines = tmp_path / "by-law.lines"
    propose = ["propose", PROPOSAL, *signer, "--title", "t", "--further-cosigners", str(lines)]
    for key, refused in ((member.cosigner_key, True), (PrivateKey.generate().public.material, False)):
        vkey = format_vkey(VerifierKey("notary", COSIGNATURE_V1, key))
        lines.write_text(f"witness notary {vkey} https://notary.invalid/\n")
        result = run(*propose, "--out", str(tmp_path / "proposal"))
        assert (f"{member.name} cosigns every checkpoint" in result.output) is refused, result.output
        assert (result.exit_code == EXIT_USAGE) is refused, result.output


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_the_file_of_extra_cosigners_may_be_saved_by_any_editor(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path, encoding: str
) -> None:
    shown = Shown(proposing(LACKING), LACKING)
    monkeypatch.setattr(shown, "membership", lambda: {"text": ""}, raising=False)
    monkeypatch.setattr(shown, "governance", lambda: {"further_cosigners": None}, raising=False)
    show(monkeypatch, shown)
    vkey = format_vkey(VerifierKey("notary", COSIGNATURE_V1, PrivateKey.generate().public.material))
    lines, out = tmp_path / "by-law.lines", tmp_path / "proposal"
    propose = ["propose", PROPOSAL, *signer, "--title", "t", "--further-cosigners", str(lines), "--out", str(out)]
    lines.write_bytes(f"# нотариус\nwitness notary {vkey} https://notary.invalid/\n".encode(encoding))
    result = run(*propose, "--json")
    assert result.exit_code == 0, result.output
    assert json.loads(result.output) == {"id": parse_statement(out.read_bytes()).id_hex, "file": str(out)}
    lines.write_bytes(f"witness нотариус {vkey} https://notary.invalid/\n".encode("cp1251"))
    refused = run(*propose)
    assert (refused.exit_code, f"{lines}: line 1: " in refused.output) == (EXIT_USAGE, True), refused.output


def test_a_new_log_key_of_another_kind_is_refused_with_a_command_that_makes_the_right_one(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    shown = Shown(proposing(LACKING), LACKING)
    held = {"authority": "kz-kgd", "kind": "log_key", "value": "ab" * 32, "waiting": False}
    monkeypatch.setattr(shown, "governance", lambda: {"keys": [held]})
    show(monkeypatch, shown)
    (tmp_path / "log.pub").write_bytes(PrivateKey.generate(ES256).public.cose_key)
    result = run("propose", PROPOSAL, *signer, "--title", "t", "--log-key", f"kz-kgd={tmp_path / 'log.pub'}")
    assert result.exit_code == EXIT_USAGE
    named = result.output.strip().partition("comity ")[2].split()
    assert run_command(*named, str(tmp_path / "log-2.key")).exit_code == 0, named


def test_nothing_is_approved_whose_proposer_is_shown_with_a_key_of_two_thumbprints(
    signer: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    shown = Shown(proposing(LACKING), LACKING)
    key = {"kid": PROPOSER.public.kid.hex(), "cose_key": spelled_loosely(PROPOSER.public).hex()}
    monkeypatch.setattr(shown, "participant", lambda _: {"record": {"keys": [key]}})
    show(monkeypatch, shown)
    result = run("approve", PROPOSAL, *signer, "--without-release")
    assert (result.exit_code, "canonical form" in result.output) == (EXIT_FAILED, True), result.output


WIDER = [{"parameter": {"name": "corridor_m", "from": 2_000, "to": 3_000}}]
WIDEST = [{"parameter": {"name": "corridor_m", "from": 2_000, "to": 100_000}}]


@pytest.mark.parametrize(
    ("shown", "different"),
    [
        (Shown(proposing(WIDEST), WIDER), "changes"),
        (Shown(proposing(WIDER), REMOVAL), "changes"),
        (Shown(proposing(LACKING), [{"contract": LACKING[0]["contract"] | {"from": True}}]), "changes"),
        (Shown(proposing(WIDER), WIDER, title="nothing of weight"), "title"),
        (Shown(proposing(WIDER), WIDER, not_before_height=2**53), "height"),
        (Shown(proposing(WIDER), WIDER, proposal="ab" * 32), "id of the statement"),
        (Shown(proposing(WIDER, sub="kz-kgd/2026-013"), WIDER), "proposal"),
        (Shown(proposing(WIDER, kind="governance.approve"), WIDER), "kind"),
        (Shown(proposing(WIDER), WIDER, approvals=[{"by": "cn-gacc/registrar", "height": 1}]), "proposer"),
        (Shown(proposing(WIDER), WIDER, approvals=[]), "proposer"),
    ],
    ids=[
        "other change",
        "text to be signed",
        "true for 1",
        "title",
        "height",
        "statement",
        "subject",
        "kind",
        "by",
        "by nobody",
    ],
)
def test_nothing_is_signed_if_the_gateway_shows_a_different_proposal(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, shown: Shown, different: str
) -> None:
    def refuse(*_: object) -> None:
        raise AssertionError("nothing may be signed")

    show(monkeypatch, shown)
    monkeypatch.setattr(commands, "signed_statement", refuse)
    monkeypatch.setattr(commands, "membership_signature", refuse)
    for result in (
        run("approve", PROPOSAL, *signer, "--without-release"),
        run("show", PROPOSAL, *signer),
    ):
        assert (result.exit_code, f"shows a different {different} than" in result.output) == (EXIT_FAILED, True)


def test_what_was_proposed_is_shown_as_it_was_proposed(signer: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    show(monkeypatch, Shown(proposing(WIDER), WIDER))
    result = run("show", PROPOSAL, *signer)
    assert (result.exit_code, "corridor_m" in result.output) == (0, True)


@pytest.mark.parametrize("state", ["open", "withdrawn", "rejected", "lapsed", "superseded"])
def test_no_membership_change_is_written_without_every_approval(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, state: str
) -> None:
    show(monkeypatch, Shown(proposing(REMOVAL), REMOVAL, state=state))
    (tmp_path / "genesis.cbor").write_bytes(genesis().encode())
    out = tmp_path / "change.note"
    files = ["--genesis", str(tmp_path / "genesis.cbor"), "--out", str(out)]
    result = run("membership", PROPOSAL, "--gateway", NOBODY, *files)
    assert (result.exit_code, "every authority has approved" in result.output) == (EXIT_FAILED, True)
    assert not out.exists()


def broken(raw: bytes) -> bytes:
    """With another signature."""
    return raw[:-1] + bytes([raw[-1] ^ 1])


@pytest.mark.parametrize(
    ("raw", "said"),
    [(broken(proposing(WIDER)), "has not signed it"), (proposing(WIDER, key=STRANGER), "has no key")],
    ids=["forged", "by a key that is not the proposer's"],
)
def test_a_proposal_that_its_proposer_has_not_signed_is_not_approved(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, raw: bytes, said: str
) -> None:
    show(monkeypatch, Shown(raw, WIDER))
    monkeypatch.setattr(commands, "signed_statement", lambda *_: pytest.fail("nothing may be signed"))
    result = run("approve", PROPOSAL, *signer, "--without-release")
    assert (result.exit_code, said in result.output) == (EXIT_FAILED, True), result.output


def test_with_signed_by_the_gateways_key_of_the_proposer_is_ignored(
    signer: list[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """A dishonest gateway presents its own key as the proposer's."""
    (tmp_path / "proposer.pub").write_bytes(PROPOSER.public.cose_key)
    shown = Shown(proposing(WIDER, key=STRANGER), WIDER)
    key = STRANGER.public
    monkeypatch.setattr(
        shown, "participant", lambda _: {"record": {"keys": [{"kid": key.kid.hex(), "cose_key": key.cose_key.hex()}]}}
    )
    show(monkeypatch, shown)
    monkeypatch.setattr(commands, "signed_statement", lambda *_: pytest.fail("nothing may be signed"))
    result = run("approve", PROPOSAL, *signer, "--without-release", "--signed-by", str(tmp_path / "proposer.pub"))
    assert (result.exit_code, "with another key" in result.output) == (EXIT_FAILED, True), result.output


# --- signed ahead ----------------------------------------------------------------------------------------------------


@pytest.fixture
def deputy(tmp_path: Path) -> list[str]:
    (tmp_path / "deputy.key").write_bytes(PrivateKey.generate().to_pem())
    (tmp_path / "proposer.pub").write_bytes(PROPOSER.public.cose_key)
    out = str(tmp_path / "approval.cose")
    signed_by = str(tmp_path / "proposer.pub")
    return ["--key", str(tmp_path / "deputy.key"), "--as", "cn-gacc/deputy", "--signed-by", signed_by, "--out", out]


def test_an_approval_is_signed_ahead_and_the_two_together_make_the_decision(tmp_path: Path, deputy: list[str]) -> None:
    raw = proposing(WIDER)
    (tmp_path / "proposal.cose").write_bytes(raw)
    result = run("approve-ahead", str(tmp_path / "proposal.cose"), *deputy)
    assert (result.exit_code, "corridor_m" in result.output) == (0, True), result.output
    approval = parse_statement((tmp_path / "approval.cose").read_bytes())
    assert (approval.kind, approval.sub, approval.iss) == ("governance.approve", PROPOSAL, "cn-gacc/deputy")
    assert approval.payload == {"proposal": parse_statement(raw).id}


@pytest.mark.parametrize(
    ("raw", "said"),
    [
        (broken(proposing(WIDER)), "has not signed it"),
        (proposing(WIDER, key=STRANGER), "with another key"),
        (proposing(WIDER, kind="governance.approve"), "expected governance.propose"),
        (b"x", "is not a valid proposing statement"),
        (proposing([]), "is not a valid proposing statement"),
    ],
    ids=["forged", "of somebody else", "no proposal", "no statement", "no changes"],
)
def test_approve_ahead_refuses_anything_but_a_signed_proposal(
    tmp_path: Path, deputy: list[str], raw: bytes, said: str
) -> None:
    (tmp_path / "proposal.cose").write_bytes(raw)
    result = run("approve-ahead", str(tmp_path / "proposal.cose"), *deputy)
    assert (result.exit_code, said in result.output) == (EXIT_FAILED, True), result.output
    assert not (tmp_path / "approval.cose").exists()


def test_the_deadline_of_an_open_proposal_is_shown_as_a_date(monkeypatch: pytest.MonkeyPatch) -> None:
    shown = Shown(proposing(LACKING), LACKING, lapses_ms=1_798_914_861_000)
    monkeypatch.setattr("comity._nodes.cli.registrar.governance.open_client", lambda *_: shown)
    assert (
        "open until 2027-01-02 18:34:21 UTC: waits for the other side" in run("show", PROPOSAL, "--gateway", "x").output
    )


def test_a_closed_proposal_is_shown_without_a_deadline() -> None:
    record = {"id": "kz/1", "title": "a road", "state": "approved", "effect_height": 9, "reason": "", "lapses_ms": None}
    assert _summary_line(record) == "kz/1: a road: approved: takes effect at height 9"


@pytest.mark.parametrize(("version", "said"), [(4, "makes no blocks"), (5, "one a second")])
def test_an_approval_says_whether_an_idle_ledger_reaches_the_height(version, said) -> None:
    contracts = [{"name": "escort", "version": 5}, {"name": "governance", "version": version}]
    assert said in commands._how_blocks_follow(contracts)


@pytest.mark.parametrize("kind", ["registrar_key", "log_key", "ca", "parameter"])
def test_an_approved_change_of_keys_says_that_it_waits_for_blocks(kind) -> None:
    record = {"id": "kz/1", "title": "stolen", "state": "approved", "effect_height": 9, "reason": "", "lapses_ms": None}
    line = _summary_line(record | {"changes": [{kind: {}}]})
    assert ("the ledger accepts the old key" in line) == (kind != "parameter")


def test_a_version_is_not_approved_without_those_that_are_activated_with_it(
    signer: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    changes = [{"contract": {"name": "escort", "from": 9, "to": 10, "release": "0.12.0"}}]
    shown = Shown(proposing(changes), changes)
    in_force = [{"name": "declaration", "version": 5}, {"name": "equipment", "version": 2}]
    monkeypatch.setattr(shown, "governance", lambda: {"contracts": in_force, "missing": []})
    show(monkeypatch, shown)
    result = run("approve", PROPOSAL, *signer, "--without-release")
    assert result.exit_code == EXIT_FAILED
    assert "also needs --contract declaration=6 --contract equipment=3" in result.output

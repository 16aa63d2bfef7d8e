"""Calls in the form of an earlier release give the result that they gave then, and current calls are unaffected."""

from __future__ import annotations

import asyncio
import dataclasses
import importlib
from contextlib import closing, nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from comity.api.client.http import NotFound
from comity.api.formats.importing import ImportOptions, import_file
from comity.api.formats.interface import InputFile
from comity.ledger.algorithms import EDDSA, PrivateKey
from comity.ledger.audit.report import AuditCheck
from comity.ledger.chain.chain import Chain
from comity.ledger.statement import sign_statement
from comity.ledger.store.interface import MemoryStore
from prometheus_client import CollectorRegistry

from tests.support.gateway import people


def released(target):
    module, _, name = target.partition(":")
    return getattr(importlib.import_module(module), name)


def principal(participant_id, *, sees_all=False):
    return released("api.access:Principal")(participant_id, "kz-kgd", frozenset(), sees_all, b"")


def test_movement_identifiers_show_numbers_only_to_a_caller_who_may_see_them():
    identifiers = released("api.lookup:movement_identifiers")
    declaration = dataclasses.replace(people.declaration(), number="57301/010126/0000001")
    declarations = {f"declaration/{people.UCR}": declaration}

    def numbers(*arguments):
        return identifiers(people.movement(people.MRNS[0]), *arguments)["declarations"][0]["numbers"]

    assert numbers(principal("kz/declarant/other"), declarations) == {}
    assert numbers(principal(declaration.declarant), declarations) == numbers(declarations) != {}
    assert numbers(principal("kz/auditor", sees_all=True), declarations) == numbers(declarations)


async def test_dwell_takes_its_four_arguments():
    pool = released("api.validators:ValidatorPool")((), None)
    asked = []

    async def ask(_method, query, *_):
        asked.append((query.post, query.first_day, query.last_day, query.size))

    pool._ask_index = ask
    await pool.dwell("CNBKT", 20_000, last_day=20_006, size=0)
    assert asked == [("CNBKT", 20_000, 20_006, 0)]


async def test_the_dwell_route_takes_post_and_size():
    class Asked(Exception):
        pass

    async def dwell(query):
        raise Asked(query.post, query.size)

    gateway = SimpleNamespace(pool=SimpleNamespace(dwell=dwell))
    route = released("api.routes.statistics:get_dwell_times")
    for arguments, expected in [((), ("", 0)), (("CNBKT",), ("CNBKT", 0)), (("CNBKT", None, None, 7), ("CNBKT", 7))]:
        with pytest.raises(Asked) as asked:
            await route(gateway, principal("kz/auditor", sees_all=True), *arguments)
        assert asked.value.args == expected


@pytest.mark.parametrize("route", ["certificates:get_certificate", "proofs:get_participant_status_proof"])
@pytest.mark.parametrize("form", ["positional", "keyword"])
async def test_routes_that_now_read_the_request_are_called_without_one(route, form):
    name = "mrn" if "certificate" in route else "id"
    arguments = {name: "not an identifier", "gateway": None, "caller": principal("kz/auditor")}
    call = released(f"api.routes.{route}")
    with pytest.raises(released("api.problems:Problem")) as refused:
        await (call(*arguments.values()) if form == "positional" else call(**arguments))
    assert refused.value.code == "bad_identifier"


@pytest.mark.parametrize("route", ["evidence:list_evidence", "statistics:get_trade", "statistics:get_dwell_times"])
async def test_a_route_that_is_called_directly_still_refuses_a_stranger(route):
    gateway = SimpleNamespace(config=SimpleNamespace(authority="kz-kgd"))
    with pytest.raises(released("api.problems:Problem")) as refused:
        await released(f"api.routes.{route}")(gateway, principal("kz/carrier/steppe"))
    assert refused.value.code == "not_found"


async def test_a_batch_submits_through_the_pool():
    sent = []
    pool = SimpleNamespace(streams=SimpleNamespace(submit=lambda *arguments: sent.append(arguments[:2])))
    released("api.submission:Batch")(pool, [SimpleNamespace(id=b"id", raw=b"raw")], until_final=False)
    await asyncio.sleep(0)
    assert sent == [(b"id", b"raw")]


def test_a_receipt_is_parsed_without_its_statement_and_checked_with_it():
    receipt_of = released("api.exchange:receipt_of")
    document = {"id": "00" * 32, "state": "final", "index": 3, "height": 2, "block_time_ms": 1, "duplicate": False}
    assert receipt_of(document).index == 3
    with pytest.raises(Exception, match="id of the statement"):
        receipt_of(document, b"another statement")


def test_a_key_is_read_by_path(tmp_path):
    key = PrivateKey.generate(EDDSA)
    (tmp_path / "key.pem").write_bytes(key.to_pem())
    assert released("nodes.cli.participant:private_key")(path=tmp_path / "key.pem").public == key.public


def test_parameters_that_were_added_later_have_their_defaults():
    parameters = released("contracts.parameters:Parameters")(*range(1, 12), frozenset({"CNBKT"}))
    assert (parameters.iat_skew_soft_s, parameters.late_report_s, parameters.posts) == (1, 11, {"CNBKT"})
    assert parameters.dispute_s == released("contracts.parameters:PARAMETERS")["dispute_s"].default


def test_response_models_are_built_without_the_fields_that_were_added_later():
    assert released("api.models:EndingDocument")(what="key", ends_ms=1, within_days=7).what == "key"


def test_a_replay_check_makes_its_own_state():
    check = released("ledger.audit_replay:ReplayCheck")(None, None)
    assert isinstance(check.state, released("ledger.audit_state:AuditState"))


def test_positional_arguments_that_have_moved_reach_their_fields():
    draft = released("nodes.further:Draft")
    assert draft(None, "", (), frozenset(), 0.0, 1.0, {"line": 1}).further == {"line": 1}
    assert draft(None, "", (), frozenset(), 0.0, 1.0, 2.0).answered_s == 2.0
    key = released("ledger.cosignature:MlDsaCosigner").generate()
    identity = released("nodes.identity:Identity")
    for made in (identity(*[None] * 11, key), identity(*[None] * 10, ml_dsa_key=key), identity(*[None] * 11, (key,))):
        assert (made.further_keys, made.ml_dsa_key) == ((key,), key)
    assert identity(*[None] * 11, None).ml_dsa_key is None


def test_stores_and_the_service_make_their_own_lists():
    store = MemoryStore()
    chain = Chain.open(store)
    stores = released("nodes.opening:Stores")(store, None, None, chain, None, None)
    assert stores.state_lists is not None
    assert released("nodes.service:ValidatorService")(chain, *[None] * 10)._chain is chain


def test_a_movement_accepts_and_shows_its_timeline_under_the_released_name():
    timeline = released("comity.contracts.escort.course:Course")("planned", "planned", 1).freeze()
    plain = people.movement(people.MRNS[0])
    for record in (plain.amended(course=timeline), dataclasses.replace(plain, course=timeline)):
        assert record.course is record.timeline is timeline
        assert record.more is record.extension
        assert dataclasses.replace(record, course=None) == dataclasses.replace(plain, course=None)


@pytest.mark.parametrize("name", ["wheat.xml", "cn-export.xml"])
def test_an_import_report_has_only_plain_values(name):
    data = (Path(__file__).parents[2] / "docs" / "examples" / name).read_bytes()
    result = import_file(InputFile(data, name), ImportOptions())
    assert result.problems
    assert yaml.safe_load(yaml.safe_dump(result.as_dict())) == result.as_dict()
    assert yaml.unsafe_load(yaml.dump(result.problems[0].message)) == result.problems[0].message


def test_the_words_of_the_audit_report_are_found_by_their_english_text():
    words = released("comity.nodes.cli.archives.audit_html:ReportWords")
    assert words("ru")("Audit of {origin}", origin="a/b") == "Аудит: a/b"
    assert words("en")("Any {text}", text="words") == "Any words"
    assert words("zh").check(AuditCheck.NOTHING_ELSE) == "目录中没有其他文件。"


def test_the_backup_times_and_the_copier_take_the_arguments_of_0_3(tmp_path):
    registry = CollectorRegistry()
    released("comity.api.gateway.core:export_backup_times")(folder=tmp_path, registry=registry)
    assert {sample.value for metric in registry.collect() for sample in metric.samples} == {0}
    with closing(released("comity.api.gateway.files.copying:CopyQueue")(path=tmp_path / "queue.sqlite")) as queue:
        assert queue.position() == 0
    parts = released("comity.api.gateway.files.copying:PartialFiles")(tmp_path / "parts")
    for part in (b"first ", b"second"):
        parts.append(bytes(32), "cn-gacc", part)
    assert parts.read(bytes(32), "cn-gacc") == b"first second"


@pytest.mark.parametrize("form", ["positional", "keyword"])
def test_a_lodged_declaration_is_found_by_a_list_of_subjects(form, monkeypatch):
    gateway = released("comity.nodes.cli.declarations.imports:Gateway")
    content = {"gross_mass_g": 1_000, "goods": [{"hs": "100199"}]}
    header = {"kind": "declaration.lodge", "iss": "kz/agro", "sub": people.UCR, "iat_s": 1, "cti": bytes(16)}
    lodged = sign_statement(PrivateKey.generate(EDDSA), payload={"content": content}, **header)

    class Client:
        def declaration(self, ucr):
            if ucr != people.UCR:
                raise NotFound("not_found", {})
            return {"record": {"version": 1, "lodged": {"statement": lodged.id_hex}}}

        def statement(self, statement_id):
            return {lodged.id_hex: lodged}[statement_id]

    monkeypatch.setattr(gateway, "_client", lambda _: nullcontext(Client()))
    find = gateway("http://127.0.0.1", None, None).find_lodged
    subjects = ["unknown", people.UCR]
    found = find(subjects, b"") if form == "positional" else find(subjects=subjects)
    assert (found.ucr, found.content) == (people.UCR, content)
    assert find(["unknown"]) is None

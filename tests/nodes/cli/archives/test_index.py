"""With an index, questions to an archive get the answers of a full execution, and read only new entries."""

import json
import shutil
import subprocess
import sys
from contextlib import closing
from functools import partial
from pathlib import Path
from unittest.mock import Mock, patch

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.audit.state_from_archive import ArchivedState
from comity._contracts.queries import dwell, search, trade
from comity._contracts.queries.figures.crossings import traffic_of, traffic_report
from comity._contracts.queries.figures.posts import carried_through
from comity._contracts.queries.timeline_dwell import read_executing
from comity._contracts.releases import ReleaseNeeded
from comity._ledger import cbor
from comity._ledger.archive.checked_store import CheckedStore
from comity._ledger.archive.export import export_archive
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import NoteSigner
from comity._nodes.archives import index as _index
from comity._nodes.archives.index import IndexedArchive, index_path
from comity._nodes.archives.last_read import last_read_path, load_last_read
from comity._nodes.archives.lookup import open_archive
from comity._nodes.cli.offline import TERMINAL
from tests.nodes.cli.archives.lookup_support import LookupPool
from tests.support.commands import run_command
from tests.support.harnesses.chained_post import ChainedPost, eventful_day, use_released_contracts
from tests.support.harnesses.signed_chain import COSIGNERS, POLICY, crossed
from tests.support.harnesses.validator_processes import sources_in
from tests.support.ledger import corridor
from tests.support.ledger.archives import edit, flip
from tests.support.ledger.periods import Periods
from tests.support.ledger.reading import counted_reads
from tests.support.releases.networks import sources
from tests.support.tables.log import archive as write_log

DAY_MS, ALWAYS = 86_400_000, ("2000-01", "2099-12")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.delenv("COMITY_INDEX")
    (tmp_path / "a.policy").write_bytes(POLICY)
    return tmp_path


def export_at(book, archive, height):
    record = book.chain.block(height)
    size = record.first + record.count + 1
    note = corridor.cosigned(Checkpoint(corridor.ORIGIN, size, book.chain.root_at(size)), *COSIGNERS)
    export_archive(book.chain, archive, POLICY, note)
    return size


def ask(command, *options, archive="archive"):
    source = ("--archive", archive) if command == "find" else (archive,)
    result = run_command(command, *options, *source, "--policy", "a.policy", "--json")
    assert result.exit_code == 0, result.output
    return result


def answers(mrn, *options):
    asked = (("find", mrn), ("find", mrn[-5:]), ("dwell",), ("trade",), ("trade", "--goods"), ("traffic",))
    return [json.loads(ask(*question, *options).stdout) for question in asked]


def compare_with_execution(index, book, size):
    entries, reader = list(book.chain.entries(0, size)), dwell.DwellLogReader([])
    read_executing(reader, entries, size)
    assert dwell.figures(index.figures.measurements(0, 2**62)) == dwell.figures(reader.measured)
    with ArchivedState() as state:
        state.read(entries, size)
        movements, declarations = list(state.records("escort")), list(state.records("declaration"))
    report = partial(traffic_report, first_day=0, last_day=10**5, utc_offset_min=-17)
    assert report(index.figures.traffic(0, 2**62)) == report(traffic_of(movements))
    for post in ("", *index.figures.used_posts()):
        at_post = {ucr for each in movements for ucr, through in carried_through(each) if through == post}
        records = [each for each in declarations if not post or each.ucr in at_post]
        for flow in (trade.BILATERAL, trade.TRANSIT):
            assert index.figures.trade(*ALWAYS, flow, post) == trade.trade_of(records, *ALWAYS, flow)
            assert index.figures.goods(*ALWAYS, flow, post) == trade.goods_of(records, *ALWAYS, flow, movements)


@pytest.mark.parametrize("escort", [1, 5])
def test_an_index_that_grows_block_by_block_has_the_figures_and_certificates_of_an_execution(folder, escort):
    book = crossed() if escort == 1 else eventful_day(escort)[0].book
    for height in (*range(1, book.chain.height, 3), book.chain.height):
        size = export_at(book, folder / "archive", height)
        with closing(IndexedArchive(folder / "archive", folder / "a.policy", TERMINAL)) as archive:
            if height % 33 == 1 or size == book.size:
                archive.ask(partial(compare_with_execution, book=book, size=size))
    mrns = [key.partition("/")[2] for key, _ in book.chain.state.items() if key.startswith("escort/")]
    with open_archive(folder / "archive", folder / "a.policy", TERMINAL) as lookup:
        assert [lookup.certificate(mrn) for mrn in mrns] == [
            certificate_of_archive(folder / "archive", POLICY, mrn) for mrn in mrns
        ]
        validators = LookupPool(book)
        for text in (mrns[0], mrns[0][-4:], "declarant", "kz/declarant/agro", "agro"):
            assert list(lookup.find(text)) == validators.answer(text) != [], text
        for kind, text in (("participant", "kz/declarant/agro"), (search.TEXT, search.fold("agro"))):
            whole, after = lookup.page(kind, text, b"", 1000).found, b""
            for expected in whole:
                page = lookup.page(kind, text, after, 1)
                assert (page.found, page.more) == ([expected], expected != whole[-1])
                after = expected.position
            assert len(whole) > (escort > 1)


@pytest.fixture
def post(folder):
    post = ChainedPost(5)
    post.mrn = post.trip(post.declare(), "discharged")
    post.book.export(folder / "archive")
    return post


def test_a_repeated_question_reads_no_entry_and_as_much_of_the_index_with_ten_times_the_history(folder, monkeypatch):
    rows, row = [], CheckedStore._row
    monkeypatch.setattr(CheckedStore, "_row", lambda *arguments: rows.append(row(*arguments)) or rows[-1])
    post, read = ChainedPost(5), []
    for trips in (3, 27):
        for _ in range(trips):
            post.trip(post.declare(), "discharged")
        post.book.block([], step_ms=10 * DAY_MS)
        mrn = post.trip(post.declare(), "discharged")
        post.book.export(folder / "archive")
        questions = (("find", mrn), ("dwell",), ("trade", "--goods"), ("traffic",))
        first = [ask(*question).stdout for question in questions]
        rows.clear()
        with counted_reads("archive") as counted:
            assert [ask(*question).stdout for question in questions] == first
        assert (counted["bundles"], counted["listed"], counted["opened"]) == (0, 0, len(questions))
        read.append(len(rows))
    assert read[1] <= 2 * read[0], "the tree is one level deeper"
    assert sum(map(len, rows)) < index_path(folder / "archive").stat().st_size / 2
    post.declare()
    post.book.export(folder / "archive")
    with counted_reads("archive") as counted:
        ask("trade")
    assert 1 <= counted["bundles"] <= 2 < post.book.size // 256


def other_history(folder, post):
    other = ChainedPost(5)
    other.trip(other.declare(70), "started")
    shutil.rmtree(folder / "archive")
    other.book.export(folder / "archive")
    ask("trade")
    shutil.rmtree(folder / "archive")
    post.book.export(folder / "archive")


def longer_history(folder, post):
    shutil.copytree(folder / "archive", folder / "older")
    post.trip(post.declare(), "discharged")
    post.book.export(folder / "archive")
    ask("trade")
    shutil.rmtree(folder / "archive")
    (folder / "older").rename(folder / "archive")


def sign_again(folder, monkeypatch, checkpoint, keys, kept=None):
    """Replace all keys but the `kept` one, in both the policy and the checkpoint of the archive."""
    for signers in (corridor.LOG_KEYS, corridor.COSIGNERS):
        for name in signers.keys() - {kept}:
            monkeypatch.setitem(signers, name, NoteSigner(corridor.seed(f"{keys} {name}")))
    (folder / "a.policy").write_bytes(corridor.policy_text("kz"))
    (folder / "archive/checkpoint").write_bytes(corridor.cosigned(checkpoint, *COSIGNERS))


def edited(change):
    return lambda folder, post: edit(index_path(folder / "archive"), lambda data: change(data, post))


MISHAPS = {
    "another user": lambda folder, post: edit(folder / "cache/comity/index.key", flip(3)),
    "no database": edited(lambda data, post: b"nonsense" * 100),
    "truncated": edited(lambda data, post: data[: len(data) // 2]),
    "an altered record": edited(lambda data, post: data.replace(post.mrn.encode(), post.mrn[::-1].encode())),
}


@pytest.mark.parametrize("name", MISHAPS)
def test_an_index_that_does_not_fit_is_built_anew(folder, post, name):
    expected = answers(post.mrn, "--no-index")
    assert not (folder / "cache").exists()
    ask("trade")
    MISHAPS[name](folder, post)
    assert "building the index anew" in ask("find", post.mrn).stderr
    assert answers(post.mrn) == expected


@pytest.mark.parametrize("mishap", [other_history, longer_history])
def test_a_forked_or_shorter_archive_is_refused_until_it_is_read_on_purpose(folder, post, mishap):
    expected = answers(post.mrn, "--no-index")
    mishap(folder, post)
    for _ in range(2):
        refused = run_command("trade", "archive", "--policy", "a.policy", status=1)
        assert (refused.stdout, "pass --no-index" in refused.stderr) == ("", True)
    assert answers(post.mrn, "--no-index") == expected


@pytest.mark.parametrize("mishap", [other_history, longer_history])
@pytest.mark.parametrize("kept", [None, "cn-gacc-1", "kz"])
def test_a_folder_is_taken_for_another_ledger_only_if_the_policy_shares_no_key(folder, post, monkeypatch, mishap, kept):
    expected = answers(post.mrn, "--no-index")
    checkpoint = Checkpoint(corridor.ORIGIN, post.book.size, post.book.chain.root)
    mishap(folder, post)
    sign_again(folder, monkeypatch, checkpoint, "another", kept)
    result = run_command("trade", "archive", "--policy", "a.policy", status=1 if kept else 0)
    assert ("history_differs" if kept else "another ledger") in result.stderr
    assert kept or answers(post.mrn) == expected


@pytest.mark.parametrize("forgers", ["first", "second"])
def test_a_rollback_is_refused_under_every_set_of_keys_that_has_signed_the_history(folder, post, monkeypatch, forgers):
    older = Checkpoint(corridor.ORIGIN, post.book.size, post.book.chain.root)
    shutil.copytree(folder / "archive", folder / "older")
    post.declare()
    post.book.export(folder / "archive")
    for keys in ("first", "second"):
        sign_again(folder, monkeypatch, Checkpoint(corridor.ORIGIN, post.book.size, post.book.chain.root), keys)
        assert "anew" not in ask("trade").stderr
    shutil.rmtree(folder / "archive")
    (folder / "older").rename(folder / "archive")
    sign_again(folder, monkeypatch, older, forgers)
    assert "history_differs" in run_command("trade", "archive", "--policy", "a.policy", status=1).stderr


def test_a_fork_is_refused_although_the_trust_file_has_retired_every_key_since_the_last_reading(folder):
    seen, fork = Periods("kz/truck/seen"), Periods("kz/truck/forged")
    (folder / "a.policy").write_bytes(seen.trust_file())
    seen.book.export(folder / "archive")
    ask("trade")
    fork.replace_validators()
    fork.replace_log_keys()
    fork.grow()
    shutil.rmtree(folder / "archive")
    fork.export(folder / "archive")
    (folder / "a.policy").write_bytes(fork.trust_file())
    assert "history_differs" in run_command("trade", "archive", "--policy", "a.policy", status=1).stderr


def test_a_release_builds_its_own_index_only_if_the_content_has_another_version(post, monkeypatch):
    ask("trade")
    monkeypatch.setattr("importlib.metadata.version", lambda _: "99")
    assert "anew" not in ask("trade").stderr
    monkeypatch.setattr(_index, "CONTENT_VERSION", 0)
    assert "building the index anew" in ask("trade").stderr


def test_a_python_with_other_unicode_tables_builds_its_own_index(post, monkeypatch):
    ask("trade")

    monkeypatch.setattr("unicodedata.unidata_version", "14.0.0")

    assert "building the index anew" in ask("trade").stderr


@pytest.mark.parametrize("mishap", [other_history, longer_history])
@pytest.mark.parametrize("cause", ["upgrade", "no database", "another user"])
def test_the_last_checkpoint_outlasts_a_rebuild(folder, post, monkeypatch, mishap, cause):
    mishap(folder, post)
    monkeypatch.setattr(_index, "CONTENT_VERSION", 0) if cause == "upgrade" else MISHAPS[cause](folder, post)
    for _ in range(2):
        refused = run_command("traffic", "archive", "--policy", "a.policy", status=1)
    Path(refused.stderr.rpartition("delete ")[2].strip()).unlink()
    ask("traffic")


def test_a_rebuild_up_to_an_earlier_size_or_damage_does_not_lower_the_last_checkpoint(folder, post):
    ask("trade")
    (path := index_path(folder / "archive")).unlink()
    ask("traffic", "--size", post.book.size // 2)
    assert load_last_read(path).size == post.book.size
    last_read_path(path).write_bytes(b"")
    assert "is damaged" in run_command("trade", "archive", "--policy", "a.policy", status=3).stderr


def test_the_last_checkpoint_of_release_0_6_0_outlasts_the_upgrade(folder, monkeypatch, request):
    use_released_contracts(monkeypatch)
    post = request.getfixturevalue("post")
    program = (
        "import importlib.metadata, pathlib, sys; importlib.metadata.version = lambda _: '0.6.0'\n"
        "from comity.nodes.cli.archives._index import IndexedArchive\n"
        "IndexedArchive(*map(pathlib.Path, sys.argv[1:]), None).close()"
    )
    release = sources_in(sources("0f6f62f3", folder / "program", "comity"))
    subprocess.run([sys.executable, "-c", program, folder / "archive", folder / "a.policy"], check=True, **release)
    shutil.rmtree(folder / "archive")
    export_at(post.book, folder / "archive", 3)
    assert "history_differs" in run_command("traffic", "archive", "--policy", "a.policy", status=1).stderr


@pytest.mark.parametrize("later", ["genesis", "governance", "block record"])
def test_a_later_format_is_not_verified_by_any_reader(folder, post, monkeypatch, later):
    ask("trade", "--index", "newer")
    if later == "genesis":
        monkeypatch.setattr("comity._contracts.releases.CONTRACTS", {})
    elif later == "governance":
        for module in ("execute", "queries.archive_index.index"):
            monkeypatch.setattr(f"comity._contracts.{module}.check_release", Mock(side_effect=ReleaseNeeded("9.0.0")))
    else:
        entries = [*post.book.chain.entries(0, post.book.size), cbor.encode({"type": "comity.block.v2"})]
        root = write_log(folder / "archive", entries)[1].root
        sign_again(folder, monkeypatch, Checkpoint(corridor.ORIGIN, len(entries), root), "later")
    for command in (
        "traffic archive",
        "traffic archive --index newer",
        f"find {post.mrn} --archive archive",
        "export archive --format csv --out tables",
        f"export archive --format epcis --movement {post.mrn}",
        f"state export archive --at {post.book.size + (later == 'block record')}",
    ):
        result = run_command(*command.split(), "--policy", "a.policy", status=3)
        assert (result.stdout, "Not verified" in result.stderr) == ("", True), command


def test_the_archive_is_only_read_and_a_cache_that_cannot_be_written_is_no_obstacle(folder, post):
    def listing():
        return {path: path.stat().st_mtime_ns for path in (folder / "archive").rglob("*")}

    before, expected = listing(), ask("trade", "--index", "elsewhere").stdout
    assert [path.stat().st_mode & 0o777 for path in (folder / "elsewhere").iterdir()] == [0o600, 0o600]
    shutil.rmtree(folder / "cache")
    (folder / "cache").touch()
    without = ask("trade")
    assert (without.stdout, "no index is kept" in without.stderr) == (expected, True)
    assert run_command("trade", "archive", "--policy", "a.policy", "--index", "archive/index").exit_code == 2
    assert listing() == before


def test_an_earlier_size_is_answered_without_losing_the_index(folder, post):
    ask("trade")
    kept = index_path(folder / "archive").read_bytes()
    assert json.loads(ask("traffic", "--size", post.book.size // 2).stdout)["trucks"] == 0
    assert index_path(folder / "archive").read_bytes() == kept


def test_an_altered_new_entry_gives_no_answer_and_leaves_the_index_usable(folder, post):
    ask("trade")
    post.declare()
    post.book.export(folder / "archive")
    (bundle,) = (folder / "archive/tile/entries").glob("*.p/*")
    for exit_code in (1, 0):
        edit(bundle, flip(bundle.stat().st_size - 200))
        result = run_command("trade", "archive", "--policy", "a.policy")
        assert (result.exit_code, bool(result.stdout), "anew" in result.stderr) == (exit_code, not exit_code, False)


def test_a_certificate_is_built_while_the_archive_grows(folder, post):
    archive, old_size = folder / "archive", post.book.size
    expected = certificate_of_archive(archive, POLICY, post.mrn)
    tile = ArchiveFolder.tile

    def growing(*arguments):
        if post.book.size == old_size:
            post.declare()
            post.book.export(archive)
        return tile(*arguments)

    with patch.object(ArchiveFolder, "tile", growing):
        assert certificate_of_archive(archive, POLICY, post.mrn) == expected
    assert post.book.size > old_size


def test_an_archive_that_grows_meanwhile_is_read_to_its_old_end(folder, post, monkeypatch):
    tile, old_size = ArchiveFolder.tile, post.book.size

    def growing(*arguments):
        monkeypatch.setattr(ArchiveFolder, "tile", tile)
        post.declare()
        post.book.export(folder / "archive")
        return tile(*arguments)

    monkeypatch.setattr(ArchiveFolder, "tile", growing)
    assert json.loads(ask("dwell").stdout)["size"] == old_size
    assert json.loads(ask("dwell").stdout)["size"] == post.book.size > old_size

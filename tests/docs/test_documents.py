"""Links in the documentation point to existing files, folders and headings."""

import re
from pathlib import Path

import pytest

from tests.support.manual.documents import anchors, count_words
from tests.support.releases.history import RELEASES
from tests.tools.contract_pages import COMMITTED, SITE_ONLY

ROOT = Path(__file__).resolve().parents[2]
# Chapters are checked as parts of the reference pages that include them.
MANUAL = [page for page in (ROOT / "docs").rglob("*.md") if page.parent.name != "chapters"]
PAGES = sorted([ROOT / "README.md", ROOT / "CONTRIBUTING.md", *MANUAL])
RESULTS = ROOT / "tests/results/README.md"
# `make docs` checks the links and headings of these.
BUILT = {ROOT / "docs" / name for name in SITE_ONLY if name.endswith(".md")}
# These are derived from definitions. A page that is assembled from docstrings counts as handwritten.
DERIVED = {ROOT / "docs" / name for name in (*COMMITTED, "reference/commands.md", "reference/http.md")}


@pytest.mark.parametrize("page", [*PAGES, RESULTS], ids=lambda page: str(page.relative_to(ROOT)))
def test_every_relative_link_leads_to_a_file_or_folder(page: Path) -> None:
    targets = re.findall(r"\]\(([^)\s]+)\)", page.read_text())
    relative = [target.partition("#")[0] for target in targets if "://" not in target and not target.startswith("#")]
    paths = {(page.parent / target).resolve() for target in relative}
    assert [path for path in paths - BUILT if not path.exists()] == []


@pytest.mark.parametrize("page", [*PAGES, RESULTS], ids=lambda page: str(page.relative_to(ROOT)))
def test_every_linked_heading_exists(page: Path) -> None:
    lost = []
    for target in re.findall(r"\]\(([^)\s]+)\)", page.read_text()):
        name, _, anchor = target.partition("#")
        to = page.parent / name if name else page
        if anchor and "://" not in target and to.suffix == ".md" and anchor not in anchors(to):
            lost.append(target)
    assert lost == []


def test_every_section_that_the_sources_cite_exists() -> None:
    named = {
        (page, anchor)
        for folder in ("api", "consensus", "contracts", "ledger", "nodes", "tests")
        for source in (ROOT / folder).rglob("*.py")
        for page, sections in re.findall(r"(docs/[a-z0-9/-]+\.md)((?:(?:, )?#[a-z0-9-]+)+)", source.read_text())
        for anchor in re.findall(r"#([a-z0-9-]+)", sections)
    }
    assert len(named) > 15
    assert sorted((page, anchor) for page, anchor in named if anchor not in anchors(ROOT / page)) == []


def test_every_test_that_a_page_mentions_exists() -> None:
    """A name after -k that no test has any more would run none."""
    asked = {asked for page in PAGES for asked in re.findall(r'make test TESTS="?([^"`\n]+)', page.read_text())}
    assert asked
    for each in asked:
        files, _, name = re.sub(r" --\S+", "", each).partition(" -k ")
        assert [file for file in files.split() if not (ROOT / file).exists()] == []
        if name:
            assert any(re.search(rf"def test_\w*{name}", (ROOT / file).read_text()) for file in files.split())


def test_every_page_is_in_the_navigation_of_the_site() -> None:
    listed = set(re.findall(r"[\w/-]+\.md", (ROOT / "mkdocs.yml").read_text()))
    assert listed == {page.relative_to(ROOT / "docs").as_posix() for page in (*MANUAL, *BUILT)}


def test_every_chapter_is_part_of_a_reference_page() -> None:
    listed = re.findall(r'"docs/reference/chapters/([^"]+)"', (ROOT / "docs/reference/pages.toml").read_text())
    assert sorted(listed) == sorted(path.name for path in (ROOT / "docs/reference/chapters").iterdir())


def test_the_upgrade_guide_names_the_commit_of_every_release() -> None:
    guide = (ROOT / "docs/guides/upgrade.md").read_text()
    assert [release for release, commit in RELEASES.items() if f"| {release} | `{commit}` |" not in guide] == []


def test_no_handwritten_page_has_over_4000_words() -> None:
    words = {str(page.relative_to(ROOT)): count_words(page) for page in PAGES if page not in DERIVED}
    assert {page: count for page, count in words.items() if count > 4_000} == {}


def test_the_guides_together_have_at_most_19000_words() -> None:
    assert sum(map(count_words, (ROOT / "docs/guides").glob("*.md"))) <= 19_000


def test_known_faults_stand_on_one_page() -> None:
    assert [page.name for page in PAGES if "known-faults" in anchors(page)] == ["before-you-go-live.md"]


@pytest.mark.parametrize(
    ("page", "link"),
    [
        ("readings.md", "## Tolerances\n\n*Source: [`{0}`](../../{0})*".format("contracts/escort/rules/quantities.py")),
        ("contract-declaration.md", "| [text is not reserved](../../contracts/declaration/rules/notes.py) |"),
    ],
    ids=["docstring", "guard"],
)
def test_the_reference_links_a_rule_to_its_source_file(page: str, link: str) -> None:
    assert link in (ROOT / "docs/reference" / page).read_text()

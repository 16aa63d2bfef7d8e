"""MkDocs hooks: pages that only the site has, links to files that it lacks, and redirects from earlier addresses."""

import json
import posixpath
import re
import tomllib
from pathlib import Path

from mkdocs.structure.files import File

from tests.tools.contract_pages import SITE_ONLY

_LINK = re.compile(r"(?<!!)\[([^\]]+)\]\(([^)\s#:]+)(#[^)\s]*)?\)")
_HEADING = re.compile(r'<h[2-6] id="([^"]+)"')
# A server never sees the part after `#`, and the site also works from the file system, so a script redirects.
_REDIRECT = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>This page has moved</title>
<script>location.replace(new Map({sections}).get(location.hash) ?? "{page}");</script>
<p>This page has <a href="{page}">moved</a>.</p>
</html>
"""
_MOVED_SECTIONS = """<script>{{
const moved = new Map({sections}).get(location.hash);
if (moved) location.replace(moved);
}}</script>
"""


def on_files(files, config, **_):
    for name, render in SITE_ONLY.items():
        files.append(File.generated(config, name, content=render()))


def on_page_markdown(markdown, page, config, **_):
    """Replace each link to an existing source file or folder by its text and path. Broken links stay, and fail."""
    docs = Path(config.docs_dir).resolve()

    def unlink(match):
        text = match[1]
        target = ((docs / page.file.src_uri).parent / match[2]).resolve()
        if not target.exists() or (target.is_file() and target.is_relative_to(docs)):
            return match[0]
        path = target.relative_to(docs.parent).as_posix()
        return text if path in text else f"{text} (`{path}`)"

    return _LINK.sub(unlink, markdown)


def on_post_build(config, **_):
    """Write a redirect at each address in `redirects.toml`. A section's address leads to the page that now has it."""
    site = Path(config.site_dir)
    moved = tomllib.loads((Path(config.docs_dir) / "redirects.toml").read_text(encoding="utf-8"))
    for old, pages in moved.items():
        if "#" in old:
            continue
        sections = {}
        for page in pages:
            for anchor in _HEADING.findall((site / _html(page)).read_text(encoding="utf-8")):
                sections.setdefault(f"#{anchor}", f"{page}#{anchor}")
        sections |= {key.removeprefix(old): new[0] for key, new in moved.items() if key.startswith(f"{old}#")}
        entries = [[anchor, _address(old, new)] for anchor, new in sections.items()]
        target = site / _html(old)
        if (Path(config.docs_dir) / old).exists():
            text = _with_moved_sections(target.read_text(encoding="utf-8"), entries)
        else:
            text = _REDIRECT.format(sections=json.dumps(entries), page=_address(old, pages[0]))
        target.write_text(text, encoding="utf-8")


def _with_moved_sections(html, entries):
    """Return a page that redirects the links to those of the sections that it no longer has."""
    present = {f"#{anchor}" for anchor in _HEADING.findall(html)}
    moved = [entry for entry in entries if entry[0] not in present]
    return html.replace("</head>", _MOVED_SECTIONS.format(sections=json.dumps(moved)) + "</head>", 1)


def _html(page):
    return page.replace("README.md", "index.md").replace(".md", ".html")


def _address(origin, page):
    return posixpath.relpath(_html(page), posixpath.dirname(origin) or ".")

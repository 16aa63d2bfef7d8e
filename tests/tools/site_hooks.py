"""MkDocs hooks: pages that only the site has, and links to files that it lacks."""

import re
from pathlib import Path

from mkdocs.structure.files import File

from tests.tools.contract_pages import SITE_ONLY

_LINK = re.compile(r"(?<!!)\[([^\]]+)\]\(([^)\s#:]+)(#[^)\s]*)?\)")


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

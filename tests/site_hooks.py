"""MkDocs hooks. The pages link to files of the repository, which the site does not contain."""

import re
from pathlib import Path

_LINK = re.compile(r"(?<!!)\[([^\]]+)\]\(([^)\s#:]+)(#[^)\s]*)?\)")


def on_page_markdown(markdown, page, config, **_):
    """Replace each link to an existing source file or folder by its text and path. Broken links stay, and fail."""
    docs = Path(config.docs_dir).resolve()

    def unlink(match):
        text, target = match[1], (Path(page.file.abs_src_path).parent / match[2]).resolve()
        if not target.exists() or (target.is_file() and target.is_relative_to(docs)):
            return match[0]
        path = target.relative_to(docs.parent).as_posix()
        return text if path in text else f"{text} (`{path}`)"

    return _LINK.sub(unlink, markdown)

"""Generates the reference pages that `docs/reference/pages.toml` lists, from the docstrings of the code they describe.

A docstring begins with its summary for developers. What follows its first Markdown heading is for users, and is
published. Its links are written from the root of the repository, as `[the trust file](docs/reference/proofs.md)`.
Each of its sections gets a link to the source file.
A chapter that describes no single module is a Markdown file in `docs/reference/chapters`, with links of the same form.
"""

import ast
import pkgutil
import posixpath
import re
import textwrap
import tomllib

from tests.support.paths import ROOT

FOLDER = "docs/reference"


def render():
    """Return the text of each page, by its path."""
    pages = tomllib.loads((ROOT / FOLDER / "pages.toml").read_text(encoding="utf-8"))
    return {f"{FOLDER}/{name}.md": _page(**page) for name, page in pages.items()}


def _page(title, about, parts):
    notice = "<!-- `make generate` writes this page from the sources that pages.toml names. Edit those. -->"
    text = "\n\n".join([f"# {title}", notice, about.strip(), *map(_part, parts)])
    # A docstring's subsection that comes before the page's first section is a section of that page.
    opening, section, rest = text.partition("\n## ")
    text = opening.replace("\n### ", "\n## ") + section + rest
    return re.sub(r"\]\(([^)\s#:]+)(?=[)#])", lambda link: f"]({posixpath.relpath(link[1], FOLDER)}", text) + "\n"


def _part(part):
    path, _, name = part.partition(":")
    if "/" not in path:
        return "\n".join(pkgutil.resolve_name(part)())
    source = (ROOT / path).read_text(encoding="utf-8")
    if path.endswith(".md"):
        return published(source, part)
    text = published(_first_comment(source) if path.endswith((".js", ".ts")) else _docstring(source, name), part)
    return re.sub(r"(?m)^##+ .*", lambda heading: f"{heading[0]}\n\n*Source: [`{path}`]({path})*", text)


def published(docstring, origin):
    """Return what a docstring says to users: everything from its first heading on."""
    heading = re.search(r"(?m)^##+ ", docstring)
    if heading is None:
        raise ValueError(f"{origin}: expected a docstring with a Markdown heading")
    return docstring[heading.start() :].strip()


def _docstring(source, name):
    node = ast.parse(source)
    for step in filter(None, name.split(".")):
        (node,) = (child for child in node.body if getattr(child, "name", None) == step)
    return ast.get_docstring(node) or ""


def _first_comment(source):
    comment = re.match(r"(?://.*\n)*", source)[0]
    return textwrap.dedent(re.sub(r"(?m)^//", "", comment))

"""The source examines files only through `ledger.paths`, because Python's own functions hide the system's errors."""

import ast

import pytest

from requirements.install import LINKED_PACKAGES
from tests.support.paths import ROOT

QUESTIONS = {"is_file", "is_dir", "is_symlink", "is_socket", "is_fifo", "is_mount", "is_block_device", "is_char_device"}
QUESTIONS |= {"is_junction", "isfile", "isdir", "islink", "ismount", "lexists", "glob", "iglob", "rglob"}
IGNORING = {"ignore_errors", "ignore_cleanup_errors"}
ALLOWED = {
    "api/connect/transports/folder_reader.py": ["entry.is_file"],  # a DirEntry raises its errors
    "api/gateway/routes/pages/static.py": ["each.is_dir"],  # a resource of the package, which is read otherwise
    "nodes/cli/proofs/certificate_bundle.py": ["each.is_dir"],  # a member of a ZIP file
    # These remove their own temporary folders while they end, perhaps after another error.
    "nodes/demo/run.py": ["ignore_errors", "ignore_errors"],
    "nodes/demo/up.py": ["ignore_errors"],
}


def hiding_errors(source):
    """Return the expressions that treat what they cannot examine as absent."""
    found = []
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(attr=name) if name in QUESTIONS:
                found.append(ast.unparse(node))
            case ast.Attribute(attr="exists", value=ast.Name("Path") | ast.Attribute(ast.Name("os"), "path")):
                found.append(ast.unparse(node))
            case ast.Call(func=ast.Attribute(attr="exists"), args=[]):  # `DataFiles.exists` takes its path
                found.append(ast.unparse(node.func))
            case ast.Call(func=ast.Attribute(attr="walk" | "fwalk", value=ast.Name("os")), keywords=options):
                found += [ast.unparse(node.func)] * all(each.arg != "onerror" for each in options)
            case ast.Call(func=ast.Attribute(ast.Name("click"), "Path"), keywords=options):
                found += [each.arg for each in options if each.arg == "exists"]
            case ast.keyword(arg=name) if name in IGNORING:
                found.append(name)
            case ast.ImportFrom(module="os.path" | "glob"):
                found.append(node.module)
    return found


@pytest.mark.parametrize(
    "source",
    [
        "path.exists()",
        "self.path.exists()",
        "self.folder.exists(follow_symlinks=False)",
        "(folder / name).is_dir()",
        "filter(Path.exists, paths)",
        "os.path.exists(name)",
        "os.path.isfile(name)",
        "from os.path import exists",
        "click.Path(exists=True)",
        "folder.glob('*')",
        "os.walk(folder)",
        "shutil.rmtree(folder, ignore_errors=True)",
    ],
)
def test_each_way_of_hiding_an_error_is_found(source):
    assert len(hiding_errors(source)) == 1


def test_no_source_file_hides_an_error_of_the_file_system():
    found = {
        path.relative_to(ROOT).as_posix(): hiding_errors(path.read_bytes())
        for folder in (*LINKED_PACKAGES, "docker")
        for path in (ROOT / folder).rglob("*.py")
    }

    assert {name: uses for name, uses in found.items() if uses} == ALLOWED

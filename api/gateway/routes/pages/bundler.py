"""Joins a page's modules into one script, and its style sheets into one sheet.

A browser asks for six files at a time, so the console's 200 modules would cost over 30 round trips. Loading screens on
demand does not help, because the work queue shows records with the profiles that nearly every screen registers.

This is no general bundler. It knows the forms of `import` and `export` that the console uses, as Biome formats them.
Any other form, such as `export let`, remains inside a function, so the browser refuses the whole script.
"""

import posixpath
import re
from collections.abc import Callable, Mapping
from typing import Final

_LINK: Final = re.compile(r'^(import|export) (\{[^}]*\}|\*(?: as \w+)?|\w+)?(?:(?: from )?"([^"]+)")?;$', re.M)
_DECLARATION: Final = re.compile(r"^export ((?:const|class|(?:async )?function\*?) (\w+))", re.M)
_COMMENT: Final = re.compile(r"^(?://[^\n]*|/\*\*(?:(?!\*/).)*\*/)\n", re.M | re.S)
_ADDRESS: Final = re.compile(r'(?<=\bimport\(")[^"]+|(?<=\burl\(")[^"]+')
_SHEET_IMPORT: Final = re.compile(r'^@import "([^"]+)";$', re.M)


def _resolve(importer: str, address: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(importer), address))


def _address(importer: str, name: str) -> str:
    return "./" + posixpath.relpath(name, posixpath.dirname(importer))


def _moved_text(files: Mapping[str, bytes], name: str, entry: str) -> str:
    """Return a file's text, with its addresses as seen from the entry."""
    return _ADDRESS.sub(lambda found: _address(entry, _resolve(name, found[0])), files[name].decode())


def bundle_styles(files: Mapping[str, bytes], entry: str) -> bytes:
    """Return the entry with the sheets that it imports."""
    sheet = files[entry].decode()
    return _SHEET_IMPORT.sub(lambda found: _moved_text(files, _resolve(entry, found[1]), entry), sheet).encode()


def imported_modules(files: Mapping[str, bytes], entry: str) -> list[str]:
    """Return the modules that a browser must load before it runs the entry."""
    names = [entry]
    for name in names:
        links = _LINK.findall(files[name].decode())
        names += sorted({_resolve(name, address) for *_, address in links if address}.difference(names))
    return names[1:]


def bundle_scripts(files: Mapping[str, bytes], entry: str, is_own: Callable[[str], bool]) -> dict[str, bytes]:
    """Return the files that replace the entry and the own modules that it imports. Other modules stay apart.

    The entry gets all the code. Each own module then only exports its part again, so that whoever imports it, such as
    a developer in the browser's console, shares the page's instance.
    """
    imports, parts = list[str](), ["export const $ = {};"]
    exported: dict[str, list[str]] = {}

    def add(name: str) -> None:
        if name in exported:
            return
        exported[name] = []
        if is_own(name):
            body, members = function_body(name)
            parts.append(f'$["{name}"] = (() => {{\n{body}return {{ {", ".join(members)} }};\n}})();')
        else:
            imports.append(f'import * as module_{len(imports)} from "{_address(entry, name)}";')
            parts.append(f'$["{name}"] = module_{len(imports) - 1};')

    def function_body(name: str) -> tuple[str, list[str]]:
        text = _COMMENT.sub("", _moved_text(files, name, entry))
        members = [member for _, member in _DECLARATION.findall(text)]
        exported[name] += members

        def link(found: re.Match[str]) -> str:
            verb, clause, source = found[1], found[2] or "", found[3] and _resolve(name, found[3])
            if source:
                add(source)
            if verb == "export":
                names = exported[source] if clause == "*" else re.findall(r"\w+", clause)
                exported[name] += names
                members.extend(f'{each}: $["{source}"].{each}' if source else each for each in names)
                return ""
            pattern = f"{{ default: {clause} }}" if clause.isidentifier() else clause.removeprefix("* as ")
            return pattern and f'const {pattern.replace(" as ", ": ")} = $["{source}"];'

        return _DECLARATION.sub(r"\1", _LINK.sub(link, text)), members

    def stand_in(name: str) -> bytes:
        names = ", ".join(exported[name])
        return f'import {{ $ }} from "{_address(name, entry)}";\nexport const {{ {names} }} = $["{name}"];\n'.encode()

    exported[entry] = []
    main, _ = function_body(entry)  # outside any function, because it awaits
    return {name: stand_in(name) for name in filter(is_own, exported)} | {
        entry: "\n".join([*imports, *parts, main]).encode()
    }

"""Verifies each file in a gateway's ZIP file of crossing certificates, without unpacking it."""

import zlib
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from os import SEEK_END
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile

import click

from comity._api.messages.formatting import translate
from comity._contracts.proofs.file_verifier import KINDS, verify_file
from comity._contracts.proofs.verifier_types import CheckList, Context, Verification
from comity._ledger.paths import is_file
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE

_MISSING = "missing.txt"
_NOTES = {"index.csv", "missing-pdfs.txt"}  # these are for people, and prove nothing
# One more than any verifiable file may have, so that a larger one is refused for its size.
_READ_BYTES = max(kind.max_bytes for kind in KINDS) + 1
_WORST_FIRST = ("invalid", "no", "open", "yes")
_SHOWN_LINES, _SHOWN_CHARS = 2000, 300
_END_BYTES = 22 + 0x10000  # the end record, and the longest comment


def is_bundle(file: Path) -> bool:
    """Exit if the file begins as a ZIP file but cannot be read as one, because that says nothing about its members."""
    if not is_file(file):  # a pipe can be read only once
        return False
    try:
        with file.open("rb") as opened:
            # A ZIP file is recognised by its end, which may also be appended to a PDF.
            if opened.read(2) != b"PK":
                return False
            names = ZipFile(opened).namelist()
            # `zipfile` ignores the count at the end, and a damaged length in the directory hides the later members.
            opened.seek(max(0, opened.seek(0, SEEK_END) - _END_BYTES))
            end = opened.read().rpartition(b"PK\x05\x06")[2]
            if int.from_bytes(end[6:8], "little") not in (len(names), 0xFFFF):
                raise BadZipFile
            return set(names) <= _NOTES or any(name.endswith(".crossing") or name == _MISSING for name in names)
    except OSError:
        return False
    except BadZipFile, NotImplementedError, UnicodeDecodeError:
        stop(f"{str(file)!r} is an incomplete or damaged ZIP file. Download it again", EXIT_UNAVAILABLE)


def verify_bundle(file: Path, context: Context) -> Iterator[tuple[Path, Verification]]:
    """A trip whose certificate the gateway calls missing is a failure."""
    click.echo(f"note: nothing proves that {str(file)!r} has all your trips, and its index is not checked", err=True)
    with ZipFile(file) as bundle:
        members = [each for each in bundle.infolist() if each.filename not in _NOTES and not each.is_dir()]
        if any(each.filename.endswith(".pdf") for each in members):
            click.echo(f"note: {translate('en', 'batch.pages')}", err=True)
        if not members:
            yield (
                file,
                _failure("complete", "it has no certificates: check the filters of your download"),
            )
        for member in members:
            shown = Path(f"{file}/{member.filename}")
            if member.compress_type not in (ZIP_STORED, ZIP_DEFLATED):
                stop(f"{str(shown)!r} is compressed in an unusual way. Download the file again", EXIT_UNAVAILABLE)
            try:
                with bundle.open(member) as opened:
                    data = opened.read(_READ_BYTES)
            except (BadZipFile, zlib.error, EOFError, OSError, ValueError, RuntimeError) as error:  # or a password
                stop(f"{str(shown)!r} cannot be read: {error}. Download the file again", EXIT_UNAVAILABLE)
            if member.filename == _MISSING:
                # Copies of the list must not multiply the results.
                yield from _missing_trips(shown, data, _SHOWN_LINES if member is bundle.getinfo(_MISSING) else 0)
            else:
                yield shown, _verify_member(member.filename, data, context)


def total_line(file: Path, members: Sequence[tuple[Path, Verification]], language: str) -> str:
    """Count a ZIP file's trips by the worst verdict of their files. That of an outdated certificate is not known."""
    standings = defaultdict(set)
    for name, member in members:
        standings[name.stem].add(_standing(member))
    counts = Counter(min(found, key=_WORST_FIRST.index) for found in standings.values())
    numbers = {name: counts[name] for name in _WORST_FIRST}
    return translate(language, "bundle.total", file=str(file), all=len(standings), **numbers)


def _standing(member: Verification) -> str:
    if not member.holds:
        return "invalid"
    if member.assessment.in_order == "no":
        return "no"
    return "yes" if member.assessment.in_order == "yes" and member.assessment.current != "no" else "open"


def _missing_trips(shown: Path, data: bytes, max_splits: int) -> Iterator[tuple[Path, Verification]]:
    """Each line begins with the MRN of a trip, and counts as one."""
    for line in data.decode(errors="replace").strip().split("\n", max_splits):
        text = line[:_SHOWN_CHARS]
        yield Path(f"{shown}/{text.partition(':')[0]}"), _failure("complete", f"certificates are missing: {text}")


def _verify_member(name: str, data: bytes, context: Context) -> Verification:
    found = verify_file(data, name, context)
    # Nobody reads a thousand answers, so one good certificate must not stand in for the others.
    mrns = [each.mrn for each in found.assessment.crossings]
    if found.holds and mrns != [Path(name).stem]:
        return _failure("name", f"expected the certificate of {Path(name).stem}, got {', '.join(mrns) or found.kind}")
    return found


def _failure(check: str, detail: str) -> Verification:
    checks = CheckList()
    checks.fails(check, detail)
    return Verification("unknown", checks.made)

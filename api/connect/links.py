"""Finds the declaration that a national system means by its own references and numbers.

China's receipts show why this takes several steps: the result names the single window's reference, only the first
response ties that to the sender's, and only the declaration ties that to the UCR. They may arrive in any order.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import NamedTuple

from comity._api.connect.errors import BadMessageError
from comity._api.connect.store import Store
from comity._api.documents.formats.interface import short_reference
from comity._api.documents.inbound.versions import version_reference

# What an unresolved message waits for, in place of a record.
UNLINKED = "#links"
_CLOSURE = """
WITH RECURSIVE reached (name) AS (
    SELECT ? UNION SELECT other FROM links JOIN reached ON reference = name WHERE name LIKE 'reference:%' LIMIT 1000)
SELECT name FROM reached
"""


class ExportFile(NamedTuple):
    """An export declaration that was received. `cti` is that of the statement that it calls for."""

    cti: bytes
    amends: bool
    same_as: bytes = b""  # the statement that had this content already

    def fact(self) -> str:
        return f"file:{self.cti.hex()} {self.amends:d} {self.same_as.hex()}"

    @classmethod
    def of_fact(cls, fact: str) -> ExportFile:
        cti, amends, same_as = fact.removeprefix("file:").split(" ")
        return cls(bytes.fromhex(cti), amends == "1", bytes.fromhex(same_as))


@dataclass(frozen=True, slots=True)
class DeclarationLink:
    ucr: str = ""
    number: str = ""
    version: int | None = None
    files: tuple[ExportFile, ...] = ()
    shared_versions: tuple[int, ...] = ()  # instead of `version`, if a system has filed several under one reference
    unknown_reference: str = ""  # one that may be of a file or a draft which is not known yet


def _node(reference: str) -> str:
    return f"reference:{reference.lower()}"


class Links:
    def __init__(self, store: Store) -> None:
        self._store = store

    def add(self, references: Collection[str], linked: DeclarationLink) -> None:
        """Note that the references, and whatever `linked` has, belong together."""
        names = [_node(each) for each in references]
        facts = [f"{name}:{value}" for name in ("ucr", "number", "version") if (value := getattr(linked, name))]
        facts += [file.fact() for file in linked.files]
        pairs = [(name, other) for name in names for other in (*names, *facts) if name != other]
        if linked.ucr and linked.number:
            pairs.append((f"number:{linked.number}", f"ucr:{linked.ucr}"))
        pairs += [(f"ucr:{linked.ucr}", file.fact()) for file in linked.files if linked.ucr and file.amends]
        with self._store.transaction():
            if sum(self._store.run("INSERT OR IGNORE INTO links VALUES (?, ?)", *pair) for pair in pairs):
                self._store.run(
                    "UPDATE inbox SET not_before_s = 0, attempts = 0 WHERE status = 'waiting' AND record = ?", UNLINKED
                )

    def forget(self, references: Collection[str]) -> None:
        """Untie the references from their declaration, so that they can name another."""
        with self._store.transaction():
            for name in (each for each in self._closure(references) if each.startswith("reference:")):
                self._store.run("DELETE FROM links WHERE reference = ? AND other NOT LIKE 'reference:%'", name)

    def add_version(self, ucr: str, version: int) -> None:
        reference = version_reference(ucr, version)
        if (
            self._store.value("SELECT 1 FROM links WHERE reference = ? AND other > 'version:'", _node(str(reference)))
            is None
        ):
            for text in (str(reference), short_reference(reference)):
                self.add([text], DeclarationLink(ucr, version=version))

    def resolve(self, references: Collection[str], given: DeclarationLink) -> DeclarationLink:
        """Complete `given` with what the references lead to. Raises BadMessageError if that is ambiguous."""
        names = self._closure(references)
        number = given.number or _only(names, "number")
        if number and not given.ucr and not _only(names, "ucr"):
            names |= self._facts([f"number:{number}"])
        ucr = _only(names | ({f"ucr:{given.ucr}"} if given.ucr else set()), "ucr")
        # A reference that names a version or a file itself stays exact, whatever else shares a number with it.
        own = self._facts(map(_node, references))
        versions = sorted(map(int, _values(own, "version") or _values(names, "version")))
        files = _files(own) or _files(names)
        if len(versions) > 1:
            return DeclarationLink(ucr, number, None, files, tuple(versions))
        return DeclarationLink(ucr, number, versions[0] if versions else None, files)

    def are_known(self, references: Collection[str]) -> bool:
        """Return whether the references themselves lead to a declaration, and not only a number beside them."""
        return bool(_values(self._closure(references), "ucr"))

    def _closure(self, references: Collection[str]) -> set[str]:
        return {name for each in references for (name,) in self._store.rows(_CLOSURE, _node(each))}

    def received_under(self, references: Collection[str]) -> tuple[list[str], tuple[ExportFile, ...]]:
        """Return the declarations and the files that came with these very references."""
        facts = self._facts(map(_node, references))
        return _values(facts, "ucr"), _files(facts)

    def add_aliases(self, derived: Iterable[str], ucr: str) -> None:
        """Note the UCRs that an amendment of `ucr` would have had as a declaration of its own."""
        with self._store.transaction():
            for each in derived:
                self._store.run("INSERT OR IGNORE INTO links VALUES (?, ?)", f"alias:{each}", f"ucr:{ucr}")

    def aliased(self, derived: Iterable[str]) -> list[str]:
        """Return the declarations that a file with one of these derived UCRs has amended."""
        return _values(self._facts(f"alias:{each}" for each in derived), "ucr")

    def add_cancellation(self, number: str, ucr: str) -> None:
        """Note the export of an import that is being cancelled, because the ledger then frees its number."""
        with self._store.transaction():
            self._store.run("DELETE FROM links WHERE reference = ?", f"cancelled:{number}")
            self._store.run("INSERT INTO links VALUES (?, ?)", f"cancelled:{number}", f"ucr:{ucr}")

    def cancelled_on(self, number: str) -> str:
        """Return the export on which this connector last cancelled an import with this number, or nothing."""
        return _only(self._facts([f"cancelled:{number}"]), "ucr")

    def amending_files(self, ucr: str) -> tuple[ExportFile, ...]:
        """Return the files that were received for a declaration after its lodging."""
        return _files(self._facts([f"ucr:{ucr}"]))

    def _facts(self, names: Iterable[str]) -> set[str]:
        return {
            fact for name in names for (fact,) in self._store.rows("SELECT other FROM links WHERE reference = ?", name)
        }


def _values(names: Collection[str], fact: str) -> list[str]:
    return sorted(name.removeprefix(f"{fact}:") for name in names if name.startswith(f"{fact}:"))


def _files(names: Collection[str]) -> tuple[ExportFile, ...]:
    return tuple(map(ExportFile.of_fact, _values(names, "file")))


def _only(names: Collection[str], fact: str) -> str:
    values = _values(names, fact)
    if len(values) > 1:
        raise BadMessageError(f"its references lead to more than one {fact}: {values[0]} and {values[1]}")
    return values[0] if values else ""

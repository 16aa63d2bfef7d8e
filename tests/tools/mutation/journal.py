"""What a search has found so far. It is a file of JSON lines, so that a search can be stopped and resumed."""

import json
from collections import Counter, defaultdict
from contextlib import suppress


class Journal:
    def __init__(self, path):
        self.path = path
        self.killers = defaultdict(list)  # the tests that failed, by mutant
        self.confirmations = {}  # whether the test also fails in a new process, by mutant and test
        self.survivals = Counter()  # the number of tests that passed, by mutant
        self.reached_on_import = set()
        self.unusable = set()  # the tests that do not pass repeatedly without any mutant
        self._searches = {}  # the names of each search's mutants, by its id
        self._finished = defaultdict(set)  # the tests that each search has finished
        self._offset = 0
        path.parent.mkdir(parents=True, exist_ok=True)
        self.refresh()

    def refresh(self):
        """Read what any process has added since the last call."""
        if not self.path.exists():
            return
        with self.path.open("rb") as file:
            file.seek(self._offset)
            for line in file:
                if line.endswith(b"\n"):
                    self._offset += len(line)
                    with suppress(json.JSONDecodeError):  # an empty line, or one that a crash has torn
                        self._apply(json.loads(line))

    def _apply(self, row):
        match row["event"]:
            case "started":
                self._searches[row["search"]] = set(row["mutants"])
                self.reached_on_import.update(row["reached_on_import"])
            case "killed":
                self.killers[row["mutant"]].append(row["test"])
            case "checked":
                self.confirmations[row["mutant"], row["test"]] = row["fails"]
                if not row["fails"]:
                    self._withdraw(row["mutant"], row["test"])
            case "imported" if row["fails"]:
                self.killers[row["mutant"]].append(row["test"])
                self.confirmations[row["mutant"], row["test"]] = True
            case "imported":
                if row["test"] in self.killers[row["mutant"]]:
                    self._withdraw(row["mutant"], row["test"])
                self.survivals[row["mutant"]] += 1
                self.confirmations[row["mutant"], row["test"]] = False
            case "unusable":
                self.unusable.add(row["test"])
            case "finished":
                self._finished[row["search"]].add(row["test"])
                self.survivals.update(row["survivors"])

    def _withdraw(self, name, test):
        self.killers[name] = [each for each in self.killers[name] if each != test]
        # The tests after that one have skipped the mutant, so no search has finished with it.
        for names in self._searches.values():
            names.discard(name)

    def withdraw_missing_tests(self, exists):
        for name, tests in self.killers.items():
            for test in tests:
                if not exists(test):
                    self._withdraw(name, test)

    def confirmed_killers(self, name):
        return [test for test in self.killers[name] if self.confirmations.get((name, test))]

    def add(self, event, **fields):
        with self.path.open("ab", buffering=0) as file:
            # The first line break ends a torn line.
            file.write(b"\n" + json.dumps({"event": event, **fields}).encode() + b"\n")
        self.refresh()

    def finished_tests(self, names):
        """Return the tests that were tried with all of these mutants."""
        searches = [search for search, mutants in self._searches.items() if mutants.issuperset(names)]
        return {test for search in searches for test in self._finished[search]}

"""What a search has found so far. It is a file of JSON lines, so that a search can be stopped and resumed."""

import json
from collections import Counter, defaultdict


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
        path.touch()
        self.refresh()

    def refresh(self):
        """Read what any process has added since the last call."""
        with self.path.open("rb") as file:
            file.seek(self._offset)
            for line in file:
                if line.endswith(b"\n"):
                    self._offset += len(line)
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
                    self.killers[row["mutant"]] = [test for test in self.killers[row["mutant"]] if test != row["test"]]
            case "unusable":
                self.unusable.add(row["test"])
            case "finished":
                self._finished[row["search"]].add(row["test"])
                self.survivals.update(row["survivors"])

    def add(self, event, **fields):
        with self.path.open("ab", buffering=0) as file:
            file.write(json.dumps({"event": event, **fields}).encode() + b"\n")
        self.refresh()

    def finished_tests(self, names):
        """Return the tests that were tried with all of these mutants."""
        searches = [search for search, mutants in self._searches.items() if mutants.issuperset(names)]
        return {test for search in searches for test in self._finished[search]}

"""What China's system and its honest officers do about the imports of a year.

The system reports decisions, but no trucks. Officers free a refused truck only when a task or a form asks them.
"""

from comity._contracts.declaration.views import declaration_view
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, T
from tests.support.lots.returns import return_statements
from tests.support.lots.world import IN_FORCE, Import

REASON = {"reason": "as decided"}
# How much of a refused load is declared again.
PERCENTS = (100, 100, 93, 33)
MAX_ANSWERS = 100


class ImportEvents:
    """The events of a `Year` that concern imports."""

    def all_imports(self):
        return [(export, each) for export in self.exports for each in export.imports]

    def recorded_imports(self, export):
        view = declaration_view(self.post.declaration(export.ucr))
        return [*view.get("earlier_imports", ()), *view["imports"]]

    def new_number(self):
        return c.make_cn_number(next(self.serials))

    # The national system.

    def declare_import(self):
        found = self.pick((export, truck) for export in self.exports for truck in export.without_import())
        if found is not None:
            self.declare(*found, self.new_number())

    def figures(self, export, truck, percent):
        """Some importers state the gross mass as the net mass."""
        net_percent = self.rng.choice((export.net_percent, export.net_percent, 100))
        mass_g = truck.tonnes[export] * T * net_percent * percent // 10_000
        return {"goods": [{"hs": export.content["hs"], "mass_g": mass_g}]}

    def declare(self, export, truck, number, percent=100):
        figures = self.figures(export, truck, percent) if self.rng.random() < 0.7 else None
        self.do("declaration.declare_import", CN_SYSTEM, export.ucr, {"number": number, "figures": figures})
        export.imports.append(Import(number, truck, is_whole=percent == 100))

    def decide_import(self):
        found = self.pick(pair for pair in self.all_imports() if pair[1].state in ("declared", "examined"))
        if found is not None:
            export, declared = found
            states = {"examined", "released", "refused", "deleted"} - {declared.state}
            self.move_import(export, declared, self.rng.choice(sorted(states)))

    def move_import(self, export, declared, state):
        event = {"examined": "control", "released": "release"}.get(state, "cancel")
        payload = {"number": declared.number, **(REASON if event == "cancel" else {})}
        self.do(f"declaration.{event}_import", CN_SYSTEM, export.ucr, payload)
        declared.state = state
        self.remember_cancellation(export, declared)
        if state == "released" and declared.is_whole:
            export.end_refusals(declared.truck)

    def remember_cancellation(self, export, declared):
        (recorded,) = (each for each in self.post.declaration(export.ucr).imports if each.number == declared.number)
        if recorded.state == "cancelled":
            declared.cancellation = recorded.since_statement

    def declare_again(self):
        """Refused goods are treated or sorted, and all or a part is declared under the same number or a new one."""
        found = self.pick(
            (export, each)
            for export, each in self.all_imports()
            if each.state == "refused" and not export.imports_of(each.truck, "returned", *IN_FORCE)
        )
        if found is None or not self.has_new_versions:
            return
        export, refused = found
        keeps_number = refused.number in export.free_numbers() and self.rng.random() < 0.6
        number = refused.number if keeps_number else self.new_number()
        self.declare(export, refused.truck, number, self.rng.choice(PERCENTS))

    def reuse_number(self):
        """A cancelled import's number goes to any truck, with a new import or by a correction."""
        found = self.pick((export, number) for export in self.exports for number in export.free_numbers())
        if found is None or not self.has_new_versions:
            return
        export, number = found
        truck = self.pick(export.without_import())
        other = self.pick(each for each in export.imports if each.state in IN_FORCE)
        if truck is not None:
            self.declare(export, truck, number)
        elif other is not None:
            self.do("declaration.correct_number", CN, export.ucr, {"wrong": other.number, "number": number, **REASON})
            other.number = number

    def return_goods(self):
        """China sends all or a part of a load back, and its system reports that declaration as released."""
        found = self.pick(
            (export, truck)
            for export in self.exports
            for truck in export.trucks
            if not export.imports_of(truck, "returned", "declared", "examined")
        )
        if found is None or not self.has_new_versions:
            return
        export, truck = found
        returned = Import(self.new_number(), truck, "returned")
        percent = 7 if export.imports_of(truck, "released") else 100
        for event, payload in return_statements(returned.number, self.figures(export, truck, percent)):
            self.do(f"declaration.{event}", CN_SYSTEM, export.ucr, payload)
        export.imports.append(returned)
        self.remember_cancellation(export, returned)

    def release_the_rest(self):
        """Release every load that is still undecided."""
        for export in self.exports:
            for truck in export.without_import():
                self.declare(export, truck, self.new_number())
            for declared in export.imports:
                if declared.state in ("declared", "examined"):
                    self.move_import(export, declared, "released")

    # The officers.

    def assign_import(self):
        found = self.pick(pair for pair in self.all_imports() if not pair[1].is_assigned)
        if found is not None and self.has_new_versions:
            self.assign(*found)

    def assign(self, export, declared):
        """Name an import's truck, and answer the form's question whether an import in force has its refused goods."""
        truck = declared.truck
        named = [each for each in export.imports_of(truck, *IN_FORCE) if each.is_assigned or each is declared]
        if any(each.is_whole for each in named):
            export.end_refusals(truck)
        self.sign_list(export, declared)
        for earlier in export.imports_of(truck, "deleted") if named else ():
            if earlier.names_truck:
                self.sign_list(export, earlier)

    def sign_list(self, export, declared):
        declared.is_assigned = True
        declared.names_truck = declared.state != "deleted"
        movements = [declared.truck.mrn] if declared.names_truck else []
        payload = {"number": declared.number, "movements": movements, "cancellation": declared.cancellation or None}
        self.do("declaration.assign_import", CN, export.ucr, payload)

    def answer_question(self, export=None):
        """Answer one of the questions in an export's view, and return whether there was any."""
        export = export or self.rng.choice(self.exports)
        asked = self.pick(each for each in self.recorded_imports(export) if "question" in each)
        if asked is None or not self.has_new_versions:
            return False
        in_force = {each.number: each for each in export.imports if not each.cancellation}
        cancelled = {each.cancellation.hex(): each for each in export.imports}
        declared = (
            cancelled[asked["since"]["statement"]] if asked["state"] == "cancelled" else in_force[asked["number"]]
        )
        releases = asked["question"]["releases"]
        if releases and declared.state != "deleted":
            declared = in_force[releases[0]]
        self.assign(export, declared)
        return True

    def answer_questions(self, export):
        for _ in range(MAX_ANSWERS):
            if not self.answer_question(export):
                return
        raise AssertionError("\n".join((*self.log, "true answers do not end the questions")))

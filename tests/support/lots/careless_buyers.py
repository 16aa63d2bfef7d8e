"""A year whose buyers reclassify and mistype their goods, store them, and have some of them destroyed."""

from tests.support.harnesses.memory_post import CN, CN_SYSTEM, T
from tests.support.lots.import_events import REASON
from tests.support.lots.world import IN_FORCE, Import
from tests.support.lots.year import Year

OTHER_CHAPTERS = ("640299", "950300", "980400")
# A load's mass as it is typed, in percent.
TYPED_PERCENTS = (100, 100, 100, 10, 130, 1_000, 100_000)


class CarelessYear(Year):
    def __init__(self, post, seed):
        super().__init__(post, seed, has_new_versions=True)
        self.destructions = set()

    def figures(self, export, truck, percent):
        (item,) = super().figures(export, truck, percent)["goods"]
        same_chapter = f"{item['hs'][:2]}0890"
        code = self.rng.choice((item["hs"], item["hs"], same_chapter, *OTHER_CHAPTERS))
        return {"goods": [{"hs": code, "mass_g": item["mass_g"] * self.rng.choice(TYPED_PERCENTS) // 100}]}

    def declare_procedure(self, export, truck, mark, percent=100):
        (item,) = self.figures(export, truck, percent)["goods"]
        number = self.new_number()
        payload = {"number": number, "figures": {"goods": [{**item, "extension": mark}]}}
        self.do("declaration.declare_import", CN_SYSTEM, export.ucr, payload)
        return number

    def retype_import(self):
        found = self.pick(
            (export, each)
            for export, each in self.all_imports()
            if each.state in IN_FORCE and each not in self.destructions
        )
        if found is not None:
            export, declared = found
            (item,) = self.figures(export, declared.truck, 100)["goods"]
            # It never equals the present figures, which the ledger would reject.
            figures = {"goods": [{**item, "mass_g": item["mass_g"] + next(self.serials) % T}]}
            self.do("declaration.amend_import", CN_SYSTEM, export.ucr, {"number": declared.number, "figures": figures})

    def store_goods(self):
        """A warehouse decides nothing, so the world need not know of it."""
        found = self.pick((export, truck) for export in self.exports for truck in export.without_import())
        if found is not None:
            number = self.declare_procedure(*found, "WHSE")
            self.do("declaration.release_import", CN_SYSTEM, found[0].ucr, {"number": number})

    def declare_destruction(self):
        found = self.pick((export, truck) for export in self.exports for truck in export.without_import())
        if found is not None:
            export, truck = found
            number = self.declare_procedure(export, truck, self.rng.choice(("RFSL", "RFSL", "UNKN")))
            export.imports.append(Import(number, truck, is_whole=False))
            self.destructions.add(export.imports[-1])

    def move_import(self, export, declared, state):
        super().move_import(export, declared, state)
        if declared in self.destructions and state == "released":
            declared.state = "returned"
            declared.is_assigned = False

    def assign(self, export, declared):
        if declared.state == "returned" and not declared.cancellation:
            self.do("declaration.cancel_import", CN, export.ucr, {"number": declared.number, **REASON})
            self.remember_cancellation(export, declared)
            declared.is_assigned = declared.names_truck
            if declared.is_assigned:
                return
        super().assign(export, declared)

    def do_task(self, export, event):
        if event != "cancel_import":
            super().do_task(export, event)
            return
        for declared in [each for each in export.imports_in("returned") if not each.cancellation]:
            self.assign(export, declared)

    def work_the_queues(self):
        # One task can raise the next: an examination ends in a destruction, whose refusal a release puts in doubt.
        for _ in range(3):
            super().work_the_queues()

"""Words the open questions about an export's imports for `comity inbound`, and turns the answers into statements."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from comity._api.documents.inbound.procedure import Result, Step, is_direct_return, plan_refused_trucks
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.procedure_marks import UNKNOWN

_View = Mapping[str, Any]


def all_imports(export: _View) -> list[_View]:
    return [*export.get("earlier_imports", ()), *export.get("imports", ())]


def _refusals(export: _View) -> list[_View]:
    return [each for each in all_imports(export) if each["state"] == CANCELLED and each.get("movements")]


def refused_among(export: _View, mrns: Collection[str]) -> list[str]:
    """Return those of these trucks that a cancellation names."""
    return sorted({mrn for each in _refusals(export) for mrn in each["movements"] if mrn in mrns})


def freeing_question(number: str, refused: Sequence[str]) -> str:
    return f"Goods of {', '.join(refused)} were refused. Does the import {number} have all the refused goods?"


def answer_steps(export: _View, mrns: Collection[str], *, frees: bool) -> Iterator[Step]:
    """Yield the statements that end the refusals of these trucks, or else confirm them."""
    confirmed_numbers = set()
    for refusal in _refusals(export):
        others = [mrn for mrn in refusal["movements"] if mrn not in mrns]
        if others == refusal["movements"]:
            continue
        if frees:
            yield plan_refused_trucks(refusal, others)
        elif refusal.get("question", {}).get("needs_repeat") and refusal["number"] not in confirmed_numbers:
            confirmed_numbers.add(refusal["number"])
            yield plan_refused_trucks(refusal, refusal["movements"])
        if not frees:  # the queue would otherwise ask again, because a release names these trucks
            text = f"Goods stay refused under {refusal['number']}."
            yield Step("", Result.TO_RECORD, text, "note", {"kind": "remark", "note": text})


def open_questions(export: _View, tasks: Sequence[_View] = ()) -> Iterator[str]:
    """Yield each question of the export's tasks `assign_import` and `free_trucks`, with the commands that answer it."""
    for declared in all_imports(export):
        if "question" in declared:
            yield "\n  ".join(_question_lines(export["ucr"], declared))
    for task in (task for task in tasks if task["code"] == "objection"):
        yield (
            f"Trucks of {export['ucr']} are in doubt, because {task['detail']}. Do any have those goods?\n"
            "  Name those in a refusal, with `comity inbound cancel` or `comity inbound assign`.\n"
            f"  Then free the others: comity inbound free {export['ucr']}"
        )


def conflict_questions(described: _View) -> Iterator[str]:
    """Yield the questions about contradicting figures and decisions, if the export has those tasks."""
    for number in (task["about"] for task in described["tasks"] if task["code"] == "shared_import_differs"):
        yield (
            f"{number} covers other exports, which `comity find {number}` lists. Does this decision concern them?\n"
            "  yes: repeat it for each of them, with --ucr\n"
            "  no:  add a remark that quotes the import's number, with `comity declaration note`"
        )
    for number in (task["about"] for task in described["tasks"] if task["code"] == "released_since"):
        yield (
            f"{number} refuses a truck that a later release names. Do goods of that truck stay refused?\n"
            f"  no:  comity inbound assign {number} with the trucks that do, or with --none\n"
            "  yes: add a remark that quotes the import's number, with `comity declaration note`"
        )
    if any(task["code"] == "import_conflict" for task in described["tasks"]):
        ucr = described["record"]["ucr"]
        yield (
            f"The imports' figures contradict {ucr}, so its routine clearance waits. Are the figures right?\n"
            f"  no:  comity inbound record --ucr {ucr} --amend FILE...\n"
            "  yes: add a remark that quotes the import's number, with `comity declaration note`\n"
            "  To refuse the goods, use `comity inbound cancel`."
        )


def procedure_questions(export: _View) -> Iterator[str]:
    """Yield a question for each import whose approved procedure may refuse goods."""
    for declared in export["imports"]:
        procedure = declared.get("procedure", {})
        if not procedure.get("awaits_answer"):
            continue
        number = declared["number"]
        refusal = f"comity inbound cancel {number} --reason REASON, which then asks whose goods stay refused"
        if procedure["kind"] == UNKNOWN:
            yield (
                f"{number} has a procedure that Comity does not know. Does it refuse the goods?\n"
                "  no:  add it to the table eaeu-procedures, and record the file again with --tables and --amend\n"
                f"  yes: {refusal}"
            )
        else:
            yield f"By {number}, goods are destroyed, abandoned or sent back. Whose are they?\n  {refusal}"


def _question_lines(ucr: str, declared: _View) -> Iterator[str]:
    number = declared["number"]
    question = declared["question"]
    assign = f"comity inbound assign --ucr {ucr}"
    if declared["state"] != CANCELLED:
        yield f"{number} is under control. Which trucks have its goods?"
        yield f"{assign} {number} --latest MRN..."
        return
    on_cancellation = f"{assign} {number} --cancellation {declared['since']['statement']}"
    if question["kind"] == "which_trucks" and is_direct_return(declared):
        yield f"{number} is a direct return, or another refusal. Which trucks brought its goods?"
        yield f"name them: {on_cancellation} {question['only_truck'] or 'MRN...'}"
        yield "If no truck is to stay refused for them, give --none in place of the trucks."
        return
    if question["kind"] == "which_trucks":
        yield f"{number} is cancelled. Do any goods stay refused?"
        yield f"no:  {on_cancellation} --none"
        yield f"yes: {on_cancellation} {question['only_truck'] or 'MRN...'}"
        return
    trucks = " ".join(declared["movements"])
    yield f"{number} refused the goods of {trucks}, but a release may have them. Do they stay refused?"
    yield f"no:  {on_cancellation} --none"
    if len(declared["movements"]) > 1:
        yield "With --none, all of these trucks are freed."
        yield f"only some: {on_cancellation} MRN... --drop MRN"
        yield "Give the trucks that stay refused, and --drop for each of the others, which are freed."
    if question["needs_repeat"]:
        yield f"yes: {on_cancellation} {trucks}"
    else:
        latest, *earlier = question["releases"]
        yield f"yes: {assign} {latest} --latest --keep-refused MRN..."
        yield "Give the trucks of that release."
        if earlier:
            yield "If an earlier release has a part of the refused load, assign that one instead."

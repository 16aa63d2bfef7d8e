"""Suggests commands from the whole tree for a name that is misspelt, misplaced, or another word for the same thing."""

import re
from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import takewhile

import click

from comity._nodes.cli.help.summary import summary_of

MAX_SUGGESTIONS = 4
_SIMILAR, _SYNONYM, _MENTIONED = 0.8, 0.9, 0.5
# The words of one line may stand for each other.
_SYNONYMS = [
    line.split()
    for line in (
        "movement trip truck vehicle transit escort",
        "participant user firm company device carrier officer terminal key keys",
        "document permit licence license certificate",
        "membership validator member node",
        "governance proposal parameter",
        "context config login profile",
        "attachment file photo",
        "list ls records",
        "show get view info inspect status current",
        "history log events timeline",
        "find search lookup",
        "queue todo inbox tasks work pending",
        "new make create init generate add",
        "enrol enroll add register create",
        "plan create new",
        "use switch select set",
        "remove delete rm erase",
        "fetch get download export",
        "put upload attach",
        "hold stop detain suspend block",
        "resume release continue lift unhold reinstate",
        "end cancel withdraw invalidate",
        "refuse reject decline deny",
        "accept approve",
        "verify check validate test",
        "seize confiscate",
        "amend change edit update correct",
        "rotate renew replace",
        "read weigh",
        "pdf print",
        "run start serve",
    )
]
# Tasks whose command has none of the words that people try.
_TASKS = {
    "import": "declaration lodge submit create new amend",
    "declaration register": "receive",
    "declaration clear": "confirm exit",
    "declaration control": "inspect",
    "declaration request-invalidation": "withdraw",
    "movement show": "track where position",
    "movement read": "inspect",
    "membership propose": "add remove replace",
    "enrol": "participant",
    "verify": "crossing certificate proof journey",
    "export": "archive ledger",
    "audit": "archive verify",
    "status": "network gateway validator health",
    "certificate node": "renew tls",
    "membership status": "list",
    "context show": "whoami",
    "context add": "login",
    "pass fetch": "movement",
    "movement answer": "finding",
    "up": "network init start",
    "governance define-document": "document kind",
}


def advice(ctx: click.Context, args: list[str]) -> str:
    """Return the text that follows the error about the unknown command `args[0]`."""
    if args[0] == "version":
        return " Did you mean --version?"
    if args[0] == "down" and ctx.parent is None:
        return " To end `comity up` and its servers, press Ctrl-C in its terminal, or close that terminal."
    root = ctx.find_root()
    unknown = _words(args[0][:40])
    following = takewhile(re.compile(r"[a-z][a-z_-]{1,30}").fullmatch, args[1:3])
    typed = _words(" ".join([ctx.command_path.removeprefix(root.command_path), *following]))
    scored = []
    for path, summary in _commands(root, root.command, ""):
        own, others = (sum(_relevance(word, path, summary) for word in words) for words in (unknown, typed))
        # An identifier in the place of a command leaves only the group's name, as in `comity certificate MRN`.
        if own or (not args[0].islower() and " " in path and path.split()[-1] in typed):
            scored.append((own + others - 0.05 * len(_words(path)), path, summary))
    scored.sort(key=lambda each: -each[0])
    best = [(path, summary) for score, path, summary in scored[:MAX_SUGGESTIONS] if score > scored[0][0] - 0.3]
    lines = (f"\n  comity {path}: {summary}" for path, summary in best)
    return f" Did you mean:{''.join(lines)}" if best else ""


def _words(text: str) -> list[str]:
    return re.findall(r"[a-z]+", text.lower())


def _relevance(word: str, path: str, summary: str) -> float:
    is_mentioned = len(word) > 3 and word in _words(summary)
    of_task = _SYNONYM * _likeness(word, _words(_TASKS.get(path, "")))
    return max(_likeness(word, _words(path)), of_task, _MENTIONED * is_mentioned)


def _likeness(word: str, names: list[str]) -> float:
    similarity = max((SequenceMatcher(None, word, name).ratio() for name in names), default=0)
    forms = {word, word.removesuffix("s")}
    is_synonym = any(forms.intersection(group) and set(names).intersection(group) for group in _SYNONYMS)
    is_mistyped = any(sorted(word) == sorted(name) or (len(word) > 2 and name.startswith(word)) for name in names)
    return max(similarity * (similarity >= _SIMILAR), _SYNONYM * is_synonym, _SIMILAR * is_mistyped)


def _commands(root: click.Context, group: click.Command, prefix: str) -> Iterator[tuple[str, str]]:
    if not isinstance(group, click.Group):
        return
    for name in group.list_commands(root):
        try:
            command = group.get_command(root, name)
        except ImportError:  # the light install lacks this command's libraries
            continue
        if command is not None and not command.hidden:
            yield f"{prefix}{name}", summary_of(command)
            yield from _commands(root, command, f"{prefix}{name} ")

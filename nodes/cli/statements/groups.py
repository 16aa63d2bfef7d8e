"""Assembles `comity declaration`, `comity movement` and `comity participant`."""

import click

from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.proofs.of_trip import certificate
from comity._nodes.cli.questions import lists
from comity._nodes.cli.questions.history import history_command
from comity._nodes.cli.questions.records import show_command
from comity._nodes.cli.statements import plans, tasks, truck_holds
from comity._nodes.cli.statements.commands import event_command, event_commands
from comity._nodes.cli.statements.tare_list import import_tares

_QUESTIONS = ("list", "show", "history")


@click.group(
    cls=OrderedGroup,
    sections={
        "Questions": _QUESTIONS,
        "Steps, in their order": ("register", "accept", "control", "control-result", "release", "recognise", "clear"),
    },
)
def declaration() -> None:
    """Show a declaration, or decide on it and wait until the decision is final.

    A decision is about version 1 unless you name --version. The legal basis may be left out if the authorities have
    registered exactly one. `comity import` lodges and amends, `comity document` attaches, and `comity inbound` records
    import declarations.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@click.group(
    cls=OrderedGroup,
    sections={
        "Questions": (*_QUESTIONS, "requests", "holds", "certificate"),
        "Steps, in their order": (
            *("request", "plan", "load", "seal", "start"),
            *("reach-border", "offer", "accept", "arrive", "unload"),
        ),
        "When something goes wrong": ("hold", "incident", "read", "answer", "resume", "amend", "seize", "rule", "end"),
    },
)
def movement() -> None:
    """Show a truck's trip, plan it, and record each step of it.

    A number plate may stand for the MRN. A decision then needs the vehicle to have exactly one open trip.

    Each step waits until its statement is final, and prints the state that follows: a reading that differs is
    recorded too, and holds the goods. Of a FILE only the hash is recorded; `comity attachment put` uploads it.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@click.group(cls=OrderedGroup, sections={"Questions": _QUESTIONS, "Keys": ("rotate", "suspend", "resume", "revoke")})
def participant() -> None:
    """Show participants and, as a registrar, change their keys and roles. `comity enrol` adds a participant.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@click.group(
    cls=OrderedGroup, sections={"Questions": _QUESTIONS, "Steps, in their order": ("register", "attest", "adopt")}
)
def equipment() -> None:
    """Keep the register of tractors, trailers and containers, whose tares two officers attest.

    A weigh-in is compared with the attested tares, so that goods cannot pass as part of the vehicle.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@click.group(
    cls=OrderedGroup, sections={"Questions": _QUESTIONS, "Steps, in their order": ("declare", "confirm", "end")}
)
def weather() -> None:
    """Declare snow or slush, so that a truck which has gained a little mass is not stopped.

    It applies at a side's scales once two of its officers have signed. The first chooses a REFERENCE, such as SNOW-1.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


def _add(group: click.Group, contract: str, *commands: click.Command) -> None:
    for each in (show_command(contract), history_command(contract), *commands):
        group.add_command(each)


_add(declaration, "declaration", lists.declarations, *event_commands("declaration"))
_add(
    movement,
    "escort",
    *(lists.movements, lists.requests, lists.holds, certificate, tasks.hold, tasks.seize),
    *event_commands("escort", plans.plan, truck_holds.incident, truck_holds.read, truck_holds.resume),
    plans.request,
    event_command("trip.withdraw", "withdraw-request"),
    event_command("trip.decline", "decline-request"),
)
_add(
    participant,
    "registry",
    *(lists.participants, tasks.rotate, tasks.suspend, tasks.resume, tasks.revoke),
    *(event_command(f"registry.{each}") for each in ("register", "change_roles", "describe", "assign_post", "succeed")),
    *(event_command(f"registry.{each}") for each in ("assign_steps", "require_steps", "note")),
)
_add(equipment, "equipment", lists.equipment, import_tares, *event_commands("equipment"))
_add(weather, "weather", lists.weather, *event_commands("weather"))

"""The examples that end the help of the commands under "Start here". Most rely on the current context."""

from typing import Final, NamedTuple

import click


class Example(NamedTuple):
    purpose: str
    arguments: str  # a newline continues the command on the next line


EXAMPLES: Final = {
    "demo": Example("run a short corridor once, and keep its proofs in the folder out", "--short --out out"),
    "up": Example("start a practice network that you can resume later", "--keep practice --history 2"),
    "context add": Example(
        "save a carrier's settings under the name work",
        "work --gateway https://gateway.example\n--as kz/your-firm --key carrier.key --policy kz-kgd.trust",
    ),
    "context use": Example("use the context work from now on", "work"),
    "queue": Example("keep your open work on the screen", "--watch"),
    "find": Example("find the trips of a truck by its plate", '"123 ABC 18"'),
    "movement request": Example(
        "ask for a trip with the goods of the declaration WHEAT-1",
        "--declaration WHEAT-1 --vehicle KZ/123ABC18 --manned",
    ),
    "movement list": Example("list the trucks that are under way", "--open"),
    "movement certificate": Example("save a truck's crossing certificate", "123ABC18 --out wheat.crossing"),
    "import": Example(
        "lodge a national export declaration, and keep its proof in the folder lodged",
        "wheat-r055.xml --ucr WHEAT-1 --out lodged --submit",
    ),
    "declaration list": Example("list the released declarations", "--state released"),
    "declaration show": Example("see how far a declaration has come", "WHEAT-1"),
    "declaration release": Example("release the version that you have checked", "WHEAT-1 --version 1"),
    "movement plan": Example(
        "plan a trip on which a Chinese carrier becomes liable at the border",
        "--declaration WHEAT-1 --vehicle KZ/123ABC18 --manned\n--receiver cn/baketu-logistics",
    ),
    "movement hold": Example("stop a truck for an inspection", "123ABC18 --reason-code inspection"),
    "enrol": Example(
        "enrol an officer, who has sent you a public key",
        "--participant kz-kgd/officer-2 --role customs.officer\n--public-key officer.key.pub",
    ),
    "participant revoke": Example("revoke all keys of an officer who has left", "kz-kgd/officer-2 --all --reason left"),
    "governance propose": Example(
        "propose another value for a parameter",
        'kz-kgd/2026-014\n--title "five days for a leg" --parameter leg_limit_s=432000',
    ),
    "export": Example("download the ledger into the folder archive", "archive"),
    "audit": Example("audit the folder that `comity export` has written", "archive --policy kz-kgd.trust"),
    "verify": Example(
        "verify a certificate, and fail unless its crossing is in order",
        "wheat.crossing --policy kz-kgd.trust",
    ),
    "movement history": Example("see who signed each step of a truck's trip", "123ABC18"),
    "status": Example("ask a gateway whether the network works", "--gateway https://gateway.example"),
    "doctor": Example("check a validator, on its own machine", "--config validator.toml"),
    "backup archive": Example(
        "bring the ledger's backup up to date",
        "backups/archive --config gateway.toml\n--policy kz-kgd.trust",
    ),
    "upgrade plan": Example("see what remains to be upgraded", "--gateway https://gateway.example"),
}


def add_examples(command: click.Command, path: str) -> None:
    """Give a command, and all below it, their examples. Safe to call again."""
    if isinstance(command, click.Group):
        for name, each in command.commands.items():
            add_examples(each, f"{path} {name}")
    if example := EXAMPLES.get(path):
        arguments = example.arguments.replace("\n", " \\\n    ")
        # Click does not rewrap a paragraph that begins with \b.
        command.epilog = f"Example: {example.purpose}.\n\n\b\n  comity {path} {arguments}"

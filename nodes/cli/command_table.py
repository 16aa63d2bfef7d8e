"""The table of all `comity` commands, grouped by the role of their main users.

Each command's summary is repeated here, so that `comity --help` need not import any command.
"""

from typing import Final, NamedTuple


class CommandEntry(NamedTuple):
    """Where a command is defined, and its line in `comity --help`."""

    # `module:attribute`, with the module relative to `comity._nodes.cli`.
    location: str
    summary: str


# What `comity --help` begins with.
FIRST_COMMANDS: Final = {
    "newcomer": ("demo", "up"),
    "everybody": ("context add", "context use", "queue", "find"),
    "carrier": ("movement request", "movement list", "movement certificate"),
    "declarant": ("import", "declaration list", "declaration show"),
    "officer": ("declaration release", "movement plan", "movement hold"),
    "registrar": ("enrol", "participant revoke", "governance propose"),
    "auditor": ("export", "audit", "verify", "movement history"),
    "operator": ("status", "doctor", "backup archive", "upgrade plan"),
}

# Heading -> command name -> entry. Both the help and docs/reference/commands.md list them in this order.
COMMAND_GROUPS: Final[dict[str, dict[str, CommandEntry]]] = {
    "Participant commands": {
        "attachment": CommandEntry(
            "files.attachments:attachment", "Upload, fetch and copy files that statements name by hash."
        ),
        "completion": CommandEntry("help.completion:completion", "Print a completion script for your shell."),
        "connect": CommandEntry(
            "connect.commands:connect", "Connect a customs system, a broker or a carrier to the ledger."
        ),
        "console": CommandEntry("console:console", "Print the address of your gateway's web console."),
        "context": CommandEntry("contexts.commands:context", "Save and select your gateway, id, key and trust file."),
        "crossing": CommandEntry("proofs.crossing:crossing", "Create and print a crossing certificate."),
        "declaration": CommandEntry(
            "statements.groups:declaration", "List, show, accept, release or recognise declarations."
        ),
        "disclosure": CommandEntry("files.envelope:disclosure", "Disclose selected private fields to a third party."),
        "dismiss": CommandEntry("declarations.dismiss:dismiss", "Close all open work of a suspended declarant."),
        "document": CommandEntry(
            "official_documents.group:document", "Issue and recognise certificates; attach sealed files."
        ),
        "envelope": CommandEntry("files.envelope:envelope", "Seal private fields to both authorities, and open them."),
        "erase": CommandEntry("files.erase:erase", "Delete the files that a gateway stores about a subject."),
        "export": CommandEntry("declarations.exports:export", "Export the ledger, tables, a draft, EPCIS or WCO."),
        "find": CommandEntry("archives.lookup:find", "Find declarations and movements by any identifier."),
        "goods": CommandEntry("declarations.goods:goods", "Split and read the goods list of a large declaration."),
        "hold": CommandEntry("files.hold:hold", "Place or lift a legal hold on files."),
        "identify": CommandEntry(
            "declarations.identify:identify_command", "Detect and check the kind of an identifier."
        ),
        "import": CommandEntry(
            "declarations.imports:import_", "Import declarations: R.055, R.048, DecMessage, WCO, Excel."
        ),
        "inbound": CommandEntry(
            "declarations.inbound:inbound", "Record and compare the importing side's declarations."
        ),
        "equipment": CommandEntry("statements.groups:equipment", "Attest the tares of vehicles and containers."),
        "journey": CommandEntry("proofs.journey:journey", "Join the certificates of several borders into one file."),
        "keys": CommandEntry("keys:keys", "Create, show and test keys."),
        "movement": CommandEntry(
            "statements.groups:movement", "List, show, request, plan or hold the trips of trucks."
        ),
        "weather": CommandEntry("statements.groups:weather", "Declare snow or slush at the scales."),
        "pass": CommandEntry(
            "proofs.crossing_pass:crossing_pass", "Fetch, show and verify passes for the border gate."
        ),
        "profile": CommandEntry("declarations.profile:profile", "Make an importer's profile, which completes drafts."),
        "proof": CommandEntry("participant:proof", "Fetch the proof of a statement."),
        "queue": CommandEntry("questions.lists:queue", "Show what waits for you."),
        "recall": CommandEntry("statements.recalls:recall", "Recall what a scale, a key or an officer has signed."),
        "sign": CommandEntry("participant:sign", "Sign a statement."),
        "status": CommandEntry("participant:status", "Show the state of the network."),
        "status-proof": CommandEntry(
            "proofs.status_proof:status_proof", "Fetch the proof of a record's current state."
        ),
        "submit": CommandEntry("participant:submit", "Send signed statements to a gateway."),
        "telemetry": CommandEntry("files.attachments:telemetry", "Create and verify telemetry batches."),
        "token": CommandEntry("token:token", "Print a read token, for curl."),
    },
    "Auditor commands": {
        "audit": CommandEntry("archives.audit:audit", "Audit an archive, or one period of it, offline."),
        "dwell": CommandEntry("archives.dwell:dwell_command", "Show how long border crossings took, from an archive."),
        "evidence": CommandEntry("proofs.evidence:evidence", "Handle evidence of contradictory signatures."),
        "mirror": CommandEntry("archives.mirror:mirror", "Keep an archive up to date."),
        "state": CommandEntry("archives.states:state", "Export and verify the states from which periods are audited."),
        "trade": CommandEntry(
            "archives.trade:trade_command", "Show what was declared and recognised, from an archive."
        ),
        "traffic": CommandEntry("archives.traffic:traffic_command", "Show trucks and tonnes by day, from an archive."),
        "trust": CommandEntry("proofs.trust:trust", "Create, update and show the trust file for --policy."),
        "verify": CommandEntry("proofs.verify:verify", "Verify a proof, pass, certificate, journey or evidence."),
    },
    "Operator commands": {
        "backup": CommandEntry("servers.backup:backup", "Back up the ledger and the attachments."),
        "bridge": CommandEntry("bridges.bridge:bridge", "Connect trucks and gates that use other protocols."),
        "certificate": CommandEntry(
            "servers.certificates:certificate", "Create a CA, or a TLS certificate for a node."
        ),
        "doctor": CommandEntry("servers.doctor:doctor", "Check a node, its machine and its link to the peers."),
        "gateway": CommandEntry("servers.operator:gateway", "Run a gateway, or set up another one."),
        "install": CommandEntry("servers.install:install", "Install a whole post from one file."),
        "network": CommandEntry("servers.network:network", "Set up a new network."),
        "restore": CommandEntry("servers.restore:restore", "Restore the ledger from an archive into a new validator."),
        "storage": CommandEntry("servers.storage:storage", "Check or repair the data of a stopped validator."),
        "upgrade": CommandEntry("servers.upgrade:upgrade", "Show the next step of an upgrade, and complete it."),
        "validator": CommandEntry("servers.operator:validator", "Run a validator, or set up a new one."),
    },
    "Registrar commands": {
        "enrol": CommandEntry("participant:enrol", "Enrol a participant's key on the ledger."),
        "governance": CommandEntry(
            "registrar.governance:governance", "Propose and approve joint decisions of the authorities."
        ),
        "membership": CommandEntry("registrar.membership:membership", "Add, replace or remove validators."),
        "participant": CommandEntry(
            "statements.groups:participant", "List and show participants; add, suspend or revoke keys."
        ),
    },
    "Demo commands": {
        "demo": CommandEntry("demo:demo", "Run a corridor once: two authorities, trucks, a proof."),
        "examples": CommandEntry("examples:examples", "Copy the example files, queries and systemd units."),
        "up": CommandEntry("up:up", "Run two authorities with live traffic, and a console for each."),
    },
}

COMMANDS: Final = {name: entry for group in COMMAND_GROUPS.values() for name, entry in group.items()}

# These subcommands are loaded alone, because their groups build the others from every contract's rules.
# Each has its location, and the contract for which the function there makes it.
LOADED_ALONE: Final[dict[tuple[str, str], tuple[str, str | None]]] = {
    ("declaration", "list"): ("questions.lists:declarations", None),
    ("declaration", "show"): ("questions.records:show_command", "declaration"),
    ("declaration", "history"): ("questions.history:history_command", "declaration"),
    ("equipment", "list"): ("questions.lists:equipment", None),
    ("movement", "certificate"): ("proofs.of_trip:certificate", None),
    ("movement", "holds"): ("questions.lists:holds", None),
    ("movement", "list"): ("questions.lists:movements", None),
    ("movement", "requests"): ("questions.lists:requests", None),
    ("movement", "show"): ("questions.records:show_command", "escort"),
    ("movement", "history"): ("questions.history:history_command", "escort"),
    ("participant", "list"): ("questions.lists:participants", None),
    ("weather", "list"): ("questions.lists:weather", None),
}

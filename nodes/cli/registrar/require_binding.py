"""The command `comity governance require-binding`: proposes to forbid unbound statements and tokens, role by role."""

from typing import Any

import click

from comity._api.runtime.private_keys import private_key
from comity._contracts.kernel.parameters import ALL_ROLES, BINDABLE_ROLES, NO_ROLES
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, open_client, show_receipt, signed_statement, signing_as
from comity._nodes.cli.dry_run import dry_run_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_FAILED

_CUSTOMS, _REGISTRAR = "customs", "customs.registrar"


def extended_roles(present: str, added: tuple[str, ...]) -> str:
    """Return the value of `bound_roles` with more roles. `customs` stands for every customs role.

    Registrars are always included: otherwise a replayed enrolment or proposal could undo the rule for the others.
    """
    if ALL_ROLES in (present, *added):
        return ALL_ROLES
    wanted = {_REGISTRAR, *present.split(" "), *added}
    return " ".join(role for role in BINDABLE_ROLES if role in wanted or role.partition(".")[0] in wanted)


@click.command("require-binding")
@click.argument("proposal_id", metavar="PROPOSAL")
@click.argument(
    "roles", nargs=-1, required=True, metavar="ROLE...", type=click.Choice([ALL_ROLES, _CUSTOMS, *BINDABLE_ROLES])
)
@gateway_option()
@signing_as("registrar")
@dry_run_option
@click.option("--json", "as_json", is_flag=True, help="Print the receipt as JSON.")
def require_binding(
    proposal_id: str, roles: tuple[str, ...], gateway: str, key: KeyLocation, registrar: str, as_json: bool
) -> None:
    """Propose that these roles must bind their statements and read tokens to this ledger.

    ROLE is `all`, `customs` (the three customs roles), or a role such as `truck`. The roles are added to the parameter
    bound_roles, and registrars are always included. The other authority approves PROPOSAL with `comity governance
    approve`. From then on, programs of these roles that do not bind are refused.
    """
    from comity._contracts.governance.binding import SINCE_VERSION

    private = private_key(key)
    with open_client(gateway) as client:
        versions = {each["name"]: each["version"] for each in client.governance()["contracts"]}
        if versions.get("governance", 0) < SINCE_VERSION:
            stop(
                f"this needs version {SINCE_VERSION} of the contract governance. Upgrade all nodes, and then: "
                f"comity governance propose --contract governance={SINCE_VERSION}",
                EXIT_FAILED,
            )
        values = {each["name"]: each["value"] for each in client.parameters()["parameters"]}
        present = str(values.get("bound_roles", NO_ROLES))
        wanted = extended_roles(present, roles)
        if set(wanted.split(" ")) == set(present.split(" ")):
            stop(f"nothing to change: bound_roles is already {present}", EXIT_FAILED)
        payload: dict[str | int, Any] = {
            "title": f"Require binding to this ledger: {wanted}",
            "changes": [{"parameter": {"name": "bound_roles", "from": present, "to": wanted}}],
        }
        statement = signed_statement(private, "governance.propose", registrar, proposal_id, payload, client=client)
        show_receipt(send_one(client, statement.raw), as_json)
    if not as_json:
        click.echo(f"the other side reads it with: comity governance show {proposal_id}")

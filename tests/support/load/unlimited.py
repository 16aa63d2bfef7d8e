"""Lifts the per-participant and per-address limits, since a load generator uses a few identities for many users."""

from comity._nodes.setup.provisioning.rehearsal_network import Network

# Lines for a validator's `[tuning]`.
UNLIMITED_BUDGETS = "".join(
    f"{role}budget_{unit} = {10**12}\n" for role in ("", "device_", "customs_") for unit in ("statements", "bytes")
)


def lift_limits(network: Network) -> None:
    """Change the configuration files of a network that has not started yet."""
    for validator in network.validators:
        validator.config.write_text(f"{validator.config.read_text()}\n[tuning]\n{UNLIMITED_BUDGETS}")
    for gateway in network.gateways:
        gateway.config.write_text(f"{gateway.config.read_text()}\n[limits]\naddress_share_percent = 100\n")

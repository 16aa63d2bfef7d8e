"""Networks as releases up to 0.13.0 founded them by default. Such ledgers still run, but no command makes one."""

from dataclasses import replace

from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.config.founding_parameters import REQUIRED
from comity._nodes.setup.provisioning.rehearsal_network import Network
from tests.support.ledger.policies import policy_text


def rewrite_as_older(network: Network) -> None:
    """Before the first start: let one cosigner a side suffice, and require no binding and no named decision."""
    genesis = Genesis.decode(network.genesis.read_bytes())
    genesis = replace(genesis, parameters={k: v for k, v in genesis.parameters.items() if k not in REQUIRED})
    for path in network.directory.rglob("genesis.cbor"):
        path.write_bytes(genesis.encode())
    policies = {each.name: policy_text(genesis, each.name) for each in network.authorities}
    for authority in network.authorities:
        authority.policy.write_text(policies[authority.name])
        authority.policy.with_suffix(".trust").write_bytes(TrustFile(genesis, authority.name).encode())
    of_witness = policies[network.authorities[0].name]
    for node in (*network.validators, *network.gateways):
        node.config.with_name("network.policy").write_text(policies.get(node.authority, of_witness))
    for gateway in network.gateways:
        gateway.config.write_text(gateway.config.read_text().replace("unbound_tokens = false\n", ""))

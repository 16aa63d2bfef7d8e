"""Takes joint decisions of every kind with the command line, on a network of real processes.

It then checks that a new contract version applies to statements. The audited archive spans changes of parameters, of a
contract and of the legal basis.
"""

import json
import subprocess
from pathlib import Path

import pytest
from click.testing import Result

from comity._nodes.setup.provisioning.rehearsal_network import load_network
from tests.support.commands import run_command
from tests.support.ledger.signing_libraries import skip_without_library
from tests.support.manual.documented_commands import processes, start_nodes
from tests.support.manual.operator_guides import Operator

__all__ = ["processes"]

NETWORK = """\
comity network init border --validators 1 --parameter effect_lead_blocks=1 --contract registry:1 --base-port 7000
GATEWAY=http://127.0.0.1:7003
GATEWAY_CN=http://127.0.0.1:7008
KZ_KEY="--key border/authorities/kz-kgd/registrar.key --as kz-kgd/registrar"
KZ="--gateway $GATEWAY $KZ_KEY"
CN="--gateway $GATEWAY_CN --key border/authorities/cn-gacc/registrar.key --as cn-gacc/registrar"
GENESIS="--genesis border/genesis.cbor"
"""
DECISIONS = """\
comity governance propose kz-kgd/2026-014 $KZ --title "an hour for a clearance" --parameter offer_lapse_s=3600
comity governance approve kz-kgd/2026-014 $CN
comity governance propose cn-gacc/31 $CN --title "a wider corridor" --parameter corridor_m=5000
comity governance reject cn-gacc/31 $KZ --reason "the road has a fence"
comity governance propose cn-gacc/32 $CN --title "a little wider" --parameter corridor_m=3000
comity governance withdraw cn-gacc/32 $CN --reason "asked again after the survey"
comity governance propose kz-kgd/2026-015 $KZ --title "the agreement" --legal-basis "Smart Customs pilot;4;2025-07-01"
comity governance approve kz-kgd/2026-015 $CN
comity governance propose cn-gacc/33 $CN --title "decided at once" --parameter leg_limit_s=172800 --out proposal.cose
comity governance approve-ahead proposal.cose $KZ_KEY --signed-by border/authorities/cn-gacc/registrar.key.pub \
  --ledger border/genesis.cbor --out approval.cose
comity submit proposal.cose approval.cose --gateway $GATEWAY
comity keys new log-2.key
comity certificate ca new-ca --authority kz-kgd --country KZ
comity governance propose kz-kgd/2026-017 $KZ --title "new keys" --log-key kz-kgd=log-2.key.pub \
  --ca kz-kgd=new-ca/ca.pem --overlap 2592000
comity governance approve kz-kgd/2026-017 $CN
comity governance keys --gateway $GATEWAY
comity certificate node renewed --name kz-kgd-1 --ca new-ca
comity governance policy $KZ $GENESIS --authority kz-kgd --policy border/policy/kz-kgd.policy --out kz-kgd-2.policy
comity governance propose kz-kgd/2026-018 $KZ --title "signatures by national law" --further-cosigners by-law.lines
comity governance approve kz-kgd/2026-018 $CN
comity keys new auditor.key
comity enrol $CN --participant cn-gacc/auditor --public-key auditor.key.pub --role auditor
comity governance policy --further $CN $GENESIS --authority cn-gacc --policy border/policy/cn-gacc.policy \
  --out by-law.policy
comity proof proposal.cose --further --wait 60 $CN --out by-law.tlog-proof
comity verify by-law.tlog-proof --policy by-law.policy
comity validator init border/validators/kz-kgd-2 --name kz-kgd-2 --like border/validators/kz-kgd-1/validator.toml \
  --ca border/authorities/kz-kgd
comity membership propose $GENESIS --gateway $GATEWAY --add border/validators/kz-kgd-2/member --out join.change
comity governance propose kz-kgd/2026-016 $KZ --title "a second validator" --membership join.change
comity governance approve kz-kgd/2026-016 $CN
comity governance membership kz-kgd/2026-016 --gateway $GATEWAY $GENESIS --out join.note
comity membership submit join.note --gateway $GATEWAY --wait 60
comity governance propose kz-kgd/2026-020 $KZ --title "registrar keys" --contract registry=2 --release 0.1.0
comity governance show kz-kgd/2026-020 --gateway $GATEWAY_CN
comity governance approve kz-kgd/2026-020 $CN
comity keys new officer.key
comity enrol $KZ --participant kz-kgd/officer --public-key officer.key.pub --role customs.officer
comity export archive $KZ --policy border/policy/kz-kgd.policy
"""


def comity(arguments: list[str]) -> Result:
    return run_command(*arguments)


@pytest.mark.processes
def test_the_archive_across_joint_decisions_passes_the_audit(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]], monkeypatch: pytest.MonkeyPatch
) -> None:
    skip_without_library("gost", "sm2")
    monkeypatch.chdir(tmp_path)
    operator = Operator(tmp_path, processes)
    operator.run(NETWORK)
    _make_further_keys(operator)
    start_nodes(tmp_path / "border", processes)
    for gateway in ("GATEWAY", "GATEWAY_CN"):
        operator.wait_until_ready(gateway)
    operator.run(DECISIONS)
    audited = operator.run("comity audit archive --policy border/policy/kz-kgd.policy")
    assert "holds" in audited
    assert "agreed extra cosigners: kz-kgd-1-gost, cn-gacc-1-sm2 from height" in audited
    url = operator.variables["GATEWAY_CN"]
    listed = json.loads(comity(["governance", "list", "--gateway", url, "--json"]).stdout)
    versions = {each["name"]: each for each in listed["contracts"]}
    assert versions["registry"]["version"] == 2
    assert versions["registry"]["since"]["proposal"] == "kz-kgd/2026-020"
    assert (listed["open"], listed["approved"], listed["missing"]) == ([], [], [])
    assert [each["effective"] for each in listed["legal_basis"]] == ["2025-07-01"]
    shown = json.loads(comity(["governance", "parameters", "--gateway", url, "--json"]).stdout)
    assert {each["name"]: each["value"] for each in shown["parameters"]}["offer_lapse_s"] == 3_600
    _version_2_is_what_decides(tmp_path, url)


def _make_further_keys(operator: Operator) -> None:
    """Before the validators start, so that none has to start again."""
    for name, alg in (("kz-kgd-1", "gost"), ("cn-gacc-1", "sm2")):
        config = operator.folder / "border/validators" / name / "validator.toml"
        operator.run(f"comity validator further-key {config} --alg {alg} --lines by-law.lines")
        text = config.read_text().replace("[keys]", f'[keys]\n{alg} = "{alg}.key"')
        config.write_text(f"{text}\n[further]\ninterval_s = 1\n")


def _version_2_is_what_decides(directory: Path, url: str) -> None:
    """Under version 1 the registrar's own side could rotate its key; under version 2 the ledger says who decides."""
    network = load_network(directory / "border")
    key = network.genesis.parent / "authorities" / "kz-kgd" / "registrar.key"
    new = json.loads(comity(["keys", "new", "next.key", "--json"]).stdout)
    (directory / "rotate.json").write_text(json.dumps({"key": {"hex": new["cose_key"]}}))
    sign = ["sign", "--key", str(key), "--as", "kz-kgd/registrar", "--kind", "registry.rotate"]
    signed = comity(
        [
            *sign,
            "--about",
            "kz-kgd/registrar",
            "--payload",
            "rotate.json",
            "--ledger",
            str(network.genesis),
            "--out",
            "r.cose",
        ]
    )
    assert signed.exit_code == 0, signed.output
    refused = comity(["submit", "r.cose", "--gateway", url])
    assert refused.exit_code == 1
    assert "registrar key is governed" in refused.stdout

from os import environ
from pathlib import Path

from comity.client import connect, intact

KZ, CN = environ["GATEWAY"], environ["GATEWAY_CN"]
customs = connect(KZ, participant="kz-kgd/officer", key="kz-officer.key", trust="kz-kgd.trust")
# The ledger supplies the carrier, the route and its limits. With a key, a retry gets the same MRN.
plan = customs.plan(declarations=["KZ26-PY-1"], vehicle="KZ/501ABC18", truck="kz/truck/t-006", idempotency_key="1")
MRN = plan.record.mrn
kz_officer = customs.movement(MRN)
truck = connect(KZ, participant="kz/truck/t-006", key="unmanned.key", trust="kz-kgd.trust").movement(MRN)
kz_gate = connect(KZ, participant="kz/bakhty/gate-1", key="kz-gate.key", trust="kz-kgd.trust").movement(MRN)
cn_gate = connect(CN, participant="cn/baketu/gate-1", key="cn-gate.key", trust="cn-gacc.trust").movement(MRN)
cn_officer = connect(CN, participant="cn-gacc/officer", key="cn-officer.key", trust="cn-gacc.trust").movement(MRN)
photo, seals = Path("examples/seal.jpg").read_bytes(), [intact("HS9000501")]
kz_gate.load(containers=[], mass_g=45_000_000, tare_g=15_000_000)
kz_gate.seal(seals=[{"id": "HS9000501", "class": "H"}], photo=photo)
kz_officer.start()
truck.reach_border()
kz_gate.reach_border()
kz_gate.offer(mass_g=45_000_000, seals=seals, photo=photo)
result = cn_gate.accept(mass_g=45_000_000, seals=seals)
print(result.record.state, "with", len(result.record.open_findings), "open findings")
cn_gate.arrive()
cn_officer.unload(as_declared=True, seals=seals)

certificate = cn_officer.certificate()
certificate.save("python.crossing")
print("in order:", certificate.in_order)

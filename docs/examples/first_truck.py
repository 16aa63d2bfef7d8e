import tomllib
from pathlib import Path

from comity import client, verify


def role(name):
    context = tomllib.loads(Path(f"border/network/contexts/{name}.toml").read_text())
    return client.connect(context["gateways"], participant=context["as"], key=context["key"], trust=context["policy"])


role("ru-declarant").lodge("examples/soy-r055.xml", ucr="SOY-1", carrier="ru/carrier", out="lodged")
export = role("ru-officer").declaration("SOY-1")
export.register()
export.accept(number="10704050/161126/0000001")
export.release(version=1)
basis = {"agreement": "pilot", "article": "4", "effective": "2026-01-01"}
role("cn-officer").declaration("SOY-1").recognise(version=1, reason_code="checked", legal_basis=basis)
mrn = role("ru-officer").plan(declarations=["SOY-1"], vehicle="RU/A123BC28", truck="ru/truck/t-1").record.mrn
gate, far_gate, seals = role("ru-gate").movement(mrn), role("cn-gate").movement(mrn), [client.intact("RU1")]
gate.load(containers=["CSQU3054383"], mass_g=52_066_000, tare_g=19_000_000)
gate.seal(seals=[{"id": "RU1", "class": "H", "container": "CSQU3054383"}], photo=Path("examples/seal.jpg").read_bytes())
role("ru-officer").movement(mrn).start()
role("ru-truck").movement(mrn).reach_border()
gate.offer(mass_g=52_066_000, seals=seals)
far_gate.accept(mass_g=52_066_000, seals=seals)
far_gate.arrive()
role("cn-officer").movement(mrn).unload(as_declared=True, seals=seals)
role("ru-carrier").movement(mrn).certificate().save("first.crossing")
print("in order:", verify.verify("first.crossing", "border/network/policy/ru-customs.trust").in_order)

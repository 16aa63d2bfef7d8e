import { readFileSync as read, writeFileSync } from "node:fs";
import { connect, intact } from "comity";

const KZ = process.env.GATEWAY!, CN = process.env.GATEWAY_CN!, MRN = "26KZ000009000502J3";
const as = async (url: string, participant: string, key: string, trust: string) =>
  (await connect(url, { participant, key: read(key), trust: read(trust) })).movement(MRN);
const kzOfficer = await as(KZ, "kz-kgd/officer", "kz-officer.key", "kz-kgd.trust");
const truck = await as(KZ, "kz/truck/t-006", "unmanned.key", "kz-kgd.trust");
const kzGate = await as(KZ, "kz/bakhty/gate-1", "kz-gate.key", "kz-kgd.trust");
const cnGate = await as(CN, "cn/baketu/gate-1", "cn-gate.key", "cn-gacc.trust");
const cnOfficer = await as(CN, "cn-gacc/officer", "cn-officer.key", "cn-gacc.trust");
const route = ["KZ/BAKHTY", "CNBKT"], photo = read("examples/seal.jpg"), seals = [intact("HS9000502")];
await kzOfficer.plan({
  declarations: ["KZ26-TS-1"], vehicle: "KZ/502ABC18", truck: "kz/truck/t-006", containers: [],
  carrier: "kz/zhetysu-trans", receiver: "cn/baketu-logistics", exit_post: route[0], entry_post: route[1],
  route, corridor_m: 500, limit_to_border_s: 86_400, limit_to_destination_s: 86_400,
});
await kzGate.load({ containers: [], mass_g: 45_000_000, tare_g: 15_000_000 });
await kzGate.seal({ seals: [{ id: "HS9000502", class: "H" }], photo });
await kzOfficer.start();
await truck.reachBorder();
await kzGate.reachBorder();
await kzGate.offer({ mass_g: 45_000_000, seals, photo });
const { record } = await cnGate.accept({ mass_g: 45_000_000, seals });
console.log(record.state, "with", record.open_findings.length, "open findings");
await cnGate.arrive();
await cnOfficer.unload({ as_declared: true, seals });
const certificate = await cnOfficer.certificate();
writeFileSync("typescript.crossing", certificate.raw);
console.log("in order:", certificate.in_order);

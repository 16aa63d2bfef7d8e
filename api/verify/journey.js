// Verifies a journey file: each leg under its own ledger's trust file, then the links, then the
// differences (contracts/proofs/journey/check.py). Tests compare the two.

import { assessed, NOT_AUTHENTIC } from "./assessment.js";
import { decode, hex, Malformed } from "./cbor.js";
import { Checks, isInconclusive, kindOf, parseCrossing, verify } from "./checks.js";
import { Said, said } from "./languages.js";
import { knownPart, notVerified } from "./later_formats.js";
import { legOf } from "./legs.js";
import { Links } from "./links.js";
import { classified } from "./remarks.js";
import { ASPECTS, TOPICS } from "./tables.js";
import { sha256 } from "./trees.js";
import { parseAnyPolicy } from "./trust.js";

export const MAX_JOURNEY_BYTES = 16 * 1024 * 1024;
const MAX_LEGS = 32;
const TAG = "comity.journey.v1";

/** @type {(key: string, values?: Record<string, unknown>) => Said} */
const text = (key, values) => new Said(`journey.${key}`, values);
const unique = (items, keyOf = JSON.stringify) => [...new Map(items.map((each) => [keyOf(each), each])).values()];

function parseJourney(data) {
  const parts = decode(data, MAX_JOURNEY_BYTES);
  const [tag, legs] = Array.isArray(parts) && parts.length === 2 ? parts : [];
  const isList = Array.isArray(legs) && legs.length > 0 && legs.length <= MAX_LEGS;
  if (tag !== TAG || !isList || !legs.every((each) => each instanceof Uint8Array))
    throw new Malformed(`expected [${TAG}, certificates], with 1 to ${MAX_LEGS} certificates`);
  return legs;
}

// Anybody can found a ledger with a given name, so a leg must hold under every trust file that has this name.
async function checkLeg(raw, trusted) {
  const checked = { sha256: hex(await sha256(raw)), ledger: "", mrn: "", leg: null, notChecked: [] };
  let certificate;
  try {
    if (kindOf(raw) !== "crossing") throw new Malformed("expected a crossing certificate");
    certificate = await parseCrossing(raw);
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return { ...checked, verdict: "fails", detail: `certificate: ${error.message}` };
  }
  const ledger = certificate.genesis.origin;
  Object.assign(checked, { ledger, mrn: certificate.mrn });
  const policies = trusted.filter(({ names }) => names.includes(ledger));
  if (!policies.length) return { ...checked, verdict: "not_checked", detail: text("no_trust_file", { ledger }) };
  let report;
  for (const { bytes } of policies) {
    report = await verify(raw, { policy: bytes });
    if (report.assessment.later_format)
      return { ...checked, verdict: "not_checked", detail: "needs a later release", isLater: true };
    if (isInconclusive(report))
      return { ...checked, verdict: "not_checked", detail: "needs comity verify", needsOtherAlgorithms: true };
    const failed = report.checks.find(({ verdict }) => verdict !== "holds");
    if (failed) return { ...checked, verdict: "fails", detail: `${failed.name}: ${failed.detail}` };
  }
  if (certificate.states === null) return { ...checked, verdict: "not_checked", detail: text("too_old") };
  const detail = text("leg_holds", { ledger, says: report?.summary });
  // Here, citations are checked.
  const notChecked = (report?.notChecked ?? []).filter((/** @type {any} */ each) => each.key !== "journey.not.cited");
  return {
    ...checked,
    verdict: "holds",
    detail,
    leg: legOf(certificate, report?.assessment),
    notChecked,
    assessment: report?.assessment,
    report,
  };
}

// The union of the legs' own assessments, with the gaps and the differences between the legs.
function assessmentOf(checked, counted, findings) {
  if (!checked.every(({ assessment, isLater }) => assessment || isLater)) return NOT_AUTHENTIC;
  if (checked.some(({ isLater }) => isLater)) return { ...NOT_AUTHENTIC, later_format: true };
  const legs = counted.map((at) => checked[at].assessment);
  return assessed({
    remarks: [
      ...counted.flatMap((at) => checked[at].assessment.remarks.map((each) => ({ ...each, leg: at + 1 }))),
      // `irregular` only counts remarks that are here already.
      ...findings
        .filter(({ kind }) => kind !== "irregular")
        .flatMap(({ kind, subject, expected, seen, leg }) =>
          classified("journey", kind, subject, { expected, seen, leg }),
        ),
    ],
    as_of_ms: Math.min(...legs.map(({ as_of_ms }) => as_of_ms)),
    signers: unique(legs.flatMap(({ signers }) => signers)),
    crossings: legs.flatMap(({ crossings }) => crossings),
  });
}

function resultOf(checked, gaps, differences) {
  const verdicts = checked.map(({ verdict }) => verdict);
  if (verdicts.some((each) => each !== "holds")) return verdicts.includes("fails") ? "fails" : "not_checked";
  if (gaps.length) return "incomplete";
  const found = differences.filter(({ harmless }) => !harmless);
  if (!found.length) return "holds";
  return found.every(({ kind }) => TOPICS.journey.values[kind] === "not_shown") ? "not_compared" : "differs";
}

function describe({ leg, kind, subject, expected, seen }) {
  const spelled = (value) => {
    if (typeof value === "string") return value || said("none");
    if (kind !== "time") return new Said("unit.kg", { n: value / 1000 });
    return `${new Date(value).toISOString().slice(0, 19)}+00:00`;
  };
  return text("at_leg", { leg, text: text(kind, { subject, expected: spelled(expected), seen: spelled(seen) }) });
}

function checksOf(checked, gaps, differences, agreed) {
  const checks = new Checks();
  for (const [at, { verdict, detail }] of checked.entries())
    checks.add(`leg ${at + 1}`, verdict === "not_checked" ? "not reached" : verdict, detail);
  const isKnown = checked.every(({ verdict }) => verdict === "holds");
  const each = agreed.length ? agreed.map((aspect) => text(`compared.${aspect}`)) : said("none");
  for (const [name, findings] of Object.entries({ links: gaps, load: differences })) {
    for (const found of findings) checks.add(name, found.harmless ? "holds" : "fails", describe(found));
    if (!isKnown || (name === "load" && gaps.length)) checks.notReached(name, "a whole journey whose legs all hold");
    else if (findings.every(({ harmless }) => harmless)) checks.holds(name, text(`${name}_hold`, { each }));
  }
  return checks.made;
}

// Return a report like that of `verify`, with `result`, `gaps` and `differences`. `policies` are valid trust files.
export async function verifyJourney(data, policies) {
  const readable = knownPart(data);
  if (readable) return notVerified(await verifyJourney(readable, policies));
  const notChecked = [text("not.others"), text("not.between")];
  const report = {
    kind: "journey",
    holds: false,
    result: "fails",
    summary: "",
    told: [],
    notChecked,
    assessment: NOT_AUTHENTIC,
  };
  let certificates;
  try {
    certificates = parseJourney(data);
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return { ...report, checks: [{ number: 1, name: "journey", verdict: "fails", detail: error.message }] };
  }
  const trusted = [];
  for (const bytes of policies)
    trusted.push({ bytes, names: (await parseAnyPolicy(bytes)).logs.map(({ key }) => key.name) });
  const checked = [];
  for (const raw of certificates) checked.push(await checkLeg(raw, trusted));
  const links = new Links(checked);
  const comparisons = links.comparisons();
  const between = comparisons.flatMap(({ legs, differences: found }) =>
    found.map(([each, mrn]) => [(legs.findLast(({ transport }) => transport.mrn === mrn) ?? legs[0]).at, each]),
  );
  const [gaps, differences] = [[...links.gaps()], [...links.ofSingleLegs(), ...between]].map((findings) =>
    unique(findings.map(([at, each]) => ({ leg: at + 1, ...each }))).sort((one, other) => one.leg - other.leg),
  );
  const agreed = ASPECTS.filter((name) => comparisons.length && comparisons.every(({ agrees }) => agrees.get(name)));
  const result = resultOf(checked, gaps, differences);
  const countries = unique(checked.map(({ leg }) => (leg ? `${leg.from}-${leg.to}` : "?")));
  const counted = links.legs.map(({ at }) => at);
  return {
    ...report,
    holds: result === "holds",
    result,
    ...(checked.some((leg) => leg.needsOtherAlgorithms) && { needsOtherAlgorithms: true }),
    gaps,
    differences,
    assessment: assessmentOf(checked, counted, [...gaps, ...differences]),
    checks: checksOf(checked, gaps, differences, agreed),
    legs: checked.map((leg, at) => ({ ...leg.report, isSuperseded: !counted.includes(at) })),
    agreed,
    summary: text("summary", { countries, result: text(`result.${result}`) }),
    notChecked: unique([...notChecked, ...checked.flatMap((each) => each.notChecked)], String),
  };
}

// Verifies a journey file: each leg under its own ledger's trust file, then the links, then the
// differences (contracts/proofs/_journey/check.py). Tests compare the two.

import { assessed, NOT_AUTHENTIC } from "./assessment.js";
import { decode, hex, Malformed } from "./cbor.js";
import { Checks, kindOf, parseCrossing, verify } from "./checks.js";
import { compare, difference, irregularities, listed } from "./comparison.js";
import { Said, said } from "./languages.js";
import { legOf, numberOf, sorted } from "./legs.js";
import { classified } from "./remarks.js";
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
    const failed = report.checks.find(({ verdict }) => verdict !== "holds");
    if (failed) return { ...checked, verdict: "fails", detail: `${failed.name}: ${failed.detail}` };
  }
  if (certificate.states === null) return { ...checked, verdict: "not_checked", detail: text("too_old") };
  const detail = text("leg_holds", { ledger, says: report?.summary });
  // Here, citations are checked.
  const notChecked = (report?.notChecked ?? []).filter((/** @type {any} */ each) => each.key !== "journey.not.cited");
  return { ...checked, verdict: "holds", detail, leg: legOf(certificate), notChecked, assessment: report?.assessment };
}

class Links {
  constructor(checked) {
    this.checked = checked;
    this.legs = checked.flatMap(({ leg }, at) => (leg ? [{ at, leg }] : []));
    // The declarations that cite each leg's goods.
    this.citing = this.legs
      .flatMap(({ leg }) => [...leg.declarations.values()].filter(Boolean))
      .flatMap(({ ucr: by, citations }) => citations.map((each) => ({ at: this.positionOf(each), ucr: each.ucr, by })));
  }

  positionOf = ({ sha256: cited, mrn }) => this.checked.findIndex((each) => each.sha256 === cited && each.mrn === mrn);
  isCited = (position) => this.citing.some(({ at }) => at === position);
  citedBy = (position, goods) => this.citing.filter(({ at, ucr }) => at === position && ucr === goods);

  *gaps({ at, leg }) {
    const { mrn, crossed_g } = leg.transport;
    if (this.legs.some((each) => each.at < at && each.leg.transport.mrn === mrn && each.leg.genesis === leg.genesis)) {
      yield difference("repeated", mrn);
      return;
    }
    if (!crossed_g.size) yield difference("not_crossed", mrn);
    // A leg that was not verified may be the one that cites this one.
    const isKnown = this.legs.length === this.checked.length;
    if (isKnown && !this.isCited(at) && at < this.checked.length - 1) yield difference("unlinked", mrn);
    for (const [ucr, goods] of leg.declarations) {
      if (!goods) {
        yield difference("hidden", ucr);
        continue;
      }
      if (!goods.citations.length && goods.origin !== leg.from)
        yield difference("missing_start", ucr, goods.origin, leg.from);
      for (const citation of goods.citations) {
        const cited = this.positionOf(citation);
        if (cited < 0 || cited > at) yield difference(cited < 0 ? "missing_leg" : "order", numberOf(citation));
      }
      if (isKnown && !this.citedBy(at, ucr).length && goods.destination !== leg.to)
        yield difference("missing_end", ucr, goods.destination, leg.to);
    }
  }

  *differences({ at, leg }) {
    const declared = [...leg.declarations.values()].filter(Boolean);
    for (const goods of declared) {
      const arrivals = goods.citations.map((each) => this.arrival(each, goods));
      if (arrivals.length && arrivals.every((each) => each.leg)) yield* compare(arrivals, goods, leg.transport);
    }
    // Goods that take the place of others which were delivered leave the number of declarations as it was.
    if (new Set(declared.map(({ citations }) => citations.map((each) => each.sha256).join())).size > 1)
      yield difference("merged", "", "", listed(leg.transport.masses_g.keys()));
    if (!this.isCited(at)) yield* irregularities(leg.transport);
  }

  arrival(citation, onward) {
    const at = this.positionOf(citation);
    const others = this.citedBy(at, citation.ucr).filter(({ by }) => by !== onward.ucr);
    return { leg: this.checked[at]?.leg, ucr: citation.ucr, alsoCitedBy: sorted(others.map(({ by }) => by)) };
  }
}

// The union of the legs' own assessments, with the gaps and the differences between the legs.
function assessmentOf(checked, findings) {
  const legs = checked.map(({ assessment }) => assessment);
  if (!legs.every(Boolean)) return NOT_AUTHENTIC;
  return assessed({
    remarks: [
      ...legs.flatMap(({ remarks }, at) => remarks.map((each) => ({ ...each, leg: at + 1 }))),
      ...findings.flatMap(({ kind, subject, expected, seen, leg }) =>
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
  return found.every(({ kind }) => kind === "not_compared") ? "not_compared" : "differs";
}

function describe({ leg, kind, subject, expected, seen }) {
  const spelled = (value) => {
    if (typeof value === "string") return value || said("none");
    if (kind !== "time") return new Said("unit.kg", { n: value / 1000 });
    return `${new Date(value).toISOString().slice(0, 19)}+00:00`;
  };
  return text("at_leg", { leg, text: text(kind, { subject, expected: spelled(expected), seen: spelled(seen) }) });
}

function checksOf(checked, gaps, differences) {
  const checks = new Checks();
  for (const [at, { verdict, detail }] of checked.entries())
    checks.add(`leg ${at + 1}`, verdict === "not_checked" ? "not reached" : verdict, detail);
  const isKnown = checked.every(({ verdict }) => verdict === "holds");
  for (const [name, findings] of Object.entries({ links: gaps, load: differences })) {
    for (const each of findings) checks.add(name, each.harmless ? "holds" : "fails", describe(each));
    if (!isKnown || (name === "load" && gaps.length)) checks.notReached(name, "a whole journey whose legs all hold");
    else if (!findings.length) checks.holds(name, text(`${name}_hold`));
  }
  return checks.made;
}

// Return a report like that of `verify`, with `result`, `gaps` and `differences`. `policies` are valid trust files.
export async function verifyJourney(data, policies) {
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
  const found = (find) =>
    unique(links.legs.flatMap((each) => [...find(each)].map((one) => ({ leg: each.at + 1, ...one }))));
  const [gaps, differences] = [found((each) => links.gaps(each)), found((each) => links.differences(each))];
  const result = resultOf(checked, gaps, differences);
  const countries = checked.map(({ leg }) => (leg ? `${leg.from}-${leg.to}` : "?"));
  return {
    ...report,
    holds: result === "holds",
    result,
    gaps,
    differences,
    assessment: assessmentOf(checked, [...gaps, ...differences]),
    checks: checksOf(checked, gaps, differences),
    summary: text("summary", { countries, result: text(`result.${result}`) }),
    notChecked: unique([...notChecked, ...checked.flatMap((each) => each.notChecked)], String),
  };
}

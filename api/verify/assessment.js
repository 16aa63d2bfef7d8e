// Whether a file is authentic, in order and current (contracts/proofs/assessment). The result has
// the fields that `comity verify --json` prints, and tests compare the two.

import { ofDocument } from "./documents.js";
import { readDeclaration } from "./export_facts.js";
import { judgeByRecords, judgeByRows, ofDeclaration } from "./later_events.js";
import { ofLiftedRefusals } from "./lifted_refusals.js";
import { overviewOf } from "./overview.js";
import { hasKey, readRecord } from "./records.js";
import { classified, notShown, ofMovement, ofStatements, specificKind } from "./remarks.js";
import { hasRows, StoredStandings } from "./standings.js";
import { DECISIONS, SEVERITIES } from "./tables.js";
import { documentRowKeys, readMovement } from "./timeline.js";

const EMPTY = { remarks: [], as_of_ms: null, signers: [], crossings: [], expired: false, comparisons: [] };
export const NOT_AUTHENTIC = { authentic: false, ...EMPTY, in_order: "unknown", current: "unknown" };

// Complete the assessment of an authentic file: sort its remarks, and derive the two other answers.
export function assessed(fields) {
  const { remarks, expired, comparisons, ...rest } = { ...EMPTY, ...fields };
  const rank = ({ resolved, severity }) => (resolved ? SEVERITIES.length : 0) + SEVERITIES.indexOf(severity);
  const sorted = [...new Map(remarks.map((each) => [JSON.stringify(each), each])).values()].sort(
    (one, other) => rank(one) - rank(other),
  );
  const answers = { in_order: inOrder(sorted), current: expired ? "expired" : current(comparisons) };
  return { ...rest, authentic: true, remarks: sorted, expired, comparisons, ...answers };
}

function inOrder(remarks) {
  const worst = remarks.find(({ resolved }) => !resolved)?.severity ?? "notice";
  return { pending: "not_yet", not_shown: "not_shown", notice: "yes" }[worst] ?? "no";
}

function current(comparisons) {
  if (!comparisons.length) return "not_asked";
  if (comparisons.some(({ changed }) => changed.length)) return "no";
  return comparisons.every(({ is_whole }) => is_whole) ? "yes" : "not_shown";
}

// `replayed` has the state and the declarations of a certificate that lacks the movement's record.
export function assessCertificate(certificate, signers, replayed) {
  const movement = certificate.record && readMovement(certificate.record[0]);
  const statements = certificate.statements.map(({ statement }) => statement);
  const states = new Map(certificate.states ?? []);
  // Whole records give no "yes" without these lists, so a holder gains nothing by removing the rows.
  if (certificate.genesis.hasRows) for (const key of documentRowKeys(certificate.mrn)) states.delete(key);
  const ucrs = movement?.timeline ? movement.declarations : replayed.declarations;
  const declarations = new Map(ucrs.map((ucr) => [ucr, states.get(`declaration/${ucr}`) ?? null]));
  let remarks = movement ? ofMovement(movement) : [...classified("movement", replayed.state), ...notShown("record")];
  if (!movement?.timeline) remarks.push(...ofStatements(statements, certificate.mrn, !movement));
  if (hasRows(certificate.mrn, states)) remarks.push(...judgeByRows(movement, new StoredStandings(states)));
  else {
    if (movement?.timeline) remarks.push(...judgeByRecords(movement, declarations, states));
    for (const [ucr, value] of declarations)
      if (!value) remarks.push(...notShown("declaration", ucr), ...ofStatements(statements, ucr));
  }
  for (const [ucr, value] of movement?.timeline ? declarations : []) {
    const lifted = value ? [...ofLiftedRefusals(movement, readDeclaration(value), statements)] : [];
    // These name the import and the signer, which the truck's display row does not.
    if (lifted.length)
      remarks = [...remarks.filter((each) => each.topic !== "lifted_refusal" || each.subject !== ucr), ...lifted];
  }
  return assessed({
    remarks,
    as_of_ms: certificate.entries.findLast(({ block }) => block).block.time_ms,
    signers,
    crossings: movement ? [overviewOf(certificate.genesis, movement, declarations, states)] : [],
  });
}

// `signedAt` maps each signer to its time in seconds, or to 0 if its signature has none.
export function assessStatement(statement, signedAt) {
  const { subject } = statement;
  const [topic, value] = DECISIONS[specificKind(statement)] ?? [];
  const times = [...signedAt.values()].map(Number).filter(Boolean);
  return assessed({
    remarks: [...notShown("others", subject), ...(topic ? classified(topic, value, subject) : [])],
    as_of_ms: times.length ? 1000 * Math.min(...times) : null,
    signers: [...signedAt.keys()],
  });
}

export const assessStatus = (proof, signers) =>
  assessed({ remarks: ofRecord(proof), as_of_ms: proof.block.time_ms, signers });

function ofRecord({ key, value, block }) {
  const [contract, ...rest] = key.split("/");
  const name = rest.join("/");
  if (value === null) return classified("file", "no_record", name);
  if (contract === "escort") {
    const movement = readMovement(value);
    const declarations = movement.declarations.flatMap((ucr) => notShown("declaration", ucr));
    return [...ofMovement(movement), ...declarations, ...notShown("documents")];
  }
  if (contract === "declaration") return [...ofDeclaration(value), ...notShown("movements", name)];
  if (contract === "document") return ofDocument(value, block.time_ms);
  if (contract !== "registry") return notShown("others", key);
  return hasKey(readRecord(key, value).keys, block.time_ms) ? [] : classified("file", "no_key", name);
}

// `failed` names the checks of a properly signed pass that did not hold.
export function assessPass(facts, signers, failed) {
  const remarks = [
    ...(failed.every((name) => name === "time") ? [] : classified("file", "may_not_pass")),
    ...classified("movement", facts.state),
    ...facts.declarations.flatMap(([ucr, , , status, recognition]) => [
      ...classified("declaration", status, ucr),
      ...classified("recognition", recognition, ucr),
    ]),
    ...notShown("others", facts.mrn),
  ];
  return assessed({ remarks, as_of_ms: 1000 * facts.as_of_s, signers, expired: failed.includes("time") });
}

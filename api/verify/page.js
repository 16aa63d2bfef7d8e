// The verification page: reads files and shows reports. All output is inserted as text, never as
// markup.

import { NOT_AUTHENTIC } from "./assessment.js";
import { answers, lead, remarkText } from "./assessment_text.js";
import { boxesOf, outcomeOf } from "./boxes.js";
import { bundleMembers, MISSING, readMember } from "./bundle.js";
import { equal, messageOf } from "./cbor.js";
import { isInconclusive, isTypedInRussian, kindOf, verify } from "./checks.js";
import { fieldText } from "./field_text.js";
import { askGateway, NoAnswer } from "./freshness.js";
import { MAX_JOURNEY_BYTES, verifyJourney } from "./journey.js";
import { known, LANGUAGES, Said, say, words } from "./languages.js";
import { fromBase64, toBase64 } from "./notes.js";
import { compareWithCode, parsePaperCode } from "./paper_code.js";
import { verifyPdf } from "./pdf.js";
import { recordsOf } from "./proven_records.js";
import { codesIn } from "./scanner.js";
import { MAX_PDF_BYTES } from "./tables.js";
import { describeBalance, describeGoods } from "./timeline.js";
import { continues, parseAnyPolicy } from "./trust.js";

const MAX_FILE_BYTES = 4 * 1024 * 1024;
const MAX_BYTES_BY_SUFFIX = new Map(Object.entries({ journey: MAX_JOURNEY_BYTES, pdf: MAX_PDF_BYTES }));
const POLICY_KEY = "comity.policy";
const OTHER_LEDGERS_KEY = "comity.other_ledgers";
const LANGUAGE_KEY = "comity.language";
const KEPT_NAME = new Said("verify.keptFile", {});
// More files than this get a summary, under which their reports are folded.
const MAX_UNFOLDED = 3;
const [MAX_MISSING_LINES, MAX_MISSING_CHARS] = [2000, 300];
// What a summary says of a file, the worst first.
const STANDINGS = ["fails", "undecided", "holds"];
const SCAN_EVERY_MS = 250;
// The default of 640 pixels is too coarse for a pass.
const CAMERA = { facingMode: "environment", width: { ideal: 1920 } };

const KINDS = {
  "tlog-proof": "paper.proof",
  "transparent-statement": "paper.receipt",
  receipt: "paper.receipt",
  "status-proof": "paper.proof",
  pass: "paper.pass",
  crossing: "paper.certificate",
  journey: "journey.file",
};
const BROKEN = {
  ...Object.fromEntries(["log", "quorum", "checkpoint", "receipts", "signatures"].map((name) => [name, "signatures"])),
  ...Object.fromEntries(
    ["inclusion", "genesis", "block", "blocks", "story", "record", "disclosure"].map((name) => [name, "contents"]),
  ),
  ...Object.fromEntries(["time", "movement", "goods"].map((name) => [name, "passing"])),
};

/** @type {(id: string) => any} */
const element = (id) => document.getElementById(id);
let language = localStorage.getItem(LANGUAGE_KEY) ?? navigator.language.slice(0, 2);
/** @typedef {{ bytes: Uint8Array, parsed: any, text: Said, logs: string[] }} Policy */
/** @type {Policy | null} */
let policy = null;
/** @type {Policy[]} They count for journey files only, so that a gate never accepts another border's pass. */
let otherLedgers = [];
/** @type {ReturnType<typeof parsePaperCode>} That of the printed certificate which was scanned last. */
let paperCode = null;
let waiting = []; // files that were chosen before there was a policy
/** @type {MediaStream | null} */
let camera = null;
const open = new Map(); // the displayed reports and their render functions

// Escape control, invisible and bidirectional characters: names in a file are untrusted.
const plain = (text) =>
  text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (each) => `\\u{${each.codePointAt(0).toString(16)}}`);

function make(tag, className, text) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  if (text !== undefined) made.textContent = plain(text);
  return made;
}

// --- translations

function speak(code) {
  language = code in LANGUAGES ? code : "en";
  const own = words(language);
  document.documentElement.lang = language;
  document.title = own.title;
  element("language").setAttribute("aria-label", say(language, "language"));
  for (const each of document.querySelectorAll("[data-word]"))
    each.textContent = own[each.getAttribute("data-word") ?? ""];
  if (camera !== null) element("camera").textContent = own.stop;
  for (const [shown, write] of open) {
    if (shown.isConnected) write();
    else open.delete(shown);
  }
  showPolicy();
}

const t = (key, values) => say(language, key, values);

function trouble(text) {
  element("trouble").hidden = !text;
  element("trouble").textContent = plain(text);
}

// --- the policy

function showPolicy() {
  element("policy").textContent = policy === null ? words(language).policyMissing : plain(policy.text.in(language));
  element("other-ledgers").replaceChildren(
    ...otherLedgers.map(({ text }) => make("p", "", t("journey.trust", { text }))),
  );
  element("policy-source").hidden = policy !== null;
  // Whoever serves this page already decides what it says, so its own trust file adds no risk. A copy has no gateway.
  element("policy-download").hidden = policy !== null || !location.pathname.endsWith("/verify/");
  element("policy-download").firstElementChild.textContent = t("verify.policyDownload", { host: location.host });
  element("keep").hidden = policy === null;
  element("remember").checked = localStorage.getItem(POLICY_KEY) !== null;
}

async function readPolicy(bytes, name) {
  const parsed = await parseAnyPolicy(bytes);
  const [logs, witnesses] = [
    parsed.logs.map(({ key }) => key.name),
    parsed.witnesses.map(({ name: witness }) => witness),
  ];
  return { bytes, parsed, logs, text: new Said("verify.trusted", { name, logs, witnesses }) };
}

async function takePolicy(bytes, name) {
  policy = await readPolicy(bytes, name);
  policiesChanged();
}

// Add the trust file of a ledger that has none yet, or update one that was added. Return whether that was done.
async function takeOtherLedger(bytes, name) {
  const offered = await readPolicy(bytes, name).catch(() => null);
  const isRival = (held) => offered?.logs.some((log) => held.logs.includes(log));
  if (offered === null || isRival(policy)) return false;
  const held = otherLedgers.find(isRival);
  if (held && !equal(held.bytes, bytes) && !continues(held.parsed, offered.parsed)) return false;
  otherLedgers = [...otherLedgers.filter((each) => each !== held), offered];
  policiesChanged();
  return true;
}

function policiesChanged() {
  if (localStorage.getItem(POLICY_KEY) !== null) keepPolicy();
  showPolicy();
}

function keepPolicy() {
  if (policy === null) return;
  localStorage.setItem(POLICY_KEY, toBase64(policy.bytes));
  if (otherLedgers.length)
    localStorage.setItem(OTHER_LEDGERS_KEY, otherLedgers.map(({ bytes }) => toBase64(bytes)).join());
}

function dropKeptPolicies() {
  for (const key of [POLICY_KEY, OTHER_LEDGERS_KEY]) localStorage.removeItem(key);
}

// --- files

const hasPdfName = (name) => name.toLowerCase().endsWith(".pdf");
const maxBytesOf = (name) => MAX_BYTES_BY_SUFFIX.get(name.toLowerCase().split(".").at(-1)) ?? MAX_FILE_BYTES;
const stemOf = (name) => name.replace(/\.[^.]*$/, "");

async function take(files) {
  if (!globalThis.crypto?.subtle) return; // the page already says why
  trouble("");
  const read = [];
  for (const file of files) {
    const [most, members] = [maxBytesOf(file.name), await bundleMembers(file)];
    if (members) read.push({ name: file.name, bytes: new Uint8Array(), bundle: { file, members } });
    else if (file.type.startsWith("image/")) await takePicture(file);
    // A PDF that is too large gets a report of its own, for which one byte too many is enough.
    else if (file.size > most && !hasPdfName(file.name))
      trouble(t("verify.tooLarge", { name: file.name, most, got: file.size }));
    else read.push({ name: file.name, bytes: new Uint8Array(await file.slice(0, most + 1).arrayBuffer()) });
  }
  await takeRead(read);
}

async function takeRead(read) {
  const of = (...kinds) => read.filter(({ bytes }) => kinds.includes(kindOf(bytes)));
  const others = read.filter((each) => !of("policy", "evidence", "disclosure").includes(each));
  // Only the command verifies these.
  for (const { name, bytes } of of("evidence", "disclosure")) trouble(`${name}: ${words(language)[kindOf(bytes)]}`);
  for (const { name, bytes } of of("policy")) {
    // The person presenting a file could add a forged policy. Never accept a policy together with a
    // file to verify, and never replace the current policy implicitly.
    if (policy === null && others.length) {
      trouble(`${name}: ${words(language).policyAlone}`);
      return;
    }
    if (policy !== null) {
      if (!others.length && (await takeOtherLedger(bytes, name))) continue;
      // An update of the current trust file is self-authenticating, so its source does not matter.
      if (!equal(policy.bytes, bytes) && continues(policy.parsed, await parseAnyPolicy(bytes).catch(() => ({}))))
        await takePolicy(bytes, name);
      if (!equal(policy.bytes, bytes)) {
        trouble(`${name}: ${words(language).policyKept}`);
        return;
      }
      continue;
    }
    try {
      await takePolicy(bytes, name);
    } catch (error) {
      // The user meant to change the policy, so do not fall back to the previous one.
      policy = null;
      showPolicy();
      trouble(`${name}: ${messageOf(error)}`);
    }
  }
  if (policy === null) {
    if (others.length) {
      waiting = others;
      trouble(words(language).policyMissing);
    }
    return;
  }
  await verifyAll([...waiting.splice(0), ...others]);
}

async function verifyAll(read) {
  const of = (...kinds) => read.filter(({ bytes }) => kinds.includes(kindOf(bytes)));
  // A statement with receipts is a proof, and may also be the subject of another proof.
  const statements = of("statement", "transparent-statement");
  const bare = of("statement");
  const proofs = read.filter((each) => !bare.includes(each));
  const shown = new Set();
  const reports = [];
  for (const { name, bytes } of proofs.filter(({ bundle }) => !bundle)) {
    if (isTypedInRussian(bytes)) {
      trouble(`${name}: ${words(language).keyboard}`);
      continue;
    }
    // Use the statement with the same base name, or the only statement.
    const statement =
      statements.find((each) => stemOf(each.name) === stemOf(name)) ?? (statements.length === 1 ? statements[0] : null);
    if (["tlog-proof", "receipt"].includes(kindOf(bytes))) shown.add(statement);
    reports.push(await report(name, bytes, statement?.bytes ?? null));
  }
  // Report what is missing for each statement that has no proof.
  for (const each of bare) if (!shown.has(each)) reports.push(await report(each.name, each.bytes, null));
  if (reports.length > MAX_UNFOLDED) summarise(reports);
  else showUnfolded(reports);
  for (const { name, bundle } of proofs) if (bundle) summarise(await verifyBundle(name, bundle), name);
}

/** A file that has no report of its own, but only a reason. */
const unverified = (name, standing, why) => ({
  name,
  standing: () => standing,
  why: () => why.in(language),
  fault: why,
});

// A member is only ever verified, so a trust file in a bundle is not taken.
async function verifyBundle(bundleName, { file, members }) {
  if (!members.length) return [unverified(bundleName, "fails", new Said("batch.empty"))];
  const reports = [];
  const progress = make("p", "summary");
  show(progress);
  const list = members.findLast(({ name }) => name === MISSING);
  for (const member of members) {
    progress.textContent = t("batch.progress", { done: reports.length, all: members.length });
    // Copies of the list must not multiply the reports.
    reports.push(await verifyMember(file, member, member === list ? MAX_MISSING_LINES : 1));
  }
  progress.remove();
  return reports.flat();
}

// Each line begins with the MRN of a trip, and counts as one.
function missingTrip(line) {
  const list = line.slice(0, MAX_MISSING_CHARS);
  return unverified(list.split(":")[0] || MISSING, "fails", new Said("batch.missing", { list }));
}

async function verifyMember(file, member, maxLines) {
  const [{ name }, most] = [member, maxBytesOf(member.name)];
  const bytes = await readMember(file, member, most + 1).catch(() => null);
  if (!bytes || (bytes.length > most && !hasPdfName(name)))
    return unverified(name, "fails", new Said("batch.unreadable"));
  if (name === MISSING) return new TextDecoder().decode(bytes).trim().split("\n", maxLines).map(missingTrip);
  const made = await report(name, bytes, null);
  const { holds, assessment } = made.found?.() ?? {};
  // Nobody reads a thousand answers, so one good certificate must not stand in for the others.
  const isOther = holds && assessment.crossings.map(({ mrn }) => mrn).join() !== stemOf(name).split("/").at(-1);
  return isOther ? unverified(name, "fails", new Said("batch.other")) : made;
}

function show(section) {
  element("reports").prepend(section);
  // The verdict must be in sight on a phone, wherever the reader was on the page.
  element("intro").hidden = true;
  scrollTo(0, 0);
}

// Each report goes to the top, so the worst is shown last.
function showUnfolded(reports) {
  for (const standing of [...STANDINGS].reverse())
    for (const each of reports.filter((one) => one.standing() === standing)) {
      if (each.fault) trouble(each.why());
      else show(each.render());
    }
}

// Anybody can rename a file, so a line is named after the movements that its file proves.
function titleOf({ name, found }) {
  const { holds, assessment } = found?.() ?? {};
  return (holds && assessment.crossings.map(({ mrn }) => mrn).join(", ")) || stemOf(name);
}

// A movement's files have one line, and the worst of them decides. A report is made when its line is opened.
function summarise(reports, bundleName = "") {
  const groups = new Map();
  for (const each of reports) groups.set(titleOf(each), [...(groups.get(titleOf(each)) ?? []), each]);
  const rank = (each) => STANDINGS.indexOf(each.standing());
  const worstOf = (group) => group.reduce((worst, each) => (rank(each) < rank(worst) ? each : worst));
  const [shown, head] = [make("section", "overview"), make("div")];
  const lines = [...groups]
    .sort(([, one], [, other]) => rank(worstOf(one)) - rank(worstOf(other)))
    .map(([stem, group]) => {
      const folded = shown.appendChild(make("details"));
      const title = folded.appendChild(make("summary"));
      const unfold = () =>
        folded.append(...group.map((each) => each.render?.(write) ?? make("p", "", `${each.name}: ${each.why()}`)));
      folded.addEventListener("toggle", unfold, { once: true });
      return { stem, group, title };
    });
  function write() {
    const counts = Object.fromEntries(STANDINGS.map((standing) => [standing, 0]));
    for (const { stem, group, title } of lines) {
      const worst = worstOf(group);
      counts[worst.standing()] += 1;
      title.replaceChildren(make("span", "file", `${stem} `), make("span", worst.standing(), worst.why()));
    }
    const present = STANDINGS.filter((standing) => counts[standing] > 0);
    const notes = [reports.some(({ name }) => hasPdfName(name)) && "batch.pages", bundleName && "batch.unproven"];
    const banner = make("p", `banner ${present[0]}`);
    banner.append(
      ...present.map((each) => make("strong", "", t(`batch.${each}`, { n: counts[each], all: lines.length }))),
    );
    head.replaceChildren(
      make("h2", "file", bundleName || t("batch.files")),
      banner,
      ...notes.filter(Boolean).map((key) => make("p", "", t(key))),
    );
  }
  write();
  shown.prepend(head);
  open.set(shown, write);
  show(shown);
}

// A PDF counts by its attached proof here, and the summary says that no page was checked.
function standingOf(found) {
  const { in_order, current, pdf, crossings } = found.assessment ?? NOT_AUTHENTIC;
  if (isInconclusive(found) || found.kind === "unknown" || ["no_proof", "unreadable"].includes(pdf)) return "undecided";
  if (!found.holds || [in_order, current].includes("no")) return "fails";
  return in_order === "yes" && found.kind !== "pass" && crossings.length ? "holds" : "undecided";
}

function oneLine(found) {
  const { in_order, current, remarks, crossings } = found.assessment ?? NOT_AUTHENTIC;
  if (!found.holds) return t(standingOf(found) === "fails" ? "batch.forged" : "batch.unverified");
  if (found.kind === "pass") return words(language).comparePass;
  if (!crossings.length && standingOf(found) === "undecided") return t("batch.no_crossing");
  const verdict = t(`box.verdict.${current === "no" ? "outdated" : in_order}`);
  const reason = in_order !== "yes" && remarks[0] && remarkText(remarks[0], language);
  return [verdict, ...crossings.flatMap(({ vehicle, request }) => [vehicle, request]), reason]
    .filter(Boolean)
    .join(" · ");
}

async function report(name, file, statement) {
  const trusted = [policy, ...otherLedgers].map((each) => each?.bytes);
  const verifyProof = (proof) =>
    kindOf(proof) === "journey"
      ? verifyJourney(proof, trusted)
      : verify(proof, { policy: policy?.bytes, statement, now: Math.floor(Date.now() / 1000) });
  let found;
  try {
    const isPdf = kindOf(file) === "pdf" || (kindOf(file) === "unknown" && hasPdfName(name));
    found = await (isPdf ? verifyPdf(file, verifyProof) : verifyProof(file));
  } catch (error) {
    return unverified(name, "undecided", new Said("verify.bug", { name, error }));
  }
  const bytes = found.proof ?? file; // a gateway that is asked gets no disclosure
  const shown = make("section");
  const mayAsk = found.holds && (await recordsOf(bytes)) !== null;
  /** @type {Said | null} */
  let failure = null;
  let onWritten = () => {};
  const write = () => {
    written(shown, name, found);
    onWritten();
    if (mayAsk) shown.querySelector(".answers")?.after(askButton(ask, failure));
  };
  // A failure leaves an earlier answer standing: it was proven, and states its time.
  const offline = found;
  async function ask() {
    failure = null;
    try {
      found = await askGateway(new URL("..", location.href), bytes, trusted[0], offline);
    } catch (error) {
      failure = error instanceof NoAnswer ? error.why : new Said("verify.bug", { name, error });
    }
    write();
    shown.querySelector(".ask button")?.focus();
  }
  function render(onChange = () => {}) {
    write();
    onWritten = onChange;
    open.set(shown, write);
    return shown;
  }
  return { name, found: () => found, standing: () => standingOf(found), why: () => oneLine(found), render };
}

// Render a report in the current language. Open reports are rendered again when it changes.
function written(shown, name, found) {
  const own = words(language);
  if (isInconclusive(found)) {
    shown.className = "report undecided";
    shown.replaceChildren(make("h2", "file", name), make("p", "summary", own.inconclusive));
    return;
  }
  const assessment = found.assessment ?? NOT_AUTHENTIC;
  const isPass = found.kind === "pass";
  const isGood = found.holds && assessment.in_order === "yes" && assessment.current !== "no";
  const isBad = !found.holds || [assessment.in_order, assessment.current].includes("no");
  // A PDF is never marked as good, because its page may be forged. One without a proof is not marked as a forgery.
  const isKnownKind = found.kind !== "unknown";
  const isUnverified = !isKnownKind || ["no_proof", "unreadable"].includes(assessment.pdf);
  shown.className = `report ${isGood && !assessment.pdf ? "holds" : isBad && !isUnverified ? "fails" : "undecided"}`;
  shown.replaceChildren(make("h2", "file", `${name}: ${KINDS[found.kind] ? t(KINDS[found.kind]) : found.kind}`));
  // The page sees no truck, and a valid pass may have been copied from another.
  const atGate = found.holds ? ["gate undecided", own.comparePass] : ["gate fails", own.mayNotPass];
  if (isPass) shown.append(make("p", ...atGate));
  const legs = (found.legs ?? [found]).filter((leg) => assessment.authentic && leg.certificate && !leg.isSuperseded);
  const form = found.holds ? found.form : null;
  if (form) shown.append(banner(form, assessment));
  if (assessment.pdf && assessment.authentic) {
    const mrns = legs.map(({ certificate }) => certificate.mrn).join(", ");
    shown.append(make("p", "page-warning", `${own.pageNotChecked} ${t("verify.onlyMovements", { mrns })}`));
  }
  // A certificate's overview says more than its summary.
  if (found.summary && !assessment.crossings.length) shown.append(make("p", "summary", found.summary.in(language)));
  if (form) shown.append(make("p", "summary", `${t("box.number")} ${form.crossing.mrn}`));
  shown.append(answerList(assessment, isKnownKind));
  if (!form) shown.append(...lead(assessment, language).map((line) => make("p", "lead", line)));
  if (found.holds && found.signed) shown.append(list(found.signed.header.in(language), found.signed.lines, true));
  if (paperCode && legs.length) shown.append(codeAnswer(compareWithCode(paperCode, legs)));
  for (const leg of legs) if (leg.form) shown.append(...provenBoxes(leg.form, leg !== found));
  const checks = make("ol", "checks");
  for (const { name: check, verdict, detail } of found.checks) {
    const line = make("li");
    const [, leg] = /^leg (\d+)$/.exec(check) ?? [];
    const called = leg ? t("journey.leg", { leg }) : known(`check.name.${check}`) ? t(`check.name.${check}`) : check;
    const [colon, stop] = language === "zh" ? ["：", "。"] : [": ", ". "];
    line.append(
      make(
        "span",
        `verdict ${verdict === "not reached" ? "" : verdict}`,
        `${called}${colon}${own.verdicts[verdict]}${stop}`,
      ),
      ...explained(check, verdict, detail),
    );
    checks.append(line);
  }
  const folded = make("details");
  folded.open = !found.holds;
  folded.append(make("summary", "", own.checks), checks);
  if (found.summary && assessment.crossings.length) folded.append(make("p", "summary", found.summary.in(language)));
  if (found.checks.length) shown.append(folded);
  if (found.account?.length)
    shown.append(
      list(
        t("timeline.account"),
        [...found.account.map((each) => describeGoods(each).in(language)), describeBalance(found.balance, language)],
        true,
      ),
    );
  if (found.told.length)
    shown.append(
      list(
        own.told,
        found.told.map((each) => t("check.told", each)),
      ),
    );
  if (found.documents?.length)
    shown.append(
      list(
        t("timeline.documents"),
        found.documents.map((each) => t("timeline.one", { each })),
      ),
    );
  if (found.notChecked.length)
    shown.append(
      list(
        own.notChecked,
        found.notChecked.map((each) => each.in(language)),
        isPass,
      ),
    );
}

// The page's only way to send anything. The text beside the button says what goes where.
function askButton(ask, failure) {
  const [shown, button] = [make("div", "ask"), make("button", "", t("fresh.ask"))];
  button.addEventListener("click", () => {
    button.disabled = true;
    ask();
  });
  shown.append(button, make("p", "", t("fresh.sends", { host: location.host })));
  if (failure) shown.appendChild(make("p", "trouble", failure.in(language))).setAttribute("role", "alert");
  return shown;
}

// A file that is known to be out of date must not be headed by its old verdict.
function banner(form, { in_order, current }) {
  const verdict = current === "no" ? "outdated" : in_order;
  const shown = make("p", `banner ${{ yes: "holds", no: "fails", outdated: "fails" }[verdict] ?? "undecided"}`);
  shown.append(make("strong", "", t(`box.verdict.${verdict}`)), current === "no" ? "" : outcomeOf(form, language));
  return shown;
}

function codeAnswer({ result, since }) {
  const isRefused = ["older", "other"].includes(result);
  const shown = make("div", "code");
  shown.append(make("p", isRefused ? "fails" : "", t(`paper_code.${result}`, { mrn: paperCode?.mrn })));
  shown.appendChild(make("ul")).append(...since.map((event) => make("li", "", t("check.told", event))));
  shown.appendChild(make("button", "", t("verify.forgetCode"))).addEventListener("click", () => setPaperCode(null));
  return shown;
}

function provenBoxes(form, isLeg) {
  const boxes = make("div", "boxes");
  boxes.append(...boxesOf(form, language).map(box));
  const fields = [...form.disclosed.values()].filter(({ isInForce }) => isInForce);
  const lines = fields.map(({ ucr, name, value }) => `${ucr}, ${fieldText(name, value, language)}`);
  return [
    ...(isLeg ? [make("p", "summary", `${t("box.number")} ${form.crossing.mrn}`)] : []),
    boxes,
    ...(lines.length ? [list(t("paper.disclosed"), lines, true)] : []),
  ];
}

function box({ number, key, label, headings, rows }) {
  const shown = make("div", headings.length ? "box wide" : "box");
  shown.dataset.box = key;
  shown.append(make("h3", "", `${number} ${label}`));
  if (!headings.length) {
    for (const [value, note] of rows) shown.append(make("strong", "", value), make("small", "", note));
    return shown;
  }
  const table = shown.appendChild(make("table"));
  table.insertRow().append(...headings.map((each) => make("th", "", each)));
  for (const row of rows) {
    const line = table.insertRow();
    for (const [at, text] of row.entries()) {
      const cell = line.insertCell();
      cell.dataset.heading = headings[at];
      cell.append(...text.split("\n").map((each) => make("div", "", each)));
    }
  }
  return shown;
}

function answerList(assessment, isKnownKind) {
  const shown = make("dl", "answers");
  for (const { question, text, is_good, details } of answers(assessment, language, isKnownKind)) {
    const answer = make("dd");
    answer.append(make("strong", is_good === null ? "undecided" : is_good ? "holds" : "fails", text));
    if (details.length) answer.appendChild(make("ul")).append(...details.map((line) => make("li", "", line)));
    shown.append(make("dt", "", question), answer);
  }
  return shown;
}

// Explain a finding in the reader's language. Byte-level details are for developers and stay in
// English, after a translated summary.
function explained(check, verdict, detail) {
  if (detail instanceof Said) return [plain(detail.in(language))];
  if (language === "en" && verdict !== "fails") return [plain(detail)];
  if (verdict === "not reached") return [t("check.needs")];
  const english = make("span", "english", detail);
  english.lang = "en";
  return [`${t(`check.broken.${BROKEN[check] ?? "file"}`)} `, english];
}

function list(title, lines, open = false) {
  const shown = make("details");
  shown.open = open;
  shown.append(make("summary", "", title));
  const items = make("ul");
  for (const line of lines) items.append(make("li", "", line));
  shown.append(items);
  return shown;
}

// --- scanned codes: a pass, or the code on a printed certificate

const isOurCode = (text) => parsePaperCode(text) !== null || kindOf(new TextEncoder().encode(text)) === "pass";

function setPaperCode(code) {
  paperCode = code;
  trouble(code ? t("verify.codeNames", { mrn: code.mrn }) : "");
  for (const write of open.values()) write();
}

async function takeCodes(texts) {
  // Files are compared with one certificate's code, and which of several is meant would be a guess.
  const papers = texts.map(parsePaperCode).filter(Boolean);
  if (papers.length) setPaperCode(papers.length === 1 ? papers[0] : null);
  if (papers.length > 1) trouble(t("verify.severalCodes"));
  const passes = texts.filter((text) => !parsePaperCode(text));
  if (passes.length) await takeRead(passes.map((text) => ({ name: "code", bytes: new TextEncoder().encode(text) })));
}

async function takePicture(file) {
  try {
    const codes = await codesIn(file, isOurCode);
    if (codes.some(isOurCode)) await takeCodes(codes.filter(isOurCode));
    else trouble(words(language)[codes.length ? "unknownCode" : "nothingScanned"]);
  } catch (error) {
    trouble(messageOf(error));
  }
}

async function toggleCamera() {
  if (camera !== null) return stopCamera();
  try {
    camera = await navigator.mediaDevices.getUserMedia({ video: CAMERA });
    const video = element("video");
    video.srcObject = camera;
    video.hidden = false;
    await video.play();
    element("camera").textContent = words(language).stop;
    await scan(video);
  } catch (error) {
    stopCamera();
    trouble(`${words(language).noCamera}${messageOf(error)}`);
  }
  return null;
}

async function scan(video) {
  while (camera !== null) {
    const codes = (await codesIn(video, isOurCode)).filter(isOurCode);
    if (codes.length) {
      await takeCodes(codes);
      return stopCamera();
    }
    await new Promise((resolve) => {
      setTimeout(resolve, SCAN_EVERY_MS);
    });
  }
  return null;
}

function stopCamera() {
  for (const track of camera?.getTracks() ?? []) track.stop();
  camera = null;
  element("video").hidden = true;
  element("camera").textContent = words(language).camera;
}

// --- start-up

for (const [code, name] of Object.entries(LANGUAGES)) element("language").append(new Option(name, code));
element("language").addEventListener("change", ({ target }) => {
  localStorage.setItem(LANGUAGE_KEY, target.value);
  speak(target.value);
});
element("files").addEventListener("change", ({ target }) => take([...target.files]).finally(() => (target.value = "")));
element("camera").addEventListener("click", toggleCamera);
element("remember").addEventListener("change", ({ target }) => (target.checked ? keepPolicy() : dropKeptPolicies()));
element("forget").addEventListener("click", () => {
  dropKeptPolicies();
  waiting = [];
  otherLedgers = [];
  policy = null;
  showPolicy();
});
for (const type of ["dragover", "dragleave", "drop"]) {
  document.addEventListener(type, (event) => {
    event.preventDefault();
    element("drop").classList.toggle("over", type === "dragover");
    const { dataTransfer } = /** @type {DragEvent} */ (event);
    if (type === "drop" && dataTransfer) take([...dataTransfer.files]);
  });
}

async function start() {
  speak(language);
  element("language").value = language;
  if (!globalThis.crypto?.subtle) {
    element("drop").hidden = true;
    trouble(words(language).insecure);
    return;
  }
  const kept = localStorage.getItem(POLICY_KEY);
  const keptOthers = localStorage.getItem(OTHER_LEDGERS_KEY)?.split(",") ?? [];
  if (kept !== null) await takePolicy(fromBase64(kept, "policy"), KEPT_NAME).catch((error) => trouble(error.message));
  for (const each of policy ? keptOthers : []) await takeOtherLedger(fromBase64(each, "policy"), KEPT_NAME);
}

await start();
document.documentElement.dataset.ready = "yes";

// Verifies the steps of a trust file (docs/reference/log-formats.md#trust-file) and selects the period whose keys
// signed a file.
//
// It checks every signature and the hash that links each step to the previous one. It relies on the
// validators, who signed the resulting key history, to check that the membership rules allowed each
// change.

import { decode, equal, hex, Malformed } from "./cbor.js";
import { said } from "./languages.js";
import {
  checkUnaltered,
  decimal,
  fromBase64,
  parseCheckpoint,
  parseNote,
  parsePolicy,
  toBase64,
  verifyEd25519,
  weigh,
  witnessed,
} from "./notes.js";
import { parseGenesis } from "./records.js";
import { sha256, Untrue } from "./trees.js";

const MAX_TRUST_BYTES = 4 * 1024 * 1024;
const CHANGE = "comity membership change v1\n";
const HISTORY = "comity key history v1\n";
const HEAD =
  /^comity trust v1\nauthority ([a-z0-9._-]{1,64})\nquorum (any|majority)\nfurther (yes|no)\ngenesis ([A-Za-z0-9+/=]+)\nsteps (0|[1-9][0-9]{0,8})\n/;
const [SIGNATURE, COSIGNATURE] = [1, 4];
export const CLOCK_TOLERANCE_S = 60;
export const STATEMENT_AHEAD_S = 30 * 24 * 60 * 60;
const encoder = new TextEncoder();

// Parse a trust file or a plain policy. For a trust file, the policy fields are those of its newest
// period.
export async function parseAnyPolicy(bytes) {
  checkUnaltered(bytes);
  if (!/^[ \t-\r]*comity trust /.test(new TextDecoder().decode(bytes))) return parsePolicy(bytes);
  try {
    const trust = await parseTrust(bytes);
    const logs = trust.logKeys.filter(({ end }) => !end);
    return { ...(await policyOfPeriod(trust, trust.periods[0], logs, null)), trust };
  } catch (error) {
    if (await differsOnlyInSpacing(bytes))
      throw new Malformed(
        "an editor or a mail program has changed the file: it has added or removed blank lines or spaces; use the original file",
      );
    throw error instanceof Untrue ? new Malformed(`the trust file is invalid: ${error.message}`) : error;
  }
}

// Return whether an invalid file would be valid with its original spacing. This only chooses the message.
async function differsOnlyInSpacing(bytes) {
  if (bytes.length > MAX_TRUST_BYTES) return false;
  const lines = new TextDecoder().decode(bytes).split("\n");
  const text = lines.map((line) => line.trim() && `${line.trim()}\n`).join("");
  // The only blank lines of a trust file are those before the signatures of each note.
  const restored = encoder.encode(text.replace(/(?:^\u2014 .*\n)+/gm, "\n$&"));
  if (equal(restored, bytes)) return false;
  return parseTrust(restored).then(
    () => true,
    () => false,
  );
}

async function keyOf(name, algorithm, publicKey) {
  const data = Uint8Array.of(algorithm, ...publicKey);
  const id = hex((await sha256(encoder.encode(`${name}\n`), data)).subarray(0, 4));
  return { name, id, algorithm, publicKey, vkey: `${name}+${id}+${toBase64(data)}` };
}

function keyOfVkey(vkey) {
  const match = /^([^+]+)\+[0-9a-f]{8}\+(.+)$/.exec(vkey ?? "");
  if (!match) throw new Malformed("a membership change has no key where it needs one");
  const data = fromBase64(match[2], `key of ${match[1]}`);
  return keyOf(match[1], data[0], data.subarray(1));
}

async function parseTrust(bytes) {
  if (bytes.length > MAX_TRUST_BYTES)
    throw new Malformed(`trust file is too large: expected at most ${MAX_TRUST_BYTES} bytes`);
  const text = new TextDecoder().decode(bytes);
  const head = HEAD.exec(text);
  if (!head)
    throw new Malformed(
      "expected a trust file of version 1 with the lines authority, quorum, further, genesis and steps: is the file cut short?",
    );
  const [, authority, quorum, further, record, count] = head;
  const raw = fromBase64(record, "genesis record");
  const genesis = parseGenesis(raw);
  if (!genesis.authorities.some(({ name }) => name === authority))
    throw new Malformed(`${authority} is no authority of the genesis record`);
  const steps = text
    .slice(head[0].length)
    .split(/(?<=\n)(?=comity (?:membership change|key history) v1\n)/)
    .filter((step) => step !== "");
  if (steps.length !== Number(count))
    throw new Malformed(`expected ${count} steps, got ${steps.length}: is the file cut short?`);
  const trust = {
    terms: head.slice(1, 5).join(" "),
    genesis,
    authority,
    majority: quorum === "majority",
    further: further === "yes",
    signedBy: [],
    decisions: [],
    pins: new Map(),
  };
  trust.registers = [await firstRegister(raw)];
  for (const step of steps.slice(0, -1))
    trust.registers.push(await after(trust.registers.at(-1), parseNote(encoder.encode(step))));
  if (steps.length) await readHistory(trust, parseNote(encoder.encode(steps.at(-1))));
  trust.periods = await periodsOf(trust);
  checkEnds(trust);
  trust.furtherTerms = await furtherTerms(trust);
  const first = genesis.authorities.find(({ name }) => name === authority).logKey;
  const keys = [first, ...about(trust, `log_key/${authority}`).map(({ value }) => value)];
  const logKeys = keys.map(async (key, at) => ({
    key: await keyOf(genesis.origin, SIGNATURE, key),
    end: trust.pins.get(`log_key/${authority}/${at}`),
  }));
  trust.logKeys = (await Promise.all(logKeys)).reverse();
  return trust;
}

const about = (trust, topic) => trust.decisions.filter((each) => each.topic === topic);

// --- the membership

// Return the public key of a COSE_Key, or null if it is not an Ed25519 key. Early ledgers allowed
// `true` for the key type 1.
function ed25519Of(coseKey) {
  const key = decode(coseKey, 1 << 16);
  return key instanceof Map && Number(key.get(1)) === 1 && key.get(-1) === 6 ? key.get(-2) : null;
}

async function firstRegister(raw) {
  const genesis = decode(raw, 1 << 20);
  const register = {
    origin: genesis.get("origin"),
    network: hex(await sha256(raw)),
    number: 0,
    members: new Map(),
    retired: new Map(),
    signers: new Map(),
    signersChanged: false,
    // The key with which each authority signed the change that led here.
    signedWith: new Map(),
  };
  try {
    for (const authority of genesis.get("authorities")) {
      const party = authority.get("name");
      for (const validator of authority.get("validators")) {
        const { name, vkey } = await keyOf(validator.get("name"), COSIGNATURE, validator.get("cosigner_key"));
        register.members.set(name, { role: "voter", party, address: "-", credential: vkey });
      }
      const key = ed25519Of(authority.get("registrar_key"));
      register.signers.set(party, key ? [await keyOf(authority.get("registrar_id"), SIGNATURE, key)] : []);
    }
    for (const witness of genesis.get("witnesses") ?? []) {
      register.members.set(witness.get("name"), {
        role: "witness",
        party: witness.get("party"),
        address: "-",
        credential: `ca:${toBase64(witness.get("ca_certificate"))}`,
      });
    }
  } catch (error) {
    throw error instanceof TypeError ? new Malformed("not a genesis record") : error;
  }
  return withDigest(register);
}

const signerLines = ({ signers }) =>
  [...signers].flatMap(([party, keys]) => keys.map(({ vkey }) => `signer ${party} ${vkey}\n`));

async function withDigest(register) {
  const sorted = (map) => [...map.keys()].sort().map((name) => [name, map.get(name)]);
  const lines = [
    `comity membership v1\norigin ${register.origin}\nnetwork ${register.network}\nnumber ${register.number}\n`,
    ...sorted(register.members).map(
      ([name, { role, party, address, credential }]) => `${role} ${name} ${party} ${address} ${credential}\n`,
    ),
    ...sorted(register.retired).map(([name, credential]) => `retired ${name} ${credential}\n`),
    ...(register.signersChanged ? signerLines(register).sort() : []),
  ];
  return { ...register, digest: hex(await sha256(encoder.encode(lines.join("")))) };
}

// Apply a membership change. A registrar of every authority must have signed it for this position
// in the chain.
async function after(before, { text, signatures }) {
  const number = before.number + 1;
  const place = `${CHANGE}origin ${before.origin}\nnetwork ${before.network}\nnumber ${number}\npresent ${before.digest}\n`;
  if (!text.startsWith(place)) throw new Untrue(`change ${number} does not follow from the step before it`);
  if (signatures.length !== before.signers.size)
    throw new Untrue(`change ${number}: expected one signature of each authority`);
  const signedWith = new Map();
  for (const [at, [party, keys]] of [...before.signers].entries()) {
    const { name, keyId, signature } = signatures[at];
    const key = keys.find((each) => each.name === name && each.id === keyId);
    if (!key) throw new Untrue(`change ${number}: ${name} does not sign for ${party}`);
    await verifyEd25519(key.publicKey, encoder.encode(text), signature, name);
    signedWith.set(party, hex(key.publicKey));
  }
  const register = {
    ...before,
    number,
    signedWith,
    members: new Map(before.members),
    retired: new Map(before.retired),
    signers: new Map(before.signers),
  };
  for (const line of text.slice(place.length, -1).split("\n")) await applyStep(register, line.split(" "));
  register.signersChanged ||= signerLines(register).join("") !== signerLines(before).join("");
  return withDigest(register);
}

async function applyStep({ members, retired, signers }, [verb, name, ...items]) {
  const member = members.get(name);
  if (verb === "add" || verb === "appoint") {
    members.set(name, {
      role: verb === "add" ? "observer" : "voter",
      party: items[0],
      address: items[1],
      credential: items[2] ?? "",
    });
  } else if (verb === "trust" && signers.has(name)) {
    signers.set(name, [...signers.get(name), await keyOfVkey(items[0])]);
  } else if (verb === "distrust" && signers.has(name)) {
    signers.set(
      name,
      signers.get(name).filter(({ vkey }) => vkey !== items[0]),
    );
  } else if (member && (verb === "remove" || verb === "lost")) {
    members.delete(name);
    retired.set(name, member.credential);
  } else if (member && (verb === "promote" || verb === "demote")) {
    members.set(name, {
      ...member,
      role: verb === "demote" ? "observer" : member.credential.startsWith("ca:") ? "witness" : "voter",
    });
  } else {
    throw new Malformed(`a membership change has a step that cannot be applied: ${verb.slice(0, 40)}`);
  }
}

async function votersOf({ genesis, majority }, register) {
  const witnesses = [];
  const groups = [];
  for (const { name: party, country } of genesis.authorities) {
    const voters = [...register.members].filter(([, member]) => member.role === "voter" && member.party === party);
    for (const [name, { credential }] of voters) witnesses.push({ name, key: await keyOfVkey(credential) });
    groups.push({
      name: country.toLowerCase(),
      threshold: majority ? (voters.length >> 1) + 1 : 1,
      members: voters.map(([name]) => name),
    });
  }
  groups.push({ name: "both", threshold: groups.length, members: groups.map(({ name }) => name) });
  return { witnesses, groups, quorum: "both" };
}

const isMet = (policy, names) => witnessed(policy, names).has(policy.quorum);

// --- the key history

async function readHistory(trust, { text, signatures }) {
  const register = trust.registers.at(-1);
  const place = `${HISTORY}membership ${register.number} ${register.digest}\n`;
  if (!text.startsWith(place))
    throw new Untrue("the key history does not follow from the membership changes before it");
  const voters = await votersOf(trust, register);
  for (const { name, keyId, signature } of signatures) {
    const voter = voters.witnesses.find((each) => each.name === name);
    if (!voter || (await keyOf(name, SIGNATURE, voter.key.publicKey)).id !== keyId)
      throw new Untrue(`key history: ${name} is no voter of membership ${register.number}`);
    await verifyEd25519(voter.key.publicKey, encoder.encode(text), signature, name);
  }
  if (
    !isMet(
      voters,
      signatures.map(({ name }) => name),
    )
  )
    throw new Untrue("key history: not enough validators of each authority have signed it");
  trust.signedBy = signatures.map(({ name }) => name);
  for (const line of text.slice(place.length).split("\n").slice(0, -1)) {
    const [word, subject, size, ...rest] = line.split(" ");
    if (rest.length !== 2 || !["decision", "end"].includes(word))
      throw new Malformed(`key history: expected a decision or end line, got ${line.slice(0, 80)}`);
    if (word === "end" && trust.pins.has(subject)) throw new Malformed("key history: a period ends twice");
    if (word === "end")
      trust.pins.set(subject, {
        subject,
        size: decimal(size, "size"),
        root: fromBase64(rest[0], "root"),
        time: Number(decimal(rest[1], "time")),
      });
    else
      trust.decisions.push({
        line,
        topic: subject,
        size: decimal(size, "size"),
        value: fromBase64(rest[1] === "-" ? "" : rest[1], "value"),
      });
  }
}

// Return each voter set with the end of its period, newest first.
async function periodsOf(trust) {
  const periods = [];
  const names = ({ witnesses }) =>
    witnesses
      .map(({ name }) => name)
      .sort()
      .join(" ");
  for (const register of trust.registers) {
    const voters = await votersOf(trust, register);
    if (periods.length && names(periods[0].voters) === names(voters)) continue;
    if (periods.length) {
      periods[0].end = trust.pins.get(`voters/${register.number}`);
      if (!periods[0].end) throw new Malformed(`key history: the end of voters/${register.number} is missing`);
    }
    periods.unshift({ voters });
  }
  return periods;
}

// Only retired voters and replaced log keys have an end.
function checkEnds(trust) {
  const retired = new Set(trust.periods.map(({ end }) => end?.subject));
  for (const { name } of trust.genesis.authorities)
    for (const at of about(trust, `log_key/${name}`).keys()) retired.add(`log_key/${name}/${at}`);
  for (const subject of trust.pins.keys())
    if (!retired.has(subject)) throw new Malformed(`key history: ${subject.slice(0, 80)} is no retired period`);
}

// --- updates

// Return whether `offered` is an update of `held`, by the rules of `comity trust update`: it has
// the same terms, alters nothing that `held` knows, and does not rest on a replaced key.
export function continues({ trust: held }, { trust: offered }) {
  if (!held || !offered || held.terms !== offered.terms) return false;
  const keepsPin = (pin, other) => other?.size === pin.size && other.time === pin.time && equal(other.root, pin.root);
  const keepsDecisions = ({ topic }) =>
    about(held, topic).every(({ line }, at) => about(offered, topic)[at]?.line === line);
  const requiresFurther = held.further && about(held, "further_cosigners").at(-1)?.value.length > 0;
  return (
    held.registers.every(({ digest }, at) => offered.registers[at]?.digest === digest) &&
    held.decisions.every(keepsDecisions) &&
    [...held.pins.values()].every((pin) => keepsPin(pin, offered.pins.get(pin.subject))) &&
    held.genesis.authorities.every(({ name }) => isConfirmed(held, offered, name)) &&
    (!requiresFurther || held.furtherTerms === offered.furtherTerms)
  );
}

// Return whether valid keys of an authority confirm the new changes: by signing the last one, or
// as validators from before a replaced registrar key was used, by signing the key history.
function isConfirmed(held, offered, authority) {
  const keys = [
    held.registers[0].signers.get(authority)[0]?.publicKey,
    ...about(held, `registrar_key/${authority}`).map(({ value }) => ed25519Of(value)),
  ].map((key) => key && hex(key));
  const current = keys.pop();
  let trusted = offered.registers[held.registers.length - 1];
  for (const register of offered.registers.slice(held.registers.length)) {
    const signer = register.signedWith.get(authority);
    const isListed = trusted.signers.get(authority).some(({ publicKey }) => hex(publicKey) === signer);
    if (signer === current || (isListed && !keys.includes(signer))) trusted = register;
  }
  if (trusted === offered.registers.at(-1)) return true;
  const voters = [...trusted.members].filter(([, { role, party }]) => role === "voter" && party === authority);
  const signed = voters.filter(([name]) => offered.signedBy.includes(name));
  return signed.length > (held.majority ? voters.length >> 1 : 0);
}

// Return everything that decides which further cosigners are required, as text. A cosigner whose
// key becomes a validator's is no longer required.
async function furtherTerms(trust) {
  const agreed = trust.further ? about(trust, "further_cosigners") : [];
  const voters = new Set(trust.periods.flatMap(({ voters }) => voters.witnesses.map(({ key }) => hex(key.publicKey))));
  const lines = [];
  for (const { line, value } of agreed) {
    const witnesses = value.length ? (await parsePolicy(value)).witnesses : [];
    lines.push(line, ...witnesses.map(({ key }) => hex(key.publicKey)).filter((key) => voters.has(key)));
  }
  return lines.join("\n");
}

// --- period selection

// A validator's own cosignature never counts as a further one. Return null if no cosigner is left.
function withoutValidatorKeys(voters, agreed) {
  const keys = new Set(voters.witnesses.map(({ key }) => hex(key.publicKey)));
  const witnesses = agreed.witnesses.filter(({ key }) => !keys.has(hex(key.publicKey)));
  const left = new Set(witnesses.map(({ name }) => name));
  const groups = [];
  for (const group of agreed.groups) {
    const members = group.members.filter((name) => left.has(name));
    if (!members.length) continue;
    groups.push({ ...group, members, threshold: Math.min(group.threshold, members.length) });
    left.add(group.name);
  }
  return left.has(agreed.quorum) ? { witnesses, groups, quorum: agreed.quorum } : null;
}

async function policyOfPeriod(trust, { voters }, logs, size) {
  const policy = { ...voters, logs };
  const agreed = trust.further ? about(trust, "further_cosigners") : [];
  const demanded = agreed.findLast((each) => size === null || each.size < size) ?? agreed[0];
  if (!demanded?.value.length) return policy;
  const further = withoutValidatorKeys(voters, await parsePolicy(demanded.value));
  if (!further) return policy;
  const taken = new Set([...policy.witnesses, ...policy.groups].map(({ name }) => name));
  const own = (name) => (taken.has(name) || name === "everybody" ? `${name} (further)` : name);
  return {
    logs,
    witnesses: [...policy.witnesses, ...further.witnesses.map((each) => ({ ...each, name: own(each.name) }))],
    groups: [
      ...policy.groups,
      ...further.groups.map((each) => ({ ...each, name: own(each.name), members: each.members.map(own) })),
      { name: "everybody", threshold: 2, members: [policy.quorum, own(further.quorum)] },
    ],
    quorum: "everybody",
  };
}

// Return the newest period whose quorum has signed, preferring one that covers the tree. Otherwise
// return the period with the most signers.
async function bestPeriod(trust, hasSigned, covers) {
  /** @type {{ voters: any, end: any, met: boolean, rank: number } | undefined} */
  let best;
  for (const period of trust.periods) {
    const names = [];
    for (const witness of period.voters.witnesses) if (await hasSigned(witness)) names.push(witness.name);
    const met = isMet(period.voters, names);
    const rank = (met ? 2048 : names.length) + (covers(period.end) ? 1024 : 0);
    if (best === undefined || rank > best.rank) best = { ...period, met, rank };
  }
  if (best === undefined) throw new Malformed("the trust file has no period");
  return best;
}

const isWithin = (end, { size, root }) =>
  !end || BigInt(size) < end.size || (BigInt(size) === end.size && equal(root, end.root));

export function checkTree(end, tree) {
  if (!isWithin(end, tree)) throw new Untrue(said("retired.size", { size: end.size, got: tree.size }));
}

export function checkTime(end, seconds, tolerance) {
  if (end?.subject.startsWith("voters/") && Number(seconds) > end.time + tolerance)
    throw new Untrue(said("retired.time", { date: new Date(end.time * 1000).toISOString().slice(0, 10) }));
}

// Call `weigh` with the period of the note's keys. Also return that period's `quorum`, and its
// `end` if it has one. An answer about the present needs today's further cosigners.
export async function weighInPeriod(policy, noteBytes, isPresent = false) {
  const { trust } = policy;
  if (!trust) return { ...(await weigh(policy, noteBytes)), quorum: policy.quorum };
  const note = parseNote(noteBytes);
  const checkpoint = parseCheckpoint(note.text);
  const hasSigned = ({ key }) => note.signatures.some(({ name, keyId }) => name === key.name && keyId === key.id);
  const signed = trust.logKeys.filter(hasSigned);
  const valid = signed.filter(({ end }) => isWithin(end, checkpoint));
  const period = await bestPeriod(trust, hasSigned, (end) => isWithin(end, checkpoint));
  const logEnd = (valid[0] ?? signed[0])?.end;
  if (period.met) for (const end of [period.end, logEnd]) checkTree(end, checkpoint);
  const chosen = await policyOfPeriod(
    trust,
    period,
    valid.length ? valid : policy.logs,
    isPresent ? null : checkpoint.size,
  );
  return { ...(await weigh(chosen, noteBytes)), quorum: chosen.quorum, end: period.end ?? logEnd };
}

// Return the policy of the period that the signers of a receipt or pass belong to, with its `end`
// if it has one.
export async function periodOfSigners(policy, hasSigned) {
  if (!policy.trust) return policy;
  const period = await bestPeriod(policy.trust, hasSigned, () => true);
  return { ...(await policyOfPeriod(policy.trust, period, policy.logs, null)), end: period.end };
}

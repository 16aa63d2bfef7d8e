// Who a connection signs as, and whom it trusts. The console's modules do the signing, and the verifier's the checks.

import { encode, fromBase64, hex, sha256, utf8 } from "../../console/core/bytes.js";
import { ledgerSubject, now_s, publicKeyOf, renewingTokens, signStatement } from "../../console/core/signing.js";
import { verifyAttached } from "../../verify/attached_proof.js";
import { kindOf, verify } from "../../verify/checks.js";
import { parseStatement } from "../../verify/records.js";
import { parseAnyPolicy } from "../../verify/trust.js";
import { checked } from "./options.js";
import { SEALED } from "./payloads.js";

/** The contents of a key file (unencrypted PKCS #8 in PEM), or a WebCrypto pair. The key is Ed25519 or P-256. */
export type Key = string | Uint8Array | CryptoKeyPair;

/** A signed statement. `raw` is what is sent, and `id` its hash in hex. */
export interface Statement {
  raw: Uint8Array;
  id: string;
  kind: string;
  iss: string;
  sub: string;
}

/** Whether a file is authentic, in order and current: the fields that `comity verify --json` prints. */
export interface Assessment {
  authentic: boolean;
  in_order: "yes" | "no" | "not_yet" | "not_shown" | "unknown";
  current: "yes" | "no" | "not_shown" | "expired" | "not_asked" | "unknown";
  /** For a PDF. Unless it is `attached`, there was no proof to verify. The visible page is never checked. */
  pdf?: "attached" | "no_proof" | "unreadable";
  remarks: Array<{ topic: string; value: string; severity: string; subject: string; resolved: boolean }>;
  as_of_ms: number | null;
  signers: string[];
}

/** `holds` says that every check passed, and not that the news is good. `assessment` says that. */
export interface Verification {
  kind: string;
  holds: boolean;
  checks: Array<{ name: string; verdict: string; detail: string }>;
  summary: string;
  assessment: Assessment;
}

const ALGORITHMS = [{ name: "Ed25519" }, { name: "ECDSA", namedCurve: "P-256" }];
export const bytesOf = (file: string | Uint8Array) => (typeof file === "string" ? utf8(file) : new Uint8Array(file));

/**
 * Verify a certificate or its PDF, a pass, a status proof, or the proof of `statement`, offline.
 * An invalid file does not throw.
 */
export async function verifyFile(
  file: Uint8Array,
  options: { trust: string | Uint8Array; statement?: Uint8Array },
): Promise<Verification> {
  const { trust, statement } = checked("verifyFile", options);
  const context = { policy: bytesOf(trust), statement: statement ? bytesOf(statement) : null, now: now_s() };
  const bytes = bytesOf(file);
  const verifyProof = (proof: Uint8Array) => verify(proof, context);
  const found = kindOf(bytes) === "pdf" ? verifyAttached(await attachmentsOf(bytes), verifyProof) : verifyProof(bytes);
  const report = (await found) as unknown as Verification & { account?: Goods[] };
  const checks = report.checks.map(({ name, verdict, detail }) => ({ name, verdict, detail: String(detail) }));
  const { kind, holds, summary = "", assessment } = report;
  return { kind, holds, checks, summary: `${summary}${holds ? goodsText(report.account) : ""}`, assessment };
}

async function attachmentsOf(pdf: Uint8Array) {
  // The PDF library is larger than the rest of the package, and most programs never need it.
  const { readAttachments } = await import("../../verify/pdf_attachments.js");
  return readAttachments(pdf);
}

type Goods = { status: string; mass_g: number };

/** The verifier's page shows the account in a table. A program has only the summary, which must not hide a loss. */
function goodsText(account: Goods[] = []): string {
  const totals_g = new Map<string, number>();
  for (const { status, mass_g } of account) totals_g.set(status, (totals_g.get(status) ?? 0) + mass_g);
  const totals = [...totals_g].map(([status, mass_g]) => `${mass_g / 1000} kg ${status.replaceAll("_", " ")}`);
  return totals.length ? `. Goods: ${totals.join(", ")}.` : "";
}

export async function readStatement(raw: Uint8Array) {
  const { id, kind, issuer, subject, payload } = await parseStatement(raw);
  const statement: Statement = { raw, id: hex(id), kind, iss: issuer, sub: subject };
  return { statement, payload: payload as Map<string, unknown> };
}

/** Return what makes two calls the same one. */
export const callOf = (kind: string, subject: string, payload: object) =>
  `${kind} ${ledgerSubject(kind, subject)} ${hex(encode(payload))}`;

type Declared = Record<string, unknown>;

/** Return the names of the parties and prices that a content, or the figures of an import, leave unsealed. */
export function readableFields(declared?: Declared): string[] {
  const parts = [declared, declared?.goods].flat() as Array<Declared | undefined>;
  return SEALED.filter((name) => parts.some((each) => each?.[name] !== undefined));
}

function refuseUnsealed({ content, figures }: { content?: Declared; figures?: Declared }): void {
  const names = readableFields(content ?? figures);
  const command = content ? "connection.lodge(), which also amends and corrects" : "`comity inbound`";
  const advice = `seal them with ${command}, or pass in_the_open: true`;
  if (names.length) throw new TypeError(`${names.join(", ")} would be on the ledger unsealed, for ever: ${advice}`);
}

/** Return the payload of a call, with the hash of a `photo` in its place. */
export async function payloadOf(given: {
  photo?: Uint8Array;
  in_the_open?: boolean;
  latest?: boolean;
}): Promise<object> {
  const { photo, in_the_open, latest: _unsigned, ...payload } = given;
  if (in_the_open !== true) refuseUnsealed(payload);
  if (photo === undefined) return payload;
  if ("photo_sha256" in payload) throw new TypeError("photo: expected it or photo_sha256, got both");
  if (!(photo instanceof Uint8Array) || hex(photo.subarray(0, 3)) !== "ffd8ff") {
    throw new TypeError("photo: expected the bytes of a JPEG file");
  }
  return { ...payload, photo_sha256: await sha256(bytesOf(photo)) };
}

async function importKey(key: Key): Promise<{ privateKey: CryptoKey; jwk: JsonWebKey }> {
  if (typeof key === "object" && "privateKey" in key) {
    return { privateKey: key.privateKey, jwk: await crypto.subtle.exportKey("jwk", key.publicKey) };
  }
  const pem = new TextDecoder().decode(bytesOf(key)).match(/-----BEGIN PRIVATE KEY-----([^-]+)-----END/)?.[1];
  for (const algorithm of pem ? ALGORITHMS : []) {
    const importing = crypto.subtle.importKey("pkcs8", fromBase64(pem ?? ""), algorithm, true, ["sign"]);
    const privateKey = await importing.catch(() => null);
    if (privateKey) return { privateKey, jwk: await crypto.subtle.exportKey("jwk", privateKey) };
  }
  throw new TypeError("key: expected the contents of an Ed25519 or P-256 key file, not its name or its .pub file");
}

export interface Identity {
  token(): Promise<string>;
  sign(kind: string, subject: string, payload: object): Promise<Statement>;
  correctClock(ahead_ms: number): void;
}

export async function identityOf(
  participant: string,
  key: Key,
  trust: string | Uint8Array,
  authority?: string,
): Promise<Identity> {
  const policy = await parseAnyPolicy(bytesOf(trust)).catch((cause) => {
    throw new TypeError(`trust: expected the contents of a trust file, not its name: ${cause.message}`, { cause });
  });
  if (!("trust" in policy)) throw new TypeError("trust: expected a trust file, got a policy, which names no ledger");
  const file = policy.trust as { authority: string; registers: Array<{ origin: string; network: string }> };
  const [{ origin, network: ledger }] = file.registers;
  const { privateKey, jwk } = await importKey(key);
  const signer = { participant, privateKey, kid: (await publicKeyOf(jwk)).kid };
  let ahead_s = 0;
  return {
    correctClock(ahead_ms) {
      ahead_s = Math.round(ahead_ms / 1000);
    },
    token: renewingTokens(
      signer,
      () => ({ audience: `${origin}#${authority ?? file.authority}`, ledger }),
      () => now_s() + ahead_s,
    ),
    async sign(kind, subject, payload) {
      return {
        ...(await signStatement(signer, ledger, { kind, subject, payload })),
        kind,
        iss: participant,
        sub: ledgerSubject(kind, subject),
      };
    },
  };
}

// Lodges, amends and corrects a declaration whose parties and prices the gateway seals, as it does for the console.
//
// Guarantees: nothing is signed that has a readable party or price. A repeated call gets the first result. Each sealing
// differs, so a repetition is recognised by comparing contents.

import { encode, fromBase64, hex, payloadOf, sha256, utf8, withBytes, withHex } from "../../console/core/bytes.js";
import type { Connection, Result } from "./connection.js";
import { NotFound, ProblemError, problem, RejectedStatement, UntrueAnswer } from "./errors.js";
import type { Http } from "./http.js";
import { withCanonicalIdentifiers } from "./identifiers.js";
import { type Identity, readableFields, readStatement, type Statement } from "./identity.js";
import type { Abortable, Content } from "./payloads.js";
import type { Declaration, Event } from "./records.js";

/** A content with readable parties and prices. */
export type LodgedContent = Omit<Content, "containers"> & Partial<Pick<Content, "containers">>;

export interface LodgingOptions extends Abortable {
  ucr: string;
  /** The authority that is asked to recognise it. By default, the only other one. */
  partner?: string;
  /** The participant id of the carrier, who may then read its open part. */
  carrier?: string;
  /** Files such as invoices, which are sealed for customs. */
  attach?: Array<{ name: string; data: Uint8Array }>;
  /** A declarant's reason for replacing the whole content. */
  amend?: string;
  /** An officer's reason for replacing it. */
  correct?: string;
  /** With `correct`: the version that the officer has read. */
  version?: number;
}

type Fields = Record<string, unknown>;
/** A statement without its content. */
type Terms = { kind: string; fields: Fields };
/** In the gateway's JSON: the content to sign, and the same with its sealed fields opened. */
type Sealed = { content: Fields; opened: Fields };
type Found = { record: Declaration; size: number } | undefined;

const LODGE = "declaration.lodge";
const AMEND = "declaration.request_amendment";
const CORRECT = "declaration.correct";
const CONTROL_RESULT = "declaration.control_result";
// The ledger answers with these when another worker was first.
const LOST_RACE = [
  "declaration_already_lodged",
  "amendment_pending",
  "declaration_version_differs",
  "declaration_transition_not_allowed",
];
const CANNOT_OPEN = ["envelope_key_not_held", "not_yours_to_open", "attachment_deleted"];
const ENDED = ["rejected", "refused", "invalidated"];
const FINALITY_WAIT_MS = 5_000;
// Each sealing changes these.
const HASHES = ["sha256", "envelope_sha256", "attachments"];

/** Return a text that is equal for equal values, apart from the members with these names. */
function comparable(json: unknown, ignored: string[] = []): string {
  const text = JSON.stringify(json, (name, value) => (ignored.includes(name) ? undefined : value));
  return hex(encode(JSON.parse(text)));
}

function checkOptions(
  content: LodgedContent,
  { amend, correct, version, partner, carrier, attach = [] }: LodgingOptions,
) {
  if (!content || typeof content !== "object" || "commitments" in content)
    throw new TypeError("lodge: expected a content with readable parties and prices");
  if (amend && correct) throw new TypeError("lodge: expected a declarant's amend or an officer's correct, got both");
  if ((correct === undefined) !== (version === undefined))
    throw new TypeError("lodge: correct and version go together: name the version that you have read");
  if ((amend || correct) && (partner || carrier))
    throw new TypeError("lodge: a new version cannot change the partner or the carrier");
  if (!Array.isArray(attach) || !attach.every((file) => file?.name && file.data instanceof Uint8Array))
    throw new TypeError("lodge: attach: expected an array of { name, data }, with the bytes of each file");
}

/** One call of `lodge`. `signed` has the id of the statement that each earlier call of the connection has signed. */
export class Lodging {
  constructor(
    private readonly connection: Connection,
    private readonly identity: Identity,
    private readonly http: Http,
    private readonly signed: Map<string, string>,
    private readonly content: LodgedContent,
    private readonly options: LodgingOptions,
  ) {
    checkOptions(content, options);
  }

  private get path(): string {
    return `v1/declarations/${encodeURIComponent(this.options.ucr)}`;
  }

  async recordOnce(): Promise<Result<Declaration>> {
    const { signal, attach = [], ...named } = this.options;
    const call = hex(await sha256(encode({ ...named, attach, content: this.content })));
    await this.finishEarlierCalls();
    const before = await this.read();
    const terms = await this.terms(before?.record);
    const sealed = await this.seal(terms);
    const earlier = await this.earlierStatement(terms, sealed, before, call);
    if (earlier) return this.connection.send(earlier, { signal });
    const payload = { ...terms.fields, content: withBytes(sealed.content) };
    const statement = await this.identity.sign(terms.kind, named.ucr, payload);
    this.signed.set(call, statement.id);
    try {
      return await this.connection.send(statement, { signal });
    } catch (error) {
      if (!(error instanceof RejectedStatement && LOST_RACE.includes(error.outcome))) throw error;
      const winner = await this.earlierStatement(terms, sealed, await this.readAfterRace(before), call);
      if (!winner) throw error;
      return this.connection.send(winner, { signal });
    }
  }

  private async finishEarlierCalls(): Promise<void> {
    const { ucr, signal } = this.options;
    const hasContent = ({ kind, sub }: Statement) =>
      sub === ucr && [LODGE, AMEND, CORRECT, CONTROL_RESULT].includes(kind);
    for (const statement of this.connection.unconfirmed.filter(hasContent)) {
      await this.connection.send(statement, { signal }).catch((error) => {
        if (!(error instanceof RejectedStatement)) throw error; // this call may be its correction
      });
    }
  }

  private async read(): Promise<Found> {
    return this.http.json<Found>(this.path).catch((error) => {
      if (error instanceof NotFound) return undefined;
      throw error;
    });
  }

  /** Another worker's statement causes a rejection as soon as it is committed, but may show only a moment later. */
  private readAfterRace(before: Found): Promise<Found> {
    const until_ms = performance.now() + Math.min(FINALITY_WAIT_MS, this.http.left_ms / 2);
    return this.http.patiently(async () => {
      const now = await this.read();
      const isUnchanged = JSON.stringify(now?.record) === JSON.stringify(before?.record);
      if (isUnchanged && performance.now() < until_ms) throw problem("not_final", 409, "the record has not changed");
      return now;
    });
  }

  private async terms(record?: Declaration): Promise<Terms> {
    const { ucr, amend, correct, version, carrier } = this.options;
    if (!amend && !correct) return { kind: LODGE, fields: { ...(await this.sides()), carrier } };
    if (!record) throw new TypeError(`lodge: ${ucr} is not lodged, or ${this.connection.participant} may not see it`);
    if (amend) return { kind: AMEND, fields: { reason: amend } };
    if (record.status !== "under_control") return { kind: CORRECT, fields: { version, reason: correct } };
    return { kind: CONTROL_RESULT, fields: { version, result: "corrected", note: correct } };
  }

  private async sides(): Promise<{ home: string; partner: string }> {
    const own = `v1/participants/${encodeURIComponent(this.connection.participant)}`;
    const home = (await this.http.json<{ record: { authority: string } }>(own)).record.authority;
    if (this.options.partner) return { home, partner: this.options.partner };
    const { authorities } = await this.http.json<{ authorities: Array<{ name: string }> }>("v1/status");
    const others = authorities.map(({ name }) => name).filter((name) => name !== home);
    if (others.length !== 1) throw new TypeError(`lodge: partner: expected one of ${others.join(", ")}, got none`);
    return { home, partner: others[0] };
  }

  private async seal({ kind, fields }: Terms): Promise<Sealed> {
    const { ucr: subject, attach = [] } = this.options;
    const { content } = withCanonicalIdentifiers(kind, { content: this.content }) as { content: Fields };
    const attachments: unknown[] = withHex(content.attachments ?? []);
    for (const { name, data } of attach) {
      const sending = { method: "POST", type: "application/octet-stream", body: data, query: { subject, name } };
      attachments.push({ hex: (await this.http.json<{ sha256: string }>("v1/seal/document", sending)).sha256 });
    }
    const open = { containers: [], ...withHex(content), ...(attachments.length > 0 && { attachments }) };
    const body = utf8(JSON.stringify({ kind, subject, payload: { ...fields, content: open } }));
    type Notes = Array<{ field?: string; message: string }>;
    type Answer = { problems: Notes; warnings: Notes; payload: { content: Fields } | null; opened: Fields };
    const answer = await this.http.json<Answer>("v1/seal/declaration", {
      method: "POST",
      type: "application/json",
      body,
    });
    const problems = answer.problems.map(({ field, message }) => (field ? `${field}: ${message}` : message));
    if (problems.length) throw problem("payload_refused", 422, problems.join("; "));
    const readable = answer.payload ? readableFields(answer.payload.content) : ["the content"];
    if (!answer.payload || readable.length)
      throw new UntrueAnswer(`nothing was signed, because the gateway has not sealed ${readable.join(", ")}`);
    for (const { message } of answer.warnings) console.warn(`comity: ${subject}: ${message}`);
    return { content: answer.payload.content, opened: answer.opened };
  }

  /** Return the recorded statement that this call repeats, if any. Throws if the call contradicts the record. */
  private async earlierStatement(
    terms: Terms,
    sealed: Sealed,
    found: Found,
    call: string,
  ): Promise<Uint8Array | undefined> {
    if (!found) return undefined;
    const { record, size } = found;
    const refusal = (text: string) => new TypeError(`lodge: ${record.ucr} ${text}`);
    if (terms.kind === LODGE && ENDED.includes(record.status))
      throw refusal(`was lodged, and is ${record.status}: to declare it anew, give a new ucr`);
    for (const event of await this.statementsWith(terms, size)) {
      const { statement } = await readStatement(fromBase64(event.statement));
      const isSame = this.signed.get(call) === statement.id || (await this.compare(statement, event, sealed));
      if (isSame === false) continue;
      if (terms.kind === LODGE) {
        const uncompared = "is already lodged; its sealed values or files could not be compared";
        if (!isSame) console.warn(`comity: ${record.ucr} ${uncompared}`);
        return statement.raw;
      }
      // A new version may change only a price, so one that cannot be compared is neither repeated nor dropped.
      const advice = "to request it anew, give another reason";
      if (!isSame)
        throw refusal(`has a version with this reason, whose sealed values or files cannot be compared: ${advice}`);
      if (![record.amendment?.statement, record.content_statement].includes(statement.id))
        throw refusal(`has had this version, which has since been refused or replaced: ${advice}`);
      return statement.raw;
    }
    if (terms.kind === LODGE) throw refusal("is already lodged, and differs: pass amend, or give a new ucr");
    return undefined;
  }

  /** Return the declaration's statements that have the same terms, the newest first. */
  private async statementsWith({ kind, fields }: Terms, size: number): Promise<Event[]> {
    // The end of a control changes the status, and with it the kind of a repeated correction.
    const kinds = this.options.correct ? [CORRECT, CONTROL_RESULT] : [kind];
    const essence = ({ partner, carrier, version, reason, note }: Fields) =>
      comparable(withHex({ partner, carrier, version, reason: reason ?? note }));
    const found: Event[] = [];
    for await (const event of this.http.events({ subject: this.options.ucr, kind: kinds.join(",") }, 0, size)) {
      const payload = payloadOf(event.statement);
      if (payload.content && essence(payload) === essence(fields)) found.unshift(event);
    }
    return found;
  }

  /** Return whether a recorded statement has this content, or undefined if that depends on what stays sealed. */
  private async compare({ id, sub }: Statement, event: Event, sealed: Sealed): Promise<boolean | undefined> {
    if (sub !== this.options.ucr) throw new UntrueAnswer(`expected a statement about ${this.options.ucr}, got ${sub}`);
    const signed = withHex(payloadOf(event.statement).content);
    if (comparable(signed, HASHES) !== comparable(sealed.content, HASHES)) return false;
    try {
      const { content } = await this.http.json<{ content: Fields }>(`${this.path}/content`, {
        query: { statement: id },
      });
      if (!this.options.attach?.length) return comparable(content) === comparable(sealed.opened);
      return comparable(content, ["attachments"]) === comparable(sealed.opened, ["attachments"]) ? undefined : false;
    } catch (error) {
      if (error instanceof ProblemError && CANNOT_OPEN.includes(error.code)) return undefined;
      throw error;
    }
  }
}

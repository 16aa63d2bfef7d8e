// A participant's connection to a gateway, in the shape of the Python one (api/client/sdk/connection.py).
//
// Guarantees: a call signs at most once, and a call that failed without a verdict is not signed again if it is
// repeated. Nothing is submitted before the gateway has accepted the token,
// and an error after the statement is recorded says so.
// Certificates, and the statements of results and events, have been verified against the trust file. Records and
// states are the gateway's word.

import { fromBase64, hex, sha256, payloadOf as signedPayload } from "../../console/core/bytes.js";
import { referenceOf, requestId } from "../../console/core/request-id.js";
import { ledgerSubject } from "../../console/core/signing.js";
import { parseCrossing } from "../../verify/checks.js";
import { parseCheckpoint, parseNote } from "../../verify/notes.js";
import {
  afterRecording,
  ClientError,
  classify,
  NotFound,
  ProblemError,
  problem,
  type Receipt,
  RejectedStatement,
  Unavailable,
  Unreachable,
  UntrueAnswer,
} from "./errors.js";
import { type Gateway, Http, type SetAside } from "./http.js";
import { hasShortPosts, type Post, withCanonicalIdentifiers, withPosts } from "./identifiers.js";
import {
  type Assessment,
  bytesOf,
  callOf,
  type Identity,
  identityOf,
  type Key,
  payloadOf,
  readStatement,
  type Statement,
} from "./identity.js";
import {
  type Assignment,
  leavesImportOpen,
  refuseAmbiguousImport,
  type Trial,
  trialBody,
  warnIfTrucksAreFreed,
} from "./imports.js";
import { type LodgedContent, Lodging, type LodgingOptions } from "./lodging.js";
import { checked, checkSubject, isSelected } from "./options.js";
import * as payloads from "./payloads.js";
import { warnIfMovementIsClosed } from "./readings.js";
import type * as records from "./records.js";
import { FollowedTrust } from "./trust.js";

type Abortable = payloads.Abortable;

export interface Options extends Abortable {
  /** The id under which the key is enrolled. */
  participant: string;
  key: Key;
  /** The contents of the trust file that your authority gave you. */
  trust: string | Uint8Array;
  /** Whose gateway it is, if not the trust file's authority. */
  authority?: string;
  /** How long a call may take, all its requests together. By default 60. */
  timeout_s?: number;
  /** How often to try a request that fails for the time being. By default, until the deadline. */
  attempts?: number;
  fetch?: typeof fetch;
  /** Called for each page or figure that may lack records. If it throws, so does the call. By default, it warns. */
  on_set_aside?: (records: SetAside) => unknown;
}

/** A statement that is final, and whose proof has been verified. That does not say that its news is good. */
export interface Result<T> {
  statement: Statement;
  index: number;
  /** Its tlog-proof, which anybody can verify offline together with `statement.raw`. */
  proof: Uint8Array;
  /** The gateway's word for the state in which it left its record, or null if the gateway does not know that. */
  state: string | null;
  /** The gateway's word for the later statements about the record, which `record` already shows. Usually none. */
  later: records.Event[];
  /** The record as the statement left it, unless there are `later` ones. Throws `NotFound` if you may not read it. */
  readonly record: T;
}

/** A crossing certificate that has been verified as authentic. */
export interface Certificate {
  raw: Uint8Array;
  /** Whether the crossing has ended, the file shows all of its records, and nothing in them is adverse. */
  in_order: boolean;
  /** Whether something adverse stands, such as a loss. If neither is true, `assessment.in_order` says why. */
  adverse: boolean;
  assessment: Assessment;
  summary: string;
}

export interface Movement extends records.Movement {
  /** The findings that no officer has answered yet. */
  open_findings: records.Finding[];
}

/** One record. It also has a method for each statement of its contract, which signs, sends, waits and verifies. */
export interface Handle<T, Offline> {
  subject: string;
  /** The same methods without a network. They return the signed statement, for the connection's `send`. */
  sign: Offline;
  /** Return the present record. */
  get(options?: Abortable): Promise<T>;
  /** Yield the record's statements so far, and then each new one. The connection's `events` says what is proven. */
  events(range?: { first?: number; until?: number } & Abortable): AsyncGenerator<records.Event>;
}

export interface MovementHandle
  extends Handle<Movement, payloads.MovementStatements<Statement>>,
    payloads.MovementStatements<Result<Movement>> {
  /** Fetch the crossing certificate, and verify it. Throws `UntrueAnswer` if it is not authentic. */
  certificate(options?: Abortable): Promise<Certificate>;
  /** Fetch it as a PDF, in `en`, `ru`, `kk` or `zh`. It is not verified: `verifyFile` checks its attached proof. */
  certificatePdf(options?: Abortable & { language?: string; second?: string; annex?: boolean }): Promise<Uint8Array>;
  /** What your certificate would say now. It is only the gateway's word. Compare its `in_order` with `"yes"`. */
  verdict(options?: Abortable): Promise<records.TripVerdict>;
  /** What the lanes of this gateway's authority tell the truck now. They are not signed or verified. */
  instructions(options?: Abortable): Promise<records.Instruction[]>;
}
export interface DeclarationHandle
  extends Handle<records.Declaration, payloads.DeclarationStatements<Statement>>,
    payloads.DeclarationStatements<Result<records.Declaration>> {}
export interface DocumentHandle
  extends Handle<records.OfficialDocument, payloads.DocumentStatements<Statement>>,
    payloads.DocumentStatements<Result<records.OfficialDocument>> {}
export interface ParticipantHandle
  extends Handle<records.Participant, payloads.ParticipantStatements<Statement>>,
    payloads.ParticipantStatements<Result<records.Participant>> {}
export interface TripHandle
  extends Handle<Untyped, payloads.TripStatements<Statement>>,
    payloads.TripStatements<Result<Untyped>> {}
export interface ProposalHandle
  extends Handle<Untyped, payloads.ProposalStatements<Statement>>,
    payloads.ProposalStatements<Result<Untyped>> {}

type Untyped = Record<string, unknown>;
type Days = Abortable & { first?: string; last?: string; post?: string; utc_offset_min?: number };
type Months = Abortable & { first?: string; last?: string; post?: string; transit?: boolean };

const [ENDED, VERDICT] = ["escort.ended", "escort.verdict"];
type TripFilter = Abortable & { mrn?: string; after?: string; until?: number };
const FINAL_WAIT_MS = 10_000;
const TOKEN_ADVICE =
  "nothing was sent: check that the trust file is of this gateway's authority, and that the participant is enrolled with this key";

const withOpenFindings = (record: records.Movement): Movement => ({
  ...record,
  open_findings: record.finding_details.filter(({ open }) => open),
});

/** Return a connection to the gateway at `url`. Nothing is sent yet, so this also works offline. */
export async function connect(url: string | URL, options: Options): Promise<Connection> {
  const {
    participant,
    key,
    trust,
    authority,
    timeout_s = 60,
    attempts = Infinity,
    signal,
  } = checked("connect", options);
  if (!/^https?:\/\//.test(`${url}`))
    throw new TypeError(`the address of a gateway begins with https:// or http://, got ${url}`);
  const identity = await identityOf(participant, key, trust, authority);
  // People copy the address from the console.
  const base = new URL(`${url}`.replace(/(?<=[^/])\/console(\/.*)?$/, "").replace(/\/?$/, "/"));
  const { token, correctClock } = identity;
  const gateway = {
    url: base,
    token,
    correctClock,
    attempts,
    timeout_ms: timeout_s * 1000,
    fetcher: options.fetch ?? fetch,
    onSetAside: options.on_set_aside,
    signal,
  };
  return new Connection(participant, identity, gateway, new FollowedTrust(bytesOf(trust)));
}

/** A gateway, a participant and a trust file. `connect` makes one. */
export class Connection {
  private readonly open = new Map<string, { statement: Statement; call: string; isRepeatable: boolean }>();
  private readonly receipts = new Map<string, Receipt>();
  private readonly lodged = new Map<string, string>();
  private lastIndex = -1;
  private isChecked = false;

  constructor(
    readonly participant: string,
    private readonly identity: Identity,
    private readonly gateway: Gateway,
    private readonly trust: FollowedTrust,
  ) {}

  private call(options: Abortable = {}): Http {
    return new Http(this.gateway, checked("call", options).signal);
  }

  private list<T>(path: string, member: string, { signal, ...query }: Abortable, idOf: (item: T) => string) {
    return this.call({ signal }).list(path, member, query, idOf);
  }

  movement(mrn: string): MovementHandle {
    return {
      ...this.handle<MovementHandle>("escort", mrn),
      certificate: async (options) => this.certificate(this.call(options), mrn),
      certificatePdf: async (options = {}) => {
        const { signal, ...query } = checked("certificatePdf", options);
        const path = `v1/movements/${encodeURIComponent(mrn)}/certificate`;
        const pdf = await this.call({ signal }).bytes(path, { query, accept: "application/pdf" });
        if (new TextDecoder().decode(pdf.subarray(0, 5)) !== "%PDF-") throw new UntrueAnswer("expected a PDF");
        return pdf;
      },
      verdict: async (options) => {
        type Answer = { verdicts: Record<string, records.TripVerdict | undefined> };
        const { verdicts } = await this.call(options).json<Answer>("v1/verdicts", { query: { mrn } });
        const verdict = verdicts[mrn];
        if (!verdict) throw problem("not_found", 404, `there is no movement ${mrn} that you may see`);
        return verdict;
      },
      instructions: async (options) => {
        const path = `v1/movements/${encodeURIComponent(mrn)}/instructions`;
        return (await this.call(options).json<{ instructions: records.Instruction[] }>(path)).instructions;
      },
    };
  }

  declaration(ucr: string): DeclarationHandle {
    return this.handle("declaration", ucr);
  }

  /**
   * Lodge a declaration, or with `amend` or `correct` replace its content. The gateway sees its parties and prices, and
   * seals them. Repeating a call is safe: it gets the first result, or throws a TypeError if the content differs.
   */
  async lodge(content: LodgedContent, options: LodgingOptions): Promise<Result<records.Declaration>> {
    checkSubject(checked("lodge", options).ucr);
    const http = this.call({ signal: options.signal });
    return new Lodging(this, this.identity, http, this.lodged, content, options).recordOnce();
  }

  /** The handle of an official document, such as `phytosanitary/KZ/2026-004711`. */
  document(id: string): DocumentHandle {
    return this.handle("document", id);
  }

  /** The handle of a participant's roles and keys. */
  enrolment(participant: string): ParticipantHandle {
    return this.handle("registry", participant);
  }

  trip(reference: string): TripHandle {
    const handle = this.handle<TripHandle>("trip", reference);
    const found = () => this.findRequest(this.participant, reference, {});
    const eventsOf = (subject: string) => this.handle<TripHandle>("trip", subject).events;
    return {
      ...handle,
      async *events(range) {
        yield* eventsOf(await found())(range);
      },
    };
  }

  /** The id of the request with this reference, or the one that a new request of this carrier would get. */
  private async findRequest(carrier: string, reference: string, options: Abortable): Promise<string> {
    const own = await requestId(carrier, reference);
    for (const subject of new Set([own, reference])) {
      try {
        return (await this.read<{ subject: string }>(this.call(options), "trip", subject)).record.subject;
      } catch (error) {
        if (!(error instanceof NotFound)) throw error;
      }
    }
    return own;
  }

  /** A statement's subject and payload, with its request's id in place of the carrier's reference. */
  private async withRequestId<P extends object>(
    kind: string,
    subject: string,
    payload: P,
    idOf: typeof requestId,
  ): Promise<[string, P]> {
    if (kind.startsWith("trip.")) return [await idOf(this.participant, subject), payload];
    const { request, carrier } = payload as { request?: unknown; carrier?: unknown };
    if (kind !== "escort.plan" || typeof request !== "string") return [subject, payload];
    return [subject, { ...payload, request: await idOf(String(carrier), request) }];
  }

  proposal(id: string): ProposalHandle {
    return this.handle("governance", id);
  }

  private handle<H>(contract: keyof typeof payloads.KINDS, subject: string): H {
    checkSubject(subject);
    const methods = (act: (kind: string, given: object, options: Abortable) => unknown) =>
      Object.fromEntries(
        Object.entries(payloads.KINDS[contract]).map(([name, kind]) => [
          name,
          (given = {}, options = {}) => act(kind, given, options),
        ]),
      );
    return {
      ...methods((kind, given, options) => this.submit(kind, subject, given, options)),
      subject,
      sign: methods(async (kind, given) => {
        if (leavesImportOpen(kind, given)) refuseAmbiguousImport(subject, given);
        const payload = withCanonicalIdentifiers(kind, await payloadOf(given));
        return this.identity.sign(kind, ...(await this.withRequestId(kind, subject, payload, requestId)));
      }),
      get: async (options = {}) => (await this.read(this.call(options), contract, subject)).record,
      events: (range = {}) =>
        this.events({ ...checked("a record's events", range), subject, kinds: [`${contract}.*`] }),
    } as H;
  }

  /** The statements whose calls failed without a verdict. Before the program ends, save them for `send`. */
  get unconfirmed(): Statement[] {
    return [...this.open.values()].map(({ statement }) => statement);
  }

  /** Sign and send a statement of any kind. The methods of the handles do this, with typed arguments. */
  async submit<T = Untyped>(
    kind: string,
    subject: string,
    given: object = {},
    options: Abortable = {},
  ): Promise<Result<T>> {
    let payload = withCanonicalIdentifiers(kind, await payloadOf(given));
    if (hasShortPosts(kind, payload)) {
      const { posts } = await this.call(options).json<{ posts: Post[] }>("v1/corridor");
      payload = withPosts(kind, payload, posts);
    }
    [subject, payload] = await this.withRequestId(kind, subject, payload, (carrier, reference) =>
      this.findRequest(carrier, reference, options),
    );
    const { photo } = given as { photo?: Uint8Array };
    const [call, { signal }] = [callOf(kind, subject, payload), checked("call", options)];
    const earlier = [...this.open.values()].find((each) => each.isRepeatable && each.call === call);
    if (earlier) earlier.isRepeatable = false; // an equal call beside this one is a second event
    const statement = earlier?.statement ?? (await this.identity.sign(kind, subject, payload));
    if (kind === "escort.read") {
      const result = await this.send<T>(statement, { signal, photo });
      if (result.record) warnIfMovementIsClosed(payload, result.record as unknown as records.Movement);
      return result;
    }
    if (kind !== "declaration.assign_import") return this.send<T>(statement, { signal, photo });
    const assignment = { ...given, ...payload } as Assignment;
    const isOpen = leavesImportOpen(kind, assignment);
    const trying = this.trial(trialBody(kind, subject, payload), options);
    // A trial that only serves a warning must not keep the statement from being sent.
    const trial = await (isOpen ? trying : trying.catch((): Trial => ({})));
    if (isOpen) refuseAmbiguousImport(subject, assignment, trial);
    const result = await this.send<T>(statement, { signal });
    if (!("frees" in payload)) warnIfTrucksAreFreed(subject, assignment, trial);
    return result;
  }

  private async trial(body: Uint8Array, options: Abortable): Promise<Trial> {
    return this.call(options)
      .json<{ results: [Trial] }>("v1/trials", { method: "POST", type: "application/json", body })
      .then(({ results: [trial] }) => trial);
  }

  /** Send a signed statement and the photo that it names, wait until it is final, and verify its proof. */
  async send<T = Untyped>(
    signed: Statement | Uint8Array,
    options: Abortable & { photo?: Uint8Array } = {},
  ): Promise<Result<T>> {
    const { photo, signal } = checked("send", options);
    const http = this.call({ signal });
    const raw = signed instanceof Uint8Array ? signed : signed?.raw;
    const expected = "send: expected a signed statement or its bytes";
    if (!(raw instanceof Uint8Array)) throw new TypeError(expected);
    const { statement, payload } = await readStatement(raw).catch((cause) => {
      throw new TypeError(`${expected}: ${cause.message}`, { cause });
    });
    const [named, hash] = [payload.get("photo_sha256"), photo && hex(await sha256(new Uint8Array(photo)))];
    if (photo && (!(named instanceof Uint8Array) || hex(named) !== hash))
      throw new TypeError("photo: expected the file that the statement names");
    const call = callOf(statement.kind, statement.sub, payload);
    const forget = () => {
      this.receipts.delete(statement.id);
      this.open.delete(statement.id);
    };
    const isRepeated = this.open.has(statement.id);
    const older = isRepeated ? [] : [...this.open.values()].filter((each) => each.statement.sub === statement.sub);
    // Of the readings A, B and A, the third is new: taking it for the first would leave B as the latest.
    const supersede = () => {
      for (const each of older) each.isRepeatable = false;
    };
    let isSent = isRepeated;
    try {
      await this.check(http);
      if (photo) {
        const sending = { method: "PUT", type: "image/jpeg", body: photo } as const;
        const stored = await http.json<{ sha256?: string } | null>(`v1/attachments/${hash}`, sending);
        // A captive portal answers with status 200 too.
        if (stored?.sha256 !== hash) throw new UntrueAnswer(`expected the receipt of photo ${hash}`);
      }
      isSent = true;
      const result = await this.confirm<T>(http, statement);
      supersede();
      forget();
      return result;
    } catch (error) {
      const receipt = this.receipts.get(statement.id);
      if (!receipt && classify(error) !== "try again") {
        forget();
        throw error instanceof RejectedStatement ? await this.advised(http, error) : error;
      }
      const isOpen = isSent || error instanceof Unreachable || error instanceof Unavailable;
      if (receipt) supersede();
      // The caller knows that a statement with a receipt is recorded, so an equal call is a second event.
      if (isOpen) this.open.set(statement.id, { statement, call, isRepeatable: !receipt });
      throw receipt ? afterRecording(error, receipt) : error;
    }
  }

  /** Do once what confirming a statement will need: use a token, and verify a proof. Submitting needs neither. */
  private async check(http: Http): Promise<void> {
    if (this.isChecked) return;
    try {
      const proof = await http.bytes(`v1/participants/${encodeURIComponent(this.participant)}/status-proof`);
      await http.patiently(() => this.trust.verified(http, "status-proof", proof));
    } catch (error) {
      if (error instanceof ProblemError && error.status === 401) error.message += `; ${TOKEN_ADVICE}`;
      // Only a caller whose token was accepted is told that there is no proof, as before a ledger's first block.
      if (!(error instanceof ProblemError && ["not_found", "state_not_final"].includes(error.code))) throw error;
    }
    this.isChecked = true;
  }

  /** Add what the outcome means and what to do. The rejection stands even if that cannot be fetched. */
  private async advised(http: Http, error: RejectedStatement): Promise<RejectedStatement> {
    const path = `v1/outcomes/${Number(error.document.outcome_code)}`;
    const advice = await http.json<{ means: string; do: string }>(path, { attempts: 1 }).catch(() => null);
    if (advice) error.message += `. ${advice.means} ${advice.do}`;
    return error;
  }

  private async confirm<T>(http: Http, statement: Statement): Promise<Result<T>> {
    const timeout_ms = Math.max(1, Math.floor(Math.min(http.left_ms / 2, FINAL_WAIT_MS)));
    const sending = {
      method: "POST",
      type: "application/cose",
      body: statement.raw,
      query: { wait: "final", timeout_ms },
    };
    const receipt = await http.json<Receipt>("v1/statements", sending);
    if (receipt?.id !== statement.id) throw new UntrueAnswer(`expected the receipt of statement ${statement.id}`);
    this.receipts.set(statement.id, receipt);
    const { proof, index } = await this.prove(http, statement);
    const [contract] = statement.kind.split(".");
    const found = await this.read<T>(http, contract, statement.sub).catch((error) => {
      if (error instanceof NotFound) return null; // some may report on a record without being allowed to read it
      throw error;
    });
    // The ledger keeps only the latest record, so find out whether anything has come between.
    const events: records.Event[] = [];
    const about = { subject: statement.sub, kind: `${contract}.*` };
    for await (const event of http.events(about, index, found?.size ?? index)) events.push(event);
    const state = events.find((each) => each.index === index)?.state ?? null;
    const result = { statement, index, proof, state, later: events.filter((each) => each.index > index) };
    if (found) return { ...result, record: found.record };
    const get = () => {
      throw afterRecording(problem("not_found", 404, `${statement.iss} may not read ${statement.sub}`), receipt);
    };
    return Object.defineProperty(result, "record", { get }) as Result<T>;
  }

  private async prove(http: Http, { id, raw }: Statement) {
    const proof = await http.patiently(async () => {
      const fetched = await http.bytes(`v1/statements/${id}/proof`);
      await this.trust.verified(http, "tlog-proof", fetched, raw);
      return fetched;
    });
    const index = Number(new TextDecoder().decode(proof).match(/^index (\d+)$/m)?.[1]);
    this.lastIndex = Math.max(this.lastIndex, index);
    return { proof, index };
  }

  /** Fetch something until it is of a log that has all that this connection has seen to be final. */
  private fresh<T extends { size: number }>(http: Http, load: () => Promise<T>): Promise<T> {
    const needed = this.lastIndex + 1;
    return http.patiently(async () => {
      const found = await load();
      if (found.size >= needed) return found;
      throw problem("not_final", 409, `the gateway is behind: expected ${needed} entries, got ${found.size}`);
    });
  }

  private async read<T>(http: Http, contract: string, subject: string): Promise<{ record: T; size: number }> {
    const path = `v1/records/${contract}/${encodeURIComponent(subject)}`;
    const { key, size, record } = await this.fresh(http, () =>
      http.json<{ key: string; size: number; record: T }>(path),
    );
    const isFound = contract === "trip" && referenceOf(key.slice("trip/".length)) === subject;
    if (key !== `${contract}/${subject}` && !isFound)
      throw new UntrueAnswer(`record: expected ${contract}/${subject}, got ${key}`);
    return { size, record: contract === "escort" ? (withOpenFindings(record as records.Movement) as T) : record };
  }

  private async certificate(http: Http, mrn: string): Promise<Certificate> {
    const { raw, assessment, summary, size } = await this.fresh(http, async () => {
      const raw = await http.bytes(`v1/movements/${encodeURIComponent(mrn)}/certificate`);
      const found = await this.trust.verified(http, "crossing", raw);
      const { mrn: got, note } = await parseCrossing(raw);
      if (got !== mrn) throw new UntrueAnswer(`certificate: expected movement ${mrn}, got ${got}`);
      return { ...found, raw, size: Number(parseCheckpoint(parseNote(note).text).size) };
    });
    this.lastIndex = Math.max(this.lastIndex, size - 1);
    return { raw, assessment, summary, in_order: assessment.in_order === "yes", adverse: assessment.in_order === "no" };
  }

  /**
   * Yield the final statements that you may see, from the index `first` on, and verify the proof of each. `kinds` are
   * such as `escort.incident` or `escort.*`. It reconnects by itself, and ends only before the index `until`.
   *
   * The proof covers `index`, `id`, `kind`, `iss`, `sub`, `payload` and `statement`. It does not cover `state`,
   * `states`, `version`, `height`, `block_time_ms` or `iat_s`. These, and that no event was left out, are the
   * gateway's word.
   */
  async *events(
    filter: Abortable & { subject?: string; kinds?: string[]; first?: number; until?: number } = {},
  ): AsyncGenerator<records.Event> {
    const { kinds, first = 0, until, signal } = checked("events", filter);
    if (kinds?.includes(ENDED) || kinds?.includes(VERDICT)) {
      throw new TypeError(`events: ${ENDED} and ${VERDICT} are no statements: use endings() or verdictEvents()`);
    }
    const subject = filter.subject && ledgerSubject("equipment", filter.subject); // only a plate can be other than ASCII
    const http = new Http(this.gateway, signal, Infinity);
    for await (const event of http.events({ subject, kind: kinds?.join(",") || undefined }, first, until)) {
      const { statement } = await readStatement(fromBase64(event.statement)).catch((cause) => {
        throw new UntrueAnswer(`event ${event.index} is not a statement: ${cause.message}`, { cause });
      });
      const { id, kind, iss, sub } = statement;
      if (kinds && !isSelected(kind, kinds))
        throw new UntrueAnswer(`event ${event.index}: expected a kind among ${kinds.join(", ")}, got ${kind}`);
      if ((await this.prove(http, statement)).index !== event.index || (subject && sub !== subject)) {
        throw new UntrueAnswer(`event ${event.index}: its statement has another index or subject`);
      }
      // What was signed is taken from the proven bytes, not from the gateway's copy.
      yield { ...event, id, kind, iss, sub, payload: signedPayload(event.statement) };
    }
  }

  /**
   * Yield each ending of your trips once, or those of one `mrn`: first the earlier ones, then each new one. To resume in
   * a later run, pass the `id` of the last one as `after`. It is the gateway's word, and the trip's certificate proves it.
   */
  async *endings(filter: TripFilter = {}): AsyncGenerator<records.Ending> {
    yield* this.tripEvents<records.Ending>(ENDED, checked("endings", filter));
  }

  /**
   * Yield a trip's present verdict when it ends, and whenever that verdict may have changed since. A verdict may repeat,
   * but a trip's last event has its true one. It resumes as `endings` does, and is the gateway's word.
   */
  async *verdictEvents(filter: TripFilter = {}): AsyncGenerator<records.VerdictEvent> {
    yield* this.tripEvents<records.VerdictEvent>(VERDICT, checked("verdictEvents", filter));
  }

  private async *tripEvents<T extends { index: number; mrn: string }>(
    kind: string,
    { mrn, after, until, signal }: TripFilter,
  ): AsyncGenerator<T> {
    const parts = after?.match(/^(\d+)-([0-9A-Z]{18})$/);
    if (parts === null) throw new TypeError(`after: expected the id of an earlier event, got ${after}`);
    let last = { index: Number(parts?.[1] ?? 0), mrn: parts?.[2] ?? "" };
    const http = new Http(this.gateway, signal, Infinity);
    for await (const event of http.events<T>({ subject: mrn, kind }, last.index, until, kind.replace("escort.", ""))) {
      if (mrn && event.mrn !== mrn) throw new UntrueAnswer(`event: expected movement ${mrn}, got ${event.mrn}`);
      if (event.index === last.index && event.mrn <= last.mrn) continue;
      last = { index: event.index, mrn: event.mrn };
      yield event;
    }
  }

  /**
   * Iterate over the movements that you may see, by MRN. All lists and figures are only the gateway's word.
   *
   * `vehicle` is a whole plate, as it is written on the truck. `first` and `last` are the days (`YYYY-MM-DD`) on which
   * the trips were planned. With these, a carrier gets its newest trip first.
   */
  async *movements(
    filter: Days & { state?: Movement["state"]; carrier?: string; under_way?: true; vehicle?: string } = {},
  ): AsyncGenerator<Movement> {
    const { first, last, ...others } = checked("movements", filter);
    const query = { ...others, from: first, to: last };
    const listed = this.list<records.Movement>("v1/movements", "movements", query, ({ mrn }) => mrn);
    for await (const each of listed) yield withOpenFindings(each);
  }

  /**
   * Iterate over short rows of your movements, newest first, each with the `verdict` of your own certificate.
   *
   * `ucr` selects the trucks of one declaration. The other filters are those of `movements`.
   */
  async *trips(filter: Days & { vehicle?: string; ucr?: string } = {}): AsyncGenerator<records.Trip> {
    const { first, last, ...others } = checked("trips", filter);
    const query = { ...others, from: first, to: last };
    for await (const trip of this.list<records.Trip>("v1/trips", "trips", query, ({ mrn }) => mrn)) {
      // Such a list would not be filtered by `ucr` either.
      if (!trip.verdict) throw new ClientError("trips: expected a verdict in each row, got none");
      yield trip;
    }
  }

  declarations(
    filter: Abortable & {
      status?: records.Declaration["status"];
      recognition?: records.Recognition["state"];
      declarant?: string;
      home?: string;
    } = {},
  ) {
    return this.list<records.Declaration>(
      "v1/declarations",
      "declarations",
      checked("declarations", filter),
      ({ ucr }) => ucr,
    );
  }

  async *documents(
    filter: Abortable & { status?: records.OfficialDocument["status"]; kind?: string } = {},
  ): AsyncGenerator<records.OfficialDocument> {
    type Listed = { key: string; record: records.OfficialDocument };
    const { status, kind, signal } = checked("documents", filter);
    const query = { state: status, category: kind, signal };
    for await (const each of this.list<Listed>("v1/records/document", "records", query, ({ key }) => key))
      yield each.record;
  }

  participants(filter: Abortable & { role?: string } = {}) {
    return this.list<records.Participant>(
      "v1/participants",
      "participants",
      checked("participants", filter),
      ({ id }) => id,
    );
  }

  /** Iterate over the records that mention a plate, container, seal, number or participant, newest first. */
  find(identifier: string, options: Abortable = {}) {
    checked("find", { identifier });
    const query = { ...checked("call", options), q: identifier };
    return this.list<records.FoundRecord>("v1/lookup", "found", query, ({ key }) => key);
  }

  /** Iterate over the records that wait for you, in the order in which to serve them. */
  work(filter: Abortable & { contract?: string } = {}) {
    return this.list<records.Work>("v1/work", "work", checked("work", filter), ({ key }) => key);
  }

  private figures<T>(name: string, { first, last, signal, ...others }: Days | Months): Promise<T> {
    return this.call({ signal }).json(`v1/statistics/${name}`, { query: { ...others, from: first, to: last } });
  }

  /** The trucks and tonnes of each day (`YYYY-MM-DD`), by default today's. All figures are for customs and auditors. */
  async traffic(days: Days = {}): Promise<records.TrafficDocument> {
    return this.figures("traffic", checked("traffic", days));
  }

  async dwellTimes(days: Days = {}): Promise<records.DwellTimes> {
    return this.figures("dwell", checked("dwellTimes", days));
  }

  /** The trade by tariff heading, in the months (`YYYY-MM`) from `first` to `last`. */
  async trade(months: Months = {}): Promise<records.TradeStatistics> {
    return this.figures("trade", checked("trade", months));
  }

  async mirror(months: Months = {}): Promise<records.MirrorDocument> {
    return this.figures("mirror", checked("mirror", months));
  }
}

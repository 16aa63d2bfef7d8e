// Requests to one gateway, with tokens, retries and paging. Every request that is repeated is safe to repeat.

import { ClientError, errorOf, ProblemError, problem, Unavailable, Unreachable, UntrueAnswer } from "./errors.js";
import type { Event } from "./records.js";

export type Query = Record<string, string | number | boolean | undefined>;

interface Sending {
  method?: string;
  body?: Uint8Array;
  type?: string;
  query?: Query;
  attempts?: number;
}

// The gateway sends a comment every 15 seconds.
const STREAM_SILENCE_MS = 60_000;
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 10_000;
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
const MAX_EVENT_CHARS = 256 * 1024;

export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export class Http {
  constructor(
    private readonly url: URL,
    private readonly token: () => Promise<string>,
    private readonly attempts: number,
    private readonly timeout_ms: number,
    private readonly fetcher: typeof fetch,
  ) {}

  private async open(path: string, { method, body, type, query = {} }: Sending, signal: AbortSignal) {
    const url = new URL(path, this.url);
    for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, `${value}`);
    const headers = { authorization: `Bearer ${await this.token()}`, ...(type && { "content-type": type }) };
    const { fetcher } = this; // a browser's `fetch` refuses to be called as a method
    const response = await fetcher(url, { method, headers, body: body as BodyInit, signal, credentials: "omit" });
    if (response.ok) return response;
    const retry_after_ms = 1000 * Number(response.headers.get("retry-after")) || 0;
    throw errorOf({ retry_after_ms, ...(await response.json().catch(() => null)), status: response.status });
  }

  /** Wait before the next attempt, or throw if the failure is permanent or has come too often. */
  private async pause(error: unknown, failures: number, attempts = this.attempts): Promise<void> {
    if (error instanceof ClientError && !(error instanceof Unavailable)) throw error;
    if (failures >= attempts) {
      throw error instanceof Unavailable ? error : new Unreachable(`no answer from ${this.url}`, { cause: error });
    }
    const asked_ms = error instanceof Unavailable ? (error.document.retry_after_ms ?? 0) : 0;
    const backoff_ms = Math.random() * FIRST_PAUSE_MS * 2 ** (failures - 1);
    await sleep(Math.min(asked_ms + backoff_ms, LONGEST_PAUSE_MS));
  }

  async bytes(path: string, sending: Sending = {}): Promise<Uint8Array> {
    for (let failures = 1; ; failures++) {
      try {
        const parts: BlobPart[] = [];
        let size = 0;
        for await (const part of partsOf(await this.open(path, sending, AbortSignal.timeout(this.timeout_ms)))) {
          size += part.length;
          if (size > MAX_ANSWER_BYTES) throw new UntrueAnswer(`answer is larger than ${MAX_ANSWER_BYTES} bytes`);
          parts.push(part);
        }
        return new Uint8Array(await new Blob(parts).arrayBuffer());
      } catch (error) {
        await this.pause(error, failures, sending.attempts);
      }
    }
  }

  async json<T>(path: string, sending: Sending = {}): Promise<T> {
    return parsed(new TextDecoder().decode(await this.bytes(path, sending)));
  }

  /** Yield each item of a list once. A cursor is lost when its gateway restarts; the list then begins again. */
  async *list<T>(path: string, member: string, query: Query, idOf: (item: T) => string): AsyncGenerator<T> {
    const seen = new Set<string>();
    let cursor: string | undefined;
    for (let restarts = 0; ; ) {
      let page: { next: string | null } & Record<string, T[]>;
      try {
        page = await this.json(path, { query: { ...query, cursor } });
      } catch (error) {
        if (!(error instanceof ProblemError && error.code === "bad_cursor") || ++restarts > this.attempts) throw error;
        cursor = undefined;
        continue;
      }
      for (const item of page[member]) {
        if (seen.has(idOf(item))) continue;
        seen.add(idOf(item));
        restarts = 0;
        yield item;
      }
      if (!page.next) return;
      cursor = page.next;
    }
  }

  /** Yield the events from the index `first` to before `until`, each once, across broken connections. */
  async *events(query: Query, first: number, until = Infinity, deadline_ms = Infinity): AsyncGenerator<Event> {
    for (let next = first, failures = 0; next < until; ) {
      const reading = new AbortController();
      const within = <T>(work: Promise<T>) => {
        const silence = setTimeout(() => reading.abort(), STREAM_SILENCE_MS);
        return work.finally(() => clearTimeout(silence));
      };
      try {
        const response = await within(this.open("v1/events", { query: { ...query, from: next } }, reading.signal));
        for await (const { id, event, data } of serverSentEvents(partsOf(response, within))) {
          if (event === "problem") throw errorOf(parsed(data));
          const found = event === "statement" ? parsed<Event>(data) : null;
          if (found && found.index >= next && found.index < until) yield found;
          const reached = found?.index ?? (id ? Number(id) : -1);
          if (reached >= 0) [next, failures] = [Math.max(next, reached + 1), 0];
          if (next >= until) return;
          if (!found && reached < 0 && Date.now() > deadline_ms)
            throw problem("not_final", 409, `entry ${next} is not final`);
        }
        throw new Error("the event stream ended");
      } catch (error) {
        await this.pause(error, ++failures);
      } finally {
        reading.abort();
      }
    }
  }
}

function parsed<T>(text: string): T {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new UntrueAnswer("the answer is not JSON: is this the address of a gateway?", { cause });
  }
}

async function* partsOf({ body }: Response, guard = <T>(work: Promise<T>) => work) {
  const reader = body?.getReader();
  while (reader) {
    const { done, value } = await guard(reader.read());
    if (done) return;
    yield value;
  }
}

/** Parse the WHATWG format as far as the gateway uses it: one line for each field. */
async function* serverSentEvents(parts: AsyncIterable<Uint8Array>) {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const part of parts) {
    const blocks = (rest + decoder.decode(part, { stream: true })).split("\n\n");
    rest = blocks.pop() ?? "";
    if (rest.length > MAX_EVENT_CHARS) throw new UntrueAnswer("an event of the event stream is too long");
    for (const block of blocks) {
      const field = (name: string) => block.match(new RegExp(`^${name}: (.*)$`, "m"))?.[1] ?? "";
      yield { id: field("id"), event: field("event"), data: field("data") };
    }
  }
}

// The options of every method. The compiler checks only object literals, and nothing in a JavaScript program, so a
// misspelt filter would otherwise be ignored and give a plausible, wrong result.

const TYPES = {
  text: (value: unknown) => typeof value === "string",
  "a number": Number.isFinite,
  "true or false": (value: unknown) => typeof value === "boolean",
  true: (value: unknown) => value === true,
  "an array": Array.isArray,
  "a value": (value: unknown) => value !== null, // its user checks it
};

const RANGE = { first: "a number", until: "a number" } as const;
const PERIOD = { first: "text", last: "text", post: "text" } as const;
const DAYS = { ...PERIOD, utc_offset_min: "a number" } as const;
const MONTHS = { ...PERIOD, transit: "true or false" } as const;

const OPTIONS = {
  connect: {
    participant: "text",
    key: "a value",
    trust: "a value",
    authority: "text",
    timeout_s: "a number",
    attempts: "a number",
    fetch: "a value",
  },
  verifyFile: { trust: "a value", statement: "a value" },
  send: { photo: "a value" },
  events: { subject: "text", kinds: "an array", ...RANGE },
  "a record's events": RANGE,
  movements: { state: "text", carrier: "text", post: "text", under_way: "true" },
  declarations: { status: "text", recognition: "text", declarant: "text", home: "text" },
  documents: { status: "text", kind: "text" },
  participants: { role: "text" },
  work: { contract: "text" },
  traffic: DAYS,
  dwellTimes: DAYS,
  trade: MONTHS,
  mirror: MONTHS,
} satisfies Record<string, Record<string, keyof typeof TYPES>>;

/** Return the options of a call. Throws a TypeError for a name or a type that the method does not take. */
export function checked<T extends object>(method: keyof typeof OPTIONS, given: T): T {
  const types = new Map<string, keyof typeof TYPES>(Object.entries(OPTIONS[method]));
  const refusal = (got: unknown) =>
    new TypeError(`${method}: expected the options ${[...types.keys()].join(", ")}, got ${got}`);
  if (Object.prototype.toString.call(given) !== "[object Object]") throw refusal(given);
  for (const [name, value] of Object.entries(given)) {
    const type = types.get(name);
    if (!type) throw refusal(name);
    if (value !== undefined && !TYPES[type](value))
      throw new TypeError(
        `${method}: ${name}: expected ${type}, got ${JSON.stringify(value)}: correct it, or leave it out`,
      );
  }
  return given;
}

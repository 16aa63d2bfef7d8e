// Unfinished forms. Each belongs to one person, and may contain personal data. So it is stored encrypted, under a key
// that the person's PIN or passkey unlocks. Only its name, such as `escort.note/MRN`, is readable.

import { randomBytes, utf8 } from "./bytes.js";
import { session } from "./session.js";
import { read, readKeys, remove, write } from "./store.js";
import { CIPHER } from "./vault.js";

/** @typedef {{ iv: Uint8Array<ArrayBuffer>, ciphertext: ArrayBuffer | Blob }} Encrypted */

// Marks, in a draft's JSON, the values that JSON does not have.
const TAG = "#type";

let unstoredChanges = 0;
/** All changes are applied in order, and a read waits for them. */
let lastChange = Promise.resolve(true);

// A slow disk lags behind the typing, and the browser drops the writes that still wait when the page closes.
addEventListener("beforeunload", (event) => {
  if (unstoredChanges === 0) return;
  event.preventDefault();
  event.returnValue = "unsaved"; // Chromium before version 119 asks only if this is set.
});

/**
 * A failed write, such as of a photo on a removed memory card, blocks neither later changes nor signing.
 * @param {() => Promise<unknown>} change
 */
function enqueue(change) {
  unstoredChanges += 1;
  lastChange = lastChange
    .then(change)
    .then(
      () => true,
      () => false,
    )
    .finally(() => {
      unstoredChanges -= 1;
    });
  return lastChange;
}

/** @type {(key: CryptoKey, plain: Blob | Uint8Array<ArrayBuffer>) => Promise<Encrypted>} */
async function encrypt(key, plain) {
  const iv = randomBytes(12);
  const ciphertext = await crypto.subtle.encrypt({ ...CIPHER, iv }, key, await new Response(plain).arrayBuffer());
  // The browser stores a blob without copying it in this thread.
  return { iv, ciphertext: plain instanceof Blob ? new Blob([ciphertext]) : ciphertext };
}

/** @type {(key: CryptoKey, part: Encrypted) => Promise<ArrayBuffer>} */
const decrypt = async (key, { iv, ciphertext }) =>
  crypto.subtle.decrypt({ ...CIPHER, iv }, key, await new Response(ciphertext).arrayBuffer());

/**
 * @param {CryptoKey} key
 * @param {object} values
 * @param {WeakMap<WeakKey, Promise<Encrypted>>} known a file is encrypted once, and not for each keystroke
 */
async function encryptDraft(key, values, known) {
  /** @type {(Promise<Encrypted> | undefined)[]} */
  const parts = [];
  const json = JSON.stringify(values, function (_, value) {
    if (typeof value === "bigint") return { [TAG]: "bigint", text: String(value) };
    if (value === undefined && Array.isArray(this)) return { [TAG]: "undefined" };
    if (!(value instanceof Blob || value instanceof Uint8Array)) return value;
    if (!known.has(value)) known.set(value, encrypt(key, /** @type {Blob} */ (value)));
    const { name, type } = /** @type {File} */ (value);
    if (!parts.includes(known.get(value))) parts.push(known.get(value));
    return { [TAG]: value instanceof Blob ? "file" : "bytes", at: parts.indexOf(known.get(value)), name, type };
  });
  return { "#encrypted": await Promise.all([encrypt(key, utf8(json)), ...parts]) };
}

/** @type {(key: CryptoKey, stored: Encrypted[]) => Promise<any>} */
async function decryptDraft(key, stored) {
  const [json, ...parts] = await Promise.all(stored.map((part) => decrypt(key, part)));
  // Two values that were the same file stay the same object.
  /** @type {Map<number, File>} */
  const files = new Map();
  /** @type {(value: any) => any} */
  const revive = (value) => {
    if (Array.isArray(value)) return value.map(revive);
    if (!value || typeof value !== "object") return value;
    const { [TAG]: tag, at, name = "", type, text } = value;
    if (tag === "file" && !files.has(at)) files.set(at, new File([parts[at]], name, { type }));
    if (tag) return tag === "bigint" ? BigInt(text) : tag === "bytes" ? new Uint8Array(parts[at]) : files.get(at);
    return Object.fromEntries(Object.entries(value).map(([member, each]) => [member, revive(each)]));
  };
  return revive(JSON.parse(new TextDecoder().decode(json)));
}

/**
 * Open the signed-in person's draft. At a locked desk, it can be neither read nor written.
 * @param {string} name `kind/subject`, which a part of the record may follow
 */
export function openDraft(name) {
  const id = `${session.value.person?.id}|${name}`;
  const key = /** @type {CryptoKey} */ (session.value.draftKey);
  const known = new WeakMap();
  let last = lastChange;
  return {
    read: () =>
      lastChange
        .then(() => read("drafts", id))
        .then((stored) => (stored?.["#encrypted"] ? decryptDraft(key, stored["#encrypted"]) : stored))
        .catch(() => undefined),
    /**
     * Resolves to true if the draft is on disk and no later change is waiting.
     * @param {object} values
     */
    async write(values) {
      const writing = enqueue(async () => write("drafts", id, await encryptDraft(key, values, known)));
      last = writing;
      return (await writing) && writing === last;
    },
    remove() {
      last = enqueue(() => remove("drafts", id));
      return last;
    },
  };
}

/** @type {(owner: string, key: CryptoKey) => Promise<void>} */
async function encryptOlderDrafts(owner, key) {
  for (const id of (await readKeys("drafts")).filter((each) => each.startsWith(`${owner}|`))) {
    if ((await read("drafts", id))?.["#encrypted"]) continue;
    // It is read again in its turn, because a form may have replaced it meanwhile.
    await enqueue(async () => {
      const stored = await read("drafts", id);
      if (stored && !stored["#encrypted"]) await write("drafts", id, await encryptDraft(key, stored, new WeakMap()));
    });
  }
}

// Release 0.14.0 and earlier ones stored drafts in the clear.
/** @type {CryptoKey | undefined} */
let unlockedKey;
/** @param {import("./session.js").Session} state */
function followSession({ person, draftKey }) {
  if (person && draftKey && draftKey !== unlockedKey) encryptOlderDrafts(person.id, draftKey);
  unlockedKey = draftKey;
}
session.subscribe(followSession);
followSession(session.value);

/**
 * Delete everybody's drafts about these subjects.
 * @param {string[]} subjects
 */
export async function removeDraftsAbout(subjects) {
  await lastChange;
  for (const key of await readKeys("drafts")) {
    const about = key.slice(key.indexOf("/", key.indexOf("|")) + 1);
    if (subjects.some((subject) => `${about}/`.startsWith(`${subject}/`))) await remove("drafts", key);
  }
}

// Browser storage for the user's key, signed statements that are not yet final, and drafts.

const NAME = "comity";
const STORES = ["keys", "outbox", "drafts"];

let opened = null;

function open() {
  opened ??= new Promise((resolve, reject) => {
    const asked = indexedDB.open(NAME, 1);
    asked.onupgradeneeded = () => STORES.forEach((name) => asked.result.createObjectStore(name));
    asked.onsuccess = () => resolve(asked.result);
    asked.onerror = () => reject(asked.error);
  });
  return opened;
}

async function run(name, mode, ask) {
  const database = await open();
  return new Promise((resolve, reject) => {
    // Strict durability: the transaction completes only once the data is on disk.
    const transaction = database.transaction(name, mode, { durability: "strict" });
    const asked = ask(transaction.objectStore(name));
    transaction.oncomplete = () => resolve(asked.result);
    transaction.onabort = transaction.onerror = () => reject(transaction.error);
  });
}

export const read = (name, key) => run(name, "readonly", (store) => store.get(key));
export const readAll = (name) => run(name, "readonly", (store) => store.getAll());
export const keep = (name, key, value) => run(name, "readwrite", (store) => store.put(value, key));
export const drop = (name, key) => run(name, "readwrite", (store) => store.delete(key));

// Persist a form's draft, applying changes in order. A failed write (such as a photo on a removed
// memory card) calls `failed()` and blocks neither later changes nor signing. Each call resolves
// when its change is done; `keep` resolves to true if the draft is on disk and no other change is
// queued.
export function draftOf(key, failed) {
  let last = Promise.resolve();
  const then = (change) => (last = last.then(change).catch(failed));
  const keepNewest = async (values) => {
    const mine = then(() => keep("drafts", key, values).then(() => true));
    return (await mine) === true && mine === last;
  };
  return { keep: keepNewest, drop: () => then(() => drop("drafts", key)) };
}

// Drafts may contain personal data, so they are deleted with their author's key and with their
// subject.
export const dropDrafts = () => run("drafts", "readwrite", (store) => store.clear());
export async function dropDraftsAbout(subjects) {
  for (const key of await run("drafts", "readonly", (store) => store.getAllKeys())) {
    const about = key.slice(key.indexOf("/") + 1); // after the kind; a part may follow
    if (subjects.some((subject) => `${about}/`.startsWith(`${subject}/`))) await drop("drafts", key);
  }
}

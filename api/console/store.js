// What this browser keeps: the key of whoever works here, what was signed and is not final yet, and drafts.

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
    // Strict: what is said to be kept is on the disk, and not only on its way there.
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

// What is typed into a form, kept in the order in which it changes. What cannot be kept, as a photo on a card that was
// taken out, holds up neither what is typed next nor what is signed: `failed()` is told. Each call ends with its change;
// `keep` with true if that is on the disk and no other waits.
export function draftOf(key, failed) {
  let last = Promise.resolve();
  const then = (change) => (last = last.then(change).catch(failed));
  const keepNewest = async (values) => {
    const mine = then(() => keep("drafts", key, values).then(() => true));
    return (await mine) === true && mine === last;
  };
  return { keep: keepNewest, drop: () => then(() => drop("drafts", key)) };
}

// What was typed and never signed may name people: it goes with whoever typed it, and with what it is about.
export const dropDrafts = () => run("drafts", "readwrite", (store) => store.clear());
export async function dropDraftsAbout(subjects) {
  for (const key of await run("drafts", "readonly", (store) => store.getAllKeys())) {
    const about = key.slice(key.indexOf("/") + 1); // behind the kind; a part may follow
    if (subjects.some((subject) => `${about}/`.startsWith(`${subject}/`))) await drop("drafts", key);
  }
}

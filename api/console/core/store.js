// Browser storage for people's keys, signed statements that are not final yet, and drafts.

/** @typedef {"keys" | "outbox" | "drafts"} StoreName */

const STORES = ["keys", "outbox", "drafts"];

/** @type {Promise<IDBDatabase> | undefined} */
let database;

function open() {
  database ??= new Promise((resolve, reject) => {
    const opening = indexedDB.open("comity", 1);
    opening.onupgradeneeded = () => {
      for (const name of STORES) opening.result.createObjectStore(name);
    };
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error);
  });
  return database;
}

/**
 * Run one transaction. It resolves, to the result of the request that `work` returns, once the data is on disk.
 * @param {StoreName[]} names
 * @param {IDBTransactionMode} mode
 * @param {(...stores: IDBObjectStore[]) => IDBRequest | void} work
 * @returns {Promise<any>}
 */
export async function transact(names, mode, work) {
  const transaction = (await open()).transaction(names, mode, { durability: "strict" });
  return new Promise((resolve, reject) => {
    const request = work(...names.map((name) => transaction.objectStore(name)));
    transaction.oncomplete = () => resolve(request ? request.result : undefined);
    transaction.onabort = () => reject(transaction.error);
  });
}

/**
 * @param {StoreName} name
 * @param {string} key
 */
export const read = (name, key) => transact([name], "readonly", (store) => store.get(key));
/** @type {(name: StoreName, range?: IDBKeyRange) => Promise<any[]>} */
export const readAll = (name, range) => transact([name], "readonly", (store) => store.getAll(range));
/** @type {(name: StoreName) => Promise<string[]>} */
export const readKeys = (name) => transact([name], "readonly", (store) => store.getAllKeys());
/**
 * @param {StoreName} name
 * @param {string} key
 * @param {unknown} value
 */
export const write = (name, key, value) => transact([name], "readwrite", (store) => store.put(value, key));
/**
 * @param {StoreName} name
 * @param {string | IDBKeyRange} key
 */
export const remove = (name, key) => transact([name], "readwrite", (store) => store.delete(key));

/**
 * The range of all keys that start with `prefix`.
 * @param {string} prefix
 */
export const startingWith = (prefix) => IDBKeyRange.bound(prefix, `${prefix}\uffff`);

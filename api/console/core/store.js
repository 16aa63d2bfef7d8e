// Browser storage for people's keys, signed statements that are not final yet, and drafts.

import { Observable } from "./observable.js";

/** @typedef {"keys" | "outbox" | "drafts"} StoreName */

const STORES = ["keys", "outbox", "drafts"];
const OPEN_ATTEMPTS = 5;
const REOPEN_PAUSE_MS = 250;

/** @type {Promise<IDBDatabase> | undefined} */
let database;

/** Counts how often the browser has closed the database, as it may after sleep, and does when its data is cleared. */
export const closings = new Observable(0);

function forget() {
  database = undefined;
  closings.set(closings.value + 1);
}

function open() {
  database ??= new Promise((resolve, reject) => {
    const opening = indexedDB.open("comity", 1);
    opening.onupgradeneeded = () => {
      for (const name of STORES) opening.result.createObjectStore(name);
    };
    opening.onsuccess = () => {
      opening.result.onclose = forget;
      resolve(opening.result);
    };
    opening.onerror = () => reject(opening.error);
  });
  return database;
}

/**
 * Not every browser announces that it has closed the connection, and none opens a database while it deletes it.
 * @param {StoreName[]} names
 * @param {IDBTransactionMode} mode
 */
async function begin(names, mode) {
  for (let attempt = 1; ; attempt++) {
    try {
      return (await open()).transaction(names, mode, { durability: "strict" });
    } catch (error) {
      database = undefined;
      if (attempt === OPEN_ATTEMPTS) throw error;
      await new Promise((resume) => setTimeout(resume, (attempt - 1) * REOPEN_PAUSE_MS));
    }
  }
}

/**
 * Run one transaction. It resolves, to the result of the request that `work` returns, once the data is on disk.
 * @param {StoreName[]} names
 * @param {IDBTransactionMode} mode
 * @param {(...stores: IDBObjectStore[]) => IDBRequest | void} work
 * @returns {Promise<any>}
 */
export async function transact(names, mode, work) {
  const transaction = await begin(names, mode);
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

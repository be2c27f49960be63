/** The part of the browser tests that runs in the page. It imports the package as an application does. */
/// <reference lib="dom" />
import { Khonsu, rowType } from "@khonsu/core";
import { LevelStorage, type LevelStorageOptions } from "@khonsu/storage-level";
import { type StorageMedium, storageSuite } from "@khonsu/testkit/storage-suite";
import { Int32, tableFromArrays, Utf8 } from "apache-arrow";
import { contentsOf, FURTHER_CHANGES } from "../sample-history.ts";

export const Item = rowType({ id: new Int32(), name: new Utf8() }, { key: "id" });

/** The IndexedDB write transactions that the page has observed. */
export const writes: { durability: string; bytes: number; isComplete: boolean }[] = [];

const { transaction } = IDBDatabase.prototype;
IDBDatabase.prototype.transaction = function (this: IDBDatabase, ...parameters) {
  const begun = transaction.apply(this, parameters);
  if (begun.mode !== "readwrite") return begun;
  const write = { durability: begun.durability, bytes: 0, isComplete: false };
  begun.addEventListener("complete", () => Object.assign(write, { isComplete: true }));
  writes.push(write);
  return begun;
};
const { put } = IDBObjectStore.prototype;
IDBObjectStore.prototype.put = function (this: IDBObjectStore, value: Uint8Array, key) {
  // A view is cloned with its whole buffer.
  writes.at(-1)!.bytes += value.buffer.byteLength;
  return put.call(this, value, key);
};

let media = 0;

export function stealLock(location: string): Promise<void> {
  return navigator.locks.request(`khonsu/${location}`, { steal: true }, () => {});
}

/** Resolves with the first event of the request: "success" or "blocked". */
export function deleteDatabase(location: string): Promise<string> {
  const request = indexedDB.deleteDatabase(`khonsu/${location}`);
  return new Promise((resolve) => {
    request.onsuccess = request.onblocked = ({ type }: Event) => resolve(type);
  });
}

function medium(): StorageMedium {
  const location = `suite-${++media}`;
  return { open: () => LevelStorage.open(location), crash: () => stealLock(location) };
}

export function runCase(name: string, histories: number): Promise<void> {
  const cases = new Map<string, () => Promise<void>>();
  storageSuite({ test: (each, body) => cases.set(each, body), factory: medium, histories });
  return cases.get(name)!();
}

let db: Khonsu;

/** "ok", or the code and message of the error. */
async function outcomeOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "ok",
    (error: { code: string; message: string }) => `${error.code}: ${error.message}`,
  );
}

export function open(options: LevelStorageOptions, abortAfterMs?: number): Promise<string> {
  const signal = abortAfterMs === undefined ? {} : { signal: AbortSignal.timeout(abortAfterMs) };
  return outcomeOf(
    LevelStorage.open({ ...options, ...signal }).then(async (storage) => {
      db = await Khonsu.open({ storage });
    }),
  );
}

export function close(): Promise<void> {
  return db.close();
}

export function fill(count: number): Promise<void> {
  return db.transact((tx) => {
    tx.defineTable("items", Item);
    for (let id = 0; id < count; id++) tx.table("items", Item).upsert({ id, name: `item ${id}` });
  });
}

export function rename(id: number, name: string): Promise<string> {
  return outcomeOf(db.transact((tx) => tx.table("items", Item).upsert({ id, name })));
}

export function names(): Promise<string[]> {
  return db.transact((tx) => Array.from(tx.table("items", Item).rows(), ({ name }) => name));
}

export function rows(key: string): Promise<unknown[]> {
  return db.transact((tx) => Array.from(tx.read(key)!, (row) => row.toJSON()));
}

/** Writes bytes that cannot be compressed. */
export function writeNoise(key: string, bytes: number): Promise<string> {
  const noise = Float64Array.from({ length: bytes / 8 }, Math.random);
  return outcomeOf(db.transact((tx) => tx.write(key, tableFromArrays({ noise }))));
}

export function remove(key: string): Promise<string> {
  return outcomeOf(db.transact((tx) => tx.delete(key)));
}

export function keys(): Promise<string[]> {
  return db.transact((tx) => Array.from(tx.scan(), ([key]) => key));
}

export function contents(): Promise<unknown> {
  return contentsOf(db);
}

export async function changeFurther(): Promise<void> {
  for (const change of FURTHER_CHANGES) await db.transact(change);
}

/** Creates a database with these records, which are in Base64. */
export async function putRecords(location: string, all: [string, string][]): Promise<void> {
  await (await LevelStorage.open(location)).close();
  const request = indexedDB.open(`khonsu/${location}`);
  await new Promise((resolve) => request.addEventListener("success", resolve));
  const writing = request.result.transaction(location, "readwrite");
  const bytesOf = (text: string) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  for (const [key, value] of all) writing.objectStore(location).put(bytesOf(value), bytesOf(key));
  await new Promise((resolve) => writing.addEventListener("complete", resolve));
  request.result.close();
}

/** The records of a database, as lists of bytes. */
export async function records(location: string): Promise<[number[], number[]][]> {
  const done = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve) => request.addEventListener("success", () => resolve(request.result)));
  const store = (await done(indexedDB.open(`khonsu/${location}`)))
    .transaction(location)
    .objectStore(location);
  const [recordKeys, values] = await Promise.all([done(store.getAllKeys()), done(store.getAll())]);
  return recordKeys.map((key, i) => [[...new Uint8Array(key as ArrayBuffer)], [...values[i]]]);
}

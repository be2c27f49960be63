/** The part of `onIndexedDb` that runs in the page. Bytes cross as Base64, because Puppeteer passes JSON. */
import { openIndexedDb } from "../../../../packages/storage-level/src/browser/indexed-db.ts";
import { acquireLock } from "../../../../packages/storage-level/src/browser/web-lock.ts";
import type { LevelDatabase } from "../../../../packages/storage-level/src/database.ts";

let database: LevelDatabase;

const bytesOf = (text: string) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
const textOf = (bytes: Uint8Array) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

export async function open(location: string): Promise<void> {
  database = await openIndexedDb(location, await acquireLock({ location }));
}

/** A key without a value is deleted. */
export function batch(records: string[][], options: { sync: boolean }): Promise<void> {
  return database.batch(
    records
      .map((record) => record.map(bytesOf))
      .map(([key, value]) => (value ? { type: "put", key: key!, value } : { type: "del", key: key! })),
    options,
  );
}

export async function getMany(keys: string[]): Promise<(string | null)[]> {
  return (await database.getMany(keys.map(bytesOf))).map((value) => (value ? textOf(value) : null));
}

export async function records({ gte, lt }: Record<"gte" | "lt", string | undefined>): Promise<string[][]> {
  const range = { ...(gte && { gte: bytesOf(gte) }), ...(lt && { lt: bytesOf(lt) }) };
  const found = [];
  for await (const record of database.iterator(range)) found.push(record.map(textOf));
  return found;
}

export function close(): Promise<void> {
  return database.close();
}

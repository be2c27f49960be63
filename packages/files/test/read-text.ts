/** Reads text as if it were a file, for tests. */
import type { RecordBatch } from "apache-arrow";
import { readCsv } from "../src/csv/csv-read.ts";
import { readJson } from "../src/json/json-read.ts";
import type { TextOptions } from "../src/text/text-options.ts";
import type { Plain } from "../src/values/plain.ts";
import { rowsOf } from "../src/values/rows.ts";
import { schemaText } from "../src/values/type-text.ts";

export interface Found {
  readonly schema: string;
  readonly rows: readonly (readonly Plain[])[];
  readonly notes: readonly string[];
}

/** @param text the file's content, either as bytes or as text for UTF-8 */
export async function csv(text: string | Uint8Array, options: TextOptions = {}): Promise<Found> {
  return found(readCsv, text, options);
}

export async function json(text: string | Uint8Array, options: TextOptions = {}): Promise<Found> {
  return found(readJson, text, options);
}

async function found(read: typeof readCsv, text: string | Uint8Array, options: TextOptions): Promise<Found> {
  const notes: string[] = [];
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text);
  }
  const batches: RecordBatch[] = [];
  const all = { ...options, onNote: (note: string) => notes.push(note) };
  for await (const batch of read(() => bytes(), "f", all)) batches.push(batch);
  return foundIn(batches, notes);
}

export function foundIn(batches: readonly RecordBatch[], notes: readonly string[]): Found {
  const rows = batches.flatMap((batch) => [...rowsOf(batch)].map((row) => Object.values(row).map(short)));
  return { schema: schemaText(batches[0]!.schema), rows, notes };
}

/** Shortens integers for tests: a bigint is kept only if a double is not exact. */
function short(value: Plain): Plain {
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(short);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, short(part)]));
}

/**
 * Exports each key to its own file, with a list of the keys. The keys may have different columns.
 *
 * A key is added to the list once its file is complete, and keys are exported in ascending order. An
 * interrupted export therefore resumes after the last key of the list. The keys are read in several
 * snapshots, so two keys may show the store at different moments.
 */

import { createReadStream } from "node:fs";
import { appendFile, mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { concatWidening } from "@khonsu/core/values";
import { FileError, readBatches, writeBatches } from "@khonsu/files";
import { writeFile } from "@khonsu/files/internal";
import type { ExportFlags } from "../../flags/transfer-flags.ts";
import type { Progress } from "../../progress.ts";
import { batchesOfTable, type FoundTable, findTables } from "../../tables/table-batches.ts";
import { toScanOptions } from "../scan-store.ts";
import type { StoreClient } from "../store-client.ts";
import type { Exported } from "./write-snapshot.ts";

interface Entry {
  readonly key: string;
  readonly file: string;
  readonly rows: number;
  /** Its file has a batch for each partition, and may not fit into memory. */
  readonly isPartitioned?: true;
}

/** The first line of the list: the selection of the export. */
interface Head {
  readonly selection: { readonly prefix?: string; readonly from?: string; readonly to?: string };
}

const LIST = "keys.jsonl";
const KEYS_A_TIME = 64;

/**
 * @throws FileError `KHONSU_FILE_FAILED`, or `KHONSU_FILE_INVALID` if the directory has an export of another
 *   selection
 */
export async function exportToDirectory(
  store: StoreClient,
  directory: string,
  { prefix, from, to }: ExportFlags,
  progress: Progress,
): Promise<Exported> {
  const selection = {
    ...(prefix !== undefined && { prefix }),
    ...(from !== undefined && { from }),
    ...(to !== undefined && { to }),
  };
  const entries = await begin(directory, selection);
  const phase = progress.begin(`Exporting to ${directory}`);
  let last = entries.at(-1)?.key;
  let { length: keys } = entries;
  let rows = entries.reduce((sum, entry) => sum + entry.rows, 0);
  const incomplete: string[] = [];
  for (;;) {
    const found = await readKeys(store, selection, last);
    for (const table of found) {
      const { key, layout } = table;
      last = key;
      const file = `${String(keys).padStart(8, "0")}.arrow`;
      const written = await writeTable(store, table, join(directory, file));
      if (written === undefined) continue;
      await addEntry(directory, { key, file, rows: written.rows, ...(layout && { isPartitioned: true }) });
      keys++;
      rows += written.rows;
      incomplete.push(...written.incomplete);
      phase.update(keys);
    }
    if (found.length < KEYS_A_TIME) break;
  }
  phase.end();
  return { rows, keys, incomplete };
}

/** A partitioned table is read at a snapshot of its own. Undefined if it has been dropped by then. */
async function writeTable(
  store: StoreClient,
  found: FoundTable,
  path: string,
): Promise<Omit<Exported, "keys"> | undefined> {
  const { key, layout, rows } = found;
  if (layout === undefined) {
    await writeBatches(path, [rows]);
    return { rows: rows.numRows, incomplete: [] };
  }
  const write = async (tx: TransactionContext) => {
    const written = { rows: 0, incomplete: [] as string[] };
    async function* batches(table: FoundTable): AsyncGenerator<RecordBatch> {
      for await (const batch of batchesOfTable(tx, table, (text) => written.incomplete.push(text))) {
        written.rows += batch.numRows;
        yield batch;
      }
    }
    for await (const table of findTables(tx, { from: key, to: `${key}\0` }, store.isPartial === true)) {
      await writeBatches(path, batches(table));
      return written;
    }
    return undefined;
  };
  await store.settled?.();
  return store.transact(write, { readOnly: true, consistency: "snapshot" });
}

/** The next keys after `last`, with their rows. */
function readKeys(
  store: StoreClient,
  selection: Head["selection"],
  last: string | undefined,
): Promise<FoundTable[]> {
  const range =
    last === undefined ? selection : { from: `${last}\0`, to: selection.to ?? endOf(selection.prefix) };
  const options = toScanOptions({
    ...("to" in range && range.to === undefined ? { from: range.from } : range),
    limit: KEYS_A_TIME,
  } as Parameters<typeof toScanOptions>[0]);
  return store.transact(
    async (tx) => {
      const found: FoundTable[] = [];
      for await (const table of findTables(tx, options, store.isPartial === true))
        if (found.push(table) === KEYS_A_TIME) break;
      return found;
    },
    { readOnly: true },
  );
}

/** The first key after all keys with the prefix; undefined if there is none. */
function endOf(prefix: string | undefined): string | undefined {
  for (let length = prefix?.length ?? 0; length > 0; length--) {
    const unit = prefix!.charCodeAt(length - 1);
    if (unit < 0xffff) return prefix!.slice(0, length - 1) + String.fromCharCode(unit + 1);
  }
  return undefined;
}

async function begin(directory: string, selection: Head["selection"]): Promise<readonly Entry[]> {
  let found: readonly Entry[] = [];
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const { head, entries } = await readList(directory);
    if (JSON.stringify(head.selection) !== JSON.stringify(selection)) {
      const message = `Cannot export to ${directory}: it has an export of other keys`;
      throw new FileError("KHONSU_FILE_INVALID", message);
    }
    found = entries;
  } catch (error) {
    if (error instanceof FileError && error.code !== "KHONSU_FILE_FAILED") throw error;
    if (!isMissing(error))
      throw new FileError("KHONSU_FILE_FAILED", `Cannot write to ${directory}: ${messageOf(error)}`, error);
  }
  // This drops an incomplete last line, which the next entry would continue.
  await writeFile(join(directory, LIST), [[{ selection }, ...found].map(lineOf).join("")]);
  return found;
}

function lineOf(value: Head | Entry): string {
  return `${JSON.stringify(value)}\n`;
}

function isMissing(error: unknown): boolean {
  const cause = error instanceof FileError ? error.cause : error;
  return cause instanceof Error && "code" in cause && cause.code === "ENOENT";
}

async function addEntry(directory: string, entry: Entry): Promise<void> {
  try {
    await appendFile(join(directory, LIST), lineOf(entry));
  } catch (error) {
    throw new FileError("KHONSU_FILE_FAILED", `Cannot write to ${directory}: ${messageOf(error)}`, error);
  }
}

/**
 * Reads the list of keys. A last line that is incomplete, because the export was killed, is ignored; its key
 * is exported again.
 */
async function readList(
  directory: string,
): Promise<{ readonly head: Head; readonly entries: readonly Entry[] }> {
  const path = join(directory, LIST);
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${messageOf(error)}`, error);
  }
  const whole = text.slice(0, text.lastIndexOf("\n") + 1);
  try {
    const [head, ...entries] = whole
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
    if (typeof head?.selection !== "object") throw new Error("its first line is not that of an export");
    return { head, entries };
  } catch (error) {
    throw new FileError("KHONSU_FILE_INVALID", `Cannot use ${path}: ${messageOf(error)}`, error);
  }
}

/** The path of the list of keys if `path` is a directory that `export --split` created. */
export async function listOfExport(path: string): Promise<string | undefined> {
  const list = join(path, LIST);
  try {
    const start = await textOf(createReadStream(list, { end: 12 }));
    return start === '{"selection":' ? list : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The keys of an exported directory with their rows, one key or partition at a time.
 *
 * @param prefix replaces the prefix by which the keys were exported. If they were selected in another way, it
 *   is added in front.
 */
export async function* readExported(
  directory: string,
  prefix: string,
): AsyncGenerator<ReadonlyMap<string, RecordBatch>, void, undefined> {
  const { head, entries } = await readList(directory);
  const before = head.selection.prefix ?? "";
  for (const { key, file, isPartitioned } of entries) {
    const target = `${prefix}${key.slice(before.length)}`;
    const batches: RecordBatch[] = [];
    for await (const batch of readBatches(join(directory, file))) {
      if (isPartitioned) yield new Map([[target, batch]]);
      else batches.push(batch);
    }
    if (!isPartitioned) yield new Map([[target, concatWidening(batches)]]);
  }
}

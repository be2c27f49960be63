/** Imports the rows of files, or a directory that `khonsu export --split` created. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { checkKey } from "@khonsu/core/internal";
import { FileError } from "@khonsu/files";
import {
  type ListedFile,
  type LocationOf,
  listFiles,
  readListed,
  STANDARD,
  STDIN_NAME,
} from "@khonsu/files/internal";
import { printable } from "@khonsu/files/printable";
import { parseSchema } from "@khonsu/files/values";
import { type TextFlags, textFlags } from "../../flags/text-flags.ts";
import type { ImportFlags } from "../../flags/transfer-flags.ts";
import type { Progress } from "../../progress.ts";
import { columnsOf, type StoredTable, storedTable } from "../../tables/stored-columns.ts";
import type { StoreClient } from "../store-client.ts";
import { CascadeGuard } from "../tables/cascade-guard.ts";
import { explainRefusal } from "../tables/load-refusal.ts";
import type { LocatedRows } from "../tables/refused-rows.ts";
import { DEFAULT_KEY, targetTable } from "../tables/target-table.ts";
import { listOfExport, readExported } from "./export-directory.ts";
import { noteKey, sourceOf } from "./import-note.ts";
import { type Imported, importParts, type Part } from "./import-parts.ts";
import { expandPatterns } from "./input-files.ts";
import { groupBy, keyOfPart, partsOf } from "./parts.ts";
import { deleteLaterParts, findOtherKey } from "./replaced-keys.ts";

type Options = Pick<
  ImportFlags,
  "prefix" | "rows" | "by" | "exists" | "restart" | "cascade" | "inputFormat" | "schema" | keyof TextFlags
>;

/** Where the rows of each part come from. The parts of an exported directory are not listed. */
type Locations = WeakMap<Part, ReadonlyMap<string, LocatedRows>>;

/**
 * @param paths files, folders, patterns and `-`, or one directory of `export --split`
 * @throws CommandError `KHONSU_IMPORT_MISMATCH`, `KHONSU_KEY_EXISTS`; FileError; the errors of a transaction.
 * Committed parts stay, and running the same import again resumes after them.
 */
export async function runImport(
  store: StoreClient,
  paths: string | readonly string[],
  options: Options,
  progress: Progress,
): Promise<Imported> {
  checkKey(noteKey(options.prefix));
  const expanded = await expandPatterns(typeof paths === "string" ? [paths] : paths);
  const [first] = expanded as [string];
  const list = await exportAmong(expanded);
  const files = list === undefined ? await listFiles(expanded, note) : [];
  const sizes = files.map(({ size }) => size);
  const total = list === undefined && sizes.every((size) => size !== undefined) ? sum(sizes) : undefined;
  const source = await noteOf(
    list === undefined ? files : [{ path: list, size: 0, partition: new Map() }],
    options,
  );
  const phase = progress.begin(`Importing ${list === undefined ? titleOf(files) : first}`, total);
  const locations: Locations = new WeakMap();
  const parts =
    list === undefined
      ? readParts(files, options, await tableThere(store, options), locations, (bytes) => phase.update(bytes))
      : readExported(first, options.prefix);
  const isNumbered = list === undefined && options.by === undefined;
  const finish = (keys: ReadonlySet<string>): Promise<void> =>
    finishReplacing(store, options.prefix, keys, isNumbered);
  const cascades = new CascadeGuard(options.cascade === true);
  try {
    return await importParts(store, parts, source, {
      ...options,
      explain: (error, part) => explainPart(store, error, locations.get(part)),
      ...(options.exists === "replace" && { finish, cascades }),
    });
  } finally {
    phase.end();
    cascades.report();
  }
}

/** Adds the line of a row that a declared table has refused. */
async function explainPart(
  store: StoreClient,
  error: unknown,
  part: ReadonlyMap<string, LocatedRows> | undefined,
): Promise<unknown> {
  const { table: name = "" } = error as { table?: string };
  const rows = part?.get(name);
  const stored = rows && (await store.transact((tx) => storedTable(tx, name, false), { readOnly: true }));
  if (rows === undefined || stored === undefined) return error;
  const table = { ...stored, name, keyColumn: DEFAULT_KEY };
  return explainRefusal(error, { table, columns: [], rows: () => [rows] });
}

function note(text: string, path: string): void {
  process.stderr.write(`${printable(`${path}: ${text}`)}\n`);
}

/** The list of keys if the only path is a directory of `export --split`. */
async function exportAmong(paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) {
    const list = await listOfExport(path);
    if (list === undefined) continue;
    if (paths.length === 1) return list;
    throw new FileError(
      "KHONSU_FILE_FAILED",
      `Cannot read ${path}: it must be imported on its own, not with other files`,
    );
  }
  return undefined;
}

/**
 * Numbered parts are one table, so the remainder of a longer earlier import is deleted. Named keys are
 * replaced one by one, for example a day at a time, so the others stay.
 */
async function finishReplacing(
  store: StoreClient,
  prefix: string,
  keys: ReadonlySet<string>,
  isNumbered: boolean,
): Promise<void> {
  if (isNumbered) {
    const deleted = await deleteLaterParts(store, prefix, keys.size);
    if (deleted > 0)
      note(`deleted ${deleted} more ${deleted === 1 ? "key" : "keys"} of the earlier import`, prefix);
    return;
  }
  const other = await findOtherKey(store, prefix, keys);
  if (other !== undefined)
    note(`keys that this import does not have keep their rows, such as ${JSON.stringify(other)}`, prefix);
}

function titleOf(files: readonly ListedFile[]): string {
  const [first] = files as [ListedFile];
  if (first.path === STANDARD) return STDIN_NAME;
  return files.length === 1 ? first.path : `${files.length} files`;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/**
 * A string that identifies these files and how they are split; undefined for input that cannot be read twice.
 */
async function noteOf(files: readonly ListedFile[], options: Options): Promise<string | undefined> {
  if (files.some(({ size }) => size === undefined)) return undefined;
  const { rows, by, exists, inputFormat, schema, delimiter } = options;
  const { delimiter: _, ...others } = textFlags(options);
  const given = [rows, by ?? null, exists, inputFormat ?? null, schema ?? null, delimiter ?? null];
  const partitions = files.map(({ partition }) => [...partition]);
  return sourceOf(
    files.map(({ path }) => path),
    [
      ...given,
      ...(Object.keys(others).length === 0 ? [] : [JSON.stringify(others)]),
      ...(partitions.flat().length === 0 ? [] : [partitions]),
    ],
  );
}

/** The first existing key, if the import keeps its columns. It stands for all others. */
async function tableThere(
  store: StoreClient,
  { prefix, exists, by }: Options,
): Promise<StoredTable | undefined> {
  if (exists === "fail") return undefined;
  return store.transact(
    async (tx) => {
      if (by === undefined) return storedTable(tx, keyOfPart(prefix, 0), exists === "append");
      for await (const [key] of tx.scan({ prefix, limit: 1 }))
        return storedTable(tx, key, exists === "append");
      return undefined;
    },
    { readOnly: true },
  );
}

/** @param there stands for the existing keys. Appended text is converted directly to its types. */
async function* readParts(
  files: readonly ListedFile[],
  options: Options,
  there: StoredTable | undefined,
  locations: Locations,
  onRead: (bytes: number) => void,
): AsyncGenerator<Part> {
  const { rows, by, prefix, inputFormat: format } = options;
  const named = options.schema === undefined ? undefined : parseSchema(options.schema);
  const into = options.exists === "append" ? columnsOf(there) : undefined;
  const types =
    named === undefined && into !== undefined
      ? ({ schema: into, schemaOf: "key", isPartial: true } as const)
      : { schema: named };
  let total = 0;
  const read = new Map<string, number>();
  const table = targetTable({ kept: there, key: by === undefined ? undefined : [by], schema: named });
  /** The batches that have rows of the current part, with the number of rows before each. */
  let located: { readonly before: number; readonly locationOf: LocationOf }[] = [];
  let rowsRead = 0;
  const batches = readListed(files, {
    ...textFlags(options),
    ...types,
    format,
    table,
    onRead: (bytes, path) => {
      total += bytes - (read.get(path) ?? 0);
      read.set(path, bytes);
      onRead(total);
    },
    onNote: note,
    onLocations: (locationOf) => located.push({ before: rowsRead, locationOf }),
  });
  async function* counting(): AsyncGenerator<RecordBatch> {
    for await (const batch of batches) {
      rowsRead += batch.numRows;
      yield batch;
    }
  }
  let number = 0;
  for await (const part of partsOf(counting(), rows)) {
    const [first, ofPart] = [number * rows, located];
    const locationOf = (row: number): string => {
      const { before, locationOf: inBatch } = ofPart.findLast((each) => each.before <= first + row)!;
      return inBatch(first + row - before);
    };
    const whole = { batch: part, locationOf };
    const groups =
      by === undefined ? new Map([[keyOfPart(prefix, number), whole]]) : groupBy(whole, by, prefix);
    const batchesByKey = new Map(Array.from(groups, ([key, { batch }]) => [key, batch]));
    locations.set(batchesByKey, groups);
    yield batchesByKey;
    located = located.slice(-1);
    number++;
  }
}

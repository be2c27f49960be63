/** Writes the rows of files to one key, in one transaction of any size. */

import { isDeepStrictEqual } from "node:util";
import type { CommitTimestamp, TableOptions, TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import {
  applyTableChange,
  batchTableOf,
  checkPartitionColumns,
  checkPartitionOptions,
  defineOf,
  definitionOf,
  emptyBatchOf,
  isInferredKey,
  type LoadOptions,
  stageRows,
  type TableDefinition,
  transferOf,
  withCount,
} from "@khonsu/core/tables";
import { type BatchesInput, batchesInput } from "@khonsu/files/internal";
import { printable } from "@khonsu/files/printable";
import { checkingText } from "@khonsu/files/values";
import type { TableFlags } from "../../commands/flags/table-flags.ts";
import type { InputFlags } from "../../commands/options.ts";
import type { Phase, Progress } from "../../progress.ts";
import type { StoreClient } from "../store-client.ts";
import { storedColumns } from "./stored-columns.ts";

export interface LoadHow extends TableFlags, InputFlags {
  readonly append?: boolean | undefined;
  readonly upsert?: boolean | undefined;
  readonly keyColumn?: string | false | undefined;
  readonly ifAbsent?: boolean | undefined;
  readonly ifVersion?: number | undefined;
  /** Whether standard input and pipes are streamed. Otherwise they are kept in memory. */
  readonly isReadOnce?: boolean | undefined;
}

export interface Loaded {
  readonly rows: number;
  readonly committed: CommitTimestamp;
}

/** Smaller files are loaded without a progress bar. */
const PROGRESS_BYTES_MIN = 2 ** 23;

/**
 * Rows are converted to the types of an existing table if it keeps its columns, but only if the files' own
 * types do not fit, or if the files cannot be read again.
 *
 * @param open is called once the first rows are read, so that a bad file creates no store
 */
export async function loadTable(
  open: () => Promise<StoreClient>,
  key: string,
  paths: readonly string[],
  how: LoadHow,
  progress: Progress,
): Promise<Loaded> {
  let phase: Phase | undefined;
  const input = batchesInput(paths, {
    ...how,
    onNote: (note) =>
      process.stderr.write(`${printable(paths.length > 1 ? note : `${paths[0]}: ${note}`)}\n`),
    onProgress: (bytes, total) => {
      if ((total ?? bytes) >= PROGRESS_BYTES_MIN)
        phase ??= progress.begin(printable(`Loading ${key}`), total);
      phase?.update(bytes);
    },
  });
  const rowsFor = async (table: Schema | undefined) => checked(key, input, table, how);
  try {
    const first = how.isReadOnce === true ? undefined : await rowsFor(undefined);
    await using store = await open();
    const before = await storedSchema(store, key, how);
    try {
      return await commit(store, key, first ?? (await rowsFor(before)), before, how);
    } catch (error) {
      if (first === undefined || codeOf(error) !== "KHONSU_SCHEMA_MISMATCH") throw error;
      const table = await storedSchema(store, key, how);
      if (table === undefined) throw error;
      return await commit(store, key, await rowsFor(table), table, how);
    }
  } finally {
    phase?.end();
  }
}

interface CheckedRows {
  readonly batches: AsyncIterable<RecordBatch>;
  /** Without the partitioning, which may depend on the stored table. */
  readonly definition: TableDefinition | undefined;
  readonly schema: Schema;
}

/** Reads the first batch, and checks the declared columns against it before anything is sent. */
async function checked(
  key: string,
  input: BatchesInput,
  table: Schema | undefined,
  how: LoadHow,
): Promise<CheckedRows> {
  // An upsert would set missing columns to null in existing rows.
  const iterator = input(table, how.upsert !== true)[Symbol.asyncIterator]();
  const first: RecordBatch = (await iterator.next()).value;
  const options = tableOptions(how, first.schema);
  const declared = options && applyTableChange(emptyBatchOf(first.schema), defineOf(options), key);
  const { indexes = [], key: keyColumns = [] } = definitionOf(declared) ?? {};
  checkPartitionOptions(how.partitionBy, how.partitions);
  checkPartitionColumns(first.schema, keyColumns, indexes, how.partitionBy ?? []);
  async function* batches(): AsyncGenerator<RecordBatch, void, undefined> {
    try {
      yield first;
      yield* { [Symbol.asyncIterator]: () => iterator };
    } finally {
      // Closes the file also if the first batch is refused.
      await iterator.return?.();
    }
  }
  return { batches: batches(), definition: definitionOf(declared), schema: first.schema };
}

function tableOptions(
  { primaryKey, index = [], unique = [] }: TableFlags,
  schema: Schema,
): TableOptions | undefined {
  if (primaryKey === undefined) return undefined;
  const indexes = [
    ...index.map(({ name, on }) => [name, { on }] as const),
    ...unique.map(({ name, on }) => [name, { on, unique: true }] as const),
  ];
  return { schema, key: primaryKey, indexes: Object.fromEntries(indexes) };
}

/** The columns of the table, if the write keeps them. */
async function storedSchema(store: StoreClient, key: string, how: LoadHow): Promise<Schema | undefined> {
  const adds = how.append === true || how.upsert === true;
  if (!adds && how.primaryKey !== undefined) return undefined;
  return await store.transact((tx) => storedColumns(tx, key, adds), { readOnly: true });
}

async function commit(
  store: StoreClient,
  key: string,
  { batches, definition: declared, schema }: CheckedRows,
  table: Schema | undefined,
  how: LoadHow,
): Promise<Loaded> {
  const adds = how.append ? "append" : how.upsert ? "upsert" : undefined;
  const definition =
    declared && adds === undefined ? await withPartitioning(store, key, declared, schema, how) : declared;
  const { partitionBy, partitions } = how;
  // The rows are divided as they are sent, so the table needs its partitions before that.
  if (adds !== undefined && partitionBy !== undefined)
    await store.transact(async (tx) =>
      tx.defineTable(key, {
        ...tableOptions(how, await newColumns(tx, key, schema))!,
        partitionBy,
        partitions,
      }),
    );
  const options: LoadOptions = {
    mode: adds ?? (definition === undefined ? "write" : "replace"),
    definition,
    ...(how.keyColumn !== undefined && { keyColumn: how.keyColumn || null }),
    ...(how.ifAbsent && { ifAbsent: true }),
    ...(how.ifVersion !== undefined && { ifVersion: how.ifVersion as CommitTimestamp }),
  };
  const rows = await stageRows(
    store,
    key,
    checkingText(batches, table),
    undefined,
    options.mode,
    adds === undefined ? definition : undefined,
  );
  let committed = 0 as CommitTimestamp;
  const write = async (tx: TransactionContext) => {
    if (adds !== undefined && how.primaryKey !== undefined)
      await tx.defineTable(key, tableOptions(how, await newColumns(tx, key, rows.schema))!);
    await rows.writeIn(tx, adds === "upsert" ? { ...options, ...(await upsertKey(tx, key, how)) } : options);
    tx.onCommit((timestamp) => {
      committed = timestamp;
    });
  };
  try {
    await store.transact(write);
  } finally {
    await rows.drop();
  }
  return { rows: rows.numRows, committed };
}

/** A table that is replaced keeps its partitions if it keeps its key, unless the flags name others. */
async function withPartitioning(
  store: StoreClient,
  key: string,
  definition: TableDefinition,
  schema: Schema,
  { partitionBy, partitions }: TableFlags,
): Promise<TableDefinition> {
  const list = (tx: TransactionContext) =>
    transferOf(tx).listTables({ key, bytesMin: Number.POSITIVE_INFINITY });
  const stored = (await store.transact(list, { readOnly: true }))[0]?.definition;
  const kept = isDeepStrictEqual(stored?.key, definition.key) ? stored?.partitioning : undefined;
  const by = partitionBy ?? kept?.by;
  if (by === undefined) return definition;
  checkPartitionColumns(schema, definition.key, definition.indexes, by);
  return { ...definition, partitioning: withCount({ by, count: partitions ?? kept?.count }) };
}

/** Declaring the others again would make them optional or required, as they are in the file. */
async function newColumns(tx: TransactionContext, key: string, schema: Schema): Promise<Schema> {
  const stored = (await batchTableOf(tx, key)!.metadata())?.schema.names;
  return stored === undefined ? schema : schema.select(schema.names.filter((name) => !stored.includes(name)));
}

/** `--upsert` by a column that is not the key of the table does not restrict a later `--append`. */
async function upsertKey(
  tx: TransactionContext,
  key: string,
  how: LoadHow,
): Promise<Pick<LoadOptions, "keyColumn">> {
  const table = batchTableOf(tx, key)!;
  const column = how.keyColumn ?? table.defaultKey;
  const metadata = await table.metadata();
  const usesOwnKey =
    how.keyColumn === undefined && metadata?.keyColumn !== undefined && !isInferredKey(metadata.keyColumn);
  const isKey = usesOwnKey || metadata?.definition !== undefined || metadata?.keyColumn === column;
  return isKey || !column ? {} : { keyColumn: table.inferredKey(column) };
}

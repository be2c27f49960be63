/** Writes the rows of files to one key, in one transaction of any size. */

import { isDeepStrictEqual } from "node:util";
import { applyTableChange, definitionOf } from "@khonsu/cluster/internal";
import type { CommitTimestamp, TableOptions, TransactionContext } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import {
  checkPartitionColumns,
  checkPartitionOptions,
  defineOf,
  emptyBatchOf,
  internalsOf,
  stageRows,
  type TableDefinition,
  type TransferOptions,
  withCount,
} from "@khonsu/core/tables";
import { FileError } from "@khonsu/files";
import {
  ambiguityIn,
  type BatchesInput,
  batchesInput,
  type LocationOf,
  matchNames,
} from "@khonsu/files/internal";
import { withCheckedText } from "@khonsu/files/internal/values";
import { printable } from "@khonsu/files/printable";
import { parseSchema } from "@khonsu/files/values";
import type { CascadeFlags, ConnectionFlags, InputFlags } from "../../flags/options.ts";
import type { TableFlags } from "../../flags/table-flags.ts";
import type { Phase, Progress } from "../../progress.ts";
import { columnsOf, type StoredTable, storedTable } from "../../tables/stored-columns.ts";
import { lacksStore } from "../open-store.ts";
import type { StoreClient } from "../store-client.ts";
import { CascadeGuard } from "./cascade-guard.ts";
import {
  checkDeclared,
  hasRules,
  keepUniqueIndexes,
  namedColumns,
  withStoredNames,
  wouldDropRules,
} from "./kept-definition.ts";
import { explainRefusal, type RefusedLoad } from "./load-refusal.ts";
import type { LocatedRows } from "./refused-rows.ts";
import { DEFAULT_KEY, targetTable } from "./target-table.ts";

export interface LoadHow extends TableFlags, InputFlags, CascadeFlags, Pick<ConnectionFlags, "dir"> {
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
/** Of a pipe that is streamed, this much is kept to find the line of a refused row. */
const KEPT_BYTES_MAX = 2 ** 25;

/**
 * Rows are converted to the types of an existing table if it keeps its columns, but only if the files' own
 * types do not fit, or if the files cannot be read again.
 *
 * @param open is not called for a new store until the first rows are read, so that a bad file creates none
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
  const isReadOnce = how.isReadOnce === true;
  const rowsFor = (stored: StoredTable | undefined, converts: boolean) =>
    checked(planFor(key, stored, how), input, converts);
  try {
    // The command that writes to the pipe may have the same directory open.
    await input.readPipes();
    const ofNew = !isReadOnce && lacksStore(how) ? await rowsFor(undefined, false) : undefined;
    await using store = await open();
    const find = () => store.transact((tx) => storedTable(tx, key, addsRows(how)), { readOnly: true });
    const stored = await find();
    let rows = stored === undefined && ofNew !== undefined ? ofNew : await rowsFor(stored, isReadOnce);
    try {
      return await commit(store, rows).catch(async (error: unknown) => {
        if (isReadOnce || codeOf(error) !== "KHONSU_SCHEMA_MISMATCH") throw error;
        const current = await find();
        if (planFor(key, current, how).kept === undefined) throw error;
        rows = await rowsFor(current, true);
        return await commit(store, rows);
      });
    } catch (error) {
      throw await explainRefusal(error, rows.refused);
    }
  } finally {
    phase?.end();
  }
}

interface Plan {
  readonly key: string;
  readonly how: LoadHow;
  readonly stored: StoredTable | undefined;
  /** The same table, if the write keeps its columns. */
  readonly kept: StoredTable | undefined;
}

function addsRows({ append, upsert }: LoadHow): boolean {
  return append === true || upsert === true;
}

/** @throws CommandError `KHONSU_INVALID_OPTION` if the flags would replace a definition that has rules */
function planFor(key: string, stored: StoredTable | undefined, given: LoadHow): Plan {
  const redefines = !addsRows(given) && given.primaryKey !== undefined;
  if (stored === undefined || (redefines && (given.ifAbsent === true || !hasRules(stored))))
    return { key, how: given, stored, kept: undefined };
  const how = { ...given, ...withStoredNames(given, stored) };
  if (how.keyColumn) how.keyColumn = matchNames([how.keyColumn], stored.schema.names as string[])[0];
  if (!redefines) return { key, how, stored, kept: stored };
  checkDeclared(key, stored, how);
  const { primaryKey, index, unique, partitionBy, partitions, ...others } = how;
  return { key, how: others, stored, kept: stored };
}

interface CheckedRows extends Plan {
  readonly batches: AsyncIterable<RecordBatch>;
  /** Without the partitioning, which may depend on the stored table. */
  readonly definition: TableDefinition | undefined;
  readonly schema: Schema;
  readonly refused: RefusedLoad;
}

/**
 * Reads the first batch, and checks its columns before anything is sent.
 *
 * @param converts whether the rows get the types of the table
 */
async function checked(plan: Plan, input: BatchesInput, converts: boolean): Promise<CheckedRows> {
  const { how, kept, key } = plan;
  const read = () => locatedRows(plan, input, converts);
  const iterator = read();
  const first = (await iterator.next()).value!;
  const { schema } = first.batch;
  const taken: LocatedRows[] = [];
  const refused = (definition: TableDefinition | undefined): RefusedLoad => ({
    table: {
      name: key,
      schema: kept?.schema ?? schema,
      definition: definition ? joined(kept?.definition, definition) : kept?.definition,
      keyColumn: how.keyColumn || DEFAULT_KEY,
    },
    columns: schema.names as string[],
    takesKeyColumn: how.upsert === true && how.primaryKey === undefined && kept?.definition === undefined,
    rows: how.isReadOnce === true ? () => taken : read,
  });
  async function* batches(): AsyncGenerator<RecordBatch, void, undefined> {
    try {
      let bytes = 0;
      for (
        let next: LocatedRows | undefined = first;
        next !== undefined;
        next = (await iterator.next()).value
      ) {
        if (how.isReadOnce === true && bytes < KEPT_BYTES_MAX) taken.push(next);
        bytes += next.batch.data.byteLength;
        yield next.batch;
      }
    } finally {
      // Closes the file also if the first batch is refused.
      await iterator.return(undefined);
    }
  }
  try {
    const definition = checkedDefinition(plan, schema);
    return { ...plan, batches: batches(), definition, schema, refused: refused(definition) };
  } catch (error) {
    await iterator.return(undefined);
    throw await explainRefusal(error, { ...refused(undefined), isOfFlags: true });
  }
}

/** A load that adds rows adds its indexes to those of the table, which keeps its rules. */
function joined(stored: TableDefinition | undefined, added: TableDefinition): TableDefinition {
  return { ...(stored ?? added), indexes: [...(stored?.indexes ?? []), ...added.indexes] };
}

/** At least one batch. */
async function* locatedRows(
  { how, kept, stored }: Plan,
  input: BatchesInput,
  converts: boolean,
): AsyncGenerator<LocatedRows, undefined, undefined> {
  const { primaryKey, keyColumn = DEFAULT_KEY, upsert = false } = how;
  const table = targetTable({
    kept,
    key: primaryKey ?? (upsert && keyColumn ? [keyColumn] : undefined),
    names: [...namedColumns(how), ...((stored?.schema.names as string[]) ?? [])],
    schema: how.schema === undefined ? undefined : parseSchema(how.schema),
  });
  let locationOf: LocationOf;
  const onLocations = (ofBatch: LocationOf): void => {
    locationOf = ofBatch;
  };
  // An upsert would set missing columns to null in existing rows.
  for await (const batch of input(converts ? columnsOf(kept) : undefined, !upsert, { table, onLocations }))
    yield { batch: withCheckedText(batch, kept?.schema, locationOf!), locationOf: locationOf! };
}

/** The definition that the flags give these columns. */
function checkedDefinition({ how, kept, key }: Plan, schema: Schema): TableDefinition | undefined {
  const wanted = (kept?.schema.names ?? []) as string[];
  const ambiguity = ambiguityIn(schema.names as string[], wanted, "the table");
  if (ambiguity !== undefined)
    throw new FileError("KHONSU_FILE_INVALID", `Cannot load ${JSON.stringify(key)}: ${ambiguity}`);
  // The rows may omit a stored column that has a default.
  const omitted = kept?.schema.fields.filter(({ name }) => !schema.names.includes(name)) ?? [];
  const columns = new Schema([...schema.fields, ...omitted]);
  const options = tableOptions(how, columns);
  const declared = options && applyTableChange(emptyBatchOf(columns), defineOf(options), key);
  const { indexes = [], key: keyColumns = [] } = definitionOf(declared) ?? {};
  checkPartitionOptions(how.partitionBy, how.partitions);
  checkPartitionColumns(columns, keyColumns, indexes, how.partitionBy ?? []);
  return definitionOf(declared);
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

async function commit(store: StoreClient, checkedRows: CheckedRows): Promise<Loaded> {
  const { batches, definition: declared, how, key, schema, stored } = checkedRows;
  const adds = how.append ? "append" : how.upsert ? "upsert" : undefined;
  const definition =
    declared && adds === undefined ? withPartitioning(declared, stored?.definition, schema, how) : declared;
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
  const options: TransferOptions = {
    mode: adds ?? (definition === undefined ? "write" : "replace"),
    definition,
    ...(how.keyColumn !== undefined && { keyColumn: how.keyColumn || null }),
    ...(how.ifAbsent && { ifAbsent: true }),
    ...(how.ifVersion !== undefined && { ifVersion: how.ifVersion as CommitTimestamp }),
  };
  const rows = await stageRows(
    store,
    key,
    batches,
    undefined,
    options.mode,
    adds === undefined ? definition : undefined,
  );
  const cascades = new CascadeGuard(how.cascade === true);
  let committed = 0 as CommitTimestamp;
  const write = async (tx: TransactionContext) => {
    if (adds !== undefined && how.primaryKey !== undefined)
      await tx.defineTable(key, tableOptions(how, await newColumns(tx, key, rows.schema))!);
    // The table may have got a rule since it was looked up.
    if (options.mode === "replace" && !how.ifAbsent) {
      const replaced = await internalsOf(tx).batchTable(key).metadata();
      if (hasRules(replaced)) throw wouldDropRules(key, "a new definition");
      keepUniqueIndexes(key, replaced?.definition, definition!);
    }
    const writeRows = async () => rows.writeIn(tx, options);
    // With --if-absent there are no old rows, or the commit fails for that reason.
    await (how.ifAbsent ? writeRows() : cascades.run(tx, writeRows, newKeysIn(checkedRows)));
    tx.onCommit((timestamp) => {
      committed = timestamp;
    });
  };
  try {
    await store.transact(write);
  } finally {
    await rows.drop();
  }
  cascades.report();
  return { rows: rows.numRows, committed };
}

/** Explains why an input that may look complete replaces every row. */
function newKeysIn({ kept, schema }: CheckedRows): string | undefined {
  const omitted = kept?.definition?.key.find((column) => !schema.names.includes(column));
  return omitted && `The input has no column ${JSON.stringify(omitted)}, so all its rows would get new keys`;
}

/** A table that is replaced keeps its partitions if it keeps its key, unless the flags name others. */
function withPartitioning(
  definition: TableDefinition,
  stored: TableDefinition | undefined,
  schema: Schema,
  { partitionBy, partitions }: TableFlags,
): TableDefinition {
  const kept = isDeepStrictEqual(stored?.key, definition.key) ? stored?.partitioning : undefined;
  const by = partitionBy ?? kept?.by;
  if (by === undefined) return definition;
  checkPartitionColumns(schema, definition.key, definition.indexes, by);
  return { ...definition, partitioning: withCount({ by, count: partitions ?? kept?.count }) };
}

/** Declaring the others again would make them optional or required, as they are in the file. */
async function newColumns(tx: TransactionContext, key: string, schema: Schema): Promise<Schema> {
  const stored = (await internalsOf(tx).batchTable(key).metadata())?.schema.names;
  return stored === undefined ? schema : schema.select(schema.names.filter((name) => !stored.includes(name)));
}

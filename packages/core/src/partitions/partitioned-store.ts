/**
 * Lets a writer see a partitioned table as one table. Each read and write goes to the partitions that it
 * concerns, and a change of the definition to the marker and all of them (PT-2). The key of a partition, and
 * that of any other table, passes through.
 */
import type { RecordBatch } from "apache-arrow";
import { each, type Flow, run, wait } from "../access/flow.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { IndexedTable, TableGuards } from "../access/table-guards.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { openDeclared, type TableStore } from "../access/table-store.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import type { Cells } from "../cells/cell.ts";
import { KhonsuError } from "../errors.ts";
import { checkKey } from "../key.ts";
import { checkPartitionColumns } from "../schema/partitioning.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { IndexQuery, IndexRange } from "../table/index-range.ts";
import { layoutOf, notForPartitions, type PartitionLayout } from "../table/partition-layout.ts";
import type { TableChange } from "../table/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import { keysToRead } from "./partition-keys.ts";
import { policyOfPartitions, SpreadTable } from "./spread-table.ts";

/** @internal */
export interface NamedTable extends IndexedTable {
  readonly name: string;
}

/** Its methods guard the definition of each key that they use. @internal */
export class PartitionedStore {
  /** Only declared, as in `ScopedState`, since the store of the rules extends this class. */
  declare readonly stored: TableStore;
  declare readonly guards: TableGuards;

  constructor(stored: TableStore, guards: TableGuards) {
    this.stored = stored;
    this.guards = guards;
  }

  /** Lets `metadata` ask the shard that the rows will go to, and not that of the marker (PT-3). */
  expect(name: string, rows: RecordBatch): void {
    const layout = this.stored.layoutOf(name);
    const by = layout?.partitioning.by ?? [];
    if (by.length === 0 || rows.numRows === 0 || !by.every((column) => rows.schema.names.includes(column)))
      return;
    this.stored.partition(layout!, layout!.numberReader(rows)(0));
  }

  metadata(name: string): MaybePromise<TableMetadata | undefined> {
    const { stored } = this;
    const layout = stored.isLocal ? undefined : stored.layoutOf(name);
    const key = layout && stored.nearby(layout);
    if (key === undefined) return this.metadataOfKey(name);
    return andThen(this.metadataOfKey(key), (found) =>
      layout!.fits(found?.definition) ? found : this.metadataOfKey(name),
    );
  }

  /** For a partitioned table, that of its marker. */
  metadataOfKey(key: string): MaybePromise<TableMetadata | undefined> {
    return andThen(this.stored.metadata(key), (found) => {
      this.guards.guardRules(key);
      return found;
    });
  }

  /** Rejects unless every replica of the table can store rules. */
  requireRules(name: string): MaybePromise<void> {
    return andThen(this.metadataOfKey(name), () => this.guards.requireRules(name));
  }

  /**
   * Guards the range in each partition that may have rows in it.
   *
   * @param range undefined for only the columns and the definition
   * @param on the columns of its index, which may show that only one partition has such rows
   */
  guardRange(name: string, range: IndexRange | undefined, on: readonly string[] = []): MaybePromise<void> {
    const { guards, stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return guards.guardRange(name, range);
    const keys =
      range === undefined
        ? [name, ...layout.keys]
        : keysToRead(stored, layout, layout.numberOfRange(on, range));
    return this.#inEach(layout, keys, (key) => guards.guardRange(key, range));
  }

  /** Whether a row has these values in a unique index, which the commit then verifies. */
  hasParent(table: NamedTable, index: number, cells: Cells): MaybePromise<boolean> {
    const { guards, stored } = this;
    const layout = stored.layoutOf(table.name);
    if (layout === undefined) return guards.hasParent(table.name, table, index, cells);
    const number = layout.numberOf(table.schema.names as string[], cells as KeyValue[]);
    const key = keysToRead(stored, layout, number)[0]!;
    return andThen(this.#load(layout, key), () => guards.hasParent(key, table, index, cells));
  }

  /** Whether any partition has a row in the range. @param isGuarded whether the commit verifies a "no" */
  hasRowIn(table: NamedTable, index: number, query: IndexQuery, isGuarded: boolean): MaybePromise<boolean> {
    const { guards, stored } = this;
    const layout = stored.layoutOf(table.name);
    if (layout === undefined) return guards.hasRowIn(table.name, table, index, query, isGuarded);
    const keys = keysToRead(stored, layout, layout.numberOfRange(table.indexes[index]!.definition.on, query));
    const hasRow = (key: string) =>
      andThen(this.#load(layout, key), () => guards.hasRowIn(key, table, index, query, isGuarded));
    return andThen(run(each(keys, hasRow)), (found) => found.includes(true));
  }

  /** Runs a step on the rows of a table. @param name the key of a partition, if it needs only that one */
  use<T>(table: NamedTable, step: (open: TableAccess) => T, name = table.name): MaybePromise<T> {
    const { guards, stored } = this;
    const { definition, keyColumn } = table;
    const layout = definition.partitioning && layoutOf(name, definition);
    if (layout === undefined) return stored.use(() => step(openDeclared(stored, name, table)));
    return stored.use(() => {
      if (!layout.fits(stored.layoutOf(name))) throw stored.redefined(name);
      return step(new SpreadTable(stored, layout, table, keyColumn, guards));
    });
  }

  /** All rows, in at least one batch. The table must exist. */
  readAll(name: string): MaybePromise<readonly RecordBatch[]> {
    const { stored } = this;
    const readKey = (key: string) =>
      andThen(stored.readAll(key, true), (batches) => {
        if (batches === undefined) throw stored.redefined(key);
        return batches;
      });
    const layout = stored.layoutOf(name);
    if (layout === undefined) return readKey(name);
    const read = (key: string) => andThen(this.#load(layout, key), () => readKey(key));
    return andThen(run(each(keysToRead(stored, layout, undefined), read)), (parts) => parts.flat());
  }

  add(name: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): MaybePromise<void> {
    const { stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return stored.add(name, rows, policy, isUpsert);
    const parts = new Map(Array.from(layout.split(rows), ([number, part]) => [layout.keys[number]!, part]));
    return this.addParts(layout, parts, policy, isUpsert);
  }

  /** Like `add`, for rows that are divided already. @param parts by the keys of partitions */
  addParts(
    layout: PartitionLayout,
    parts: ReadonlyMap<string, RecordBatch>,
    policy: ConflictPolicy,
    isUpsert: boolean,
  ): MaybePromise<void> {
    const { stored } = this;
    refuseResolver(layout.table, policy.onConflict);
    const used = policyOfPartitions(layout, policy);
    return this.#inEach(layout, [...parts.keys()], (key) => stored.add(key, parts.get(key)!, used, isUpsert));
  }

  put(name: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): MaybePromise<void> {
    const { stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return stored.put(name, rows, options);
    const used = this.#wholeOptions(layout, options);
    if (rows === undefined) return run(this.#replace(name, layout, undefined, undefined, used));
    const [parts, none] = [layout.split(rows), emptyBatchOf(declaredSchema(rows.schema))];
    return this.#inEach(layout, layout.keys, (key, number) =>
      stored.put(key, parts.get(number) ?? none, used),
    );
  }

  replaceTable(
    name: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): MaybePromise<void> {
    const old = this.stored.layoutOf(name);
    if (old === undefined && definition?.partitioning === undefined)
      return this.stored.replaceTable(name, rows, definition, options);
    const used =
      old === undefined ? { ...options, onConflict: "fail" as const } : this.#wholeOptions(old, options);
    return run(this.#replace(name, old, rows, definition, used));
  }

  /**
   * Writes only this key, so that each partition can be restored by a transaction of its own. A table that it
   * replaces loses all its partitions, so that old and restored rows are never read together.
   */
  *restoreKey(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): Flow<void> {
    const { stored } = this;
    yield* wait(this.metadataOfKey(key));
    const dropped = stored.layoutOf(key)?.keys ?? [];
    yield* each(dropped, (partition) => this.metadataOfKey(partition));
    for (const partition of dropped) stored.put(partition, undefined, undefined);
    if (definition?.rules !== undefined || definition?.partitioning !== undefined)
      yield* wait(this.guards.requireRules(key));
    yield* wait(stored.replaceTable(key, rows, definition, options));
  }

  changeDefinition(name: string, change: TableChange): MaybePromise<void> {
    const { stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return stored.changeDefinition(name, change);
    return this.#inEach(layout, [name, ...layout.keys], (key) => stored.changeDefinition(key, change));
  }

  /** @param rows undefined drops the table. It may then lack partitions. */
  *#replace(
    name: string,
    old: PartitionLayout | undefined,
    rows: RecordBatch | undefined,
    definition: TableDefinition | undefined,
    options: WriteOptions,
  ): Flow<void> {
    const { stored } = this;
    const next = layoutOf(name, definition);
    const keys = next?.keys ?? [];
    if (next !== undefined) {
      checkKey(keys.at(-1));
      checkPartitionColumns(rows!.schema, definition!.key, definition!.indexes, next.partitioning.by);
    }
    const dropped = old?.keys.filter((key) => !keys.includes(key)) ?? [];
    yield* each([name, ...dropped, ...keys], (key) => this.metadataOfKey(key));
    yield* each([name, ...keys], (key) => this.guards.requireRules(key));
    const ofPartitions = { onConflict: options.onConflict };
    for (const key of dropped) stored.put(key, undefined, ofPartitions);
    if (rows === undefined) return stored.put(name, undefined, options);
    const none = emptyBatchOf(declaredSchema(rows.schema));
    const parts = next?.split(rows);
    yield* wait(stored.replaceTable(name, parts === undefined ? rows : none, definition, options));
    for (const [number, key] of keys.entries())
      yield* wait(stored.replaceTable(key, parts!.get(number) ?? none, definition, ofPartitions));
  }

  /** The options of a write of all partitions. Dropping it in only some of them would leave a mixture. */
  #wholeOptions({ table, isCopied }: PartitionLayout, options: WriteOptions = {}): WriteOptions {
    const { onConflict = this.stored.policy.onConflict, keyColumn, ifVersion, ifAbsent } = options;
    if (ifVersion !== undefined) throw notForPartitions(table, "ifVersion");
    if (ifAbsent === true) {
      const message = `Cannot write ${JSON.stringify(table)}: expected it absent, found a partitioned table`;
      throw new KhonsuError("KHONSU_VERSION_MISMATCH", message, {
        conflicts: [{ kind: "version", key: table }],
      });
    }
    refuseResolver(table, onConflict);
    return { keyColumn, onConflict: isCopied || onConflict === "ignore" ? "fail" : onConflict };
  }

  /** The definitions are fetched together. The steps run in turn, so that none follows a failure. */
  #inEach(
    layout: PartitionLayout,
    keys: readonly string[],
    step: (key: string, position: number) => MaybePromise<void>,
  ): MaybePromise<void> {
    const load = (key: string) => this.#load(layout, key);
    function* steps(): Flow<void> {
      yield* each(keys, load);
      for (const [position, key] of keys.entries()) yield* wait(step(key, position));
    }
    return run(steps());
  }

  /** Guards the definition of a partition, and makes sure that it has the layout. */
  #load(layout: PartitionLayout, key: string): MaybePromise<void> {
    return andThen(this.metadataOfKey(key), (found) => {
      if (!layout.fits(found?.definition)) throw this.stored.misplaced(layout, key);
    });
  }
}

function refuseResolver(table: string, onConflict: ConflictPolicy["onConflict"]): void {
  if (typeof onConflict === "function") throw notForPartitions(table, "a resolver function");
}

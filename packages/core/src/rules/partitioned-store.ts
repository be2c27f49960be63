/**
 * Lets the rules see a partitioned table as one table. Each read and write goes to the partitions that it
 * concerns, and a change of the definition to the marker and all of them (PT-2). The key of a partition, and
 * that of any other table, passes through.
 */
import type { RecordBatch } from "apache-arrow";
import { each, type Flow, run, wait } from "../access/flow.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import type { Cells } from "../engine/cells/cell.ts";
import { KhonsuError } from "../errors.ts";
import { checkKey } from "../key.ts";
import { policyOfPartitions } from "../partitions/spread-table.ts";
import { checkPartitionColumns } from "../row-codec/partitioning.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { IndexQuery, IndexRange } from "../table/index-range.ts";
import { layoutOf, notForPartitions, type PartitionLayout } from "../table/partition-layout.ts";
import type { TableChange } from "../table/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import type { CascadeCounts } from "./cascade-counts.ts";
import type { RuleStore } from "./rule-store.ts";
import { RuledTable } from "./ruled-table.ts";

/** The `RuleStore` of a kind of store. Its methods take the keys as they are stored. @internal */
export interface StoredTables extends RuleStore {
  /** The layout as far as the transaction knows it. A client may have an outdated one (PT-4). */
  layoutOf(name: string): PartitionLayout | undefined;
  /**
   * A partition in a shard that the transaction uses. Undefined if it has used none, or there are no shards.
   */
  nearby(layout: PartitionLayout): string | undefined;
  /** Tells it that the transaction uses a partition. */
  visit(layout: PartitionLayout, number: number): void;
  /**
   * The error for a partition that does not have the layout which the transaction has found for its table.
   */
  misplaced(layout: PartitionLayout, key: string): unknown;
  /** Like `use`, on a `SpreadTable`. It guards the rules of each partition that the step opens. */
  useSpread<T>(table: RuledTable, layout: PartitionLayout, step: (open: TableAccess) => T): MaybePromise<T>;
}

/** @internal */
export class PartitionedStore<S extends StoredTables = StoredTables> implements RuleStore {
  readonly stored: S;
  cascades: CascadeCounts | undefined = undefined;

  constructor(stored: S) {
    this.stored = stored;
  }

  get isLocal(): boolean {
    return this.stored.isLocal;
  }

  get writes(): RuleStore["writes"] {
    return this.stored.writes;
  }

  get policy(): ConflictPolicy {
    return this.stored.policy;
  }

  get heap(): RuleStore["heap"] {
    return this.stored.heap;
  }

  get sequences(): RuleStore["sequences"] {
    return this.stored.sequences;
  }

  uniqueName(): string {
    return this.stored.uniqueName();
  }

  hasReplaced(name: string): boolean {
    return this.stored.hasReplaced(name);
  }

  dependsOn(name: string): boolean {
    return this.stored.dependsOn(name);
  }

  sizeToConvert(name: string): ReturnType<NonNullable<RuleStore["sizeToConvert"]>> {
    return this.stored.sizeToConvert?.(name);
  }

  noteRefusal(name: string, error: unknown): unknown {
    return this.stored.noteRefusal(name, error);
  }

  /** Lets `metadata` ask the shard that the rows will go to, and not that of the marker (PT-3). */
  expect(name: string, rows: RecordBatch): void {
    const layout = this.stored.layoutOf(name);
    const by = layout?.partitioning.by ?? [];
    if (by.length === 0 || rows.numRows === 0 || !by.every((column) => rows.schema.names.includes(column)))
      return;
    this.stored.visit(layout!, layout!.numberReader(rows)(0));
  }

  metadata(name: string): MaybePromise<TableMetadata | undefined> {
    const { stored } = this;
    const layout = stored.isLocal ? undefined : stored.layoutOf(name);
    const key = layout && stored.nearby(layout);
    if (key === undefined) return stored.metadata(name);
    return andThen(stored.metadata(key), (found) =>
      layout!.fits(found?.definition) ? found : stored.metadata(name),
    );
  }

  guardRules(name: string): void {
    this.stored.guardRules(name);
  }

  requireRules(name: string): MaybePromise<void> {
    return andThen(this.stored.metadata(name), () => this.stored.requireRules(name));
  }

  guardRange(name: string, range: IndexRange | undefined, on: readonly string[] = []): MaybePromise<void> {
    const { stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return stored.guardRange(name, range);
    const keys =
      range === undefined ? [name, ...layout.keys] : this.#toRead(layout, layout.numberOfRange(on, range));
    return this.#inEach(layout, keys, (key) => stored.guardRange(key, range));
  }

  hasParent(table: RuledTable, index: number, cells: Cells): MaybePromise<boolean> {
    const { stored } = this;
    const layout = stored.layoutOf(table.name);
    if (layout === undefined) return stored.hasParent(table, index, cells);
    const key = this.#toRead(
      layout,
      layout.numberOf(table.schema.names as string[], cells as KeyValue[]),
    )[0]!;
    const partition = RuledTable.of(key, table.schema, table.definition);
    return andThen(this.#load(layout, key), () => stored.hasParent(partition, index, cells));
  }

  hasRowIn(table: RuledTable, index: number, query: IndexQuery, isGuarded: boolean): MaybePromise<boolean> {
    const { stored } = this;
    const layout = stored.layoutOf(table.name);
    if (layout === undefined) return stored.hasRowIn(table, index, query, isGuarded);
    const keys = this.#toRead(layout, layout.numberOfRange(table.indexes[index]!.definition.on, query));
    const hasRow = (key: string) =>
      andThen(this.#load(layout, key), () =>
        stored.hasRowIn(RuledTable.of(key, table.schema, table.definition), index, query, isGuarded),
      );
    return andThen(run(each(keys, hasRow)), (found) => found.includes(true));
  }

  use<T>(table: RuledTable, step: (open: TableAccess) => T): MaybePromise<T> {
    const layout = table.definition.partitioning && layoutOf(table.name, table.definition);
    return layout === undefined ? this.stored.use(table, step) : this.stored.useSpread(table, layout, step);
  }

  readAll(name: string): MaybePromise<readonly RecordBatch[]> {
    const { stored } = this;
    const layout = stored.layoutOf(name);
    if (layout === undefined) return stored.readAll(name);
    const read = (key: string) => andThen(this.#load(layout, key), () => stored.readAll(key));
    return andThen(run(each(this.#toRead(layout, undefined), read)), (parts) => parts.flat());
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
    yield* wait(stored.metadata(key));
    const dropped = stored.layoutOf(key)?.keys ?? [];
    yield* each(dropped, (partition) => stored.metadata(partition));
    for (const partition of dropped) yield* wait(stored.put(partition, undefined, undefined));
    if (definition?.rules !== undefined || definition?.partitioning !== undefined)
      yield* wait(stored.requireRules(key));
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
    yield* each([name, ...dropped, ...keys], (key) => stored.metadata(key));
    yield* each([name, ...keys], (key) => stored.requireRules(key));
    const ofPartitions = { onConflict: options.onConflict };
    for (const key of dropped) yield* wait(stored.put(key, undefined, ofPartitions));
    if (rows === undefined) return yield* wait(stored.put(name, undefined, options));
    const none = emptyBatchOf(declaredSchema(rows.schema));
    const parts = next?.split(rows);
    yield* wait(stored.replaceTable(name, parts === undefined ? rows : none, definition, options));
    for (const [number, key] of keys.entries())
      yield* wait(stored.replaceTable(key, parts!.get(number) ?? none, definition, ofPartitions));
  }

  /** The options of a write of all partitions. Dropping it in only some of them would leave a mixture. */
  #wholeOptions({ table, isCopied }: PartitionLayout, options: WriteOptions = {}): WriteOptions {
    const { onConflict = this.policy.onConflict, keyColumn, ifVersion, ifAbsent } = options;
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

  /** @param number undefined for all partitions, or for one copy */
  #toRead(layout: PartitionLayout, number: number | undefined): readonly string[] {
    if (number !== undefined) return [layout.keys[number]!];
    return layout.isCopied ? [this.stored.nearby(layout) ?? layout.keys[0]!] : layout.keys;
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
    return andThen(this.stored.metadata(key), (found) => {
      if (!layout.fits(found?.definition)) throw this.stored.misplaced(layout, key);
    });
  }
}

function refuseResolver(table: string, onConflict: ConflictPolicy["onConflict"]): void {
  if (typeof onConflict === "function") throw notForPartitions(table, "a resolver function");
}

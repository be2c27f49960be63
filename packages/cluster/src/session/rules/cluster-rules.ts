/** The reads and writes of the rules in a transaction on a cluster. */
import type { MaybePromise, WriteOptions } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { andThen, type CellRow, type Cells, memoize } from "@khonsu/core/internal";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import {
  doRowsFit,
  encodeDefinition,
  encodeQuery,
  type HeapGuard,
  hasSetNull,
  type IndexQuery,
  type IndexRange,
  layoutOf,
  type OwnCommit,
  PARTITION_PREFIX,
  type PartitionLayout,
  type RuledTable,
  type RuleStore,
  Sequences,
  type StoredTables,
  selectionOf,
  type TableAccess,
  type TableChange,
  type TableDefinition,
  type TableMetadata,
  TransactionSequences,
  tableOfKey,
} from "@khonsu/core/tables";
import { type ConflictPolicy, scanPlan } from "@khonsu/core/transactions";
import { chunksOf } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { GUARDS_VERSION, SET_NULL_VERSION } from "../../shard/feature-versions.ts";
import { hashOfRules } from "../../shard/tables/rule-guards.ts";
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import type { ClusterState } from "../cluster-state.ts";
import { spreadTable } from "../partitions/open-partition.ts";
import { needsUpgrade } from "../reported-versions.ts";
import { addRows } from "../tables/added-rows.ts";
import { committedTables } from "../tables/list-tables.ts";
import { localTable } from "../tables/local-table.ts";
import { ownMetadata } from "../tables/own-metadata.ts";
import { prepareDefinition, requireDefinitions } from "../tables/own-tables.ts";
import { ShardTable } from "../tables/shard-table.ts";
import { MissingRead, TableOperation } from "../tables/table-operation.ts";
import { declaredValue, putOf } from "../tables/whole-writes.ts";
import { isByRow, lastRowsOf, replacesValue } from "../write-intent.ts";
import { GuardLog, TableGuard } from "./guard-log.ts";

/** The sessions of a client or of a node share their blocks. */
const sequencesOf = memoize((_: ShardAccess) => new Sequences(true));

export class ClusterRuleStore implements StoredTables {
  readonly isLocal = false;
  readonly writes: RuleStore["writes"];
  readonly policy: ConflictPolicy;
  readonly heap: HeapGuard;
  readonly sequences: TransactionSequences;
  readonly #state: ClusterState;
  readonly #guards = new GuardLog();

  constructor(state: ClusterState, commit: OwnCommit) {
    this.writes = state.writes;
    this.policy = state.policy;
    this.heap = state.host;
    this.#state = state;
    this.sequences = new TransactionSequences(sequencesOf(state.host.shards), commit);
    state.guards = this.#guards;
  }

  uniqueName(): string {
    return `${this.#state.id}-${this.#state.host.randomId().toString(36)}`;
  }

  metadata(name: string): MaybePromise<TableMetadata | undefined> {
    const state = this.#state;
    // A replica in this process has it without a request.
    if (!state.tables.isKnown(name)) localTable(state, name);
    return andThen(ownMetadata(state, name), (metadata) => {
      this.#guardOf(name);
      return metadata;
    });
  }

  guardRules(name: string): void {
    this.#guardOf(name);
  }

  guardRange(name: string, range: IndexRange | undefined): void {
    const { isolation, writes } = this.#state;
    const write = writes.get(name);
    if (replacesValue(write?.intent)) return;
    const guard = this.#guardOf(name);
    if (range === undefined) guard.addRange("");
    // The shard certifies the reads themselves under serializable.
    else if (isolation === "serializable") return;
    // An index that the transaction has added or changed means nothing in the committed table.
    else if (write?.ownsDefinition === true) guard.addRange(WHOLE_TABLE_QUERY);
    else guard.addRange(encodeQuery({ ...range, isReverse: false, limit: Number.POSITIVE_INFINITY }));
  }

  hasParent(table: RuledTable, index: number, cells: Cells): MaybePromise<boolean> {
    const state = this.#state;
    const { name, keyColumn, primary } = table;
    const query = table.indexes[index]!.lookupOf(cells, cells)!;
    const key = index === 0 ? primary.keyOf(cells)! : undefined;
    const lookUp = () =>
      this.use(
        table,
        (open) =>
          (key === undefined ? open.select(index, query, true)[0] : open.find(key, true)) !== undefined,
      );
    const lookUpGuarded = () =>
      andThen(lookUp(), (isFound) => {
        if (isFound) this.guardRange(name, query);
        return isFound;
      });
    const intent = state.writes.get(name)?.intent;
    if (!isByRow(intent, keyColumn)) return lookUpGuarded();
    const own = lastRowsOf(intent, keyColumn);
    // The write of a row conflicts with its deletion.
    if (key !== undefined && own?.find(key) !== undefined) return lookUp();
    const [guard, text] = [this.#guardOf(name), encodeQuery(query)];
    if (guard.hasParent(text) && (own === undefined || key !== undefined)) return true;
    // These reads are not recorded, so that a change of the parent's other columns is no conflict.
    const rows: MaybePromise<readonly CellRow[] | undefined> =
      key === undefined
        ? andThen(state.tables.range(name, keyColumn, query, false), (range) => range?.rows)
        : andThen(
            state.fetchCells({ key: name, keyColumn, rows: [key], query: "" }),
            ({ found }) => found?.rows,
          );
    return andThen(rows, (found) => {
      const row = found?.[0];
      if (row === undefined || own?.find(key ?? primary.keyOf(row)!) !== undefined) return lookUpGuarded();
      guard.addParent(text);
      return true;
    });
  }

  hasRowIn(table: RuledTable, index: number, query: IndexQuery, isGuarded: boolean): MaybePromise<boolean> {
    const { name, keyColumn } = table;
    const write = this.#state.writes.get(name);
    const lookUp = () => this.use(table, (open) => open.select(index, query, true).length > 0);
    // The committed table may have other indexes.
    if (replacesValue(write?.intent) || write?.ownsDefinition === true) return lookUp();
    return andThen(this.#state.tables.range(name, keyColumn, query, false), (range) => {
      // The transaction may have deleted the row.
      const isTaken = range !== undefined && range.rows.length > 0 && (write === undefined || lookUp());
      return andThen(isTaken, (isFound) => {
        if (!isFound && isGuarded) this.#guardOf(name).addRange(encodeQuery(query));
        return isFound;
      });
    });
  }

  hasReplaced(name: string): boolean {
    return this.#state.writes.get(name)?.intent.kind === "put";
  }

  dependsOn(name: string): boolean {
    const { reads, writes } = this.#state;
    return writes.get(name) !== undefined || reads.get(name) !== undefined;
  }

  use<T>(table: RuledTable, step: (open: TableAccess) => T): MaybePromise<T> {
    return this.#run((operation) => step(this.#open(operation, table)));
  }

  useSpread<T>(table: RuledTable, layout: PartitionLayout, step: (open: TableAccess) => T): MaybePromise<T> {
    return this.#run((operation) => {
      if (!layout.fits(this.#state.layoutOf(table.name))) throw redefined(table.name);
      return step(spreadTable(operation, layout, { metadata: table, onOpen: (key) => this.#guardOf(key) }));
    });
  }

  #run<T>(attempt: (operation: TableOperation) => T): MaybePromise<T> {
    const operation = new TableOperation(this.#state);
    const first = operation.attempt(attempt);
    return first instanceof MissingRead ? operation.finish(attempt, first) : first;
  }

  layoutOf(name: string): PartitionLayout | undefined {
    return this.#state.layoutOf(name);
  }

  nearby(layout: PartitionLayout): string | undefined {
    return this.#state.layouts.nearby(layout);
  }

  visit({ keys }: PartitionLayout, number: number): void {
    this.#state.layouts.visit(number, keys.length);
  }

  misplaced(layout: PartitionLayout, key: string): unknown {
    return this.#state.layouts.misplaced(layout, key);
  }

  async readAll(name: string): Promise<readonly RecordBatch[]> {
    const value = await this.#state.value(name, true);
    if (value === undefined) throw redefined(name);
    return chunksOf(value);
  }

  async sizeToConvert(name: string): Promise<{ readonly rows: number; readonly bytes: number }> {
    const layout = this.layoutOf(name);
    const isWhole = layout === undefined || layout.isCopied;
    const selection = isWhole
      ? { key: layout?.keys[0] ?? name }
      : { prefix: `${PARTITION_PREFIX}${name}\u0000` };
    const stored = await committedTables(this.#state, scanPlan(selectionOf(selection)).range, 0);
    const sum = (of: "rows" | "bytes") => stored.reduce((total, each) => total + each[of], 0);
    return { rows: sum("rows"), bytes: sum("bytes") };
  }

  add(name: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): void {
    addRows(this.#state, name, rows, isUpsert ? policy.keyColumn : undefined, policy);
  }

  put(name: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): void {
    putOf(this.#state, name, rows, options)();
  }

  async replaceTable(
    name: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): Promise<void> {
    if (definition !== undefined) await requireDefinitions(this.#state, name);
    if (hasSetNull(definition?.rules)) await this.#requireVersion(name, SET_NULL_VERSION);
    const { layouts } = this.#state.host.known;
    if (layoutOf(name, definition) !== undefined && !layouts.has(name))
      layouts.set(name, { layout: undefined, isConfirmed: true });
    this.put(name, undefined, options);
    putOf(this.#state, name, declaredValue(name, rows, definition), options)();
  }

  async changeDefinition(name: string, change: TableChange): Promise<void> {
    if (hasSetNull(change.rules)) await this.#requireVersion(name, SET_NULL_VERSION);
    (await prepareDefinition(this.#state, name, change))();
  }

  async requireRules(name: string): Promise<void> {
    await this.#requireVersion(name, GUARDS_VERSION);
    this.#guards.hasMetRules = true;
    this.#guardOf(name);
  }

  noteRefusal(name: string, error: unknown): unknown {
    return this.#state.tables.noteRefusal(name, error);
  }

  async #requireVersion(name: string, version: number): Promise<void> {
    if (!(await this.#state.tables.hasVersion(name, version, true))) throw needsUpgrade(name);
  }

  #open(operation: TableOperation, { name, keyColumn, schema, definition }: RuledTable): TableAccess {
    // PT-4: a partition that a conversion has removed or refilled must not read as empty.
    const layout = definition.partitioning && layoutOf(tableOfKey(name), definition);
    const own = layout === undefined ? operation : operation.inPartition(layout, name);
    const open = localTable(this.#state, name) ?? new ShardTable(own, name, keyColumn, schema);
    const { definition: found, schema: columns } = open.table;
    const isSame = found !== undefined && encodeDefinition(found) === encodeDefinition(definition);
    // Under read committed a read may bring a newer table, in which cells have other positions.
    if (!isSame || !doRowsFit(schema, columns)) throw redefined(name);
    return open;
  }

  #guardOf(key: string): TableGuard {
    let guard = this.#guards.tables.get(key);
    if (guard !== undefined) return guard;
    const { isolation, reads, tables, writes } = this.#state;
    // An earlier write has not passed the rules, so the table must have none, and the layout of that write.
    const isWritten = (writes.get(key)?.intent.kind ?? "ensure") !== "ensure";
    const stored = tables.known(key)?.definition;
    const definition = isWritten
      ? (this.#state.usedLayouts?.hashOf(key) ?? 0)
      : hashOfRules(stored && encodeDefinition(stored));
    const since =
      isolation === "read-committed"
        ? (tables.metadataVersion(key) ?? reads.get(key)?.version ?? BEFORE_ANY)
        : undefined;
    guard = new TableGuard({ key, definition, since });
    this.#guards.tables.set(key, guard);
    this.#guards.hasMetRules ||= definition !== 0;
    return guard;
  }
}

function redefined(name: string): ClusterError {
  const message = `Another transaction has changed the definition of ${JSON.stringify(name)}`;
  return new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: true });
}

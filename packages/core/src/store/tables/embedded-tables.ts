/** The keys of an embedded transaction, for the handles of its tables and for its rules. */
import type { RecordBatch, Schema } from "apache-arrow";
import { rowTypeOf, type TableMetadata } from "../../access/table-metadata.ts";
import type { TableStore } from "../../access/table-store.ts";
import { declaredTable } from "../../engine/draft.ts";
import { RowBuffer } from "../../engine/row-buffer.ts";
import { RowStore } from "../../engine/rows/row-store.ts";
import { Table } from "../../engine/table.ts";
import { batchesOfContents, definitionOf, type Value } from "../../engine/value.ts";
import { writeConflict } from "../../isolation/commit-conflict.ts";
import type { HandleStore } from "../../row-api/keyed-table.ts";
import { keyNameAfter } from "../../row-codec/composite-key.ts";
import type { Row } from "../../row-codec/row-codec.ts";
import type { TransactionRules } from "../../rules/transaction-rules.ts";
import type { SomeRowType } from "../../schema/row-type.ts";
import type { TableDefinition } from "../../table/definition.ts";
import type { PartitionLayout } from "../../table/partition-layout.ts";
import { missingPartition } from "../../table/partition-layout.ts";
import type { TableChange } from "../../table/table-change.ts";
import type { ConflictPolicy } from "../../transaction/conflict-policy.ts";
import type { MaybePromise } from "../../transaction/promise.ts";
import { definingValue, noteDefinitionRead, noteRefusal, readCommitted } from "../../transaction/reads.ts";
import type { WriteOptions } from "../../transaction/transaction-context.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { put, startOf, stepsOf } from "../../transaction/writes.ts";
import { append, upsert } from "./added-rows.ts";
import { changeDefinition, requireDefinitions } from "./definition-writes.ts";
import { keyOfPartition, ownLayout, readRows, rulesOf } from "./embedded-partitions.ts";
import { keyColumnOf, OpenTable } from "./open-table.ts";

/** It has no state of its own, so a transaction may have any number of them. */
export class EmbeddedTables implements TableStore, HandleStore {
  readonly #state: TransactionState;

  constructor(state: TransactionState) {
    this.#state = state;
  }

  get isLocal(): boolean {
    return true;
  }

  get writes(): TableStore["writes"] {
    return this.#state.writes;
  }

  get policy(): ConflictPolicy {
    return this.#state.policy;
  }

  get heap(): undefined {
    return undefined;
  }

  get rules(): TransactionRules {
    return rulesOf(this.#state);
  }

  layoutOf(name: string): PartitionLayout | undefined {
    return this.#state.host.hasDefinitions ? ownLayout(this.#state, name) : undefined;
  }

  partition(layout: PartitionLayout, number: number | undefined): string {
    return keyOfPartition(layout, number);
  }

  nearby(): undefined {}

  use<T>(step: () => T): T {
    return step();
  }

  /** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if a partition is absent */
  open(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): OpenTable {
    const open = OpenTable.of(this.#state, key, keyColumn, schema);
    if (layout !== undefined && !open.exists) throw open.noteRefusal(missingPartition(layout, key));
    return open;
  }

  reopen(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): OpenTable {
    return this.open(key, keyColumn, schema, layout);
  }

  /** @throws as `open` */
  declared(key: string, layout?: PartitionLayout): TableMetadata | undefined {
    const value = this.#state.host.hasDefinitions ? definingValue(this.#state, key) : undefined;
    if (value instanceof Table && value.definition !== undefined) return value;
    if (layout !== undefined) throw this.noteRefusal(key, missingPartition(layout, key));
    return undefined;
  }

  needsDeclaration(name: string): boolean {
    return this.declared(name) === undefined;
  }

  declare(change: () => MaybePromise<void>): void {
    change();
  }

  together<I, T>(items: readonly I[], read: (item: I) => T): T[] {
    return items.map(read);
  }

  metadata(key: string): TableMetadata | undefined {
    return this.declared(key) ?? readMetadata(this.#state, key);
  }

  readAll(key: string, isLookup: boolean): readonly RecordBatch[] | undefined {
    const contents = readRows(this.#state, this.#state.scope, key, isLookup);
    return contents && batchesOfContents(contents);
  }

  batchesOf(name: string): readonly RecordBatch[] | undefined {
    return this.readAll(name, false);
  }

  add(key: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): void {
    (isUpsert ? upsert : append)(this.#state, key, rows, policy);
  }

  put(key: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): void {
    put(this.#state, key, rows, options);
  }

  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): void {
    const state = this.#state;
    if (definition !== undefined) requireDefinitions(state, key);
    const value =
      definition === undefined ? rows : declaredTable(RowStore.over(rows), definition, key).verify();
    put(state, key, undefined, options);
    if (definition !== undefined) state.host.hasDefinitions = true;
    put(state, key, value, options);
  }

  changeDefinition(key: string, change: TableChange): void {
    changeDefinition(this.#state, key, change);
  }

  noteRefusal(key: string, error: unknown): unknown {
    return noteRefusal(this.#state, key, error);
  }

  misplaced(layout: PartitionLayout, key: string): unknown {
    return missingPartition(layout, key);
  }

  /** Under read committed, the reservation of a thread may have replayed such a commit. */
  redefined(key: string): unknown {
    return writeConflict(key).toError();
  }
}

/** The columns and the key that a value has for the transaction. It reads rows only if they decide these. */
export function readMetadata(state: TransactionState, name: string): TableMetadata | undefined {
  let value: Value | undefined = definingValue(state, name);
  noteDefinitionRead(state, name);
  const entry = state.entry(name);
  const steps = stepsOf(entry);
  const definition = definitionOf(value);
  const committed = () => readCommitted(state, name, true)?.value;
  // Added rows can create a value, or give it an inferred key.
  if (
    definition === undefined &&
    steps !== undefined &&
    entry!.operation.kind !== "rows" &&
    !steps.onlyRows
  ) {
    entry!.isReadBack = true;
    // The last buffer still grows, so each call would apply all its rows again. It can change only the key.
    const buffer = steps.step instanceof RowBuffer ? steps.step : undefined;
    const below = buffer === undefined ? steps : steps.previous!;
    value = below.resultOver(startOf(entry) ?? committed(), state.snapshot);
    const former = value instanceof Table ? value.keyColumn : undefined;
    const keyColumn = buffer === undefined ? former : keyNameAfter(former, buffer.keyColumn);
    const schema = (value ?? buffer)?.schema;
    return schema && { schema, definition, keyColumn };
  }
  if (value === undefined && entry?.operation.kind !== "delete") committed();
  const schema = value?.schema ?? steps?.onlyRows?.schema;
  return schema && { schema, definition, keyColumn: keyColumnOf(state, name) };
}

/** @throws KhonsuError as `rowTypeOf` */
export function storedRowType(state: TransactionState, name: string): SomeRowType<Row> {
  try {
    return rowTypeOf(name, readMetadata(state, name), state.policy.keyColumn);
  } catch (error) {
    throw noteRefusal(state, name, error);
  }
}

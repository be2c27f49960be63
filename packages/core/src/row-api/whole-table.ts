/**
 * `tx.table` for a kind of store that can only read and write tables as a whole. It gives the same results as
 * a store that certifies rows, but more conflicts. Such a store does not support definitions.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import type { TableAccess } from "../access/table-access.ts";
import { metadataOfBatch, rowTypeOf } from "../access/table-metadata.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { Draft } from "../engine/draft.ts";
import { HiddenRuns } from "../engine/hidden-runs.ts";
import { countInRange, selectRows } from "../engine/range-scan.ts";
import { NO_SAVEPOINTS, RowBuffer } from "../engine/row-buffer.ts";
import { batchOfValue, NEWEST, tableBy } from "../engine/value.ts";
import { KhonsuError } from "../errors.ts";
import type { Row } from "../row-codec/row-codec.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { DEFAULT_POLICY } from "../transaction/options.ts";
import type { RowTableContext } from "../transaction/table-api.ts";
import type { MergeOptions, TransactionContext } from "../transaction/transaction-context.ts";
import type { ScopedState } from "../transaction/transaction-state.ts";
import { type HandleStore, KeyedTable, rowPolicy } from "./keyed-table.ts";

type AnyTable = KeyedTable<Row, string, unknown>;

export function wholeTable(
  tx: Pick<TransactionContext, "read" | "write">,
  state: ScopedState,
  name: string,
  type: SomeRowType<Row> | undefined,
  options: Pick<MergeOptions, "onConflict"> | undefined,
): RowTableContext<Row, string, unknown> {
  const policy = rowPolicy(DEFAULT_POLICY, options);
  const apply = <T>(batch: RecordBatch | undefined, method: (table: AnyTable) => T): T => {
    const source = new BatchSource(batch);
    const used = type ?? rowTypeOf(name, batch && metadataOfBatch(batch), policy.keyColumn);
    const result = method(new KeyedTable(source, state, state.scope, name, used, policy));
    const draft = new Draft(name, batch, NEWEST, batch);
    if (source.buffer !== undefined) draft.change(source.buffer);
    if (draft.value !== batch) tx.write(name, batchOfValue(draft.value!, NEWEST), options);
    return result;
  };
  const run = <T>(method: (table: AnyTable) => T): Promise<T> =>
    state.operations.modify(
      async () => tx.read(name),
      (batch) => apply(batch, method),
    );
  const runWith = <A, T>(given: A, method: (table: AnyTable, copy: A) => T): Promise<T> => {
    const copy = { ...given };
    return run((table) => method(table, copy));
  };
  return {
    get: (key, read) => run((table) => table.get(key, read)),
    rows: () => run((table) => table.rows()),
    insert: (row) => runWith(row, (table, copy) => table.insert(copy)),
    upsert: (row) => void runWith(row, (table, copy) => table.upsert(copy)),
    update: (key, changes) => runWith(changes, (table, copy) => table.update(key, copy)),
    delete: (key) => run((table) => table.delete(key)),
    page: (page) => run((table) => table.page(page)),
    count: (range) => run((table) => table.count(range)),
    deleteRange: (range) => run((table) => table.deleteRange(range)),
    by: (index) => ({
      get: (value, read) => run((table) => table.by(index).get(value, read)),
      page: (page) => run((table) => table.by(index).page(page)),
      count: (range) => run((table) => table.by(index).count(range)),
      delete: (range) => run((table) => table.by(index).delete(range)),
    }),
  };
}

/** Serves one operation, which reads nothing after its first write. */
class BatchSource implements HandleStore {
  readonly isLocal = true;
  readonly heap = undefined;
  buffer: RowBuffer | undefined = undefined;
  readonly #batch: RecordBatch | undefined;

  constructor(batch: RecordBatch | undefined) {
    this.#batch = batch;
  }

  open(name: string, keyColumn: string, schema: Schema): TableAccess {
    const table = tableBy(this.#batch ?? emptyBatchOf(schema), keyColumn, name, NEWEST);
    const reader = { table, snapshot: NEWEST, buffer: undefined, hiddenRunsOf: () => new HiddenRuns() };
    return {
      ...reader,
      exists: this.#batch !== undefined,
      isCurrent: true,
      hasRules: false,
      writesWholeRows: true,
      noteRefusal: (error) => error,
      noteRead: () => {},
      noteRowType: () => {},
      find: (key) => table.rowAt(key, NEWEST),
      mayHave: (key) => table.rowAt(key, NEWEST) !== undefined,
      select: (index, query) => selectRows(reader, index, query, null),
      count: (index, range) => countInRange(reader, index, range),
      rowIdOf: () => -1,
      write: (row) => {
        this.buffer ??= new RowBuffer(table, keyColumn);
        this.buffer.write(row, NO_SAVEPOINTS);
      },
    };
  }

  batchesOf(): readonly RecordBatch[] | undefined {
    return this.#batch && [this.#batch];
  }

  declared(): undefined {}

  layoutOf(): undefined {}

  needsDeclaration(name: string, type: SomeRowType): boolean {
    if (type.hasOnlyKey) return false;
    throw keepsNoDefinitions(name);
  }

  get rules(): never {
    return onlyIfDeclared();
  }

  readonly declare = onlyIfDeclared;
  readonly changeDefinition = onlyIfDeclared;
  readonly noteRefusal = onlyIfDeclared;
  readonly partition = onlyIfDeclared;
  readonly redefined = onlyIfDeclared;
  readonly reopen = onlyIfDeclared;
  readonly together = onlyIfDeclared;
}

function onlyIfDeclared(): never {
  throw new Error("Invariant: only a declared table has rules or partitions");
}

export function keepsNoDefinitions(table: string): KhonsuError {
  const message = `Cannot define the table ${JSON.stringify(table)}: this kind of store does not support definitions`;
  return new KhonsuError("KHONSU_STORAGE_FORMAT", message);
}

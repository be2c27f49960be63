/**
 * Rows of a table as cells, for the statements of SQL that run without its engine. Reads and writes use the
 * steps and the rules of `tx.table`, so they conflict in the same way in every kind of store.
 */
import { HEAP_BYTES } from "../access/heap-use.ts";
import { changeOf, checkUnique, tryInsert } from "../access/row-writes.ts";
import { LOOKUPS_MAX, type TableAccess } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { isDeclaredAs, type TableStore } from "../access/table-store.ts";
import { doRowsFit } from "../arrow/schema.ts";
import type { CellRow, Cells } from "../cells/cell.ts";
import { cellsOfRow } from "../cells/cell-types.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { emptyTable } from "../engine/empty-table.ts";
import type { IndexLayout } from "../engine/indexes/index-layout.ts";
import { batchOfProjected } from "../engine/projected-rows.ts";
import { PendingRow } from "../engine/row-buffer.ts";
import { someCells } from "../engine/table-reader.ts";
import { SpreadTable } from "../partitions/spread-table.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import type { RowEdit } from "../rules/row-writes.ts";
import { constraintViolated, isGuarded, PRIMARY_KEY } from "../table/definition.ts";
import { firstWith, type IndexQuery, type IndexRange } from "../table/index-range.ts";
import { describeKey } from "../table/key-column.ts";
import type { PartitionFilter } from "../table/partition-layout.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import type { Overwritten } from "../transaction/write-watch.ts";
import type { BatchAccess, WritingTransaction } from "./batch-access.ts";
import { rowPolicy } from "./keyed-table.ts";

/** The positions of the cells that the caller uses. Undefined: all of them. */
type Wanted = readonly number[] | undefined;

const REDEFINED = Symbol("redefined");

/**
 * A read gives undefined, and a write false, if the table no longer has the columns or the definition of its
 * metadata. Under read committed that can happen at any time.
 *
 * @internal
 */
export class CellTable {
  readonly #tx: WritingTransaction;
  readonly #name: string;
  readonly #store: TableStore;
  readonly #access: BatchAccess;
  readonly #metadata: TableMetadata;

  /** @param metadata must have a key */
  constructor(
    tx: WritingTransaction,
    name: string,
    store: TableStore,
    access: BatchAccess,
    metadata: TableMetadata,
  ) {
    this.#tx = tx;
    this.#name = name;
    this.#store = store;
    this.#access = access;
    this.#metadata = metadata;
  }

  /**
   * For each of some rows, the stored one that equals it in a unique index.
   *
   * @param index its name, or "" for the primary key
   * @param rows have at least the cells of the index, none of which is null
   */
  find(
    index: string,
    rows: readonly Cells[],
    wanted: Wanted,
  ): MaybePromise<readonly (CellRow | undefined)[] | undefined> {
    const store = this.#store;
    if (rows.length > LOOKUPS_MAX && !store.isLocal) return this.#findInWhole(index, rows);
    return this.#read(() => {
      const layout = store.layoutOf(this.#name);
      const { keyColumn, schema } = this.#metadata;
      if (index === "" && layout !== undefined) {
        const primary = this.#layoutOf("");
        // A lookup by key uses no other index, so a client need not fetch the definition of its partition.
        return store.together(rows, (cells) => {
          const key = primary.rowKeyOf(cells)!;
          const partition = store.partition(layout, layout.numberOfKey(keyColumn!, key));
          const open = store.reopen(partition, keyColumn!, schema, layout);
          const found = open.find(key);
          if (!doRowsFit(schema, open.table.schema)) throw REDEFINED;
          return found === undefined ? undefined : someCells(open.table, found, wanted);
        });
      }
      const open = this.#open();
      const number = open.table.indexNumber(index);
      const own = open.table.indexes[number]!.layout;
      return store.together(rows, (cells) => {
        const found =
          number === 0
            ? open.find(own.rowKeyOf(cells)!)
            : open.select(number, firstWith(index, own.entryOf(cells, cells, own.width)))[0];
        return found === undefined ? undefined : someCells(open.table, found, wanted);
      });
    });
  }

  /**
   * The rows of each query. The table must be declared.
   *
   * @param within the caller needs only the rows of these partitions
   */
  select(
    queries: readonly IndexQuery[],
    wanted: Wanted,
    within: PartitionFilter | undefined,
  ): MaybePromise<readonly (readonly CellRow[])[] | undefined> {
    return this.#read(() => {
      const open = this.#open();
      return this.#store.together(queries, (query) =>
        open
          .select(open.table.indexNumber(query.index), query, false, within)
          .map((found) => someCells(open.table, found, wanted)),
      );
    });
  }

  /** The number of rows in all of some ranges. The table must be declared. */
  count(ranges: readonly IndexRange[]): MaybePromise<number | undefined> {
    return this.#read(() => {
      const open = this.#open();
      const countIn = (range: IndexRange) => open.count(open.table.indexNumber(range.index), range);
      return this.#store.together(ranges, countIn).reduce((sum, count) => sum + count, 0);
    });
  }

  /**
   * Makes the changes of a statement as one operation (TB-7). Each row is checked when it is written, so no
   * update may change a key, or take a unique value that a later one gives up. A client needs a request for
   * each new row.
   *
   * @param edits only one, unless the table is declared. A new row gets the values of sequences in its cells.
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`. The table is left unchanged.
   */
  write(edits: readonly RowEdit[]): MaybePromise<boolean> {
    const metadata = this.#metadata;
    if (edits.length > 1 || isGuarded(metadata.definition))
      return this.#tx.withRules((rules) => rules.editRows(this.#name, metadata, edits));
    const written = this.#access.modify(() => this.#use(() => this.#writePlain(edits[0]!)));
    return andThen(written, (result) => result === true);
  }

  /** What these changes replace. */
  overwrittenBy(edits: readonly RowEdit[]): Overwritten {
    const keys = () => new Set(edits.map(({ old, cells }) => this.#layoutOf("").keyOf(old ?? cells!)));
    return { key: this.#name, rows: { keyColumn: this.#metadata.keyColumn!, keys } };
  }

  #writePlain({ old, cells }: RowEdit): true {
    const open = this.#open();
    const { table } = open;
    const policy = rowPolicy(this.#store.policy, undefined);
    const key = table.primary.layout.rowKeyOf(old ?? cells!)!;
    if (cells === undefined) open.write(new PendingRow(key, undefined, -1, policy.onConflict), policy);
    else if (old !== undefined) {
      if (table.hasUniqueCell(cells)) checkUnique(open, key, cells, old);
      open.write(changeOf(open, key, cells, old, policy), policy);
    } else {
      const row = new PendingRow(key, cells, -1, policy.onConflict);
      if (!tryInsert(open, row, policy))
        throw constraintViolated(
          this.#name,
          PRIMARY_KEY,
          describeKey(table.schema, table.keyColumns, row.key!),
        );
    }
    return true;
  }

  /** One read of the table costs a client less than so many requests. */
  async #findInWhole(index: string, rows: readonly Cells[]): Promise<(CellRow | undefined)[] | undefined> {
    const [name, { schema }] = [this.#name, this.#metadata];
    this.#store.heap?.checkHeap(rows.length * HEAP_BYTES.comparedKey);
    const value = await this.#access.readValue(false);
    if (value === undefined || !doRowsFit(schema, value.schema)) return undefined;
    const layout = this.#layoutOf(index);
    const columns = keyNameOf(layout.definition.on);
    const complete = rows.map((cells) => schema.fields.map((_, position) => cells[position] ?? null));
    const keys = keysIn(batchOfProjected({ schema, rows: complete, sources: [] }), columns, name);
    const found = value.find(columns, [...new Set(keys.map((key) => key!))]);
    const positions = new Map(keysIn(found, columns, name).map((key, row) => [key, row]));
    return keys.map((key) =>
      positions.has(key) ? cellsOfRow(schema, found, positions.get(key)!) : undefined,
    );
  }

  #layoutOf(index: string): IndexLayout {
    const { definition, keyColumn, schema } = this.#metadata;
    const table = emptyTable(this.#name, schema, definition, keyColumn!);
    return table.indexes[table.indexNumber(index)]!.layout;
  }

  /** Call it within a step. */
  #open(): TableAccess {
    const [store, metadata] = [this.#store, this.#metadata];
    const layout = store.layoutOf(this.#name);
    const open =
      layout === undefined
        ? store.open(this.#name, metadata.keyColumn!, metadata.schema)
        : SpreadTable.open(store, layout, metadata.keyColumn);
    if (!isDeclaredAs(open.table, metadata)) throw REDEFINED;
    return open;
  }

  #read<T>(step: () => T): MaybePromise<T | undefined> {
    return this.#access.read(() => this.#use(step));
  }

  #use<T>(step: () => T): MaybePromise<T | undefined> {
    return this.#store.use(() => {
      try {
        return step();
      } catch (error) {
        if (error === REDEFINED) return undefined;
        throw error;
      }
    });
  }
}

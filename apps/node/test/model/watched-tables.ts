/** The tables of a program, as a consumer of its watch knows them. */
import { isDeepStrictEqual } from "node:util";
import type { Change, TransactionContext } from "@khonsu/core";
import { changedPartOf, internalsOf, isWatched, layoutOf } from "@khonsu/core/tables";
import type { RecordBatch } from "apache-arrow";
import type { TableName, WholeRow } from "./program.ts";
import { type TableValues, withoutExtra } from "./table-values.ts";

/** PT-15: a table has the rows that were last reported for each partition, and for its own key. */
const nameOf = ({ key, partition, partitions }: Pick<Change, "key" | "partition" | "partitions">) =>
  `${key} ${partition} ${partitions}`;

export class WatchedTables {
  readonly #values: TableValues;
  readonly #parts = new Map<string, Map<number, WholeRow>>();

  constructor(values: TableValues) {
    this.#values = values;
  }

  rowsOf(table: TableName): WholeRow[] {
    return [...this.#parts]
      .flatMap(([name, rows]) => (name.startsWith(`${table} `) ? [...rows.values()] : []))
      .sort((a, b) => a.id - b.id);
  }

  apply(change: Change): void {
    const { key, rows } = change;
    if (rows === undefined) this.#parts.set(nameOf(change), new Map());
    const part = this.#parts.get(nameOf(change))!;
    this.#put(part, rows === undefined ? change.batch : rows.put);
    for (const deleted of rows?.deletedKeys ?? []) {
      const isDeleted = (id: number) =>
        isDeepStrictEqual(this.#values.keyOf(key as TableName, id), [deleted].flat());
      part.delete([...part.keys()].find(isDeleted)!);
    }
  }

  /** Reads a table again, after changes that no watch has reported. */
  async load(tx: TransactionContext, table: TableName): Promise<void> {
    for (const name of this.#parts.keys()) if (name.startsWith(`${table} `)) this.#parts.delete(name);
    const [listed] = await internalsOf(tx).listTables({ key: table });
    const range = { low: table, high: table, isHighIncluded: true };
    for (const key of layoutOf(table, listed!.definition)?.keys.filter((each) => isWatched(range, each)) ?? [
      table,
    ]) {
      const part = new Map<number, WholeRow>();
      this.#put(part, await tx.read(key));
      this.#parts.set(nameOf(changedPartOf(key)), part);
    }
  }

  #put(part: Map<number, WholeRow>, rows: RecordBatch | undefined): void {
    if (rows === undefined || rows.numRows === 0) return;
    for (const row of this.#values.check(withoutExtra(rows))) part.set(row.id, row);
  }
}

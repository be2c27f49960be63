/** Tests the accesses to a local table in which prepared transactions hold locks (TX-72). */
import { cellsOf, completeRow, type PendingRow, type TableReader } from "@khonsu/core/internal";
import { decodeQuery } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { LocalLocks } from "../../ports/shard-access.ts";
import type { IndexRead } from "../../shard/footprint.ts";
import type { Confinement } from "../confinement.ts";

export class LockedTable {
  readonly #key: string;
  readonly #reader: TableReader;
  readonly #locks: LocalLocks;
  readonly #confinement: Confinement;

  /** @param reader of the committed rows */
  constructor(key: string, reader: TableReader, locks: LocalLocks, confinement: Confinement) {
    this.#key = key;
    this.#reader = reader;
    this.#locks = locks;
    this.#confinement = confinement;
  }

  /** @param query as in `RowsRead` */
  checkRead(rows: readonly KeyValue[], query: string): void {
    const read = { key: this.#key, keyColumn: this.#reader.table.keyColumn, rows, query };
    this.#confinement.leaveFor(this.#locks, this.#locks.holderAgainstRead(this.#key, read));
  }

  /** It judges only this write. `Confinement.checkCommit` finds the locks that it misses. */
  checkWrite(row: PendingRow): void {
    const holder = this.#locks.holderAgainstWrite(this.#key, row.key, (read) => this.#affects(row, read));
    this.#confinement.leaveFor(this.#locks, holder);
  }

  #affects(row: PendingRow, { isParent, query }: IndexRead): boolean {
    const reader = this.#reader;
    const { snapshot, table } = reader;
    const range = decodeQuery(query);
    const layout = table.indexes.find((index) => index.layout.definition.name === range.index)?.layout;
    if (layout === undefined) return true;
    const found = row.key === null ? undefined : table.rowAt(row.key, snapshot);
    const wasInRange = found !== undefined && layout.isInRange(range, cellsOf(table, found));
    const isInRange = row.cells !== undefined && layout.isInRange(range, completeRow(reader, row));
    return isParent === true ? wasInRange && !isInRange : wasInRange || isInRange;
  }
}

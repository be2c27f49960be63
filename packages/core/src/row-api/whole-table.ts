/**
 * The rows of one table by their keys, in a transaction that can only read and write tables as a whole. It
 * gives the same results as `KeyedTable`, and more conflicts.
 */

import type { RowType } from "../row-codec/row-type.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { DELETED } from "../table/row-chunk.ts";
import { tableOver, toBatch } from "../table/stored-value.ts";
import type {
  MergeOptions,
  RowChanges,
  RowTableContext,
  TransactionContext,
} from "../transaction/transaction-context.ts";
import { checkKeyUnchanged } from "./keyed-table.ts";

export class WholeTable<R extends object, K extends keyof R & string> implements RowTableContext<R, K> {
  readonly #tx: Pick<TransactionContext, "read" | "upsert" | "update">;
  readonly #name: string;
  readonly #type: RowType<R, K>;
  readonly #options: Pick<MergeOptions, "onConflict">;

  constructor(
    tx: Pick<TransactionContext, "read" | "upsert" | "update">,
    name: string,
    type: RowType<R, K>,
    options: Pick<MergeOptions, "onConflict"> = {},
  ) {
    this.#tx = tx;
    this.#name = name;
    this.#type = type;
    this.#options = options;
  }

  async get(key: R[K]): Promise<R | undefined> {
    const found = this.#type.keyFrom(key);
    const batch = await this.#tx.read(this.#name);
    if (batch === undefined) return undefined;
    this.#type.format.checkSchema(batch.schema);
    const table = tableOver(batch, keyColumnIndex(batch.schema, this.#type.keyColumn, this.#name));
    const place = table.find(found, this.#name);
    return place < 0 ? undefined : (table.read(place, this.#type.format) as R);
  }

  async rows(): Promise<Iterable<R>> {
    const batch = await this.#tx.read(this.#name);
    return batch === undefined ? [] : this.#type.each([batch]);
  }

  upsert(row: R): void {
    this.#type.checkNames(row);
    const { keyColumn } = this.#type;
    this.#tx.upsert(this.#name, this.#type.toBatch([row]), { ...this.#options, keyColumn });
  }

  async update(key: R[K], changes: RowChanges<R, K>): Promise<boolean> {
    checkKeyUnchanged(this.#type.keyColumn, changes);
    this.#type.checkNames(changes);
    const row = await this.get(key);
    if (row === undefined) return false;
    this.upsert(Object.assign(row, changes));
    return true;
  }

  async delete(key: R[K]): Promise<void> {
    const found = this.#type.keyFrom(key);
    const remove = (batch: Parameters<typeof toBatch>[0]) => {
      const column = keyColumnIndex(batch.schema, this.#type.keyColumn, this.#name);
      return toBatch(
        tableOver(batch, column).apply([{ key: found, row: DELETED, plainKey: key }], this.#name),
      );
    };
    if ((await this.get(key)) === undefined) return;
    await this.#tx.update(this.#name, (batch) => batch && remove(batch), this.#options);
  }
}

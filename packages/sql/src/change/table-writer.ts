/**
 * Writes the effect of a statement to one key: by row if the table has a key, and otherwise whole. The size
 * of the table does not change the outcome (SQ-5).
 */
import { concatBatches, isKhonsuError, type MaybePromise } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  type BatchTable,
  eachKey,
  finish,
  HEAP_BYTES,
  type IndexDefinition,
  indexingKeys,
  inferredKey,
  keyIndexOf,
  keyNameOf,
  type Overwritten,
  offeredInternalsOf,
  ownKeyOf,
  plainKeyName,
  type Steps,
} from "@khonsu/core/tables";
import {
  concatWidening,
  fromChunks,
  type KeyValue,
  keysIn,
  narrowed,
  toRecordBatch,
} from "@khonsu/core/values";
import {
  changingRows,
  ordering,
  removingRows,
  replacingRows,
  takeRows,
  takingRows,
} from "../batches/merge-rows.ts";
import { inSlices } from "../batches/slices.ts";
import { NO_KEY } from "../tables/catalog.ts";
import { positionsIn, type TableShape } from "../tables/table-shape.ts";
import { verify } from "../tables/verify.ts";
import { needsKey } from "../text/check-statement.ts";
import { atomically, type ChangeSnapshot } from "../transaction/guarded-writes.ts";
import type { GeneratedValues } from "./generated-values.ts";

export class TableWriter {
  readonly shape: TableShape;
  /** Whether the transaction has got a write, even one that has failed. */
  hasBegunWrite = false;
  readonly #snapshot: ChangeSnapshot;
  readonly #key: string;
  readonly #table: BatchTable | undefined;

  constructor(snapshot: ChangeSnapshot, key: string, shape: TableShape) {
    this.shape = shape;
    this.#snapshot = snapshot;
    this.#key = key;
    this.#table = offeredInternalsOf(snapshot.tx).batchTable?.(key);
  }

  /** The keys of rows, for a table that has a key. */
  keysOf(
    rows: RecordBatch,
    index: IndexDefinition = this.shape.constraints[0]!,
  ): readonly (KeyValue | null)[] {
    this.#table?.heap?.checkHeap(rows.numRows * HEAP_BYTES.mappedKey);
    return keysIn(rows, keyNameOf(index.on), this.#key);
  }

  /** The stored rows that equal one of `rows` in a unique index. */
  async matching(index: IndexDefinition, rows: RecordBatch): Promise<RecordBatch> {
    return toRecordBatch(await this.#table!.matching(this.shape.metadata!, index, rows));
  }

  /** The stored rows that equal one of `rows` in any constraint. */
  colliding(rows: RecordBatch): Promise<RecordBatch[]> {
    return Promise.all(this.shape.constraints.map((index) => this.matching(index, rows)));
  }

  async replace(
    old: RecordBatch,
    rows: RecordBatch,
    keyColumn = this.shape.metadata!.keyColumn!,
  ): Promise<void> {
    await this.#table!.replace(this.shape.metadata!, keyColumn, old, rows, {
      run: inSlices,
      // Unless only SQL writes in the transaction, a program could see or undo a part of the write (SQ-11).
      apply: (overwritten, write) =>
        this.#apply([overwritten], () =>
          this.#snapshot.store === undefined ? finish(write()) : (inSlices(write()) as MaybePromise<void>),
        ),
    });
  }

  async insert(rows: RecordBatch): Promise<void> {
    const { tx } = this.#snapshot;
    const none = rows.slice(0, 0);
    if (this.shape.constraints.length > 0) return this.replace(none, rows);
    if (this.shape.metadata?.keyColumn === undefined) {
      // Without this read, the rows would create the table again after a concurrent DROP TABLE.
      await tx.has(this.#key);
      return this.#apply([], () => tx.append(this.#key, rows));
    }
    try {
      await this.replace(none, rows);
    } catch (error) {
      if (!isDuplicate(error)) throw error;
      // The first duplicate removes an inferred key.
      await this.#write(narrowed(concatWidening([toRecordBatch((await tx.read(this.#key))!), rows])));
    }
  }

  /** A writer for which the table has a key: its own, or else the one that INSERT OR REPLACE infers. */
  withKey(): TableWriter {
    const { metadata, constraints, schemaOfRows: schema } = this.shape;
    if (constraints.length > 0) return this;
    const keyColumn = this.#inferredKey();
    if (keyColumn === undefined || positionsIn(schema, keyIndexOf(keyColumn).on).includes(-1))
      throw needsKey("INSERT OR REPLACE");
    const shape = {
      ...this.shape,
      metadata: { ...metadata!, keyColumn },
      constraints: [keyIndexOf(keyColumn)],
    };
    return new TableWriter(this.#snapshot, this.#key, shape);
  }

  /** INSERT OR REPLACE of whole rows. Of several rows with one key the last one wins. */
  async upsert(rows: RecordBatch): Promise<void> {
    const [key] = this.shape.constraints;
    if (key === undefined) {
      const { tx } = this.#snapshot;
      await tx.has(this.#key);
      const keyColumn = this.#inferredKey();
      if (this.shape.schemaOfRows.metadata.has(NO_KEY) && keyColumn === undefined)
        throw needsKey("INSERT OR REPLACE");
      const steps = [
        () => tx.upsert(this.#key, rows, keyColumn === undefined ? {} : { keyColumn }),
        // A column that is not the key yet may have duplicates, which only a read or the commit finds.
        () => this.shape.metadata?.keyColumn !== keyColumn && verify(this.#snapshot, this.#key),
      ];
      return this.#apply([], () => atomically(tx, steps));
    }
    const last = new Map(this.keysOf(rows).map((each, row) => [each, row]));
    const distinct = takeRows([rows], [...last.values()]);
    const old = await this.matching(key, distinct);
    if (!this.#isReferredTo) return this.replace(old, distinct);
    // The references need to know which row each stored one becomes, so the new rows come last.
    const replacing = this.keysOf(old).map((each) => last.get(each)!);
    await this.replace(old, takeRows([rows], [...new Set([...replacing, ...last.values()])]));
  }

  /**
   * @param batches the rows that the statement has read. They are not read again: under read committed that
   *   could give other rows.
   * @param isWhole whether they are all rows of the table
   * @param changedAt the positions of the changed rows in `batches`
   * @param values the assigned columns, one row for each position; undefined to delete the rows
   */
  async change(
    batches: readonly RecordBatch[],
    isWhole: boolean,
    changedAt: ArrayLike<number>,
    values: RecordBatch | undefined,
  ): Promise<void> {
    const changed = values && (await inSlices(changingRows(batches, changedAt, values)));
    const positions = changed?.positions ?? (await inSlices(ordering(changedAt)))[0];
    const total = batches.reduce((sum, { numRows }) => sum + numRows, 0);
    const { metadata, constraints } = this.shape;
    if (isWhole && changed === undefined && positions.length === total && !this.#isReferredTo)
      return this.#write(narrowed(batches[0]!.slice(0, 0)));
    const keyColumn = isWhole ? await inSlices(this.#keyOfWhole(batches)) : metadata!.keyColumn;
    const old = changed?.old ?? (await inSlices(takingRows(batches, positions)));
    const movesKeys =
      values?.schema.fields.some(({ name }) => name === plainKeyName(keyColumn ?? "")) === true;
    let isByRow = keyColumn !== undefined && (constraints.length > 0 || !movesKeys);
    // An inferred key may be null.
    const check = (key: KeyValue | null) => (isByRow &&= key !== null);
    if (isByRow && metadata?.definition === undefined)
      await inSlices(eachKey(old, keyColumn!, this.#key, check));
    if (isByRow) return this.replace(old, changed?.rows ?? old.slice(0, 0), keyColumn);
    const all = concatBatches(batches);
    const steps = changed === undefined ? removingRows(all, positions) : replacingRows(all, changed);
    return this.#write(await inSlices(steps));
  }

  /** Replaces the table by rows with other types. */
  rewrite(rows: RecordBatch): Promise<void> {
    const key = this.shape.metadata?.definition?.key;
    if (key === undefined) return this.#write(rows);
    return this.#apply([{ key: this.#key }], () =>
      atomically(this.#snapshot.tx, [() => this.#table!.rewrite(rows, key)]),
    );
  }

  get #isReferredTo(): boolean {
    return (this.shape.metadata?.definition?.rules?.referrers.length ?? 0) > 0;
  }

  /** The key, or the store's key column if it is unique among these rows. */
  *#keyOfWhole(batches: readonly RecordBatch[]): Steps<string | undefined> {
    const { metadata } = this.shape;
    if (metadata === undefined || metadata.definition !== undefined) return metadata?.keyColumn;
    const keyColumn = metadata.keyColumn ?? this.#inferredKey();
    if (keyColumn === undefined) return undefined;
    try {
      yield* indexingKeys(fromChunks(batches), keyColumn, this.#key);
      return batches.some((batch) => batch.getChild(plainKeyName(keyColumn))!.nullCount > 0)
        ? undefined
        : keyColumn;
    } catch (error) {
      // There is no such column, or its values repeat or cannot be compared.
      if (isKhonsuError(error)) return undefined;
      throw error;
    }
  }

  /** The table's own key, or else the store's key column as an inferred one. */
  #inferredKey(): string | undefined {
    const { metadata, schemaOfRows: schema } = this.shape;
    const column = schema.metadata.has(NO_KEY) ? undefined : this.#table?.defaultKey;
    return ownKeyOf(metadata) ?? (column === undefined ? undefined : inferredKey(column));
  }

  #write(rows: RecordBatch): Promise<void> {
    return this.#apply([{ key: this.#key }], () => this.#snapshot.tx.write(this.#key, rows));
  }

  async #apply(overwritten: readonly Overwritten[], write: () => MaybePromise<void>): Promise<void> {
    this.hasBegunWrite = true;
    await this.#snapshot.write(overwritten, write);
    this.#snapshot.written.add(this.#key);
  }
}

/**
 * @param rows the new ones among those that `write` writes
 * @returns false if a generated value is taken, so that the statement has to run again (SQ-18)
 */
export async function writeUnlessTaken(
  writer: TableWriter,
  generated: GeneratedValues,
  rows: RecordBatch,
  write: () => Promise<void>,
): Promise<boolean> {
  try {
    await write();
    return true;
  } catch (error) {
    // Only a duplicate has an index. It is found before anything is written.
    const isTaken =
      isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED") && "index" in error && generated.mayCollide;
    if (isTaken && (await generated.dropTaken(await writer.colliding(rows)))) return false;
    throw error;
  }
}

function isDuplicate(error: unknown): boolean {
  return (
    isKhonsuError(error) && ["KHONSU_CONSTRAINT_VIOLATED", "KHONSU_KEY_COLUMN_DUPLICATE"].includes(error.code)
  );
}

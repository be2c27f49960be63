/**
 * The chunks of a value before `HELD_ROWS_VERSION`, which are compacted now and then. Before
 * `WIDENING_VERSION` an upsert writes all rows again, and `ReleasedDictionaries` may refuse rows (TX-43).
 */
import { KhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { assertSchemaFits, encodeBatches, xxHash32 } from "@khonsu/core/values";
import { mergeToBatch, type StoredValue, toBatch } from "../../values/stored-value.ts";
import { WIDENING_VERSION } from "../feature-versions.ts";
import { wrapRowErrors } from "../row-error.ts";
import { changedRows, decodeRows, type RowsChange } from "../rows-change.ts";
import type { ChangeMode } from "../transaction.ts";
import type { ChunkList } from "../values/chunk-list.ts";
import { withChanges, withChunk } from "../values/decode-chunks.ts";
import { readTableChunk, tableChunk } from "../values/table-chunks.ts";
import { compactedParts, isCompactionDue } from "./compaction.ts";
import { ReleasedDictionaries } from "./released-dictionaries.ts";

/** A `ShardValue`. */
interface Value {
  readonly chunkList: ChunkList;
  readonly definition: string | undefined;
  readonly hash: number;
  readonly isTable: boolean;
  readonly keyColumn: string | undefined;
  readonly usesDictionaries: boolean;
  decode(): StoredValue;
  decodeAfresh(): StoredValue;
}

/** An append or an upsert. */
interface Merge {
  readonly rows: Uint8Array;
  readonly batch: RecordBatch;
  readonly keyColumn: string | undefined;
  /** The chunk that the latest feature version adds: `rows`, unless they replace any. */
  readonly chunk: Uint8Array;
  readonly after: StoredValue;
}

type Following<V> = (before: V | undefined, last: Uint8Array, decoded?: StoredValue) => V;

export class ReleasedValues<V extends Value> {
  readonly #following: Following<V>;
  /** They are recorded for each new value, so that they need not be computed from all chunks. */
  readonly #dictionaries = new WeakMap<V, ReleasedDictionaries>();

  constructor(following: Following<V>) {
    this.#following = following;
  }

  /** Whether this feature version may refuse rows of the value because of dictionaries. */
  countsDictionaries(value: V, { version }: ChangeMode): boolean {
    return version < WIDENING_VERSION && value.usesDictionaries;
  }

  /** @throws RowError if the releases refuse the rows at their vote */
  merged(base: V, { rows, batch, keyColumn, chunk, after }: Merge, key: string, mode: ChangeMode): V {
    const { isVote, version } = mode;
    const released = this.#dictionariesOf(base, version)?.put(base.decode(), batch, keyColumn);
    if (released !== undefined && isVote === true) wrapRowErrors(() => assertAccepted(released, batch, key));
    if (chunk === rows) return this.#with(this.#following(base, rows, after), released);
    if (version >= WIDENING_VERSION) return this.#following(this.compacted(base, version), chunk, after);
    if (base.isTable) return this.#asTable(base, after, xxHash32(rows, base.hash), version, released);
    const merged = wrapRowErrors(() => mergeToBatch(base.decodeAfresh(), batch, keyColumn!, key));
    return this.#following(undefined, encodeBatches([merged]));
  }

  /** Follows the change that has led to `value`, if `countsDictionaries`. @throws RowError as `merged` */
  changed(base: V, value: V, change: RowsChange, key: string, { isVote, version }: ChangeMode): void {
    const earlier = this.#dictionariesOf(base, version)!;
    const before = base.decode();
    wrapRowErrors(() => {
      const released = releasedAfterChange(earlier, before, change);
      if (isVote === true && change.put !== undefined) assertAccepted(released, changedRows(change.put), key);
      this.#with(value, released);
    });
  }

  /** The value, or its compaction if there are many changes. */
  compacted(value: V, version: number): V {
    if (!isCompactionDue(value.chunkList, () => value.decode().numRows, version)) return value;
    return this.#asTable(value, value.decode(), value.hash, version, this.#dictionariesOf(value, version));
  }

  #asTable(
    { definition, keyColumn }: V,
    rows: StoredValue,
    hash: number,
    version: number,
    released: ReleasedDictionaries | undefined,
  ): V {
    const compacted = released?.compacted();
    let value: V | undefined;
    for (const part of compactedParts(toBatch(rows), version, compacted?.carrier))
      value = this.#following(value, tableChunk({ keyColumn, hash, definition, count: 0, ...part }), rows);
    return this.#with(value!, compacted);
  }

  #dictionariesOf(value: V, version: number): ReleasedDictionaries | undefined {
    if (!this.countsDictionaries(value, { version })) return undefined;
    if (!this.#dictionaries.has(value))
      this.#with(
        value,
        wrapRowErrors(() => releasedAfter(value.chunkList)),
      );
    return this.#dictionaries.get(value);
  }

  #with(value: V, released: ReleasedDictionaries | undefined): V {
    if (released !== undefined) this.#dictionaries.set(value, released);
    return value;
  }
}

function releasedAfter(chunks: Iterable<Uint8Array>): ReleasedDictionaries {
  let rows: StoredValue | undefined;
  let released: ReleasedDictionaries | undefined;
  for (const chunk of chunks) {
    const before = rows;
    rows = withChunk(before, chunk);
    const read = readTableChunk(chunk);
    if (released === undefined || read?.kind === "definition")
      released = ReleasedDictionaries.of(toBatch(rows!));
    else if (read === undefined || read.kind === "table")
      released = released.put(before!, toBatch(decodeRows(read?.rows ?? chunk)), undefined);
    else released = releasedAfterChange(released, before!, read);
  }
  return released!;
}

/** @param before the rows before the change, which they have accepted */
function releasedAfterChange(
  earlier: ReleasedDictionaries,
  before: StoredValue,
  change: RowsChange,
): ReleasedDictionaries {
  const { deleted, keyColumn, put } = change;
  const released = put === undefined ? earlier : earlier.put(before, changedRows(put), keyColumn);
  if (deleted === undefined) return released;
  const rows = withChanges(before, [{ ...change, deleted: undefined }], "")!;
  return released.deleted(rows, changedRows(deleted), keyColumn);
}

/** @throws KhonsuError if the releases refuse the rows that have led to this state */
function assertAccepted(released: ReleasedDictionaries, rows: RecordBatch, key: string): void {
  assertSchemaFits(released.schema, rows.schema, key);
  if (!released.isOverflowed) return;
  const message = `Cannot add rows to ${JSON.stringify(key)}: a dictionary has too many values for its indices`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}

/**
 * A value as a list of chunks with one schema, so that an append costs no more than its rows. A value is
 * immutable: an append creates a new one that shares the chunks of the old one, like a persistent list. Any
 * number of versions may exist at the same time. A value caches its combined batch. Once rows are merged in
 * by key, the value becomes a table.
 *
 * Two rules keep the list short after many appends:
 * - `FAN_OUT` chunks of similar size are merged into one (the logarithmic method of Bentley and Saxe 1980).
 *   So each row is copied at most three times, and n rows from small appends take about 200 chunks plus one
 *   per 2^18 rows.
 * - When the chunks are combined, into one batch or into equal ones, the result replaces the list.
 *
 * Snapshots and the history of commits keep earlier versions. If each kept its own combined batch, a key that
 * is read after every append would take a copy for each commit. So the version that was combined last gives
 * up its batch once a longer one is combined, and from then on takes its rows from that one.
 */
import { type RecordBatch, type Schema, Table } from "apache-arrow";
import { concatBatches, concatWidening, gatherAll, gatherRows, narrowed } from "../arrow/concat.ts";
import { hasDictionaries, haveSameIndexTypes } from "../arrow/dictionaries/index-types.ts";
import { bufferBytes } from "../arrow/logical-size.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { retypeBatch } from "../arrow/retype.ts";
import { assertRowsFit } from "../arrow/schema.ts";
import { addSizeBounds, fits, type SizeBounds, sizeBoundsOf } from "./capacity.ts";
import { continueHistory } from "./change-history.ts";
import type { Steps } from "./steps.ts";

/** The number of chunks of similar size that are merged into one. */
const FAN_OUT = 64;

/** Chunks with more rows are not merged, so no append copies more than 64 times as many, which is 2^20. */
const MERGED_ROWS_MAX = 16_384;

/** The lineages of single batches. A batch has the same one each time it becomes a value. */
const lineageOfBatch = new WeakMap<RecordBatch, object>();

export class ChunkedValue {
  /** Invariant: every chunk has exactly these fields (see `retypeBatch`). */
  readonly schema: Schema;
  readonly numRows: number;
  /** Shared by all values that derive from each other by appending rows. */
  readonly #lineage: object;
  /** The rows before `#last`. */
  #parent: ChunkedValue | undefined;
  /** The last chunk, or else a longer value that begins with all rows of this one, which has no parent. */
  #tail: RecordBatch | ChunkedValue;
  /** Whether `toBatch` has made `#tail`. */
  #isCombined = false;
  /** The slices that shorter values have taken, by their lengths. Caches rely on the identity of a batch. */
  #prefixes: Map<number, RecordBatch> | undefined = undefined;
  /** How many chunks at the end of the list have the size class of `#last`. */
  readonly #run: number;
  /** Computed at the first append. Invariant: the chunks can be combined into one batch. */
  #sizeBounds: SizeBounds | undefined;

  private constructor(parent: ChunkedValue | undefined, last: RecordBatch, lineage: object) {
    this.schema = parent?.schema ?? last.schema;
    this.numRows = (parent?.numRows ?? 0) + last.numRows;
    this.#parent = parent;
    this.#tail = last;
    const continues = parent !== undefined && sizeClass(parent.#last) === sizeClass(last);
    this.#run = continues ? parent.#run + 1 : 1;
    this.#lineage = lineage;
  }

  get #last(): RecordBatch {
    let tail = this.#tail;
    if (!(tail instanceof ChunkedValue)) return tail;
    while (tail.#tail instanceof ChunkedValue) tail = tail.#tail;
    tail.#prefixes ??= new Map();
    if (!tail.#prefixes.has(this.numRows))
      tail.#prefixes.set(this.numRows, tail.toBatch().slice(0, this.numRows));
    return tail.#prefixes.get(this.numRows)!;
  }

  /** The bytes that this value alone keeps in memory once a longer one has been combined. */
  get unsharedBytes(): number {
    return this.#isCombined && hasDictionaries(this.schema) ? bufferBytes(this.#last.data) : 0;
  }

  /** The batch as a value of one chunk. */
  static of(batch: RecordBatch): ChunkedValue {
    const lineage = lineageOfBatch.get(batch) ?? {};
    lineageOfBatch.set(batch, lineage);
    return new ChunkedValue(undefined, batch, lineage);
  }

  /**
   * The value with the rows of `batch` at its end.
   *
   * @param key the key of the value, for messages
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the rows do not fit (see `assertRowsFit`)
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the value would no longer fit into one batch
   */
  append(batch: RecordBatch, key: string): ChunkedValue {
    assertRowsFit(this.schema, batch.schema, key);
    if (batch.numRows === 0) return this;
    // A caller may have written a few rows of a widened table, which fit the declared index types.
    const first = this.#parent === undefined ? narrowed(this.#last) : this.#last;
    if (!haveSameIndexTypes(this.schema, first.schema)) return ChunkedValue.of(first).append(batch, key);
    if (haveSameIndexTypes(this.schema, batch.schema)) return this.#link(retypeBatch(batch, this.#last));
    const converted = gatherAll(this.#last, [batch], "keep");
    const isConverted = haveSameIndexTypes(this.schema, converted.schema);
    return isConverted ? this.#link(converted) : this.#combinedWith(batch);
  }

  /** An upper bound on the bytes, items and dictionary values in each size-limited part. */
  get load(): SizeBounds {
    this.#sizeBounds ??= sizeBoundsOf(this.#last);
    return this.#sizeBounds;
  }

  /** The chunks in order, at least one. The caller must not change the array. */
  chunks(): readonly RecordBatch[] {
    const chunks: RecordBatch[] = [];
    for (let node: ChunkedValue | undefined = this; node !== undefined; node = node.#parent)
      chunks.push(node.#last);
    return chunks.reverse();
  }

  /**
   * The rows after those of `base` if this value derives from `base` by appending rows; otherwise undefined.
   */
  chunksAddedTo(base: ChunkedValue): readonly RecordBatch[] | undefined {
    if (base.#lineage !== this.#lineage || base.numRows > this.numRows) return undefined;
    return this.chunksFrom(base.numRows);
  }

  /** The rows from this position on. */
  chunksFrom(position: number): readonly RecordBatch[] {
    const added: RecordBatch[] = [];
    let node: ChunkedValue | undefined = this;
    for (; node !== undefined && node.numRows > position; node = node.#parent) {
      const start = node.numRows - node.#last.numRows;
      added.push(start >= position ? node.#last : node.#last.slice(position - start));
    }
    return added.reverse();
  }

  /**
   * All rows in one batch. The chunks are combined at the first call; a single chunk is returned without a
   * copy.
   *
   * @param table one over the same chunks. It combines them instead, so that the rows stay in memory once.
   */
  toBatch(table?: { toBatch(): RecordBatch }): RecordBatch {
    if (this.#parent !== undefined) {
      let first = this.#parent;
      while (first.#parent !== undefined) first = first.#parent;
      this.#tail = table?.toBatch() ?? concatBatches(this.chunks());
      this.#parent = undefined;
      this.#isCombined = true;
      lineageOfBatch.set(this.#tail, this.#lineage);
      // A slice would show the dictionary values of later rows, which may not even be committed.
      if (first.#isCombined && !hasDictionaries(this.schema))
        [first.#tail, first.#prefixes] = [this, undefined];
    }
    return this.#last;
  }

  /**
   * Like `toBatch`, into chunks of this many rows, the last one possibly fewer. Each takes a step. The rows
   * are copied, because a slice would keep all of a log entry in memory. There must be no dictionaries.
   */
  *combining(rows: number): Steps<void> {
    const chunks = this.chunks();
    if (chunks.every(({ numRows }, i) => numRows === rows || (numRows < rows && i === chunks.length - 1)))
      return;
    const tail = this.#tail;
    let combined: ChunkedValue | undefined;
    let ranges: RowRange[] = [];
    let done = 0;
    const filled = chunks.filter(({ numRows }) => numRows > 0);
    for (const [source, { numRows }] of filled.entries()) {
      for (let start = 0; start < numRows;) {
        const length = Math.min(numRows - start, rows - (done % rows));
        pushRange(ranges, source, start, length);
        [start, done] = [start + length, done + length];
        if (done % rows !== 0 && done < this.numRows) continue;
        combined = new ChunkedValue(combined, gatherRows(chunks[0]!, filled, ranges), this.#lineage);
        ranges = [];
        yield;
        // Another caller has combined them meanwhile.
        if (this.#tail !== tail) return;
      }
    }
    [this.#parent, this.#tail, this.#isCombined] = [combined!.#parent, combined!.#tail, false];
  }

  /** All rows as a table over the chunks, without a copy. */
  toTable(): Table {
    return new Table(this.schema, [...this.chunks()]);
  }

  #link(chunk: RecordBatch): ChunkedValue {
    const linked = new ChunkedValue(this, chunk, this.#lineage);
    linked.#sizeBounds = addSizeBounds(this.load, sizeBoundsOf(chunk, this.#last));
    if (!fits(this.schema, linked.#sizeBounds)) return this.#combinedWith(chunk);
    return linked.#run < FAN_OUT || chunk.numRows > MERGED_ROWS_MAX ? linked : linked.#mergeRun();
  }

  /** A value with wider indices starts a new lineage, because its earlier rows have changed their type. */
  #combinedWith(batch: RecordBatch): ChunkedValue {
    const combined = concatWidening([...this.chunks(), batch]);
    if (haveSameIndexTypes(this.schema, combined.schema)) lineageOfBatch.set(combined, this.#lineage);
    return ChunkedValue.of(combined);
  }

  /** The same rows, with the chunks of similar size at the end merged into one. */
  #mergeRun(): ChunkedValue {
    const size = sizeClass(this.#last);
    const chunks: RecordBatch[] = [];
    let rest: ChunkedValue | undefined = this;
    for (
      ;
      rest !== undefined && chunks.length < FAN_OUT && sizeClass(rest.#last) <= size;
      rest = rest.#parent
    ) {
      chunks.push(rest.#last);
    }
    const linked = new ChunkedValue(rest, concatBatches(chunks.reverse()), this.#lineage);
    linked.#sizeBounds = this.#sizeBounds;
    return linked.#run < FAN_OUT || linked.#last.numRows > MERGED_ROWS_MAX ? linked : linked.#mergeRun();
  }
}

function sizeClass(batch: RecordBatch): number {
  return Math.floor(Math.log2(Math.max(batch.numRows, 1)) / Math.log2(FAN_OUT));
}

/** An immutable value. It has no key column. */
export type BatchValue = RecordBatch | ChunkedValue;

/** @throws KhonsuError as `ChunkedValue.append` */
export function appendChunk(value: BatchValue, rows: RecordBatch, key: string): ChunkedValue {
  const longer = chunked(value).append(rows, key);
  continueHistory(value, longer, longer.numRows, { changed: [] });
  return longer;
}

/** The rows of `chunks`, at least one, as one value. @internal */
export function fromChunks(chunks: readonly RecordBatch[]): BatchValue {
  if (chunks.length === 1) return chunks[0]!;
  const [first, ...rest] = chunks;
  if (first === undefined) throw new Error("Invariant: a value has at least one chunk");
  // Each append would otherwise combine all rows before it.
  if (hasDictionaries(first.schema)) {
    for (const { schema } of rest) assertRowsFit(first.schema, schema, "");
    const load = chunks.map((chunk, i) => sizeBoundsOf(chunk, chunks[i - 1])).reduce(addSizeBounds);
    if (!fits(first.schema, load)) return narrowed(concatWidening(chunks));
  }
  return rest.reduce<BatchValue>((value, chunk) => appendChunk(value, chunk, ""), first);
}

/** See `ChunkedValue.chunksAddedTo`. */
export function appendedChunks(base: BatchValue, value: BatchValue): readonly RecordBatch[] | undefined {
  return value instanceof ChunkedValue ? value.chunksAddedTo(chunked(base)) : undefined;
}

function chunked(value: BatchValue): ChunkedValue {
  return value instanceof ChunkedValue ? value : ChunkedValue.of(value);
}

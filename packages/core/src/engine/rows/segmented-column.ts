/**
 * A column that consists of several Arrow columns. It takes the wide cells of a batch without a copy, and a
 * whole read can return them in the same way. It is always shared: a write makes another one.
 */
import type { Data } from "apache-arrow";
import { columnSize } from "../../arrow/logical-size.ts";
import type { Cell } from "../../cells/cell.ts";
import type { CellType } from "../../cells/cell-types.ts";
import { type ChunkColumn, PATCHES_MAX } from "./column.ts";
import { columnOver, ReadOnlyColumn } from "./columns.ts";

const SEGMENTS_MAX = 256;

interface Segment {
  /** Its first slot. */
  readonly start: number;
  readonly data: Data;
  readonly bytes: number;
  /** Stands for the column that `data` is a slice of, and keeps in memory. */
  readonly origin: { readonly bytes: number };
  /** Undefined until a cell is read. */
  column: ChunkColumn | undefined;
}

/** Cells for consecutive slots. The first is an existing slot, or the next. */
export interface SlotRange {
  readonly start: number;
  readonly data: Data;
  readonly origin?: Segment["origin"];
}

export class SegmentedColumn extends ReadOnlyColumn {
  /** Ascending, without gaps. */
  readonly #segments: readonly Segment[];

  private constructor(type: CellType, segments: readonly Segment[]) {
    super(type, endOf(segments.at(-1)!));
    this.#segments = segments;
  }

  /** A column without dictionaries after writes. Undefined if it is not Arrow, or has too many segments. */
  static after(column: ChunkColumn, writes: readonly SlotRange[]): ChunkColumn | undefined {
    const { type, data } = column;
    const segments = #segments in column ? [...column.#segments] : data && [segmentOf(0, data)];
    if (segments === undefined) return undefined;
    for (const write of writes) replace(segments, segmentOf(write.start, write.data, write.origin));
    if (segments.length > SEGMENTS_MAX) return undefined;
    const result = new SegmentedColumn(type, segments);
    const isCombined = segments.length === 1 || isMostlyGarbage(segments);
    return isCombined ? columnOver(type, result.toArrow(result.capacity)) : result;
  }

  /** The first slot of each segment. */
  get starts(): number[] {
    return this.#segments.map(({ start }) => start);
  }

  override get patchesMax(): number {
    return PATCHES_MAX;
  }

  get(slot: number): Cell {
    const segment = this.#segments[indexOf(this.#segments, slot)]!;
    return this.type.read(segment.data, slot - segment.start);
  }

  override text(slot: number): string | null {
    const segment = this.#segmentOf(slot);
    return segment.column!.text(slot - segment.start);
  }

  override prefetch(slot: number): number {
    const segment = this.#segmentOf(slot);
    return segment.column!.prefetch(slot - segment.start);
  }

  override prefetchHeap(slot: number): number {
    const segment = this.#segmentOf(slot);
    return segment.column!.prefetchHeap(slot - segment.start);
  }

  /** With its column. */
  #segmentOf(slot: number): Segment {
    const segment = this.#segments[indexOf(this.#segments, slot)]!;
    segment.column ??= columnOver(this.type, segment.data);
    return segment;
  }

  override copy(size: number, capacity: number): ChunkColumn {
    // Text is converted in bulk.
    if (this.type.storage !== "bytes") return super.copy(size, capacity);
    return columnOver(this.type, this.toArrow(size)).copy(size, capacity);
  }

  override slices(start: number, end: number): Data[] {
    const segments = this.#segments;
    return segments
      .slice(indexOf(segments, start), indexOf(segments, end - 1) + 1)
      .map((each) => sliceOf(each, Math.max(start, each.start), Math.min(end, endOf(each))));
  }

  override toArrow(size: number): Data {
    return this.slice(0, size);
  }

  override borrow(slot: number): Cell {
    const segment = this.#segments[indexOf(this.#segments, slot)]!;
    return (this.type.borrow ?? this.type.read)(segment.data, slot - segment.start);
  }
}

function segmentOf(start: number, data: Data, origin?: Segment["origin"]): Segment {
  const bytes = columnSize(data);
  return { start, data, bytes, origin: origin ?? { bytes }, column: undefined };
}

function endOf({ start, data }: Segment): number {
  return start + data.length;
}

function sliceOf({ start, data }: Segment, from: number, to: number): Data {
  return to - from === data.length ? data : data.slice(from - start, to - from);
}

/** The last segment that starts at or before a slot. */
function indexOf(segments: readonly Segment[], slot: number): number {
  let low = 0;
  for (let high = segments.length - 1; low < high;) {
    const middle = (low + high + 1) >>> 1;
    if (segments[middle]!.start <= slot) low = middle;
    else high = middle - 1;
  }
  return low;
}

function replace(segments: Segment[], written: Segment): void {
  const [start, end] = [written.start, endOf(written)];
  const [from, to] = [indexOf(segments, start), indexOf(segments, end - 1)];
  const [first, last] = [segments[from]!, segments[to]!];
  const parts = [written];
  if (first.start < start)
    parts.unshift(segmentOf(first.start, sliceOf(first, first.start, start), first.origin));
  if (end < endOf(last)) parts.push(segmentOf(end, sliceOf(last, end, endOf(last)), last.origin));
  segments.splice(from, to - from + 1, ...parts);
}

function isMostlyGarbage(segments: readonly Segment[]): boolean {
  const bytesIn = (parts: readonly { bytes: number }[]) => parts.reduce((sum, { bytes }) => sum + bytes, 0);
  return bytesIn([...new Set(segments.map(({ origin }) => origin))]) > 2 * bytesIn(segments);
}

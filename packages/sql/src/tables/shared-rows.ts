/**
 * Finds the rows that two versions of a table share. A change by row copies only the chunks that it touches,
 * and the others stay in the same memory, which never changes once it has been read (SQ-7).
 */
import { type Data, DataType, type RecordBatch } from "apache-arrow";

/** Where the values of a column are stored. Equal origins and rows mean equal values. */
interface Address {
  readonly origin: string;
  readonly row: number;
}

/** The addresses of a batch, which do not keep its memory. */
export interface BatchLayout {
  readonly rows: number;
  /** Undefined for a nested column, or one of views. */
  readonly columns: readonly (Address | undefined)[];
}

const ids = new WeakMap<object, number>();
let count = 0;

function idOf(memory: object): number {
  if (!ids.has(memory)) ids.set(memory, ++count);
  return ids.get(memory)!;
}

export function layoutOf({ numRows, data }: RecordBatch): BatchLayout {
  return { rows: numRows, columns: data.children.map(addressOf) };
}

function addressOf(data: Data): Address | undefined {
  const { type, values, valueOffsets, nullBitmap, offset, stride, dictionary } = data;
  if (data.children.length > 0 || !values || DataType.isUtf8View(type) || DataType.isBinaryView(type))
    return undefined;
  const perRow: ArrayBufferView & { readonly BYTES_PER_ELEMENT: number } = valueOffsets ?? values;
  const width = perRow.BYTES_PER_ELEMENT * (valueOffsets ? 1 : stride);
  const row = DataType.isBool(type) ? perRow.byteOffset * 8 + offset : Math.floor(perRow.byteOffset / width);
  const origin = [
    type,
    idOf(perRow.buffer),
    perRow.byteOffset % width,
    valueOffsets ? [idOf(values.buffer), values.byteOffset] : "",
    nullBitmap?.length ? [idOf(nullBitmap.buffer), nullBitmap.byteOffset * 8 + offset - row] : "",
    dictionary ? idOf(dictionary) : "",
  ];
  return { origin: origin.join(" "), row };
}

/** Consecutive rows of the new version. */
export interface Run {
  /** Whether `start` counts the rows of the old version, or those of `changed`. */
  readonly isShared: boolean;
  readonly start: number;
  readonly rows: number;
}

/** @param columns the positions of the columns that have to be shared, at least one */
export function runsOf(
  old: readonly BatchLayout[],
  batches: readonly RecordBatch[],
  columns: readonly number[],
): { readonly runs: readonly Run[]; readonly changed: readonly RecordBatch[] } {
  const runs: Run[] = [];
  const changed: RecordBatch[] = [];
  let changedRows = 0;
  for (const batch of batches.filter(({ numRows }) => numRows > 0)) {
    const shared = startIn(old, layoutOf(batch), columns);
    const run = { isShared: shared !== undefined, start: shared ?? changedRows, rows: batch.numRows };
    if (!run.isShared) {
      changed.push(batch);
      changedRows += run.rows;
    }
    const last = runs.at(-1);
    if (last?.isShared === run.isShared && last.start + last.rows === run.start)
      runs[runs.length - 1] = { ...last, rows: last.rows + run.rows };
    else runs.push(run);
  }
  return { runs, changed };
}

function startIn(
  old: readonly BatchLayout[],
  batch: BatchLayout,
  columns: readonly number[],
): number | undefined {
  let start = 0;
  for (const each of old) {
    const distanceAt = (i: number) => {
      const [from, to] = [each.columns[i], batch.columns[i]];
      return from !== undefined && from.origin === to?.origin ? to.row - from.row : -1;
    };
    const distance = distanceAt(columns[0]!);
    const isWithin = distance >= 0 && distance + batch.rows <= each.rows;
    if (isWithin && columns.every((i) => distanceAt(i) === distance)) return start + distance;
    start += each.rows;
  }
  return undefined;
}

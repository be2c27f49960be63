/** Finds the row ids of a chunk that are in use, in the newest state of a generation. */
import { type ChangedRow, DELETED } from "./changed-row.ts";
import type { Chunk } from "./row-chunk.ts";

/**
 * Visits the rows in order: runs of rows in the columns, and rows beside them.
 *
 * @param from rows with a lower id are skipped
 */
export function visitRows(
  chunk: Chunk,
  onColumns: (start: number, length: number) => void,
  onBeside: (row: ChangedRow) => void,
  from = 0,
): void {
  const { first, rows, ranks } = chunk;
  const rankOf = (place: number) => (ranks === undefined ? Math.min(place, rows) : ranks[place]!);
  let next = rankOf(from);
  const upTo = (rank: number) => {
    if (rank > next) onColumns(first + next, rank - next);
  };
  chunk.eachBeside((row, place) => {
    if (place < from) return;
    upTo(rankOf(place));
    next = rankOf(place + 1);
    if (row !== DELETED) onBeside(row);
  });
  upTo(rows);
}

export function countRows(chunk: Chunk): number {
  let rows = chunk.rows;
  chunk.eachBeside((row, place) => {
    rows += (row === DELETED ? 0 : 1) - (chunk.indexOf(place) < 0 ? 0 : 1);
  });
  return rows;
}

/**
 * `ChunkBase.ranks` once all rows are in columns.
 *
 * @param places the number of row ids in a chunk
 */
export function ranksOf(chunk: Chunk, places: number): Uint16Array | undefined {
  if (chunk.besideCount === 0 || isDense(chunk)) return chunk.ranks;
  const ranks = new Uint16Array(places + 1);
  for (let place = 0; place < places; place++) ranks[place + 1] = chunk.indexOf(place) < 0 ? 0 : 1;
  chunk.eachBeside((row, place) => {
    ranks[place + 1] = row === DELETED ? 0 : 1;
  });
  for (let place = 0; place < places; place++) ranks[place + 1]! += ranks[place]!;
  const rows = ranks[places]!;
  return ranks[rows] === rows ? undefined : ranks;
}

/** The unused row ids that are followed by a used one. */
export function missingPlaces(chunk: Chunk, places: number): readonly number[] {
  const ranks = ranksOf(chunk, places);
  const missing: number[] = [];
  if (ranks === undefined) return missing;
  for (let place = 0; ranks[place]! < ranks[places]!; place++) {
    if (ranks[place + 1] === ranks[place]) missing.push(place);
  }
  return missing;
}

/** Whether the rows occupy the first row ids without a gap. */
function isDense(chunk: Chunk): boolean {
  let dense = chunk.ranks === undefined;
  let end = chunk.rows;
  chunk.eachBeside((row, place) => {
    dense &&= row !== DELETED && place <= end;
    end = Math.max(end, place + 1);
  });
  return dense;
}

/** The changes that a group of commits has made to a table whose rows are changed by key. */
import type { RowTable } from "@khonsu/core/values";

/** The changes of a group of commits in one table. */
export interface TableChange {
  /** The ids of replaced and deleted rows; undefined if the whole table is new. */
  readonly changed: ReadonlySet<number> | undefined;
  /** All rows with this id or a higher one are new. */
  readonly addedFrom: number;
  /** The table after the group. */
  readonly table: RowTable;
}

/** The distinct ids of the changed rows of each chunk. */
export function placesByChunk(
  changed: ReadonlySet<number>,
  addedFrom: number,
  { places, chunkPlaces }: RowTable,
): Map<number, number[]> {
  const chunks = new Map<number, number[]>();
  const add = (place: number) => {
    const number = Math.floor(place / chunkPlaces);
    const known = chunks.get(number);
    if (known === undefined) chunks.set(number, [place]);
    else known.push(place);
  };
  for (const place of changed) if (place < addedFrom) add(place);
  for (let place = addedFrom; place < places; place++) add(place);
  return chunks;
}

/**
 * Splits the rows of a file into parts of a fixed size, independently of the file's batches. Groups the rows
 * of a part by key.
 */

import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { concatWidening, gatherRows } from "@khonsu/core/values";
import { FileError } from "@khonsu/files";
import { matchNames } from "@khonsu/files/internal";
import { columnReaders, toText, withoutRowNumbers } from "@khonsu/files/internal/values";
import type { LocatedRows } from "../tables/refused-rows.ts";

/** Every part has `rows` rows, except for the last one. */
export async function* partsOf(
  batches: AsyncIterable<RecordBatch>,
  rows: number,
): AsyncGenerator<RecordBatch, void, undefined> {
  let gathered: RecordBatch[] = [];
  let count = 0;
  for await (const batch of batches) {
    for (let at = 0; at < batch.numRows;) {
      const slice = batch.slice(at, Math.min(batch.numRows, at + rows - count));
      gathered.push(slice);
      count += slice.numRows;
      at += slice.numRows;
      if (count < rows) continue;
      yield concatWidening(gathered);
      [gathered, count] = [[], 0];
    }
  }
  if (count > 0) yield concatWidening(gathered);
}

/** The key of a part by its number. With eight digits, the order of the keys is that of the rows. */
export function keyOfPart(prefix: string, part: number): string {
  return `${prefix}${String(part).padStart(8, "0")}`;
}

/**
 * Groups the rows by the value of a column, in the order in which the values first appear.
 *
 * @throws FileError `KHONSU_FILE_INVALID` if there is no such column, or if it is null in a row
 */
export function groupBy(
  { batch, locationOf }: LocatedRows,
  column: string,
  prefix: string,
): ReadonlyMap<string, LocatedRows> {
  const found = batch.schema.fields.map(({ name }) => name);
  const at = matchNames(found, [column]).indexOf(column);
  if (at < 0) {
    throw new FileError(
      "KHONSU_FILE_INVALID",
      `There is no column ${JSON.stringify(column)} to split by, only ${found.join(", ")}`,
    );
  }
  const read = columnReaders(batch)[at]!;
  const runs = new Map<string, { readonly source: 0; readonly start: number; readonly length: number }[]>();
  for (let start = 0; start < batch.numRows;) {
    const value = toText(read(start));
    if (value === null)
      throw new FileError(
        "KHONSU_FILE_INVALID",
        `A row has no value in ${JSON.stringify(column)}, which the file is split by. See ${locationOf(start)}`,
      );
    let end = start + 1;
    while (end < batch.numRows && toText(read(end)) === value) end++;
    const known = runs.get(value);
    const run = { source: 0, start, length: end - start } as const;
    if (known === undefined) runs.set(value, [run]);
    else known.push(run);
    start = end;
  }
  const schema = new Schema(batch.schema.fields, new Map(withoutRowNumbers(batch.schema.metadata)));
  const model = { schema, metadata: batch.metadata };
  return new Map(
    Array.from(runs, ([value, ranges]) => {
      const rowOf = (row: number): number => {
        let [at, rest] = [0, row];
        while (rest >= ranges[at]!.length) rest -= ranges[at++]!.length;
        return ranges[at]!.start + rest;
      };
      const group = gatherRows(model, [batch], ranges);
      return [`${prefix}${value}`, { batch: group, locationOf: (row) => locationOf(rowOf(row)) }];
    }),
  );
}

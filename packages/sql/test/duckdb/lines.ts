/** Results in a form that can be compared. */
import { columnReaders, toJson } from "@khonsu/files/internal/values";
import type { RecordBatch } from "apache-arrow";

/** The rows as sorted lines. Whole numbers are equal whatever their width. */
export function linesOf(batches: readonly RecordBatch[]): readonly string[] {
  return batches
    .flatMap((batch) => {
      const readers = columnReaders(batch);
      return Array.from({ length: batch.numRows }, (_, row) => toJson(readers.map((read) => read(row))));
    })
    .sort();
}

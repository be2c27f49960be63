/** Copies ranges of a column into a column of their own. */

import { concatBatches } from "@khonsu/core";
import { type Data, Field, Schema } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";

export function gatherRows(data: Data, ranges: readonly (readonly [start: number, end: number])[]): Data {
  const schema = new Schema([new Field("rows", data.type, true)]);
  const batch = uncheckedBatch(schema, [data], data.length);
  const parts =
    ranges.length === 0 ? [batch.slice(0, 0)] : ranges.map(([start, end]) => batch.slice(start, end));
  return concatBatches(parts).data.children[0]!;
}

/** Writes rows as JSON objects, one per line. */
import type { RecordBatch } from "apache-arrow";
import { toJson } from "../values/plain.ts";
import { rowsOf } from "../values/rows.ts";

export function* jsonLines(batch: RecordBatch): Generator<string> {
  for (const row of rowsOf(batch)) yield `${toJson(row)}\n`;
}

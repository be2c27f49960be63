/** Reads the text of one column of a small result. */
import duckdb, { type Result } from "@duckdb/node-bindings";
import { Utf8, Vector } from "@khonsu/core/apache-arrow";
import { readVector } from "./read-vector.ts";

export async function readText(result: Result, column: number): Promise<readonly string[]> {
  const type = duckdb.column_logical_type(result, column);
  const texts: string[] = [];
  for (
    let chunk = await duckdb.fetch_chunk(result);
    chunk !== null;
    chunk = await duckdb.fetch_chunk(result)
  ) {
    const length = duckdb.data_chunk_get_size(chunk);
    if (length === 0) break;
    const data = readVector(duckdb.data_chunk_get_vector(chunk, column), type, new Utf8(), length);
    texts.push(...Array.from(new Vector([data]), String));
  }
  return texts;
}

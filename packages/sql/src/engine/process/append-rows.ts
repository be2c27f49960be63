/** Adds Arrow rows to a table of the engine. */
import duckdb, { type Connection, type LogicalType } from "@duckdb/node-bindings";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { writeVector } from "./write-vector.ts";

/** Adds the rows from `from` up to `to` to a table. */
export function append(
  connection: Connection,
  catalog: string,
  table: string,
  { data }: RecordBatch,
  from = 0,
  to: number = data.length,
): void {
  const appender = duckdb.appender_create_ext(connection, catalog, "main", table);
  const types = data.children.map((_, i) => duckdb.appender_column_type(appender, i));
  const size = duckdb.vector_size();
  for (let start = from; start < to; start += size)
    duckdb.append_data_chunk(appender, chunkOf(data.children, types, start, Math.min(size, to - start)));
  duckdb.appender_close_sync(appender);
}

type Columns = RecordBatch["data"]["children"];

function chunkOf(
  columns: Columns,
  types: readonly LogicalType[],
  start: number,
  length: number,
): duckdb.DataChunk {
  const chunk = duckdb.create_data_chunk(types);
  for (const [i, column] of columns.entries())
    writeVector(duckdb.data_chunk_get_vector(chunk, i), types[i]!, column, start, length);
  duckdb.data_chunk_set_size(chunk, length);
  return chunk;
}

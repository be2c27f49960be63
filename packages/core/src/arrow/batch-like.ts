/** Makes a batch that takes the place of another one, and so keeps its metadata. */
import { type Data, makeData, RecordBatch, type Schema, Struct } from "apache-arrow";

/** The properties that a new batch inherits from another one. */
export type Model = Pick<RecordBatch, "schema" | "metadata">;

/** A batch of finished columns that carries the metadata of `model`. */
export function batchOf(model: Model, schema: Schema, columns: Data[]): RecordBatch {
  const length = columns[0]?.length ?? 0;
  const data = makeData({ type: new Struct(schema.fields), length, nullCount: 0, children: columns });
  return new RecordBatch(schema, data, model.metadata);
}

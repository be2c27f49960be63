/** The rows that the direct path returns. They become an Arrow batch only if the caller iterates. */
import type { CommitTimestamp } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import type { CellRow } from "@khonsu/core/internal";
import { batchOfColumns, cellTypeOf } from "@khonsu/core/tables";

export class DirectResult {
  readonly schema: Schema;
  readonly rows: readonly CellRow[];
  readAt: CommitTimestamp | undefined = undefined;

  constructor(schema: Schema, rows: readonly CellRow[]) {
    this.schema = schema;
    this.rows = rows;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<RecordBatch, void, undefined> {
    const { schema, rows } = this;
    if (rows.length === 0) return;
    yield batchOfColumns(
      schema,
      schema.fields.map(({ type }, i) => cellTypeOf(type).build(rows.map((row) => row[i]!))),
    );
  }

  async close(): Promise<void> {}
}

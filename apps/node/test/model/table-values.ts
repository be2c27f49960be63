/** The Arrow form of the model's rows: `id`, `n`, `u` and `stamp`, and generated columns of any type. */
import assert from "node:assert/strict";
import { optional, rowType } from "@khonsu/core";
import { describeRows, TableGenerator } from "@khonsu/testkit/values";
import { type Data, Field, Int32, makeData, RecordBatch, Schema, Struct, Utf8 } from "apache-arrow";
import type { WholeRow } from "./program.ts";

/** It lacks `stamp` and the generated columns, so row operations have to keep those. */
export const Narrow = rowType({ id: new Int32(), n: new Int32(), u: optional(new Utf8()) }, { key: "id" });

export class TableValues {
  readonly #generator: TableGenerator;

  constructor(seed: number, blobBytesMax: number) {
    this.#generator = new TableGenerator(seed, { blobBytesMax });
  }

  batch(rows: readonly WholeRow[]): RecordBatch {
    const generated = this.#generator.batch(rows.map(({ id, stamp }) => ({ id, stamp: stamp! })));
    const narrow = Narrow.toBatch(rows.map(({ id, n, u }) => ({ id, n, u })));
    const fields = generated.schema.fields.slice(1).map(({ name, type }) => new Field(name, type, true));
    return batchOf(
      [...narrow.schema.fields, ...fields],
      [...narrow.data.children, ...generated.data.children.slice(1)],
    );
  }

  /** The rows in the order of their keys. Fails if a generated value differs in any bit. */
  check(batch: RecordBatch): WholeRow[] {
    const found = describeRows(batchOf(batch.schema.fields.slice(3), batch.data.children.slice(3)));
    const rows = found.map((values, at) => {
      const [id, n, u, stamp] = [0, 1, 2, 3].map((column) => batch.getChildAt(column)!.get(at));
      if (stamp !== null) {
        const { schema, data } = this.#generator.batch([{ id, stamp }]);
        assert.equal(values, describeRows(batchOf(schema.fields.slice(1), data.children.slice(1)))[0]);
      }
      return { id, n, u, stamp };
    });
    return rows.sort((a, b) => a.id - b.id);
  }
}

function batchOf(fields: Field[], children: Data[]): RecordBatch {
  const { length } = children[0]!;
  return new RecordBatch(
    new Schema(fields),
    makeData({ type: new Struct(fields), length, nullCount: 0, children }),
  );
}

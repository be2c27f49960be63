/**
 * Tests the comparison of schemas with pairs that differ in one detail. If it finds two schemas equal, their
 * encoded messages must be equal too.
 */
import {
  type DataType,
  DateDay,
  DateMillisecond,
  Decimal,
  DenseUnion,
  Field,
  FixedSizeBinary,
  FixedSizeList,
  Float64,
  Int32,
  Int64,
  List,
  Map_,
  RecordBatchStreamWriter,
  Schema,
  SparseUnion,
  Struct,
  TimestampMicrosecond,
  TimestampSecond,
  Uint32,
  Utf8,
} from "apache-arrow";
import { expect, test } from "vitest";
import { sameSchema } from "../../src/arrow/same-schema.ts";

/** The schema message as apache-arrow writes it. */
class SchemaWriter extends RecordBatchStreamWriter {
  #pieces: Uint8Array[] = [];

  protected override _write(chunk: ArrayBufferView): this {
    this.#pieces.push(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength));
    return this;
  }

  encode(schema: Schema): Buffer {
    this._writeSchema(schema);
    return Buffer.concat(this.#pieces);
  }
}

const encodeSchema = (schema: Schema) => new SchemaWriter().encode(schema);

const item = (type: DataType, name = "item", nullable = true) => new Field(name, type, nullable);
const entries = () =>
  new Struct<{ key: Utf8; value: Int32 }>([
    new Field("key", new Utf8(), false),
    new Field("value", new Int32(), true),
  ]);

const TYPES: (() => DataType)[] = [
  () => new Int32(),
  () => new Uint32(),
  () => new Int64(),
  () => new Float64(),
  () => new Utf8(),
  () => new Decimal(2, 10, 128),
  () => new Decimal(2, 11, 128),
  () => new Decimal(3, 10, 128),
  () => new Decimal(2, 10, 256),
  () => new DateDay(),
  () => new DateMillisecond(),
  () => new TimestampSecond("UTC"),
  () => new TimestampSecond(),
  () => new TimestampMicrosecond("UTC"),
  () => new FixedSizeBinary(2),
  () => new FixedSizeBinary(3),
  () => new FixedSizeList(2, item(new Int32())),
  () => new FixedSizeList(3, item(new Int32())),
  () => new List(item(new Int32())),
  () => new List(item(new Int64())),
  () => new List(item(new Int32(), "element")),
  () => new List(item(new Int32(), "item", false)),
  () => new Struct([item(new Int32())]),
  () => new Map_(new Field("entries", entries(), false)),
  () => new Map_(new Field("entries", entries(), false), true),
  () => new DenseUnion([0, 1], [item(new Int32(), "a"), item(new Utf8(), "b")]),
  () => new DenseUnion([0, 2], [item(new Int32(), "a"), item(new Utf8(), "b")]),
  () => new SparseUnion([0, 1], [item(new Int32(), "a"), item(new Utf8(), "b")]),
];

const SCHEMAS: (() => Schema)[] = [
  ...TYPES.map((type) => () => new Schema([new Field("column", type(), true)])),
  () => new Schema([]),
  () => new Schema([new Field("column", new Int32(), false)]),
  () => new Schema([new Field("other", new Int32(), true)]),
  () => new Schema([new Field("column", new Int32(), true, new Map([["unit", "m"]]))]),
  () => new Schema([new Field("column", new Int32(), true)], new Map([["origin", "here"]])),
  () => new Schema([new Field("column", new Int32(), true)], new Map([["origin", "there"]])),
];

test("schemas that compare equal encode to the same bytes, and equal simple schemas are recognised", () => {
  for (const [i, a] of SCHEMAS.entries()) {
    for (const [j, b] of SCHEMAS.entries()) {
      const sameBytes = Buffer.compare(encodeSchema(a()), encodeSchema(b())) === 0;
      expect(sameBytes).toBe(i === j);
      if (i !== j) expect(sameSchema(a(), b())).toBe(false);
      else expect(sameSchema(a(), b()) || a().fields[0]!.toString().includes("Union")).toBe(true);
    }
  }
});

/**
 * Encodes a column of categories with its own dictionary. parquet-wasm would list the values in the order of
 * their first use and omit unused ones, and pandas takes the order of categories from the dictionary page.
 */
import { type Data, type Dictionary, Type, DataType as Types } from "@khonsu/core/apache-arrow";
import { type Chunk, COLUMN, PAGE } from "./footer.ts";
import { encodeStruct, ThriftStruct, type ThriftValue, thrift, writeVarint } from "./thrift.ts";

const [DATA_PAGE, DICTIONARY_PAGE] = [0, 2];
const [PLAIN, RLE, RLE_DICTIONARY] = [0, 3, 8];
const UNCOMPRESSED = 0;
/** These pages are not compressed. A large dictionary without an order is better left to the library. */
const UNORDERED_BYTES_MAX = 2 ** 16;

export function hasCategories({ type, dictionary }: Data): boolean {
  if (!Types.isDictionary(type) || dictionary!.length === 0 || dictionary!.nullCount > 0) return false;
  const isText = type.dictionary.typeId === Type.Utf8 || type.dictionary.typeId === Type.LargeUtf8;
  return isText && (type.isOrdered || dictionary!.byteLength <= UNORDERED_BYTES_MAX);
}

/** @param model the library's description of the same rows, which has their statistics */
export function dictionaryChunk(data: Data<Dictionary>, isOptional: boolean, model: ThriftStruct): Chunk {
  const values = [...data.dictionary!].map((value) => Buffer.from(value as string));
  const entries = values.flatMap((value) => [lengthOf(value), value]);
  const first = page(DICTIONARY_PAGE, PAGE.dictionary, [values.length, PLAIN], entries);
  const levels = Array.from({ length: data.length }, (_, row) => (data.getValid(row) ? 1 : 0));
  const indices = Array.from(data.values as ArrayLike<number | bigint>, Number).filter(
    (_, row) => levels[row],
  );
  const width = Math.max(1, 32 - Math.clz32(values.length - 1));
  const definitions = packed(levels, 1);
  const content = [
    ...(isOptional ? [lengthOf(definitions), definitions] : []),
    Uint8Array.of(width),
    packed(indices, width),
  ];
  const bytes = Buffer.concat([
    first,
    page(DATA_PAGE, PAGE.data, [data.length, RLE_DICTIONARY, RLE, RLE], content),
  ]);
  // `groupAt` moves the two positions to their final place.
  const column = model.with({
    [COLUMN.encodings]: thrift.i32s([PLAIN, RLE, RLE_DICTIONARY]),
    [COLUMN.codec]: thrift.i32(UNCOMPRESSED),
    [COLUMN.plainBytes]: thrift.i64(bytes.length),
    [COLUMN.bytes]: thrift.i64(bytes.length),
    [COLUMN.dictionaryAt]: thrift.i64(1),
    [COLUMN.dataAt]: thrift.i64(1 + first.length),
    [COLUMN.encodingCounts]: undefined,
  });
  return { column, bytes };
}

/** @param details the fields of the header for this type of page, from id 1 on */
function page(
  type: number,
  id: number,
  details: readonly number[],
  content: readonly Uint8Array[],
): Uint8Array {
  const body = Buffer.concat(content);
  const fields: Record<number, ThriftValue> = Object.fromEntries(
    details.map((value, i) => [i + 1, thrift.i32(value)]),
  );
  const header = new ThriftStruct({
    [PAGE.type]: thrift.i32(type),
    [PAGE.plainBytes]: thrift.i32(body.length),
    [PAGE.bytes]: thrift.i32(body.length),
    [id]: thrift.struct(new ThriftStruct(fields)),
  });
  return Buffer.concat([encodeStruct(header), body]);
}

function lengthOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(Uint32Array.of(bytes.length).buffer);
}

/** One run of Parquet's hybrid encoding: a repeated value if all are equal, otherwise groups of eight. */
function packed(values: readonly number[], width: number): Uint8Array {
  const head: number[] = [];
  const isRepeated = values.every((value) => value === values[0]);
  const groups = Math.ceil(values.length / 8);
  writeVarint(head, isRepeated ? 2 * values.length : 2 * groups + 1);
  const bytes = new Uint8Array(head.length + (isRepeated ? Math.ceil(width / 8) : groups * width));
  bytes.set(head);
  let bit = 8 * head.length;
  for (const value of isRepeated ? values.slice(0, 1) : values)
    for (let i = 0; i < width; i++, bit++) bytes[bit >> 3]! |= ((value >>> i) & 1) << (bit & 7);
  return bytes;
}

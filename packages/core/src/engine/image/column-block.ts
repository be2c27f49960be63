/**
 * Encodes one Arrow column as a block, whose buffers a reader uses in place. An Arrow IPC message for each
 * block would take longer to decode than to read. `docs/internals/spec/storage-format.md` has the layout.
 */
import { type Data, DataType, type Dictionary, Field, Vector } from "apache-arrow";
import { asBytes, type BufferArray, type Buffers, build } from "../../arrow/build-data.ts";
import { indexTypeFor, withChildFields, withDictionaryTypes } from "../../arrow/dictionaries/index-types.ts";
import { gatherColumn } from "../../arrow/gather.ts";
import { bufferLayoutOf, childFields, childTypes, hasLargeOffsets } from "../../arrow/layout.ts";
import { wholeRanges } from "../../arrow/ranges.ts";

/** The rows, the nulls, and the sizes of the five buffers. */
const HEADER_NUMBERS = 7;
/** In place of the size of a buffer that the column lacks. */
const ABSENT = -1;
const ALIGNMENT = 8;
const PADDING = new Uint8Array(ALIGNMENT);

/**
 * The pieces of the block. Those of numbers or text without nulls are the buffers of the column itself.
 *
 * @param type as the table declares it
 * @param dictionaries which values the dictionaries keep, as in `gatherColumn`
 */
export function encodeColumn(type: DataType, column: Data, dictionaries: "used" | "only-used"): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  const trimmed = sliceOfFlat(column) ?? gatherColumn(type, [column], wholeRanges([column]), dictionaries);
  encodeNode(type, trimmed, pieces);
  return pieces;
}

/** A column with only the bytes of its own rows. Undefined if that takes a copy of its values. */
function sliceOfFlat({ type, length, nullCount, stride, values, valueOffsets }: Data): Data | undefined {
  if (nullCount > 0 || values === undefined) return undefined;
  const layout = bufferLayoutOf(type);
  if (layout === "fixed") return build(type, length, 0, { values: values.subarray(0, length * stride) });
  if (layout !== "bytes" || hasLargeOffsets(type) || length === 0) return undefined;
  const own: Int32Array = valueOffsets.subarray(0, length + 1);
  const first = own[0]!;
  const offsets = first === 0 ? own : own.map((offset) => offset - first);
  return build(type, length, 0, { offsets, values: values.subarray(first, own[length]) });
}

/** @param column as `gatherColumn` makes it, so that it has at most one buffer of viewed bytes */
function encodeNode(type: DataType, column: Data, pieces: Uint8Array[]): void {
  if (DataType.isDictionary(type)) {
    const { data } = column.dictionary!;
    encodeNode(type.dictionary, gatherColumn(type.dictionary, data, wholeRanges(data), "used"), pieces);
  }
  // A union has no validity bitmap, and counts the nulls of its children when it is asked.
  const nullCount = DataType.isUnion(type) ? -1 : column.nullCount;
  const { valueOffsets, values, nullBitmap, typeIds, variadicBuffers } = column;
  const buffers: (ArrayBufferView | undefined)[] = [
    valueOffsets,
    values,
    nullCount > 0 ? nullBitmap : undefined,
    typeIds,
    variadicBuffers[0],
  ];
  const sizes = buffers.map((buffer) => buffer?.byteLength ?? ABSENT);
  pieces.push(asBytes(Float64Array.of(column.length, nullCount, ...sizes)));
  for (const buffer of buffers) {
    if (buffer === undefined || buffer.byteLength === 0) continue;
    pieces.push(asBytes(buffer));
    const spare = buffer.byteLength % ALIGNMENT;
    if (spare > 0) pieces.push(PADDING.subarray(spare));
  }
  for (const [i, child] of childTypes(type).entries()) encodeNode(child, column.children[i]!, pieces);
}

/** The inverse of `encodeColumn`, for bytes whose checksum the caller has verified. It copies nothing. */
export function decodeColumn(type: DataType, bytes: Uint8Array): Data {
  return decodeNode(type, new BlockReader(bytes));
}

function decodeNode(declared: DataType, reader: BlockReader): Data {
  const dictionary = DataType.isDictionary(declared) ? decodeNode(declared.dictionary, reader) : undefined;
  const own = dictionary === undefined ? declared : dictionaryType(declared as Dictionary, dictionary);
  const header = reader.array(Float64Array, HEADER_NUMBERS * Float64Array.BYTES_PER_ELEMENT)!;
  const offsets = reader.array<BufferArray>(hasLargeOffsets(own) ? BigInt64Array : Int32Array, header[2]!);
  const values = reader.array((DataType.isDictionary(own) ? own.indices : own).ArrayType, header[3]!);
  const bitmap = reader.array(Uint8Array, header[4]!);
  const typeIds = reader.array(Int8Array, header[5]!);
  const viewed = reader.array(Uint8Array, header[6]!);
  const children = childTypes(declared).map((child) => decodeNode(child, reader));
  return build(
    children.length === 0 ? own : parentType(own, children),
    header[0]! | 0,
    header[1]! | 0,
    { offsets, values, bitmap, typeIds } as Buffers,
    {
      children,
      viewed: viewed === undefined ? [] : [viewed],
      ...(dictionary && { dictionary: new Vector([dictionary]) }),
    },
  );
}

/** The indices are as wide as `gatherColumn` has made them for these values (AV-24). */
function dictionaryType(declared: Dictionary, values: Data): DataType {
  const indices = indexTypeFor(declared.indices, values.length);
  return withDictionaryTypes(new Field("", declared), indices, values.type).type;
}

/** The dictionaries among the children may have wider indices than declared. */
function parentType(declared: DataType, children: readonly Data[]): DataType {
  const fields = childFields(declared).map((field, i) =>
    field.type === children[i]!.type ? field : field.clone({ type: children[i]!.type }),
  );
  return withChildFields(new Field("", declared), fields).type;
}

interface ArrayType<A> {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBuffer, byteOffset: number, length: number): A;
}

class BlockReader {
  readonly #buffer: ArrayBuffer;
  #position: number;

  constructor({ buffer, byteOffset }: Uint8Array) {
    this.#buffer = buffer as ArrayBuffer;
    this.#position = byteOffset;
  }

  /** A view of the next `size` bytes. */
  array<A>(Type: ArrayType<A>, size: number): A | undefined {
    if (size === ABSENT) return undefined;
    const array = new Type(this.#buffer, this.#position, size / Type.BYTES_PER_ELEMENT);
    this.#position += Math.ceil(size / ALIGNMENT) * ALIGNMENT;
    return array;
  }
}

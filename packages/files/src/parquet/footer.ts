/** The footer of a Parquet file: its schema, its row groups and the offsets of their column chunks. */
import { encodeStruct, ThriftReader, ThriftStruct, thrift } from "./thrift.ts";

// The ids of fields, from parquet.thrift of the format's specification.
export const FILE = { version: 1, schema: 2, rows: 3, groups: 4, metadata: 5, createdBy: 6, encryption: 8 };
export const ELEMENT = {
  type: 1,
  length: 2,
  repetition: 3,
  name: 4,
  children: 5,
  convertedType: 6,
  logicalType: 10,
};
export const GROUP = { chunks: 1, bytes: 2, rows: 3 };
export const COLUMN = {
  type: 1,
  encodings: 2,
  codec: 4,
  values: 5,
  plainBytes: 6,
  bytes: 7,
  dataAt: 9,
  indexAt: 10,
  dictionaryAt: 11,
  statistics: 12,
  encodingCounts: 13,
  bloomAt: 14,
  bloomBytes: 15,
};
export const PAGE = { type: 1, plainBytes: 2, bytes: 3, checksum: 4, data: 5, dictionary: 7, dataV2: 8 };
const CHUNK = { path: 1, offset: 2, column: 3 };
const ENTRY = { key: 1, value: 2 };

export const OPTIONAL = 1;
export const REPEATED = 2;
export const INT96 = 3;
export const FIXED_BYTES = 7;
/** The converted type of intervals. */
export const INTERVAL = 21;

export const MAGIC = Buffer.from("PAR1");
/** A file ends with the length of its footer and the magic bytes. */
const END_BYTES = 8;
const FOOTER_BYTES_MAX = 2 ** 27;

export interface RandomAccess {
  readonly size: number;
  read(position: number, length: number): Promise<Uint8Array>;
}

/** The pages of one column in one row group. */
export interface Chunk {
  /** The chunk's `ColumnMetaData`. */
  readonly column: ThriftStruct;
  readonly bytes: Uint8Array;
}

/** A column at the top level of the schema. */
export interface TopColumn {
  /** The column's schema element and all below it. */
  readonly elements: readonly ThriftStruct[];
  /** The elements that have values, with the index of their chunk in a row group. */
  readonly leaves: readonly { readonly element: ThriftStruct; readonly index: number }[];
}

/** @throws Error that describes the problem */
export async function readFooter(file: RandomAccess): Promise<ThriftStruct> {
  const end = file.size - END_BYTES;
  const ending = Buffer.from(end < MAGIC.length ? [] : await file.read(end, END_BYTES));
  if (!ending.subarray(4).equals(MAGIC))
    throw new Error("it has no footer: it is cut short, or it is not a Parquet file");
  const length = ending.readUInt32LE(0);
  if (length > end) throw new Error("its footer is damaged");
  if (length > FOOTER_BYTES_MAX) throw new Error("its footer is larger than 128 MiB");
  const footer = new ThriftReader(await file.read(end - length, length)).struct();
  if (footer.fields[FILE.encryption] !== undefined)
    throw new Error("its columns are encrypted: save it without encryption");
  return footer;
}

/** The footer with the bytes that end a file. */
export function encodeFooter(footer: ThriftStruct): Uint8Array {
  const bytes = encodeStruct(footer);
  return Buffer.concat([bytes, new Uint8Array(Uint32Array.of(bytes.length).buffer), MAGIC]);
}

/** @throws Error if the field is absent or negative */
export function countOf(struct: ThriftStruct | undefined, id: number): number {
  const count = struct?.number(id);
  if (count === undefined || !Number.isSafeInteger(count) || count < 0)
    throw new Error("its metadata is damaged");
  return count;
}

export function isLeaf(element: ThriftStruct): boolean {
  return !element.number(ELEMENT.children) && element.number(ELEMENT.type) !== undefined;
}

/** @throws Error if the elements are not a tree */
export function topColumns(footer: ThriftStruct): readonly TopColumn[] {
  const [root, ...elements] = footer.structs(FILE.schema);
  const columns: TopColumn[] = [];
  let index = 0;
  for (let from = 0, to = 0; from < elements.length; from = to) {
    for (let open = 1; open > 0; to++) {
      if (to === elements.length) throw new Error("its schema is damaged");
      open += (elements[to]!.number(ELEMENT.children) ?? 0) - 1;
    }
    const own = elements.slice(from, to);
    columns.push({
      elements: own,
      leaves: own.filter(isLeaf).map((element) => ({ element, index: index++ })),
    });
  }
  if (root?.number(ELEMENT.children) !== columns.length) throw new Error("its schema is damaged");
  return columns;
}

/**
 * The `ColumnMetaData` of a chunk, and the chunk's offset in the file.
 * @throws Error if the file does not contain the chunk
 */
export function chunkAt(
  group: ThriftStruct,
  index: number,
  fileSize: number,
): { readonly column: ThriftStruct; readonly start: number; readonly length: number } {
  const chunk = group.struct(GROUP.chunks, index);
  const column = chunk?.struct(CHUNK.column);
  if (column === undefined) throw new Error("its metadata is damaged");
  if (chunk!.text(CHUNK.path))
    throw new Error("it only describes rows that are stored in other files: specify those files instead");
  const [start, length] = [startOf(column), countOf(column, COLUMN.bytes)];
  if (start + length > fileSize)
    throw new Error("it refers to data beyond its end: it is damaged or cut short");
  return { column, start, length };
}

function startOf(column: ThriftStruct): number {
  const data = countOf(column, COLUMN.dataAt);
  const dictionary = column.number(COLUMN.dictionaryAt) ?? 0;
  // Some writers store 0 for a dictionary page that does not exist.
  return dictionary > 0 && dictionary < data ? dictionary : data;
}

/** Describes a row group whose chunks follow each other from `position` on, without page indexes. */
export function groupAt(position: number, rows: number, columns: readonly ThriftStruct[]): ThriftStruct {
  let at = position;
  let plainBytes = 0;
  const described = columns.map((column) => {
    const dictionaryBytes = countOf(column, COLUMN.dataAt) - startOf(column);
    const moved = column.with({
      [COLUMN.dataAt]: thrift.i64(at + dictionaryBytes),
      [COLUMN.dictionaryAt]: dictionaryBytes > 0 ? thrift.i64(at) : undefined,
      [COLUMN.indexAt]: undefined,
      [COLUMN.bloomAt]: undefined,
      [COLUMN.bloomBytes]: undefined,
    });
    at += countOf(column, COLUMN.bytes);
    plainBytes += countOf(column, COLUMN.plainBytes);
    return new ThriftStruct({ [CHUNK.offset]: thrift.i64(0), [CHUNK.column]: thrift.struct(moved) });
  });
  return new ThriftStruct({
    [GROUP.chunks]: thrift.structs(described),
    [GROUP.bytes]: thrift.i64(plainBytes),
    [GROUP.rows]: thrift.i64(rows),
  });
}

export function metadataOf(footer: ThriftStruct): Map<string, string> {
  const entries = footer.structs(FILE.metadata);
  return new Map(entries.map((entry) => [entry.text(ENTRY.key) ?? "", entry.text(ENTRY.value) ?? ""]));
}

export function withMetadata(footer: ThriftStruct, metadata: ReadonlyMap<string, string>): ThriftStruct {
  const entries = [...metadata].map(
    ([key, value]) => new ThriftStruct({ [ENTRY.key]: thrift.text(key), [ENTRY.value]: thrift.text(value) }),
  );
  return footer.with({ [FILE.metadata]: thrift.structs(entries) });
}

/** Reads a row group as a Parquet file of its own, and checks its pages. */

import { crc32 } from "node:zlib";
import type { PlainFile } from "../source/plain-file.ts";
import {
  type Chunk,
  COLUMN,
  chunkAt,
  countOf,
  ELEMENT,
  encodeFooter,
  FILE,
  GROUP,
  groupAt,
  MAGIC,
  PAGE,
  REPEATED,
  type TopColumn,
} from "./footer.ts";
import { asBytes } from "./legacy-types.ts";
import { ThriftReader, type ThriftStruct, thrift } from "./thrift.ts";

export class GroupReader {
  readonly #file: PlainFile;
  readonly #head: ThriftStruct;
  readonly #columns: readonly TopColumn[];
  /** Reused for all groups, since large allocations cause garbage collections. */
  #buffer = new Uint8Array(0);

  /** @param head a footer with the schema of `columns`, and without row groups */
  constructor(file: PlainFile, head: ThriftStruct, columns: readonly TopColumn[]) {
    this.#file = file;
    this.#head = head;
    this.#columns = columns;
  }

  /**
   * @returns bytes that are valid until the next call
   * @throws Error that describes the problem
   */
  async read(group: ThriftStruct): Promise<Uint8Array> {
    const rows = countOf(group, GROUP.rows);
    let end = MAGIC.length;
    const chunks = this.#columns.flatMap(({ elements: [top, ...below], leaves }) =>
      leaves.map(({ element, index }) => {
        const name = top!.text(ELEMENT.name) ?? "";
        const { column, start, length } = chunkAt(group, index, this.#file.size);
        const isFlat = below.length === 0 && top!.number(ELEMENT.repetition) !== REPEATED;
        if (isFlat && column.number(COLUMN.values) !== rows)
          throw new Error(
            `column ${JSON.stringify(name)} is damaged: its row count differs from that of its row group`,
          );
        const changes = {
          [COLUMN.type]: asBytes(element).fields[ELEMENT.type],
          [COLUMN.statistics]: undefined,
        };
        end += length;
        return { name, column: column.with(changes), start, from: end - length, to: end };
      }),
    );
    if (end > this.#file.size) throw new Error("its column chunks overlap");
    const footer = encodeGroupFooter(
      this.#head,
      rows,
      chunks.map(({ column }) => column),
    );
    if (this.#buffer.length < end + footer.length)
      this.#buffer = new Uint8Array(Math.ceil(1.125 * end) + footer.length);
    const bytes = this.#buffer.subarray(0, end + footer.length);
    bytes.set(MAGIC);
    bytes.set(footer, end);
    // Chunks usually follow each other in the file, and then one call reads them all.
    for (let first = 0, last = 0; first < chunks.length; first = ++last) {
      const { start, from } = chunks[first]!;
      while (last + 1 < chunks.length && chunks[last + 1]!.start === start + chunks[last]!.to - from) last++;
      await this.#file.readInto(bytes.subarray(from, chunks[last]!.to), start);
    }
    for (const { name, column, from, to } of chunks)
      checkPages({ column, bytes: bytes.subarray(from, to) }, name);
    return bytes;
  }
}

/** The end of a file with one row group, or with none if there are no rows. */
export function encodeGroupFooter(
  head: ThriftStruct,
  rows: number,
  columns: readonly ThriftStruct[],
): Uint8Array {
  const groups = rows === 0 ? [] : [groupAt(MAGIC.length, rows, columns)];
  return encodeFooter(head.with({ [FILE.rows]: thrift.i64(rows), [FILE.groups]: thrift.structs(groups) }));
}

/** Each kind of page header begins with the number of its values. */
const VALUES = 1;

/**
 * Checks the pages of a column chunk before they are decoded. parquet-wasm does not verify checksums.
 *
 * @throws Error that describes the problem
 */
function checkPages({ column, bytes }: Chunk, name: string): void {
  const fault = (why: string): Error => new Error(`column ${JSON.stringify(name)} is damaged: ${why}`);
  const expected = countOf(column, COLUMN.values);
  const reader = new ThriftReader(bytes);
  let values = 0;
  while (values < expected && reader.at < bytes.length) {
    const header = reader.struct();
    const end = reader.at + countOf(header, PAGE.bytes);
    if (end > bytes.length) throw fault("a page is longer than its column chunk");
    const checksum = header.number(PAGE.checksum);
    if (checksum !== undefined && crc32(bytes.subarray(reader.at, end)) !== checksum >>> 0)
      throw fault("a page does not match its checksum");
    const data = header.struct(PAGE.data) ?? header.struct(PAGE.dataV2);
    if (data !== undefined) values += countOf(data, VALUES);
    reader.at = end;
  }
  if (values !== expected) throw fault(`its pages have ${values} values instead of ${expected}`);
}

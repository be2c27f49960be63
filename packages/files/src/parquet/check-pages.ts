/** Checks the pages of a column chunk before they are decoded. parquet-wasm does not verify checksums. */
import { crc32 } from "node:zlib";
import { type Chunk, COLUMN, countOf, PAGE } from "./footer.ts";
import { ThriftReader } from "./thrift.ts";

/** Each kind of page header begins with the number of its values. */
const VALUES = 1;

/** @throws Error that describes the problem */
export function checkPages({ column, bytes }: Chunk, name: string): void {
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

/** Hive partitions: columns whose values are in the names of folders, such as `year=2025/city=New%20York`. */

import { unescape as decode } from "node:querystring";
import { concatBatches } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { csvLayout } from "../csv/csv-read.ts";
import { readTable } from "../text/read-table.ts";
import type { TextOptions } from "../text/text-options.ts";

/** The values of a file's partition columns, by name. */
export type Partition = ReadonlyMap<string, string | null>;

const NULL = "__HIVE_DEFAULT_PARTITION__";

/**
 * @param outer the partition of the table's folder, if `path` is relative to it. Otherwise only the folders
 *   directly above the file count.
 */
export function partitionOf(path: string, outer?: Partition): Partition {
  const folders = path
    .split(process.platform === "win32" ? /[\\/]/ : "/")
    .filter(Boolean)
    .slice(0, -1);
  const isPartition = (folder: string): boolean => folder.indexOf("=") > 0;
  const from = outer === undefined ? folders.findLastIndex((folder) => !isPartition(folder)) + 1 : 0;
  const partition = new Map(outer);
  for (const folder of folders.slice(from).filter(isPartition)) {
    const at = folder.indexOf("=");
    const value = folder.slice(at + 1);
    partition.set(decode(folder.slice(0, at)), value === NULL ? null : decode(value));
  }
  return partition;
}

/**
 * One row for each partition. The values get their types as the cells of CSV do.
 *
 * @param names the columns, which a partition may lack
 * @throws FileError `KHONSU_FILE_INVALID` for a value that does not fit `types.schema`
 */
export async function partitionRows(
  partitions: readonly Partition[],
  names: readonly string[],
  types: Pick<TextOptions, "schema" | "schemaOf" | "dates">,
): Promise<RecordBatch> {
  const line = (cells: readonly (string | null | undefined)[]): string =>
    `${cells.map((cell) => (typeof cell === "string" ? `"${cell.replaceAll('"', '""')}"` : "")).join(",")}\n`;
  const text =
    line(names) + partitions.map((partition) => line(names.map((name) => partition.get(name)))).join("");
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text);
  }
  const form = { delimiter: ",", quoting: "double", headerLine: 1, decimal: ".", encoding: "utf-8" } as const;
  const options = { ...types, ...form, keepApostrophes: true, rowsPerBatch: Number.MAX_SAFE_INTEGER };
  const batches: RecordBatch[] = [];
  for await (const batch of readTable(bytes, "the folder names", options, csvLayout(options)))
    batches.push(batch);
  return concatBatches(batches);
}

/** Adds the columns of a single row to each row of batches. */
export class ConstantColumns {
  #repeated: RecordBatch;

  constructor(row: RecordBatch) {
    this.#repeated = row;
  }

  addTo(batch: RecordBatch): RecordBatch {
    while (this.#repeated.numRows < batch.numRows)
      this.#repeated = concatBatches([this.#repeated, this.#repeated]);
    const { schema, data } = this.#repeated.slice(0, batch.numRows);
    const joined = new Schema([...batch.schema.fields, ...schema.fields]);
    return uncheckedBatch(joined, [...batch.data.children, ...data.children], batch.numRows);
  }
}

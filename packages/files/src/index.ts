/**
 * Reads and writes tables as files: Arrow, Parquet, CSV and JSON lines, and prints them as text for a
 * terminal.
 */

export { FileError, type FileErrorCode } from "./file-error.ts";
export { jsonRows } from "./json/json-read.ts";
export type { BatchesOptions } from "./read-whole.ts";
export {
  type BatchesInput,
  batchesInput,
  type RowsInput,
  readWhole,
  type WholeOptions,
  wholeInput,
} from "./read-whole.ts";
export { type ListedFile, listFiles } from "./source/list-files.ts";
export type { Partition } from "./source/partitions.ts";
export { type FilesOptions, readFiles, readListed } from "./source/read-files.ts";
export {
  delimiterOf,
  formatOf,
  type InputFormat,
  type InputOptions,
  readBatches,
  STANDARD,
  STDIN_NAME,
} from "./source/read-input.ts";
export type { SchemaOwner, TextOptions, TextSource } from "./text/text-options.ts";
export { createReplacement, writeFile } from "./write-file.ts";
export {
  type Compression,
  type OutputFormat,
  type OutputOptions,
  outputFormat,
  print,
  type Terminal,
  writeBatches,
} from "./write-output.ts";

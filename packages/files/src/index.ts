/**
 * Reads and writes tables as files: Arrow, Parquet, CSV and JSON lines, and prints them as text for a
 * terminal.
 */

export { FileError, type FileErrorCode } from "./file-error.ts";
export { readWhole, type WholeOptions } from "./read-whole.ts";
export type { SourceOptions } from "./source/open-sources.ts";
export { type FilesOptions, readFiles } from "./source/read-files.ts";
export { type InputFormat, type InputOptions, readBatches } from "./source/read-input.ts";
export type { SchemaOwner, TextOptions } from "./text/text-options.ts";
export type { Terminal } from "./write-output.ts";
export { type Compression, type OutputFormat, type OutputOptions, writeBatches } from "./write-output.ts";

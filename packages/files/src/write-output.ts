/**
 * Writes batches to a file or to standard output, in any supported format. A file gets its name only once it
 * is complete.
 */

import { once } from "node:events";
import { fstatSync, writeFileSync } from "node:fs";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { concatWidening, ownBatch } from "@khonsu/core/values";
import { type ArrowCompression, arrowBytes } from "./arrow/arrow-write.ts";
import { type CsvStyle, csvHeader, csvRows } from "./csv/csv-write.ts";
import { FileError } from "./file-error.ts";
import { type ParquetCompression, parquetBytes } from "./parquet/parquet-write.ts";
import { delimiterOf, formatOf, STANDARD, wrappingOfName } from "./source/formats.ts";
import { wrapped } from "./source/wrap.ts";
import { toJson } from "./values/plain.ts";
import { rowsOf } from "./values/rows.ts";
import { schemaText } from "./values/type-text.ts";
import { writeFile } from "./write-file.ts";

export type OutputFormat = "arrow" | "csv" | "json" | "parquet" | "table";
export type Compression = "none" | "gzip" | "lz4" | "snappy" | "zstd";

/**
 * The compressions of each format. Arrow and Parquet compress within the file, text is compressed as a whole.
 */
const COMPRESSIONS: Readonly<Record<OutputFormat, readonly Compression[]>> = {
  arrow: ["none", "lz4", "zstd"],
  parquet: ["snappy", "zstd", "gzip", "lz4", "none"],
  csv: ["none", "gzip", "zstd"],
  json: ["none", "gzip", "zstd"],
  table: ["none"],
};

/** The maximum number of rows that a table on a terminal shows. */
const TERMINAL_ROWS = 40;

export interface OutputOptions {
  /** The format. Default: that of the file's name; without one, a table on a terminal and CSV elsewhere. */
  readonly format?: OutputFormat | undefined;
  /** The separator. Default: a tab for .tsv, otherwise a comma. */
  readonly delimiter?: string | undefined;
  /**
   * The compression. Default: Snappy for Parquet, none for others. If the name ends with `.gz` or `.zst`, the
   * whole file is compressed in addition.
   */
  readonly compression?: Compression | undefined;
  /** See `CsvStyle`. */
  readonly escapesFormulas?: boolean | undefined;
}

/** The properties of standard output that are used here. */
export interface Terminal extends NodeJS.WritableStream {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  readonly fd?: number | undefined;
}

export function outputFormat(
  path: string,
  format: OutputFormat | undefined,
  terminal: Terminal = process.stdout,
): OutputFormat {
  if (format !== undefined) return format;
  if (path !== STANDARD) return formatOf(path);
  return terminal.isTTY ? "table" : "csv";
}

/**
 * @param path a file, or `-` for standard output
 * @param batches at least one, all with the same schema
 * @throws FileError `KHONSU_FILE_FAILED` if the file cannot be written; `KHONSU_FILE_INVALID` if schemas
 *   differ, or if the format does not support them or the compression
 */
export async function writeBatches(
  path: string,
  batches: AsyncIterable<RecordBatch> | Iterable<RecordBatch>,
  options: OutputOptions = {},
  terminal: Terminal = process.stdout,
): Promise<void> {
  const format = outputFormat(path, options.format, terminal);
  const { compression = COMPRESSIONS[format][0]!, delimiter = delimiterOf(path) } = options;
  if (!COMPRESSIONS[format].includes(compression))
    throw new FileError(
      "KHONSU_FILE_INVALID",
      `Cannot write ${format} compressed with ${compression}: use one of ${COMPRESSIONS[format].join(", ")}`,
    );
  const isStream = path === STANDARD || /\.arrows(\.\w+)?$/.test(path);
  const encoded = encode(oneSchema(batches), format, {
    isStream,
    compression,
    style: { ...options, delimiter },
    terminal,
  });
  const isText = format === "csv" || format === "json";
  const wrapping = wrappingOfName(path) ?? (isText && compression !== "none" ? compression : undefined);
  const pieces = wrapping === undefined ? encoded : wrapped(encoded, wrapping as "gzip" | "zstd");
  if (path === STANDARD) await print(pieces, terminal);
  else await writeFile(path, pieces);
}

interface Encoding {
  /** Whether Arrow is written as a stream, without a footer. */
  readonly isStream: boolean;
  readonly compression: Compression;
  readonly style: CsvStyle;
  readonly terminal: Terminal;
}

async function* encode(
  batches: AsyncIterable<RecordBatch>,
  format: OutputFormat,
  { isStream, compression, style, terminal }: Encoding,
): AsyncGenerator<string | Uint8Array, void, undefined> {
  if (format === "arrow") {
    const codec = compression === "none" ? undefined : (compression as ArrowCompression);
    yield* arrowBytes(batches, isStream ? "stream" : "file", codec);
    return;
  }
  if (format === "parquet") {
    yield* parquetBytes(batches, compression as ParquetCompression);
    return;
  }
  const tabled: RecordBatch[] = [];
  let isFirst = true;
  for await (const batch of batches) {
    if (format === "table") tabled.push(batch);
    else if (format === "json") yield* jsonLines(batch);
    else {
      if (isFirst) yield csvHeader(batch.schema, style);
      yield* csvRows(batch, style);
    }
    isFirst = false;
  }
  if (tabled.length > 0) {
    // The library that measures text width is slow to load, and few outputs are tables.
    const { tableText } = await import("./table-text.ts");
    const limits = terminal.isTTY ? { width: terminal.columns, rowsMax: TERMINAL_ROWS } : {};
    yield tableText(concatWidening(tabled), limits);
  }
}

async function* oneSchema(
  batches: AsyncIterable<RecordBatch> | Iterable<RecordBatch>,
): AsyncGenerator<RecordBatch, void, undefined> {
  let first: string | undefined;
  for await (const batch of batches) {
    const schema = schemaText(batch.schema);
    first ??= schema;
    if (schema !== first)
      throw new FileError(
        "KHONSU_FILE_INVALID",
        `Cannot write rows with different schemas to one file: ${first}; ${schema}`,
      );
    yield ownBatch(batch);
  }
}

/**
 * Writes to standard output at the speed of its reader. If the reader ends early, as `head` does, the output
 * stops without an error.
 *
 * @throws FileError `KHONSU_FILE_FAILED`; the errors of `pieces`
 */
export async function print(
  pieces: AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>,
  terminal: Terminal = process.stdout,
): Promise<void> {
  // If a file takes only a part of a write, as on a full disk, Node's stream drops the rest without an error.
  const { fd } = terminal;
  const isFile = terminal === process.stdout && fd !== undefined && fstatSync(fd).isFile();
  for await (const piece of pieces) {
    try {
      if (isFile) writeFileSync(fd, piece);
      else if (!terminal.write(piece)) await once(terminal, "drain");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EPIPE") return;
      throw new FileError("KHONSU_FILE_FAILED", `Cannot write standard output: ${messageOf(error)}`, error);
    }
  }
}

/** Writes rows as JSON objects, one per line. */
export function* jsonLines(batch: RecordBatch): Generator<string> {
  for (const row of rowsOf(batch)) yield `${toJson(row)}\n`;
}

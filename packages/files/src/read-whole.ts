/** Reads a file as one batch. Its types come from all rows, or from the table that gets the rows. */
import { buffer } from "node:stream/consumers";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { concatWidening, ownSchema, widestSchema } from "@khonsu/core/values";
import type { InputFormat } from "./source/formats.ts";
import { listFiles } from "./source/list-files.ts";
import { type FilesOptions, type SourceOptions, streamOf } from "./source/open-sources.ts";
import { readListed } from "./source/read-files.ts";
import type { LocationOf } from "./text/row-lines.ts";
import type { TextOptions } from "./text/text-options.ts";
import { withMatchedNames } from "./values/column-names.ts";
import { fitRows } from "./values/fit-batch.ts";
import { parseSchema } from "./values/type-text.ts";

export interface WholeOptions
  extends Pick<
      TextOptions,
      "delimiter" | "quoting" | "headerLine" | "encoding" | "keepApostrophes" | "decimal" | "dates" | "onNote"
    >,
    Pick<SourceOptions, "sheet"> {
  readonly inputFormat?: InputFormat | undefined;
  /** The text of a schema. Default: the schema is inferred. */
  readonly schema?: string | undefined;
}

/** @inline */
type LoadOptions = Pick<TextOptions, "table" | "onLocations">;

/**
 * Rows that can be read repeatedly.
 *
 * @param into the schema of the table that they are written to. Default: that of the file
 * @param isPartial whether nullable columns of the table may be missing. Default: true
 * @param load for the commands of this project
 */
export type RowsInput = (into?: Schema, isPartial?: boolean, load?: LoadOptions) => Promise<RecordBatch>;

export function readWhole(path: string, options: WholeOptions = {}): Promise<RecordBatch> {
  return wholeInput(path, options)();
}

/** As `RowsInput`, in batches that are read one at a time. There is at least one. */
export type BatchesInput = (
  into?: Schema,
  isPartial?: boolean,
  load?: LoadOptions,
) => AsyncIterable<RecordBatch>;

export interface BatchesOptions extends WholeOptions, Pick<FilesOptions, "rowsPerBatch"> {
  /** Whether standard input and pipes are read only once, and get the types of their first rows. */
  readonly isReadOnce?: boolean | undefined;
  /** Receives the bytes read so far from all files, and their total size if it is known. */
  readonly onProgress?: ((bytes: number, total: number | undefined) => void) | undefined;
}

/**
 * The rows of a file, a folder or standard input. Standard input and pipes are kept in memory, so that their
 * rows can be converted more than once.
 */
export function wholeInput(path: string, options: WholeOptions = {}): RowsInput {
  const input = batchesInput([path], { ...options, rowsPerBatch: Number.MAX_SAFE_INTEGER });
  return async (into, isPartial, { table, onLocations } = {}) => {
    const batches: RecordBatch[] = [];
    const locations: LocationOf[] = [];
    for await (const batch of input(into, isPartial, {
      table,
      onLocations: (of) => (locations[batches.length] = of),
    }))
      batches.push(batch);
    const lengths = batches.map(({ numRows }) => numRows);
    onLocations?.((row) => {
      let [at, rest] = [0, row];
      while (rest >= lengths[at]!) rest -= lengths[at++]!;
      return locations[at]!(rest);
    });
    return concatWidening(batches);
  };
}

/** As `wholeInput`, for several files. Only the rows of standard input and pipes are in memory at once. */
export function batchesInput(
  paths: readonly string[],
  options: BatchesOptions = {},
): BatchesInput & {
  /** Reads to their end the pipes that are kept in memory. */
  readPipes(): Promise<void>;
} {
  const { inputFormat, schema, isReadOnce = false, onProgress, rowsPerBatch, ...text } = options;
  const held = new Map<string, Promise<Buffer>>();
  const reported = new Set<string>();
  const onNote = (note: string, path?: string) => {
    const line = paths.length > 1 && path !== undefined ? `${path}: ${note}` : note;
    if (!reported.has(line)) text.onNote?.(line);
    reported.add(line);
  };
  async function* stream(path: string): AsyncGenerator<Uint8Array> {
    if (!held.has(path)) held.set(path, buffer(streamOf({ path })));
    yield await held.get(path)!;
  }
  async function readPipes(): Promise<void> {
    for (const { path, size } of isReadOnce ? [] : await listFiles(paths, onNote))
      if (size === undefined) await stream(path).next();
  }
  const input: BatchesInput = async function* (given, isPartial = true, { table, onLocations } = {}) {
    const into = given && ownSchema(given);
    const named = schema === undefined ? undefined : parseSchema(schema);
    const listed = await listFiles(paths, onNote);
    const hasPipe = listed.some(({ size }) => size === undefined);
    const total = hasPipe ? undefined : listed.reduce((sum, { size }) => sum + size!, 0);
    const isHeld = hasPipe && !isReadOnce;
    const read = new Map<string, number>();
    let bytesRead = 0;
    let locationOf: LocationOf | undefined;
    const reading: FilesOptions = {
      ...text,
      onNote,
      format: inputFormat,
      table,
      onLocations: (ofBatch) => {
        locationOf = ofBatch;
        onLocations?.(ofBatch);
      },
      // A single batch has the types of all rows.
      rowsPerBatch: isHeld ? Number.MAX_SAFE_INTEGER : rowsPerBatch,
      onRead: (bytes, path) => {
        bytesRead += bytes - (read.get(path) ?? 0);
        read.set(path, bytes);
        onProgress?.(bytesRead, total);
      },
      // Text is converted directly to the table's types. A conversion through another type might lose the
      // original form.
      ...(named !== undefined || into === undefined
        ? { schema: named }
        : { schema: widestSchema(into), schemaOf: "key" as const, isPartial }),
    };
    const files = isHeld ? listed.map((file) => ({ ...file, stream: stream(file.path) })) : listed;
    for await (const batch of readListed(files, reading))
      yield into === undefined
        ? // The names of a given schema may be in another case too.
          withMatchedNames(batch, table?.names ?? [])
        : fitRows(batch, into, { name: paths.join(", "), isPartial, locationOf });
  };
  return Object.assign(input, { readPipes });
}

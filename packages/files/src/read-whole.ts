/** Reads a file as one batch. Its types come from all rows, or from the key that the rows are written to. */
import { buffer } from "node:stream/consumers";
import { concatWidening, widestSchema } from "@khonsu/core/values";
import type { RecordBatch, Schema } from "apache-arrow";
import type { InputFormat } from "./source/formats.ts";
import { listFiles } from "./source/list-files.ts";
import { type SourceOptions, streamOf } from "./source/open-sources.ts";
import { readListed } from "./source/read-files.ts";
import type { TextOptions } from "./text/text-options.ts";
import { fitRows } from "./values/fit-batch.ts";
import { parseSchema } from "./values/type-text.ts";

export interface WholeOptions
  extends Pick<
      TextOptions,
      "delimiter" | "quoting" | "headerLine" | "encoding" | "decimal" | "dates" | "onNote"
    >,
    Pick<SourceOptions, "sheet"> {
  readonly inputFormat?: InputFormat | undefined;
  /** The text of a schema. Default: the schema is inferred. */
  readonly schema?: string | undefined;
}

/**
 * Rows that can be read repeatedly.
 *
 * @param into the schema of the key that they are written to. Default: that of the file
 * @param isPartial whether nullable columns of the key may be missing. Default: true
 */
export type RowsInput = (into?: Schema, isPartial?: boolean) => Promise<RecordBatch>;

export function readWhole(path: string, options: WholeOptions = {}): Promise<RecordBatch> {
  return wholeInput(path, options)();
}

/**
 * The rows of a file, a folder or standard input. Standard input and pipes are kept in memory, so that their
 * rows can be converted more than once.
 */
export function wholeInput(path: string, { inputFormat, schema, ...text }: WholeOptions = {}): RowsInput {
  let held: Promise<Buffer> | undefined;
  const told = new Set<string>();
  const onNote = (note: string) => {
    if (!told.has(note)) text.onNote?.(note);
    told.add(note);
  };
  async function* stream(): AsyncGenerator<Uint8Array> {
    held ??= buffer(streamOf({ path }));
    yield await held;
  }
  return async (into, isPartial = true) => {
    const named = schema === undefined ? undefined : parseSchema(schema);
    const options = {
      ...text,
      onNote,
      format: inputFormat,
      rowsPerBatch: Number.MAX_SAFE_INTEGER,
      // Text is converted directly to the key's types. A conversion by way of another type might lose the
      // original form.
      ...(named !== undefined || into === undefined
        ? { schema: named }
        : { schema: widestSchema(into), schemaOf: "key" as const, isPartial }),
    };
    const batches: RecordBatch[] = [];
    const files = (await listFiles([path], onNote)).map((file) => ({ ...file, stream: stream() }));
    for await (const batch of readListed(files, options)) batches.push(batch);
    const rows = concatWidening(batches);
    return into === undefined ? rows : fitRows(rows, into, { name: path, isPartial });
  };
}

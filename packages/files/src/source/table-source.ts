/** One file of a table in any format: its columns, and its rows as those of a schema. */

import { Field, type RecordBatch } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { emptyBatch, readMessages, type StreamMessage } from "@khonsu/core/values";
import { messagesOfFile, messagesOfStream } from "../arrow/arrow-messages.ts";
import { FileError } from "../file-error.ts";
import { parquetBatches } from "../parquet/parquet-read.ts";
import type { FindLayout, Pool } from "../text/layout.ts";
import type { TextFile } from "../text/read-table.ts";
import { bytesOf, type TextOptions, wantedNames } from "../text/text-options.ts";
import { withMatchedNames } from "../values/column-names.ts";
import { fitBatch } from "../values/fit-batch.ts";
import { ByteReader } from "./byte-reader.ts";
import type { Head } from "./common-schema.ts";
import { asFile, type Input } from "./input.ts";
import { PlainFile } from "./plain-file.ts";

export type Target = Pick<TextOptions, "schema" | "schemaOf" | "isPartial" | "onLocations">;

export interface TableSource {
  readonly name: string;
  /** Call it only after all files of the table are open, since they may change the types of text. */
  head(): Promise<Head>;
  /** At least one batch, of the target's schema if it has one. */
  batches(target: Target): AsyncGenerator<RecordBatch, void, undefined>;
}

/** Makes the first pass over the text. @param pool the findings of the other files, if there are any */
export async function textSource(
  text: TextFile,
  name: string,
  options: TextOptions,
  findLayout: FindLayout,
  pool: Pool | undefined,
): Promise<TableSource> {
  const layout = await text.examine(options, findLayout);
  if (pool !== undefined) layout.share(pool);
  return {
    name,
    head: async () => ({
      name,
      isOpen: !layout.isRectangular,
      columns: layout.judge().map(({ type, isEmpty }, i) => ({
        field: new Field(layout.names[i]!, type, true),
        isInferred: true,
        isEmpty,
      })),
    }),
    batches: (target) => text.batches({ ...options, ...target }),
  };
}

interface ColumnarOptions extends Pick<TextOptions, "rowsPerBatch" | "onNote" | "schema" | "table"> {
  readonly onRead?: ((bytes: number) => void) | undefined;
}

export function columnarSource(
  input: Input,
  format: "arrow" | "parquet",
  options: ColumnarOptions,
): TableSource {
  const { name } = input;
  async function* read(how: ColumnarOptions): AsyncGenerator<RecordBatch, void, undefined> {
    try {
      for await (const batch of format === "arrow" ? readArrow(input, how) : readParquet(input, how))
        yield withMatchedNames(batch, wantedNames(options));
    } catch (error) {
      if (error instanceof FileError) throw error;
      const message = `Cannot read ${name} as ${format === "arrow" ? "Arrow" : "Parquet"}: ${messageOf(error)}`;
      throw new FileError("KHONSU_FILE_INVALID", message, error);
    }
  }
  return {
    name,
    async head() {
      const batches = read({ rowsPerBatch: 0 });
      const { fields, metadata } = (await batches.next()).value!.schema;
      await batches.return();
      const columns = fields.map((field) => ({ field, isInferred: false, isEmpty: false }));
      return { name, columns, metadata, isOpen: false };
    },
    async *batches({ schema, schemaOf = "user", isPartial = schemaOf === "key", onLocations }) {
      const fit = {
        name,
        isPartial,
        owner: schemaOf === "key" ? "the table" : "--schema",
        isBase64: false,
      };
      let before = 0;
      for await (const batch of read(options)) {
        const first = before + 1;
        const locationOf = (row: number): string => `${name}, row ${first + row}`;
        onLocations?.(locationOf);
        before += batch.numRows;
        yield schema === undefined ? batch : fitBatch(batch, schema, { ...fit, locationOf });
      }
    },
  };
}

async function* readArrow(input: Input, { onRead, onNote }: ColumnarOptions) {
  if (Buffer.from(input.start).toString("latin1", 0, 6) !== "ARROW1") {
    const reader = new ByteReader(bytesOf(input.bytes));
    try {
      yield* batchesOf(messagesOfStream(reader, onNote));
    } finally {
      await reader.close();
    }
    return;
  }
  // A file is read at the positions that its footer lists, not from the beginning to the end.
  yield* asFile(input, async function* (path) {
    await using file = await PlainFile.open(path);
    yield* batchesOf(messagesOfFile(file, (bytes) => input.path && onRead?.(bytes)));
  });
}

function readParquet(input: Input, options: ColumnarOptions) {
  return asFile(input, async function* (path) {
    await using file = await PlainFile.open(path);
    // The input was already read, and counted, when the temporary copy was made.
    yield* parquetBatches(file, input.path === undefined ? { ...options, onRead: undefined } : options);
  });
}

/**
 * Converts the checked messages of an Arrow IPC stream or file to batches, one at a time.
 *
 * @returns at least one batch; it is empty if there are no rows
 * @throws KhonsuError for data that core cannot hold; Error that describes the problem
 */
async function* batchesOf(
  messages: AsyncIterable<StreamMessage>,
): AsyncGenerator<RecordBatch, void, undefined> {
  const { schema, batches } = await readMessages(messages);
  let isEmpty = true;
  for await (const batch of batches) {
    isEmpty = false;
    yield batch;
  }
  if (isEmpty) yield emptyBatch(schema);
}

/** The Arrow schema that writers record in the metadata of a Parquet file, as an IPC message in base64. */

import { RecordBatchReader, Schema } from "@khonsu/core/apache-arrow";
import { nameFields, openMessage } from "@khonsu/core/values";
import { arrowWriter } from "../arrow/arrow-write.ts";

export const ARROW_SCHEMA = "ARROW:schema";
/** The types before `toStored` changed them. */
export const OWN_SCHEMA = "khonsu:schema";
/**
 * The writer's name in files of Khonsu. Other programs may copy Khonsu's metadata into files of their own, so
 * the name is checked.
 */
export const CREATED_BY = "khonsu version 1";

export function encodeNote(schema: Schema): string {
  const writer = arrowWriter("stream");
  writer.reset(undefined, new Schema(schema.fields, schema.metadata));
  writer.finish();
  return Buffer.from(writer.toUint8Array(true)).toString("base64");
}

/** @returns undefined if the recorded schema is unusable. The columns still have their Parquet types. */
export function decodeNote(text: string | undefined): Schema | undefined {
  if (text === undefined) return undefined;
  try {
    const bytes = new Uint8Array(Buffer.from(text, "base64"));
    const view = new DataView(bytes.buffer);
    const start = view.getInt32(0, true) === -1 ? 8 : 4;
    // apache-arrow trusts the lengths in a message, so it is checked first.
    const metadata = bytes.slice(start, start + view.getUint32(start - 4, true));
    if (!openMessage(metadata, new Uint8Array(0), (_, body) => body).isSchema) return undefined;
    return schemaOf(bytes);
  } catch {
    return undefined;
  }
}

export function schemaOf(stream: Uint8Array): Schema {
  const { schema } = RecordBatchReader.from(stream).open();
  nameFields(schema);
  return schema;
}

/** The metadata without the recorded schemas. */
export function withoutNotes(metadata: Iterable<readonly [string, string]>): Map<string, string> {
  return new Map([...metadata].filter(([key]) => key !== ARROW_SCHEMA && key !== OWN_SCHEMA));
}

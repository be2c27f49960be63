/**
 * Reads the records of a key whose schema was stored without the parameters of its types (SF-15). They cannot
 * be derived from the values, so the key is unreadable unless the caller supplies them.
 */

import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { columnsWithLostTypes, typeText } from "@khonsu/core/internal";
import { bufferLayoutOf, ownSchema } from "@khonsu/core/values";
import { decodeSchema, encodeSchema } from "../arrow-messages.ts";
import { corrupt, quoted } from "../failures.ts";
import type { SchemaMessages } from "../schema-table.ts";

const lostColumns = new WeakMap<Uint8Array, readonly number[]>();

export class KeySchemas implements SchemaMessages {
  readonly #stored: SchemaMessages;
  readonly #key: string;
  readonly #given: Schema | undefined;

  /** @param given the types of the key's columns, by name */
  constructor(stored: SchemaMessages, key: string, given: Schema | undefined) {
    this.#stored = stored;
    this.#key = key;
    this.#given = given && ownSchema(given);
  }

  /** @throws RangeError if a type is lost and was not given */
  message(id: number): Uint8Array | undefined {
    const message = this.#stored.message(id);
    if (message === undefined) return undefined;
    if (!lostColumns.has(message)) lostColumns.set(message, columnsWithLostTypes(message));
    const lost = lostColumns.get(message)!;
    return lost.length === 0 ? message : encodeSchema(this.#completed(decodeSchema(message), lost));
  }

  /** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if a given type is not as wide as the stored values */
  checkWidths({ data, numRows, schema }: RecordBatch): void {
    if (this.#given === undefined) return;
    for (const [i, { type, values, stride }] of data.children.entries()) {
      if (bufferLayoutOf(type) !== "fixed") continue;
      const bytes = numRows * stride * values.BYTES_PER_ELEMENT;
      // A buffer is padded to a multiple of 8 bytes.
      if (values.byteLength === Math.ceil(bytes / 8) * 8) continue;
      throw corrupt(
        `column ${quoted(schema.fields[i]!.name)} of key ${quoted(this.#key)} is not ${typeText(type)}`,
      );
    }
  }

  #completed({ fields, metadata }: Schema, lost: readonly number[]): Schema {
    const unknown: string[] = [];
    const completed = fields.map((field, position) => {
      if (!lost.includes(position)) return field;
      const type = this.#given?.fields.find(({ name }) => name === field.name)?.type;
      if (type?.typeId === field.typeId) return field.clone({ type });
      unknown.push(quoted(field.name));
      return field;
    });
    if (unknown.length > 0) throw new RangeError(`the types of the columns ${unknown.join(", ")} are lost`);
    return new Schema(completed, metadata);
  }
}

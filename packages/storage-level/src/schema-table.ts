/**
 * The schemas of the database, each stored once under a number (SF-4). The group that removes the last
 * reference to a schema also deletes its record, so that the database has records only for schemas in use.
 */

import type { Schema } from "@khonsu/core/apache-arrow";
import { assertRowsFit, sameSchema } from "@khonsu/core/values";
import { decodeSchema, encodeSchema } from "./arrow-messages.ts";
import { Buffer } from "./buffer.ts";
import { schemaKey } from "./key-codec.ts";
import { encodeSchemaRecord, seal } from "./record.ts";
import type { Totals } from "./totals.ts";
import type { WriteBatch } from "./write-batch.ts";

interface StoredSchema {
  readonly id: number;
  readonly message: Uint8Array;
  readonly checksum: number;
  readonly bytes: number;
  references: number;
  /** A schema that encodes to the message; undefined until a batch with such a schema is written. */
  known?: Schema;
}

/** The number of schemas that a new batch's schema is compared with before it is encoded. */
const RECENT_MAX = 8;

export interface SchemaMessages {
  /** The schema message of `id`; undefined without such a record. */
  message(id: number): Uint8Array | undefined;
}

export class SchemaTable implements SchemaMessages {
  readonly #byId = new Map<number, StoredSchema>();
  readonly #byMessage = new Map<string, StoredSchema>();
  /** Schemas that have lost their last reference since the last `sweep`. */
  readonly #unused = new Set<StoredSchema>();
  readonly #totals: Totals;
  /** The most recently used schemas, newest first. */
  #recent: StoredSchema[] = [];
  #lastId = 0;

  constructor(totals: Totals) {
    this.#totals = totals;
  }

  /** Adds a schema record of the database, at open. */
  restore(id: number, message: Uint8Array, checksum: number, bytes: number): void {
    this.#insert({ id, message, checksum, bytes, references: 0 });
  }

  message(id: number): Uint8Array | undefined {
    return this.#byId.get(id)?.message;
  }

  /** The ids of schemas without a reference. */
  unreferenced(): number[] {
    return [...this.#byId.values()].filter((schema) => schema.references === 0).map((schema) => schema.id);
  }

  /** The number of `schema`. If it is new, `batch` gets its record. */
  idOf(schema: Schema, batch: WriteBatch): number {
    if (this.#recent[0]?.known === schema) return this.#recent[0].id;
    const at = this.#recent.findIndex(({ known }) => sameSchema(known!, schema));
    if (at === 0) return this.#recent[0]!.id;
    const found = at > 0 ? this.#recent.splice(at, 1)[0]! : this.#find(schema, batch);
    this.#recent.unshift(found);
    this.#recent.length = Math.min(this.#recent.length, RECENT_MAX);
    return found.id;
  }

  /** Counts a segment that refers to the schema. */
  retain(id: number): void {
    const schema = this.#byId.get(id)!;
    schema.references++;
    this.#unused.delete(schema);
  }

  /** Called when a segment that refers to the schema is deleted. */
  release(id: number): void {
    const schema = this.#byId.get(id)!;
    schema.references--;
    if (schema.references === 0) this.#unused.add(schema);
  }

  /** Deletes, in `batch`, the schemas that have lost their last reference. */
  sweep(batch: WriteBatch): void {
    if (this.#unused.size > 0) this.#recent = this.#recent.filter((schema) => !this.#unused.has(schema));
    for (const schema of this.#unused) {
      this.#byId.delete(schema.id);
      this.#byMessage.delete(nameOf(schema.message));
      this.#totals.remove(schema.checksum, schema.bytes);
      batch.delete(schemaKey(schema.id));
    }
    this.#unused.clear();
  }

  #find(schema: Schema, batch: WriteBatch): StoredSchema {
    const message = encodeSchema(schema);
    // SF-15: the stored types must be those of the rows.
    assertRowsFit(decodeSchema(message), schema, "its schema record");
    const found = this.#byMessage.get(nameOf(message)) ?? this.#create(message, batch);
    found.known = schema;
    return found;
  }

  #create(message: Uint8Array, batch: WriteBatch): StoredSchema {
    const id = this.#lastId + 1;
    const key = schemaKey(id);
    const value = encodeSchemaRecord(message);
    const checksum = seal(key, value);
    const schema: StoredSchema = { id, message, checksum, bytes: value.byteLength, references: 0 };
    this.#insert(schema);
    batch.put(key, value);
    return schema;
  }

  #insert(schema: StoredSchema): void {
    this.#byId.set(schema.id, schema);
    this.#byMessage.set(nameOf(schema.message), schema);
    this.#totals.add(schema.checksum, schema.bytes);
    this.#lastId = Math.max(this.#lastId, schema.id);
  }
}

function nameOf(message: Uint8Array): string {
  return Buffer.from(message.buffer, message.byteOffset, message.byteLength).toString("latin1");
}

/** Writes records with rows, and maintains the totals and the schema reference counts. */
import type { CommitTimestamp } from "@khonsu/core";
import { encodeSegment, SEGMENT_KIND, seal } from "./record.ts";
import { SchemaTable } from "./schema-table.ts";
import type { Part } from "./segments/segment-part.ts";
import { readBack } from "./segments/segment-reader.ts";
import { Totals } from "./totals.ts";
import type { WriteBatch } from "./write-batch.ts";

/** The metadata of a record that later writes need. */
export interface Counted {
  readonly rows: number;
  /** The size of the value of the record. */
  readonly bytes: number;
  readonly checksum: number;
  /** The number of the schema record; 0 if the record needs none. */
  readonly schema: number;
}

export class RecordCounter {
  readonly totals = new Totals();
  readonly schemas = new SchemaTable(this.totals);

  write(recordKey: Uint8Array, part: Part, timestamp: CommitTimestamp, batch: WriteBatch): Counted {
    const { kind, batches, rows, pieces, bytes } = part;
    const schema = kind === SEGMENT_KIND.messages ? this.schemas.idOf(part.schema, batch) : 0;
    const header = { kind, timestamp, schema, batches, rows };
    const value = encodeSegment(header, pieces, bytes, batch);
    if (part.readBackBytes > 0)
      readBack(header, value.subarray(-part.readBackBytes), part.schema, this.schemas);
    return this.put(recordKey, value, { rows, schema }, batch);
  }

  /** Writes a record whose value is complete except for its checksum. */
  put(
    recordKey: Uint8Array,
    value: Uint8Array,
    { rows, schema }: Pick<Counted, "rows" | "schema">,
    batch: WriteBatch,
  ): Counted {
    const counted = { rows, bytes: value.byteLength, checksum: seal(recordKey, value), schema };
    batch.put(recordKey, value);
    this.count(counted);
    return counted;
  }

  count({ checksum, bytes, schema }: Counted): void {
    this.totals.add(checksum, bytes);
    if (schema !== 0) this.schemas.retain(schema);
  }

  uncount({ checksum, bytes, schema }: Counted): void {
    this.totals.remove(checksum, bytes);
    if (schema !== 0) this.schemas.release(schema);
  }
}

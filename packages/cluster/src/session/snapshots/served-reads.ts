/**
 * TX-61: what shards have served at a snapshot, which has to be unchanged if the snapshot advances. The read
 * log has only the reads that a commit depends on, and gets them some turns after their responses.
 */
import { BEFORE_ANY, type CommitTimestamp, type KeyRange } from "@khonsu/core/isolation";
import { byCodeUnits, type RowsRead } from "../../shard/transaction.ts";
import type { Validation } from "../../shard/validate.ts";
import type { ReadResponse } from "../first-reads.ts";
import type { Part } from "../parts.ts";

/** Further rows count as their whole table, and further keys and ranges as the whole shard. */
const READS_MAX = 1024;
const ALL_KEYS: KeyRange = { low: "", high: undefined, isHighIncluded: false };

interface ShardReads {
  /** The lowest one, since a shard refuses it if keys have moved. */
  epoch: number | undefined;
  readonly keys: Set<string>;
  readonly ranges: KeyRange[];
  readonly rows: RowsRead[];
  rowCount: number;
}

export class ServedReads {
  readonly #byShard = new Map<number, ShardReads>();

  add(part: Part, { entries, ranges }: Pick<ReadResponse, "entries" | "ranges">, rows: readonly RowsRead[]) {
    const reads = this.#readsOf(part);
    if (isFull(reads)) return;
    for (const { key } of entries) reads.keys.add(key);
    for (const { covered } of ranges) reads.ranges.push(covered);
    for (const { key, keyColumn, query, rows: keys } of rows) {
      // The keys beside a range only ask for their positions, and a shard would check nothing but them.
      reads.rowCount += keys.length || 1;
      if (reads.rowCount > READS_MAX) reads.keys.add(key);
      else reads.rows.push({ key, keyColumn, query, rows: query ? [] : keys });
    }
  }

  addRows(part: Part, rows: readonly RowsRead[]): void {
    this.add(part, { entries: [], ranges: [] }, rows);
  }

  /** For requests with `upTo`, which compare no versions. */
  validations(snapshot: CommitTimestamp): Map<number, Validation> {
    return new Map(Array.from(this.#byShard, ([shard, reads]) => [shard, validationOf(reads, snapshot)]));
  }

  #readsOf({ epoch, shard }: Part): ShardReads {
    const reads = this.#byShard.get(shard) ?? { epoch, keys: new Set(), ranges: [], rows: [], rowCount: 0 };
    if ((epoch ?? 0) < (reads.epoch ?? 0)) reads.epoch = epoch;
    this.#byShard.set(shard, reads);
    return reads;
  }
}

function isFull({ keys, ranges }: ShardReads): boolean {
  return keys.size + ranges.length > READS_MAX;
}

function validationOf(served: ShardReads, snapshot: CommitTimestamp): Validation {
  const { epoch, keys, ranges, rows } = served;
  if (isFull(served)) return { snapshot, reads: [], ranges: [ALL_KEYS], epoch };
  const reads = [...keys].sort(byCodeUnits).map((key) => ({ key, version: BEFORE_ANY }));
  return { snapshot, reads, ranges, rows: rows.length === 0 ? undefined : rows, epoch };
}

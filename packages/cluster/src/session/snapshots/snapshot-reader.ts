/**
 * How the reads of a transaction find their timestamp. The reader is chosen when the transaction begins:
 *
 * - `FixedSnapshot` takes the snapshot with the first reads, and keeps it.
 * - `CurrentSnapshot` also advances it past the commits that preceded the transaction.
 * - `StaleReader` reads whatever the reachable replicas have.
 * - `NewestReader` has no snapshot, and serves read committed.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ReadTime } from "../../ports/messages.ts";
import type { ReadRequest } from "../../shard/read.ts";
import { FirstReads, type ReadResponse, standsAt } from "../first-reads.ts";
import type { Part } from "../parts.ts";

export interface SnapshotReader {
  /** @throws KeysMoved if the part has to be split according to the key map, which has then been updated */
  fetch(part: Part, request: ReadRequest): Promise<ReadResponse>;
  /** The time of an ordinary read at this moment. */
  time(): ReadTime;
}

export interface ReadCheck {
  readonly elapsedUs: number;
}

/** What a reader needs from its transaction. */
export interface ReaderOwner {
  snapshot: CommitTimestamp | undefined;
  /** The largest timestamp that the transaction has seen. */
  readonly observed: CommitTimestamp;
  /** The lowest timestamp that may still become its snapshot. */
  readonly earliestSnapshot: CommitTimestamp;
  /** @param check set for a read after a read index. Its `elapsedUs` is that of the request. */
  read(part: Part, request: ReadRequest, time: ReadTime, check?: ReadCheck): Promise<ReadResponse>;
}

/**
 * @param first how the first read is made. With "at-least" the leader chooses its clock. With "exact" every
 *   replica can serve it without contacting the leader.
 */
export function snapshotTime(tx: ReaderOwner, first: "at-least" | "exact"): ReadTime {
  return tx.snapshot === undefined
    ? { kind: first, timestamp: tx.earliestSnapshot }
    : { kind: "exact", timestamp: tx.snapshot };
}

export class FixedSnapshot implements SnapshotReader {
  readonly #tx: ReaderOwner;
  readonly #first: "at-least" | "exact";
  /** The reads in progress that take the snapshot. */
  #firstReads: FirstReads | undefined = undefined;

  /** @param first see `snapshotTime` */
  constructor(tx: ReaderOwner, first: "at-least" | "exact") {
    this.#tx = tx;
    this.#first = first;
  }

  fetch(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const reading = this.#tx.read(part, request, this.time());
    return this.#tx.snapshot === undefined ? this.#takeSnapshot(part, request, reading) : reading;
  }

  time(): ReadTime {
    return snapshotTime(this.#tx, this.#first);
  }

  async #takeSnapshot(
    part: Part,
    request: ReadRequest,
    reading: Promise<ReadResponse>,
  ): Promise<ReadResponse> {
    const tx = this.#tx;
    this.#firstReads ??= new FirstReads();
    const first = this.#firstReads;
    const response = await first.join(reading, part.shard);
    // If all first reads failed before this one, it takes a snapshot of its own.
    tx.snapshot ??= (await first.snapshot) ?? response.at;
    return standsAt(response, tx.snapshot) ? response : tx.read(part, request, this.time());
  }
}

export class NewestReader implements SnapshotReader {
  readonly #tx: ReaderOwner;

  constructor(tx: ReaderOwner) {
    this.#tx = tx;
  }

  fetch(part: Part, request: ReadRequest): Promise<ReadResponse> {
    return this.#tx.read(part, request, this.time());
  }

  time(): ReadTime {
    return { kind: "newest", timestamp: this.#tx.observed };
  }
}

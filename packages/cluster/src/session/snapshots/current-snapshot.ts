/**
 * Makes a snapshot include the commits that were acknowledged before its transaction began (TX-59). It comes
 * from the first shard, and the others may be ahead. So each shard is asked how far its earlier commits reach
 * when the transaction first uses it, and the snapshot advances if it lacks one that matters (TX-61).
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import type { ReadTime, ServedResponse, ShardRequest } from "../../ports/messages.ts";
import type { ShardClient } from "../../ports/shard-access.ts";
import type { ReadRequest } from "../../shard/read.ts";
import type { Validation } from "../../shard/validate.ts";
import { earliestOf, FirstReads, type ReadResponse } from "../first-reads.ts";
import type { Part } from "../parts.ts";
import { ServedReads } from "./served-reads.ts";
import { type ReaderOwner, type SnapshotReader, snapshotTime } from "./snapshot-reader.ts";
import type { TransactionStart } from "./transaction-start.ts";

/** What a snapshot needs from its transaction. */
export interface SnapshotOwner extends ReaderOwner {
  readonly host: ShardClient;
  readonly start: TransactionStart;
  readonly isManaged: boolean;
  readonly isolation: string;
  request(shard: number, request: ShardRequest): Promise<ServedResponse>;
  validations(): Map<number, Validation>;
}

/**
 * A shard cannot tell how long a request took to reach it, and counts the commits of that time as earlier
 * ones. So it is asked this often before a read fails whose transaction nobody runs again.
 */
const CHECKS_MAX = 3;
const NOTHING: ReadRequest = { keys: [], ranges: [] };

export class CurrentSnapshot implements SnapshotReader {
  readonly #tx: SnapshotOwner;
  readonly #served = new ServedReads();
  /** The shards from which a serializable transaction took its snapshot. Only its commit checks those. */
  readonly #unchecked = new Set<number>();
  #firstReads: FirstReads | undefined = undefined;
  /** Never rejects. */
  #advancing: Promise<unknown> | undefined = undefined;
  #hasServed = false;

  constructor(tx: SnapshotOwner) {
    this.#tx = tx;
  }

  /** @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` if the snapshot has to advance, and cannot */
  async fetch(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const tx = this.#tx;
    let response = await (tx.snapshot === undefined
      ? this.#readFirst(part, request)
      : this.#read(part, request));
    for (let failures = 0; ;) {
      if (this.#advancing !== undefined) await this.#advancing;
      else if (response.at < tx.snapshot!) response = await this.#read(part, request);
      else if (earliestOf(response) <= tx.snapshot!) break;
      else if (!(await this.advanceTo(earliestOf(response)))) {
        if (tx.isManaged || ++failures === CHECKS_MAX) throw missedCommit();
        response = await this.#check(part, request);
      }
    }
    this.#hasServed = true;
    this.#served.add(part, response, request.rows ?? []);
    return response;
  }

  time(): ReadTime {
    return snapshotTime(this.#tx, "at-least");
  }

  /** Whether rows that are read at `snapshot` without `fetch` may be used. If so, it records them. */
  admits(part: Part, snapshot: CommitTimestamp, rows: NonNullable<ReadRequest["rows"]>): boolean {
    if (this.#advancing !== undefined) return false;
    if (!this.#unchecked.has(part.shard) && !this.#tx.start.isIncluded(part, snapshot)) return false;
    this.#hasServed = true;
    this.#served.addRows(part, rows);
    return true;
  }

  /** Asks the shard for its limit. Undefined while an earlier transaction is undecided there. */
  async fetchLimit(part: Part): Promise<CommitTimestamp | undefined> {
    const { start } = this.#tx;
    if (start.limitOf(part) === undefined) await this.#check(part, NOTHING);
    return start.limitOf(part);
  }

  /** Resolves with false if something that was read differs at `timestamp`. */
  async advanceTo(timestamp: CommitTimestamp): Promise<boolean> {
    while (this.#advancing !== undefined) await this.#advancing;
    if (timestamp <= this.#tx.snapshot!) return true;
    const advancing = this.#advance(timestamp).finally(() => {
      this.#advancing = undefined;
    });
    this.#advancing = advancing.catch(() => {});
    return advancing;
  }

  async #advance(upTo: CommitTimestamp): Promise<boolean> {
    const tx = this.#tx;
    // Reads that bypass `fetch` are certified, so the read log is complete by the commit.
    const validations = this.#hasServed ? this.#served.validations(tx.snapshot!) : tx.validations();
    const checks = Array.from(validations, async ([shard, validation]) => {
      const response = await tx.request(shard, { kind: "validate", validation: { ...validation, upTo } });
      if (response.kind === "moved") tx.host.shards.placement.learn?.(response.layout);
      return response.kind === "valid";
    });
    if ((await Promise.all(checks)).includes(false)) return false;
    tx.snapshot = upTo;
    return true;
  }

  async #readFirst(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const tx = this.#tx;
    if (tx.isolation === "serializable") this.#unchecked.add(part.shard);
    this.#firstReads ??= new FirstReads(true);
    const first = this.#firstReads;
    const response = await first.join(this.#read(part, request), part.shard);
    const snapshot = await first.snapshot;
    tx.snapshot ??= snapshot ?? response.at;
    return response;
  }

  #read(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const tx = this.#tx;
    const limit = tx.start.limitOf(part);
    if (limit === undefined && !this.#unchecked.has(part.shard)) return this.#check(part, request);
    const time = this.time();
    return tx.read(
      part,
      request,
      limit !== undefined && limit > time.timestamp ? { ...time, timestamp: limit } : time,
    );
  }

  async #check(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const tx = this.#tx;
    const response = await tx.read(part, request, this.time(), { elapsedUs: tx.start.elapsedUs });
    if (response.awaitsEarlier !== true) tx.start.noteLimit(part, response.at);
    return response;
  }
}

export function missedCommit(): ClusterError {
  const message =
    "The snapshot lacks a commit that may have preceded the transaction, and cannot advance to it";
  return new ClusterError("KHONSU_SERIALIZATION_FAILURE", message, { retryable: true });
}

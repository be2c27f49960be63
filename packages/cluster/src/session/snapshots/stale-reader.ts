/** The reads of an "available" transaction. The first one takes a stale snapshot, which needs no quorum. */
import type { Runtime } from "@khonsu/core";
import { ClusterError } from "../../errors.ts";
import type { ReadTime } from "../../ports/messages.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import type { ReadRequest } from "../../shard/read.ts";
import type { ReadResponse } from "../first-reads.ts";
import { KeysMoved, type Part } from "../parts.ts";
import type { ReadLog } from "../read-log.ts";
import type { SeenTimes } from "../seen-times.ts";
import type { SnapshotLease } from "./lease-renewal.ts";
import { type RescueSnapshot, takeRescueSnapshot } from "./rescue-snapshot.ts";
import { type ReaderOwner, type SnapshotReader, snapshotTime } from "./snapshot-reader.ts";
import { type StaleSnapshot, takeStaleSnapshot, timeIn } from "./stale-snapshot.ts";

interface StaleOwner extends ReaderOwner {
  readonly host: { readonly runtime: Runtime; readonly seen: SeenTimes; readonly shards: ShardAccess };
  readonly reads: ReadLog;
  readonly lease: SnapshotLease;
}

export interface StaleOptions {
  /** How old the data may be, in milliseconds. Default: no limit. */
  readonly maxAgeMs: number | undefined;
  readonly isRescue?: boolean;
}

export class StaleReader implements SnapshotReader {
  /** Undefined before the first read. */
  snapshot: StaleSnapshot | undefined = undefined;
  /** The same as `snapshot`, in a rescue. */
  rescue: RescueSnapshot | undefined = undefined;
  readonly #tx: StaleOwner;
  readonly #options: StaleOptions;
  #taking: Promise<StaleSnapshot> | undefined = undefined;

  constructor(tx: StaleOwner, options: StaleOptions) {
    this.#tx = tx;
    this.#options = options;
  }

  async fetch(part: Part, request: ReadRequest): Promise<ReadResponse> {
    const tx = this.#tx;
    this.#taking ??= this.#take();
    this.snapshot = await this.#taking;
    const { rescue, snapshot } = this;
    const { epoch = 0, origin } = part;
    // The client may have learned of a key migration while it took the snapshot.
    const isOutdated = epoch < (snapshot.keys?.epochOf(part.shard) ?? 0);
    if (origin === undefined && (isOutdated || rescue?.partsReplacing(part))) throw new KeysMoved();
    try {
      const time = { kind: "exact", timestamp: origin?.timestamp ?? timeIn(snapshot, part) } as const;
      const response = await tx.read(part, rescue?.requestFor(part, request) ?? request, time);
      rescue?.report.noteResponse(part.shard, response);
      return response;
    } catch (error) {
      if (error instanceof KeysMoved && origin !== undefined) {
        const message = "Cannot read: a replica has applied a key migration since the snapshot was taken";
        throw new ClusterError("KHONSU_SNAPSHOT_TOO_OLD", message, { retryable: true });
      }
      // The keys may be in a shard that the snapshot does not cover. If nothing has been read yet, a new
      // snapshot is taken.
      if (error instanceof KeysMoved && tx.reads.shards().length === 0) this.#taking = undefined;
      throw error;
    }
  }

  time(): ReadTime {
    return snapshotTime(this.#tx, "at-least");
  }

  #take(): Promise<StaleSnapshot> {
    const { host, lease } = this.#tx;
    const { runtime, seen, shards } = host;
    const { isRescue, maxAgeMs } = this.#options;
    if (!isRescue) return takeStaleSnapshot(shards, seen, maxAgeMs);
    const reader = { runtime, shards, lastReadAt: () => lease.lastReadAt };
    return takeRescueSnapshot(reader, maxAgeMs).then((rescue) => (this.rescue = rescue));
  }
}

/**
 * The advisory lock of one `transact` call. After a conflict it requests a lock on all keys that its last
 * attempt touched, and reruns the body once the lock is granted. One leader grants the locks for all shards,
 * so that a transaction never holds one lock while it waits for another. If no lock is granted, the next
 * attempt starts anyway (TX-33).
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import type { ClusterState } from "../session/cluster-state.ts";
import type { SessionHost } from "../session/session-host.ts";
import { ADVISORY_LOCK_KEYS_MAX, type AdvisoryLockRequest, type Footprint } from "./advisory-locks.ts";

/** The maximum key length, in UTF-16 code units. */
const KEY_LENGTH_MAX = 4096;

/** The leader of this shard grants the advisory locks for the keys of all shards. */
export const LOCK_SHARD = 0;

export class AdvisoryLockClient {
  readonly #host: SessionHost;
  readonly #token: number;
  readonly #since: CommitTimestamp;
  /** The lock that the transaction holds or waits for. */
  #request: AdvisoryLockRequest | undefined = undefined;

  constructor(host: SessionHost) {
    this.#host = host;
    this.#token = host.randomId();
    this.#since = host.clock.next();
  }

  /** Resolves with whether the transaction got the lock. Never rejects. */
  async take(footprint: Footprint): Promise<boolean> {
    const written = footprint.written.slice(0, ADVISORY_LOCK_KEYS_MAX);
    const read = footprint.read.slice(0, ADVISORY_LOCK_KEYS_MAX - written.length);
    if (written.length + read.length === 0) return false;
    const { turnBoard } = this.#host;
    if (this.#request !== undefined) turnBoard.remove(this.#request);
    this.#request = { token: this.#token, since: this.#since, written, read };
    turnBoard.add(this.#request);
    return this.#ask(this.#request);
  }

  /** Releases the lock. */
  end(): void {
    if (this.#request === undefined) return;
    this.#host.turnBoard.remove(this.#request);
    this.#request = undefined;
    void this.#ask({ token: this.#token, since: this.#since, written: [], read: [] });
  }

  async #ask(request: AdvisoryLockRequest): Promise<boolean> {
    try {
      const response = await this.#host.shards.ask(LOCK_SHARD, { kind: "turn", request });
      return response.kind === "turn" && response.isGranted;
    } catch {
      // If the cluster cannot be reached, the attempt itself fails with the reason.
      return false;
    }
  }
}

/** The keys and rows that the commit of an attempt depends on. */
export function footprintOf({ isolation, reads, writes }: ClusterState): Footprint {
  const written = [...writes.values()].flatMap(({ key, intent }) =>
    intent.kind === "rows" ? intent.rows.effective().map((row) => nameOf(key, row.key)) : [key],
  );
  if (isolation !== "serializable") return { written, read: [] };
  const read = [...reads.keys()].filter((key) => writes.get(key) === undefined);
  const own = new Set(written);
  for (const { key, rows } of reads.rows.of(() => true) ?? []) {
    for (const name of rows.map((row) => nameOf(key, row))) if (!own.has(name)) read.push(name);
  }
  return { written, read };
}

/** The name of a row in a lock request: a key that no transaction uses otherwise. */
function nameOf(table: string, row: KeyValue | null): string {
  const name = `${table}\u0000${row}`;
  return name.length <= KEY_LENGTH_MAX ? name : table;
}

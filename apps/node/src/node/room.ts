/**
 * Refuses transactions that add data while a node has little memory or disk space left. All values of its
 * shards are in memory, so the system would otherwise end the process, and again after each start. Reads and
 * deletions go on, and data is taken again as soon as there is room.
 */
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { ClusterError, type CommitCoordinator, type ShardTransaction } from "@khonsu/cluster";
import type { FreeSpace } from "@khonsu/storage-level";

/** The memory of a process, in bytes. */
export interface MemoryUse {
  /** Without files that are mapped into memory, which the system can drop. */
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export interface RoomOptions {
  /** The share of the memory, in percent, above which no data is added. */
  readonly memoryPercent: number;
  readonly disk: Pick<FreeSpace, "refusal">;
  /** Default: that of this process. */
  readonly memory?: () => MemoryUse;
  /** In milliseconds. */
  readonly now: () => number;
}

/** How long a measurement counts, in milliseconds. */
const AGE_MAX_MS = 100;

export class Room {
  readonly #options: RoomOptions;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #refusal: ClusterError | undefined;

  constructor(options: RoomOptions) {
    this.#options = options;
  }

  /** ClusterError `KHONSU_STORAGE_FULL` while no data may be added. */
  refusal(): ClusterError | undefined {
    const now = this.#options.now();
    if (now - this.#measuredAt < AGE_MAX_MS) return this.#refusal;
    this.#measuredAt = now;
    const { disk, memory = memoryOfProcess, memoryPercent } = this.#options;
    const { limitBytes, usedBytes } = memory();
    const why =
      usedBytes * 100 > limitBytes * memoryPercent
        ? `Cannot add data: the node uses ${mebibytes(usedBytes)} of ${mebibytes(limitBytes)} of memory, and limits.memoryPercent is ${memoryPercent}. Nothing was changed. Delete data, add nodes, or give the node more memory`
        : disk.refusal()?.message;
    this.#refusal = why === undefined ? undefined : new ClusterError("KHONSU_STORAGE_FULL", why);
    return this.#refusal;
  }
}

/** @returns a coordinator that commits what adds data only while there is room */
export function withinRoom(inner: CommitCoordinator, room: Pick<Room, "refusal">): CommitCoordinator {
  return {
    commit: (id, requests) => {
      const refusal = room.refusal();
      const isRefused = refusal !== undefined && [...requests.values()].some(addsData);
      return isRefused ? Promise.reject(refusal) : inner.commit(id, requests);
    },
    recover: (id, participants) => inner.recover(id, participants),
  };
}

function addsData({ writes }: ShardTransaction): boolean {
  return writes.some(({ operation }) =>
    operation.kind === "rows"
      ? operation.steps.some(({ put }) => put !== undefined)
      : operation.kind === "put" || operation.kind === "merge",
  );
}

/** The memory of the machine or the container, in bytes. */
export function memoryLimit(): number {
  // Without a limit, the system reports 0 or more than the machine's memory.
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem();
}

function memoryOfProcess(): MemoryUse {
  const { external, heapTotal } = process.memoryUsage();
  const limitBytes = memoryLimit();
  const { heap_size_limit: heapLimit, used_heap_size: heapUsed } = getHeapStatistics();
  // The heap has a limit of its own. Whichever is nearer to its limit counts.
  const isHeapNearer = heapUsed / heapLimit > (heapTotal + external) / limitBytes;
  return isHeapNearer
    ? { usedBytes: heapUsed, limitBytes: heapLimit }
    : { usedBytes: heapTotal + external, limitBytes };
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}

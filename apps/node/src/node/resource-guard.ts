/**
 * Finds out whether a node has too little memory or disk space left for more data. All values of its shards
 * are in memory, so the system would otherwise kill the process, and again after each restart. The shards
 * decide from this which transactions they refuse (TX-63).
 */

import { getHeapStatistics } from "node:v8";
import { ClusterError, type ClusterNode, type CommitCoordinator, type MemoryEstimate } from "@khonsu/cluster";
import type { FreeSpace } from "@khonsu/storage-level/internal";
import { collectGarbage, usableHeapBytes, usedHeapBytes, youngBytes } from "./heap.ts";
import { memoryLimit } from "./memory-limit.ts";

/** The memory of a process, in bytes. */
export interface MemoryUse {
  /** Excludes memory-mapped files, which the system can evict. */
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export interface ResourceGuardOptions {
  /** The share of the memory, in percent, above which no data is added. */
  readonly memoryPercent: number;
  /** Undefined if the node keeps no logs on its disk. */
  readonly disk?: Pick<FreeSpace, "shortage"> | undefined;
  /** Default: that of this process. */
  readonly memory?: () => MemoryUse;
  /** Why the logs accept no entry at all, not even a deletion. Default: they always do. */
  readonly logsFull?: () => string | undefined;
  /** In milliseconds. */
  readonly now: () => number;
}

/** How long a measurement is valid, in milliseconds. */
const AGE_MAX_MS = 100;
/** A measurement also expires once commits have added this much, since a small heap can fill up sooner. */
const ADDED_BYTES_MAX = 2 ** 20;
/**
 * An estimate of the memory that V8 does not count: the program's code, and the LevelDB and network buffers.
 */
const NATIVE_BYTES = 64 * 2 ** 20;

/** The commit of an upload may combine its pieces and encode the result. A read copies them too. */
const COMMIT_COPIES = 2;

export class ResourceGuard {
  readonly #options: ResourceGuardOptions;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #addedBytes = 0;
  #shortage: string | undefined;

  constructor(options: ResourceGuardOptions) {
    this.#options = options;
  }

  /** ClusterError `KHONSU_STORAGE_FULL` while nothing can be written. */
  writeRefusal(): ClusterError | undefined {
    const why = this.#options.logsFull?.();
    if (why === undefined) return undefined;
    return new ClusterError("KHONSU_STORAGE_FULL", `Cannot commit, and nothing was changed: ${why}`);
  }

  /**
   * What the node is short of; undefined while it has room for more data.
   *
   * @param bytes the approximate size that the caller would add
   */
  shortage(bytes = 0): string | undefined {
    const now = this.#options.now();
    this.#addedBytes += bytes;
    if (now - this.#measuredAt < AGE_MAX_MS && this.#addedBytes < ADDED_BYTES_MAX) return this.#shortage;
    this.#measuredAt = now;
    this.#addedBytes = 0;
    const { disk, memory, memoryPercent } = this.#options;
    const { limitBytes, usedBytes } = memory?.() ?? liveMemory(memoryPercent);
    const lacks = [
      usedBytes * 100 > limitBytes * memoryPercent
        ? `it uses ${mebibytes(usedBytes)} of ${mebibytes(limitBytes)} of memory, and limits.memoryPercent is ${memoryPercent}`
        : undefined,
      disk?.shortage(),
    ];
    this.#shortage = lacks.filter((lack) => lack !== undefined).join("; ") || undefined;
    return this.#shortage;
  }

  /**
   * UP-5: why an upload cannot continue. Its pieces have to stay below `memoryPercent`, and its commit has
   * to fit into the memory.
   *
   * @param addedBytes the size of the pieces that are still to be stored
   * @param totalBytes the size of the upload with them
   */
  uploadRefusal(addedBytes: number, totalBytes: number): string | undefined {
    const full = this.writeRefusal();
    if (full !== undefined) return full.message;
    const { memory, memoryPercent } = this.#options;
    const neededBytes = addedBytes + COMMIT_COPIES * totalBytes;
    const fits = ({ limitBytes, usedBytes }: MemoryUse): boolean =>
      (usedBytes + addedBytes) * 100 <= limitBytes * memoryPercent && usedBytes + neededBytes <= limitBytes;
    // Rows are stored outside the heap, so its limit does not apply.
    const measure = memory ?? wholeMemory;
    if (fits(measure())) return undefined;
    if (memory === undefined) collectGarbage();
    const use = measure();
    if (fits(use)) return undefined;
    return `Cannot add data: committing ${mebibytes(totalBytes)} of rows needs ${mebibytes(neededBytes)} more memory, the node uses ${mebibytes(use.usedBytes)} of ${mebibytes(use.limitBytes)}, and limits.memoryPercent is ${memoryPercent}. Nothing was changed. Append the rows in several transactions, or give the node more memory`;
  }

  /** TX-54: whether applying an entry leaves both the heap and the whole memory below their limits. */
  hasMemoryFor({ bufferBytes, heapBytes, isRetained }: MemoryEstimate): boolean {
    const share = isRetained === true ? this.#options.memoryPercent / 100 : 1;
    const fits = (): boolean => {
      const { limitBytes, usedBytes } = (this.#options.memory ?? wholeMemory)();
      const isHeapEnough = heapBytes === 0 || usedHeapBytes() + heapBytes <= share * usableHeapBytes();
      return isHeapEnough && usedBytes + heapBytes + bufferBytes <= share * limitBytes;
    };
    return fits() || (collectGarbage() && fits());
  }
}

/**
 * A coordinator that refuses at once what the shards on this node would refuse for lack of room. A refusal by
 * a shard costs a log entry, and does not say which node is full.
 */
export function withResourceGuard(node: ClusterNode, resources: ResourceGuard): CommitCoordinator {
  return {
    commit: (id, requests) => {
      const refusal = resources.writeRefusal();
      if (refusal !== undefined) return Promise.reject(refusal);
      for (const [shard, request] of requests) {
        const message = node.replicaOf(shard)?.lackOfRoomFor(request);
        if (message !== undefined) return Promise.reject(new ClusterError("KHONSU_STORAGE_FULL", message));
      }
      return node.coordinators.commit(id, requests);
    },
    recover: (id, participants) => node.coordinators.recover(id, participants),
  };
}

/** The memory of the process, without its garbage if that decides whether it is above `percent`. */
function liveMemory(percent: number): MemoryUse {
  const use = memoryOfProcess(0);
  if (use.usedBytes * 100 <= use.limitBytes * percent) return use;
  return memoryOfProcess(collectGarbage() ? 0 : youngBytes());
}

/** @param garbageBytes the size of the garbage in the heap */
function memoryOfProcess(garbageBytes: number): MemoryUse {
  const { usedBytes, limitBytes } = wholeMemory();
  const [heapLimit, heapUsed] = [usableHeapBytes(), usedHeapBytes() - garbageBytes];
  // The heap has its own limit. Whichever is nearer to its limit counts.
  const isHeapNearer = heapUsed / heapLimit > usedBytes / limitBytes;
  return isHeapNearer ? { usedBytes: heapUsed, limitBytes: heapLimit } : { usedBytes, limitBytes };
}

function wholeMemory(): MemoryUse {
  // `process.memoryUsage` opens a file, and so fails when the process has no descriptor left.
  const { external_memory: external, total_heap_size: heapTotal } = getHeapStatistics();
  return { usedBytes: heapTotal + external + NATIVE_BYTES, limitBytes: memoryLimit() };
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}

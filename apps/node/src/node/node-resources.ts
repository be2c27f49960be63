/**
 * Measures the memory of the process and the disk space of a node. The disk is measured in the background,
 * only on request, and at most every few seconds. A status therefore never waits for it and contains the last
 * result.
 */
import { lstat, readdir, statfs } from "node:fs/promises";
import { join } from "node:path";
import { getHeapStatistics } from "node:v8";
import { memoryLimit } from "./memory-limit.ts";
import type { MemoryStatus, StorageStatus } from "./node-status.ts";

export type DiskUse = Pick<StorageStatus, "usedBytes" | "freeBytes" | "sizeBytes">;

const UNKNOWN: DiskUse = { usedBytes: null, freeBytes: null, sizeBytes: null };
/** The maximum age of a result, in milliseconds. */
const AGE_MAX_MS = 5000;

export class NodeResources {
  readonly #now: () => number;
  #disk = UNKNOWN;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #isLooking = false;
  #residentBytes = 0;

  /** @param now returns milliseconds since an arbitrary origin */
  constructor(now: () => number) {
    this.#now = now;
  }

  memory(): MemoryStatus {
    const { heap_size_limit: heapLimitBytes, used_heap_size: heapBytes } = getHeapStatistics();
    try {
      this.#residentBytes = process.memoryUsage.rss();
    } catch {
      // It opens a file. A process without a free descriptor reports the last size.
    }
    return { residentBytes: this.#residentBytes, limitBytes: memoryLimit(), heapBytes, heapLimitBytes };
  }

  /** The last measured use of the disk. */
  disk(directory: string): DiskUse {
    if (!this.#isLooking && this.#now() - this.#lookedAt >= AGE_MAX_MS) {
      this.#isLooking = true;
      void this.#look(directory);
    }
    return this.#disk;
  }

  async #look(directory: string): Promise<void> {
    this.#disk = await diskUse(directory).catch(() => UNKNOWN);
    this.#lookedAt = this.#now();
    this.#isLooking = false;
  }
}

export async function diskUse(directory: string): Promise<DiskUse> {
  const [{ bavail, blocks, bsize }, entries] = await Promise.all([
    statfs(directory),
    readdir(directory, { recursive: true, withFileTypes: true }),
  ]);
  let usedBytes = 0;
  for (const entry of entries) {
    // LevelDB may delete a file at any time.
    if (entry.isFile()) usedBytes += await lstat(join(entry.parentPath, entry.name)).then(sizeOf, () => 0);
  }
  return { usedBytes, freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}

function sizeOf({ size }: { readonly size: number }): number {
  return size;
}

/**
 * Monitors the free space of a disk. LevelDB cannot be opened or read again on a full disk, because it writes
 * at open. So commits that add data are rejected while some space is still left. Existing data can then be
 * read and deleted, and commits are accepted again as soon as there is space.
 */
import { statfsSync } from "node:fs";
import { KhonsuError } from "@khonsu/core";
import { mebibytes } from "../failures.ts";
import { RESERVE_BYTES, RESERVE_SHARE } from "../options.ts";

/** Other programs may fill the disk, so it is checked again after this time, in milliseconds. */
const AGE_MAX_MS = 1000;

/** The size of a disk, as `statfs` returns it. */
export interface DiskSize {
  readonly bavail: number;
  readonly blocks: number;
  readonly bsize: number;
}

export interface FreeSpaceOptions {
  /** How many bytes must stay free. Default: `RESERVE_BYTES`, and at most a quarter of the disk. */
  readonly reserveBytes?: number | undefined;
  readonly look?: (path: string) => DiskSize;
  /** In milliseconds. */
  readonly now?: () => number;
}

export class FreeSpace {
  readonly #path: string;
  readonly #reserveBytes: number;
  readonly #look: (path: string) => DiskSize;
  readonly #now: () => number;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #shortage: string | undefined = undefined;

  /** @param path a directory on the disk */
  constructor(path: string, options: FreeSpaceOptions = {}) {
    const { look = statfsSync, now = () => performance.now(), reserveBytes = RESERVE_BYTES } = options;
    this.#path = path;
    this.#reserveBytes = reserveBytes;
    this.#look = look;
    this.#now = now;
  }

  /** Returns a KhonsuError `KHONSU_STORAGE_FULL` if no data may be added now, otherwise undefined. */
  refusal(): KhonsuError | undefined {
    const shortage = this.shortage();
    if (shortage === undefined) return undefined;
    const message = `Cannot add data: ${shortage}. Nothing was changed. Free some space, and write again`;
    return new KhonsuError("KHONSU_STORAGE_FULL", message);
  }

  /** Says how little space is left if no data may be added now, otherwise undefined. */
  shortage(): string | undefined {
    const now = this.#now();
    // A full disk is checked each time, so that the first commit after space is freed is accepted.
    if (this.#shortage !== undefined || now - this.#lookedAt >= AGE_MAX_MS) {
      this.#lookedAt = now;
      this.#measure();
    }
    return this.#shortage;
  }

  /** Whether half of the reserve stays free after so many further bytes. It always looks at the disk. */
  hasRoomFor(bytes: number): boolean {
    const { free, needed } = this.#room();
    return free - bytes >= needed / 2;
  }

  #measure(): void {
    const { free, needed } = this.#room();
    this.#shortage =
      free >= needed
        ? undefined
        : `the disk of ${this.#path} has ${mebibytes(free)} left, and ${mebibytes(needed)} must stay free so that it can be read`;
  }

  /** The free bytes, and those of the reserve. */
  #room(): { free: number; needed: number } {
    try {
      const { bavail, blocks, bsize } = this.#look(this.#path);
      return { free: bavail * bsize, needed: Math.min(this.#reserveBytes, blocks * bsize * RESERVE_SHARE) };
    } catch {
      // Some file systems do not report their size. A write then fails when the disk is full.
      return { free: Number.POSITIVE_INFINITY, needed: 0 };
    }
  }
}

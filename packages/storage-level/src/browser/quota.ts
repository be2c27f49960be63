/**
 * Rejects commits that add data before the browser's quota is used up. The store then stays open for reads
 * and deletions, whereas a write that exceeds the quota stops it. The browser only provides an estimate.
 */
import { KhonsuError } from "@khonsu/core";
import { mebibytes } from "../failures.ts";
import { RESERVE_BYTES, RESERVE_SHARE } from "../options.ts";
import { browserNavigator } from "./platform.ts";

/** How long an estimate is used, in milliseconds. */
const AGE_MAX_MS = 1000;

export class Quota {
  readonly #location: string;
  readonly #reserveBytes: number;
  #measuredAt = 0;
  /** Undefined while there is room. */
  #message: string | undefined = undefined;

  constructor(location: string, reserveBytes = RESERVE_BYTES) {
    this.#location = location;
    this.#reserveBytes = reserveBytes;
  }

  /** Uses the last estimate, and requests a new one in the background. */
  refusal(): KhonsuError | undefined {
    const message = this.#message;
    if (message !== undefined || performance.now() - this.#measuredAt >= AGE_MAX_MS) void this.measure();
    return message === undefined ? undefined : new KhonsuError("KHONSU_STORAGE_FULL", message);
  }

  /** Whether half of the reserve stays free after so many further bytes. */
  async hasRoomFor(bytes: number): Promise<boolean> {
    const { free, needed } = await this.measure();
    return free - bytes >= needed / 2;
  }

  /** Requests a new estimate. @returns the free bytes, and those of the reserve */
  async measure(): Promise<{ free: number; needed: number }> {
    this.#measuredAt = performance.now();
    const estimate = await browserNavigator()
      .storage?.estimate?.()
      .catch(() => undefined);
    const { usage = 0, quota = Number.POSITIVE_INFINITY } = estimate ?? {};
    const needed = Math.min(this.#reserveBytes, quota * RESERVE_SHARE);
    this.#message =
      quota - usage >= needed
        ? undefined
        : `Cannot add data to ${this.#location}: this site uses ${mebibytes(usage)} of its storage quota of ${mebibytes(quota)}, and ${mebibytes(needed)} must stay free. Nothing was changed. Delete some data, and write again`;
    return { free: quota - usage, needed };
  }
}

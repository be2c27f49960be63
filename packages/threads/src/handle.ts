/** The options of a shared store, and the handle with which other threads join it. */
import { randomUUID } from "node:crypto";
import { KhonsuError, type OpenOptions } from "@khonsu/core";
import type { Layout } from "./layout.ts";

export interface SharedOpenOptions extends OpenOptions {
  /** How many members the store can have at a time, including the opener. From 2 to 128. Default: 64. */
  readonly maxThreads?: number | undefined;
  /**
   * The space for each member's log entries: a power of two from 4 KiB to 16 MiB. Memory is used only as
   * it is written. Default: 2 MiB.
   */
  readonly logBytes?: number | undefined;
  /**
   * The number of bytes that may be queued for a busy thread before it has to reload the store. Default: 1
   * GiB.
   */
  readonly maxLagBytes?: number | undefined;
  /** How much shared memory one commit may allocate. Default: 16 GiB. */
  readonly maxCommitBytes?: number | undefined;
}

/** Omitted options are inherited from the opener. A resolver function is not inherited. */
export interface JoinOptions extends Omit<OpenOptions, "storage" | "onLoadProgress"> {
  /** Milliseconds to wait for another member to send the data. Default: no limit. */
  readonly timeout?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

type Inherited =
  "isolation" | "onConflict" | "keyColumn" | "maxRetries" | "watchHistoryCommits" | "detectLeaks";

/** Plain data for `workerData`, `postMessage` or a task of a thread pool. Its fields are private. */
export interface SharedHandle {
  readonly format: typeof FORMAT;
  readonly id: string;
  readonly buffer: SharedArrayBuffer;
  /** @internal */
  readonly layout: Layout;
  /** @internal */
  readonly defaults: Pick<OpenOptions, Inherited>;
  readonly storage: { readonly takesDefinitions: boolean } | undefined;
}

/** Changes with the layout of the memory or of an entry, since threads may load different releases. */
const FORMAT = "khonsu/threads/2";

export function layoutOf(options: SharedOpenOptions): Layout {
  const { maxThreads = 64, logBytes = 2 ** 21, maxLagBytes = 2 ** 30, maxCommitBytes = 2 ** 34 } = options;
  checkRange("maxThreads", maxThreads, 2, 128);
  checkRange("logBytes", logBytes, 2 ** 12, 2 ** 24);
  checkRange("maxLagBytes", maxLagBytes, 0, 2 ** 34);
  checkRange("maxCommitBytes", maxCommitBytes, 2 ** 16, Number.MAX_SAFE_INTEGER);
  if ((logBytes & (logBytes - 1)) !== 0) throw invalid(`logBytes must be a power of two: ${logBytes}`);
  return { maxThreads, logBytes, maxLagBytes, maxCommitBytes };
}

export function handleOf(buffer: SharedArrayBuffer, layout: Layout, options: OpenOptions): SharedHandle {
  const { isolation, keyColumn, maxRetries, watchHistoryCommits, detectLeaks, storage } = options;
  const onConflict = typeof options.onConflict === "function" ? undefined : options.onConflict;
  return {
    format: FORMAT,
    id: randomUUID(),
    buffer,
    layout,
    defaults: { isolation, onConflict, keyColumn, maxRetries, watchHistoryCommits, detectLeaks },
    storage: storage && { takesDefinitions: storage.takesDefinitions === true },
  };
}

export function checkHandle(handle: unknown): asserts handle is SharedHandle {
  const { format, buffer } = (handle ?? {}) as Partial<SharedHandle>;
  if (format === FORMAT && buffer instanceof SharedArrayBuffer) return;
  const expected = "db.handle of this release, passed by workerData or postMessage within one process";
  throw invalid(`Cannot join the store: expected ${expected}`);
}

function checkRange(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw invalid(`${name} must be an integer from ${min} to ${max}: ${String(value)}`);
}

function invalid(message: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", message);
}

/** The options of `LevelStorage`, which are the same in Node and in browsers. */
import { KhonsuError, type LoadProgress } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import type { PackFiles } from "./images/pack.ts";

export interface LevelStorageOptions {
  /** The directory of the database, or its name in a browser. It is created if it does not exist. */
  readonly location: string;
  /**
   * Whether a write resolves only once it is on disk. Default: true. If not, a crash of the machine may undo
   * the last commits, but never part of a commit. A crash of the process undoes none.
   */
  readonly sync?: boolean;
  /**
   * How many bytes of the disk, or of a browser's quota, must stay free, so that the store can still be
   * opened and read. Commits that add data are rejected when this reserve is reached. Default: 64 MiB, and at
   * most a quarter of the total.
   */
  readonly reserveBytes?: number;
  /**
   * The behavior of `open` while another process or tab has the database open: "refuse" fails with
   * `KHONSU_STORAGE_LOCKED`, and "wait" waits until the other one has closed it. Default: "refuse".
   */
  readonly ifLocked?: "refuse" | "wait";
  /** Ends the wait for the lock with `KHONSU_ABORTED`. */
  readonly signal?: AbortSignal;
  /** Called periodically during the check at open, and once at its end. */
  readonly onProgress?: (progress: LoadProgress) => void;
  /**
   * Loads a store with keys that cannot be decoded, in order to copy its data. All indexes are then built
   * from the rows. Default: loading fails.
   */
  readonly salvage?: SalvageOptions | undefined;
}

export interface SalvageOptions {
  /** If given, a key that cannot be decoded is left out and reported here. Its records stay on disk. */
  readonly onUnreadable?: ((key: string, error: KhonsuError) => void) | undefined;
  /** By key: the types of those columns whose stored types are lost. */
  readonly columnTypes?: ReadonlyMap<string, Schema> | undefined;
}

/** The options of a storage over any database. */
export interface OpenedStorageOptions extends Pick<LevelStorageOptions, "sync" | "onProgress" | "salvage"> {
  /** The disk of the database. Default: it is never full. */
  readonly space?:
    | {
        refusal(): KhonsuError | undefined;
        /** Whether a checkpoint may write so many bytes now. It may use half of the reserve. @internal */
        hasRoomFor?(bytes: number): boolean | Promise<boolean>;
      }
    | undefined;
  /** Default: the blocks of all tables are values of the database. @internal */
  readonly files?: PackFiles | undefined;
}

export type Space = NonNullable<OpenedStorageOptions["space"]>;

/**
 * The space that is reserved for LevelDB: its two logs, the journal, and the tables that a compaction writes.
 */
export const RESERVE_BYTES = 64 * 2 ** 20;
/** On a small disk, at most this fraction is reserved. */
export const RESERVE_SHARE = 1 / 4;

const OPTIONS = ["location", "sync", "reserveBytes", "ifLocked", "signal", "onProgress", "salvage"];

/** @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function settingsOf(options: string | LevelStorageOptions): LevelStorageOptions {
  const settings = typeof options === "string" ? { location: options } : options;
  refuseUnknownOptions("LevelStorage.open", settings, OPTIONS);
  const { ifLocked = "refuse" } = settings;
  if (ifLocked === "refuse" || ifLocked === "wait") return settings;
  throw new KhonsuError("KHONSU_INVALID_OPTION", `ifLocked must be "refuse" or "wait": ${String(ifLocked)}`);
}

/** Key migrations as releases have named their fields. */
import type { KeyMigration, RemovedShard } from "./key-layout.ts";

/** @deprecated Use `KeyMove`, where `giver` is `source` and `taker` is `target`. */
export interface Shift extends Omit<KeyMigration, "source" | "target"> {
  readonly giver: number;
  readonly taker: number;
}

/** @deprecated Use `MigrationRecord`, where `underWay` is `inFlight`. */
export interface ShiftRecord {
  readonly last: number;
  readonly done: readonly Shift[];
  readonly underWay: Shift | undefined;
  readonly isCancelled: boolean;
  readonly removed: readonly RemovedShard[];
}

export function toShift({ source, target, ...others }: KeyMigration): Shift {
  return { ...others, giver: source, taker: target };
}

export function fromShift({ giver, taker, ...others }: Shift): KeyMigration {
  return { ...others, source: giver, target: taker };
}

/** How the conflicts of a write are resolved. */

import type { Value } from "../engine/value.ts";
import { decideConflict } from "../isolation/conflict-decision.ts";
import type { WriteEntry, WriteOperation } from "../isolation/write-set.ts";
import type { ConflictResolver } from "./resolver.ts";

export type ConflictResolution = "fail" | "ignore" | "replace" | "append" | ConflictResolver;

/** How conflicts of a write are resolved. @internal */
export interface ConflictPolicy {
  readonly onConflict: ConflictResolution;
  /** The column by which `append` finds the rows to replace; undefined: all rows are added. */
  readonly keyColumn: string | undefined;
  /** Whether a batch without the key column is an error. If not, all its rows are added. */
  readonly isKeyColumnRequired: boolean;
}

/** Resolver functions do not apply to rows. @internal */
export interface RowPolicy extends ConflictPolicy {
  readonly onConflict: Exclude<ConflictResolution, ConflictResolver>;
}

export type Entry = WriteEntry<Value, ConflictPolicy>;

/**
 * Whether a conflict would drop the write or merge it, without the program's knowledge. That is only right if
 * the program cannot have seen the other change (RW-11). @internal
 */
export function altersWrite(
  { onConflict }: ConflictPolicy,
  operation: WriteOperation<Value>["kind"],
): boolean {
  if (typeof onConflict === "function") return false;
  const decision = decideConflict(onConflict, operation, false);
  return decision === "drop" || decision === "merge";
}

/** The policy of a write whose conflicts cannot be resolved safely. @internal */
export function failOnConflict(policy: ConflictPolicy): ConflictPolicy {
  return { ...policy, onConflict: "fail" };
}

/** The parts of a transaction's writes that may add an index to a table (TB-15). */
import { isAlteration } from "@khonsu/core/tables";
import type { MergeStep, Write } from "../transaction.ts";

/** The steps of a write that change the definition. */
export function changesIn({ operation }: Write): MergeStep[] {
  return operation.kind === "merge" ? operation.steps.filter(({ change }) => change !== undefined) : [];
}

/** The writes that may add an index, without their rows. An alteration adds none. */
export function indexChangesIn(writes: readonly Write[]): Write[] {
  return writes
    .filter((write) => changesIn(write).some(({ change }) => !isAlteration(change!)))
    .map((write) => ({ ...write, operation: { kind: "merge", steps: changesIn(write) } }));
}

/** Equal for the writes that change the definition of the same key in the same way. */
export function nameOfChange(write: Write): string {
  return JSON.stringify([write.key, ...changesIn(write).map(({ change }) => change)]);
}

/** Finds the column that caused a schema mismatch. A shard's refusal has only the key and the error code. */

import { isKhonsuError } from "@khonsu/core";
import { batchOfProjected, emptyBatchOf } from "@khonsu/core/tables";
import { ClientRows } from "../values/client-rows.ts";
import { valueOfAdded } from "../values/own-writes.ts";
import { toBatch } from "../values/stored-value.ts";
import { conformRows } from "../values/table-writes.ts";
import type { ClusterState } from "./cluster-state.ts";
import { runsOf } from "./operations.ts";
import { stepsOf } from "./write-intent.ts";

/**
 * The message that an embedded store would give. Undefined if the table cannot be read, or has changed since.
 */
export async function describeMismatch(tx: ClusterState, key: string): Promise<string | undefined> {
  const intent = tx.writes.get(key)?.intent;
  if (intent === undefined) return undefined;
  const steps = stepsOf(intent);
  // Rows that follow a change of the definition need not fit the committed columns.
  const redefinedAt = steps.findIndex((step) => "change" in step);
  const written =
    intent.kind === "put"
      ? [{ rows: toBatch(intent.value), isPartial: false }]
      : steps.flatMap((step, i) => {
          if ("change" in step || (redefinedAt >= 0 && i > redefinedAt)) return [];
          if (!(step instanceof ClientRows)) return { rows: toBatch(valueOfAdded(step)), isPartial: false };
          return runsOf(step)
            .filter(([row]) => row!.cells !== undefined)
            .map((run) => ({ rows: batchOfProjected(step.project(run)), isPartial: true }));
        });
  try {
    const schema = (await tx.tables.metadata(key))?.schema ?? written[0]?.rows.schema;
    const isDeclared = tx.tables.known(key)?.definition !== undefined;
    for (const { rows, isPartial } of written)
      conformRows(emptyBatchOf(schema!), rows, undefined, key, isPartial || isDeclared);
    // A change of the definition, or the key column, does not match.
    await tx.applied(intent, key);
    return undefined;
  } catch (error) {
    return isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH") ? error.message : undefined;
  }
}

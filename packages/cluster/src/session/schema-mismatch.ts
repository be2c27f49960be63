/** Finds the column that caused a schema mismatch. A shard's refusal has only the key and the error code. */
import { isKhonsuError } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { batchOfProjected, ClientRows, conformRows, emptyBatchOf } from "@khonsu/core/tables";
import { assertSchemaFits, keysIn, toBatch } from "@khonsu/core/values";
import type { ClusterState } from "./cluster-state.ts";
import { readNewest } from "./newest-reads.ts";
import { runsOf } from "./operations.ts";
import { callPassively } from "./reported-versions.ts";
import { type Intent, stepsOf } from "./write-intent.ts";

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
          if (!(step instanceof ClientRows)) return { rows: toBatch(step.rows), isPartial: false };
          return runsOf(step)
            .filter(([row]) => row!.cells !== undefined)
            .map((run) => ({ rows: batchOfProjected(step.project(run)), isPartial: true }));
        });
  try {
    const schema = (await committedSchema(tx, key, intent)) ?? written[0]?.rows.schema;
    const isDeclared = tx.tables.known(key)?.definition !== undefined;
    for (const { rows, isPartial } of written) {
      if (!tx.supportsTables(key)) assertSchemaFits(schema!, rows.schema, key);
      else conformRows(emptyBatchOf(schema!), rows, undefined, key, isPartial || isDeclared);
    }
    // A change of the definition, or the key column, does not match.
    if (tx.supportsTables(key)) await tx.applied(intent, key);
    return undefined;
  } catch (error) {
    return isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH") ? error.message : undefined;
  }
}

/** Reads a single row if the write names one, because the table may be large. */
async function committedSchema(tx: ClusterState, key: string, intent: Intent): Promise<Schema | undefined> {
  const { shards } = tx.host;
  if (!tx.supportsTables(key)) await callPassively(shards, shards.placement.shardOf(key));
  if (tx.supportsTables(key)) return (await tx.tables.metadata(key))?.schema;
  const [step] = stepsOf(intent);
  if (step !== undefined && !("change" in step) && step.keyColumn !== undefined) {
    const row =
      step instanceof ClientRows
        ? step.rows[0]?.key
        : keysIn(toBatch(step.rows).slice(0, 1), step.keyColumn, key)[0];
    const seen =
      row === undefined || row === null ? undefined : await tx.committedRow(key, step.keyColumn, row);
    if (seen?.found !== undefined) return seen.found.schema;
  }
  return (await readNewest(tx, key)).value?.schema;
}

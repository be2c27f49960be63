/** Finds the column that caused a schema mismatch. A shard's refusal has only the key and the error code. */
import { isKhonsuError } from "@khonsu/core";
import { RowsOperation } from "@khonsu/core/transactions";
import { assertSchemaFits, keysIn, toBatch } from "@khonsu/core/values";
import type { Schema } from "apache-arrow";
import type { ClusterState } from "./cluster-state.ts";
import { type Intent, stepsOf } from "./write-buffer.ts";

/** The message that an embedded store gives. Undefined if the table cannot be read, or has changed since. */
export async function describeMismatch(tx: ClusterState, key: string): Promise<string | undefined> {
  const intent = tx.writes.get(key)?.intent;
  if (intent === undefined) return undefined;
  const written =
    intent.kind === "put"
      ? [intent.value.schema]
      : stepsOf(intent).map((step) => (step instanceof RowsOperation ? step.schema : step.rows.schema));
  try {
    const committed = (await committedSchema(tx, key, intent)) ?? written[0]!;
    for (const schema of written) assertSchemaFits(committed, schema, key);
    return undefined;
  } catch (error) {
    return isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH") ? error.message : undefined;
  }
}

/** Reads a single row where the write names one, because the table may be large. */
async function committedSchema(tx: ClusterState, key: string, intent: Intent): Promise<Schema | undefined> {
  const [step] = stepsOf(intent);
  if (step?.keyColumn !== undefined) {
    const row =
      step instanceof RowsOperation
        ? step.effective()[0]?.key
        : keysIn(toBatch(step.rows).slice(0, 1), step.keyColumn, key)[0];
    const seen =
      row === undefined || row === null ? undefined : await tx.committedRow(key, step.keyColumn, row);
    if (seen?.found !== undefined) return seen.found.schema;
  }
  return (await tx.readNewest(key)).value?.schema;
}

/** Row-level changes as a shard receives them. Those that conflict in the same way share one step. */
import { batchOfWrites, columnsOfKey } from "@khonsu/core/tables";
import { ChangedRow, DELETED, type RowChange, type RowsOperation } from "@khonsu/core/transactions";
import { encodeBatches, RowList } from "@khonsu/core/values";
import { type RecordBatch, Schema } from "apache-arrow";
import type { Baseline, Operation, RowsStep } from "../shard/transaction.ts";
import { isOfRowType, namedResolution } from "./write-buffer.ts";

/** The schemas of the key columns alone, by the schema of the rows and the key column. */
const keySchemas = new WeakMap<Schema, Map<string, Schema>>();

/**
 * @param baseline the baseline of rows that have none of their own
 * @param isReadBack whether the transaction has read the whole table after it changed rows
 * @param supportsTables whether the shard matches columns by name
 * @param takesRecords whether it has `RECORDS_VERSION`
 */
export function toRowsOperation(
  rows: RowsOperation,
  baseline: Baseline,
  isReadBack: boolean,
  supportsTables = false,
  takesRecords = false,
): Operation {
  const groups = new Map<string, RowChange[]>();
  for (const change of rows.effective()) {
    const { baselines, isNew, isReadBack, policy, row } = change;
    const name = `${policy.onConflict} ${baselines?.row} ${isReadBack} ${row === DELETED || (isNew && "new")}`;
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [change]);
    else group.push(change);
  }
  const { keyColumn, schema } = rows;
  const steps = [...groups.values()].map((changes): RowsStep => {
    const first = changes[0]!;
    // A step either puts rows or deletes them.
    const isDeletion = first.row === DELETED;
    const batch = isDeletion ? keysOf(schema, keyColumn, changes) : batchOfWrites(schema, changes);
    const bytes = takesRecords ? RowList.encode(batch) : encodeBatches([batch]);
    return {
      put: isDeletion ? undefined : bytes,
      deleted: isDeletion ? bytes : undefined,
      onConflict: namedResolution(first.policy.onConflict),
      baseline: first.baselines?.row ?? baseline,
      isReadBack: isReadBack || first.isReadBack,
      isPartial: (supportsTables && isOfRowType(changes)) || undefined,
      isNew: (supportsTables && !isDeletion && first.isNew) || undefined,
    };
  });
  return { kind: "rows", keyColumn, steps };
}

function keysOf(schema: Schema, keyColumn: string, deletions: readonly RowChange[]): RecordBatch {
  const keys = keySchemaOf(schema, keyColumn);
  const rowOf = (plainKey: unknown) =>
    keys.fields.length === 1
      ? { [keys.fields[0]!.name]: plainKey }
      : Object.fromEntries(keys.fields.map(({ name }, i) => [name, (plainKey as unknown[])[i]]));
  return batchOfWrites(
    keys,
    deletions.map(({ key, plainKey }) => ({ key, plainKey, row: new ChangedRow(key, rowOf(plainKey), -1) })),
  );
}

function keySchemaOf(schema: Schema, keyColumn: string): Schema {
  let known = keySchemas.get(schema);
  if (known === undefined) {
    known = new Map();
    keySchemas.set(schema, known);
  }
  let keys = known.get(keyColumn);
  if (keys === undefined) {
    const fieldOf = (name: string) => schema.fields.find((field) => field.name === name);
    keys = new Schema(
      (fieldOf(keyColumn) === undefined ? columnsOfKey(keyColumn) : [keyColumn]).map(
        (name) => fieldOf(name)!,
      ),
    );
    known.set(keyColumn, keys);
  }
  return keys;
}

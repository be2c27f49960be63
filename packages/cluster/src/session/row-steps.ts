/** Changes of single rows as a shard receives them: those that conflict in the same way are in one step. */
import { type Row, RowCodec } from "@khonsu/core";
import { DELETED, type RowChange, type RowsOperation } from "@khonsu/core/transactions";
import { encodeBatches, fromChunks, toBatch } from "@khonsu/core/values";
import { type RecordBatch, Schema } from "apache-arrow";
import type { Baseline, Operation, RowsStep } from "../shard/transaction.ts";
import { namedResolution } from "./write-buffer.ts";

/** By the schema of the rows, and the key column for a codec of that column alone. */
const codecs = new WeakMap<Schema, Map<string | undefined, RowCodec>>();

/**
 * @param baseline of rows that have none of their own
 * @param isReadBack whether the transaction has read the whole table after it changed rows
 */
export function toRowsOperation(rows: RowsOperation, baseline: Baseline, isReadBack: boolean): Operation {
  const groups = new Map<string, RowChange[]>();
  for (const change of rows.effective()) {
    const { baselines, isReadBack, policy, row } = change;
    const name = `${policy.onConflict} ${baselines?.row} ${isReadBack} ${row === DELETED}`;
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [change]);
    else group.push(change);
  }
  const { keyColumn, schema } = rows;
  const steps = [...groups.values()].map((changes) =>
    toStep(schema, keyColumn, changes, baseline, isReadBack),
  );
  return { kind: "rows", keyColumn, steps };
}

function toStep(
  schema: Schema,
  keyColumn: string,
  changes: readonly RowChange[],
  baseline: Baseline,
  isReadBack: boolean,
): RowsStep {
  const { baselines, policy, row } = changes[0]!;
  // A step either puts rows or deletes them.
  const isDeletion = row === DELETED;
  const batch = isDeletion
    ? codecOf(schema, keyColumn).toBatch(changes.map(({ plainKey }) => ({ [keyColumn]: plainKey })))
    : batchOf(schema, changes);
  const bytes = encodeBatches([batch]);
  return {
    put: isDeletion ? undefined : bytes,
    deleted: isDeletion ? bytes : undefined,
    onConflict: namedResolution(policy.onConflict),
    baseline: baselines?.row ?? baseline,
    isReadBack: isReadBack || changes[0]!.isReadBack,
  };
}

/** The rows in order. They are plain objects, or rows of batches. */
function batchOf(schema: Schema, changes: readonly RowChange[]): RecordBatch {
  const parts: RecordBatch[] = [];
  for (let start = 0, end = 1; start < changes.length; start = end++) {
    const first = changes[start]!.row;
    const continues = ({ row }: RowChange) =>
      first.row < 0 ? row.row < 0 : row.source === first.source && row.row === first.row + end - start;
    while (end < changes.length && continues(changes[end]!)) end++;
    parts.push(
      first.row < 0
        ? codecOf(schema, undefined).toBatch(changes.slice(start, end).map(({ row }) => row.source as Row))
        : (first.source as RecordBatch).slice(first.row, first.row + end - start),
    );
  }
  return toBatch(fromChunks(parts));
}

function codecOf(schema: Schema, column: string | undefined): RowCodec {
  let known = codecs.get(schema);
  if (known === undefined) {
    known = new Map();
    codecs.set(schema, known);
  }
  let codec = known.get(column);
  if (codec === undefined) {
    const fields = schema.fields.filter(({ name }) => name === column);
    codec = new RowCodec(column === undefined ? schema : new Schema(fields));
    known.set(column, codec);
  }
  return codec;
}

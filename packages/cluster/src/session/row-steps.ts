/** Changes of single rows as a shard receives them: those that conflict in the same way are in one step. */
import { RowCodec } from "@khonsu/core";
import { DELETED, type RowChange, type RowsOperation } from "@khonsu/core/transactions";
import { encodeBatches } from "@khonsu/core/values";
import { Schema } from "apache-arrow";
import type { Baseline, Operation, RowsStep } from "../shard/transaction.ts";
import { namedResolution } from "./write-buffer.ts";

interface Codecs {
  readonly rows: RowCodec;
  /** Of the key column alone. */
  readonly keys: RowCodec;
}

/** By the schema of the rows and the key column. */
const codecs = new WeakMap<Schema, Map<string, Codecs>>();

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
    toStep(codecsOf(schema, keyColumn), keyColumn, changes, baseline, isReadBack),
  );
  return { kind: "rows", keyColumn, steps };
}

function toStep(
  { keys, rows }: Codecs,
  keyColumn: string,
  changes: readonly RowChange[],
  baseline: Baseline,
  isReadBack: boolean,
): RowsStep {
  const { baselines, policy, row } = changes[0]!;
  // A step either puts rows or deletes them.
  const isDeletion = row === DELETED;
  const batch = isDeletion
    ? keys.toBatch(changes.map(({ plainKey }) => ({ [keyColumn]: plainKey })))
    : rows.toBatch(changes.map((change) => change.row.source as Readonly<Record<string, unknown>>));
  const bytes = encodeBatches([batch]);
  return {
    put: isDeletion ? undefined : bytes,
    deleted: isDeletion ? bytes : undefined,
    onConflict: namedResolution(policy.onConflict),
    baseline: baselines?.row ?? baseline,
    isReadBack: isReadBack || changes[0]!.isReadBack,
  };
}

function codecsOf(schema: Schema, keyColumn: string): Codecs {
  let known = codecs.get(schema);
  if (known === undefined) {
    known = new Map();
    codecs.set(schema, known);
  }
  let found = known.get(keyColumn);
  if (found === undefined) {
    const key = schema.fields.filter(({ name }) => name === keyColumn);
    found = { rows: new RowCodec(schema), keys: new RowCodec(new Schema(key)) };
    known.set(keyColumn, found);
  }
  return found;
}

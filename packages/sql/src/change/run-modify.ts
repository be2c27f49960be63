/** Writes an UPDATE or a DELETE, for which the engine reports the positions of the rows and their values. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { isKhonsuError } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { HEAP_BYTES, type Overwritten, offeredInternalsOf } from "@khonsu/core/tables";
import { batchFromColumns, fittedFrom } from "../batches/fitted.ts";
import { ordering, takeRows, takingRows, withColumns } from "../batches/merge-rows.ts";
import { eachUpTo, inSlices } from "../batches/slices.ts";
import { valueOfRows } from "../query/inputs.ts";
import { SqlError } from "../sql-error.ts";
import { KEYS_PER_SLICE } from "../tables/many-keys.ts";
import { readShape } from "../tables/table-shape.ts";
import type { TableValue } from "../tables/table-value.ts";
import { atomically, type ChangeSnapshot } from "../transaction/guarded-writes.ts";
import { checkLengths } from "../values/text-length.ts";
import { storable } from "./assigned-values.ts";
import { type Changed, type ChangeRun, DependentRuns, planned } from "./change-run.ts";
import { TableWriter } from "./table-writer.ts";

export async function runModify(run: ChangeRun): Promise<Changed> {
  const { table, keyedRows, hasSeveralRuns } = run;
  const { snapshot } = run.context;
  const value = keyedRows === undefined ? await run.readTarget() : valueOfRows(keyedRows);
  const result = await run.compute(value).catch((error: unknown) => {
    // A run may have failed only because it has not seen what an earlier one did to its row.
    throw hasSeveralRuns && isKhonsuError(error, "KHONSU_SQL_INVALID") ? new DependentRuns() : error;
  });
  const count = result.numRows;
  // The keys of a prefix are in one store, so any of them has its heap.
  const someKey = table.ref.key ?? value.keys![0]!.key;
  offeredInternalsOf(snapshot.tx)
    .batchTable?.(someKey)
    .heap?.checkHeap(count * HEAP_BYTES.orderedPosition);
  const changedAt = await rowPositionsIn(result);
  if (hasSeveralRuns && (await inSlices(ordering(changedAt)))[0].length < count) throw new DependentRuns();
  const assigned =
    run.plan.target!.kind === "update" ? run.valuesIn(result, 1, run.queries.columns) : undefined;
  const values =
    assigned && storable(table, assigned.positions, await assigned.drawn(run.newSequenceValues()));
  const rows = await run.returning(async () => {
    const old = await inSlices(takingRows(value.batches, changedAt));
    return values === undefined ? old : withColumns(old, values);
  });
  run.checkSignal();
  if (count === 0) return { count, rows };
  if (table.ref.key === undefined) await writeKeys(run, value, changedAt, assigned?.positions ?? [], values);
  else {
    const isWhole = keyedRows === undefined && value.isPruned !== true;
    await new TableWriter(snapshot, table.ref.key, table).change(value.batches, isWhole, changedAt, values);
  }
  return { count, rows };
}

/** The first column of a result. */
export async function rowPositionsIn(result: RecordBatch): Promise<Float64Array> {
  const reported = result.getChildAt(0)!.toArray() as BigInt64Array;
  const positions = new Float64Array(reported.length);
  await inSlices(eachUpTo(reported.length, (i) => (positions[i] = Number(reported[i]))));
  return positions;
}

/**
 * Writes the change of a prefix to each of its keys.
 *
 * @param assigned the positions of the columns of `values`, which count the column with the key
 */
async function writeKeys(
  run: ChangeRun,
  value: TableValue,
  changedAt: Float64Array,
  assigned: readonly number[],
  values: RecordBatch | undefined,
): Promise<void> {
  const { snapshot } = run.context;
  // All keys of a prefix are checked before any is written, so no call comes in between.
  const writes = new Map<Overwritten, () => unknown>();
  const collecting: ChangeSnapshot = {
    ...snapshot,
    written: new Set(),
    // The writes must not pause.
    store: undefined,
    write: async ([overwritten], write) => void writes.set(overwritten!, write),
  };
  const order = [...changedAt.keys()].sort((a, b) => changedAt[a]! - changedAt[b]!);
  const referrers: string[] = [];
  let [start, next] = [0, 0];
  for (const [i, { key, batch }] of value.keys!.entries()) {
    if ((i + 1) % KEYS_PER_SLICE === 0) await nextTurn();
    const first = next;
    while (next < order.length && changedAt[order[next]!]! < start + batch.numRows) next++;
    const own = order.slice(first, next);
    if (own.length > 0) {
      const keyShape = planned(await readShape(snapshot, { key }));
      const { schemaOfRows: schema, metadata } = keyShape;
      referrers.push(...(metadata?.definition?.rules?.referrers.filter((each) => each !== key) ?? []));
      const current = batchFromColumns(schema.fields, batch.data.children, batch.numRows, schema.metadata);
      const fields = assigned.map((position) => schema.fields[position - 1]!);
      const ownValues = values && fittedFrom(takeRows([values], own), 0, new Schema(fields));
      if (ownValues !== undefined) checkLengths(ownValues);
      const positions = own.map((row) => changedAt[row]! - start);
      await new TableWriter(collecting, key, keyShape).change([current], true, positions, ownValues);
    }
    start += batch.numRows;
  }
  run.checkSignal();
  // The write of one key would undo what a cascade from another has done.
  if ([...writes.keys()].some(({ key }) => referrers.includes(key)))
    throw new SqlError(
      "KHONSU_SQL_UNSUPPORTED",
      "A change of several keys that refer to each other is not supported. Change each alone.",
    );
  await snapshot.write([...writes.keys()], () => atomically(snapshot.tx, [...writes.values()]));
  for (const { key } of writes.keys()) snapshot.written.add(key);
}

/** Fetches the rows that a statement's conditions allow through the key or an index (SQ-4). */
import { isKhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type IndexDefinition, internalsOf, keyIndexOf } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import type { Snapshot } from "../tables/snapshot.ts";
import type { TableShape } from "../tables/table-shape.ts";
import type { Scalar } from "../values/scalar.ts";
import { batchFor, pointsOf, runsOf, type Values } from "./condition-values.ts";
import type { Plan } from "./plan.ts";
import { partitionsOf } from "./pruning.ts";

/** A range with more rows is read from the engine's copy of the table. */
const RANGE_ROWS_MAX = 4096;

/**
 * @param parameters the statement runs once for each row
 * @returns at least the rows that the statement can match; undefined if it has to read the whole table
 */
export async function fetchByKey(
  { tx }: Snapshot,
  plan: Plan,
  shape: TableShape,
  parameters: RecordBatch | undefined,
): Promise<RecordBatch | undefined> {
  const { metadata, schemaOfRows: schema } = shape;
  if (plan.conditions.length === 0 || metadata?.keyColumn === undefined) return undefined;
  const table = internalsOf(tx).batchTable!(plan.tables[0]!.ref.key!);
  const key = keyIndexOf(metadata.keyColumn);
  const indexes = [key, ...(metadata.definition?.indexes ?? [])];
  const runs = runsOf(plan, shape, plan.conditions, parameters);
  if (runs.length === 0) return undefined;
  try {
    for (const index of indexes.filter(({ unique }) => unique)) {
      const points = runs.map((values) => pointsOf(index, values));
      if (points.includes(undefined)) continue;
      const wanted = batchFor(
        schema,
        index,
        points.flatMap((each) => each!),
      );
      return toRecordBatch(await table.matching(metadata, index, wanted));
    }
    if (metadata.definition === undefined || runs.length > 1) return undefined;
    const [range] = indexes.map((index) => rangeOf(index, runs[0]!)).sort((a, b) => b.rank - a.rank);
    if (range!.rank === 0) return undefined;
    const [low, high] = [range!.low, range!.high].map((bound) =>
      bound.length === 0 ? undefined : batchFor(schema, range!.index, [bound]),
    );
    const within = partitionsOf(plan, plan.tables[0]!, parameters);
    const rows = await table.between(metadata, range!.index, low, high, RANGE_ROWS_MAX + 1, false, within);
    return rows.numRows > RANGE_ROWS_MAX ? undefined : toRecordBatch(rows);
  } catch (error) {
    // A constant does not fit its column, or an earlier release allowed a duplicate in a working key.
    const codes = ["KHONSU_SQL_INVALID", "KHONSU_KEY_COLUMN_DUPLICATE"];
    if (isKhonsuError(error) && codes.includes(error.code)) return undefined;
    throw error;
  }
}

interface Range {
  readonly index: IndexDefinition;
  readonly low: readonly Scalar[];
  readonly high: readonly Scalar[];
  /** Higher for a range that is likely to be narrower; 0 for the whole index. */
  readonly rank: number;
}

function rangeOf(index: IndexDefinition, values: Values): Range {
  const [low, high]: [Scalar[], Scalar[]] = [[], []];
  for (const column of index.on) {
    const equal = values(column, "in");
    const isFixed = equal?.length === 1;
    low.push(...((isFixed ? equal : values(column, "from")) ?? []));
    high.push(...((isFixed ? equal : values(column, "to")) ?? []));
    if (!isFixed) break;
  }
  return { index, low, high, rank: low.length + high.length };
}

/** Fetches the rows that a statement's conditions allow through the key or an index (SQ-4). */
import { isKhonsuError } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchTableOf, type IndexDefinition, keyIndexOf } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchFromTyped, fittedFrom } from "../change/fitted.ts";
import { resolveConstant } from "../parameters.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { positionsIn, type TableShape } from "../tables/table-shape.ts";
import { isSameName } from "../text/clauses.ts";
import type { Condition } from "../text/conditions.ts";
import type { Constant } from "../text/constants.ts";
import { columnValue } from "../values/column-value.ts";
import type { Scalar } from "../values/scalar.ts";
import { columnOf } from "../values/scalar-column.ts";
import type { Plan } from "./plan.ts";

/** A range with more rows is read from the engine's copy of the table. */
const RANGE_ROWS_MAX = 4096;

/** The values that the conditions of a statement give for a column, by its name in the store. */
type Values = (column: string, kind: Condition["kind"]) => readonly Scalar[] | undefined;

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
  const table = batchTableOf(tx, plan.tables[0]!.ref.key!)!;
  const key = keyIndexOf(metadata.keyColumn);
  const indexes = [key, ...(metadata.definition?.indexes ?? [])];
  const runs = Array.from({ length: parameters?.numRows ?? 1 }, (_, row) =>
    valuesOf(plan, shape, parameters, row),
  );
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
    const rows = await table.between(metadata, range!.index, low, high, RANGE_ROWS_MAX + 1);
    return rows.numRows > RANGE_ROWS_MAX ? undefined : toRecordBatch(rows);
  } catch (error) {
    // A constant does not fit its column, or an earlier release allowed a duplicate in a working key.
    const codes = ["KHONSU_SQL_INVALID", "KHONSU_KEY_COLUMN_DUPLICATE"];
    if (isKhonsuError(error) && codes.includes(error.code)) return undefined;
    throw error;
  }
}

function valuesOf(plan: Plan, shape: TableShape, parameters: RecordBatch | undefined, row: number): Values {
  return (name, kind) => {
    const position = positionsIn(shape.schemaOfRows, [name])[0]!;
    const column = shape.columns[position];
    if (column === undefined || column.isText) return undefined;
    const field = shape.schemaOfRows.fields[position]!;
    const exactly = (constant: Constant) => {
      const scalar = resolveConstant(constant, plan.parameters, parameters, row);
      return scalar ? columnValue(scalar, field) : undefined;
    };
    return plan.conditions
      .filter((each) => each.kind === kind && isSameName(each.column, column.name))
      .map(({ constants }) => constants.map(exactly))
      .find((values): values is Scalar[] => !values.includes(undefined));
  };
}

/** All combinations of the values for the columns of an index; undefined if a column has none. */
function pointsOf({ on }: IndexDefinition, values: Values): readonly (readonly Scalar[])[] | undefined {
  let points: readonly (readonly Scalar[])[] = [[]];
  for (const column of on) {
    const own = values(column, "in");
    if (own === undefined || own.length * points.length > RANGE_ROWS_MAX) return undefined;
    points = points.flatMap((point) => own.map((value) => [...point, value]));
  }
  return points;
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

/** Rows with the first columns of an index, in the types of the table. */
function batchFor(
  schema: Schema,
  { on }: IndexDefinition,
  rows: readonly (readonly Scalar[])[],
): RecordBatch {
  const fields = positionsIn(schema, on.slice(0, rows[0]!.length)).map((i) => schema.fields[i]!);
  const columns = fields.map(({ type }, i) =>
    columnOf(
      type,
      rows.map((row) => row[i]!),
    ),
  );
  return fittedFrom(batchFromTyped(columns), 0, new Schema(fields));
}

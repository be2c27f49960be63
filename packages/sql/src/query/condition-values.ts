/** The values that a statement's conditions allow for its columns, in the types of the table. */
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import type { IndexDefinition } from "@khonsu/core/tables";
import { batchFromTyped, fittedFrom } from "../batches/fitted.ts";
import { resolveConstant } from "../parameters.ts";
import { positionsIn, type TableShape } from "../tables/table-shape.ts";
import { isSameName } from "../text/clauses.ts";
import type { Condition } from "../text/conditions.ts";
import type { Constant } from "../text/constants.ts";
import { columnValue } from "../values/column-value.ts";
import type { Scalar } from "../values/scalar.ts";
import { columnOf } from "../values/scalar-column.ts";
import type { Plan } from "./plan.ts";

/** More combinations of values are not listed. */
const POINTS_MAX = 4096;

type Columns = Pick<IndexDefinition, "on">;

/** The values that the conditions of a statement give for a column, by its name in the store. */
export type Values = (column: string, kind: Condition["kind"]) => readonly Scalar[] | undefined;

/** The values for each row of parameters. */
export function runsOf(
  plan: Plan,
  shape: TableShape,
  conditions: readonly Condition[],
  parameters: RecordBatch | undefined,
): readonly Values[] {
  return Array.from({ length: parameters?.numRows ?? 1 }, (_, row) =>
    valuesOf(plan, shape, conditions, parameters, row),
  );
}

function valuesOf(
  plan: Plan,
  shape: TableShape,
  conditions: readonly Condition[],
  parameters: RecordBatch | undefined,
  row: number,
): Values {
  return (name, kind) => {
    const position = positionsIn(shape.schemaOfRows, [name])[0]!;
    const column = shape.columns[position];
    if (column === undefined || column.isText) return undefined;
    const field = shape.schemaOfRows.fields[position]!;
    const exactly = (constant: Constant) => {
      const scalar = resolveConstant(constant, plan.parameters, parameters, row);
      return scalar ? columnValue(scalar, field) : undefined;
    };
    return conditions
      .filter((each) => each.kind === kind && isSameName(each.column, column.name))
      .map(({ constants }) => constants.map(exactly))
      .find((values): values is Scalar[] => !values.includes(undefined));
  };
}

/** All combinations of the values for the columns of an index; undefined if a column has none. */
export function pointsOf({ on }: Columns, values: Values): readonly (readonly Scalar[])[] | undefined {
  let points: readonly (readonly Scalar[])[] = [[]];
  for (const column of on) {
    const own = values(column, "in");
    if (own === undefined || own.length * points.length > POINTS_MAX) return undefined;
    points = points.flatMap((point) => own.map((value) => [...point, value]));
  }
  return points;
}

/** Rows with the first columns of an index, in the types of the table. */
export function batchFor(schema: Schema, { on }: Columns, rows: readonly (readonly Scalar[])[]): RecordBatch {
  const fields = positionsIn(schema, on.slice(0, rows[0]!.length)).map((i) => schema.fields[i]!);
  const columns = fields.map(({ type }, i) =>
    columnOf(
      type,
      rows.map((row) => row[i]!),
    ),
  );
  return fittedFrom(batchFromTyped(columns), 0, new Schema(fields));
}

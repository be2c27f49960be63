/**
 * Returns stored times, durations and zoned timestamps in the units of their columns. The engine has only
 * microseconds for them, so this applies to the columns that a query selects unchanged.
 */

import {
  type Data,
  DataType,
  Duration,
  makeData,
  Schema,
  type Time,
  Timestamp,
  TimeUnit,
} from "@khonsu/core/apache-arrow";
import { batchOfColumns } from "@khonsu/core/tables";
import { isHeldAsNanos } from "../tables/columns.ts";
import type { Plan } from "./plan.ts";
import type { QueryResult } from "./run-query.ts";

export interface StoredUnits {
  /** The plan to run, in which the engine passes nanoseconds through as numbers. */
  readonly plan: Plan;
  readonly schema: Schema;
  convert(result: QueryResult): QueryResult;
}

type Target = Time | Timestamp | Duration | undefined;

const DAY_MICROS = 86_400_000_000n;
const MICROS = { [TimeUnit.SECOND]: 1_000_000n, [TimeUnit.MILLISECOND]: 1000n };

/** @returns undefined if the result has no column to convert */
export function storedUnits(plan: Plan): StoredUnits | undefined {
  const [table] = plan.tables;
  if (plan.kind !== "query" || plan.explanation !== undefined || table === undefined) return undefined;
  const types = table.schemaOfRows.fields.map(({ type }) => targetOf(type));
  const selected = (plan.selected ?? []).map((each) =>
    each && isHeldAsNanos(table.columns[each.position]!) && !each.isOnlyReturned ? undefined : each?.position,
  );
  const targets: Target[] = selected.map((position) =>
    position === undefined ? undefined : types[position],
  );
  for (const position of plan.durations ?? []) targets[position] ??= new Duration(TimeUnit.MICROSECOND);
  if (targets.every((type) => type === undefined)) return undefined;
  const raw = selected.flatMap((position) => position ?? []);
  const schemaOf = ({ fields }: Schema) =>
    new Schema(fields.map((field, i) => field.clone({ type: targets[i] ?? field.type })));
  return {
    plan: { ...plan, tables: [{ ...table, raw }, ...plan.tables.slice(1)] },
    schema: plan.isSchemaKnown ? schemaOf(plan.schema) : plan.schema,
    convert: (result) => {
      const schema = schemaOf(result.schema);
      return {
        schema,
        close: () => result.close(),
        async *[Symbol.asyncIterator]() {
          for await (const { data } of result)
            yield batchOfColumns(
              schema,
              data.children.map((column, i) => inUnit(column, targets[i])),
            );
        },
      };
    },
  };
}

function targetOf(type: DataType): Target {
  if (DataType.isDuration(type)) return type;
  if (DataType.isTime(type)) return type.unit in MICROS ? type : undefined;
  const isZoned = DataType.isTimestamp(type) && Boolean(type.timezone);
  return isZoned && type.unit !== TimeUnit.MICROSECOND ? new Timestamp(type.unit, "UTC") : undefined;
}

function inUnit(column: Data, type: Target): Data {
  if (type === undefined) return column;
  const { length, offset, nullCount, nullBitmap } = column;
  const counts = DataType.isInterval(column.type)
    ? microsOfIntervals(column)
    : (column.values as BigInt64Array).subarray(0, length);
  const divisor = MICROS[type.unit as keyof typeof MICROS];
  const values = divisor === undefined ? counts : counts.map((micros) => micros / divisor);
  const data = DataType.isTime(type) ? Int32Array.from(values, Number) : values;
  return makeData({ type, length, offset, nullCount, nullBitmap, data } as never);
}

/** A month counts as 30 days, as in the engine's comparisons. A stored duration has neither. */
function microsOfIntervals({ length, values }: Data): BigInt64Array {
  const view = new DataView(values.buffer, values.byteOffset);
  return BigInt64Array.from({ length }, (_, row) => {
    const days = view.getInt32(row * 16, true) * 30 + view.getInt32(row * 16 + 4, true);
    return BigInt(days) * DAY_MICROS + view.getBigInt64(row * 16 + 8, true) / 1000n;
  });
}

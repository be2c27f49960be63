/** Which columns and rows suit a change record of a shard (TX-52), and the batch that they stand for. */
import { Data, type RecordBatch, type Schema } from "@khonsu/core/apache-arrow";
import { isKhonsuError } from "@khonsu/core/errors";
import {
  type CellRow,
  type Cells,
  type CellType,
  checkSchema,
  decodeSchema,
  flatSchemaOf,
  memoize,
  RowStore,
} from "@khonsu/core/internal";
import { batchOfColumns, cellTypeOf, emptyBatchOf } from "@khonsu/core/tables";
import { checkRows, encodeBatches } from "@khonsu/core/values";
import { isStoredAsIs, paddingsOf } from "./record-cells.ts";

/** A null takes two bytes in a record, and the width of its column in a table. */
const COLUMN_WIDTH_MAX = 256;
/** A nested record may have wider columns, so the elements of all its nulls are counted instead. */
const PADDING_MAX = 2 ** 21;
/** A marker, and the length of the rest. */
const MESSAGE_PREFIX_BYTES = 8;

export interface RowRules {
  /** Whether a record may have these rows. */
  hold(rows: readonly Cells[], isPartial: boolean): boolean;
  toBatch(rows: readonly CellRow[]): RecordBatch;
}

/** @throws Error unless the schema suits a nested record */
export function nestedRules(schema: Schema): RowRules {
  const paddings = paddingsOf(schema);
  if (paddings === undefined) throw new RangeError("its columns have a type that suits no record");
  checkSchema(schema);
  checkRows(emptyBatchOf(schema));
  const store = new RowStore({ schema, metadata: new Map() });
  const hold = (rows: readonly Cells[], isPartial: boolean) => {
    let padding = 0;
    for (const cells of rows) {
      if (!isPartial && cells.includes(undefined)) return false;
      for (let i = 0; i < paddings.length; i++) padding += paddings[i]!(cells[i]);
    }
    return padding <= PADDING_MAX;
  };
  return { hold, toBatch: (rows) => store.batchOfRows(rows) };
}

/** Both are absent if the schema suits no nested record. */
interface NestedSchema {
  readonly message?: Uint8Array;
  /** Those of a reader of the message. */
  readonly rules?: RowRules;
}

export const nestedSchemaOf: (schema: Schema) => NestedSchema = memoize((schema): NestedSchema => {
  try {
    const stream = encodeBatches([emptyBatchOf(schema)]);
    const length = MESSAGE_PREFIX_BYTES + new DataView(stream.buffer, stream.byteOffset).getInt32(4, true);
    const message = stream.slice(0, length);
    return { message, rules: nestedRules(decodeSchema(message)) };
  } catch (error) {
    if (error instanceof RangeError || isKhonsuError(error)) return {};
    throw error;
  }
});

const rulesOfFlat = new WeakMap<Schema, RowRules | undefined>();

/** Undefined unless the columns are flat and narrow. A key is found by their names, so these must differ. */
export function flatRules(schema: Schema): RowRules | undefined {
  if (!rulesOfFlat.has(schema)) {
    const isNarrow = schema.fields.every(({ type }) => new Data(type, 0, 0, 0).stride <= COLUMN_WIDTH_MAX);
    const hasNames = new Set(schema.names).size === schema.fields.length;
    const isSuitable = isNarrow && hasNames && flatSchemaOf(schema) !== undefined;
    rulesOfFlat.set(schema, isSuitable ? rulesOf(schema) : undefined);
  }
  return rulesOfFlat.get(schema);
}

function rulesOf(schema: Schema): RowRules {
  const types = schema.fields.map(({ type }) => cellTypeOf(type));
  return {
    hold: (rows, isPartial) => rows.every((cells) => fits(cells, types, schema, isPartial)),
    toBatch: (rows) =>
      batchOfColumns(
        schema,
        types.map((type, i) => type.build(rows.map((cells) => cells[i]!))),
      ),
  };
}

function fits(cells: Cells, types: readonly CellType[], { fields }: Schema, isPartial: boolean): boolean {
  for (let i = 0; i < types.length; i++) {
    const cell = cells[i];
    if (
      cell === undefined ? !isPartial : cell === null ? !fields[i]!.nullable : !isStoredAsIs(types[i]!, cell)
    )
      return false;
  }
  return true;
}

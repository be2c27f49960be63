/**
 * Shortens the dictionaries of a few rows to the values that these rows use. Rows that are written to a
 * storage one by one would otherwise take the dictionary of their whole table along.
 */
import { type Data, type Dictionary, Field, type RecordBatch, Type, Vector } from "apache-arrow";
import { isBitSet } from "./bitmap.ts";
import { type BufferArray, build, newArray } from "./build-data.ts";
import { batchOf } from "./concat.ts";
import { gatherColumns } from "./gather.ts";
import { pushRange, type RowRange } from "./ranges.ts";

/**
 * The same rows. Dictionaries inside of lists and structs, and such as two columns share, stay as they are.
 */
export function withUsedDictionaries(batch: RecordBatch): RecordBatch {
  const { fields } = batch.schema;
  const ids = fields.map(({ type }) => (type.typeId === Type.Dictionary ? (type as Dictionary).id : -1));
  const columns = batch.data.children.map((column, i) => {
    const isAlone = ids[i]! >= 0 && ids.indexOf(ids[i]!) === ids.lastIndexOf(ids[i]!);
    return isAlone && column.dictionary!.length > column.length ? shortened(column) : column;
  });
  return batchOf(batch, batch.schema, columns);
}

/** @param column the result of a gathering, so its indices begin at its first row */
function shortened(column: Data): Data {
  const type = column.type as Dictionary;
  const indices = newArray(type.indices, column.length);
  const ranges: RowRange[] = [];
  const places = new Map<number, number>();
  const starts: number[] = [];
  const { data } = column.dictionary!;
  let end = 0;
  for (const chunk of data) {
    starts.push(end);
    end += chunk.length;
  }
  const bitmap = column.nullCount > 0 ? column.nullBitmap! : undefined;
  for (let row = 0; row < column.length; row++) {
    if (bitmap !== undefined && !isBitSet(bitmap, row)) continue;
    const index = Number(column.values[row]);
    let place = places.get(index);
    if (place === undefined) {
      place = places.size;
      places.set(index, place);
      const chunk = starts.findLastIndex((start) => start <= index);
      pushRange(ranges, chunk, index - starts[chunk]!, 1);
    }
    setIndex(indices, row, place);
  }
  const field = new Field("", type.dictionary, true);
  const [values] = gatherColumns([field], [data], ranges, "keep");
  const buffers = { values: indices, bitmap };
  return build(type, column.length, column.nullCount, buffers, { dictionary: new Vector([values!]) });
}

function setIndex(indices: BufferArray, row: number, index: number): void {
  const isLarge = indices instanceof BigInt64Array || indices instanceof BigUint64Array;
  indices[row] = isLarge ? BigInt(index) : index;
}

/**
 * Reads Arrow data back into the models of `build-data.ts`. Unlike apache-arrow's `get`, it keeps every bit,
 * such as nanoseconds and the payload of a NaN.
 */

import type { Data, FixedSizeList, RecordBatch, Union } from "@khonsu/core/apache-arrow";
import { bufferLayoutOf, childTypes, xxHash32 } from "@khonsu/core/values";
import { type Model, widthOf } from "./build-data.ts";

/** Longer byte strings are described by their length and hash. */
const SHOWN_BYTES_MAX = 24;

export function readModels(data: Data): Model[] {
  return Array.from({ length: data.length }, (_, row) => modelAt(data, row));
}

/** One text for each row. Rows with equal values have equal texts, whatever their buffers and index types. */
export function describeRows({ data, numRows }: RecordBatch): string[] {
  return Array.from({ length: numRows }, (_, row) =>
    describeModel(data.children.map((column) => modelAt(column, row))),
  );
}

export function describeModel(model: Model): string {
  if (model === null || typeof model === "boolean") return String(model);
  if (model instanceof Uint8Array) {
    return model.length > SHOWN_BYTES_MAX
      ? `<${model.length} bytes ${xxHash32(model)}>`
      : `<${model.join(" ")}>`;
  }
  return "child" in model
    ? `${model.child}:${describeModel(model.value)}`
    : `[${model.map(describeModel).join()}]`;
}

function modelAt(data: Data, row: number): Model {
  const { children, type, valueOffsets, values } = data;
  const layout = bufferLayoutOf(type);
  if (layout === "sparse-union" || layout === "dense-union") {
    const child = (type as Union).typeIdToChildIndex[data.typeIds[row]!]!;
    return { child, value: modelAt(children[child]!, layout === "dense-union" ? valueOffsets[row] : row) };
  }
  if (layout === "null" || !data.getValid(row)) return null;
  switch (layout) {
    case "bits":
      return ((values[(data.offset + row) >> 3] >> ((data.offset + row) & 7)) & 1) === 1;
    case "fixed":
      return new Uint8Array(values.buffer, values.byteOffset + row * widthOf(type), widthOf(type));
    case "bytes":
      return values.subarray(Number(valueOffsets[row]), Number(valueOffsets[row + 1]));
    case "view":
      return viewAt(data, row);
    case "list":
      return itemsOf(children[0]!, Number(valueOffsets[row]), Number(valueOffsets[row + 1]));
    case "fixed-size-list": {
      const { listSize } = type as FixedSizeList;
      return itemsOf(children[0]!, row * listSize, (row + 1) * listSize);
    }
    case "struct":
      return childTypes(type).map((_, i) => modelAt(children[i]!, row));
    case "dictionary":
      return dictionaryValueAt(data.dictionary!.data, Number(values[row]));
  }
}

function itemsOf(child: Data, from: number, to: number): Model[] {
  return Array.from({ length: to - from }, (_, i) => modelAt(child, from + i));
}

function viewAt({ values, variadicBuffers }: Data, row: number): Uint8Array {
  const view = new DataView(values.buffer, values.byteOffset + 16 * row, 16);
  const length = view.getInt32(0, true);
  if (length <= 12) return values.subarray(16 * row + 4, 16 * row + 4 + length);
  const from = view.getInt32(12, true);
  return variadicBuffers[view.getInt32(8, true)]!.subarray(from, from + length);
}

function dictionaryValueAt(pieces: readonly Data[], index: number): Model {
  let row = index;
  for (const piece of pieces) {
    if (row < piece.length) return modelAt(piece, row);
    row -= piece.length;
  }
  throw new RangeError(`index ${index} is beyond its dictionary`);
}

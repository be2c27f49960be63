/** Changes the index type of a dictionary column. */

import { Data, type DataType, Dictionary, DataType as Types } from "@khonsu/core/apache-arrow";
import { indexCapacity } from "@khonsu/core/values";

export function isNarrow(type: DataType): type is Dictionary {
  return Types.isDictionary(type) && type.indices.bitWidth < 32;
}

/**
 * The same column with another index type; `data` itself if that type cannot address the whole dictionary.
 */
export function withIndices(data: Data, indices: Dictionary["indices"]): Data {
  const type = data.type as Dictionary;
  const { bitWidth, isSigned } = indices;
  const isSame = bitWidth === type.indices.bitWidth && isSigned === type.indices.isSigned;
  if (isSame || data.dictionary!.length > indexCapacity(indices)) return data;
  const values = new indices.ArrayType(data.length) as { [row: number]: number | bigint };
  const convert = bitWidth > 32 ? BigInt : Number;
  for (let row = 0; row < data.length; row++) values[row] = convert(data.values[row]);
  const changed = new Dictionary(type.dictionary, indices, type.id, type.isOrdered);
  const buffers = [undefined, values, data.nullBitmap] as never;
  return new Data(changed, data.offset, data.length, data.nullCount, buffers, [], data.dictionary);
}

/**
 * Checks the offsets and indices in each row of a batch: offsets must not decrease, and indices must be
 * within their dictionary or child. The cost is linear in the number of rows, so it is only for batches from
 * untrusted sources and those whose cells are read (AV-3), after `checkBatch`.
 */
import { type Data, type DataType, type Dictionary, type RecordBatch, Type, type Union } from "apache-arrow";
import { bufferLayoutOf, childTypes, type Layout, strideOf } from "../layout.ts";
import { invalid } from "./check-batch.ts";

/** Checking fewer rows again costs less than remembering their batch. */
const REMEMBERED_ROWS_MIN = 256;
const checked = new WeakSet<RecordBatch>();

/** @throws KhonsuError `KHONSU_INVALID_BATCH` @internal */
export function checkRows(batch: RecordBatch): void {
  const isLarge = batch.numRows >= REMEMBERED_ROWS_MIN;
  if (isLarge && checked.has(batch)) return;
  const { fields } = batch.schema;
  for (let i = 0; i < fields.length; i++) {
    const { name, type } = fields[i]!;
    if (type.typeId === Type.Int || type.typeId === Type.Float) continue;
    checkData(batch.data.children[i]!, type, `column ${JSON.stringify(name)}`);
  }
  if (isLarge) checked.add(batch);
}

function checkData(data: Data, type: DataType, name: string): void {
  const layout = bufferLayoutOf(type);
  checkChildren(type, layout, name);
  switch (layout) {
    case "bytes":
    case "list":
      checkOffsets(data, name);
      break;
    case "view":
      checkViews(data, name);
      break;
    case "fixed":
    case "fixed-size-list":
      if (!(strideOf(type, data) >= 0)) throw invalid(`${name} has ${strideOf(type, data)} items a row`);
      break;
    case "sparse-union":
    case "dense-union":
      checkUnion(data, type as Union, name, layout === "dense-union");
      break;
    case "dictionary":
      checkIndices(data, name);
      for (const chunk of data.dictionary!.data) checkData(chunk, (type as Dictionary).dictionary, name);
      return;
    default:
      break;
  }
  for (const [i, child] of childTypes(type).entries()) checkData(data.children[i]!, child, name);
}

/**
 * A list has one child, and the child of a map has two. apache-arrow notices a wrong child count only when it
 * reads a row.
 */
function checkChildren(type: DataType, layout: Layout, name: string): void {
  const children = childTypes(type);
  const isList = layout === "list" || layout === "fixed-size-list";
  if (isList && children.length !== 1) throw invalid(`${name} has ${children.length} kinds of items`);
  if (type.typeId !== Type.Map) return;
  const [entry] = children;
  if (entry?.typeId !== Type.Struct || childTypes(entry).length !== 2) {
    throw invalid(`the entries of ${name} are not key-value pairs`);
  }
}

function checkOffsets(data: Data, name: string): void {
  const offsets = data.valueOffsets as ArrayLike<number | bigint> | undefined;
  for (let i = 1; i <= data.length && offsets !== undefined; i++) {
    if (offsets[i]! < offsets[i - 1]!) throw invalid(`the offsets of ${name} decrease at row ${i - 1}`);
  }
}

/**
 * A view has 16 bytes: the length, followed by the value itself or, above 12 bytes, by a buffer index and an
 * offset.
 */
function checkViews(data: Data, name: string): void {
  const values = data.values as Uint8Array;
  const views = new DataView(values.buffer, values.byteOffset, values.byteLength);
  for (let i = 0; i < data.length; i++) {
    const length = views.getInt32(16 * i, true);
    if (length >= 0 && length <= 12) continue;
    const size = data.variadicBuffers[views.getInt32(16 * i + 8, true)]?.length ?? -1;
    const from = views.getInt32(16 * i + 12, true);
    if (data.getValid(i) && !(length > 0 && from >= 0 && from + length <= size)) {
      throw invalid(`row ${i} of ${name} points beyond its buffer`);
    }
  }
}

function checkIndices(data: Data, name: string): void {
  const size = data.dictionary!.length;
  const indices = data.values as ArrayLike<number | bigint>;
  for (let i = 0; i < data.length; i++) {
    const index = Number(indices[i]);
    if (!(index >= 0 && index < size) && data.getValid(i)) {
      throw invalid(`row ${i} of ${name} has the index ${index} in a dictionary of ${size} values`);
    }
  }
}

function checkUnion(data: Data, type: Union, name: string, isDense: boolean): void {
  for (let i = 0; i < data.length; i++) {
    const child = type.typeIdToChildIndex[data.typeIds[i]!];
    if (child === undefined || child >= data.children.length)
      throw invalid(`row ${i} of ${name} has an unknown type id`);
    const position = isDense ? Number(data.valueOffsets[i]) : i;
    if (!(position >= 0 && position < data.children[child]!.length))
      throw invalid(`row ${i} of ${name} points beyond its child`);
  }
}

/**
 * Prepares batches for apache-arrow's IPC writer. Version 21 writes some valid batches incorrectly, without
 * an error. Batches with any of these are copied into new buffers first:
 * - Sliced or nested views and dense unions. The writer applies their slice twice, or assumes that their
 *   children are in order.
 * - Children that are longer than their parent needs.
 * - Columns that share memory. The writer joins overlapping buffers that follow each other into one.
 * - Missing buffers in a batch without rows.
 * - Dictionaries in several pieces. The writer mistakes a new dictionary that begins with the same piece for
 *   the old one.
 * - Types of another copy of apache-arrow. The writer leaves them and their buffers out.
 * - Columns that have one dictionary id and different dictionaries. The writer rejects them.
 *
 * The writer also ends the stream at a batch with another schema object, and leaves out batches without rows.
 */
import { type Data, type DataType, type Dictionary, type RecordBatch, Type, type Vector } from "apache-arrow";
import { gatherAll } from "../arrow/concat.ts";
import { bufferLayoutOf, childTypes, strideOf } from "../arrow/layout.ts";
import { ownBatch, retypeBatch } from "../arrow/retype.ts";

/**
 * A batch with the same rows and schema that apache-arrow's writer writes correctly. It is nearly always the
 * batch itself. For storage backends and other code that writes single batches.
 */
export function batchForIpc(given: RecordBatch): RecordBatch {
  const batch = ownBatch(given);
  return batch.numRows === 0 || needsRebuild(batch) ? gatherAll(batch, [batch], "rebuild") : batch;
}

/**
 * The batches of one value with one schema object, for one stream. Those without rows are left out unless all
 * are empty.
 *
 * @param batches at least one; their schemas fit the first one's
 */
export function batchesForIpc(batches: readonly RecordBatch[]): RecordBatch[] {
  const first = batches[0] && ownBatch(batches[0]);
  if (first === undefined) throw new TypeError("Cannot encode no batches");
  const filled = batches.filter((batch) => batch.numRows > 0);
  if (filled.length === 0) return [batchForIpc(first)];
  return filled.map((batch) =>
    batchForIpc(batch === batches[0] ? first : retypeBatch(ownBatch(batch), first)),
  );
}

function needsRebuild({ schema, data }: RecordBatch): boolean {
  if (hasOverlappingBuffers(data)) return true;
  const dictionaries = new Map<number, Vector>();
  return schema.fields.some((field, i) =>
    isWrittenWrongly(data.children[i]!, field.type, false, dictionaries),
  );
}

function hasOverlappingBuffers(root: Data): boolean {
  const views = new Map<ArrayBufferLike, ArrayBufferView[]>();
  const collect = (data: Data): void => {
    const { nullBitmap, typeIds, valueOffsets, values, variadicBuffers } = data;
    const validity = data.nullCount > 0 ? nullBitmap : undefined;
    for (const view of [validity, typeIds, valueOffsets, values, ...variadicBuffers]) {
      if (!ArrayBuffer.isView(view) || view.byteLength === 0) continue;
      const others = views.get(view.buffer);
      if (others === undefined) views.set(view.buffer, [view]);
      else others.push(view);
    }
    for (const child of data.children) collect(child);
  };
  collect(root);
  return [...views.values()].some((shared) =>
    shared
      .sort((a, b) => a.byteOffset - b.byteOffset)
      .some((view, i) => i > 0 && view.byteOffset < shared[i - 1]!.byteOffset + shared[i - 1]!.byteLength),
  );
}

/** @param dictionaries the dictionaries of the batch so far, by id */
function isWrittenWrongly(
  data: Data,
  type: DataType,
  isNested: boolean,
  dictionaries: Map<number, Vector>,
): boolean {
  const { length, children, offset } = data;
  switch (bufferLayoutOf(type)) {
    case "view":
    case "dense-union":
      if (isNested || offset !== 0) return true;
      break;
    case "fixed-size-list":
      if (children[0]!.length !== length * strideOf(type, data)) return true;
      break;
    case "struct":
    case "sparse-union":
      if (children.some((child) => child.length !== length)) return true;
      break;
    case "dictionary":
      if (isDictionaryWrittenWrongly(data.dictionary!, type as Dictionary, dictionaries)) return true;
      break;
  }
  if (data.nullCount > 0 && type.typeId !== Type.Null && data.nullBitmap === undefined) return true;
  return childTypes(type).some((child, i) => isWrittenWrongly(children[i]!, child, true, dictionaries));
}

function isDictionaryWrittenWrongly(
  dictionary: Vector,
  type: Dictionary,
  dictionaries: Map<number, Vector>,
): boolean {
  const [only, ...others] = dictionary.data;
  if (only === undefined || others.length > 0 || hasOverlappingBuffers(only)) return true;
  if (dictionaries.has(type.id) && dictionaries.get(type.id) !== dictionary) return true;
  dictionaries.set(type.id, dictionary);
  return isWrittenWrongly(only, type.dictionary, false, dictionaries);
}

/** Computes the rows of a value from its chunks, which `table-chunks.ts` describes. */
import { isKhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { decodeDefinition, decodeTableChange, type Steps } from "@khonsu/core/tables";
import { fromChunks } from "@khonsu/core/values";
import { mergeInSteps } from "../../values/merge-in-steps.ts";
import type { Rows } from "../../values/rows.ts";
import { changeRows, keyColumnOf } from "../../values/rows-by-key.ts";
import {
  appendRows,
  combiningForTable,
  type StoredValue,
  tableBy,
  toBatch,
} from "../../values/stored-value.ts";
import { applyTableChange, definitionOf, tableOfChunks, withDefinition } from "../../values/table-writes.ts";
import { decodeRows, partsOf, type RowsChange } from "../rows-change.ts";
import { readTableChunk } from "./table-chunks.ts";

/** Gets the rows up to a chunk, and returns the same rows to continue with. */
export type OnRows = (rows: StoredValue, chunksLeft: number) => StoredValue;

/** The leading Arrow streams of a value are combined in one step, which is faster with dictionaries. */
export function* withChunks(
  base: StoredValue | undefined,
  chunks: readonly Uint8Array[],
  onRows: OnRows = (rows) => rows,
): Steps<StoredValue> {
  const leading: RecordBatch[] = [];
  let definition: string | undefined;
  for (const chunk of base === undefined ? chunks : []) {
    const read = readTableChunk(chunk);
    if (read !== undefined && read.kind !== "table") break;
    leading.push(toBatch(decodeRows(read?.rows ?? chunk)));
    definition ??= read?.definition;
    yield;
  }
  const following = leading.length > 0 && leading.length < chunks.length ? chunks[leading.length] : undefined;
  definition ??= following && plainDefinition(following);
  let rows = base;
  if (definition !== undefined) rows = tableOfChunks(leading, decodeDefinition(definition), "");
  else if (leading.length > 0) rows = fromChunks(leading);
  for (let i = leading.length; i < chunks.length; i++) {
    const chunk = chunks[i]!;
    const read = readTableChunk(chunk);
    if (read?.kind === "definition")
      yield* rows && keyColumnOf(rows) !== undefined
        ? (rows as Rows).preparingIndexCopies()
        : combiningForTable(rows);
    // The first change of a table would build its indexes in one step.
    if (read?.kind !== "definition" && definitionOf(rows) !== undefined) yield* (rows as Rows).verifying("");
    else if (rows !== undefined && (read?.kind === "change" || read?.kind === "merge"))
      yield* indexingKeys(rows, read.keyColumn);
    rows =
      rows !== undefined && (read === undefined || (read.kind === "merge" && read.put !== undefined))
        ? yield* mergeInSteps(rows, toBatch(decodeRows(read?.put ?? chunk)), read?.keyColumn, "")
        : withChunk(rows, chunk);
    rows = rows && onRows(rows, chunks.length - 1 - i);
    yield;
  }
  return rows!;
}

/** Builds the index of the key, unless keys repeat. A request that needs the index reports that. */
export function* indexingKeys(rows: StoredValue, keyColumn: string): Steps<void> {
  yield* combiningForTable(rows);
  try {
    const table = tableBy(rows, keyColumn, "");
    if (!table.hasKeyIndex) yield* table.indexingKeys("");
  } catch (error) {
    // A change without rows is accepted although keys repeat.
    if (!isKhonsuError(error)) throw error;
  }
}

export function withChunk(before: StoredValue | undefined, chunk: Uint8Array): StoredValue | undefined {
  const read = readTableChunk(chunk);
  if (read?.kind === "definition") {
    const { change, columns, definition } = read;
    return change === undefined
      ? withDefinition(before!, decodeDefinition(definition), "")
      : applyTableChange(before, decodeTableChange({ change, rows: columns }), "");
  }
  if (read !== undefined && read.kind !== "table") return withChanges(before, [read], "");
  return appendRows(before, toBatch(decodeRows(read?.rows ?? chunk)), undefined, "");
}

/** Undefined if rows are deleted from an absent value. @param changes at least one, all by one column */
export function withChanges(
  before: StoredValue | undefined,
  changes: readonly RowsChange[],
  key: string,
): StoredValue | undefined {
  return changeRows(before, partsOf(changes), changes[0]!.keyColumn, key);
}

/** The definition of a chunk that declares a table and leaves its columns as they are. */
export function plainDefinition(chunk: Uint8Array): string | undefined {
  const read = readTableChunk(chunk);
  return read?.kind === "definition" && read.change === undefined ? read.definition : undefined;
}

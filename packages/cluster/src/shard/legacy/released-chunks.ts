/** Follows the chunks of a value with its `ReleasedDictionaries`, before `WIDENING_VERSION` (TX-43). */
import { KhonsuError } from "@khonsu/core";
import { assertSchemaFits, type StoredValue, toBatch } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";
import { withChanges, withChunk } from "../decode-chunks.ts";
import { changedRows, decodeRows, type RowsChange } from "../rows-change.ts";
import { readTableChunk } from "../table-chunks.ts";
import { ReleasedDictionaries } from "./released-dictionaries.ts";

export function releasedAfter(chunks: Iterable<Uint8Array>): ReleasedDictionaries {
  let rows: StoredValue | undefined;
  let released: ReleasedDictionaries | undefined;
  for (const chunk of chunks) {
    const before = rows;
    rows = withChunk(before, chunk);
    const read = readTableChunk(chunk);
    if (released === undefined || read?.kind === "definition")
      released = ReleasedDictionaries.of(toBatch(rows!));
    else if (read === undefined || read.kind === "table")
      released = released.put(before!, toBatch(decodeRows(read?.rows ?? chunk)), undefined);
    else released = releasedAfterChange(released, before!, read);
  }
  return released!;
}

/** @param before the rows before the change, which they have accepted */
export function releasedAfterChange(
  earlier: ReleasedDictionaries,
  before: StoredValue,
  change: RowsChange,
): ReleasedDictionaries {
  const { deleted, keyColumn, put } = change;
  const released = put === undefined ? earlier : earlier.put(before, changedRows(put), keyColumn);
  if (deleted === undefined) return released;
  const rows = withChanges(before, [{ ...change, deleted: undefined }], "")!;
  return released.deleted(rows, changedRows(deleted), keyColumn);
}

/** @throws KhonsuError if the releases refuse the rows that have led to this state */
export function assertReleasedAccepts(released: ReleasedDictionaries, rows: RecordBatch, key: string): void {
  assertSchemaFits(released.schema, rows.schema, key);
  if (!released.isOverflowed) return;
  const message = `Cannot add rows to ${JSON.stringify(key)}: a dictionary has too many values for its indices`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}

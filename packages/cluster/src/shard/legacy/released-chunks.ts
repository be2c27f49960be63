/** Follows the chunks of a value with its `ReleasedDictionaries`, before `WIDENING_VERSION` (TX-43). */
import { KhonsuError } from "@khonsu/core";
import { assertSchemaFits, type StoredValue, toBatch } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";
import { withChanges, withChunk } from "../decode-chunks.ts";
import { wrapRowErrors } from "../row-error.ts";
import { changedRows, decodeRows, type RowsChange } from "../rows-change.ts";
import { readTableChunk } from "../table-chunks.ts";
import { type ChangeMode, WIDENING_VERSION } from "../transaction.ts";
import { ReleasedDictionaries } from "./released-dictionaries.ts";

/** A `ShardValue`. */
interface Value {
  readonly usesDictionaries: boolean;
  chunks(): readonly Uint8Array[];
  decode(): StoredValue;
}

const states = new WeakMap<Value, ReleasedDictionaries>();

/** Undefined if this feature version refuses no rows of the value because of dictionaries. */
export function releasedOf(value: Value, version: number): ReleasedDictionaries | undefined {
  if (version >= WIDENING_VERSION || !value.usesDictionaries) return undefined;
  if (!states.has(value))
    states.set(
      value,
      wrapRowErrors(() => releasedAfter(value.chunks())),
    );
  return states.get(value);
}

/** Records the state of a new value, so that it need not be computed from all chunks. */
export function withReleased<V extends Value>(value: V, released: ReleasedDictionaries | undefined): V {
  if (released !== undefined) states.set(value, released);
  return value;
}

/** @throws RowError if the releases refuse the rows at their vote */
export function releasedAfterMerge(
  base: Value,
  rows: RecordBatch,
  keyColumn: string | undefined,
  key: string,
  { isVote, version }: ChangeMode,
): ReleasedDictionaries | undefined {
  const released = releasedOf(base, version)?.put(base.decode(), rows, keyColumn);
  if (released !== undefined && isVote === true) wrapRowErrors(() => assertAccepted(released, rows, key));
  return released;
}

/** Like `releasedAfterMerge`, for a change of single rows. */
export function releasedAfterVote(
  earlier: ReleasedDictionaries,
  before: StoredValue,
  change: RowsChange,
  key: string,
  { isVote }: ChangeMode,
): ReleasedDictionaries {
  return wrapRowErrors(() => {
    const released = releasedAfterChange(earlier, before, change);
    if (isVote === true && change.put !== undefined) assertAccepted(released, changedRows(change.put), key);
    return released;
  });
}

function releasedAfter(chunks: Iterable<Uint8Array>): ReleasedDictionaries {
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
function releasedAfterChange(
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
function assertAccepted(released: ReleasedDictionaries, rows: RecordBatch, key: string): void {
  assertSchemaFits(released.schema, rows.schema, key);
  if (!released.isOverflowed) return;
  const message = `Cannot add rows to ${JSON.stringify(key)}: a dictionary has too many values for its indices`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}

/** Finds one row for a transaction on a cluster, among its own writes and the committed rows. */
import type { MaybePromise } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { andThen, type CellRow, convertRows, type PendingRow, withMissingCells } from "@khonsu/core/internal";
import { doRowsFit, emptyTable } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { type StoredValue, tableBy } from "../../values/stored-value.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { FoundRow } from "../row-reads.ts";
import { applyIntent, isByRow, lastRowsOf, mergeOf } from "../write-intent.ts";
import { ownValue } from "./own-metadata.ts";

/**
 * The row as of this call, whatever the transaction writes while it is fetched. Undefined: there is no table.
 *
 * @param schema the columns that the caller needs
 * @param isLookup as for `TableAccess.find`
 */
export function findRow(
  state: ClusterState,
  name: string,
  keyColumn: string,
  schema: Schema,
  key: KeyValue,
  isLookup = false,
): MaybePromise<FoundRow | undefined> {
  const written = state.writes.get(name);
  const buffer = lastRowsOf(written?.intent, keyColumn);
  const own = buffer?.find(key);
  const hasOnlyRows = isByRow(written?.intent, keyColumn);
  if (own !== undefined) own.isReadBack = true;
  if (!hasOnlyRows) written!.isReadBack = true;
  if (
    own !== undefined &&
    hasOnlyRows &&
    (own.cells === undefined || isComplete(own, buffer!.schema, schema))
  )
    return { schema, cells: own.cells as CellRow | undefined };
  const below = hasOnlyRows
    ? committedRow(state, name, keyColumn, key, isLookup)
    : andThen(valueBelow(state, name, keyColumn), (value) => rowIn(value, name, keyColumn, key));
  if (own === undefined) return below;
  return andThen(below, (found) => {
    const table = found === undefined ? buffer!.table : emptyTable(name, found.schema, undefined, keyColumn);
    // A row without a committed one has to have all required columns.
    const row = found?.cells === undefined ? own.copyWith({ isNew: true }) : own;
    const { cells } = convertRows([row], buffer!.table, table)[0]!;
    const complete = cells && (withMissingCells(cells, found?.cells ?? []) as CellRow);
    return { schema: found?.schema ?? table.schema, cells: complete };
  });
}

function isComplete({ cells }: PendingRow, own: Schema, needed: Schema): boolean {
  return !cells!.includes(undefined) && doRowsFit(needed, own);
}

function committedRow(
  state: ClusterState,
  name: string,
  keyColumn: string,
  key: KeyValue,
  isLookup: boolean,
): MaybePromise<FoundRow | undefined> {
  return andThen(state.committedRow(name, keyColumn, key, isLookup), (seen) =>
    seen === undefined
      ? state.committed(name, true).then(({ value }) => rowIn(value, name, keyColumn, key))
      : seen.found,
  );
}

function rowIn(
  value: StoredValue | undefined,
  name: string,
  keyColumn: string,
  key: KeyValue,
): FoundRow | undefined {
  return value && { schema: value.schema, cells: tableBy(value, keyColumn, name).cellsAt(key, name) };
}

/** The whole value for the transaction, without the changes by this key that it has made last. */
export function valueBelow(
  state: ClusterState,
  name: string,
  keyColumn: string,
): MaybePromise<StoredValue | undefined> {
  state.refuseUploaded(name);
  const written = state.writes.get(name);
  const intent = written?.intent;
  const hasRows = lastRowsOf(intent, keyColumn) !== undefined;
  if (intent !== undefined && intent.kind !== "ensure") written!.isReadBack = true;
  if (intent?.kind === "delete") return undefined;
  if (intent?.kind !== "put") return state.applied(hasRows ? mergeOf(intent)!.previous : intent, name, true);
  const value = ownValue(state, name, intent.value);
  return hasRows ? value : applyIntent({ ...intent, value }, undefined);
}

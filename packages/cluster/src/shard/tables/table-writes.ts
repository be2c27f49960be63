/**
 * Applies the writes of a transaction to a table by the rules of `@khonsu/core/tables` (TB-2, TB-3). Rows are
 * converted to the columns of the table here, before they become chunks, so a chunk always matches the
 * preceding value, and decoding needs no rules of its own.
 */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  conformWhole,
  decodeDefinition,
  decodeTableChange,
  emptyBatchOf,
  isInferredKey,
  ownKeyOf,
  type Steps,
  sqlDefaultColumn,
} from "@khonsu/core/tables";
import { concatWidening, encodeBatches, rangesOfSize, withUsedValues, xxHash32 } from "@khonsu/core/values";
import { append, NO_ITEMS } from "../../protobuf/lists.ts";
import { changingInSteps } from "../../values/merge-in-steps.ts";
import { RowList } from "../../values/row-list.ts";
import { combiningForTable, tableBy, toBatch } from "../../values/stored-value.ts";
import {
  applyTableChange,
  checkKeyColumn,
  conformRows,
  definitionOf,
  mergeRows,
  tableOfChunks,
} from "../../values/table-writes.ts";
import { MARKED_NAMES_VERSION, TABLES_VERSION } from "../feature-versions.ts";
import { refuseMarkedNames } from "../legacy/marked-names.ts";
import { type DroppedRows, keptSteps, type RowsOperation } from "../row-conflicts.ts";
import { wrapRowErrors, wrapRowErrorsInSteps } from "../row-error.ts";
import { changedRows, decodeRows, listOf, type Origin, partsOf, type RowsChange } from "../rows-change.ts";
import type { ChangeMode, KeyOperation, MergeBy, MergeStep, RowsStep, Write } from "../transaction.ts";
import { indexingKeys } from "../values/decode-chunks.ts";
import { ShardValue } from "../values/shard-value.ts";
import { changingDefinition, precomputed, precomputing } from "./precomputed.ts";

/** A larger number of rows counts as a write of the whole table, as in the embedded store. */
const ROWS_BY_KEY_MAX = 4096;

export interface WriteMode extends ChangeMode {
  /** As in `ShardTransaction`. Rows from other clients must match an undeclared table without conversion. */
  readonly supportsTables: boolean;
  /** Whether new rows get the defaults of SQL for the columns that they lack (TB-30). */
  readonly takesDefaults: boolean;
}

/** The result of a put: the rows under the definition that the write gives, or else under that of `base`. */
export function* replaced(
  base: ShardValue | undefined,
  { key, definition }: Write,
  { value, further = [] }: Extract<KeyOperation, { kind: "put" }>,
  { takesDefaults }: WriteMode,
): Steps<ShardValue> {
  let given = ShardValue.of(value);
  for (const bytes of further) {
    yield;
    given = given.continuedBy([bytes]);
  }
  if (definition === "" || (definition ?? base?.definition) === undefined) return given;
  const before = definition === undefined ? yield* base!.decoding() : undefined;
  const batches: RecordBatch[] = [];
  let stored = before === undefined ? given : undefined;
  // The rows of the table are views of the stored bytes, so that the replica holds them only once (UP-7).
  for (const part of [value, ...further]) {
    const { bytes, rows } = wrapRowErrors(() => conformedPart(part, before?.schema, key, takesDefaults));
    batches.push(rows);
    if (before !== undefined) stored = stored?.continuedBy([bytes]) ?? ShardValue.ofChunks([bytes]);
    yield;
  }
  const table = wrapRowErrors(() =>
    tableOfChunks(batches, definitionOf(before) ?? decodeDefinition(definition!), key),
  );
  yield* wrapRowErrorsInSteps(table.verifying(key));
  return ShardValue.declared(stored!, table);
}

function conformedPart(
  bytes: Uint8Array,
  schema: Schema | undefined,
  key: string,
  takesDefaults: boolean,
): { readonly bytes: Uint8Array; readonly rows: RecordBatch } {
  const rows = toBatch(decodeRows(bytes));
  const defaultOf = takesDefaults ? sqlDefaultColumn : undefined;
  const fitting = schema === undefined ? rows : conformWhole(schema, rows, key, defaultOf);
  if (fitting === rows) return { bytes, rows };
  const encoded = encodeBatches([fitting]);
  return { bytes: encoded, rows: toBatch(decodeRows(encoded)) };
}

/** The result of the steps of a merge. @throws RowError */
export function* merged(
  base: ShardValue | undefined,
  { key, mergeBy }: Write,
  steps: readonly MergeStep[],
  mode: WriteMode,
): Steps<ShardValue | undefined> {
  let value = base;
  for (let next = 0; next < steps.length;) {
    const step = steps[next++]!;
    const { change, isPartial, rows } = step;
    if (change !== undefined) {
      value = yield* redefined(value, step, key);
      continue;
    }
    const isDefault = isPartial !== true && mergeBy?.isRequired === false;
    const given = step.isDefaultKey === true ? (ownKeyOf(value) ?? step.keyColumn) : step.keyColumn;
    const keyColumn = given !== undefined && isDefault ? keyOf(value, given) : given;
    const by = keyColumn === undefined ? undefined : { keyColumn, isRequired: true };
    const further: Uint8Array[] = [];
    // An absent table has no index to violate, and takes its columns from the first rows.
    while (value !== undefined && steps[next]?.isContinued === true) further.push(steps[next++]!.rows);
    value = yield* withRows(value, rows, by, key, mode, {
      isPartial,
      isOnlyStep: steps.length === 1,
      further,
    });
  }
  return value;
}

/** The default key column of an upsert does not apply to a declared table. */
export function keyOf(table: ShardValue | undefined, defaultColumn: string): string {
  return table?.definition === undefined ? defaultColumn : table.keyColumn!;
}

interface RowsOptions extends Pick<MergeStep, "isPartial"> {
  readonly isOnlyStep?: boolean;
  /** The rows of the steps that continue this one. */
  readonly further?: readonly Uint8Array[];
}

/** `base` with rows added, or merged by a key column. @throws RowError */
export function* withRows(
  base: ShardValue | undefined,
  bytes: Uint8Array,
  by: MergeBy | undefined,
  key: string,
  mode: WriteMode,
  { isPartial, isOnlyStep = true, further = NO_ITEMS }: RowsOptions = {},
): Steps<ShardValue> {
  // Only a row-level write may be a change record.
  if (base === undefined || mode.version < TABLES_VERSION || RowList.isRecord(bytes))
    return yield* ShardValue.merging(base, bytes, by, key, mode);
  if (mode.supportsTables) yield* base.decoding();
  const isDeclared = base.definition !== undefined;
  const keyColumn = by?.isRequired === true ? by.keyColumn : undefined;
  const sent = [bytes, ...further];
  const parts: Uint8Array[] = [];
  for (const part of sent) {
    if (parts.length > 0) yield;
    parts.push(fitting(base, part, keyColumn, key, mode, { isPartial }));
  }
  const rows = concatenated(parts);
  const origin = rows === bytes || keyColumn === undefined ? undefined : originOf(sent, rows);
  yield;
  if (isDeclared && isOnlyStep) {
    const batch = wrapRowErrors(() => changedRows(rows));
    if (batch.numRows > 0 && batch.numRows <= ROWS_BY_KEY_MAX) {
      // The change by key below would replace a row whose key is taken.
      if (keyColumn === undefined) wrapRowErrors(() => mergeRows(base.decode(), batch, undefined, key));
      return ShardValue.change(
        base,
        [{ keyColumn: base.keyColumn!, put: rows, deleted: undefined, origin }],
        key,
        mode,
      )!;
    }
  }
  const value = yield* ShardValue.merging(base, rows, by, key, mode, origin);
  // Rows that an earlier feature version has voted for are not refused later (TX-40).
  const hasKey = base.keyColumn !== undefined && !isInferredKey(base.keyColumn);
  if (by === undefined && mode.isVote === true && !isDeclared && hasKey) {
    const table = wrapRowErrors(() => tableBy(value.decode(), base.keyColumn!, key));
    yield* wrapRowErrorsInSteps(table.indexingKeys(key));
  }
  return value;
}

/**
 * The changes of a row-level operation, with the columns of the table. In a declared table deletions come
 * first and all other rows are one change, so that the operation is checked as a whole (TB-7).
 *
 * @throws RowError
 */
export function fittingChanges(
  base: ShardValue | undefined,
  write: Write,
  given: RowsOperation,
  dropped: readonly DroppedRows[],
  mode: WriteMode,
): readonly RowsChange[] {
  const { key, mergeBy } = write;
  const steps = keptSteps(key, given, dropped);
  if (base === undefined && given.columns !== undefined && steps.some(({ put }) => put !== undefined)) {
    const creation = { keyColumn: given.keyColumn, put: given.columns, deleted: undefined };
    const empty = ShardValue.change(undefined, [creation], key, mode)!;
    return [creation, ...fittingChanges(empty, write, given, dropped, mode)];
  }
  if (base === undefined || (base.definition === undefined && !mode.supportsTables))
    return steps.map(({ put, deleted }) => ({ keyColumn: given.keyColumn, put, deleted }));
  const isDefault = mergeBy?.isRequired === false && given.steps.every(({ isPartial }) => isPartial !== true);
  const keyColumn = isDefault && mode.supportsTables ? keyOf(base, given.keyColumn) : given.keyColumn;
  if (base.definition === undefined) {
    return steps.map((step) => {
      const put = step.put && fitting(base, step.put, keyColumn, key, mode, step);
      const origin = put === step.put ? undefined : originOf([step.put!], put!);
      return { keyColumn, put, deleted: step.deleted, origin };
    });
  }
  let changes: readonly RowsChange[] = NO_ITEMS;
  let puts: readonly Uint8Array[] = NO_ITEMS;
  let isAsSent = true;
  for (const step of steps) {
    const { deleted } = step;
    if (deleted !== undefined) changes = append(changes, { keyColumn, put: undefined, deleted });
    if (step.put === undefined) continue;
    puts = append(puts, fitting(base, step.put, keyColumn, key, mode, step));
    isAsSent &&= puts.at(-1) === step.put;
  }
  wrapRowErrors(() => checkKeyColumn(base.decode(), keyColumn, key));
  if (puts.length === 0) return changes;
  const put = concatenated(puts);
  const sent = isAsSent ? undefined : steps.flatMap((step) => step.put ?? []);
  return append(changes, { keyColumn, put, deleted: undefined, origin: sent && originOf(sent, put) });
}

/**
 * TB-13: computes the rows for `ShardValue.change` if there are many changes.
 *
 * @param isNext whether the next entry installs them after `base`. Otherwise only changes that copy the table
 * are computed, since any other commit would have to undo those that are made in place.
 */
export function* precomputingRows(
  base: ShardValue | undefined,
  changes: readonly RowsChange[],
  key: string,
  isNext = false,
): Steps<void> {
  // The entry would not decode the value, so a fault in it must not change the verdict (TX-41).
  if (changes.length === 0) return;
  const before = base && (yield* base.decoding());
  if (before === undefined || precomputed(changes, before, true) !== undefined) return;
  const parts = partsOf(changes);
  const { keyColumn } = changes[0]!;
  const steps = function* (): Steps<unknown> {
    const rows = yield* wrapRowErrorsInSteps(changingInSteps(before, parts, keyColumn, key, isNext));
    // A late decision applies the later commits to the copy in the same entry.
    if (rows !== undefined) yield* indexingKeys(rows, keyColumn);
    return rows;
  };
  yield* precomputing(changes, before, steps());
}

function concatenated(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0]!;
  return wrapRowErrors(() => encodeBatches([concatWidening(parts.map(changedRows))]));
}

function originOf(sent: readonly Uint8Array[], completed: Uint8Array): Origin {
  const ranges = wrapRowErrors(() => rangesOfSize(changedRows(completed), Number.MAX_SAFE_INTEGER));
  return {
    hash: sent.reduce((hash, bytes) => xxHash32(bytes, hash), 0),
    size: ranges.reduce(
      (sum, { bytes }) => sum + bytes,
      sent.reduce((sum, { length }) => sum + length, 0),
    ),
  };
}

/** The same bytes if the rows need no conversion. */
function fitting(
  base: ShardValue,
  bytes: Uint8Array,
  keyColumn: string | undefined,
  key: string,
  { supportsTables, takesDefaults, version }: WriteMode,
  { isPartial, isNew }: Pick<RowsStep, "isPartial" | "isNew">,
): Uint8Array {
  const isDeclared = base.definition !== undefined;
  if (!supportsTables && !isDeclared) return bytes;
  const table = base.decode();
  return wrapRowErrors(() => {
    if (keyColumn !== undefined && RowList.isRecord(bytes) && listOf(bytes).fits(table.schema)) {
      checkKeyColumn(table, keyColumn, key);
      return bytes;
    }
    const rows = changedRows(bytes);
    const conformed = conformRows(
      table,
      rows,
      keyColumn,
      key,
      isDeclared || isPartial === true,
      () => isNew === true,
      takesDefaults,
    );
    if (conformed === rows) return bytes;
    if (version < MARKED_NAMES_VERSION) refuseMarkedNames(table.schema, key);
    return encodeBatches([withUsedValues(conformed, { keepsOrdered: true })]);
  });
}

function* redefined(base: ShardValue | undefined, step: MergeStep, key: string): Steps<ShardValue> {
  const encoded = { change: step.change!, rows: step.rows };
  const before = base && (yield* base.decoding());
  yield* combiningForTable(before);
  const table = yield* changingDefinition(step, before, (copiesIndexes) =>
    wrapRowErrors(() => applyTableChange(before, decodeTableChange(encoded), key, copiesIndexes)),
  );
  if (table === before) return base!;
  yield* wrapRowErrorsInSteps(table.verifying(key));
  if (base !== undefined) return ShardValue.declared(base, table, encoded);
  // A value starts with rows, which define its columns.
  return wrapRowErrors(() =>
    ShardValue.declared(ShardValue.of(encodeBatches([emptyBatchOf(table.schema)])), table),
  );
}

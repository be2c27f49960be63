/** Write intents as a shard receives them. */

import type { ConflictResolution } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type AddedRows, type Cells, type PendingRow, ROW_WRITES_MAX } from "@khonsu/core/internal";
import {
  batchOfProjected,
  doRowsFit,
  emptyBatchOf,
  encodeTableChange,
  isSameKeyName,
  type Steps,
  sqlDefaultPositions,
  type TableMetadata,
} from "@khonsu/core/tables";
import {
  checkRows,
  concatWidening,
  decodeBatches,
  encodeBatches,
  hasDictionaries,
  type KeyValue,
} from "@khonsu/core/values";
import type { RowsOperation } from "../shard/row-conflicts.ts";
import { rememberList } from "../shard/rows-change.ts";
import type {
  Baseline,
  KeyOperation,
  NamedResolution,
  RowsStep,
  MergeStep as SentStep,
} from "../shard/transaction.ts";
import { ClientRows } from "../values/client-rows.ts";
import { valueOfAdded } from "../values/own-writes.ts";
import { RowList } from "../values/row-list.ts";
import { type StoredValue, toBatch } from "../values/stored-value.ts";
import type { MergeStep, WriteIntent } from "./write-intent.ts";

/** Each run may cost an Arrow stream. More are grouped, which changes the order of new rows. */
const RUNS_MAX = 64;
/** Encoding this many rows takes a few milliseconds. */
export const STEP_ROWS = 16_384;

export function toPut(value: StoredValue | undefined): KeyOperation {
  if (value === undefined) return { kind: "delete" };
  const batch = toBatch(value);
  // A shard stores a put unread. Damaged rows would fail every later read of the key, and every backup.
  checkRows(batch);
  return { kind: "put", value: encode(batch) };
}

/**
 * A write whose rows conflict separately. Rows that conflict in the same way share one step.
 *
 * @param baseline that of rows which have none of their own
 * @param encoded the result of `encodingGroups`
 */
export function toRowsOperation(
  { isReadBack, policy }: WriteIntent,
  step: AddedRows | ClientRows,
  baseline: Baseline,
  encoded?: readonly EncodedGroup[],
): RowsOperation {
  if (!(step instanceof ClientRows)) {
    const onConflict = namedResolution(policy.onConflict);
    const steps = [{ put: encode(valueOfAdded(step)), deleted: undefined, onConflict, baseline, isReadBack }];
    return { kind: "rows", keyColumn: step.keyColumn!, steps, isDefaultKey: step.isDefaultKey || undefined };
  }
  const groups = encoded?.map(({ changes }) => changes) ?? groupsOf(step);
  const steps = groups.map((changes, number): RowsStep => {
    const first = changes[0]!;
    // A step either puts rows or deletes them.
    const isDeletion = first.cells === undefined;
    const bytes = encoded?.[number]?.bytes ?? encodeGroup(step, changes);
    return {
      put: isDeletion ? undefined : bytes,
      deleted: isDeletion ? bytes : undefined,
      onConflict: first.onConflict,
      baseline: (first.baselines?.row as Baseline) ?? baseline,
      isReadBack: isReadBack || first.isReadBack,
      isPartial: true,
      isNew: (!isDeletion && first.isNew) || undefined,
    };
  });
  return { kind: "rows", keyColumn: step.keyColumn, steps };
}

/**
 * TX-66: a write whose rows are one partial record. Undefined if they do not suit one.
 *
 * @param table the metadata at the snapshot, after which any other definition is a conflict
 */
export function toPartialOperation(
  { isReadBack }: WriteIntent,
  buffer: ClientRows,
  table: TableMetadata | undefined,
): RowsOperation | undefined {
  const { keyColumn, rows, schema } = buffer;
  if (table?.definition === undefined || rows.length > ROW_WRITES_MAX) return undefined;
  if (!isSameKeyName(table.keyColumn, keyColumn) || !doRowsFit(table.schema, schema)) return undefined;
  const defaulted = sqlDefaultPositions(table.schema);
  const inKey = schema.names.indexOf(table.definition.key[0]!);
  // A new row of a partial record gets nulls, and no defaults. An update has no cells of the key.
  const mayNeedDefault = (cells: Cells) =>
    cells[inKey] !== undefined && defaulted.some((at) => cells[at] === undefined);
  const [puts, keys, deletions]: [Cells[], KeyValue[], PendingRow[]] = [[], [], []];
  for (const row of rows) {
    if (row.onConflict !== "fail" || row.key === null) return undefined;
    if (row.cells === undefined) deletions.push(row);
    else if (mayNeedDefault(row.cells)) return undefined;
    else {
      puts.push(row.cells);
      keys.push(row.key);
    }
  }
  const put = RowList.encodePartial(schema, puts, true);
  if (put === undefined) return undefined;
  rememberList(put, RowList.ofEncoded(put, puts, { keyColumn, keys }));
  const common = { onConflict: "fail", baseline: "snapshot", isReadBack, isPartial: true } as const;
  const steps: RowsStep[] = [{ put, deleted: undefined, ...common }];
  if (deletions.length > 0)
    steps.push({ put: undefined, deleted: encodeGroup(buffer, deletions), ...common });
  return { kind: "rows", keyColumn, steps };
}

function encodeGroup(step: ClientRows, changes: readonly PendingRow[]): Uint8Array {
  const projected = step.project(changes);
  const record = RowList.encode(projected.schema, projected.rows, true, true);
  return record ?? encode(batchOfProjected(projected));
}

interface EncodedGroup {
  readonly changes: PendingRow[];
  readonly bytes: Uint8Array;
}

/** Encodes the rows for `toRowsOperation`, if there are more than `STEP_ROWS`. */
export function* encodingGroups(step: ClientRows): Steps<EncodedGroup[]> {
  const encoded: EncodedGroup[] = [];
  for (const changes of groupsOf(step)) {
    yield;
    // The order of a dictionary would depend on the slices.
    if (changes.length <= STEP_ROWS || hasDictionaries(step.project([changes[0]!]).schema)) {
      encoded.push({ changes, bytes: encodeGroup(step, changes) });
      continue;
    }
    const batches: RecordBatch[] = [];
    for (let start = 0; start < changes.length; start += STEP_ROWS) {
      batches.push(batchOfProjected(step.project(changes.slice(start, start + STEP_ROWS))));
      yield;
    }
    encoded.push({ changes, bytes: encode(concatWidening(batches)) });
  }
  return encoded;
}

function groupsOf(buffer: ClientRows): PendingRow[][] {
  const runs = runsOf(buffer, conflictAlike);
  // Naming a group costs more than encoding a row, and most buffers have one run.
  if (runs.length === 1) return runs;
  const nameOf = (row: PendingRow) =>
    [
      row.onConflict,
      row.baselines?.row,
      hasDecisiveRead(row),
      row.cells && row.isNew,
      buffer.columnsNameOf(row),
    ].join();
  // RW-8: new rows keep their order if only deletions come between the runs of a group.
  let [lastPut, putGroups] = ["", 0];
  const inOrder = Map.groupBy(runs, ([row]) => {
    const name = nameOf(row!);
    if (row!.cells === undefined || putGroups > RUNS_MAX) return name;
    if (name !== lastPut) putGroups++;
    lastPut = name;
    return putGroups;
  });
  const groups = putGroups > RUNS_MAX ? Map.groupBy(runs, ([row]) => nameOf(row!)) : inOrder;
  return Array.from(groups.values(), (alike) => alike.flat());
}

/** Whether the row was read back, and that can keep a conflict from being resolved. */
function hasDecisiveRead({ isReadBack, onConflict }: PendingRow): boolean {
  return isReadBack && onConflict !== "fail";
}

function conflictAlike(a: PendingRow, b: PendingRow): boolean {
  const isSame = a.onConflict === b.onConflict && a.baselines?.row === b.baselines?.row;
  return (
    isSame && hasDecisiveRead(a) === hasDecisiveRead(b) && (a.cells === undefined || a.isNew === b.isNew)
  );
}

/** Neighbouring rows that are alike and have the same columns. */
export function runsOf(buffer: ClientRows, areAlike?: typeof conflictAlike): PendingRow[][] {
  const runs: PendingRow[][] = [];
  let run: PendingRow[] | undefined;
  for (const row of buffer.rows) {
    if (run !== undefined && buffer.haveSameColumns(run[0]!, row) && areAlike?.(run[0]!, row) !== false)
      run.push(row);
    else {
      run = [row];
      runs.push(run);
    }
  }
  return runs;
}

function deletesRows(step: MergeStep): boolean {
  const deletes = ({ cells, isNew }: PendingRow) => cells === undefined || isNew;
  return step instanceof ClientRows && step.rows.some(deletes);
}

/**
 * Undefined if a step deletes rows, which only the client can apply, on the whole value.
 *
 * @param isWhole whether concurrent writers of other rows have to conflict with it
 * @param columns an empty batch, from which an absent table is created
 */
export function toMerge(
  steps: readonly MergeStep[],
  isWhole: boolean,
  columns: Uint8Array | undefined,
): KeyOperation | undefined {
  if (steps.some(deletesRows)) return undefined;
  const sent = steps.flatMap((step, i): SentStep | SentStep[] => {
    const { keyColumn } = step;
    if ("change" in step) return { ...encodeTableChange(step.change), keyColumn };
    if (!(step instanceof ClientRows))
      return {
        rows: encode(valueOfAdded(step)),
        keyColumn,
        isDefaultKey: (i === 0 && step.isDefaultKey) || undefined,
      };
    const runs = runsOf(step);
    return (runs.length > RUNS_MAX ? groupsOf(step) : runs).map((run, number) => ({
      rows: encode(batchOfProjected(step.project(run))),
      keyColumn,
      isPartial: true,
      isContinued: number > 0 || undefined,
    }));
  });
  if (columns !== undefined) sent.unshift({ ...sent[0]!, rows: columns });
  // A shard turns a single small step into changes of rows, so an empty one follows it.
  if (isWhole && sent.length === 1 && sent[0]!.change === undefined) {
    const { schema } = decodeBatches(sent[0]!.rows)[0]!;
    sent.push({ ...sent[0]!, rows: encode(emptyBatchOf(schema)) });
  }
  return { kind: "merge", steps: sent };
}

/** The client calls a resolver function itself, so the shard has to report the conflict. */
export function namedResolution(onConflict: ConflictResolution): NamedResolution {
  return typeof onConflict === "function" ? "fail" : onConflict;
}

function encode(value: StoredValue): Uint8Array {
  return encodeBatches([toBatch(value)]);
}

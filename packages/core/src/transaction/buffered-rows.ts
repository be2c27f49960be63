/**
 * The operation of a transaction that has only changed rows of a table by its key. Each row has its own
 * policy, and conflicts separately (RW-3, RW-4 in docs/internals/spec/isolation.md).
 */
import { Draft } from "../engine/draft.ts";
import { type PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import type { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { canChangeInPlace, rowsWithChanges, writeInPlace } from "../engine/table-write.ts";
import { type Contents, contentsOf, NEWEST, type Value } from "../engine/value.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import { decideConflict } from "../isolation/conflict-decision.ts";
import type { RowCheck, WriteResult } from "../isolation/write-set.ts";

export class BufferedRows extends RowBuffer {
  /** The last result of `contentsOver`. */
  declare private read:
    | { readonly changedAt: number; readonly revision: number; readonly rows: RowStore }
    | undefined;

  constructor(table: Table, keyColumn: string, first?: PendingRow) {
    super(table, keyColumn, first);
    this.read = undefined;
  }

  get kind(): "rows" {
    return "rows";
  }

  resolveConflicts({
    base,
    replacedAt,
    snapshot,
    isSerializable,
    isReadBack,
  }: RowCheck<Value>): "none" | "replaced" | "all ignored" {
    const { rows } = this;
    let hasReplaced = false;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]!;
      const { key, baselines } = row;
      const baseline = baselines?.row ?? snapshot;
      const isReplaced = replacedAt > Math.min(baseline, baselines?.table ?? snapshot);
      if (
        !isReplaced &&
        (key === null || !(base instanceof Table) || base.log.newestAfter(key, baseline) === undefined)
      )
        continue;
      if (!resolveRow(this, row, isSerializable && (isReadBack || row.isReadBack)))
        throw writeConflict(this.table.name, isReplaced ? undefined : key!);
      hasReplaced ||= !row.isIgnored;
    }
    if (hasReplaced) return "replaced";
    return this.hasIgnored && rows.every(({ isIgnored }) => isIgnored) ? "all ignored" : "none";
  }

  applyTo(outcome: WriteResult<Value>): void {
    const { base } = outcome;
    if (
      (base === this.table || base instanceof Table) &&
      canChangeInPlace(base as Table, this.keyColumn, this.rows.length)
    ) {
      writeInPlace(outcome, base as Table, this);
    } else {
      outcome.result = this.valueOver(base, NEWEST);
      outcome.isDropped = outcome.result === base;
    }
  }

  /** The rows that the transaction sees. */
  contentsOver(base: Value | undefined, snapshot: number): Contents | undefined {
    const { table, revision } = this;
    if (base !== table) {
      const value = this.valueOver(base, snapshot);
      return value && contentsOf(value, snapshot);
    }
    const changedAt = table.timestampAt(snapshot);
    if (this.read?.changedAt !== changedAt || this.read.revision !== revision)
      this.read = { changedAt, revision, rows: rowsWithChanges(this, table, snapshot) };
    return this.read.rows;
  }

  /** For a table that another transaction has replaced. */
  private valueOver(base: Value | undefined, snapshot: number): Value | undefined {
    const draft = new Draft(this.table.name, base, snapshot, base);
    draft.change(this);
    return draft.value instanceof Table ? draft.value.verify() : draft.value;
  }
}

/**
 * Applies the policy of a row that conflicts, and returns whether the transaction may continue.
 *
 * @param isObserved as for `decideConflict`
 */
export function resolveRow(buffer: RowBuffer, row: PendingRow, isObserved: boolean): boolean {
  const decision = decideConflict(row.onConflict, row.cells === undefined ? "delete" : "put", isObserved);
  if (decision === "drop") buffer.ignore(row);
  return decision !== "abort";
}

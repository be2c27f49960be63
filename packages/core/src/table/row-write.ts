/** A change of one row of a table, before the row has a row id. */
import type { KeyValue } from "../arrow/key-value.ts";
import type { ChangedRow } from "./changed-row.ts";

/** @internal */
export interface RowWrite {
  /** Null for a row without a key, which is always added. */
  readonly key: KeyValue | null;
  /** `DELETED` to delete the row. */
  readonly row: ChangedRow;
  /** The key as it appears in a plain row. An array for a key of several columns. */
  readonly plainKey: unknown;
  /** Whether the transaction deleted the row before, so that columns which the write lacks become null. */
  readonly isNew?: boolean | undefined;
  /** Whether conflict resolution must not apply to it (TB-6). */
  readonly isInsert?: boolean | undefined;
}

/** A change of one row of a table, before the row has a place. */
import type { KeyValue } from "../arrow/key-value.ts";
import type { ChangedRow } from "./changed-row.ts";

export interface RowWrite {
  /** Null for a row without a key, which is always added. */
  readonly key: KeyValue | null;
  /** `DELETED` to delete the row. */
  readonly row: ChangedRow;
  /** The key as it stands in a plain row. */
  readonly plainKey: unknown;
}

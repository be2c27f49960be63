/** Rows whose key is `email` and that also have a column `id`, and the writes of them to a `TableLog`. */
import { rowType } from "@khonsu/core";
import { encodeBatches } from "@khonsu/core/values";
import { Int32, type RecordBatch, Utf8 } from "apache-arrow";
import type { KeyOperation, NamedResolution } from "../src/internal.ts";
import type { TableLog } from "./table-log.ts";

const Login = rowType({ email: new Utf8(), id: new Int32() }, { key: "email" });

/** The ids by address. */
export type Logins = Readonly<Record<string, number>>;

export function logins(rows: Logins): RecordBatch {
  return Login.toBatch(Object.entries(rows).map(([email, id]) => ({ email, id })));
}

export function loginsIn(log: TableLog): Logins {
  return Object.fromEntries(Login.rows(log.rows).map(({ email, id }) => [email, id]));
}

/** A row-level write that is based on the snapshot. */
export function byRow(
  rows: Logins,
  onConflict: NamedResolution = "fail",
  keyColumn = "email",
): Extract<KeyOperation, { kind: "rows" }> {
  const put = encodeBatches([logins(rows)]);
  const step = { put, deleted: undefined, onConflict, baseline: "snapshot", isReadBack: false } as const;
  return { kind: "rows", keyColumn, steps: [step] };
}

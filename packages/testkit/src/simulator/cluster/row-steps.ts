// Executes the steps of a workload on rows: each key of the workload is a row of one of a few tables. The
// checkers see a row as a key.

import { isDeepStrictEqual } from "node:util";
import { optional, type RowOf, rowType, type TransactionContext } from "@khonsu/core";
import { Binary, Int32, Int64, Utf8 } from "@khonsu/core/apache-arrow";
import type { Key, MicroOp, Observed } from "../../history/index.ts";
import { KEY_PREFIX } from "../../workloads/workload.ts";
import { ensure } from "../failure.ts";

/** Tables of several shards, so that transactions prepare different rows of one table at the same time. */
export const TABLES = ["t0", "t1", "t2"] as const;

const COLUMNS = {
  id: new Int32(),
  value: new Int32(),
  large: new Int64(),
  text: optional(new Utf8()),
  bytes: new Binary(),
};
export const Register = rowType(COLUMNS, { key: "id" });
type Row = RowOf<typeof COLUMNS>;

/** The other columns follow from the value, so that a row with columns of different writes is noticed. */
function rowOf(id: number, value: number): Row {
  const text = value % 5 === 0 ? null : "ü".repeat(value % 3);
  const bytes = new Uint8Array(2 ** (value % 11)).fill(value);
  return { id, value, large: 2n ** 60n + BigInt(value), text, bytes };
}

function valueIn(row: Row | undefined): number | null {
  if (row === undefined) return null;
  ensure(
    isDeepStrictEqual({ ...row }, rowOf(row.id, row.value)),
    "row-bits",
    () => `row ${row.id} with ${row.value} has changed`,
  );
  return row.value;
}

export async function executeRowStep(tx: TransactionContext, op: MicroOp): Promise<MicroOp> {
  switch (op[0]) {
    case "r": {
      const { id, table } = rowOfKey(op[1]);
      return ["r", op[1], valueIn(await tx.table(table, Register).get(id))];
    }
    case "w": {
      const { id, table } = rowOfKey(op[1]);
      tx.table(table, Register).upsert(rowOf(id, Number(op[2])));
      return op;
    }
    case "delete": {
      const { id, table } = rowOfKey(op[1]);
      await tx.table(table, Register).delete(id);
      return op;
    }
    case "scan": {
      const found: [string, Observed][] = [];
      for (const table of TABLES) {
        const registers = tx.table(table, Register);
        // Each way to read all rows has a table.
        for (const row of table === "t1" ? (await registers.page()).rows : await registers.rows())
          found.push([`${KEY_PREFIX}${row.id}`, valueIn(row)]);
      }
      return ["scan", op[1], found];
    }
    default:
      throw new Error(`The workload has a step that is not run on rows: ${op[0]}`);
  }
}

function rowOfKey(key: Key): { readonly id: number; readonly table: string } {
  const id = Number(String(key).slice(KEY_PREFIX.length));
  return { id, table: TABLES[id % TABLES.length]! };
}

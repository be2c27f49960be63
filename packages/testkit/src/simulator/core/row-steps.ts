// Executes the steps of a workload on the rows of one table: each key of the workload is a row, and its list
// is stored in a column. To the checkers a row is a key like any other.

import { rowType, type TransactionContext } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import type { MicroOp, Observed } from "../../history/index.ts";

const TABLE = "rows";
const List = rowType({ key: new Utf8(), elements: new Utf8() }, { key: "key" });

/** One in this many appends writes the table as a whole, and another one adds a batch of rows. */
const WHOLE_WRITE_EVERY = 12;

/** As `executeStep`. A list grows by a read and a write of its row. */
export async function executeRowStep(tx: TransactionContext, op: MicroOp): Promise<MicroOp> {
  switch (op[0]) {
    case "r":
      return ["r", op[1], await observedRow(tx, String(op[1]))];
    case "append":
      await append(tx, String(op[1]), Number(op[2]));
      return op;
    case "scan": {
      const rows = [...(await tx.table(TABLE, List).rows())];
      const found = rows.map(({ key, elements }): [string, Observed] => [key, elementsIn(elements)]);
      return ["scan", op[1], found.sort(([a], [b]) => (a < b ? -1 : 1))];
    }
    default:
      throw new Error(`The workload has a step that is not run here: ${op[0]}`);
  }
}

export async function observedRow(tx: TransactionContext, key: string): Promise<Observed> {
  const row = await tx.table(TABLE, List).get(key);
  return row === undefined ? null : elementsIn(row.elements);
}

async function append(tx: TransactionContext, key: string, element: number): Promise<void> {
  const table = tx.table(TABLE, List);
  const former = await table.get(key);
  const row = { key, elements: former === undefined ? `${element}` : `${former.elements},${element}` };
  const way = element % WHOLE_WRITE_EVERY;
  if (way === 0) {
    const others = [...(await table.rows())].filter((other) => other.key !== key);
    tx.write(TABLE, List.toBatch([...others, row]));
  } else if (way === 1) {
    tx.upsert(TABLE, List.toBatch([row]), { keyColumn: "key" });
  } else {
    table.upsert(row);
  }
}

function elementsIn(text: string): number[] {
  return text.split(",").map(Number);
}

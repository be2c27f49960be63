/** A task of the pool: sums a slice of the shared column, and adds the sum to a total. */

import { rowType } from "@khonsu/core";
import { SharedKhonsu } from "@khonsu/threads";
import { Float64, Utf8 } from "apache-arrow";
import { workerData } from "piscina";

export interface Slice {
  readonly from: number;
  readonly to: number;
}

const Total = rowType({ name: new Utf8(), sum: new Float64() }, { key: "name" });

// Each thread of the pool joins once. Its member number becomes free again when the pool ends the thread.
const db = await SharedKhonsu.join(workerData);

export default async function addSlice({ from, to }: Slice): Promise<void> {
  // No copy is made: the array is a view of the buffer that all threads share.
  const values: Float64Array = await db.transact((tx) => tx.read("readings")!.getChild("value")!.toArray());
  const sum = values.subarray(from, to).reduce((a, b) => a + b, 0);
  await db.transact((tx) => {
    const totals = tx.table("totals", Total);
    totals.upsert({ name: "readings", sum: sum + (totals.get("readings")?.sum ?? 0) });
  });
}

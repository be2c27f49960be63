/** Writes a column of a million numbers once, and lets a pool of threads sum it in slices. */
import { SharedKhonsu } from "@khonsu/threads";
import { tableFromArrays } from "apache-arrow";
import { Piscina } from "piscina";
import type { Slice } from "./task.ts";

const ROWS = 1_000_000;
const SLICE = 50_000;

await using db = await SharedKhonsu.open();
const value = Float64Array.from({ length: ROWS }, (_, row) => row + 1);
await db.transact((tx) => tx.write("readings", tableFromArrays({ value })));

const pool = new Piscina<Slice, void>({
  filename: new URL("./task.ts", import.meta.url).href,
  workerData: db.handle,
  maxThreads: 2,
  // By default an idle thread of the pool blocks its event loop, where its replica would fall behind.
  atomics: "disabled",
});
const slices = Array.from({ length: ROWS / SLICE }, (_, i) => ({ from: i * SLICE, to: (i + 1) * SLICE }));
await Promise.all(slices.map((slice) => pool.run(slice)));
await pool.destroy();

console.log(`sum ${await db.transact((tx) => tx.read("totals")!.get(0)!.sum)}`);

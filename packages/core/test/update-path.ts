/**
 * Prints how many functions of each source file one row update runs, as JSON. It needs a process of its own,
 * because V8 counts calls only in code that is loaded after the counting has started.
 */
import { Session } from "node:inspector/promises";
import { Float64, Int32, Utf8 } from "apache-arrow";

const inspector = new Session();
inspector.connect();
await inspector.post("Profiler.enable");
await inspector.post("Profiler.startPreciseCoverage", { callCount: true });

const { Khonsu, rowType } = await import("../src/index.ts");
const Order = rowType({ id: new Int32(), note: new Utf8(), total: new Float64() }, { key: "id" });
const db = await Khonsu.open();
await db.transact((tx) => {
  tx.defineTable("orders", Order);
  for (let id = 0; id < 100; id++) tx.table("orders", Order).insert({ id, note: "gift", total: 0 });
});
const update = (total: number) => db.transact((tx) => tx.table("orders", Order).update(7, { total }));
for (let total = 0; total < 5; total++) await update(total);

await inspector.post("Profiler.takePreciseCoverage");
await update(990);
const { result } = await inspector.post("Profiler.takePreciseCoverage");

const source = new URL("../src/", import.meta.url).href;
const counts = result.flatMap(({ url, functions }) => {
  const count = functions.filter(({ ranges }) => ranges[0]!.count > 0).length;
  return url.startsWith(source) && count > 0 ? [[url.slice(source.length), count]] : [];
});
console.log(JSON.stringify(Object.fromEntries(counts)));

/**
 * A program that prints how many bytes of resident memory a table takes in some threads, after one numeric
 * column was changed in every row. The arguments are the table's bytes and the number of threads. One thread
 * uses the embedded store.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { Khonsu, rowType } from "@khonsu/core";
import { type SharedHandle, SharedKhonsu } from "@khonsu/threads";
import { Float64, makeData, RecordBatch, Struct } from "apache-arrow";

const COLUMNS = 16;
const ROWS_PER_COMMIT = 32;
const names = Array.from({ length: COLUMNS - 2 }, (_, i) => `measure${i}`);
const more = Object.fromEntries(names.map((name) => [name, new Float64()]));
const Wide = rowType({ id: new Float64(), value: new Float64(), ...more }, { key: "id" });

async function collectGarbage(): Promise<void> {
  for (let i = 0; i < 3; i++) {
    gc!();
    await sleep(20);
  }
}

function load(db: Khonsu, length: number): Promise<void> {
  const { schema } = Wide;
  const ids = new Float64Array(length).map((_, id) => id);
  const children = schema.fields.map(() => makeData({ type: new Float64(), data: ids.slice() }));
  const batch = new RecordBatch(schema, makeData({ type: new Struct(schema.fields), length, children }));
  return db.transact((tx) => tx.write("wide", batch));
}

async function probe(bytes: number, threads: number): Promise<number> {
  const rows = bytes / (8 * COLUMNS);
  await using db = await (threads === 1 ? Khonsu : SharedKhonsu).open();
  const workers = Array.from({ length: threads - 1 }, () => new Worker(process.argv[1]!));
  const resident = async () => {
    for (const worker of workers) worker.postMessage((db as SharedKhonsu).handle);
    await Promise.all([collectGarbage(), ...workers.map((worker) => once(worker, "message"))]);
    return process.memoryUsage.rss();
  };
  const empty = await resident();
  await load(db, rows);
  for (let first = 0; first < rows; first += ROWS_PER_COMMIT) {
    await db.transact((tx) => {
      const table = tx.table("wide", Wide);
      for (let id = first; id < first + ROWS_PER_COMMIT; id++) table.update(id, { value: -1 });
    });
  }
  const used = (await resident()) - empty;
  await Promise.all(workers.map((worker) => worker.terminate()));
  return used;
}

if (isMainThread) {
  console.log(await probe(Number(process.argv[2]), Number(process.argv[3])));
} else {
  let db: SharedKhonsu | undefined;
  parentPort!.on("message", async (handle: SharedHandle) => {
    db ??= await SharedKhonsu.join(handle);
    await db.transact((tx) => tx.has("wide"));
    await collectGarbage();
    parentPort!.postMessage(undefined);
  });
}

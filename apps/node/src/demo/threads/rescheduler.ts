/** A worker thread of the demo. It joins the store, and reschedules flights on request. */
import { parentPort, workerData } from "node:worker_threads";
import { type SharedHandle, SharedKhonsu } from "@khonsu/threads";
import { Random } from "../random.ts";
import { CANDIDATES, exchangeDepartures } from "./timetable.ts";

export interface ReschedulerData {
  readonly handle: SharedHandle;
  readonly thread: number;
  readonly flights: number;
  readonly seed: number;
  /** The acknowledged commits of each thread. Shared memory keeps the count of a terminated one. */
  readonly acknowledged: Int32Array;
  /** The threads run while its only element is 1. */
  readonly running: Int32Array;
}

const { handle, thread, flights, seed, acknowledged, running } = workerData as ReschedulerData;
const db = await SharedKhonsu.join(handle);
const random = new Random(seed).split(thread);

parentPort!.on("message", async () => {
  do {
    const gate = random.integer(0, flights - 1);
    const first = random.integer(0, flights - CANDIDATES);
    if (gate >= first && gate < first + CANDIDATES) continue;
    await db.transact((tx) => exchangeDepartures(tx, thread, gate, first));
    Atomics.add(acknowledged, thread, 1);
  } while (Atomics.load(running, 0) === 1);
  parentPort!.postMessage("stopped");
});
parentPort!.postMessage("joined");

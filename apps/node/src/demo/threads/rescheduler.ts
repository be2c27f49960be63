/** A worker thread of the demo. It joins the store, and reschedules flights on request. */
import { parentPort, workerData } from "node:worker_threads";
import { type SharedHandle, SharedKhonsu } from "@khonsu/threads";
import { Random } from "../random.ts";
import { reschedule } from "./timetable.ts";

export interface ReschedulerData {
  readonly handle: SharedHandle;
  readonly thread: number;
  readonly flights: number;
  readonly seed: number;
  readonly acknowledged: Int32Array;
  /** The threads run while its only element is 1. */
  readonly running: Int32Array;
}

const { handle, thread, flights, seed, acknowledged, running } = workerData as ReschedulerData;
const db = await SharedKhonsu.join(handle);
const random = new Random(seed).split(thread);

parentPort!.on("message", async () => {
  await reschedule(db, { thread, flights, random, acknowledged }, () => Atomics.load(running, 0) === 1);
  parentPort!.postMessage("stopped");
});
parentPort!.postMessage("joined");

/** A thread that joins the shared store, and is one of its callers in each run. */
import { parentPort, workerData } from "node:worker_threads";
import { SharedKhonsu } from "@khonsu/threads";
import { drive } from "../workload/drive.ts";
import { embeddedDatabase } from "./embedded.ts";
import type { ToThread } from "./shared.ts";

const { call } = embeddedDatabase(await SharedKhonsu.join(workerData));

parentPort!.on("message", async ({ run, caller }: ToThread) => {
  parentPort!.postMessage(await drive(call, run, [caller]));
});
parentPort!.postMessage("joined");

/** The program of a test thread: runs the jobs that it is sent. */
import { parentPort } from "node:worker_threads";
import { jobs } from "./jobs.ts";

parentPort!.on("message", async ({ name, values }: { name: keyof typeof jobs; values: unknown[] }) => {
  try {
    parentPort!.postMessage({ result: await (jobs[name] as (...all: unknown[]) => unknown)(...values) });
  } catch (error) {
    parentPort!.postMessage({ error, code: (error as { code?: string }).code });
  }
});

/** Order entry on a store that threads share. Each caller is a thread, and the first is the opener. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { SharedKhonsu } from "@khonsu/threads";
import type { Database } from "../stores/database.ts";
import { drive, type Ran, type Run } from "../workload/drive.ts";
import { embeddedDatabase } from "./embedded.ts";

export interface ToThread {
  readonly run: Run;
  readonly caller: number;
}

/** @param program the built `order-thread.ts` */
export async function sharedDatabase(program: string): Promise<Database> {
  const db = await SharedKhonsu.open();
  const own = embeddedDatabase(db);
  const workers: Worker[] = [];
  return {
    ...own,
    async drive(run) {
      while (workers.length < run.callers - 1) {
        workers.push(new Worker(program, { workerData: db.handle }));
        await once(workers.at(-1)!, "message");
      }
      const others = workers.slice(0, run.callers - 1).map(async (worker, index): Promise<Ran> => {
        worker.postMessage({ run, caller: index + 1 } satisfies ToThread);
        return (await once(worker, "message"))[0];
      });
      return (await Promise.all([drive(own.call, run, [0]), ...others])).reduce(together);
    },
    async close() {
      await Promise.all(workers.map((worker) => worker.terminate()));
      await own.close();
    },
  };
}

function together(a: Ran, b: Ran): Ran {
  return {
    count: a.count + b.count,
    seconds: Math.max(a.seconds, b.seconds),
    latencies: a.latencies.concat(b.latencies),
    orders: a.orders + b.orders,
    payments: a.payments + b.payments,
  };
}

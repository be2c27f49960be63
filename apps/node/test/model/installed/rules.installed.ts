/** Runs the model test of rules on the installed command. Reloads and restarts alternate. */
import { connectCluster } from "@khonsu/transport-connect";
import { test } from "vitest";
import { runRules } from "../rules/run-rules.ts";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp } from "./rules-app.ts";

test.for([false, true])(
  "the rules of an app's tables agree with SQLite's, partitions: %s",
  async (isPartitioned) => {
    const node = await InstalledNode.start<ReturnType<typeof makeApp>>("rules-app.ts");
    const connect = () => connectCluster({ addresses: [node.address] });
    let restarts = 0;
    const subject = {
      store: await connect(),
      settle: <T>(promise: Promise<T>) => promise,
      async restart() {
        if (restarts++ % 2 === 0) return node.reload();
        await subject.store.close();
        await node.restart();
        subject.store = await connect();
      },
      close: () => subject.store.close(),
    };
    await runRules(subject, {
      seed: Number(process.env.KHONSU_SEED ?? 1),
      length: 100,
      isPartitioned,
      call: (steps) => node.api.run(steps).catch(async (error) => Promise.reject(await node.causeOf(error))),
    }).finally(subject.close);
  },
);

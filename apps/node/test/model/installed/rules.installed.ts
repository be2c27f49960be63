/** Runs the model tests of rules and keys on the installed command. Reloads and restarts alternate. */
import { connectCluster } from "@khonsu/transport-connect";
import { test } from "vitest";
import { runKeys } from "../keys/run-keys.ts";
import { runRules } from "../rules/run-rules.ts";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp } from "./rules-app.ts";

const seed = Number(process.env.KHONSU_SEED ?? 1);

async function start() {
  const node = await InstalledNode.start<ReturnType<typeof makeApp>>("rules-app.ts");
  const connect = () => connectCluster({ addresses: [node.address] });
  let restarts = 0;
  const subject = {
    store: await connect(),
    settle: <T>(promise: Promise<T>) => promise,
    keepsBlocks: true,
    async restart() {
      if (restarts++ % 2 === 0) return node.reload();
      await subject.store.close();
      await node.restart();
      subject.store = await connect();
    },
    close: () => subject.store.close(),
  };
  const withCause = async (error: unknown) => Promise.reject(await node.causeOf(error));
  return { node, subject, withCause };
}

test.for([false, true])(
  "the rules of an app's tables agree with SQLite's, partitions: %s",
  async (isPartitioned) => {
    const { node, subject, withCause } = await start();
    await runRules(subject, {
      seed,
      length: 100,
      isPartitioned,
      call: (steps) => node.api.run(steps).catch(withCause),
    }).finally(subject.close);
  },
);

test("functions, a client and SQL lose no row to a generated key", async () => {
  const { node, subject, withCause } = await start();
  await runKeys(subject, { seed, length: 20, call: (step) => node.api.write(step).catch(withCause) }).finally(
    subject.close,
  );
});

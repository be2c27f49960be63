/** AP-54: the function `restore` pauses the jobs of an app. */
import type { TransactionContext } from "@khonsu/core";
import { expect, test } from "vitest";
import { backup, type RestoreOptions, restore } from "../../cluster/src/index.ts";
import { resumeJobs } from "../src/jobs/job-admin.ts";
import { Account, add } from "./bank.ts";
import { balances, finished, startJobs } from "./job-app.ts";
import { cluster } from "./stores.ts";

type Cluster = Awaited<ReturnType<typeof cluster>>;

async function copy(from: Cluster, to: Cluster, options?: RestoreOptions) {
  const parts: Uint8Array[] = [];
  await finished(
    from,
    backup(from.nodes.node(1).session(), { write: async (part) => void parts.push(part) }),
  );
  async function* open(): AsyncGenerator<Uint8Array> {
    yield* parts;
  }
  return finished(to, restore(to.nodes.node(1).session(), open, options));
}

test.each([1, 600_000])(
  "restored jobs of %i bytes and new ones wait until they are resumed",
  async (bytes) => {
    await using from = await cluster();
    await using to = await cluster();
    // A large job table is uploaded.
    const owner = "x".repeat(bytes);
    const first = await startJobs(from);
    for (let i = 0; i < 3; i++)
      await first.perform(({ jobs }) => jobs.add(first.charge, owner, { afterMs: 20_000 }));
    await finished(from, first.running.close());
    expect(await copy(from, to)).toMatchObject({ areJobsPaused: true });
    const { credit, perform } = await startJobs(to, {
      charge: { run() {}, finish: (context) => add(context, "restored", 1) },
    });
    await perform(({ jobs }) => jobs.add(credit, "new", { route: "new" }));
    await to.runtime.elapse(40_000);
    expect(await balances(to)).toEqual({});
    await finished(to, resumeJobs(to.store));
    await to.runtime.elapse(15_000);
    expect(await balances(to)).toEqual({ new: 1, restored: 3 });
  },
);

test("with runJobs they run", async () => {
  await using from = await cluster();
  await using to = await cluster();
  const first = await startJobs(from);
  await first.perform(({ jobs }) => jobs.add(first.credit, "ann", { afterMs: 20_000 }));
  expect(await copy(from, to, { runJobs: true })).not.toHaveProperty("areJobsPaused");
  await startJobs(to);
  await to.runtime.elapse(40_000);
  expect(await balances(to)).toEqual({ ann: 1 });
});

test("a backup without an app gains no key", async () => {
  await using from = await cluster();
  await using to = await cluster();
  await finished(
    from,
    from.store.transact((tx) => tx.defineTable("accounts", Account)),
  );
  expect(await copy(from, to)).not.toHaveProperty("areJobsPaused");
  const keysIn = async (tx: TransactionContext) => {
    const keys: string[] = [];
    for await (const [key] of tx.scan({})) keys.push(key);
    return keys;
  };
  expect(await finished(to, to.store.transact(keysIn))).toEqual(["accounts"]);
});

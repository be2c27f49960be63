/** Statements have one outcome on every route, in each kind of store. `KHONSU_SEED` is the first seed. */
import { howMany } from "@khonsu/properties/how-many";
import { expect, onTestFinished, test } from "vitest";
import { compareBothWays } from "../../../../packages/sql/test/both-ways/compare.ts";
import { onDisk, oneNode, sharedStore, simulatedCluster } from "../model/subjects.ts";

const [SEEDS, STATEMENTS] = [howMany(2, 20), 30];
const FIRST_SEED = Number(process.env.KHONSU_SEED);

test.for([
  ["on disk", () => onDisk()],
  ["among threads", () => sharedStore()],
  ["on a node", () => oneNode(false)],
  ["in a cluster with two shards", () => simulatedCluster(FIRST_SEED)],
] as const)("%s", { timeout: SEEDS * 120_000 }, async ([name, open]) => {
  const subject = await open();
  onTestFinished(() => subject.close());
  let direct = 0;
  // Each kind of store gets other tables and statements.
  for (let seed = FIRST_SEED + 1000 * name.length, end = seed + SEEDS; seed < end; seed++)
    direct += await subject.settle(compareBothWays(subject.store, seed, STATEMENTS), true);
  expect(direct).toBeGreaterThan(0);
});

// TX-65, AP-13, AP-36: takes the majority of one shard away, and checks that the shards with a majority make
// progress. Transactions that conflict and calls of functions arrive at every node that is left, including
// those without a replica, and long after the outage has begun.

import { app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { SimulationFailure } from "../failure.ts";
import type { Prng } from "../prng.ts";
import { anyArguments, type CallAt, serveEverywhere } from "./outage-app.ts";
import type { TestCluster } from "./test-cluster.ts";

/** For the elections in the shards that have lost one replica, in milliseconds. */
const ELECTION_MS = 3000;
/** Far above the time that the work needs, and below the timeout of a request to the lost shard. */
const PROGRESS_MS = 8000;
const INCREMENTS = 3;
const EPOCH_MS = 1_700_000_000_000;
const DAY_MS = 86_400_000;

const Counter = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const { mutation, define } = app({ tables: {} });
const SHOPS = define({
  visit: mutation({
    access: "public",
    route: "{shop}/visits",
    args: anyArguments<{ shop: string }>(),
    run: ({ tx }, { shop }) => tx.table(`${shop}/visits`, Counter).upsert({ id: 1, n: 1 }),
  }),
});

/** The cluster needs the delimiter "/" and no faults. @returns how many shards had to make progress */
export async function checkOutage(cluster: TestCluster, prng: Prng): Promise<number> {
  const { placement, runtime } = cluster;
  let skippedMs = 0;
  const wallClock = () => EPOCH_MS + runtime.now() + skippedMs;
  const callAt = await serveEverywhere(SHOPS, cluster, wallClock);
  const shops = new Map<number, string>();
  for (let i = 0; i < 100; i++) shops.set(placement.shardOf(`shop-${i}/visits`), `shop-${i}`);
  const down = prng.shuffled([...placement.replicasOf(prng.pick([...shops.keys()]))]).slice(0, 2);
  const healthy = [...shops].filter(
    ([shard]) => !down.every((id) => placement.replicasOf(shard).includes(id)),
  );
  for (const id of down) cluster.crash(id);
  await runtime.elapse(ELECTION_MS);
  skippedMs = prng.pick([0, DAY_MS]);
  const left = cluster.ids.filter((id) => !down.includes(id));
  const expectProgress = async (check: string, work: Promise<unknown>): Promise<void> => {
    const late = runtime.sleep(PROGRESS_MS).then(() => "it takes too long");
    const problem = await runtime.settle(Promise.race([work.then(() => undefined, String), late]));
    if (problem !== undefined)
      throw new SimulationFailure("liveness", check, `without nodes ${down}: ${problem}`);
  };
  for (const [, shop] of healthy) {
    const isolation = prng.pick(["serializable", "repeatable-read", "read-committed"] as const);
    await expectProgress(
      "conflicts-in-outage",
      Promise.all(left.map((id) => increment(cluster, id, shop, isolation))),
    );
    await expectProgress(
      "calls-in-outage",
      Promise.all(left.map((id) => visit(callAt, shop, id, wallClock()))),
    );
  }
  return healthy.length;
}

async function increment(
  cluster: TestCluster,
  id: number,
  shop: string,
  isolation: "serializable" | "repeatable-read" | "read-committed",
): Promise<void> {
  const session = cluster.node(id).session();
  for (let count = 0; count < INCREMENTS; count++) {
    await session.transact(
      async (tx) => {
        const counters = tx.table(`${shop}/counters`, Counter);
        counters.upsert({ id: 1, n: ((await counters.get(1))?.n ?? 0) + 1 });
      },
      { isolation },
    );
  }
}

/** One call with an id, and one without. */
async function visit(callAt: CallAt, shop: string, node: number, nowMs: number): Promise<void> {
  for (const id of [`${Math.floor(nowMs)}-${String(node).padStart(16, "0")}`, undefined]) {
    const call = {
      name: "visit",
      args: JSON.stringify({ shop }),
      caller: { kind: "anonymous" },
      id,
    } as const;
    const reply = await callAt(node, call);
    if ("error" in JSON.parse(reply)) throw new Error(`a call at node ${node} gets ${reply}`);
  }
}

/** An app of shops on three nodes with one shard each. It runs on the node of shard 1. */
import { type CommitTimestamp, rowType, serial, type TransactionContext } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { PartitionLayout } from "@khonsu/core/tables";
import { z } from "zod";
import type { TransactionId } from "../../2pc/src/index.ts";
import { ClusterSession } from "../../cluster/src/index.ts";
import type { CommitResult } from "../../cluster/src/ports/shard-access.ts";
import type { ShardTransaction } from "../../cluster/src/shard/transaction.ts";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { app, type MutationContext } from "../src/index.ts";
import { start } from "./stores.ts";

export const OWN = 1;
const int = new Int32();
export const Till = rowType({ shop: int, cents: int }, { key: "shop", partitionBy: ["shop"] });
export const Order = rowType({ shop: int, id: serial() }, { key: ["shop", "id"], partitionBy: ["shop"] });
export const Item = rowType(
  { shop: int, id: int, aisle: int, shelf: int },
  { key: ["shop", "id"], partitionBy: ["shop"], indexes: { byPlace: { on: ["shop", "aisle", "shelf"] } } },
);
export const Label = rowType(
  { shop: int, id: int, item: int },
  {
    key: ["shop", "id"],
    partitionBy: ["shop"],
    references: { item: { on: ["shop", "item"], table: "items" } },
  },
);
const tables = { tills: Till, orders: Order, items: Item, labels: Label };
const layout = PartitionLayout.of("tills", { by: ["shop"], count: 16 });
export const partitionOf = (shop: number) => layout.keys[layout.numberOfKey("shop", shop)!]!;

type Tables = typeof tables;
type Body = (tx: TransactionContext) => unknown;
export type ShopBody = (context: MutationContext<Tables, "public">, shop: number) => Promise<unknown>;
export type Timed = Promise<[result: unknown, milliseconds: number]>;
export type Shops = Awaited<ReturnType<typeof openShops>>;

async function add({ tables }: MutationContext<Tables, "public">, shop: number) {
  const cents = ((await tables.tills.get(shop))?.cents ?? 0) + 1;
  await tables.tills.upsert({ shop, cents });
  return cents;
}

/** Each call of `sell` notes the timestamp of its commit, and each run the other shops. */
function shopsApp(commits: number[], runs: number[][], bodies: ShopBody[]) {
  const { define, mutation } = app({ tables });
  const ofShop = {
    access: "public",
    route: "tills({shop})",
    args: z.object({ shop: z.int(), others: z.array(z.int()).default([]), id: z.int().optional() }),
  } as const;
  return define({
    /** Adds a cent to each till, and returns the last sum. */
    sell: mutation({
      ...ofShop,
      async run(context, { shop, others }) {
        context.tx.onCommit((timestamp) => void commits.push(timestamp));
        runs.push(others);
        let cents = await add(context, shop);
        for (const other of others) cents = await add(context, other);
        return cents;
      },
    }),
    order: mutation({
      ...ofShop,
      run: async ({ tables }, { shop, id }) => (await tables.orders.insert({ shop, id }))[1],
    }),
    count: mutation({ ...ofShop, run: ({ tables }, { shop }) => tables.orders.count({ prefix: [shop] }) }),
    perform: mutation({ ...ofShop, run: (context, { shop, id }) => bodies[id!]!(context, shop) }),
  });
}

export async function openShops() {
  const nodes = await TestCluster.open({ seed: 1, nodes: 3, shards: 3, replicas: 1 });
  const { placement, runtime } = nodes;
  const nodeOf = (shard: number) => placement.replicasOf(shard)[0]!;
  const node = nodes.node(nodeOf(OWN));
  const store = node.session();
  const [commits, runs, bodies]: [number[], number[][], ShopBody[]] = [[], [], []];
  const { running } = await start(shopsApp(commits, runs, bodies), { runtime, store });
  return {
    runtime,
    store,
    commits,
    runs,
    running,
    calls: running.internal,
    /** Calls a mutation of the shop that has this body. */
    perform: (shop: number, body: ShopBody) => running.internal.perform({ shop, id: bodies.push(body) - 1 }),
    /** They are all in one partition. */
    shopsIn(shard: number) {
      const key = layout.keys.find((each) => placement.shardOf(each) === shard);
      return [...Array(1000).keys()].filter((shop) => partitionOf(shop) === key) as [
        number,
        number,
        ...number[],
      ];
    },
    stop: (shard: number) => nodes.crash(nodeOf(shard)),
    restart: (shard: number) => runtime.settle(nodes.start(nodeOf(shard))),
    /** Leaves a transaction prepared in the app's shard: its home commits it, and goes down. */
    async leavePrepared(body: Body) {
      const { clock, router } = node;
      let home = -1;
      async function commit(id: TransactionId, requests: ReadonlyMap<number, ShardTransaction>) {
        const participants = [...requests.keys()].sort();
        const common = { id, participants };
        home = id.home;
        await router.callParticipant(OWN, { kind: "prepare", ...common, request: requests.get(OWN)! });
        const votes = { timestamp: (clock.next() + 2 ** 10) as CommitTimestamp, ignored: [] };
        return (await router.callParticipant(home, {
          kind: "commit",
          ...common,
          request: requests.get(home)!,
          votes,
        })) as CommitResult;
      }
      const coordinator = { commit, recover: () => Promise.reject(new Error("not needed")) };
      const session = new ClusterSession({ shards: router, coordinator, clock, runtime });
      await runtime.settle(session.transact(body));
      nodes.crash(nodeOf(home));
    },
    /** The result or the code of the error, and how long it took. */
    timed(call: Promise<unknown>): Timed {
      const startedAt = runtime.now();
      return call.catch((error) => error.code).then((result) => [result, runtime.now() - startedAt]);
    },
    [Symbol.dispose]() {
      nodes.close();
      for (const { error } of nodes.problems) throw error;
    },
  };
}

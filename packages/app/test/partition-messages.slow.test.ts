/**
 * AP-48, PT-6: a call within one partition causes the same messages in a cluster of any size. The cluster has
 * a node for every two shards and three replicas of each. `KHONSU_REPORT=1` prints the figures of the manual.
 */
import { rowType } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { someOf } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { z } from "zod";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { newCallId } from "../src/call-id.ts";
import { Forwarder, serveForwarded } from "../src/forwarding.ts";
import { app, type RunningApp } from "../src/index.ts";
import { resultOf } from "../src/reply.ts";
import { routeFor } from "../src/route.ts";
import { start, wallClockOf } from "./stores.ts";

const PARTITIONS = 64;
const BY_SHOP = { partitionBy: ["shop"], partitions: PARTITIONS } as const;
const ROUND_MS = 1600;
/** What follows the last reply belongs to the round too. */
const AFTERMATH_MS = 400;
/** The time between two calls of a shard, which so share no batch. */
const GAP_MS = 100;

const tables = {
  shops: rowType({ shop: new Int32(), cents: new Int32() }, { key: "shop", ...BY_SHOP }),
  items: rowType(
    { item: new Int32(), cents: new Int32() },
    { key: "item", partitionBy: [], partitions: PARTITIONS },
  ),
  sales: rowType(
    { shop: new Int32(), id: new Int32(), item: new Int32() },
    {
      key: ["shop", "id"],
      references: { ofShop: { on: ["shop"], table: "shops" }, ofItem: { on: ["item"], table: "items" } },
      ...BY_SHOP,
    },
  ),
};
const { define, mutation } = app({ tables });
const shopApp = define({
  sell: mutation({
    access: "public",
    route: "shops({shop})",
    args: z.object({ shop: z.int(), id: z.int() }),
    async run({ tables }, { shop, id }) {
      const cents = (await tables.items.get(1))!.cents + (await tables.shops.get(shop))!.cents;
      await tables.shops.update(shop, { cents });
      await tables.sales.insert({ shop, id, item: 1 });
      return cents;
    },
  }),
});

/** The nodes of a cluster with the app, which count all their messages by kind. */
class Shops {
  readonly #cluster: TestCluster;
  readonly #nodes = new Map<number, { readonly running: RunningApp; readonly forwarder: Forwarder }>();
  /** One of each shard. */
  readonly #shops = new Map<number, number>();
  #counts = new Map<string, number>();
  #turns = 0;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    const { network } = cluster;
    const send = network.send.bind(network);
    network.send = (from, to, packet) => {
      if (packet.kind === "envelope") this.#count(packet.envelope.message.kind);
      else this.#count(packet.kind === "request" ? `${packet.to.channel} request` : packet.kind);
      return send(from, to, packet);
    };
  }

  async open(): Promise<void> {
    const { ids, runtime } = this.#cluster;
    for (const self of ids) {
      const node = this.#cluster.node(self);
      const { running } = await start(shopApp, { runtime, store: node.session() });
      const forwarder = new Forwarder({
        self,
        runtime,
        nodeOf: (key) => node.router.nodeFor(node.router.placement.shardOf(key), () => true),
        send: (to, body) => this.#forward(to, body),
      });
      this.#nodes.set(self, { running, forwarder });
    }
    const { route } = this.#nodes.get(1)!.running.findFunction("sell")!;
    for (let shop = 0; shop < 10 * PARTITIONS; shop++)
      this.#shops.set(this.#cluster.placement.shardOf(routeFor(route, JSON.stringify({ shop }))), shop);
    const filling = this.#cluster
      .node(1)
      .session()
      .transact((tx) => {
        tx.table("items", tables.items).upsert({ item: 1, cents: 1 });
        for (const shop of this.#shops.values()) tx.table("shops", tables.shops).upsert({ shop, cents: 0 });
      });
    await runtime.settle(filling);
  }

  /** Counts the messages of a round. @param gapMs between the calls of each shop; undefined for no calls */
  async round(gapMs?: number): Promise<Map<string, number>> {
    const { runtime } = this.#cluster;
    const replies: Promise<void>[] = [];
    this.#counts = new Map();
    for (let ms = 0; ms < ROUND_MS; ms += gapMs ?? ROUND_MS) {
      if (gapMs !== undefined) replies.push(this.#sellEverywhere(++this.#turns));
      await runtime.elapse(gapMs ?? ROUND_MS);
    }
    await runtime.elapse(AFTERMATH_MS);
    const counts = new Map(this.#counts);
    await runtime.settle(Promise.all(replies));
    return counts;
  }

  async #sellEverywhere(id: number): Promise<void> {
    const totals = await Promise.all(Array.from(this.#shops, ([shard, shop]) => this.#sell(shard, shop, id)));
    expect(new Set(totals)).toEqual(new Set([id]));
  }

  /** The call arrives at a follower of its shard, so it is forwarded once at every size. */
  #sell(shard: number, shop: number, id: number): Promise<unknown> {
    const cluster = this.#cluster;
    const args = JSON.stringify({ shop, id });
    const entry = cluster.placement.replicasOf(shard).find((node) => node !== cluster.leaderOf(shard))!;
    const { forwarder, running } = this.#nodes.get(entry)!;
    const call = {
      name: "sell",
      args,
      caller: { kind: "anonymous" },
      id: newCallId(wallClockOf(cluster)),
    } as const;
    return forwarder.respond(call, running.findFunction("sell"), running).then(resultOf);
  }

  #forward(to: number, body: string): Promise<string> {
    const { forwarder, running } = this.#nodes.get(to)!;
    this.#count("call");
    this.#count("reply");
    return serveForwarded(body, (call) =>
      forwarder.respondToPeer(call, running.findFunction("sell")!, running),
    );
  }

  #count(kind: string): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
  }
}

const sumOf = (counts: ReadonlyMap<string, number>) =>
  [...counts.values()].reduce((sum, each) => sum + each, 0);

/** The messages of a call are those of a round with calls, less those of an equally long round without. */
async function messagesPerCall(shards: number): Promise<number> {
  const nodes = Math.max(3, shards / 2);
  // A shard otherwise raises its GC threshold every five seconds, by one entry, in some rounds only.
  const retention = { everyMs: 3_600_000 };
  const cluster = await TestCluster.open({ seed: 1, nodes, shards, isOnTime: true, retention });
  try {
    const shops = new Shops(cluster);
    await shops.open();
    // The first call of a route creates the table of its outcomes.
    await shops.round(ROUND_MS);
    let idle = await shops.round();
    // The leaders of a new cluster still spread over its nodes.
    while (idle.has("accept")) idle = await shops.round();
    let busy = await shops.round(GAP_MS);
    // Each node extends the routes of outcomes every few seconds, however many calls it serves (AP-15).
    if (busy.has("shard request")) busy = await shops.round(GAP_MS);
    expect(busy.get("shard request")).toBeUndefined();
    const calls = busy.get("call")!;
    const byKind = Array.from(busy, ([kind, count]) => [kind, (count - (idle.get(kind) ?? 0)) / calls]);
    const perCall = (sumOf(busy) - sumOf(idle)) / calls;
    const perSecond = Array.from(idle, ([kind, count]) => [
      kind,
      (1000 * count) / (ROUND_MS + AFTERMATH_MS) / nodes,
    ]);
    const report = {
      shards,
      nodes,
      perCall,
      byKind: Object.fromEntries(byKind),
      idlePerNodeAndSecond: Object.fromEntries(perSecond),
    };
    if (process.env.KHONSU_REPORT === "1") process.stdout.write(`${JSON.stringify(report)}\n`);
    return perCall;
  } finally {
    cluster.close();
  }
}

test("the messages that a call causes do not depend on the number of shards", async () => {
  const smallest = await messagesPerCall(4);
  // A request to another node would add two. The rest are the entries by which a shard advances its clock.
  for (const shards of someOf([64, 32, 16, 8], 4))
    expect(Math.abs((await messagesPerCall(shards)) - smallest)).toBeLessThan(1);
}, 600_000);

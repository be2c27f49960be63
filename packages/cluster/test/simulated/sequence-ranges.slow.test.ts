/**
 * TB-31, TB-32: random writers of a partitioned table with a sequence, through crashes, splits and
 * conversions.
 */
import type { ClusterTransaction } from "@khonsu/cluster";
import { shardsOf } from "@khonsu/cluster/internal";
import { isKhonsuError, rowType, serial } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Prng } from "../../../testkit/src/simulator/prng.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);
const SEEDS = Array.from({ length: howMany(2, 12) }, (_, at) => FIRST_SEED + at);
const Order = rowType(
  { shop: new Int32(), id: serial() },
  { key: ["shop", "id"], partitionBy: ["shop"], partitions: 4 },
);
const Omitted = rowType({ shop: new Int32() }, { key: "shop" });
const LAYOUTS = [{ partitions: 2 }, { partitions: 4 }].map((each) => ({ ...each, partitionBy: ["shop"] }));

const orders = (tx: ClusterTransaction) => tx.table("orders", Order);

test.each(SEEDS)("no value is generated twice, nor after it was written, seed %i", (seed) =>
  inCluster({ seed, shards: 2, restores: 0.02 }, async (cluster) => {
    const { runtime } = cluster;
    const prng = new Prng(seed);
    await runtime.settle(outsideSession(cluster).transact((tx) => tx.defineTable("orders", Order)));
    // An attempt that does not see the table yet would create it, with a sequence of its own.
    await runtime.elapse(2000);
    /** Those of attempts that have failed count too. */
    const generated: { readonly first: number; readonly end: number }[] = [];
    const explicit = new Set<number>();
    const draw = async (tx: ClusterTransaction, shop: number): Promise<number> => {
      if (prng.chance(0.7)) {
        const [, id] = await orders(tx).insert({ shop });
        generated.push({ first: id, end: id + 1 });
        return id;
      }
      // A large one makes the partition take further ranges.
      const count = prng.chance(0.3) ? prng.integer(1, 700_000) : prng.integer(1, 50);
      const rows = Omitted.toBatch([{ shop }]);
      await tx.append("orders", rows);
      const first = await internalsOf(tx).batchTable("orders").nextValues("id", count);
      generated.push({ first, end: first + count });
      return first;
    };
    const step = async (isNew: boolean, id: number): Promise<void> => {
      const [shop, known] = [prng.integer(0, 20), new Set(explicit)];
      // An explicit value may be in a block that a running process holds, but a new one has none.
      const transact = <T>(body: (tx: ClusterTransaction) => Promise<T>) =>
        cluster.onNode(isNew ? 1 : id, (node) =>
          (isNew ? outsideSession(cluster) : node.session()).transact(body),
        );
      if (generated.length === 0 || prng.chance(0.7)) {
        const value = await transact((tx) => draw(tx, shop));
        expect(isNew && known.has(value!), `${value} was explicit`).toBe(false);
        return;
      }
      const value = prng.pick(generated.slice(-5)).end + prng.integer(0, 3);
      const isWritten = await transact(async (tx) => {
        await orders(tx).upsert({ shop, id: value });
        return true;
      });
      if (!isWritten || !cluster.isServing(id)) return;
      explicit.add(value);
      await transact(async (tx) => orders(tx).delete([shop, value]));
    };
    let isOver = false;
    const client = async (number: number): Promise<void> => {
      for (const id = 1 + (number % 3); !isOver; await runtime.sleep(20))
        if (cluster.isServing(id) && cluster.isServing(1))
          await step(number > 1, id).catch((error) => isKhonsuError(error) || Promise.reject(error));
    };
    const clients = Promise.all(Array.from({ length: 5 }, (_, number) => client(number)));
    clients.catch(() => {});
    for (const kind of prng.shuffled(["split", "crash", "crash", "convert", "convert", "convert"] as const)) {
      await runtime.elapse(400);
      if (kind === "split") await migration(cluster, { kind, shard: shardsOf(cluster.directory.state!)[0]! });
      else if (kind === "convert") {
        const layout = prng.pick([...LAYOUTS, { partitionBy: null }]);
        await runtime.settle(outsideSession(cluster).transact((tx) => tx.alterTable("orders", layout)));
      } else {
        const victim = prng.integer(2, 3);
        cluster.crash(victim);
        await runtime.elapse(600);
        await runtime.settle(cluster.start(victim));
      }
    }
    isOver = true;
    await runtime.settle(clients);
    const sorted = generated.toSorted((a, b) => a.first - b.first);
    expect(sorted.filter(({ first }, i) => i > 0 && first < sorted[i - 1]!.end)).toEqual([]);
    expect([sorted.length > 50, explicit.size > 10]).toEqual([true, true]);
  }),
);
